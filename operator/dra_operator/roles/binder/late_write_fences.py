"""Keeps a write that arrives late from spoiling what was done meanwhile.

A process may stand still past its Lease, and a request may outlive its time-out. So no write begins without the Lease,
and a Binding names a version of the pod, which an undo outdates first.
"""

import math
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus

from dra_binder.rollback import MAX_CONFLICTS
from dra_kube.api import JSON, Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError, ThrottledError, UnclearError
from dra_operator.api.binder_ports import KubePods
from dra_operator.api.leader_election import Leadership
from dra_operator.concurrency import wait_until
from dra_operator.watch.cache import version as stored_version
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.revocations import TermStart, announced_terms, pod_version, revocation_of, term_of
from dra_scheduling.model.pods import Pod


class LeadersApi:
    """An `Api` that writes only while this replica leads. Binds are cancelled only once the loss is announced."""

    def __init__(self, api: Api, leadership: Leadership) -> None:
        self._api = api
        self._leadership = leadership

    @property
    def learn(self) -> Callable[[Json], None]:
        """What takes in an object as the server has it."""
        return self._api.learn

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the decoded answer. Raises `ApiError`."""
        if method != "GET" and not self._leadership.is_leading:
            raise ThrottledError(f"write {path}", HTTPStatus.TOO_MANY_REQUESTS, message="this replica does not lead")
        return await self._api.request(method, path, body, content_type=content_type, accept=accept)


class SchedulerTerms:
    """The schedulers' terms, as BindRequests name them. One watch shows these in order, so nothing is read.

    `progress` returns how far that watch has got, `own_term` the term in which this very process schedules now.
    """

    def __init__(
        self, progress: Callable[[], float] = lambda: math.inf, own_term: Callable[[], TermStart | None] = lambda: None
    ) -> None:
        self._terms: set[TermStart] = set()
        self._progress, self._own_term = progress, own_term

    def see(self, request: BindRequest) -> None:
        """Take note of the terms that the request names."""
        term = term_of(request)
        self._terms.update(announced_terms(request) if term is None else (term,))

    async def wait_for(self, request: BindRequest) -> None:
        """Return when all terms before the request are known. A list, or the answer to a write, may show it first."""
        if (term := _unjudged_term(request)) is not None:
            stored = stored_version(request)
            await wait_until(lambda: self._progress() >= stored or self._own_term() == term, math.inf)

    def is_late(self, request: BindRequest) -> bool:
        """Whether the request was decided before another takeover of its scheduler, and stored after it."""
        if (own := _unjudged_term(request)) is None:
            return False
        # With the pod's version, a term that a restored backup names cannot refuse a pod for ever.
        earliest, stored = max(own.version + 1, int(pod_version(request) or 0)), stored_version(request)
        return any(one.scheduler == own.scheduler and earliest <= one.version < stored for one in self._terms)


def _unjudged_term(request: BindRequest) -> TermStart | None:
    # A binder's status has raised the version, so it no longer tells when the request arrived.
    is_judged = request.phase or request.status.observed_generation == request.metadata.generation
    return None if is_judged else term_of(request)


class OpenBindings:
    """The pods whose Binding may still arrive. `shown` reads the cache."""

    def __init__(self, api: Api, shown: Callable[[ObjectKey], Pod | None], leadership: Leadership) -> None:
        self._pods = KubePods(api)
        self._leadership = leadership
        self.shown = shown
        self.unanswered: dict[str, ObjectKey] = {}
        """By UID."""

    def forget_settled(self) -> None:
        """Forget the pods that are bound or gone."""
        for uid, key in tuple(self.unanswered.items()):
            if (pod := self.shown(key)) is None or pod.metadata.uid != uid or pod.spec.node_name:
                del self.unanswered[uid]

    async def revoke(self, pod: Pod) -> None:
        """Make late Bindings of the unbound pod fail. Raises `ApiError`; the pod is to be read again then."""
        if pod.metadata.uid in self.unanswered or not self._leadership.was_handed_over:
            with suppress(MissingError):
                await self._pods.touch(pod)
            self.unanswered.pop(pod.metadata.uid, None)


class FencedPods(KubePods):
    """`dra_binder.ports.Pods` whose Bindings can be revoked."""

    def __init__(self, api: Api, bindings: OpenBindings) -> None:
        super().__init__(api)
        self._open = bindings

    async def bind(self, pod: Pod, node: str, version: str = "") -> None:
        """Bind the pod at its newest version, unless that has a revocation which the caller has not seen."""
        shown = self._open.shown(pod.key)
        version = (shown if shown and _stands_for(shown, pod) else pod).metadata.resource_version
        for _ in range(MAX_CONFLICTS):
            try:
                return await self._post(pod, node, version)
            except ConflictError:
                found = await self.get(pod.key)
                is_waiting = _stands_for(found, pod) and not found.spec.node_name
                if not is_waiting or found.metadata.resource_version == version:
                    raise
                version = found.metadata.resource_version
        return await self._post(pod, node, version)

    async def _post(self, pod: Pod, node: str, version: str) -> None:
        unanswered, uid = self._open.unanswered, pod.metadata.uid
        was_open, unanswered[uid] = uid in unanswered, pod.key
        try:
            await super().bind(pod, node, version)
        except UnclearError:
            self._open.forget_settled()
            raise
        except ApiError:
            if not was_open:
                unanswered.pop(uid, None)
            raise
        unanswered.pop(uid, None)


def _stands_for(other: Pod, pod: Pod) -> bool:
    return other.metadata.uid == pod.metadata.uid and revocation_of(other) == revocation_of(pod)
