"""Somebody with a shell, Helm, kubectl and `dra`, who installs the operator on a control plane without kubelets."""

import atexit
import os
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from dra_cluster.operators import BY_PROGRAM, PRELOADED, RunningOperator, run_all
from dra_controlplane.folders import OwnedFolder
from dra_controlplane.installation import OPERATOR_NAMESPACE, ROOT
from dra_controlplane.process import guarded
from dra_controlplane.server import ControlPlane
from dra_docs import blocks
from dra_manifests import forked_dra
from dra_operating.processes import started
from dra_tools.programs import program

REGISTRY = "registry.example.com"
HANG_SECONDS = 200


def documented(words: str, page: str = "docs/operate/install.md") -> str:
    """The first block of commands on the page that has these words."""
    return next(block for block in blocks(page, "sh") if words in block)


@cache
def _shell_functions() -> str:
    """`dra` and `dra-operator` for bash. A line that sets PYTHONPATH gets a real start, with the code that it names."""
    python = shlex.quote(sys.executable)
    real = f'{python} -m dra_cli "$@"'
    # On macOS a fork without exec is not safe.
    forked = (
        f'{python} -I -S {shlex.quote(forked_dra.__file__)} ask {_serve_dra()} "$@"'
        if sys.platform == "linux"
        else real
    )
    return (
        f'dra() {{ if [ -n "${{PYTHONPATH-}}" ]; then {real}; else {forked}; fi; }}\n'
        f'dra-operator() {{ {python} -m dra_operator "$@"; }}\n'
    )


def _serve_dra() -> str:
    """Starts the process that `dra` is forked from; its address, as a word of the shell."""
    folder = OwnedFolder()
    atexit.register(folder.remove)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(address := str(folder.path / "dra"))
        listener.listen()
        command = [*guarded(), sys.executable, "-m", forked_dra.__name__, "serve", str(listener.fileno())]
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        server = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, pass_fds=(listener.fileno(),))
    atexit.register(server.wait)
    atexit.register(server.kill)
    return shlex.quote(address)


class Administrator:
    """Works in the project's folder, with a home of its own."""

    def __init__(self, plane: ControlPlane) -> None:
        self.plane, self.api = plane, plane.client()
        self._functions = _shell_functions()
        home = plane.folder / "home"
        home.mkdir()
        for name in ("helm", "kubectl"):
            (home / name).symlink_to(program(name))
        left_out = ("XDG_", "HELM_", "KUBE", "PYTHONPATH")
        inherited = {key: value for key, value in os.environ.items() if not key.startswith(left_out)}
        self._environment = inherited | {
            "HOME": str(home),
            "PATH": f"{home}{os.pathsep}{os.environ['PATH']}",
            "KUBECONFIG": str(plane.kubeconfig),
            "REGISTRY": REGISTRY,
        }

    def attempt(self, commands: str) -> subprocess.CompletedProcess[str]:
        """Runs lines of bash up to the first that fails. Raises `TimeoutExpired` if they hang."""
        command = ["bash", "-euo", "pipefail", "-c", self._functions + commands]
        return subprocess.run(
            command, cwd=ROOT, env=self._environment, capture_output=True, text=True, check=False, timeout=HANG_SECONDS
        )

    def run(self, commands: str) -> str:
        """What lines of bash print; they must succeed."""
        ended = self.attempt(commands)
        assert ended.returncode == 0, f"{commands}\n{ended.stderr}"
        return ended.stdout

    def serve_guests(self, *, is_serving: bool | None = True) -> None:
        """Stands in for the EndpointSlices' controller: the scheduler's pod serves or not. None is no pod."""
        endpoints = [] if is_serving is None else [{"addresses": ["192.0.2.1"], "conditions": {"serving": is_serving}}]
        labels = {"kubernetes.io/service-name": "dra-scheduler-guests"}
        metadata = {"name": "dra-scheduler-guests", "namespace": OPERATOR_NAMESPACE, "labels": labels}
        kind = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice"}
        self.api.apply(kind | {"metadata": metadata, "addressType": "IPv4", "endpoints": endpoints})

    @contextmanager
    def replicas(
        self, *roles: str, namespace: str = OPERATOR_NAMESPACE, code: Path = ROOT
    ) -> Iterator[list[RunningOperator]]:
        """Stands in for kubelet: one ready process of each role, with the account and settings of its Deployment."""
        operators = [self._replica(f"dra-{role}", namespace, code) for role in roles]
        with started(*operators):
            run_all(*operators)
            yield operators
            for one in operators:
                one.terminate()

    def _replica(self, name: str, namespace: str, code: Path) -> RunningOperator:
        pod = self.api.get("apps/v1/deployments", name, namespace=namespace)["spec"]["template"]["spec"]
        settings = {one["name"]: one.get("value", "") for one in pod["containers"][0]["env"]}
        del settings["DRA_HTTP_ADDRESS"]
        path = os.pathsep.join(str(code / part) for part in ("scheduling", "binder", "operator"))
        return RunningOperator(
            name,
            kubeconfig=self.plane.kubeconfig_for_service_account(namespace, pod["serviceAccountName"]),
            folder=self.plane.folder,
            settings={**settings, "PYTHONPATH": path, "DRA_NAMESPACE": namespace},
            command=PRELOADED if code == ROOT else BY_PROGRAM,
        )
