#!/usr/bin/env python3
"""Runs parts of the longer lane. It goes on after a failure, and ends with a table of suites, results and times.

    run.py [NAME...]    all parts of parts.txt, or these parts and suites; RESUME=1 leaves out what passed on this commit
    run.py --check      only checks that every suite is in exactly one part
"""

import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RUNNERS = {"hosts": ["tests/hosts/run.sh", "--more"], "cluster": ["cargo", "test", "--test", "cluster", "--", "--more"]}


def entries():
    """Returns the part, the kind and the name of each suite."""
    lines = Path(__file__).with_name("parts.txt").read_text().splitlines()
    rows = [line.split() for line in lines if not line.startswith("#")]
    return [(part, kind, name) for part, kind, *names in rows for name in names]


def check():
    if twice := [name for name, count in Counter(name for _, _, name in entries()).items() if count > 1]:
        sys.exit(f"tests/more/parts.txt has more than one {', '.join(twice)}")
    for kind, runner in RUNNERS.items():
        claims = subprocess.check_output([*runner, "--list"], cwd=ROOT, text=True).splitlines()
        suites = Counter({claim.split("::")[0] for claim in claims})
        listed = Counter(name for _, of, name in entries() if of == kind)
        if wrong := sorted((suites - listed) + (listed - suites)):
            sys.exit(f"tests/more/parts.txt and the suites of {kind} differ in: {', '.join(wrong)}")


def command(kind, name):
    if kind == "make":
        return ["make", "--no-print-directory", name]
    if kind == "campaign":
        schedule, *variables = name.split(",")
        variables += ["SHRINK=0", f"SCHEDULE=tests/hosts/campaign/{schedule}.schedule"]
        return ["env", *variables, "tests/hosts/run.sh", "--campaign"]
    return [*RUNNERS[kind], f"--only={name}", *(["--resume"] if os.environ.get("RESUME") else [])]


def main(names):
    check()
    if names == ["--check"]:
        return
    if unknown := set(names) - {word for part, _, name in entries() for word in (part, name)}:
        sys.exit(f"tests/more/parts.txt has no {', '.join(sorted(unknown))}")
    rows = []
    for part, kind, name in entries():
        if not names or part in names or name in names:
            began = time.monotonic()
            result = "FAILED" if subprocess.run(command(kind, name), cwd=ROOT).returncode else "ok"
            rows.append((part, f"{kind} {name}", result, round(time.monotonic() - began)))
    for part, suite, result, seconds in [("part", "suite", "result", "seconds"), *rows]:
        print(f"{part:12}{suite:36}{result:8}{seconds:>8}")
    failed = sum(result != "ok" for _, _, result, _ in rows)
    print(f"{len(rows) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main(sys.argv[1:])
