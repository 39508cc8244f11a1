"""The LeaderWorkerSets that a DisaggregatedSet makes: one for each role in each slice."""

import json
from collections.abc import Iterator
from typing import Annotated, Any

from msgspec import Meta

from dra_cli.emulation.operators.child_manifests import Raw, Runtimes, child_of
from dra_cli.manifests.names_and_uids import SUFFIX_LENGTH, mapping_of, uid_of
from dra_scheduling.jobs.families.disaggregated_set import SET_LABELS, SET_NAME, SET_SLICE
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.workload_specs import PlacementPolicy, Replicas
from dra_scheduling.wire import read_as

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


class _Scaling(Value, frozen=True):
    mode: str = ""


class _SubRole(Value, frozen=True):
    replicas: Replicas = 1


class _Role(Value, frozen=True):
    name: str
    spec: dict[str, Any]
    metadata: ObjectMeta = ObjectMeta()
    scaling: _Scaling = _Scaling()
    sub_roles: tuple[_SubRole, ...] = ()


class _SetSpec(Value, frozen=True):
    roles: Annotated[tuple[_Role, ...], Meta(max_length=10)]
    slices: Annotated[int, Meta(ge=1, le=100)] = 1
    placement_policy: PlacementPolicy = PlacementPolicy()


class _Set(Value, frozen=True):
    spec: _SetSpec


def of_disaggregated_set(raw: Raw, _: Runtimes) -> Iterator[Raw]:
    """Yield the LeaderWorkerSets. Raises `InvalidObjectError`."""
    spec, name = read_as(_Set, raw).spec, raw["metadata"]["name"]
    templates = json.dumps([one.spec.get("leaderWorkerTemplate") for one in spec.roles], sort_keys=True, default=str)
    revision = uid_of(templates).replace("-", "")[:SUFFIX_LENGTH]
    for index in map(str, range(spec.slices)):
        for role in spec.roles:
            labels = dict(zip(SET_LABELS, (name, index, revision, role.name), strict=True))
            group = mapping_of(role.spec.get("leaderWorkerTemplate"))
            pods = {
                key: {"metadata": {"labels": labels}, "spec": _placed(group[key], name, index, spec.placement_policy)}
                for key in ("leaderTemplate", "workerTemplate")
                if group.get(key)
            }
            metadata = {"labels": role.metadata.labels | labels, "annotations": role.metadata.annotations}
            layers = {"metadata": metadata, "spec": role.spec}, {"spec": _scaled(role) | {"leaderWorkerTemplate": pods}}
            own = f"{name}-{index}-{revision}-{role.name}"
            yield child_of(raw, "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", own, *layers)


def _scaled(role: _Role) -> dict[str, object]:
    """Return the replicas, unless the role's spec has them. What an autoscaler scales starts with one."""
    if role.sub_roles:
        return {"replicas": sum(one.replicas for one in role.sub_roles)}
    return {"replicas": 1} if role.scaling.mode == "External" else {}


def _placed(template: object, name: str, index: str, policy: PlacementPolicy) -> Raw:
    """Return the affinity that keeps a slice in one domain, and other slices out of it."""
    if not policy.level:
        return {}
    ours, others = (SET_NAME, "In", name), ((SET_NAME, "Exists"), (SET_NAME, "NotIn", name), (SET_SLICE, "Exists"))
    apart = [(ours, (SET_SLICE, "NotIn", index)), *([others] if policy.type == "ExclusiveTopology" else [])]
    written, affinity = mapping_of(mapping_of(mapping_of(template).get("spec")).get("affinity")), {}
    for kind, terms in (("podAffinity", [(ours, (SET_SLICE, "In", index))]), ("podAntiAffinity", apart)):
        known = mapping_of(written.get(kind)).get(_REQUIRED)
        added = [_term(policy.level, *one) for one in terms]
        affinity[kind] = {_REQUIRED: [*known, *added] if isinstance(known, list) else added}
    return {"affinity": affinity}


def _term(level: str, *requirements: tuple[str, ...]) -> Raw:
    expressions = [{"key": key, "operator": operator, "values": values} for key, operator, *values in requirements]
    return {"topologyKey": level, "labelSelector": {"matchExpressions": expressions}}
