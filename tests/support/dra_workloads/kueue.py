"""Runs Kueue beside a control plane, with the CRDs and webhooks that its module ships."""

import re
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import yaml

from dra_controlplane.client import Json
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import await_crds, documents
from dra_controlplane.server import ControlPlane
from dra_workloads.account import controller_login
from dra_workloads.build import KUEUE, SUITE
from dra_workloads.ground import DRIVER, GPU
from dra_workloads.isolation import with_own_etc
from dra_workloads.kueue_objects import priority_classes
from dra_workloads.life import KueueSetup
from dra_workloads.webhooks import is_open, on_loopback, register, serving_settings

# Kueue refuses these without the gate TopologyAwareScheduling, and all are on by default.
TOPOLOGY_GATES = (
    "TopologyAwareScheduling",
    "TASProfileMixed",
    "TASFailedNodeReplacement",
    "TASFailedNodeReplacementFailFast",
    "TASReplaceNodeOnPodTermination",
    "TASReplaceNodeOnNodeTaints",
    "TASHandleOverlappingFlavors",
    "TASMultiLayerTopology",
    "TASRecomputeAssignmentWithinSchedulingCycle",
)
CLAIM_GATES = (
    "KueueDRAIntegration",
    "KueueDRAIntegrationExtendedResource",
    "KueueDRAIntegrationPartitionableDevices",
    "KueueDRARejectWorkloadsWhenDRADisabled",
)


def start_kueue(plane: ControlPlane, setup: KueueSetup) -> None:
    """Returns when Kueue answers. It is an administrator, listens only on loopback, and ends with the control plane."""
    api, port, components = plane.client(), free_port(), SUITE.source_folder(KUEUE) / "config/components"
    await_crds(api, [api.apply(one)["metadata"]["name"] for one in _crds(components / "crd", port, plane.ca)])
    plane.restart_controller_manager()

    # Kueue wants a certificate in /etc/kueue/metrics/certs even without metrics, and no setting moves that.
    etc, path = plane.folder / KUEUE / "etc", plane.folder / KUEUE / "configuration.yaml"
    serving = serving_settings(plane, KUEUE, port, etc / "kueue/metrics/certs")
    # Without the shipped numbers of workers, all Jobs wait for a single one.
    shipped = documents(components / "manager/controller_manager_config.yaml")[0]
    path.write_text(yaml.safe_dump(serving | {"controller": shipped["controller"]} | _configuration(setup)))
    login = f"--kubeconfig={controller_login(plane, KUEUE)}"
    command = [str(SUITE.programs()[KUEUE].target), login, f"--config={path}"]
    plane.run(KUEUE, with_own_etc(etc, [*command, "--zap-log-level=2"]))
    plane.wait_for(KUEUE, partial(is_open, port), "Kueue to listen")

    for configuration in _webhooks(components / "webhook"):
        register(plane, KUEUE, configuration, port)
    for one in priority_classes():
        api.create(one)


def _configuration(setup: KueueSetup) -> Json:
    # The server of VisibilityOnDemand would listen on every address.
    gates = {"VisibilityOnDemand": False} | dict.fromkeys(CLAIM_GATES, setup.claims)
    configuration = {
        "apiVersion": "config.kueue.x-k8s.io/v1beta2",
        "clientConnection": {"qps": 500, "burst": 500},
        "integrations": {"frameworks": list(setup.integrations)},
        "featureGates": gates | dict.fromkeys(TOPOLOGY_GATES, setup.topology),
    }
    if setup.claims:
        # Another name would split the quota: Kueue maps the extended resource in `requests`, but not in `limits` alone.
        configuration["resources"] = {"deviceClassMappings": [{"name": GPU, "deviceClassNames": [DRIVER]}]}
    if wait := setup.pods_ready:
        configuration["waitForPodsReady"] = {
            "timeout": f"{wait.timeout}s",
            "recoveryTimeout": f"{wait.timeout if wait.recovery is None else wait.recovery}s",
            "blockAdmission": wait.blocks,
            "requeuingStrategy": {"backoffBaseSeconds": wait.backoff, "backoffLimitCount": wait.retries},
        }
    return configuration


def _crds(folder: Path, port: int, ca: Path) -> Iterator[Json]:
    """The CRDs after their kustomization, whose patches let Kueue convert between versions."""
    kustomization = documents(folder / "kustomization.yaml")[0]
    patches = (documents(folder / patch["path"])[0] for patch in kustomization["patches"])
    conversions = {patch["metadata"]["name"]: patch["spec"]["conversion"] for patch in patches}
    for file in kustomization["resources"]:
        crd = documents(folder / file)[0]
        if conversion := conversions.get(crd["metadata"]["name"]):
            crd["spec"]["conversion"] = conversion | {"webhook": on_loopback(conversion["webhook"], port, ca)}
        yield crd


def _webhooks(folder: Path) -> list[Json]:
    """The configurations after their kustomization, which copies the selector in its patch to other hooks."""
    kustomization = documents(folder / "kustomization.yaml")[0]
    (patch,), (copying,) = kustomization["patches"], kustomization["replacements"]
    (source,) = yaml.safe_load(patch["patch"])["webhooks"]
    names = (re.search(r"name=(.+)]", path)[1] for one in copying["targets"] for path in one["fieldPaths"])
    changes = {name: source | {"name": name} for name in names}
    return [
        one | {"webhooks": [hook | changes.get(hook["name"], {}) for hook in one["webhooks"]]}
        for one in documents(folder / "manifests.yaml")
    ]
