#!/usr/bin/env python3
"""Takes each fix of mutants.txt out of the product in turn. Fails unless a test finds the fault.

    run.py [NAME...]    all fixes, or these; SEEDS is the most seeds for each
    run.py --check      only checks that each fix is where mutants.txt says

One copy of the tree in target/mutants has all mutants, and the variable MUTANT switches one on.
"""

import json
import os
import re
import subprocess
import sys
from itertools import product
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COPY = ROOT / "target/mutants"
SOURCE = Path("agent/domain/src")
SIMULATION = "--test cluster_simulation"
UNIT_TESTS = "--lib --config profile.simulation.package.rocketmq-agent-domain.opt-level=0"
BATCH = 120
STORIES = ["second_faults", "store_faults", "takeovers", "rewind_faults", "operations_and_faults"]
SWITCH = """
fn is_mutant(name: &str) -> bool {
    static NAME: std::sync::OnceLock<String> = std::sync::OnceLock::new();
    NAME.get_or_init(|| std::env::var("MUTANT").unwrap_or_default()) == name
}
"""


def mutate():
    """Returns the mutants with their unit tests, and the text of each file that they change."""
    names, files = {}, {SOURCE / "lib.rs": (ROOT / SOURCE / "lib.rs").read_text() + SWITCH}
    for entry in Path(__file__).with_name("mutants.txt").read_text().split("\n\n")[1:]:
        head, place, fault = entry.splitlines()
        name, file, *tests = head.split()
        before, fix, after = re.split(r"\[\[|\]\]", place.replace("\\n", "\n"))
        text = files.get(SOURCE / file) or (ROOT / SOURCE / file).read_text()
        if text.count(before + fix + after) != 1:
            sys.exit(f"tests/mutants/mutants.txt: {file} does not have the place of {name} exactly once")
        choice = f'(if crate::is_mutant("{name}") {{ {fault} }} else {{ {fix} }})'
        files[SOURCE / file] = text.replace(before + fix + after, before + choice + after)
        names[name] = tests
    return names, files


def build(files, target):
    """Returns a test program. Unchanged files keep their times, so that cargo reuses its work."""
    listing = ["git", "ls-files", "-co", "--exclude-standard", "Cargo.*", "agent", "conf", "tests"]
    for path in map(Path, subprocess.check_output(listing, cwd=ROOT, text=True).splitlines()):
        content, copy = files[path].encode() if path in files else (ROOT / path).read_bytes(), COPY / path
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)
    cargo = f"cargo test --no-run --profile simulation -p rocketmq-agent-domain {target}"
    command = [*cargo.split(), "--message-format=json-render-diagnostics"]
    lines = subprocess.check_output(command, cwd=COPY, env={**os.environ, "RUSTFLAGS": "-A unused"}).splitlines()
    return next(filter(None, (json.loads(line).get("executable") for line in lines)))


def faults(command, **variables):
    """Returns each seed that breaks a rule, with the rule."""
    run = subprocess.run(command, env=variables, capture_output=True, text=True)
    found = re.findall(r"^SEED=(\d+): (.*)", run.stdout, re.MULTILINE)
    if run.returncode != 0 and not found:
        sys.exit(f"{variables}: the simulation fails without a broken rule:\n{run.stdout}")
    return found


def is_found(program, name, seeds):
    runs = list(product(range(1, seeds, BATCH), STORIES))
    for first, story in [*runs[:4], (1, "rare_sequences"), *runs[4:]]:
        command = [program, story]
        for seed, rule in faults(command, MUTANT=name, FIRST_SEED=str(first), SEEDS=str(BATCH)):
            if subprocess.run(command, env={"SEED": seed}, capture_output=True).returncode == 0:
                print(f"{name}: {story}, SEED={seed}: {rule}", flush=True)
                return True
            print(f"  SEED={seed} does not count: {story} fails with all fixes in place", flush=True)
    print(f"{name}: NOT FOUND in {seeds} seeds", flush=True)
    return False


def fails_tests(command, name):
    whole, mutant = (subprocess.run(command, env={"MUTANT": it}, capture_output=True).returncode for it in ["", name])
    fails = whole == 0 and mutant != 0
    print(f"{name}: {'found' if fails else 'NOT FOUND'} by the unit tests {command[1]}", flush=True)
    return fails


def main(arguments):
    names, files = mutate()
    if arguments == ["--check"]:
        return
    if unknown := set(arguments) - set(names):
        sys.exit(f"mutants.txt has no {', '.join(sorted(unknown))}")
    chosen, seeds, missed = arguments or names, int(os.environ.get("SEEDS", 3000)), []
    if simulated := [name for name in chosen if not names[name]]:
        program = build(files, SIMULATION)
        missed += [name for name in simulated if not is_found(program, name, seeds)]
    if others := [name for name in chosen if names[name]]:
        program = build(files, UNIT_TESTS)
        missed += [name for name in others if not fails_tests([program, *names[name]], name)]
    if missed:
        sys.exit(f"no test notices: {', '.join(missed)}")


if __name__ == "__main__":
    main(sys.argv[1:])
