"""The one BindRequest of a pod on the API server: created, replaced by the next decision, or deleted.

It is replaced in place: deleting it would forget the number of failures, and leave a moment without either object. With
KAI's CRD a request is deleted first, and the withdrawn one is then created.
"""

import asyncio
from collections.abc import Awaitable, Callable
from itertools import count

from msgspec.structs import replace

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError, UnclearError
from dra_kube.retry import WRITES, retry
from dra_operator.api.object_requests import decoded, delete_if_there, get_or_none
from dra_operator.api_resources import BIND_REQUESTS
from dra_operator.logs import log
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import grant_text, with_grant
from dra_scheduling.model.metadata.kept_queue import kept_queue, with_kept_queue
from dra_scheduling.model.metadata.revocations import (
    is_withdrawn,
    pod_version,
    term_of,
    with_pod_version,
    with_term,
    withdrawn,
)
from dra_scheduling.model.metadata.run_limit import run_limit, with_run_limit
from dra_scheduling.wire import write
from dra_scheduling.wire.carried_fields import with_carried_decision

REWRITES = replace(WRITES, at_once=(ConflictError, MissingError))
ESSENTIAL_FIELDS = {
    "promise": "promise",
    "gang": "gang",
    "group_claims": "groupClaims",
    "extended_resource_claim_allocation": "extendedResourceClaimAllocation",
    "volume_bindings": "volumeBindings",
    "node_allocatable_resource_claim_statuses": "nodeAllocatableResourceClaimStatuses",
}
"""What other CRDs prune, and a decision cannot do without: the names in the model and in the API."""

_log = log("bindrequests")


class InstalledCrd:
    """What the answers of the API server have shown of the BindRequest CRD."""

    def __init__(self) -> None:
        self.may_prune = True
        """False while it is known to be ours. Until then, an annotation repeats what KAI's would prune."""


class StoredRequest:
    """The BindRequest of one pod. Methods retry, then raise `ApiError`. `is_in_doubt` once a write got no answer."""

    __slots__ = ("_api", "_crd", "_deleted", "_key", "_unanswered", "failed", "is_in_doubt")

    def __init__(self, api: Api, key: ObjectKey, crd: InstalledCrd | None = None) -> None:
        self._api = api
        self._crd = crd or InstalledCrd()
        self._key = key
        self._unanswered: set[int] = set()
        """The numbers of the decisions that were sent without an answer."""
        self._deleted: str | None = None
        """The UID of the request that has made way for the decision: its failure is an earlier decision's."""
        self.failed: BindRequest | None = None
        """The last failure that the watch has shown meanwhile. The request may have been deleted since."""
        self.is_in_doubt = False

    def has_arrived(self, wanted: BindRequest, found: BindRequest | None) -> bool:
        """Whether `found` holds the decision. One that has failed since is not written again: its room is free."""
        if found is None or _marks(found) != _marks(wanted):
            return False
        return found.phase != FAILED or found.spec.decision in self._unanswered

    async def put(self, wanted: BindRequest, cached: BindRequest | None, is_wanted: Callable[[], bool]) -> bool:
        """Return whether the decision has arrived, or a living BindRequest for the pod, of the same gang if any.

        After a conflict or an unclear answer the server's own object says what is to be done.
        """
        attempts = count()

        async def attempt() -> bool:
            return is_wanted() and await self._write_over(cached if next(attempts) == 0 else await self.read(), wanted)

        def failed(error: ApiError, times: int) -> None:
            _log.debug("the BindRequest was not written", bindrequest=str(self._key), error=str(error), attempt=times)

        return await retry(attempt, REWRITES, asyncio.sleep, failed=failed)

    async def delete_if(
        self,
        is_meant: Callable[[BindRequest], bool],
        first: Callable[[BindRequest], Awaitable[bool | None]] | None = None,
    ) -> None:
        """Delete the BindRequest, unless it holds another decision by now.

        `first` is called with it before. If that returns True, its name has to stay taken, and it is withdrawn instead.
        """

        async def attempt() -> None:
            found = await self.read()
            if found is not None and is_meant(found):
                # A CRD without podUID might keep the generation, and the binder would go on.
                if first is not None and await first(found) and found.spec.pod_uid:
                    await self.withdraw(found, found)
                else:
                    await self._delete(found, resourceVersion=found.metadata.resource_version)

        await retry(attempt, REWRITES, asyncio.sleep)

    async def withdraw(self, request: BindRequest, found: BindRequest | None) -> None:
        """Write a withdrawn request over the one `found`, in one attempt. Late writes of `request` fail then."""
        if found is None:
            await self._send("POST", BIND_REQUESTS.collection_path(self._key.namespace), withdrawn(request))
        elif self.is_in_doubt or not is_withdrawn(found):
            await self._send("PUT", BIND_REQUESTS.object_path(self._key), _successor(found, withdrawn(request)))

    async def _write_over(self, found: BindRequest | None, wanted: BindRequest) -> bool:
        if self.is_in_doubt and self.has_arrived(wanted, found):
            return True
        if self.failed and self.failed.metadata.uid != self._deleted and self.has_arrived(wanted, self.failed):
            return False
        if found is not None and (found.pod_key, found.pod_uid) == (wanted.pod_key, wanted.pod_uid):
            if found.metadata.is_deleting:
                raise ConflictError("replace bindrequest", 409, reason="Conflict", message="it is being deleted")
            if found.phase != FAILED and found.spec.promise is None:
                # Another replica was faster, or an earlier request of ours was applied without an answer.
                return wanted.spec.gang in {None, found.spec.gang} and wanted.spec.promise is None
            # A CRD without podUID has no observedGeneration either: the old status would count for the new decision.
            if found.spec.pod_uid:
                await self._send("PUT", BIND_REQUESTS.object_path(self._key), _successor(found, wanted))
                return True
        if found is not None:
            self._deleted = found.metadata.uid
            await self._delete(found)
        await self._send("POST", BIND_REQUESTS.collection_path(self._key.namespace), wanted)
        return True

    async def _send(self, method: str, path: str, request: BindRequest) -> None:
        body = with_carried_decision(write(request)) if self._crd.may_prune else write(request)
        try:
            answer = await self._api.request(method, path, body)
        except UnclearError:
            self.is_in_doubt = True
            self._unanswered.add(request.spec.decision)
            raise
        # KAI's CRDs have no podUID.
        self._crd.may_prune = not answer.get("spec", {}).get("podUID")
        sent = [field for field in ESSENTIAL_FIELDS if getattr(request.spec, field)]
        if not sent:
            return
        stored = self._decode(answer)
        lost = ", ".join(f"spec.{ESSENTIAL_FIELDS[field]}" for field in sent if not getattr(stored.spec, field))
        if lost:
            await self._delete(stored)
            message = f"the API server dropped {lost}; apply the BindRequest CRD of this release"
            raise ApiError(f"store bindrequest {self._key}", 0, reason="FieldPruned", message=message)

    async def read(self) -> BindRequest | None:
        """Return the BindRequest as the server holds it now, in one attempt."""
        answer = await get_or_none(self._api, BIND_REQUESTS.object_path(self._key))
        return None if answer is None else self._decode(answer)

    def _decode(self, answer: Json) -> BindRequest:
        return decoded(BindRequest, answer, f"use bindrequest {self._key}")

    async def _delete(self, found: BindRequest, **preconditions: str) -> None:
        path = BIND_REQUESTS.object_path(self._key)
        await delete_if_there(self._api, path, {"uid": found.metadata.uid, **preconditions})


def _marks(request: BindRequest) -> tuple[object, ...]:
    return request.pod_uid, pod_version(request), request.spec.selected_node, request.spec.promise, request.spec.gang


def _successor(found: BindRequest, wanted: BindRequest) -> BindRequest:
    """Return the object with the new decision; what other people put on it stays.

    The status of a failure counts until the generation changes, which it would not if only the same were decided again.
    """
    spec = replace(wanted.spec, decision=found.spec.decision + 1)
    metadata = replace(
        found.metadata,
        labels={**found.metadata.labels, **wanted.metadata.labels},
        owner_references=wanted.metadata.owner_references,
    )
    successor = with_kept_queue(BindRequest(metadata=metadata, spec=spec), kept_queue(wanted))
    successor = with_grant(with_run_limit(successor, run_limit(wanted)), grant_text(wanted))
    return with_term(with_pod_version(successor, pod_version(wanted)), term_of(wanted))
