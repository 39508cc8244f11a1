"""The API server: its version, and whether it and the operator agree on feature gates."""

import re

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.installation import Installation
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_operator.api.discovery import too_old
from dra_operator.settings import Role
from dra_scheduling.basics.features import ON_BY_DEFAULT, SWITCHABLE, WORKLOAD_CLAIMS

EXTENDED_RESOURCE = "DRAExtendedResource"
GATE = re.compile(r'^kubernetes_feature_enabled\{name="(\w+)"[^}]*\} ([01])$', re.MULTILINE)


async def check_version(cluster: ExaminedCluster, _: Installation) -> list[Diagnosis]:
    """Return whether the server is new enough."""
    if lines := await too_old(cluster):
        return [Diagnosis(Health.ERROR, line, "upgrade the cluster, or raise --emulated-version") for line in lines]
    version = (await cluster.find("/version") or {}).get("gitVersion", "of an unknown version")
    return [Diagnosis(Health.OK, f"Kubernetes {version} at {cluster.live.server}")]


async def check_gates(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return where the server's gates, which only its metrics show, differ from the scheduler's."""
    server = {name: state == "1" for name, state in GATE.findall(await cluster.text("/metrics"))}
    if not server:
        remedy = "compare --feature-gates of kube-apiserver with DRA_FEATURE_GATES"
        return [Diagnosis(Health.UNKNOWN, "the API server's metrics name no feature gates", remedy)]
    features = installation.settings_of(Role.SCHEDULER).feature_gates
    gates = sorted(SWITCHABLE - {WORKLOAD_CLAIMS})
    found = [
        _difference(gate, is_on=not features.has(gate))
        for gate in gates
        if server.get(gate, False) != features.has(gate)
    ]
    if not server.get(EXTENDED_RESOURCE, True):
        message = f"{EXTENDED_RESOURCE} is off in the API server: pods get DRA devices by claims only"
        found.append(Diagnosis(Health.WARNING, message, _switch_on(EXTENDED_RESOURCE)))
    return found or [Diagnosis(Health.OK, "the API server and the scheduler have the same features of DRA")]


def _difference(gate: str, *, is_on: bool) -> Diagnosis:
    if is_on:
        message = f"{gate} is on in the API server and off in the scheduler, which refuses what needs it"
        return Diagnosis(Health.WARNING, message, f"add {gate}=true to DRA_FEATURE_GATES of all roles")
    # A default of ours that the cluster lacks does no harm: the server drops the fields, so nothing asks for it.
    status = Health.NOTE if gate in ON_BY_DEFAULT else Health.WARNING
    return Diagnosis(status, f"{gate} is off in the API server, so it cannot be used", _switch_on(gate))


def _switch_on(gate: str) -> str:
    return f"to use it, add {gate}=true to --feature-gates of the control plane and the kubelets"
