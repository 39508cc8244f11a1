"""Which libraries that are slow to import a command may load. On a small cluster, imports are most of its time."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from dra_apiserver.http_front import HttpFront
from dra_scheduling.basics.times import time_of

pytestmark = pytest.mark.slow

CLIENT, SELECTORS, OPERATOR = {"pykube", "requests"}, {"lark"}, {"asyncio", "prometheus_client", "rich", "structlog"}
ADMISSION, NEVER = "dra_cli.emulation.complete", {"aiohttp", "jinja2", "kopf", "kubernetes", "matplotlib", "pydantic"}
HEAVY = {*CLIENT, *SELECTORS, *OPERATOR, *NEVER, ADMISSION, "celpy"}
PROGRAM = """
import sys
from dra_cli.__main__ import main
sys.exit(f"{main()} {' '.join(sys.modules)}")
"""
LEASE = {
    "apiVersion": "coordination.k8s.io/v1",
    "kind": "Lease",
    "metadata": {"name": "dra-scheduler", "namespace": "default"},
    "spec": {"holderIdentity": "one", "leaseDurationSeconds": 2**31 - 1, "renewTime": time_of(1e9)},
}
QUEUE = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "team"}, "spec": {}}
WAITING = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "waits", "namespace": "default"},
    "spec": {"schedulerName": "dra-scheduler", "containers": [{"name": "c", "image": "i"}]},
    "status": {"phase": "Pending"},
}


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    with HttpFront([LEASE, QUEUE, WAITING]) as server:
        yield server.kubeconfig(tmp_path_factory.mktemp("login"))


def loaded_by(*words: object) -> set[str]:
    command = [sys.executable, "-c", PROGRAM, *map(str, words)]
    said = subprocess.run(command, capture_output=True, text=True, check=False).stderr
    code, *modules = said.splitlines()[-1].split()
    assert code in {"0", "1"}, said
    return HEAVY.intersection(modules)


@pytest.mark.parametrize(
    ("words", "allowed"),
    [
        *((one, CLIENT) for one in ("claims", "dump", "maintenance", "nodeclaims")),
        *((one, CLIENT | SELECTORS) for one in ("devices", "gangs", "queues")),
        *((one, {*CLIENT, *SELECTORS, "asyncio"}) for one in ("jobs", "explain pod waits")),
        ("doctor", CLIENT | SELECTORS | OPERATOR),
    ],
)
def test_a_command_on_a_cluster_loads_only_what_it_uses(kubeconfig: Path, words: str, allowed: set[str]) -> None:
    assert loaded_by(*words.split(), "--kubeconfig", kubeconfig) <= allowed


@pytest.mark.parametrize("words", ["simulate", "jobs -f"])
def test_a_dump_needs_no_client_and_no_rules_of_schemas(tmp_path: Path, words: str) -> None:
    stored = [one | {"metadata": one["metadata"] | {"uid": one["kind"]}} for one in (QUEUE, WAITING)]
    (file := tmp_path / "dump.yaml").write_text(yaml.safe_dump_all(stored))

    assert loaded_by(*words.split(), file) <= {*SELECTORS, ADMISSION}
