"""`make verify`, on made-up suites in a made-up checkout."""

import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from dra_checkout import ROOT
from dra_controlplane.waiting import wait_until
from dra_histories.campaign import with_mixed
from dra_verify.catalogue import LONG_SUITES, SUITES
from dra_verify.run import judge
from dra_verify.suites import suite_environment

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux" or not shutil.which("git"), reason="needs Linux and git"),
]

# Its arguments are the options, and NAME=SCRIPT for each suite. An empty script stands for one that needs root.
PROGRAM = """
import sys
from pathlib import Path
from dra_controlplane.errors import ControlPlaneError
from dra_verify.command import main
from dra_verify.suites import Suite

def refuse():
    raise ControlPlaneError("needs root")

scripts = dict(word.split("=", 1) for word in sys.argv[1:] if not word.startswith("--"))
suites = [
    Suite(name, ("sh", "-c", f"echo {name} >>ran; {script}"), *(() if script else (refuse,)))
    for name, script in scripts.items()
]
sys.exit(main([word for word in sys.argv[1:] if word.startswith("--")], suites, Path.cwd()))
"""
# One process leaves the group, as a server does, and has a child of its own.
LEAVES_PROCESSES = "setsid sh -c 'sleep 600 & echo $$ $! >pids.new; mv pids.new pids; wait' &"


class Checkout:
    def __init__(self, root: Path) -> None:
        self.root, self.suites = root, {}
        self.output = ""
        (root / "tests").mkdir()
        self.git("init")
        self.commit("first")

    def git(self, *words: str) -> str:
        environment = {"PATH": os.environ["PATH"], "EMAIL": "a@example.com"}
        command = ["git", "-c", "user.name=A", *words]
        return subprocess.run(command, cwd=self.root, env=environment, capture_output=True, check=True).stdout.decode()

    def commit(self, text: str) -> str:
        (self.root / "README.md").write_text(text)
        self.git("add", "README.md")
        self.git("commit", "-m", text)
        return self.git("rev-parse", "--short=8", "HEAD").strip()

    def start(self, *options: str) -> subprocess.Popen[str]:
        command = [sys.executable, "-c", PROGRAM, *options, *map("=".join, self.suites.items())]
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        return subprocess.Popen(
            command, cwd=self.root, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )

    def finish(self, process: subprocess.Popen[str]) -> int:
        self.output, _ = process.communicate()
        return process.returncode

    def verify(self, *options: str) -> int:
        return self.finish(self.start(*options))

    def row(self, suite: str) -> tuple[str, str]:
        """Its result and note in the last table."""
        lines = self.output.splitlines()
        head, row = (next(line for line in lines if line.startswith(f"{name} ")) for name in ("suite", suite))
        return row[head.index("result") : head.index("commit")].strip(), row[head.index("note") :]

    def ran(self) -> list[str]:
        return (self.root / "ran").read_text().split()

    def living(self) -> list[str]:
        return [pid for pid in (self.root / "pids").read_text().split() if Path("/proc", pid).exists()]


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    return Checkout(tmp_path)


def test_the_table_says_of_each_suite_whether_it_passed_failed_or_why_it_did_not_run(checkout: Checkout) -> None:
    checkout.suites = {
        "bad": "echo the cause; exit 3",
        "good": "echo == 2 passed, 1 skipped in 0.1s ==",
        "idle": "echo == 7 skipped in 0.1s ==",
        "rooted": "",
        "other": "true",
    }

    assert checkout.verify("--only=rooted,idle good bad") == 1

    assert checkout.ran() == ["bad", "good", "idle"]
    assert [checkout.row(name) for name in ("good", "idle", "rooted", "other")] == [
        ("passed", "2 passed, 1 skipped"),
        ("not run", "no test ran: 7 skipped"),
        ("not run", "needs root"),
        ("not run", "not chosen"),
    ]
    outcome, note = checkout.row("bad")
    assert (outcome, (checkout.root / note.removeprefix("exit status 3; ")).read_text()) == ("failed", "the cause\n")
    assert checkout.output.endswith("1 passed, 1 failed, 3 not run\n")
    assert [checkout.verify("--table", f"--only={name}") for name in ("good", "good,rooted")] == [0, 1]


def test_an_unknown_name_is_refused_before_anything_runs(checkout: Checkout) -> None:
    checkout.suites = {"good": "true"}

    assert checkout.verify("--only=good,god") == 2
    assert "there is no suite god, only good" in checkout.output
    assert not (checkout.root / "ran").exists()


def test_the_parts_of_a_suite_are_chosen_by_the_first_word_of_their_names(checkout: Checkout) -> None:
    checkout.suites = {"long-1": "true", "long-2": "true", "longer": "false"}

    assert [checkout.verify("--only=long-2"), checkout.verify("--table", "--only=long")] == [0, 1]
    assert checkout.verify("--only=long") == 0
    assert (checkout.root / "ran").read_text().split() == ["long-2", "long-1"]


def test_a_failure_gets_no_second_try_unless_asked_for_and_is_then_remembered(checkout: Checkout) -> None:
    checkout.suites = {"racy": "! mkdir once"}

    assert [checkout.verify(), checkout.verify(), checkout.verify("--again")] == [1, 1, 0]
    assert checkout.row("racy") == ("passed", "earlier failures of the same files: 1")
    assert len(list(checkout.root.glob("build/verify/*.log"))) == 2


def test_a_result_holds_for_the_files_that_were_tested(checkout: Checkout) -> None:
    checkout.suites = {"good": "true"}
    (checkout.root / "README.md").write_text("second")
    assert checkout.verify() == 0
    assert re.search(r"^good +passed +\w{8}\+changes ", checkout.output, re.MULTILINE)

    (checkout.root / "tests/test_new.py").touch()
    assert (checkout.verify("--table"), checkout.row("good")[1]) == (1, "not started; passed with other changes")

    (checkout.root / "tests/test_new.py").unlink()
    checkout.commit("second")
    assert (checkout.verify(), checkout.ran()) == (0, ["good"])

    third = checkout.commit("third")
    assert checkout.verify("--table") == 1
    assert checkout.row("good") == ("not run", "not started; passed at another commit")
    assert (checkout.verify(), checkout.ran()) == (0, ["good", "good"])
    assert re.search(rf"^good +passed +{third} ", checkout.output, re.MULTILINE)


def test_a_suite_under_which_files_changed_has_not_passed(checkout: Checkout) -> None:
    checkout.suites = {"edited": "echo more >>README.md"}

    assert checkout.verify() == 1
    assert "files changed while it ran" in checkout.row("edited")[1]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupted_run_leaves_no_process_and_the_next_goes_on(checkout: Checkout, number: int) -> None:
    # As the soak, it ends with 0 on Ctrl-C.
    endless = f"test -e pids && exit; trap 'touch tidied; exit 0' INT; {LEAVES_PROCESSES} wait"
    checkout.suites = {"first": "true", "long": endless, "last": "true"}
    process = checkout.start()
    try:
        wait_until((checkout.root / "pids").exists, "the long suite")
        beside = checkout.verify(), checkout.output
    finally:
        process.send_signal(number)
        status = checkout.finish(process)

    assert beside == (1, "verify: another run is under way in this checkout\n")
    assert (status, checkout.living(), (checkout.root / "tidied").exists()) == (128 + number, [], True)
    assert [checkout.row(name) for name in ("long", "last")] == [("not run", "interrupted"), ("not run", "not started")]
    assert (checkout.verify(), checkout.ran()) == (0, ["first", "long", "long", "last"])


def test_a_second_signal_ends_a_suite_that_ignores_the_first(checkout: Checkout) -> None:
    checkout.suites = {"deaf": f"trap '' INT; {LEAVES_PROCESSES} wait"}
    process = checkout.start()
    try:
        wait_until((checkout.root / "pids").exists, "the suite")
    finally:
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGTERM)
        checkout.finish(process)

    assert (checkout.row("deaf"), checkout.living()) == (("not run", "interrupted"), [])


@pytest.mark.parametrize(
    ("status", "output", "expected"),
    [
        (0, "all invariants held", ("passed", "")),
        (
            0,
            "= 9 passed, 1 deselected in 61.0s (0:01:01) =\n3 passed, 2 skipped in 1.0s",
            ("passed", "12 passed, 2 skipped"),
        ),
        (0, "\x1b[33m== \x1b[1m4 skipped\x1b[0m in 0.1s ==", ("not run", "no test ran: 4 skipped")),
        (2, "= 1 failed, 8 passed in 1.0s =", ("failed", "1 failed, 8 passed")),
    ],
)
def test_the_closing_lines_of_pytest_are_summed(status: int, output: str, expected: tuple[str, str]) -> None:
    assert judge(status, output) == expected


def test_what_was_given_to_make_does_not_make_a_suite_smaller() -> None:
    given = dict.fromkeys(("ONLY", "PYTEST_ARGS", "WORLDS", "MAKEFLAGS", "DRA_KUBERNETES", "VENV", "PATH"), "x")

    assert given.keys() & suite_environment(given).keys() == {"VENV", "PATH"}


def test_each_suite_is_a_target_of_make() -> None:
    targets = re.findall(r"^([a-z0-9-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)

    assert [suite.name for suite in SUITES + LONG_SUITES if suite.command[1] not in targets] == []


def test_the_result_of_a_short_campaign_does_not_stand_for_a_long_one() -> None:
    suites = SUITES + LONG_SUITES

    assert len({one.name for one in suites}) == len({one.command for one in suites})


def test_the_parts_of_the_histories_play_the_seeds_of_one_long_run() -> None:
    parts = [dict(word.split("=") for word in one.command[2:]) for one in LONG_SUITES if one.command[1] == "histories"]
    seeds = [range(int(one["FIRST"]), int(one["FIRST"]) + int(one["HISTORIES"])) for one in parts]

    assert [seed for some in seeds for seed in with_mixed(some)] == list(with_mixed(range(20_000)))
