"""Turns the changes of a whole cluster into those that one shard's scheduler sees."""

from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.jobs.shard_scope import ShardScope, SpeakingObject, speakers_of
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, Shard
from dra_scheduling.wire import KubernetesObject

Kind = type[KubernetesObject]


class ShardFilter:
    """The filter of one shard. Unlike the operator's it drops nothing to save memory, and never fetches again."""

    def __init__(self, shard: Shard, scheduler_names: frozenset[str]) -> None:
        self.scope = ShardScope(shard, scheduler_names)
        self.nodes_elsewhere: set[str] = set()
        """The nodes of other shards."""
        self._followed: dict[tuple[Kind, ObjectKey], KubernetesObject] = {}
        self._dependents: dict[str, set[ObjectKey]] = {}
        """The pods that have named a group, an owner, a queue or a node."""

    def changes(
        self, kind: Kind, key: ObjectKey, value: KubernetesObject | None, pods: Mapping[ObjectKey, Pod]
    ) -> Iterator[tuple[Kind, ObjectKey, KubernetesObject | None]]:
        """Yield the change as the shard sees it, and those that follow for the `pods` that it has seen."""
        yield kind, key, None if value is None else self.scope.seen(value)
        if isinstance(value, Pod):
            for name in filter(None, (*speakers_of(value), kept_queue(value), value.spec.node_name)):
                self._dependents.setdefault(name, set()).add(key)
        elif isinstance(value, Node) and not self.scope.shard.has(value.metadata.labels):
            self.nodes_elsewhere.add(key.name)
        elif kind is Node:
            self.nodes_elsewhere.discard(key.name)
        names = {name for changed in self._follow(kind, key, value) for name in self._dependents.get(changed, ())}
        yield from [(Pod, name, self.scope.seen(pods[name])) for name in sorted(names) if name in pods]

    def _follow(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> set[str]:
        last = value or self._followed.pop((kind, key), None)
        if not isinstance(last, Queue | Node | SpeakingObject):
            return set()
        if value is not None:
            self._followed[kind, key] = value
        return self.scope.follow(last, is_gone=value is None)


def shards_among(nodes: Iterable[Node], label: str) -> list[str]:
    """Return the shards of the nodes; none if no node has the label."""
    found = {Shard(DEFAULT_SHARD, label).named_in(one.metadata.labels) for one in nodes}
    return [] if found == {DEFAULT_SHARD} else sorted(found)
