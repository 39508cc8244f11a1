"""Whether the role cluster-api could make a machine of every offering that names a MachineDeployment."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from http import HTTPStatus

import msgspec

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.live_cluster import LiveCluster
from dra_kube.api import Json
from dra_kube.errors import ApiError, MissingError
from dra_operator.api.cluster_api_kinds import CORE_VERSION, ClonedKind, cloned_version, collection_in
from dra_operator.api_resources import INSTANCE_TYPES
from dra_operator.roles.cluster_api import machine_deployments
from dra_operator.roles.cluster_api.machine_deployments import MachinePattern, Templates, UnusablePatternError
from dra_operator.settings import Role, Settings
from dra_reports.text.blocks import some_of
from dra_scheduling.model.crds.instancetypes import InstanceOffering, InstanceType
from dra_scheduling.nodeclaims.conditions import UNREGISTERED_TAINT
from dra_scheduling.wire import InvalidObjectError, read_as

AUTOSCALED = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size"
Offered = Sequence[tuple[InstanceType, InstanceOffering]]


async def check_cluster_api(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return what prevents Machines; nothing for a cluster that does not use Cluster API."""
    local = installation.local
    candidates = (*(one.settings for one in installation.of_role(Role.CLUSTER_API)), local)
    settings = next((one for one in candidates if Role.CLUSTER_API in one.roles), None)
    offered = await _offered(cluster, is_needed=settings is not None)
    if settings is None:
        message = f"offerings name {some_of(list(offered))}, but the role cluster-api is not installed"
        is_missing = offered and installation.is_expected and installation.unreadable is None
        return [Diagnosis(Health.WARNING, message, "set roles.cluster-api.enabled in the chart")] if is_missing else []
    if not settings.cluster_api_cluster:
        # The check `operator` says why its settings are refused.
        return []
    management = cluster
    if settings.is_managed_elsewhere:
        if not local.is_managed_elsewhere:
            remedy = "set DRA_CLUSTER_API_CONTEXT or DRA_CLUSTER_API_KUBECONFIG for `dra doctor`"
            return [Diagnosis(Health.UNKNOWN, "not checked: the management cluster is another one", remedy)]
        path = local.cluster_api_kubeconfig
        management = ExaminedCluster(LiveCluster(local.cluster_api_context or None, str(path) if path else None))
    return await _examine(management, settings, offered, (await cluster.request("GET", "/version"))["gitVersion"])


async def _offered(cluster: ExaminedCluster, *, is_needed: bool) -> Mapping[str, Offered]:
    """Return the offerings by the MachineDeployments that they name."""
    try:
        listed = await cluster.items(INSTANCE_TYPES.path)
    except ApiError as error:
        if is_needed and error.code != HTTPStatus.NOT_FOUND:
            raise
        return {}
    found: dict[str, list[tuple[InstanceType, InstanceOffering]]] = {}
    for raw in listed:
        with suppress(InvalidObjectError):
            value = read_as(InstanceType, raw)
            for one in value.spec.offerings:
                found.setdefault(one.machine_deployment, []).append((value, one))
    return {name: found[name] for name in sorted(found) if name}


async def _examine(
    management: ExaminedCluster, settings: Settings, offered: Mapping[str, Offered], version: str
) -> list[Diagnosis]:
    namespace, name = settings.cluster_api_namespace, settings.cluster_api_cluster
    home = await management.find(f"{collection_in(namespace, 'clusters')}/{name}")
    if home is None:
        message = f"{management.live.server} has no Cluster {namespace}/{name} in {CORE_VERSION}"
        return [Diagnosis(Health.ERROR, message, "correct clusterApi in the chart, or upgrade Cluster API")]
    found, templates = await _templates(management, settings)
    if (home.get("spec") or {}).get("paused"):
        found.append(Diagnosis(Health.WARNING, f"the Cluster {name} is paused", "unset its spec.paused"))
    if not offered:
        message = "no InstanceType has an offering for Cluster API"
        found.append(Diagnosis(Health.WARNING, message, "name a pattern in spec.offerings[].machineDeployment"))
    listed = await management.items(collection_in(namespace, "machinedeployments"))
    deployments = {one["metadata"]["name"]: one for one in listed}
    for pattern_name, offerings in offered.items():
        users = some_of(list(dict.fromkeys(value.name for value, _ in offerings)))
        try:
            pattern = machine_deployments.pattern_of(pattern_name, deployments.get(pattern_name), templates, name)
        except UnusablePatternError as error:
            found.append(Diagnosis(Health.ERROR, error.message, f"correct that, or the offerings of {users}"))
            continue
        warnings = (*_warnings(pattern, version), *dict.fromkeys(_of_zones(pattern, offerings, home)))
        who = f"MachineDeployment {pattern_name}"
        found += [Diagnosis(Health.WARNING, f"{who} {what}", remedy) for what, remedy in warnings]
        found += [] if warnings else [Diagnosis(Health.OK, f"{who} is the pattern for {users}")]
    return found


async def _templates(management: ExaminedCluster, settings: Settings) -> tuple[list[Diagnosis], Templates]:
    found: list[Diagnosis] = []
    templates: dict[ClonedKind, dict[str, Json]] = {}
    for kind in ClonedKind.all_of(settings.cluster_api_kinds):
        templates[kind] = {}
        try:
            version = await cloned_version(management, kind)
            path = collection_in(settings.cluster_api_namespace, kind.template_plural, version)
            templates[kind] = {one["metadata"]["name"]: one for one in await management.items(path)}
        except MissingError as error:
            remedy = "install its provider, or correct clusterApi.kinds in the chart"
            found.append(Diagnosis(Health.ERROR, f"{kind} cannot be cloned: {error.message}", remedy))
    return found, templates


def _warnings(pattern: MachinePattern, server_version: str) -> Iterator[tuple[str, str]]:
    if replicas := pattern.deployment["spec"].get("replicas"):
        yield (
            f"has replicas: {replicas}, whose machines this scheduler does not manage",
            "use a copy at zero replicas as the pattern",
        )
    if AUTOSCALED in (pattern.deployment["metadata"].get("annotations") or {}):
        yield "is scaled by cluster-autoscaler, so a pod may get two nodes", f"remove its annotation {AUTOSCALED}"
    bootstrap, taint = pattern.bootstrap, UNREGISTERED_TAINT
    has_taint = bootstrap is not None and taint.key.encode() in msgspec.json.encode(bootstrap.content)
    if bootstrap and bootstrap.kind.kind != machine_deployments.KUBEADM and not has_taint:
        remedy = f"let the template {bootstrap.name} register them with {taint.key}:{taint.effect}"
        yield "makes nodes that take pods before they have the taints of their NodePool", remedy
    version = pattern.machine_spec.get("version", "")
    if _minor(version) > _minor(server_version) > ():
        yield f"has version {version}, and the API server only {server_version}", "upgrade the control plane first"


def _of_zones(pattern: MachinePattern, offerings: Offered, home: Json) -> Iterator[tuple[str, str]]:
    known, zones = machine_deployments.failure_domains_of(home), {one.zone for _, one in offerings}
    mend = f"give the offering or the pattern one of {some_of(known)}"
    for value, offering in offerings:
        domain = pattern.machine_domain(value, offering, known)
        if not domain and known:
            yield f"puts machines for {offering.zone} anywhere: the Cluster has no such failure domain", mend
        elif not domain and len(zones) > 1:
            remedy = "give its offerings one zone, or use a pattern for each zone"
            yield f"cannot choose among {some_of(sorted(zones))}: the Cluster has no failure domains", remedy
        elif not offering.zone.endswith(domain):
            remedy = "unless these mean the same, remove the pattern's failureDomain"
            yield f"puts machines for the zone {offering.zone} into the failure domain {domain}", remedy
        elif known and domain not in known:
            yield f"would get the failure domain {domain}, which the Cluster does not have", mend


def _minor(version: str) -> tuple[int, ...]:
    return tuple(int(number) for number in re.findall(r"\d+", version)[:2])
