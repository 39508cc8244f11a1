"""The objects of a cluster at one time, and what has been worked out from them."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any, Protocol, Self, cast

from dra_reports.snapshots.shard_filter import ShardFilter, shards_among
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.queues.queue_access import ALL_QUEUES
from dra_scheduling.wire import KubernetesObject, key_of

ChangeWatcher = Callable[[type[KubernetesObject], ObjectKey, KubernetesObject | None, KubernetesObject | None], None]


class NamedWorkload(Protocol):
    """A workload in a file, of whatever kind."""

    @property
    def kind(self) -> str:
        """Its kind."""

    @property
    def key(self) -> ObjectKey:
        """Its namespace and name."""

    @property
    def metadata(self) -> ObjectMeta:
        """Its metadata."""


class Snapshot:
    """Objects at one time (`now`, RFC 3339), and the settings of their scheduler.

    `source` is what messages call their origin, `namespace` is where a name without one is looked for. `unseen` are
    the kinds that the user may not list; where `is_partial`, too much is missing to repeat the scheduler's decisions.
    """

    def __init__(self, settings: SchedulerSettings, now: str, source: str, namespace: str = "default") -> None:
        self.settings = settings
        self.source = source
        self.namespace = namespace
        self._now = now
        self.is_time_given = False
        self.is_time_assumed = False
        """Whether `now` was only inferred from the objects, as for files that are no dump."""
        self.is_live = False
        self.unseen: frozenset[type[KubernetesObject]] = frozenset()
        self.is_partial = False
        self._objects: dict[tuple[type[KubernetesObject], ObjectKey], KubernetesObject] = {}
        self._by_kind: defaultdict[type, dict[ObjectKey, Any]] = defaultdict(dict)
        self._kept: dict[object, object] = {}
        self._kept_by: dict[ChangeWatcher, object] = {}
        self._outdated_by: defaultdict[type, set[object]] = defaultdict(set)
        self.watchers: list[ChangeWatcher] = []
        """Called after each change with kind, key, and the object before and after it. They only take notes."""
        self.shard: ShardFilter | None = None
        """If set, the objects are those that its scheduler sees."""
        self.shard_label = SHARD_LABEL

    @property
    def scheduler_names(self) -> frozenset[str]:
        """The names that the scheduler answers to."""
        return self.settings.scheduler_names

    @property
    def named_workloads(self) -> Sequence[NamedWorkload]:
        """The workloads of files. Those of a cluster are known only from the `objects`."""
        return ()

    @property
    def now(self) -> str:
        """The time that reports are for."""
        return self._now

    @now.setter
    def now(self, now: str) -> None:
        self._now = now
        if "cluster" in vars(self):
            self.cluster.set_time(seconds_of(now))

    @property
    def unchosen_shards(self) -> list[str]:
        """The shards that the nodes are labelled with, unless one was chosen."""
        return [] if self.shard is not None else shards_among(self.by_key(Node).values(), self.shard_label)

    def rebuild(self) -> None:
        """Build `cluster` again for new settings, and all that was `kept` unless its class `is_history`."""
        if vars(self).pop("cluster", None) is not None:
            outdated = {build for build in self._kept if not getattr(build, "is_history", False)}
            self.watchers[:] = [one for one in self.watchers if self._kept_by.get(one) not in outdated]
            self._kept = {build: one for build, one in self._kept.items() if build not in outdated}
            self._kept_by = {one: build for one, build in self._kept_by.items() if build not in outdated}

    @property
    def objects(self) -> list[KubernetesObject]:
        """All objects."""
        return list(self._objects.values())

    @cached_property
    def cluster(self) -> Cluster:
        """The objects as scheduling sees them. Changes are applied to it."""
        cluster = self.settings.new_cluster()
        cluster.set_time(seconds_of(self.now))
        if self.is_partial or Namespace in self.unseen:
            # Who may use a queue follows from all namespaces. The scheduler's verdict is on the pod.
            cluster.queue_gate.share({ALL_QUEUES})
        if self.shard is not None:
            cluster.queues.elsewhere = self.shard.scope.queue_elsewhere
        for value in self._objects.values():
            cluster.apply(value)
        return cluster

    def of[K: KubernetesObject](self, kind: type[K]) -> list[K]:
        """Return the objects of one kind, by namespace and name."""
        found = (some.values() for own, some in self._by_kind.items() if issubclass(own, kind))
        return sorted((value for some in found for value in some), key=key_of)

    def by_key[K: KubernetesObject](self, kind: type[K]) -> Mapping[ObjectKey, K]:
        """Return the objects of one kind, in no order and at no cost; the mapping follows the changes."""
        return self._by_kind[kind]

    def kept[T](self, build: Callable[[Self], T], *kinds: type) -> T:
        """Return what `build` makes of this snapshot, built again only after an object of these kinds has changed.

        `object` stands for every kind. Without kinds it is built once, and may follow by `watchers`.
        """
        if build not in self._kept:
            known = len(self.watchers)
            self._kept[build] = build(self)
            self._kept_by = dict.fromkeys(self.watchers[known:], build) | self._kept_by
            for kind in kinds:
                self._outdated_by[kind].add(build)
        return cast("T", self._kept[build])

    def add(self, objects: Iterable[KubernetesObject]) -> None:
        """Take in these objects."""
        for value in objects:
            self.change(type(value), key_of(value), value)

    def change(self, kind: type[KubernetesObject], key: ObjectKey, value: KubernetesObject | None) -> None:
        """Take in the new state of an object, None if it is gone."""
        if self.shard is None:
            self.change_as_seen(kind, key, value)
            return
        for change in self.shard.changes(kind, key, value, self.by_key(Pod)):
            self.change_as_seen(*change)

    def change_as_seen(self, kind: type[KubernetesObject], key: ObjectKey, value: KubernetesObject | None) -> None:
        """Take in a change that has passed the filter of the shard."""
        cluster: Cluster | None = vars(self).get("cluster")
        before = self._objects.get((kind, key))
        if value is not None:
            self._objects[kind, key] = self._by_kind[kind][key] = value
            if cluster is not None:
                cluster.apply(value)
        elif before is None:
            return
        else:
            del self._objects[kind, key], self._by_kind[kind][key]
            if cluster is not None:
                cluster.remove(kind, key)
        for build in (*self._outdated_by.pop(kind, ()), *self._outdated_by.pop(object, ())):
            self._kept.pop(build, None)
        for watcher in self.watchers:
            watcher(kind, key, before, value)
