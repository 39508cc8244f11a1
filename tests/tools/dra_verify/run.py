"""Runs a suite, judges it, and stores the result."""

import os
import re
import shlex
import tempfile
import time
from collections import Counter
from pathlib import Path

from msgspec.structs import replace

from dra_controlplane.errors import ControlPlaneError
from dra_verify.processes import Supervisor
from dra_verify.results import Outcome, Result, Tree, read_result, tree_of, write_result
from dra_verify.suites import Suite, suite_environment

CLOSING_LINE = re.compile(r"^=* ?((?:\d+ [a-z ]+, )*\d+ [a-z ]+) in [\d.]+s\b", re.MULTILINE)
COLOUR = re.compile(r"\x1b\[[\d;]*m")
TAIL_LINES = 30


def say(line: str) -> None:
    print(f"verify: {line}", flush=True)


def run_suite(suite: Suite, root: Path, folder: Path, supervisor: Supervisor, *, again: bool) -> None:
    """Does nothing if the suite has passed or failed on these very files, unless it shall run `again`."""
    tree, failures = tree_of(root), 0
    if (earlier := read_result(folder, suite.name)) and earlier.tree.content == tree.content:
        if earlier.outcome != "not run" and not again:
            say(f"{suite.name} has {earlier.outcome} on these files; AGAIN=1 repeats it")
            return
        failures = earlier.failures + (earlier.outcome == "failed")
    started = time.strftime("%Y-%m-%d %H:%M", time.gmtime())
    result = Result(outcome="not run", note="interrupted", tree=tree, started=started, failures=failures)
    try:
        suite.check()
    except ControlPlaneError as error:
        result = replace(result, note=" ".join(str(error).split()))
    else:
        result = _play(suite, root, folder, supervisor, result)
    write_result(folder, suite.name, result)
    say(f"{suite.name}: {result.outcome}{f' ({result.note})' if result.note else ''}")


def _play(suite: Suite, root: Path, folder: Path, supervisor: Supervisor, result: Result) -> Result:
    # A log of its own, so that a later run keeps that of a failure.
    handle, name = tempfile.mkstemp(".log", f"{suite.name}-{result.tree.commit[:8].replace(' ', '-')}-", folder)
    os.close(handle)
    log, began = Path(name), time.monotonic()
    result = replace(result, log=str(log.relative_to(root)))
    # What stays if the machine goes down.
    write_result(folder, suite.name, result)
    say(f"{suite.name}: {shlex.join(suite.command)} > {result.log}")
    status = supervisor.run(suite.command, root, suite_environment(), log)
    result = replace(result, seconds=round(time.monotonic() - began, 1))
    if status is None:
        return result
    output = log.read_text(errors="replace")
    if status:
        print(*output.splitlines()[-TAIL_LINES:], sep="\n")
    outcome, note = judge(status, output)
    if tree_of(root).content != result.tree.content:
        result, note = replace(result, tree=Tree(result.tree.commit, "")), f"files changed while it ran; {note}"
    return replace(result, outcome=outcome, note=note.removesuffix("; "))


def judge(status: int, output: str) -> tuple[Outcome, str]:
    """The outcome, and the counts of pytest's closing lines. pytest ends with 0 also if it has skipped every test."""
    counts: Counter[str] = Counter()
    for line in CLOSING_LINE.findall(COLOUR.sub("", output)):
        counts.update({word: int(number) for number, word in re.findall(r"(\d+) ([a-z ]+)", line)})
    note = ", ".join(f"{number} {word}" for word, number in counts.items() if word != "deselected")
    if status:
        return "failed", note or f"exit status {status}"
    return ("not run", f"no test ran: {note}") if counts and not counts["passed"] else ("passed", note)
