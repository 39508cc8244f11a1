"""Sums the time of tests by file, prints the slowest files, and records all of them in build/durations."""

import json
import os
from collections import Counter
from pathlib import Path

import pytest

SHOWN = 10


def pytest_configure(config: pytest.Config) -> None:
    # The workers of xdist send their reports to the first process.
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(FileDurations())


def file_of(test: str) -> str:
    """The file in the id of a test."""
    return test.partition("::")[0]


def recorded(config: pytest.Config) -> dict[str, float]:
    """The seconds that each file took when it last ran in this half of the tests."""
    try:
        return json.loads(_record(config).read_text())
    except OSError, ValueError:
        return {}


def _record(config: pytest.Config) -> Path:
    # The quick tests are only a part of some files.
    suffix = "-quick" if config.getoption("tier", None) == "quick" else ""
    return config.rootpath / "build/durations" / f"{config.getoption('half', None) or 'all'}{suffix}.json"


class FileDurations:
    """The durations of one run, with set-up and teardown."""

    def __init__(self) -> None:
        self._seconds: Counter[str] = Counter()
        self._tests: Counter[str] = Counter()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._seconds[file_of(report.nodeid)] += report.duration
        self._tests[file_of(report.nodeid)] += report.when == "setup"

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self._seconds:
            terminalreporter.section(f"slowest files, of {self._seconds.total():.0f} s in all")
        for file, seconds in self._seconds.most_common(SHOWN):
            terminalreporter.line(f"{seconds:7.1f} s {self._tests[file]:5} tests  {file}")

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        config = session.config
        in_part = config.getoption("keyword") or any("::" in argument for argument in config.args)
        if in_part or exitstatus not in {pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED}:
            return
        known = Counter({**recorded(config), **self._seconds})
        kept = {file: round(seconds, 2) for file, seconds in known.most_common() if (config.rootpath / file).exists()}
        record = _record(config)
        record.parent.mkdir(parents=True, exist_ok=True)
        unfinished = record.with_suffix(f".{os.getpid()}")
        unfinished.write_text(json.dumps(kept, indent=0))
        unfinished.replace(record)
