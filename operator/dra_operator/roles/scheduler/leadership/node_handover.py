"""Lets only one shard at a time give out the room of a node, however far behind their watches are.

The binder compares claims, but nothing compares what pods take without one: CPUs, memory, and the GPUs of a device
plugin. So the label only says which shard is to have a node, and the annotation `FILLED_BY` which one has it:

1. A shard writes its name there before its first decision for the node. A new leader reads it from the server.
2. When the node has left its view and its last write for it is settled, it empties the annotation.
3. The new shard waits for that, then for its watches to show all that was written, and then writes its own name.
   Until then its intake withholds the node.

Each of these writes holds only for the version of the node that was read. A shard without a leader cannot empty the
annotation, so it is not waited for. A write that its last leader left on its way can still arrive then.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from weakref import WeakSet

from dra_binder.claim_locks import ClaimLocks
from dra_binder.outcomes import GiveUp, Gone
from dra_binder.rollback import MAX_CONFLICTS
from dra_kube.api import Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api.leader_election import Leadership, Seen, read_leases_of_shards
from dra_operator.api.object_requests import decoded, get_or_none, patch_as_seen
from dra_operator.api_resources import NODES
from dra_operator.concurrency import run_all, wait_at_most
from dra_operator.host import monotonic
from dra_operator.logs import log
from dra_operator.watch.freshness import list_metadata
from dra_operator.watch.resync import PERIOD_SECONDS
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_scheduling.basics.mappings import add_count
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.shards import FILLED_BY, Shard

type NodeFence = Callable[[str], AbstractAsyncContextManager[GiveUp | Gone | None]]
"""Keeps a node in the shard while a decision for it is written, or gives the reason why that must not be."""

WORKERS = 4
POLL_SECONDS = 2.0
SETTLE_SECONDS = 0.5
MARKS = RetryPolicy(attempts=MAX_CONFLICTS, backoff=Backoff(0.0, 0.0), repeated=(ConflictError,))
SWEEP = ""
"""In the queue of nodes to give up, the search for those that left unseen."""

_log = log("shard")


def unfenced(_: str) -> AbstractAsyncContextManager[None]:
    """The `NodeFence` of a scheduler that has all nodes."""
    return nullcontext()


@dataclass(eq=False)
class _Departures:
    """The nodes that have left since some decisions began. Another shard may fill one and give it back meanwhile."""

    nodes: set[str] = field(default_factory=set)


@dataclass(eq=False, kw_only=True)
class NodeHandover(Writer):
    """The writer of `FILLED_BY`. `catch_up` returns when the watches show all decisions that are stored by now."""

    api: Api
    shard: Shard
    leadership: Leadership
    lease_seconds: float
    catch_up: Callable[[], Awaitable[None]]
    may_write: Callable[[], bool]

    def __post_init__(self) -> None:
        self._confirmed: set[str] = set()
        """The nodes on which the server has shown the shard's name in this term."""
        self._writes = Counter[str]()
        self._turns = ClaimLocks()
        self._left = WorkQueue[str]("shard")
        self._departures = _Departures()
        self._deciding = WeakSet((self._departures,))
        self._awaited: dict[str, Node] = {}
        self._leases: dict[str, Seen] = {}
        """By awaited node, the Lease of the shard that has it."""
        self._news = asyncio.Event()

    async def run(self) -> None:
        """Take and give up nodes until cancelled."""
        await run_all((self._take_awaited(), *(self._left.work(self._give_up) for _ in range(WORKERS))))

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Forget what another leader may have changed."""
        self._confirmed = set()
        if has_taken_over:
            self._left.add(SWEEP)
            self._news.set()

    def changed(self, node: Node) -> None:
        """Take note of a node that the scheduler is shown. Somebody may have replaced it by one without the name."""
        if FILLED_BY not in node.metadata.annotations:
            self._confirmed.discard(node.name)

    def left(self, name: str) -> None:
        """Take note that a node is no longer the shard's to fill."""
        for departures in self._deciding:
            departures.nodes.add(name)
        self._confirmed.discard(name)
        self._forget(name)
        self._left.add(name)

    def withheld(self, node: Node) -> None:
        """Take note of a node with the shard's label that the scheduler is not shown yet."""
        if self.shard.may_fill(node):
            self._forget(node.name)
            return
        if node.name not in self._awaited:
            _log.info("a node is being handed over", node=node.name, by=node.metadata.annotations[FILLED_BY])
        self._awaited[node.name] = node
        self._news.set()

    def begin_decisions(self) -> None:
        """Take note that the loop is about to decide, and knows of all nodes that have left."""
        if self._departures.nodes:
            self._departures = _Departures()
            self._deciding.add(self._departures)

    def of_decisions(self) -> NodeFence:
        """Return the fence for the present decisions."""
        return partial(self._keep, self._departures)

    @asynccontextmanager
    async def _keep(self, departures: _Departures, name: str) -> AsyncIterator[GiveUp | Gone | None]:
        stop = None if name in self._confirmed or name in departures.nodes else await self._confirm(name)
        if name in departures.nodes:
            stop = Gone(f"node {name} has left the shard")
        add_count(self._writes, name, 1)
        try:
            yield stop
        finally:
            add_count(self._writes, name, -1)

    async def _confirm(self, name: str) -> GiveUp | Gone | None:
        confirmed = self._confirmed
        async with self._turns.at(ObjectKey("", name)):
            try:
                if name not in confirmed and (stop := await retry(partial(self._claim, name), MARKS, asyncio.sleep)):
                    return stop
            except ApiError as error:
                return GiveUp(f"shard {self.shard.name} cannot mark the node as its own: {error}")
            confirmed.add(name)
        return None

    async def _claim(self, name: str) -> GiveUp | Gone | None:
        """Write the shard's name on a node that no shard has filled yet. Raises `ApiError`."""
        node = await self._read(name)
        if node is None or not (self.shard.has(node.metadata.labels) and self.shard.may_fill(node)):
            # Not `Gone`: until the watch shows it, the same decision would be made again at once.
            return GiveUp(f"node {name} has left the shard {self.shard.name}")
        if not self.may_write():
            return Gone("this replica is no longer the leader")
        if FILLED_BY not in node.metadata.annotations:
            await self._mark(node, self.shard.name)
        return None

    async def _give_up(self, name: str) -> None:
        """Raises `ApiError`, and is repeated then."""
        if not self.may_write():
            return
        if name == SWEEP:
            async for raw in list_metadata(self.api, NODES):
                if self._is_to_give_up(raw["metadata"].get("labels") or {}, raw["metadata"].get("annotations") or {}):
                    self._left.add(raw["metadata"]["name"])
            self._left.add_in(SWEEP, PERIOD_SECONDS)
            return
        async with self._turns.at(ObjectKey("", name)):
            self._confirmed.discard(name)
            node = await self._read(name)
            if node is None or not self._is_to_give_up(node.metadata.labels, node.metadata.annotations):
                return
            if self._writes[name]:
                self._left.add_in(name, SETTLE_SECONDS)
            elif self.may_write():
                await self._mark(node, "")

    def _is_to_give_up(self, labels: Mapping[str, str], annotations: Mapping[str, str]) -> bool:
        return annotations.get(FILLED_BY) == self.shard.name and not self.shard.has(labels)

    async def _take_awaited(self) -> None:
        while True:
            await wait_at_most(self._news.wait(), POLL_SECONDS if self._awaited and self.may_write() else None)
            self._news.clear()
            # The nodes are read before the watches catch up, so a shard that has one meanwhile fails the write.
            if self._awaited and self.may_write() and (free := await self._free(tuple(self._awaited.values()))):
                await self.catch_up()
                for node in free:
                    await self._take(node)

    async def _take(self, node: Node) -> None:
        try:
            with suppress(ConflictError, MissingError):
                if self.may_write():
                    await self._mark(node, self.shard.name)
        except ApiError as error:
            _log.warning("could not take a node over", node=node.name, error=str(error))

    async def _free(self, nodes: tuple[Node, ...]) -> list[Node]:
        """Return the nodes that were given up, or else those whose shard has no leader to do that."""
        if free := [one for one in nodes if not one.metadata.annotations[FILLED_BY]]:
            return free
        namespace = self.leadership.namespace
        if (leases := await read_leases_of_shards(self.api, namespace) if namespace else {}) is None:
            return []
        still = (one for one in nodes if one.name in self._awaited)
        return [one for one in still if self._is_vacant(one.name, leases.get(one.metadata.annotations[FILLED_BY], {}))]

    def _is_vacant(self, node: str, lease: Json) -> bool:
        """Whether the Lease was given back, or has not changed for as long as it takes to change hands."""
        spec = lease.get("spec") or {}
        if spec and not spec.get("holderIdentity"):
            return True
        if node not in self._leases or self._leases[node].spec != spec:
            self._leases[node] = Seen(spec, monotonic())
        seconds = float(spec.get("leaseDurationSeconds") or self.lease_seconds)
        return monotonic() - self._leases[node].since >= 2 * seconds

    def _forget(self, name: str) -> None:
        self._awaited.pop(name, None)
        self._leases.pop(name, None)

    async def _read(self, name: str) -> Node | None:
        raw = await get_or_none(self.api, NODES.object_path(ObjectKey("", name)))
        return None if raw is None else decoded(Node, raw, f"read node {name}")

    async def _mark(self, node: Node, shard: str) -> None:
        await patch_as_seen(self.api, node, {"metadata": {"annotations": {FILLED_BY: shard}}})
