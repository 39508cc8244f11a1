"""The watched kinds: whether they are served, with all fields of this release, and with none unknown."""

from collections.abc import Iterator, Mapping, Sequence

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.install.run import documents_of
from dra_cli.commands.install.target_cluster import DEFINITIONS
from dra_cli.manifests.shipped_files import OWNER_NAMES, crd_files, other_owner
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.helm_releases import TAKE_OWNERSHIP, release_of
from dra_cli.sources.installation import Installation
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_operator.api.discovery import in_unknown_versions, missing_kinds, optional
from dra_operator.api_resources import BIND_REQUESTS, DAILY_USAGES, OPTIONAL, QUEUE_VIEWS, WatchedKinds
from dra_operator.settings import Role
from dra_reports.text.blocks import SHOWN, some_of
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.unknown_fields import field_finding, field_remedy, is_preference, unknown_fields_in
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.other_podgroups import CoschedulingPodGroup, VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import GroupObject, PodGroup
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.kinds import KIND_NAMES, KIND_OF, ApiKind
from dra_scheduling.model.kubernetes_groups import CompositePodGroup, KubernetesPodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import key_of

_OF_DEVICES = (DeviceClass, ResourceSlice, DeviceTaintRule, ResourceClaimTemplate, ResourceClaim)
_GROUPS = (PodGroup, KubernetesPodGroup, CompositePodGroup, VolcanoPodGroup, CoschedulingPodGroup)
WITH_UNWATCHED = WatchedKinds(optional=(*OPTIONAL, DAILY_USAGES, QUEUE_VIEWS))
BY_THE_INSTALLER = "install or upgrade: the chart and `dra install` bring the CRDs of this release"
"""The remedy before an installation. CRDs that are created ahead of it may be in the way of the installer."""


async def check_crds(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return which kinds are missing, and which fields the installed CRDs would drop."""
    shipped = {one["metadata"]["name"]: one for path in crd_files() for one in documents_of(path)}
    found: list[Diagnosis] = []
    installed: dict[str, Json] = {}
    try:
        installed = {name: one for name in shipped if (one := await cluster.find(f"{DEFINITIONS}/{name}"))}
    except ApiError as error:
        found.append(Diagnosis(Health.UNKNOWN, f"fields are not checked: {error}", "ask for the right to get CRDs"))
    apply = BY_THE_INSTALLER
    if installation.is_expected:
        apply = f"run `dra install --crds{without_flags(installed)} | kubectl apply -f -`"
    for kind in await missing_kinds(cluster):
        if kind.resource is not BIND_REQUESTS:
            advice = kind.advice or "check --runtime-config of kube-apiserver"
            found.append(Diagnosis(Health.ERROR, kind.problem, advice))
        else:
            found.append(Diagnosis(Health.ERROR if installation.is_expected else Health.NOTE, kind.problem, apply))
    served = {f"{one.plural}.{one.group}" for one in (BIND_REQUESTS, *await optional(cluster, WITH_UNWATCHED))}
    if absent := tuple(sorted(shipped.keys() - served - installed.keys())):
        message = f"the features of these kinds are off, since they are not installed: {some_of(absent)}"
        found.append(Diagnosis(Health.WARNING if installation.is_expected else Health.NOTE, message, apply, absent))
    unknown = ((KIND_OF[model], versions) for model, versions in (await in_unknown_versions(cluster)).items())
    found += [_unknown(kind, versions) for kind, versions in unknown if f"{kind.plural}.{kind.group}" not in installed]
    for name, one in installed.items():
        found += _differences(one, shipped[name], apply, is_expected=installation.is_expected)
    if not (installation.is_expected or installation.deployments):
        found += _in_the_way_of_helm(installed)
    return found or [Diagnosis(Health.OK, f"all {len(shipped)} CRDs are installed, with the fields of this release")]


def without_flags(installed: Mapping[str, Json]) -> str:
    """Return the flags by which `dra install` leaves other programs' CRDs alone."""
    return "".join(f" --without {owner}" for owner in sorted({other_owner(one) for one in installed.values()} - {""}))


def _in_the_way_of_helm(installed: Mapping[str, Json]) -> Iterator[Diagnosis]:
    if names := tuple(sorted(name for name, one in installed.items() if not (other_owner(one) or release_of(one)))):
        message = f"these CRDs were installed without the marks by which Helm adopts them: {some_of(names)}"
        yield Diagnosis(Health.NOTE, message, f"if you install the chart, {TAKE_OWNERSHIP}", names)


def _unknown(kind: ApiKind, versions: Sequence[str]) -> Diagnosis:
    effect = "pods that name one wait" if issubclass(kind.model, GroupObject) else "its objects are ignored"
    message = f"{kind.name} of {kind.group} is served only in {', '.join(versions)}, which this release does not read"
    remedy = f"have the server serve it in {' or '.join(kind.versions)}; for a newer version, upgrade dra-scheduler"
    return Diagnosis(Health.WARNING, f"{message}: {effect}", remedy)


def _differences(installed: Json, shipped: Json, apply: str, *, is_expected: bool) -> Iterator[Diagnosis]:
    name, owner = installed["metadata"]["name"], other_owner(installed)
    if installed["metadata"].get("deletionTimestamp"):
        remedy = f"remove what `kubectl get {name} -A` still lists, then {apply}"
        yield Diagnosis(Health.ERROR, f"CRD {name} is being deleted", remedy)
        return
    lost = tuple(_lost(installed, shipped))
    if owner:
        whose = OWNER_NAMES[owner]
        # Users write the spec of a Queue, so each of these fields is a feature that they cannot have.
        of_users = [one for one in lost if one.startswith("spec.") and shipped["spec"]["names"]["kind"] == "Queue"]
        lacks = in_short(lost, max(len(of_users), SHOWN))
        message = f"CRD {name} is {whose}'s" + (f", and lacks {lacks}" if lost else "")
        remedy = f"keep it: install with `--without {owner}`, or with crds.{owner}=false in the chart"
        if lost and name == f"{BIND_REQUESTS.plural}.{BIND_REQUESTS.group}":
            yield Diagnosis(Health.NOTE, f"{message}; annotations carry these", remedy, lost)
        elif lost:
            how = f"by `dra install --crds --replace {owner}`"
            if not is_expected:
                how = f"as you install, with `--replace {owner}` or crds.replace={{{owner}}}"
            replace = f"to use these fields, upgrade it, or replace it {how}"
            yield Diagnosis(Health.WARNING, message, f"{remedy}; {replace}", lost)
        else:
            yield Diagnosis(Health.NOTE, message, remedy)
    elif lost:
        message = f"CRD {name} is older than this release, and lacks {some_of(lost)}"
        yield Diagnosis(Health.ERROR if is_expected else Health.NOTE, message, apply, lost)


def _lost(installed: Json, shipped: Json) -> Iterator[str]:
    served = {one["name"]: one for one in installed["spec"]["versions"] if one["served"]}
    for wanted in shipped["spec"]["versions"]:
        version = served.get(wanted["name"])
        if version is None:
            yield f"version {wanted['name']}"
            continue
        below = wanted.get("subresources", {}).keys() - version.get("subresources", {}).keys()
        yield from (f"subresource {name}" for name in sorted(below))
        yield from _pruned(version["schema"]["openAPIV3Schema"], wanted["schema"]["openAPIV3Schema"], "")


def _pruned(schema: Json, wanted: Json, path: str) -> Iterator[str]:
    """Yield the topmost fields of `wanted` that the server drops under `schema`."""
    for key, step in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(wanted.get(key), dict) and isinstance(schema.get(key), dict):
            yield from _pruned(schema[key], wanted[key], path + step)
    keeps_all = schema.get("x-kubernetes-preserve-unknown-fields") or schema.get("additionalProperties")
    for name, below in wanted.get("properties", {}).items():
        if name in schema.get("properties", ()):
            yield from _pruned(schema["properties"][name], below, f"{path}.{name}")
        elif not keeps_all and (path or name not in {"apiVersion", "kind", "metadata"}):
            yield f"{path}.{name}".removeprefix(".")


async def check_fields(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return each unknown field once, with the objects that have it."""
    features = installation.settings_of(Role.SCHEDULER).feature_gates
    holders: dict[str, list[str]] = {}
    for value in cluster.objects(*_OF_DEVICES, *_GROUPS, Pod):
        for field in unknown_fields_in(value, features):
            holders.setdefault(field, []).append(f"{KIND_NAMES[type(value)]} {key_of(value)}")
    return [_of_field(field, names) for field, names in sorted(holders.items())]


def _of_field(field: str, names: list[str]) -> Diagnosis:
    subject = f"{names[0]} (and {len(names) - 1} more)" if names[1:] else names[0]
    message, remedy = field_finding(subject, field), field_remedy(field)
    return Diagnosis(Health.NOTE if is_preference(field) else Health.WARNING, message, remedy, tuple(names))
