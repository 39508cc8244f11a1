"""Finds out whether a node that a shard does not see was deleted.

A watch with a selector reports a node that has only got another label as deleted, and a list leaves it out.

Gangs are repaired only for a deleted node. If a node is deleted after it has left the shard, repairs begin when
Kubernetes deletes its pods.
"""

from collections.abc import Callable, Coroutine

from dra_kube.api import Api
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import NODES
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.model.ids import ObjectKey


class AbsentNodes:
    """The absent nodes with pods of the shard. Each is in `elsewhere` until the server confirms its deletion.

    `changed` is called with the name of a node that has entered or left that set.
    """

    def __init__(self, api: Api, elsewhere: set[str], changed: Callable[[str], None]) -> None:
        self._api, self._elsewhere, self._changed = api, elsewhere, changed
        self._absences: dict[str, object] = {}
        """One object for each absence, so that an answer about an earlier one is not taken for this one."""
        self._questions = WorkQueue[str]("shard")

    def job(self) -> Coroutine[None, None, None]:
        """Return a worker, which is to run until it is cancelled."""
        return self._questions.work(self._ask)

    def add(self, node: str) -> None:
        """Take note that the node is absent, and ask the server once."""
        if node not in self._absences:
            self._absences[node] = object()
            self._elsewhere.add(node)
            self._changed(node)
            self._questions.add(node)

    def discard(self, node: str) -> None:
        """Forget a node that is in the shard, or has none of its pods any more."""
        self._absences.pop(node, None)
        self._not_elsewhere(node)

    async def _ask(self, node: str) -> None:
        """Raises `ApiError`, and is repeated then."""
        if (absence := self._absences.get(node)) is not None:
            found = await get_or_none(self._api, NODES.object_path(ObjectKey("", node)))
            if found is None and self._absences.get(node) is absence:
                self._not_elsewhere(node)

    def _not_elsewhere(self, node: str) -> None:
        if node in self._elsewhere:
            self._elsewhere.remove(node)
            self._changed(node)
