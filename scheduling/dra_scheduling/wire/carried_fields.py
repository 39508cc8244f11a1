"""Fields that KAI's CRDs prune or refuse, carried in an annotation instead.

Writers add the annotation only where the installed CRD may need it. Readers get the spec as it was meant.

A BindRequest carries its volumes, claim UIDs and what devices take of the node, and for KAI up to 0.16 also the claim
of extended resources. If a field is lost, the pod gets the reason `BindRequestNotWritten`, or the workload the Event
`PodGrouperWarning`.
"""

from collections.abc import Mapping
from typing import Any

import msgspec
from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bindrequests import BindRequest, BindRequestSpec
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.metadata.format_versions import VERSION_KEY, version_problem, versioned
from dra_scheduling.wire.guarded_fields import GUARD

CARRIED_ANNOTATION = "dra-scheduler.dev/carried-fields"
LONGEST_DECISION = 60_000
"""All annotations may have 256 KiB, of which the guarded fields may take most. A longer decision needs our CRD."""
_OF_DECISIONS = (
    "podName",
    "selectedNode",
    "decision",
    "resourceClaimAllocations",
    "extendedResourceClaimAllocation",
    "nodeAllocatableResourceClaimStatuses",
    "volumeBindings",
)
_MINIMUMS = ("minMember", "minSubGroup")
Plain = Mapping[str, Any]


class _Minimum(Value, frozen=True):
    min_member: int | None = None
    min_sub_group: int | None = None


def with_carried_decision(plain: Plain) -> dict[str, Any]:
    """Return a written BindRequest whose annotation repeats its devices and volumes."""
    text = msgspec.json.encode({name: value for name, value in plain["spec"].items() if name in _OF_DECISIONS})
    return _annotated(plain, text) if len(text) <= LONGEST_DECISION else dict(plain)


def restored_decision(request: BindRequest, carried: BindRequestSpec | None) -> BindRequest:
    """Return the request without the annotation, and with what that `carried`, if it is about this decision."""
    spec = request.spec
    if carried is not None and _identity(carried) == _identity(spec):
        spec = replace(
            spec,
            resource_claim_allocations=carried.resource_claim_allocations,
            extended_resource_claim_allocation=carried.extended_resource_claim_allocation,
            node_allocatable_resource_claim_statuses=carried.node_allocatable_resource_claim_statuses,
            volume_bindings=carried.volume_bindings,
        )
    others = {name: value for name, value in request.metadata.annotations.items() if name != CARRIED_ANNOTATION}
    return replace(request, metadata=replace(request.metadata, annotations=others), spec=spec)


def with_carried_minimums(plain: Plain) -> dict[str, Any]:
    """Return a written PodGroup with `minSubGroup` and a `minMember` of 0 moved to the annotation, for KAI 0.14."""
    carried: dict[str, Plain] = {}

    def moved(group: Plain) -> dict[str, Any]:
        if group.get("minMember") != 0 and group.get("minSubGroup") is None:
            return dict(group)
        carried[group.get("name", "")] = {name: group[name] for name in _MINIMUMS if group.get(name) is not None}
        return {name: value for name, value in group.items() if name not in _MINIMUMS}

    spec = moved(plain["spec"])
    if spec.get("subGroups"):
        spec["subGroups"] = list(map(moved, spec["subGroups"]))
    return _annotated({**plain, "spec": spec}, msgspec.json.encode(carried)) if carried else dict(plain)


def restored_minimums(group: PodGroup) -> PodGroup:
    """Return the group with the minimums of its annotation. One that cannot be read leaves the spec as it is."""
    try:
        written = msgspec.json.decode(group.metadata.annotations[CARRIED_ANNOTATION], type=dict[str, object])
        if version_problem(written.pop(VERSION_KEY, None)):
            return group
        carried = msgspec.convert(written, dict[str, _Minimum])
    except msgspec.DecodeError:
        return group
    fields = {name: msgspec.structs.asdict(minimum) for name, minimum in carried.items()}
    below = tuple(replace(one, **fields.get(one.name, {})) for one in group.spec.sub_groups)
    spec = replace(group.spec, sub_groups=below, **fields.get("", {}))
    return replace(group, spec=spec)


def _identity(spec: BindRequestSpec) -> tuple[object, ...]:
    """Return what tells decisions apart. An older scheduler keeps the annotation when it replaces the spec."""
    is_guarded = any(one.name == GUARD for one in spec.resource_claim_allocations)
    return spec.pod_name, spec.selected_node, spec.decision, is_guarded


def _annotated(plain: Plain, text: bytes) -> dict[str, Any]:
    annotations = {**plain["metadata"].get("annotations", {}), CARRIED_ANNOTATION: versioned(text.decode())}
    return {**plain, "metadata": {**plain["metadata"], "annotations": annotations}}
