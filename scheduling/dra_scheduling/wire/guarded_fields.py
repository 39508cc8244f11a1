"""The fields of a BindRequest that must never be overlooked: without them its pod would be bound too early.

KAI's CRD prunes them, so an annotation repeats them. Older binders do not know them, so the request also allocates a
claim that no pod has, which those binders refuse. Both exist only on the wire.
"""

from collections.abc import Mapping
from typing import Any

import msgspec
from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.bindrequests import BindGang, BindPromise, BindRequest, GroupClaims

GUARDED_ANNOTATION = "dra-scheduler.dev/guarded-fields"
GUARD = "needs-a-newer-binder"


class _Guarded(Value, frozen=True):
    promise: BindPromise | None = None
    gang: BindGang | None = None
    group_claims: GroupClaims | None = None


_NOTHING = _Guarded()


def with_guard(request: BindRequest, plain: Mapping[str, Any]) -> dict[str, object]:
    """Return `plain`, the request as mappings, with annotation and guard if it needs them."""
    fields = _fields(request)
    if fields == _NOTHING:
        return dict(plain)
    annotations = {**request.metadata.annotations, GUARDED_ANNOTATION: msgspec.json.encode(fields).decode()}
    claims = (*plain["spec"].get("resourceClaimAllocations", ()), {"name": GUARD, "allocation": {}})
    return {
        **plain,
        "metadata": {**plain["metadata"], "annotations": annotations},
        "spec": {**plain["spec"], "resourceClaimAllocations": claims},
    }


def without_guard(request: BindRequest) -> BindRequest:
    """Return the request as it was decided. If its fields are lost, the guard stays, and every binder refuses it."""
    entries = request.spec.resource_claim_allocations
    if not entries or entries[-1].name != GUARD:
        return request
    annotations = dict(request.metadata.annotations)
    try:
        fields = msgspec.json.decode(annotations.pop(GUARDED_ANNOTATION, ""), type=_Guarded)
    except msgspec.DecodeError:
        fields = _fields(request)
    if fields == _NOTHING:
        return request
    spec = replace(request.spec, resource_claim_allocations=entries[:-1], **msgspec.structs.asdict(fields))
    return replace(request, metadata=replace(request.metadata, annotations=annotations), spec=spec)


def _fields(request: BindRequest) -> _Guarded:
    return _Guarded(request.spec.promise, request.spec.gang, request.spec.group_claims)
