"""Reads and checks the tables of the longer lane, and rewrites results.tsv."""

import fcntl
from collections import Counter
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
RESULTS = "tests/more/results.tsv"
HEAD = """\
# `make more` rewrites this table. `none`: no green run is on record; seconds beside it are only an estimate.
# suite\tlast green commit\tseconds
"""
# rooms.txt must cover every folder in these.
SOURCES = ["agent/src", "agent/domain/src"]
TOOLS = {"hosts": ["hosts-tools"], "campaign": ["hosts-tools"], "cluster": ["client"], "make": []}


class Suite(NamedTuple):
    part: str
    kind: str
    name: str
    needs_both_cores: bool = False
    green: str | None = None
    seconds: int | None = None

    def is_in(self, names):
        return any(word in names for word in self.words)

    @property
    def words(self):
        """The last one names this suite alone, even if its part has the same name."""
        return self.part, self.name, f"{self.part}/{self.name}"

    @property
    def estimate(self):
        return self.seconds or 600

    @property
    def limit(self):
        """Seconds until it is ended. A target of make may have to build first, so its last time says little."""
        return max(900, 3 * self.seconds) if self.seconds and self.kind != "make" else 5400


def rows(text):
    return [line.split() for line in text.splitlines() if line.strip() and not line.startswith("#")]


def table(root, name):
    return rows((root / "tests/more" / name).read_text())


def read(root):
    results = {
        name: (None if commit == "none" else commit, None if seconds == "-" else int(seconds))
        for name, commit, seconds in table(root, "results.tsv")
    }
    return [
        Suite(part, kind, name.rstrip("!"), name.endswith("!"), *results.get(name.rstrip("!"), ()))
        for part, kind, *names in table(root, "parts.txt")
        for name in names
    ]


def record(root, passed=()):
    """Writes a row for each suite of parts.txt, with the results of these. Another run may do so at the same time."""
    with (root / "tests/more/parts.txt").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        latest = {it.name: it for it in [*read(root), *passed]}.values()
        lines = [f"{it.name}\t{it.green or 'none'}\t{it.seconds or '-'}\n" for it in latest]
        draft = (root / RESULTS).with_suffix(".next")
        draft.write_text(HEAD + "".join(lines))
        draft.replace(root / RESULTS)


def needs(root, chosen):
    """Returns the targets of make that these suites need."""
    special = [target for target, *names in table(root, "needs.txt") if any(it.is_in(names) for it in chosen)]
    return sorted({target for it in chosen for target in TOOLS[it.kind]}) + special


def faults(root):
    """Yields where the tables disagree with each other, or with the tree."""
    suites = read(root)
    names = Counter(it.name for it in suites)
    yield from (f"parts.txt has more than one {name}" for name, count in names.items() if count > 1)
    if wrong := set(names) ^ {row[0] for row in table(root, "results.tsv")}:
        yield f"results.tsv and parts.txt differ in {', '.join(sorted(wrong))}: run `tests/more/run.py --table`"
    known = set(names) | {it.part for it in suites}
    for file in ["rooms.txt", "needs.txt"]:
        for first, *used in table(root, file):
            yield from (f"{file} names {name}, which parts.txt lacks" for name in used if name not in known)
            if not used:
                yield f"{file} has no suite for {first}"
    rooms = [row[0] for row in table(root, "rooms.txt")]
    yield from (f"rooms.txt names {room}, which does not exist" for room in rooms if not (root / room).exists())
    for folder in sorted(it.relative_to(root) for top in SOURCES for it in (root / top).iterdir() if it.is_dir()):
        if not any(folder.is_relative_to(room) for room in rooms):
            yield f"rooms.txt lacks {folder}"
