"""Runs the workloads' controllers beside a control plane, with the CRDs and webhooks that their modules ship."""

import shutil
from collections.abc import Collection
from functools import partial
from pathlib import Path

import yaml

from dra_controlplane.client import Json
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import apply_crds, documents
from dra_controlplane.server import ControlPlane
from dra_workloads.account import controller_login
from dra_workloads.build import SUITE
from dra_workloads.webhooks import is_open, register, serving_settings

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


def start_controllers(plane: ControlPlane, names: Collection[str], dashboard: str) -> None:
    """Returns when those of the four run that are named. They end with the control plane."""
    sources = {name: SUITE.source_folder(name) for name in CRDS if name in names}
    if not sources:
        return
    apply_crds(plane.client(), [path for name, source in sources.items() for path in source.glob(CRDS[name])])
    plane.restart_controller_manager()

    ports = {name: MPI_HEALTH_PORT if name == "mpi-operator" else free_port() for name in sources}
    for name, port in ports.items():
        plane.run(name, _command(plane, name, port, dashboard))
    for name, port in ports.items():
        plane.wait_for(name, partial(is_open, port), f"{name} to listen")
        for configuration in _webhooks(sources[name] / WEBHOOKS[name]) if name in WEBHOOKS else ():
            register(plane, name, configuration, port)


def _command(plane: ControlPlane, name: str, port: int, dashboard: str) -> list[str]:
    kubeconfig = controller_login(plane, name)
    program, login = str(SUITE.programs()[name].target), f"--kubeconfig={kubeconfig}"
    if name == "kuberay":
        ray = ["--metrics-addr=0", f"--health-probe-bind-address=127.0.0.1:{port}", "--qps=500"]
        ray += ["--enable-leader-election=false", "--reconcile-concurrency=4"]
        return [shutil.which("env"), f"HTTP_PROXY={dashboard}", "NO_PROXY=", program, login, *ray]
    if name == "mpi-operator":
        mpi = [f"--kubeConfig={kubeconfig}", "--lock-namespace=default", "--controller-queue-rate-limit=500"]
        return [program, *mpi, "--kube-api-qps=500", "--kube-api-burst=500"]
    path = plane.folder / name / "configuration.yaml"
    serving = serving_settings(plane, name, port, path.parent)
    path.write_text(yaml.safe_dump({"apiVersion": f"config.{name}.x-k8s.io/v1alpha1", **serving, **GATES[name]}))
    return [program, login, f"--config={path}"]


def _webhooks(folder: Path) -> list[Json]:
    """The configurations after their kustomization, whose patches each replace one hook."""
    by_kind = {one["kind"]: one for one in documents(folder / "manifests.yaml")}
    for patch in documents(folder / "kustomization.yaml")[0]["patches"]:
        for change in documents(folder / patch["path"])[0]:
            by_kind[patch["target"]["kind"]]["webhooks"][int(change["path"].removeprefix("/webhooks/"))] = change[
                "value"
            ]
    return list(by_kind.values())
