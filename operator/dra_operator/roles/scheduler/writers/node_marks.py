"""Marks the nodes on which room is held, because autoscalers see only that nothing runs there."""

from collections.abc import Callable, Mapping

from dra_kube.api import Api
from dra_operator.api.object_requests import patch_as_seen
from dra_operator.concurrency import run_all
from dra_operator.host import monotonic
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.node_marks import HELD, PROTECTED, mark_changes
from dra_scheduling.settings.table import NodeClaimsMode

WRITERS = 2
LINGER_SECONDS = 10.0
"""So long a mark outlasts its hold: the pods are being bound, or a new leader is about to hold the node again."""


class NodeMarkWriter(Writer):
    """The writer of the marks. It checks each change of a marked node, so it also ends those of earlier leaders."""

    def __init__(self, settings: Settings, api: Api, cache: Cache, *, may_write: Callable[[], bool]) -> None:
        self._api, self._cache, self._may_write = api, cache, may_write
        self._is_on = settings.mark_held_nodes
        # In these modes the role `nodeclaims` writes no node, so it cannot lift what it wrote in another.
        self._is_protected = False if settings.nodeclaims in {NodeClaimsMode.OFF, NodeClaimsMode.PLAN} else None
        self._held: set[str] = set()
        self._ends: dict[str, float] = {}
        self._queue = WorkQueue[str]("holds")

    async def run(self) -> None:
        """Write until cancelled."""
        await run_all(self._queue.work(self._reconcile) for _ in range(WRITERS))

    def submit(self, nodes: Mapping[str, bool]) -> None:
        """Take by node whether it is held."""
        for name, is_held in nodes.items() if self._is_on else ():
            (self._held.add if is_held else self._held.discard)(name)
            self._queue.add(name)

    def changed(self, value: object) -> None:
        """Take note of a node's new state."""
        if isinstance(value, Node):
            annotations = value.metadata.annotations
            if HELD in annotations or PROTECTED in annotations or value.name in self._held:
                self._queue.add(value.name)

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Check all nodes at the beginning of a term."""
        self._ends.clear()
        for node in self._cache.of_kind(Node) if has_taken_over else ():
            self.changed(node)

    async def _reconcile(self, name: str) -> None:
        node, end = self._cache.get(Node, ObjectKey("", name)), self._ends.pop(name, None)
        if node is None or not self._may_write():
            return
        meta, is_held = node.metadata, name in self._held
        claim = self._cache.get(NodeClaim, ObjectKey("", node.node_claim))
        if not (changes := mark_changes(meta.annotations, claim, is_held=is_held, is_protected=self._is_protected)):
            return
        if not is_held:
            self._ends[name] = end = end or monotonic() + LINGER_SECONDS
            if (pause := round(end - monotonic(), 2)) > 0:
                self._queue.add_in(name, pause)
                return
        await patch_as_seen(self._api, node, {"metadata": {"annotations": changes}})
        self._ends.pop(name, None)
