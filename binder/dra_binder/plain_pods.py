"""Binds a plain pod without a BindRequest: the Binding is the only write, and the only state.

A Binding that got no answer may still arrive, so the pod's room must not go to another pod. Each Binding therefore
names the pod's resourceVersion, and any later write to the pod revokes it.
"""

from collections.abc import Callable

import msgspec

from dra_binder.outcomes import GiveUp, Gone, Retry, Stop, stop_after
from dra_binder.plan import Bound
from dra_binder.ports import PodBindings, SchedulersBeside
from dra_binder.rollback import MAX_CONFLICTS
from dra_binder.settings import ATTEMPTS
from dra_binder.steps import Unbound, post_binding, read_pod
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.retry import Sleep
from dra_scheduling.model.metadata.grant import with_grant
from dra_scheduling.model.metadata.kept_queue import with_kept_queue
from dra_scheduling.model.metadata.run_limit import with_run_limit
from dra_scheduling.model.pods import Pod


class DirectPorts(msgspec.Struct, frozen=True, kw_only=True):
    """What a direct bind needs.

    `may_write` is asked before each write. `unsettled` gets the reason each time that a Binding can be neither
    confirmed nor revoked.
    """

    pods: PodBindings
    sleep: Sleep
    may_write: Callable[[], bool]
    unsettled: Callable[[str], None]
    other_schedulers: SchedulersBeside | None = None


class DirectBind:
    """The bind of one pod, which is given at the newest version known."""

    __slots__ = ("_grant", "_is_in_doubt", "_node", "_pod", "_ports", "_queue", "_run_limit")

    def __init__(
        self, ports: DirectPorts, pod: Pod, node: str, queue: str = "", run_limit: str = "", grant: str = ""
    ) -> None:
        self._queue, self._run_limit, self._grant = queue, run_limit, grant
        self._ports = ports
        self._pod = pod
        self._node = node
        self._is_in_doubt = False

    async def run(self, attempts: int) -> Bound | GiveUp | Gone:
        """Return the node that the pod is on, whoever bound it, or why it is on none.

        Afterwards no Binding of this call can take effect any more, unless `may_write` ended it: the next leader
        revokes those.
        """
        end = await self._attempt()
        for failures in range(1, attempts):
            if not isinstance(end, Retry):
                break
            await self._ports.sleep(max(end.after, ATTEMPTS.pause(failures)))
            end = await self._attempt()
        if isinstance(end, Bound | Gone):
            return end
        return await self._settle(end.reason) or GiveUp(end.reason)

    async def _attempt(self) -> Bound | Stop:
        for _ in range(MAX_CONFLICTS):
            if not self._ports.may_write():
                return Gone("this replica is no longer the leader")
            others = self._ports.other_schedulers
            if others is not None and (obstacle := others.for_room(self._pod, self._node)) is not None:
                # Deciding again costs no write. An earlier Binding has to be revoked first.
                return GiveUp(obstacle.reason) if self._is_in_doubt else Gone(obstacle.reason)
            before = with_grant(with_run_limit(with_kept_queue(self._pod, self._queue), self._run_limit), self._grant)
            try:
                end = await post_binding(self._ports.pods, before, self._node, before.metadata.resource_version)
            except ApiError as error:
                return stop_after(error)
            if isinstance(end, Bound):
                return end
            if (stop := self._after(end)) is not None:
                return stop
        return Retry(f"pod {self._pod.key} was changed by others {MAX_CONFLICTS} times in a row")

    def _after(self, end: Unbound) -> Bound | Stop | None:
        """Return how the attempt ends; None if the pod only has a newer version, which is tried at once."""
        # Also after 409: the API server reports errors of its storage that way.
        self._is_in_doubt = True
        if isinstance(end.found, ApiError):
            # The read comes first: where it fails too, the Binding's error says nothing of the node.
            return Retry(f"{end.found}, after it {end.error}", after=end.found.retry_after)
        version = self._pod.metadata.resource_version
        settled = self._take_in(end.found)
        if settled is None and self._pod.metadata.resource_version == version:
            return Retry(str(end.error))
        return settled

    def _take_in(self, found: Pod | None) -> Bound | Gone | None:
        """Return where the pod has got to according to the server, None while the decision is still open."""
        known = self._pod
        if found is None or found.metadata.uid != known.metadata.uid:
            return Gone(f"pod {known.key} no longer exists")
        if found.spec.node_name:
            return Bound(found.spec.node_name)
        if not is_as_decided(found, known):
            return Gone(f"pod {known.key} has changed since it was scheduled")
        if found.metadata.resource_version != known.metadata.resource_version:
            self._pod, self._is_in_doubt = found, False
        return None

    async def _settle(self, reason: str) -> Bound | Gone | None:
        """Revoke a Binding that got no answer, however long that takes; None if the pod is unbound afterwards."""
        failures = 0
        while self._is_in_doubt and self._ports.may_write():
            failures += 1
            try:
                if await revoke_bindings(self._ports.pods, self._pod):
                    return None
            except ApiError as error:
                self._ports.unsettled(f"{reason}; {error}")
            await self._ports.sleep(ATTEMPTS.pause(failures))
            try:
                end = self._take_in(await read_pod(self._ports.pods, self._pod.key))
            except ApiError as error:
                self._ports.unsettled(f"{reason}; {error}")
                continue
            if end is not None:
                return end
        return None


def is_as_decided(current: Pod, decided: Pod) -> bool:
    """Whether the pod still waits for a node, with the spec and the labels that it was scheduled with."""
    return (
        current.metadata.uid == decided.metadata.uid
        and not current.metadata.is_deleting
        and not current.is_finished
        and (current.spec, current.metadata.labels) == (decided.spec, decided.metadata.labels)
    )


async def revoke_bindings(pods: PodBindings, pod: Pod) -> bool:
    """Make Bindings for this version of an unbound pod fail. Raises `ApiError`.

    Returns False if another write came first, which may have been such a Binding.
    """
    try:
        await pods.touch(pod)
    except ConflictError, MissingError:
        return False
    return True
