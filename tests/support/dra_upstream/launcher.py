"""Starts the operator where a test of Kubernetes would start kube-scheduler.

A test connects to a Unix socket and sends one line of JSON. It gets `true` when the operator is ready, and the operator
runs until the test hangs up. The other end is tests/upstream/go/blackbox.
"""

import socketserver
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec

from dra_cluster.operators import RunningOperator
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import DEVELOPMENT, OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT, install
from dra_controlplane.kubeconfig import write_for_token
from dra_controlplane.server import service_account_token
from dra_scheduling.basics.features import SWITCHABLE


class LaunchRequest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The test's API server with an administrator's token, all its feature gates, and kube-scheduler's settings."""

    url: str
    certificates: bytes
    token: str
    gates: dict[str, bool]
    preemption_disabled: bool
    binding_timeout_seconds: int | None = None


@contextmanager
def launcher(folder: Path, logs: Path) -> Iterator[Path]:
    """Serves one test at a time, and yields the socket. Credentials go into `folder`, operator.log into `logs`."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            request = msgspec.json.decode(self.rfile.readline(), type=LaunchRequest)
            kubeconfig = _install(request, folder)
            operator = RunningOperator("operator", kubeconfig=kubeconfig, folder=logs, settings=_settings(request))
            try:
                operator.run()
                self.wfile.write(b"true\n")
                self.rfile.read()
            finally:
                operator.kill()

    path = folder / "launcher"
    with socketserver.UnixStreamServer(str(path), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield path
        finally:
            server.shutdown()


def _install(request: LaunchRequest, folder: Path) -> Path:
    """Applies the shipped CRDs and RBAC rules, and returns a kubeconfig of the operator's service account."""
    ca = folder / "ca.crt"
    ca.write_bytes(request.certificates)
    api = ApiClient.from_kubeconfig(write_for_token(folder / "admin", url=request.url, ca=ca, token=request.token))
    install(api, DEVELOPMENT)
    token = service_account_token(api, OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT)
    return write_for_token(folder / "operator", url=request.url, ca=ca, token=token)


def _settings(request: LaunchRequest) -> dict[str, str]:
    settings = {
        "DRA_SCHEDULER_NAME": "default-scheduler",
        "DRA_ROLES": "scheduler,binder",
        "DRA_NODECLAIMS": "off",
        "DRA_LEADER_ELECT": "false",
        # A gate is missing if the test emulates a version of Kubernetes that does not have it.
        "DRA_FEATURE_GATES": ",".join(f"{gate}={request.gates.get(gate, False)}" for gate in sorted(SWITCHABLE)),
    }
    if request.binding_timeout_seconds is not None:
        settings["DRA_BINDING_TIMEOUT_SECONDS"] = str(request.binding_timeout_seconds)
    if request.preemption_disabled:
        settings["DRA_EVICTION"] = "off"
    return settings
