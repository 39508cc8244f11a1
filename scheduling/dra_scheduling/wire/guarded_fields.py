"""The fields of a BindRequest that must never be overlooked: without them its pod would be bound too early.

KAI's CRD prunes them, so an annotation repeats them. Older binders do not know them, so the request also allocates a
claim that no pod has, which those binders refuse. Both exist only on the wire.

All annotations of an object may have 256 KiB. So larger fields are compressed into that allocation instead, as opaque
parameters, which every CRD keeps. The spec has no lists of victims then, since the whole object has a limit too.
"""

import zlib
from base64 import b64decode, b64encode
from collections.abc import Mapping
from typing import Any

import msgspec
from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.bindrequests import (
    BindGang,
    BindPromise,
    BindRequest,
    GroupClaims,
    ResourceClaimAllocation,
)
from dra_scheduling.model.metadata.format_versions import json_problem, versioned

GUARDED_ANNOTATION = "dra-scheduler.dev/guarded-fields"
GUARD = "needs-a-newer-binder"
LONGEST_ANNOTATION = 200_000
LARGEST_FIELDS = 2**25
"""No more bytes are decompressed."""
DRIVER, PACKED = "dra-scheduler.dev", "guardedFields"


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
    text = versioned(msgspec.json.encode(fields).decode())
    metadata, spec = dict(plain["metadata"]), dict(plain["spec"])
    allocation: dict[str, object] = {}
    if len(text) <= LONGEST_ANNOTATION or fields.promise is None:
        metadata["annotations"] = {**request.metadata.annotations, GUARDED_ANNOTATION: text}
    else:
        opaque = {"driver": DRIVER, "parameters": {PACKED: b64encode(zlib.compress(text.encode())).decode()}}
        allocation["devices"] = {"config": [{"source": "FromClaim", "opaque": opaque}]}
        spec["promise"] = {name: value for name, value in spec["promise"].items() if isinstance(value, str)}
    claims = (*spec.get("resourceClaimAllocations", ()), {"name": GUARD, "allocation": allocation})
    return {**plain, "metadata": metadata, "spec": {**spec, "resourceClaimAllocations": claims}}


def without_guard(request: BindRequest) -> BindRequest:
    """Return the request as it was decided. If its fields are lost or too new, the guard stays, and it is refused."""
    entries = request.spec.resource_claim_allocations
    if not entries or entries[-1].name != GUARD:
        return request
    annotations = dict(request.metadata.annotations)
    try:
        written = annotations.pop(GUARDED_ANNOTATION, "")
        text = _unpacked(entries[-1].allocation) or written
        fields = _NOTHING if json_problem(text) else msgspec.json.decode(text, type=_Guarded)
    except msgspec.DecodeError, ValueError, zlib.error:
        fields = _fields(request)
    if fields == _NOTHING:
        return request
    spec = replace(request.spec, resource_claim_allocations=entries[:-1], **msgspec.structs.asdict(fields))
    return replace(request, metadata=replace(request.metadata, annotations=annotations), spec=spec)


def refused(request: BindRequest) -> BindRequest:
    """Return a request that cannot be understood with the guard, which no binder gets past."""
    entries = request.spec.resource_claim_allocations
    if entries and entries[-1].name == GUARD:
        return request
    guard = ResourceClaimAllocation(name=GUARD, allocation=AllocationResult())
    return replace(request, spec=replace(request.spec, resource_claim_allocations=(*entries, guard)))


def _unpacked(allocation: AllocationResult) -> bytes:
    opaque = allocation.devices.config[0].opaque if allocation.devices.config else None
    packed = opaque.parameters.get(PACKED) if opaque is not None and isinstance(opaque.parameters, dict) else None
    return zlib.decompressobj().decompress(b64decode(packed), LARGEST_FIELDS) if isinstance(packed, str) else b""


def _fields(request: BindRequest) -> _Guarded:
    return _Guarded(request.spec.promise, request.spec.gang, request.spec.group_claims)
