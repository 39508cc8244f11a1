"""One active replica a role, by Lease (coordination.k8s.io/v1).

The official client has an election too (`kubernetes.aio.leaderelection`), but it does not give a Lease back, a network
error ends it, a request that hangs outlives the Lease, and it writes local time as UTC.

A shard reads the Lease of a scheduler without shards before it renews its own, and gives way. A release without shards
cannot know of them, and the two would choose victims twice and overwrite each other's holds.
"""

import asyncio
import math
from collections.abc import Callable, Container, Iterable
from contextlib import suppress
from http import HTTPStatus

import msgspec

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.resources import Resource
from dra_operator.api.lease_terms import RENEW_PART, RETRY_PART, lease_name, leases_path
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import POD_GROUPS
from dra_operator.logs import log
from dra_operator.metrics import LEADING
from dra_operator.rate_limiting import Clock, micro_timestamp
from dra_operator.settings import DEFAULT_NAMESPACE, Role, Settings
from dra_scheduling.settings.table import NodeClaimsMode

RELEASE_SECONDS = 5.0
MARGIN_SECONDS = 0.01
SETTLED = "dra-scheduler.dev/settled"
"""On a Lease, the `acquireTime` of the last holder that gave it back with no write on its way."""

_log = log("leader")


def leader_name(role: str, settings: Settings) -> str:
    """Return as what a role leads: the scheduler of a shard has a Lease of its own."""
    return f"{role}-{settings.shard}" if settings.shard and role == Role.SCHEDULER else role


def leases_of_shards(leases: Iterable[Json]) -> dict[str, Json]:
    """Return those of the Leases that belong to a shard, by its name."""
    prefix = f"{lease_name(Role.SCHEDULER)}-"
    return {name.removeprefix(prefix): one for one in leases if (name := one["metadata"]["name"]).startswith(prefix)}


async def read_leases_of_shards(api: Api, namespace: str) -> dict[str, Json] | None:
    """Return the Lease of each shard, None if they cannot be read."""
    try:
        return leases_of_shards((await api.request("GET", leases_path(namespace)))["items"])
    except ApiError as error:
        _log.warning("could not read the leases of the shards", error=str(error))
        return None


def provider_role(provider: str) -> str:
    """Return as what a provider leads that runs in a program of its own."""
    return f"provider-{provider}"


def has_work(role: Role, settings: Settings, served: Container[Resource]) -> bool:
    """Whether a role does anything where these kinds are served; one that does not takes no Lease."""
    if role is Role.NODECLAIMS:
        return settings.nodeclaims is not NodeClaimsMode.OFF
    return role is not Role.PODGROUPS or (settings.grouping and POD_GROUPS in served)


class _NoPlaceError(ApiError):
    """The namespace of the Leases is missing or being deleted."""


class Seen(msgspec.Struct, frozen=True):
    """A Lease as somebody else left it, and when this replica first saw it so: clocks of hosts need not agree."""

    spec: Json
    since: float


class Leadership:
    """Whether this replica is the active one of a role, and until when that holds without a renewal.

    `changed` is called at every change that is announced.
    """

    def __init__(self, role: str, changed: Callable[[str], None], clock: Clock) -> None:
        self.role = role
        self.was_handed_over = True
        """Whether the last leader gave the Lease back. If not, writes of its own may still be on their way."""
        self.may_hand_over = True
        """Cleared by a role that stops with such writes: its Lease is left to expire."""
        self.namespace = ""
        """That of its Lease; empty without an election."""
        self._changed = changed
        self._clock = clock
        self._is_leading = False
        self._until = 0.0

    @property
    def is_leading(self) -> bool:
        """Whether writes of the role are allowed at this moment, announced or not: a process may have been asleep."""
        return self._is_leading and self._clock() < self._until

    def take(self, until: float = math.inf) -> None:
        """Be the active replica up to that time."""
        if not self.is_leading:
            # It may have lapsed without anybody noticing but those who were not allowed to write meanwhile.
            self.step_back()
        self._until = until
        self._set(is_leading=True)

    def step_back(self) -> None:
        """Be a replica that only watches."""
        self._set(is_leading=False)

    def _set(self, *, is_leading: bool) -> None:
        if is_leading == self._is_leading:
            return
        self._is_leading = is_leading
        LEADING.labels(str(self.role)).set(is_leading)
        _log.info("leading" if is_leading else "not leading", role=str(self.role))
        self._changed(self.role)


class Election:
    """The election for the Lease of one role. A shard stands back while a scheduler of the whole cluster leads."""

    def __init__(self, api: Api, leadership: Leadership, settings: Settings, clock: Clock) -> None:
        self._api = api
        self._leadership = leadership
        self._next_namespace = leadership.namespace = settings.namespace
        self._name = lease_name(leadership.role)
        self._identity = settings.identity
        self._seconds = settings.lease_seconds
        self._clock = clock
        self._seen: dict[str, Seen] = {}
        self._superior = lease_name(Role.SCHEDULER) if settings.shard else ""
        self._stands_back = self._has_predecessor = self._has_moved = False
        self._is_settled = True
        self._written: Json | None = None
        self._may_create_namespace = self._namespace == DEFAULT_NAMESPACE
        self.problem = ""
        """Why no replica can take the Lease, with the remedy; empty if nothing is known against it."""
        self._log = _log.bind(lease=self._name, identity=self._identity)

    @property
    def _namespace(self) -> str:
        return self._leadership.namespace

    @property
    def _collection(self) -> str:
        return leases_path(self._namespace)

    def move_to(self, namespace: str) -> None:
        """Compete for the Lease in this namespace after a pause. A leader elsewhere steps back at once."""
        self._next_namespace = namespace
        if namespace != self._namespace:
            self._leadership.step_back()

    def _move(self) -> None:
        self._log.info("the Lease is in another namespace now", namespace=self._next_namespace)
        self._leadership.namespace = self._next_namespace
        self._seen, self._written, self._has_moved = {}, None, True
        self._may_create_namespace = self._namespace == DEFAULT_NAMESPACE

    async def run(self) -> None:
        """Take part until cancelled."""
        while True:
            if self._next_namespace != self._namespace:
                self._move()
                # The leader of the former namespace may not have seen the move yet.
                await asyncio.sleep(self._seconds * RENEW_PART)
                continue
            started = self._clock()
            try:
                async with asyncio.timeout(self._seconds * RENEW_PART / 2):
                    is_ours = await self._take_or_renew()
            except (ApiError, TimeoutError) as error:
                self._failed(error)
            else:
                self.problem, self._may_create_namespace = "", False
                if is_ours and self._next_namespace == self._namespace:
                    if not self._leadership.is_leading:
                        # This Lease knows nothing of the writes of another Lease's holder.
                        has_other = self._has_predecessor or self._has_moved
                        self._leadership.was_handed_over = self._is_settled and not has_other
                    self._is_settled = self._has_moved = False
                    self._leadership.take(until=started + self._seconds * RENEW_PART)
                else:
                    self._leadership.step_back()
            await asyncio.sleep(self._pause())
            if not self._leadership.is_leading:
                self._leadership.step_back()

    async def release(self) -> None:
        """Step back and let the next replica take over at once; best effort."""
        if not self._leadership.is_leading or not self._leadership.may_hand_over:
            return
        self._leadership.step_back()
        try:
            async with asyncio.timeout(RELEASE_SECONDS):
                while not await self._give_back():
                    pass
        except (ApiError, TimeoutError) as error:
            self._log.warning("could not release the lease", error=str(error) or "no answer")

    def _pause(self) -> float:
        """Return the seconds until the next attempt: fewer if another's Lease ends before."""
        pause = self._seconds * RETRY_PART
        left = self._free_at(self._name) - self._clock()
        return min(pause, left + MARGIN_SECONDS) if left > 0 else pause

    def _free_at(self, name: str) -> float:
        seen = self._seen.get(name)
        return -math.inf if seen is None else seen.since + float(seen.spec.get("leaseDurationSeconds") or self._seconds)

    def _failed(self, error: ApiError | TimeoutError) -> None:
        if not isinstance(error, _NoPlaceError):
            self._log.warning("could not renew the lease", error=str(error) or "no answer")
            return
        problem = (
            f"no Lease can be created in namespace {self._namespace} ({error.message}): create the namespace, "
            "name another by DRA_NAMESPACE, or set DRA_LEADER_ELECT=false for a single replica"
        )
        if problem != self.problem:
            self._log.error("cannot lead", problem=problem)
        self.problem = problem

    async def _give_back(self) -> bool:
        """Return whether the Lease is not ours any more. A renewal that stopping cut short may still be written."""
        lease = await self._api.request("GET", f"{self._collection}/{self._name}")
        spec: Json = lease.get("spec") or {}
        if spec.get("holderIdentity") != self._identity:
            return True
        freed = {"holderIdentity": "", "leaseDurationSeconds": 1, "renewTime": micro_timestamp()}
        notes = {**(lease["metadata"].get("annotations") or {}), SETTLED: spec.get("acquireTime") or ""}
        metadata = lease["metadata"] | {"annotations": notes}
        return await self._write({**lease, "metadata": metadata, "spec": spec | freed})

    async def _is_superseded(self) -> bool:
        lease = await get_or_none(self._api, f"{self._collection}/{self._superior}") or {}
        spec = lease.get("spec") or {}
        # Also after it has expired, Bindings of its holder may be on their way.
        self._has_predecessor = not _is_settled(lease)
        before, self._stands_back = self._stands_back, not self._is_free(self._superior, spec)
        if self._stands_back and not before:
            self._log.warning("a scheduler without shards leads, so this shard waits", holder=spec["holderIdentity"])
        return self._stands_back

    async def _take_or_renew(self) -> bool:
        if self._superior and await self._is_superseded():
            return False
        # Nearly always the Lease is as this replica left it, and reading it first would only take time.
        written, self._written = self._written, None
        if written is not None and self._leadership.is_leading:
            with suppress(MissingError):
                if await self._claim(written, written["spec"]):
                    return True
        if (lease := await get_or_none(self._api, f"{self._collection}/{self._name}")) is None:
            return await self._create()
        spec: Json = lease.get("spec") or {}
        self._is_settled = _is_settled(lease)
        if spec.get("holderIdentity") != self._identity and not self._is_free(self._name, spec):
            return False
        return await self._claim(lease, spec)

    def _is_free(self, name: str, spec: Json) -> bool:
        if not spec.get("holderIdentity"):
            return True
        now = self._clock()
        if name not in self._seen or self._seen[name].spec != spec:
            self._seen[name] = Seen(spec, now)
        return now > self._free_at(name)

    async def _create(self) -> bool:
        lease = {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": self._name, "namespace": self._namespace},
            "spec": self._spec(acquired=micro_timestamp(), transitions=0),
        }
        try:
            await self._api.request("POST", self._collection, lease)
        except ConflictError:
            return False
        except ApiError as error:
            if isinstance(error, MissingError) and await self._create_namespace():
                return await self._create()
            # A namespace that is being deleted refuses with the cause metadata.namespace.
            if isinstance(error, MissingError) or "metadata.namespace" in error.causes:
                raise _NoPlaceError(error.action, error.code, message=error.message) from error
            raise
        return True

    async def _create_namespace(self) -> bool:
        """Return whether the namespace is there now.

        Outside a pod the Leases are where an installation has them, so that the two never lead side by side. Only that
        namespace is created, and only at the start: another name may be a typo, and a later deletion is meant.
        """
        if not self._may_create_namespace:
            return False
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self._namespace}}
        try:
            await self._api.request("POST", "/api/v1/namespaces", namespace)
        except ConflictError:
            pass
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:
                return False
            raise
        else:
            self._log.info("created the namespace of the Leases", namespace=self._namespace)
        self._may_create_namespace = False
        return True

    async def _claim(self, lease: Json, spec: Json) -> bool:
        is_same = spec.get("holderIdentity") == self._identity
        acquired = spec.get("acquireTime") or micro_timestamp() if is_same else micro_timestamp()
        transitions = int(spec.get("leaseTransitions") or 0) + (not is_same)
        return await self._write({**lease, "spec": self._spec(acquired=acquired, transitions=transitions)})

    async def _write(self, lease: Json) -> bool:
        """Return False after a conflict: the Lease has its resourceVersion, so of two replicas only one gets it."""
        try:
            self._written = await self._api.request("PUT", f"{self._collection}/{self._name}", lease)
        except ConflictError:
            return False
        return True

    def _spec(self, *, acquired: str, transitions: int) -> Json:
        return {
            "holderIdentity": self._identity,
            "leaseDurationSeconds": round(self._seconds),
            "acquireTime": acquired,
            "renewTime": micro_timestamp(),
            "leaseTransitions": transitions,
        }


def _is_settled(lease: Json) -> bool:
    """Whether no write of a holder can arrive any more. Releases before 0.6.0 give a Lease back in spite of one."""
    spec, notes = lease.get("spec") or {}, (lease.get("metadata") or {}).get("annotations") or {}
    return not spec.get("holderIdentity") and notes.get(SETTLED, "") == (spec.get("acquireTime") or "")
