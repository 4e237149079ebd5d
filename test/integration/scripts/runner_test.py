"""Tests scripts/run-cases, scripts/steps and run_case on small ctest projects.

Usage: runner_test.py SCRIPTS_DIRECTORY RUN_CASE_PROGRAM
"""

import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

SCRIPTS, RUN_CASE = sys.argv[1:3]
FAILS = "echo noise; echo a.cc:7: FAILED:; echo one is not two; exit 1"


class RunCasesTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.dir = Path(directory.name)

    def add(self, name, script, label="unit", timeout=60):
        """Adds a case, whose script finds the number of its try in $try."""
        tries = self.dir / f"{name}.tries"
        tries.touch()
        path = self.dir / f"{name}.sh"
        path.write_text(f"echo >>'{tries}'; try=$(wc -l <'{tries}'); {script}")
        with open(self.dir / "CTestTestfile.cmake", "a") as listing:
            listing.write(
                f'add_test("{name}" "{RUN_CASE}" sh "{path}")\n'
                f'set_tests_properties("{name}" PROPERTIES LABELS {label} '
                f"TIMEOUT {timeout} SKIP_RETURN_CODE 77)\n"
            )

    def tries(self, name):
        return len((self.dir / f"{name}.tries").read_text())

    def results(self, name):
        return (self.dir / "results" / name).read_text()

    def run_cases(self, status, *arguments):
        """Checks the exit status, and returns the last 40 lines."""
        run = subprocess.run(
            [f"{SCRIPTS}/run-cases", str(self.dir), str(self.dir / "results")]
            + [str(argument) for argument in arguments or ["unit"]],
            env=os.environ | {"TMPDIR": str(self.dir), "SSI_TEST_GRACE": "1"},
            capture_output=True,
            text=True,
        )
        self.assertEqual(run.returncode, status, run)
        return "\n".join(run.stdout.splitlines()[-40:])

    def test_each_case_runs_once_and_skips_are_named(self):
        self.add("good", "true")
        self.add("needs root", "exit 77")
        self.add("slow", "true", label="long")
        self.run_cases(0)
        self.assertEqual([self.tries(n) for n in ("good", "slow")], [1, 0])
        self.assertEqual(self.results("skipped"), "needs root\n")
        self.assertEqual(self.results("flaky"), "")

        self.run_cases(0, "unit", "--only", self.dir / "results/skipped")
        self.assertEqual([self.tries(n) for n in ("good", "needs root")], [1, 2])

    def test_a_flaky_case_passes_despite_its_leftovers(self):
        self.add("shaky", f"[ $try = 3 ] && exit; touch ~/a; sleep 300 & {FAILS}")
        self.run_cases(0)
        self.assertRegex(
            self.results("flaky"),
            "^FLAKY shaky: first try failed: a.cc:7: FAILED: one is not two",
        )

    def test_a_case_that_always_fails_stops_the_run(self):
        self.add("bad", FAILS + "; seq 100")
        self.add("later", "true", label="cluster")
        tail = self.run_cases(1, "unit", "cluster")
        self.assertRegex(tail, r"FAILED bad .*\n.*a.cc:7.*\n.*one is not two")
        self.assertEqual([self.tries(n) for n in ("bad", "later")], [3, 0])

    def test_a_skip_on_a_retry_is_no_pass(self):
        self.add("bad", f"[ $try = 1 ] || exit 77; {FAILS}")
        self.assertIn("FAILED bad", self.run_cases(1))

    def test_eight_failures_are_retried(self):
        for number in range(8):
            self.add(f"shaky {number}", "[ $try = 2 ]")
        self.run_cases(0)
        self.assertEqual(self.results("flaky").count("FLAKY"), 8)

    def test_nine_failures_are_not(self):
        for number in range(9):
            self.add(f"shaky {number}", f"[ $try = 2 ] && exit; seq 50; {FAILS}")
        tail = self.run_cases(1)
        for number in range(9):
            self.assertIn(f"FAILED shaky {number}", tail)
            self.assertEqual(self.tries(f"shaky {number}"), 1)

    def test_crashes_and_timeouts_are_failures(self):
        self.add("crash", "kill -KILL $$")
        self.add("hang", "exec sleep 300", timeout=1)
        tail = self.run_cases(1)
        self.assertIn("killed by signal 9", tail)
        self.assertIn("FAILED hang (timed out)", tail)

    def test_leftovers_fail_the_case_that_left_them(self):
        self.add("file", "touch $TMPDIR/forgotten")
        self.add("daemon", f"env -i setsid sleep 300 & echo $! >{self.dir}/pid")
        self.add("tidy", "true")
        tail = self.run_cases(1)
        self.assertRegex(tail, r"FAILED file .*\n.*left a file: .*forgotten")
        self.assertRegex(tail, r"FAILED daemon .*\n.*left a process: sleep 300")
        self.assertEqual(self.tries("tidy"), 1)
        daemon = (self.dir / "pid").read_text().strip()
        self.assertFalse(Path("/proc", daemon).exists())

    def test_known_failures_are_left_out_and_must_exist(self):
        self.add("good", "true")
        self.add("shows a fault", FAILS)
        known = self.dir / "known"
        known.write_text("# comment\nsome-fault  shows a fault\n")
        self.run_cases(0, "unit", "--known-failures", known)
        self.assertEqual(self.tries("shows a fault"), 0)

        known.write_text("some-fault  renamed since\n")
        tail = self.run_cases(1, "unit", "--known-failures", known)
        self.assertIn("renamed since", tail)

    def test_a_label_without_cases_is_an_error(self):
        self.add("good", "true")
        self.assertIn("cluster", self.run_cases(1, "unit", "cluster"))


class StepTest(unittest.TestCase):
    def run_steps(self, script, deadline):
        return subprocess.run(
            ["bash", "-euc", f"source {SCRIPTS}/steps; {script}"],
            env=os.environ | {"SSI_TEST_DEADLINE": str(int(time.time()) + deadline)},
            capture_output=True,
            text=True,
        )

    def test_the_first_failure_ends_the_run(self):
        run = self.run_steps("step a 1 true; step b 1 false; step c 1 true", 600)
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stdout, r"== a: \d+ s\n== b\n== b: FAILED .*\n$")

    def test_a_deadline_names_and_kills_what_is_running(self):
        run = self.run_steps("step build 5 sh -c 'sleep 299; true'", 3)
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stdout, r"\d sleep 299\n== build: FAILED, not finished")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
