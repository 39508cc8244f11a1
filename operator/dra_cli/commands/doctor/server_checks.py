"""The API server: its version, and whether it and the operator agree on feature gates."""

import re
from collections.abc import Collection, Mapping
from http import HTTPStatus
from typing import NamedTuple

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_kube.errors import ApiError
from dra_operator.api.discovery import server_version, too_old
from dra_operator.settings import Role
from dra_scheduling.basics import features as gates
from dra_scheduling.basics.server_versions import ServerVersion

EXTENDED_RESOURCE = gates.EXTENDED_RESOURCE
RESIZE_PREEMPTION = "InPlacePodVerticalScalingSchedulerPreemption"
GATE = re.compile(r'^kubernetes_feature_enabled\{name="(\w+)"[^}]*\} ([01])$', re.MULTILINE)


class _LaterFeature(NamedTuple):
    """What a gate brings, and the first version that has it on by default."""

    use: str
    since: ServerVersion = (1, 36)


_LATER_FEATURES = {
    EXTENDED_RESOURCE: _LaterFeature("requests for DRA devices by extended resource (claims and device plugins work)"),
    gates.CONSUMABLE_CAPACITY: _LaterFeature("shared devices and fractions of GPUs"),
    gates.PARTITIONABLE_DEVICES: _LaterFeature("partitions with shared counters, such as dynamic MIG"),
    gates.BINDING_CONDITIONS: _LaterFeature("waiting for devices that are attached on demand"),
    gates.DEVICE_TAINTS: _LaterFeature("device taints, and eviction from faulty devices"),
    gates.DEVICE_TAINT_RULES: _LaterFeature("DeviceTaintRules", (1, 37)),
    "ResourceHealthStatus": _LaterFeature("kubelet's reports of unhealthy devices"),
}


async def check_version(cluster: ExaminedCluster, _: Installation) -> list[Diagnosis]:
    """Return whether the server is new enough."""
    if lines := await too_old(cluster):
        return [Diagnosis(Health.ERROR, line, "upgrade the cluster, or raise --emulated-version") for line in lines]
    version = (await cluster.find("/version") or {}).get("gitVersion", "of an unknown version")
    return [Diagnosis(Health.OK, f"Kubernetes {version} at {cluster.live.server}")]


async def check_gates(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the features that the server lacks, and where its gates differ from the scheduler's."""
    version = await server_version(cluster)
    later = [gate for gate, one in _LATER_FEATURES.items() if version is not None and version < one.since]
    server = await _gates_of(cluster)
    if isinstance(server, Diagnosis):
        return [server, *(_lacking(gate, "is off by default in this version", later) for gate in later)]
    features = installation.settings_of(Role.SCHEDULER).feature_gates
    found = [
        _lacking(gate, "is off in the API server", later)
        for gate in _LATER_FEATURES
        if not server.get(gate, gate not in later)
    ]
    found += [
        _difference(gate, version, is_on=not features.has(gate))
        for gate in sorted(gates.SWITCHABLE - {gates.WORKLOAD_CLAIMS})
        if server.get(gate, False) != features.has(gate) and not (gate in _LATER_FEATURES and features.has(gate))
    ]
    found = found or [Diagnosis(Health.OK, "the API server and the scheduler have the same features of DRA")]
    if server.get(RESIZE_PREEMPTION):
        message = f"{RESIZE_PREEMPTION} is on in the API server, but this scheduler does not preempt for a resize"
        found.append(Diagnosis(Health.NOTE, message, "recreate a pod whose resize stays Deferred"))
    return found


async def may_lack_gate(cluster: ExaminedCluster, gate: str) -> bool:
    """Whether the server is of a version that has the gate off by default."""
    version = await server_version(cluster)
    return version is not None and version < _LATER_FEATURES[gate].since


async def _gates_of(cluster: ExaminedCluster) -> Mapping[str, bool] | Diagnosis:
    """Return the server's gates, which only its metrics show, or why they are not known."""
    try:
        found = {name: state == "1" for name, state in GATE.findall(await cluster.text("/metrics"))}
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return Diagnosis(
            Health.UNKNOWN, f"not checked: {error.message or error}", "run `dra doctor` as an administrator"
        )
    remedy = "compare --feature-gates of kube-apiserver with DRA_FEATURE_GATES"
    return found or Diagnosis(Health.UNKNOWN, "the API server's metrics name no feature gates", remedy)


def _lacking(gate: str, state: str, later: Collection[str]) -> Diagnosis:
    feature = _LATER_FEATURES[gate]
    upgrade = ", or upgrade to Kubernetes {}.{}".format(*feature.since) if gate in later else ""
    # Pods that were written for a device plugin wait on nodes that have only a DRA driver.
    status = Health.WARNING if gate == EXTENDED_RESOURCE else Health.NOTE
    return Diagnosis(status, f"{gate} {state}, which turns off {feature.use}", _switch_on(gate) + upgrade)


def _difference(gate: str, version: ServerVersion | None, *, is_on: bool) -> Diagnosis:
    if is_on:
        message = f"{gate} is on in the API server and off in the scheduler, which refuses what needs it"
        return Diagnosis(Health.WARNING, message, f"add {gate}=true to DRA_FEATURE_GATES of all roles")
    # A default of ours that the cluster lacks does no harm: the server drops the fields, so nothing asks for it.
    status = Health.NOTE if gates.DEFAULT_FEATURES.on_server(version).has(gate) else Health.WARNING
    return Diagnosis(status, f"{gate} is off in the API server, so it cannot be used", _switch_on(gate))


def _switch_on(gate: str) -> str:
    return f"to use it, add {gate}=true to --feature-gates of the control plane and the kubelets"
