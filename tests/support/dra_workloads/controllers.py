"""Runs the four controllers beside a control plane, with the CRDs and webhooks that their modules ship."""

import base64
import shutil
import socket
from functools import partial
from pathlib import Path

import yaml

from dra_controlplane.client import Json
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import apply_crds, documents
from dra_controlplane.server import ControlPlane
from dra_workloads.build import SUITE

CRDS = {
    "jobset": "config/components/crd/bases/*.yaml",
    "lws": "config/crd/bases/*.yaml",
    "kuberay": "config/crd/bases/*.yaml",
    "mpi-operator": "manifests/base/kubeflow.org_*.yaml",
}
# KubeRay's are off, as in its default installation. The MPI operator has none.
WEBHOOKS = {"jobset": "config/components/webhook", "lws": "config/webhook"}
GATES = {"jobset": {"featureGates": {"ElasticJobSet": True, "RestartJob": True}}, "lws": {}}
MPI_HEALTH_PORT = 8080


def start_controllers(plane: ControlPlane, dashboard: str) -> None:
    """Returns when all four run. They are administrators, and end with the control plane."""
    sources = {name: SUITE.source_folder(name) for name in CRDS}
    paths = {name: str(program.target) for name, program in SUITE.programs().items()}
    api, login = plane.client(), f"--kubeconfig={plane.kubeconfig}"
    apply_crds(api, [path for name, pattern in CRDS.items() for path in sources[name].glob(pattern)])
    plane.restart_controller_manager()

    ports = {name: free_port() for name in (*WEBHOOKS, "kuberay")} | {"mpi-operator": MPI_HEALTH_PORT}
    for name in WEBHOOKS:
        plane.run(name, [paths[name], login, f"--config={_configuration(plane, name, ports[name])}"])
    ray = ["--metrics-addr=0", f"--health-probe-bind-address=127.0.0.1:{ports['kuberay']}", "--qps=500"]
    ray += ["--enable-leader-election=false", "--reconcile-concurrency=4"]
    plane.run("kuberay", [shutil.which("env"), f"HTTP_PROXY={dashboard}", "NO_PROXY=", paths["kuberay"], login, *ray])
    mpi = [f"--kubeConfig={plane.kubeconfig}", "--lock-namespace=default", "--kube-api-qps=500", "--kube-api-burst=500"]
    plane.run("mpi-operator", [paths["mpi-operator"], *mpi, "--controller-queue-rate-limit=500"])

    for name, port in ports.items():
        plane.wait_for(name, partial(_is_open, port), f"{name} to listen")
    for name, folder in WEBHOOKS.items():
        for configuration in _webhooks(sources[name] / folder):
            api.create(_on_loopback(configuration, name, ports[name], plane.ca))


def _configuration(plane: ControlPlane, name: str, port: int) -> Path:
    folder = plane.folder / name
    folder.mkdir()
    for file, target in zip(plane.server_certificate(name), ("tls.crt", "tls.key"), strict=True):
        shutil.copy(file, folder / target)
    configuration = {
        "apiVersion": f"config.{name}.x-k8s.io/v1alpha1",
        "kind": "Configuration",
        "leaderElection": {"leaderElect": False},
        "internalCertManagement": {"enable": False},
        "metrics": {"bindAddress": "0"},
        "health": {"healthProbeBindAddress": "0"},
        "webhook": {"host": "127.0.0.1", "port": port, "certDir": str(folder)},
        **GATES[name],
    }
    path = folder / "configuration.yaml"
    path.write_text(yaml.safe_dump(configuration))
    return path


def _webhooks(folder: Path) -> list[Json]:
    """The configurations after their kustomization, whose patches each replace one hook."""
    by_kind = {one["kind"]: one for one in documents(folder / "manifests.yaml")}
    for patch in documents(folder / "kustomization.yaml")[0]["patches"]:
        for change in documents(folder / patch["path"])[0]:
            by_kind[patch["target"]["kind"]]["webhooks"][int(change["path"].removeprefix("/webhooks/"))] = change[
                "value"
            ]
    return list(by_kind.values())


def _on_loopback(configuration: Json, name: str, port: int, ca: Path) -> Json:
    bundle = base64.b64encode(ca.read_bytes()).decode()
    for hook in configuration["webhooks"]:
        path = hook["clientConfig"]["service"]["path"]
        hook["clientConfig"] = {"url": f"https://127.0.0.1:{port}{path}", "caBundle": bundle}
    return configuration | {"metadata": {"name": name}}


def _is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
