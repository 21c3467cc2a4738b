#!/usr/bin/env python3
"""Runs a command for a limited time, and then ends all that it has started. Exits with 124 at the limit.

    limit.py SECONDS COMMAND...

JVMs have sessions of their own and outlive their agent, so a signal to the process group would miss them.
"""

import ctypes
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

OVERDUE = 124
PR_SET_CHILD_SUBREAPER = 36
ENDINGS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}


def descendants(pid):
    children = []
    with suppress(OSError):
        for thread in Path(f"/proc/{pid}/task").iterdir():
            children += (thread / "children").read_text().split()
    return children + [it for child in children for it in descendants(child)]


def with_rights(*command):
    """Booted hosts belong to root, also where another account runs the tests."""
    if subprocess.run(command, stderr=subprocess.DEVNULL).returncode and os.geteuid():
        with suppress(FileNotFoundError):
            subprocess.run(["sudo", "-n", *command], stderr=subprocess.DEVNULL)


def reap():
    """Returns the exit status of each child that has ended."""
    ended = {}
    with suppress(ChildProcessError):
        while (child := os.waitpid(-1, os.WNOHANG))[0]:
            ended[child[0]] = os.waitstatus_to_exitcode(child[1])
    return ended


def end_lab():
    """Mounts, loop devices and networks go with their namespaces. Folders and control groups have their owner's pid."""
    ended, deadline = set(), time.monotonic() + 60
    while pids := descendants(os.getpid()):
        if time.monotonic() > deadline:
            sys.exit(f"limit: the processes {', '.join(pids)} do not end")
        ended.update(pids)
        with_rights("sh", "-c", 'kill -s KILL "$@"', "kill", *pids)
        signal.sigtimedwait({signal.SIGCHLD}, 0.2)
        reap()
    for name in (f"rocketmq-agent-{kind}-{pid}{end}" for pid in ended for kind in ["hosts", "tests"] for end in ["", "-*"]):
        for group in (it for depth in ["", "*/"] for it in Path("/sys/fs/cgroup").glob(depth + name)):
            with_rights("find", group, "-type", "d", "-delete")
        for folder in [] if "KEEP" in os.environ else Path("/var/tmp").glob(name):
            with_rights("rm", "-rf", "--one-file-system", folder)


def wait(pid, seconds):
    deadline = time.monotonic() + seconds
    while event := signal.sigtimedwait({signal.SIGCHLD, *ENDINGS}, max(0, deadline - time.monotonic())):
        if event.si_signo in ENDINGS:
            return 128 + event.si_signo
        if (status := reap().get(pid)) is not None:
            return status
    print(f"limit: still running after {seconds:g} s", flush=True)
    return OVERDUE


def main(seconds, *command):
    # Orphans become children of this process.
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        sys.exit("limit: cannot adopt orphans")
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGCHLD, *ENDINGS})
    # In a group of its own, the command outlives Ctrl-C until its pids are known.
    pid = os.posix_spawnp(command[0], command, os.environ, setpgroup=0, setsigmask=[], setsigdef=[signal.SIGPIPE])
    try:
        return wait(pid, float(seconds))
    finally:
        end_lab()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
