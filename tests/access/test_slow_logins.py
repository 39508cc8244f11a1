"""The operator as a process, while its login plugin waits."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from dra_cluster.logins import V1, write_kubeconfig
from dra_cluster.operators import BY_KOPF, BY_PROGRAM, RunningOperator
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.slow

SERVER = "https://127.0.0.1:1"
WAITS = 'cd "$0"; echo $$ > new; mv new pid; until [ -f over ]; do sleep 0.1; done; echo "nobody came" >&2; exit 1'


@pytest.fixture(params=[BY_PROGRAM, BY_KOPF], ids=["dra-operator", "kopf run"])
def operator(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[RunningOperator]:
    user = {"exec": {"apiVersion": V1, "command": "sh", "args": ["-c", WAITS, str(tmp_path)]}}
    path = write_kubeconfig(tmp_path / "config", {"server": SERVER}, user)
    operator = RunningOperator("waiting", kubeconfig=path, folder=tmp_path, settings={}, command=request.param)
    operator.start()
    try:
        wait_until((tmp_path / "pid").exists, "the plugin to run", seconds=90)
        yield operator
    finally:
        (tmp_path / "over").touch()
        operator.kill()


def test_probes_are_answered_and_a_signal_ends_the_plugin_too(operator: RunningOperator, tmp_path: Path) -> None:
    wait_until(lambda: operator.ask("/healthz")[0] == 200, "the operator to answer")
    assert operator.ask("/readyz") == (500, f"logging in to {SERVER}\n")

    assert operator.terminate()[0] == 0
    assert "Traceback" not in operator.log_tail()
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)


def test_a_login_that_fails_ends_the_start_with_its_reason(operator: RunningOperator, tmp_path: Path) -> None:
    (tmp_path / "over").touch()

    assert operator.wait_end() == 1
    assert "ended with 1: nobody came" in operator.log_tail()
    assert "Traceback" not in operator.log_tail()
