#!/usr/bin/env python3
"""Runs parts of the longer lane, two side by side. It goes on after a failure, and ends with a table of results and times.

    run.py [NAME...]    all parts of parts.txt, or these parts and suites; RESUME=1 leaves out what passed on this commit
    run.py --check      only checks that every suite is in exactly one part
"""

import os
import signal
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / "target/more"
RUNNERS = {"hosts": ["tests/hosts/run.sh", "--more"], "cluster": ["cargo", "test", "--test", "cluster", "--", "--more"]}


class Suite(NamedTuple):
    part: str
    kind: str
    name: str
    needs_both_cores: bool


def entries():
    lines = Path(__file__).with_name("parts.txt").read_text().splitlines()
    rows = [line.split() for line in lines if not line.startswith("#")]
    return [Suite(part, kind, name.rstrip("!"), name.endswith("!")) for part, kind, *names in rows for name in names]


def check():
    if twice := [name for name, count in Counter(it.name for it in entries()).items() if count > 1]:
        sys.exit(f"tests/more/parts.txt has more than one {', '.join(twice)}")
    for kind, runner in RUNNERS.items():
        claims = subprocess.check_output([*runner, "--list"], cwd=ROOT, text=True).splitlines()
        suites = Counter({claim.split("::")[0] for claim in claims})
        listed = Counter(it.name for it in entries() if it.kind == kind)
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


def run(suites):
    """Runs suites one after the other. Returns the result and the seconds of each."""
    results = {}
    for suite in suites:
        began, path = time.monotonic(), LOGS / f"{suite.name}.log"
        print(f"{suite.name} runs: {path.relative_to(ROOT)}", flush=True)
        with path.open("w") as log:
            status = subprocess.run(command(suite.kind, suite.name), cwd=ROOT, stdout=log, stderr=log).returncode
        if status == -signal.SIGINT:
            raise KeyboardInterrupt
        print(path.read_text(errors="replace"), flush=True)
        results[suite] = ("FAILED" if status else "ok", round(time.monotonic() - began))
    return results


def main(names):
    check()
    if names == ["--check"]:
        return
    if unknown := set(names) - {word for it in entries() for word in (it.part, it.name)}:
        sys.exit(f"tests/more/parts.txt has no {', '.join(sorted(unknown))}")
    chosen, results = [it for it in entries() if not names or it.part in names or it.name in names], {}
    LOGS.mkdir(parents=True, exist_ok=True)
    # The suites of one part may use the same ports.
    parts = groupby((it for it in chosen if not it.needs_both_cores), lambda it: it.part)
    with ThreadPoolExecutor(2) as labs:
        for found in labs.map(run, [list(suites) for _, suites in parts]):
            results |= found
    results |= run(it for it in chosen if it.needs_both_cores)
    rows = [(it.part, f"{it.kind} {it.name}", *results[it]) for it in chosen]
    for part, suite, result, seconds in [("part", "suite", "result", "seconds"), *rows]:
        print(f"{part:12}{suite:36}{result:8}{seconds:>8}")
    failed = sum(result != "ok" for _, _, result, _ in rows)
    print(f"{len(rows) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main(sys.argv[1:])
