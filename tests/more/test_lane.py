"""Tests the runner of the longer lane, in small repositories whose suites are targets of make."""

import io
import os
import subprocess
import sys
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path
from unittest.mock import patch

import choice
import run
import suites
from suites import Suite

FILES = {
    ".gitignore": "target\n",
    "Makefile": "a b c:\n\ttest -z '$(MINUTES)'\n\t$(ALSO)\n",
    "agent/src/store/mod.rs": "",
    "agent/src/store/timers/mod.rs": "",
    "agent/domain/src/lib.rs": "",
    "tests/more/parts.txt": "one make a\ntwo make b\nthree make c\n",
    "tests/more/rooms.txt": "agent/src/store three\nagent/src/store/timers b\n",
    "tests/more/needs.txt": "java8 two\n",
    "tests/more/results.tsv": "a none 60\nb none 60\nc none 60\n",
}


class Repository(unittest.TestCase):
    def setUp(self):
        folder, variables = tempfile.TemporaryDirectory(), patch.dict(os.environ, {"PATH": os.environ["PATH"]}, clear=True)
        variables.start()
        self.addCleanup(variables.stop)
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        for path, text in FILES.items():
            self.write(path, text)
        run.git(self.root, "init")
        self.first = self.commit()

    def write(self, path, text="changed"):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def commit(self):
        run.git(self.root, "add", ".")
        run.git(self.root, "-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "--allow-empty", "-m", "t")
        return run.git(self.root, "rev-parse", "--short=8", "HEAD")

    def chosen(self, *words):
        return "".join(it.name for it in run.choose(self.root, run.parse(["--labs=1", "--minutes=9", *words])))

    def results(self, names, seconds=60, **variables):
        with redirect_stdout(io.StringIO()), patch.dict(os.environ, variables):
            chosen = run.choose(self.root, run.parse(list(names)))
            return [it[0] for it in run.run(self.root, chosen, run.commit_under_test(self.root), 2, seconds).values()]

    def greens(self):
        return [it.green for it in suites.read(self.root)]

    def test_a_changed_room_goes_first_until_its_suite_has_passed(self):
        self.write("agent/src/store/mod.rs")
        self.assertEqual(self.chosen(), "cab")
        self.commit()
        self.assertEqual(self.chosen("--minutes=2"), "ca")
        self.results("c")
        self.assertEqual(self.chosen(), "abc")
        self.write("agent/src/store/mod.rs", "again")
        self.assertEqual(self.chosen(), "cab")

    def test_a_file_belongs_to_its_innermost_room(self):
        self.write("agent/src/store/timers/new.rs")
        self.write("agent/src/stores.rs")
        self.assertEqual(self.chosen(), "bac")

    def test_the_stalest_goes_first_and_an_unknown_commit_is_stalest(self):
        self.write(suites.RESULTS, f"a {self.commit()} 60\nb {self.first} 60\nc 0badc0de 60\n")
        self.assertEqual(self.chosen(), "cba")

    def test_a_suite_with_the_name_of_its_part_can_be_chosen_alone(self):
        self.write("tests/more/parts.txt", "a make a b\nthree make c\n")
        self.assertEqual([self.chosen("a"), self.chosen("a/a")], ["ab", "a"])

    def test_a_choice_of_nothing_is_an_error(self):
        for word in ["--minutes=0", "--since=nothing", "d"]:
            self.assertRaises(SystemExit, self.chosen, word)

    def test_green_runs_are_recorded_and_not_resumed(self):
        self.assertEqual(self.results("a") + self.results("c"), ["ok", "ok"])
        self.assertEqual((self.greens(), self.chosen("--resume")), ([self.first, None, self.first], "b"))

    def test_a_failure_keeps_the_last_green_run_and_stops_no_other_suite(self):
        self.results("a")
        self.commit()
        self.assertEqual(self.results("abc", ALSO="false"), ["FAILED"] * 3)
        self.assertEqual(self.greens(), [self.first, None, None])

    def test_no_variant_and_no_changed_tree_is_recorded(self):
        results = self.results("a", RELEASE="old") + self.results("b", ALSO="touch new") + self.results("c", ALSO="rm new")
        self.assertEqual((results, self.greens()), (["ok"] * 3, [None] * 3))

    def test_the_minutes_reach_no_suite(self):
        self.assertEqual(self.results("a", MINUTES="5", MAKEFLAGS="-- MINUTES=5"), ["ok"])

    def test_no_suite_starts_after_the_minutes(self):
        self.assertEqual(self.results("a", seconds=0), [])

    def test_a_suite_that_hangs_fails_at_its_limit(self):
        with patch.object(Suite, "limit", 0.2):
            self.assertEqual((self.results("a", ALSO="tail -f /dev/null"), self.greens()), (["TIMEOUT"], [None] * 3))

    def test_only_what_the_chosen_suites_need_is_built(self):
        self.assertEqual([suites.needs(self.root, [it]) for it in suites.read(self.root)], [[], ["java8"], []])

    def test_the_check_names_a_moved_room_and_a_renamed_suite(self):
        self.assertEqual(list(suites.faults(self.root)), [])
        (self.root / "agent/src/store").rename(self.root / "agent/src/disk")
        self.write("tests/more/parts.txt", "one make a a\ntwo make d\nthree make c\n")
        for words in ["lacks agent/src/disk", "names agent/src/store,", "names b,", "differ in b, d", "more than one a"]:
            self.assertIn(words, "\n".join(suites.faults(self.root)))


class Time(unittest.TestCase):
    def test_two_labs_share_the_time_unless_ports_or_cores_forbid_it(self):
        a, b = (Suite(name, "hosts", name, seconds=100) for name in "ab")
        alone = b._replace(needs_both_cores=True)
        runs = [([a, b], 2), ([a, b], 1), ([a, b._replace(part="a")], 2), ([a, alone], 2), ([alone, a], 2)]
        self.assertEqual([choice.duration(*it) for it in runs], [100, 200, 200, 200, 200])

    def test_a_shorter_suite_takes_the_time_that_is_left(self):
        a, b, c = (Suite("p", "hosts", str(seconds), seconds=seconds) for seconds in [100, 90, 50])
        self.assertEqual(choice.within([a, b, c], 150, 1), [a, c])

    def test_an_ended_lab_leaves_no_orphan_and_no_folder(self):
        script = """(setsid tail -f /dev/null >/dev/null & echo /proc/$!)
            folder=/var/tmp/rocketmq-agent-tests-$$-0; mkdir $folder; echo $folder; exec tail -f /dev/null"""
        line = [sys.executable, Path(__file__).with_name("limit.py"), "60", "sh", "-c", script]
        with subprocess.Popen(line, stdout=subprocess.PIPE, text=True, env={"PATH": os.environ["PATH"]}) as lab:
            paths = [Path(lab.stdout.readline().strip()) for _ in range(2)]
            before = [it.exists() for it in paths]
            lab.terminate()
        self.assertEqual((before, [it.exists() for it in paths]), ([True] * 2, [False] * 2))
