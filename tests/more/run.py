#!/usr/bin/env python3
"""Builds what suites of the longer lane need, runs them, and notes the green ones in results.tsv."""

import argparse
import math
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import choice
import suites
from limit import OVERDUE
from suites import RESULTS, ROOT

RUNNERS = {"hosts": ["tests/hosts/run.sh", "--more"], "cluster": ["cargo", "test", "--test", "cluster", "--", "--more"]}
# With one of these variables, a suite tests something else than its name says.
VARIANTS = (
    "ACL BIN BY_HAND FAULTS KEYS MODE OLD_ROOT PROXIES RATE RELEASE ROUNDS SEED SKIP UPDATE_EXPECTED VERSION YOUNG"
).split()


def git(root, *words):
    """Returns the output; None after a failure."""
    done = subprocess.run(["git", *words], cwd=root, capture_output=True, text=True)
    return None if done.returncode else done.stdout.strip()


def changes(root, commit):
    """Returns the files of the tree that differ from a commit; None if this clone lacks it."""
    tracked = git(root, "diff", "--name-only", "--no-renames", commit, "--") if commit else None
    if tracked is None:
        return None
    return {*tracked.splitlines(), *git(root, "ls-files", "--others", "--exclude-standard").splitlines()} - {RESULTS}


def commit_under_test(root):
    """Returns the commit that results count for, if there is one."""
    commit = git(root, "rev-parse", "--short=8", "HEAD")
    return commit if changes(root, commit) == set() and not any(map(os.environ.get, VARIANTS)) else None


def check(kinds):
    if faults := list(suites.faults(ROOT)):
        sys.exit("\n".join(f"tests/more/{it}" for it in faults))
    for kind in sorted(RUNNERS.keys() & kinds):
        claims = subprocess.check_output([*RUNNERS[kind], "--list"], cwd=ROOT, text=True).splitlines()
        if wrong := {claim.split("::")[0] for claim in claims} ^ {it.name for it in suites.read(ROOT) if it.kind == kind}:
            sys.exit(f"tests/more/parts.txt and the suites of {kind} differ in: {', '.join(sorted(wrong))}")


def choose(root, options):
    known = suites.read(root)
    if unknown := set(options.names) - {word for it in known for word in it.words}:
        sys.exit(f"tests/more/parts.txt has no {', '.join(sorted(unknown))}")
    differences = {commit: changes(root, commit) for commit in {it.green for it in known}}
    chosen = [it for it in known if not options.names or it.is_in(options.names)]
    chosen = [it for it in chosen if not options.resume or differences[it.green] != set()]
    if options.minutes is None or not chosen:
        return sorted(chosen, key=lambda it: it.needs_both_cores)
    since = options.since or git(root, "merge-base", "HEAD", "@{upstream}") or git(root, "rev-list", "-1", "HEAD", "--", RESULTS)
    if (changed := changes(root, since)) is None:
        sys.exit(f"this clone has no commit {since}: set SINCE")
    greens = {
        commit: (int(git(root, "rev-list", "--count", f"{commit}..HEAD")), paths)
        for commit, paths in differences.items()
        if paths is not None
    }
    rooms = {room: names for room, *names in suites.table(root, "rooms.txt")}
    chosen = choice.within(choice.by_urgency(chosen, rooms, changed, greens), 60 * options.minutes, options.labs)
    return chosen or sys.exit(f"no suite fits into {options.minutes} minutes")


def command(suite):
    if suite.kind == "make":
        return ["make", "--no-print-directory", suite.name]
    if suite.kind == "campaign":
        schedule, *variables = suite.name.split(",")
        variables += ["SHRINK=0", f"SCHEDULE=tests/hosts/campaign/{schedule}.schedule"]
        return ["env", *variables, "tests/hosts/run.sh", "--campaign"]
    return [*RUNNERS[suite.kind], f"--only={suite.name}"]


def environment():
    """Suites read MINUTES too, and would end early. make also hands its variables on in MAKEFLAGS."""
    return {name: value for name, value in os.environ.items() if name not in ["MINUTES", "MAKEFLAGS", "MAKEOVERRIDES"]}


class Lab:
    """A running suite."""

    def __init__(self, root, suite):
        self.began, self.log = time.monotonic(), root / f"target/more/{suite.name}.log"
        self.log.parent.mkdir(parents=True, exist_ok=True)
        print(f"{suite.name} runs: {self.log.relative_to(root)}", flush=True)
        line = [sys.executable, Path(__file__).resolve().with_name("limit.py"), str(suite.limit), *command(suite)]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(line, cwd=root, env=environment(), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def finish(self):
        print(self.log.read_text(errors="replace"), flush=True)
        return {0: "ok", OVERDUE: "TIMEOUT"}.get(self.process.returncode, "FAILED"), math.ceil(time.monotonic() - self.began)


def run(root, chosen, commit, labs, seconds=math.inf):
    """Returns the result and the seconds of each suite that ran. None starts after so many seconds."""
    waiting, running, results, deadline = list(chosen), {}, {}, time.monotonic() + seconds
    try:
        while True:
            while time.monotonic() < deadline and (suite := choice.next_to_start(waiting, running, labs)):
                waiting.remove(suite)
                running[suite] = Lab(root, suite)
            if not running:
                return results
            os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
            if commit and changes(root, commit) != set():
                print(f"the tree now differs from {commit}, so no more results are recorded")
                commit = None
            for suite in [it for it, lab in running.items() if lab.process.poll() is not None]:
                result, took = results[suite] = running.pop(suite).finish()
                if commit and result == "ok":
                    suites.record(root, [suite._replace(green=commit, seconds=took)])
    finally:
        for lab in running.values():
            lab.process.terminate()
            lab.process.wait()


def parse(words):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="parts and suites of parts.txt; all by default")
    parser.add_argument("--minutes", type=int, help="run what fits: the suites of the changed rooms, then the stalest")
    parser.add_argument("--since", help="the commit before the changes")
    parser.add_argument("--labs", type=int, choices=[1, 2], default=2, help="how many suites run side by side")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed on this tree")
    parser.add_argument("--plan", action="store_true", help="only show what would run")
    parser.add_argument("--check", action="store_true", help="only check the tables against the tree")
    parser.add_argument("--table", action="store_true", help="only give results.tsv the rows of parts.txt")
    return parser.parse_args(words)


def main(options):
    if options.table:
        return suites.record(ROOT)
    if options.check:
        subprocess.run(["make", "--dry-run", *suites.needs(ROOT, suites.read(ROOT))], cwd=ROOT, stdout=subprocess.DEVNULL, check=True)
        return check(RUNNERS)
    chosen, commit = choose(ROOT, options), commit_under_test(ROOT)
    targets, row = ["setup", *suites.needs(ROOT, chosen)], "{:12}{:36}{:12}{:>8}".format
    print(row("part", "suite", "last green", "estimate"))
    for it in chosen:
        print(row(it.part, it.name, it.green or "none", it.estimate))
    print(f"about {math.ceil(choice.duration(chosen, options.labs) / 60)} minutes, after: make {' '.join(targets)}", flush=True)
    if not commit:
        print("no result is recorded: the tree differs from its commit, or a variable changes the suites", flush=True)
    if options.plan:
        return 0
    if status := subprocess.run(["make", "--no-print-directory", *targets], cwd=ROOT, env=environment()).returncode:
        return status
    check({"hosts" if it.kind == "campaign" else it.kind for it in chosen})
    results = run(ROOT, chosen, commit, options.labs, 60 * (options.minutes or math.inf))
    print(row("part", "suite", "result", "seconds"))
    for it in chosen:
        print(row(it.part, it.name, *results.get(it, ("not run", "-"))))
    failed = sum(result != "ok" for result, _ in results.values())
    print(f"{len(results) - failed} passed, {failed} failed, {len(chosen) - len(results)} not run")
    return failed > 0


if __name__ == "__main__":
    for ending in [signal.SIGINT, signal.SIGTERM]:
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    sys.exit(main(parse(sys.argv[1:])))
