#!/usr/bin/env python3
"""Records the files that a release stores only under systemd, or only during a fault. Needs root.

    record-hosts.py COMMIT SCENE COMMAND...

COMMAND runs one suite of tests/hosts, whose hosts must have the package of COMMIT. The last content of each file of the
scene goes to tests/fixtures/released/COMMIT/hosts/SCENE.
"""

import subprocess
import sys
from contextlib import suppress
from pathlib import Path

STATE, NOTES = "var/lib/rocketmq-agent", "var/lib/rocketmq/*/notes"
SCENES = {
    "adoption": ["etc/rocketmq-agent/hands-off", f"{STATE}/handovers/*.json", f"{STATE}/ledger/*.entry", f"{STATE}/ledger/vote"],
    "election": [f"{NOTES}/epoch.json", f"{NOTES}/rewind.json"],
    "queues": [f"{NOTES}/queues.json"],
    "rewind": [f"{NOTES}/rewind*.json", f"{STATE}/notes/shut-down.json"],
    "timers": [f"{NOTES}/timers-*.json"],
}


def roots(pid):
    """Returns the hosts' roots. They are mounted only in the namespace of the test program's child."""
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        if found := list(Path(f"/proc/{child}/root/var/tmp").glob(f"rocketmq-agent-hosts-{pid}-*/vm*/root")) or roots(child):
            return found
    return []


def main(commit, scene, *command):
    into = Path(__file__).resolve().parents[1] / "fixtures/released" / commit / "hosts" / scene
    patterns, files, suite = SCENES[scene], {}, subprocess.Popen(command)
    while suite.returncode is None:
        # Files and hosts come and go.
        with suppress(OSError):
            for root in roots(suite.pid):
                for path in (path for pattern in patterns for path in root.glob(pattern)):
                    files[into / root.parent.name / path.relative_to(root)] = path.read_bytes()
        with suppress(subprocess.TimeoutExpired):
            suite.wait(0.3)
    for path, content in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    sys.exit(suite.returncode if files else "record-hosts: the hosts had no file of this scene")


if __name__ == "__main__":
    main(*sys.argv[1:])
