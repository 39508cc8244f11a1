"""How a scheduler makes BindRequests fail that are still on their way: by a condition of their pod.

A creation cannot be made conditional, but a Binding can. So a request names the version of its pod, the condition names
the last version whose requests are revoked, and the binder binds only a version of the pod that allows the request.
For pods that lack the condition, a request also names its scheduler's term, and a later term outdates it. A term is
announced by a BindRequest of its own, so that the binder's watch shows it before every request that it outdates.
While the condition cannot be written, a withdrawn request keeps the name taken, so that a late creation fails.

The condition reads "BindRequests up to pod version 1240 are revoked, except UID/GENERATION". The exception is the
request that the scheduler has seen. A term is the resourceVersion up to which a scheduler saw all BindRequests when it
took over. Its announcement stays, for binders that start later. A withdrawn request holds no room, and the binder fails
it. It stays until the condition is written, the next decision replaces it, or the pod is deleted.

A binder before 0.6.0 ignores the condition. One before 0.8.0 ignores terms, and deletes the announcement.

A request of a release before 0.6.0 names no pod version. It is revoked if it is new, or the next decision after the
exception. So after a rollback to such a scheduler, the first bind of a pod with the condition may fail.
"""

import hashlib
import re
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import PREEMPT, TERMS, BindPromise, BindRequest, BindRequestSpec
from dra_scheduling.model.pods import Pod

REVOKED = "dra-scheduler.dev/BindRequestsRevoked"
POD_VERSION = "dra-scheduler.dev/pod-version"
"""`DECISION/VERSION`. An older scheduler leaves it on its next decision, which has another number."""
TERM = "dra-scheduler.dev/term"
"""`DECISION/VERSION/SCHEDULER`."""
_TERM = re.compile(r"([0-9]{1,30})/([0-9]{1,30})/(.+)")
_TERMS = re.compile(r"([0-9]{1,30}(?:,[0-9]{1,30})*)/(.+)")
KEPT_TERMS = 100
"""A binder that was away judges a request by the first term after the request's own, so the last is not enough."""
_REVOCATION = re.compile(r"BindRequests up to pod version ([0-9]{1,30}) are revoked(?:, except (\S+))?")
_STAMP = re.compile(r"([0-9]{1,30})/([0-9]{1,30})")
_WITHDRAWN = BindPromise(reason=PREEMPT, expires="1970-01-01T00:00:00Z")
"""A promise without victims, for which the binders of earlier releases do nothing either."""


class TermStart(NamedTuple):
    """A scheduler has taken over, and has seen all BindRequests up to this resourceVersion."""

    scheduler: str
    version: int


def with_term(request: BindRequest, term: TermStart | None) -> BindRequest:
    """Return the request with the annotation; without a term, as it is."""
    if term is None:
        return request
    annotations = {**request.metadata.annotations, TERM: f"{request.spec.decision}/{term.version}/{term.scheduler}"}
    return replace(request, metadata=replace(request.metadata, annotations=annotations))


def term_of(request: BindRequest) -> TermStart | None:
    """Return the term in which the request was decided. None for other writers and releases before 0.8.0."""
    found = _TERM.fullmatch(request.metadata.annotations.get(TERM, ""))
    return TermStart(found[3], int(found[2])) if found and int(found[1]) == request.spec.decision else None


def announcement(term: TermStart, namespace: str, before: BindRequest | None = None) -> BindRequest:
    """Return the BindRequest that announces the term, and those which it has announced `before`."""
    name = f"dra-terms-{hashlib.sha256(term.scheduler.encode()).hexdigest()[:10]}"
    metadata = ObjectMeta(name=name, namespace=namespace) if before is None else before.metadata
    earlier = {one.version for one in announced_terms(before)} if before is not None else set()
    # Later ones are from a restored backup.
    versions = [*sorted(one for one in earlier if one < term.version), term.version][-KEPT_TERMS:]
    annotations = {**metadata.annotations, TERMS: f"{','.join(map(str, versions))}/{term.scheduler}"}
    spec = BindRequestSpec(pod_name=name, selected_node="none")
    return BindRequest(metadata=replace(metadata, annotations=annotations), spec=spec)


def announced_terms(request: BindRequest) -> list[TermStart]:
    """Return the terms that the request announces; none for that of a pod."""
    found = _TERMS.fullmatch(request.metadata.annotations.get(TERMS, ""))
    return [TermStart(found[2], int(one)) for one in found[1].split(",")] if found else []


def with_pod_version(request: BindRequest, version: str) -> BindRequest:
    """Return the request with the annotation; without a version, as it is."""
    if not version:
        return request
    annotations = {**request.metadata.annotations, POD_VERSION: f"{request.spec.decision}/{version}"}
    return replace(request, metadata=replace(request.metadata, annotations=annotations))


def pod_version(request: BindRequest) -> str:
    """Return the version of the pod when the request was written. Empty for other writers and older releases."""
    found = _STAMP.fullmatch(request.metadata.annotations.get(POD_VERSION, ""))
    return found[2] if found and int(found[1]) == request.spec.decision else ""


def revocation_of(pod: Pod) -> str:
    """Return the message of the condition, empty without one."""
    return next((one.message for one in pod.status.conditions if one.type == REVOKED), "")


def revocation_text(pod: Pod, seen: BindRequest | None) -> str:
    """Return the message that revokes all requests so far but the one `seen`. What is revoked already stays so."""
    text = f"BindRequests up to pod version {pod.metadata.resource_version} are revoked"
    before = _REVOCATION.fullmatch(revocation_of(pod))
    spared = seen and (before[2] if before and is_revoked(seen, pod) else _decision(seen))
    return f"{text}, except {spared}" if spared else text


def is_revoked(request: BindRequest, pod: Pod) -> bool:
    """Whether the pod forbids the request. An outdated pod may allow too much, never too little."""
    found = _REVOCATION.fullmatch(revocation_of(pod))
    if found is None or found[2] == _decision(request):
        return False
    if version := pod_version(request):
        return int(version) <= int(found[1])
    # A scheduler before 0.6.0 may lead again, so only the one decision fails that may have been on its way. It writes
    # the next over it, which raises the generation; without podUID, as in KAI's CRD, it would begin at 1 for ever.
    return bool(request.spec.pod_uid) and (request.metadata.generation == 1 or found[2] == _decision(request, -1))


def may_come_again(request: BindRequest, pod: Pod) -> bool:
    """Whether the pod would allow a request of ours that was deleted, if its creation arrived once more."""
    found, version = _REVOCATION.fullmatch(revocation_of(pod)), pod_version(request)
    return bool(version) and (found is None or int(version) > int(found[1]))


def withdrawn(request: BindRequest) -> BindRequest:
    """Return a new request that takes the name of this one, and asks for nothing."""
    meta, spec = request.metadata, request.spec
    empty = BindRequest(
        metadata=ObjectMeta(name=meta.name, namespace=meta.namespace, owner_references=meta.owner_references),
        spec=BindRequestSpec(spec.pod_name, spec.selected_node, request.pod_uid, promise=_WITHDRAWN),
    )
    return with_pod_version(empty, pod_version(request))


def is_withdrawn(request: BindRequest) -> bool:
    """Whether the request only keeps its name taken."""
    return request.spec.promise == _WITHDRAWN


def _decision(request: BindRequest, offset: int = 0) -> str:
    return f"{request.metadata.uid}/{request.metadata.generation + offset}"
