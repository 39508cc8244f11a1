"""The one place where rights decide what is shown: each set of rights has a site with only the objects it allows."""

import time
from collections.abc import Mapping
from dataclasses import dataclass

from dra_cli.sources.live_cluster import may_be_missing
from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.plots.queue_history import WAITING_JOBS, QueueHistory, Sample, Series
from dra_cli.ui.sharing.read_rights import Kind, ReadRights, ReviewScope, Visitor
from dra_cli.ui.source_notices import visitor_notices
from dra_cli.ui.web_site import WebSite
from dra_reports.listings.eviction_history import EvictionHistory
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF, SCHEDULER
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL, Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

MOST_SITES = 128
MOST_COPIES, SPARE_OBJECTS = 2, 20_000
"""The sites together index at most so many times the cluster's objects, and so many more. The objects are shared."""
IDLE_SECONDS = 600.0


@dataclass(slots=True)
class _Kept:
    site: WebSite
    used: float


class UserSites:
    """The sites that follow the `whole` one, for the thread that owns it. One that was dropped is built again.

    Any thread may read `scope`, and call `version`, `bare` and `touch`.
    """

    def __init__(self, whole: WebSite, *, is_shared: bool) -> None:
        self._whole, self._is_shared = whole, is_shared
        self._kept: dict[ReadRights, _Kept] = {}
        self.scope = ReviewScope(frozenset({Pod, ResourceClaim, PodGroup}), frozenset())
        if is_shared:
            for kind in KIND_OF:
                for key, value in whole.snapshot.by_key(kind).items():
                    self._widen(kind, key, value)
            whole.snapshot.watchers.append(self._changed)

    def of(self, visitor: Visitor | None) -> WebSite:
        """Return the site to build this visitor's page from."""
        if (rights := self._limits(visitor)) is None:
            return self._whole
        if rights in self._kept and self._kept[rights].site.snapshot.settings != self._whole.snapshot.settings:
            del self._kept[rights]
        kept = self._kept.get(rights) or self._add(rights)
        kept.used = time.monotonic()
        return self._dressed(kept.site, rights)

    def bare(self, visitor: Visitor | None) -> WebSite:
        """Return a site for a page that has only a message."""
        rights = self._limits(visitor)
        return self._whole if rights is None else self._dressed(self._empty(), rights)

    def version(self, visitor: Visitor | None) -> int | None:
        """Return the version of the visitor's site, which hidden objects do not change; None if it is not built."""
        if (rights := self._limits(visitor)) is None:
            return self._whole.version
        kept = self._kept.get(rights)
        return None if kept is None else kept.site.version

    def touch(self) -> None:
        """Have all open pages built again."""
        for kept in list(self._kept.values()):
            kept.site.version += 1

    def record(self, now: float, sample: Sample) -> None:
        """Add a sample of the whole cluster to the history of each site, and drop the sites that nobody looks at."""
        self._whole.snapshot.kept(QueueHistory).add(now, sample)
        for rights, kept in list(self._kept.items()):
            if time.monotonic() > kept.used + IDLE_SECONDS:
                del self._kept[rights]
            else:
                kept.site.snapshot.kept(QueueHistory).add(now, _allowed_part(sample, rights))

    def _limits(self, visitor: Visitor | None) -> ReadRights | None:
        """Return the rights to filter by; None if all may be shown."""
        if visitor is None:
            return ReadRights() if self._is_shared else None
        return None if visitor.rights.is_complete else visitor.rights

    def _empty(self) -> WebSite:
        whole = self._whole
        snapshot = CommandSnapshot(whole.snapshot.arguments, whole.snapshot.source)
        return WebSite(snapshot, whole.root, is_live=whole.is_live)

    def _dressed(self, site: WebSite, rights: ReadRights) -> WebSite:
        """Return the site with the time and the notices of the moment."""
        whole, own = self._whole.snapshot, site.snapshot
        asked = {kind for kind, api in KIND_OF.items() if not api.is_namespaced} | self.scope.kinds
        own.now = whole.now
        own.unseen = whole.unseen | (asked - rights.everywhere - {kind for kind, _ in rights.local})
        own.is_partial = whole.is_partial or any(map(self._is_needed, KIND_OF.keys() - rights.everywhere))
        site.notices = visitor_notices(self._whole.notices, rights, own.unseen)
        return site

    def _is_needed(self, kind: Kind) -> bool:
        """Whether advice and what-ifs would be about another cluster without this kind."""
        api, is_in_use = KIND_OF[kind], kind in self.scope.kinds or bool(self._whole.snapshot.by_key(kind))
        return not may_be_missing(api) or (is_in_use and SCHEDULER in api.roles)

    def _add(self, rights: ReadRights) -> _Kept:
        whole, site = self._whole.snapshot, self._dressed(self._empty(), rights)
        for kind in (one for one in KIND_OF if one not in site.snapshot.unseen):
            for key, value in whole.by_key(kind).items():
                if rights.allows(kind, key.namespace):
                    site.snapshot.change_as_seen(kind, key, value)
        for key, value in whole.by_key(Namespace).items():
            if _knows_queue(rights, key):
                site.snapshot.change_as_seen(Namespace, key, _with_queue_only(value))
        site.snapshot.kept(EvictionHistory).learn(whole.kept(EvictionHistory), rights.allows)
        site.snapshot.kept(QueueHistory).learn(whole.kept(QueueHistory), lambda some: _allowed_part(some, rights))
        room = MOST_COPIES * _size(whole) + SPARE_OBJECTS - _size(site.snapshot)
        for number, (other, kept) in enumerate(sorted(self._kept.items(), key=lambda item: -item[1].used), 1):
            room -= _size(kept.site.snapshot)
            if room < 0 or number >= MOST_SITES:
                del self._kept[other]
        return self._kept.setdefault(rights, _Kept(site, time.monotonic()))

    def _changed(self, kind: Kind, key: ObjectKey, _before: object, value: KubernetesObject | None) -> None:
        self._widen(kind, key, value)
        for rights, kept in list(self._kept.items()):
            is_in_part = kind is Namespace and _knows_queue(rights, key)
            if not (is_in_part or rights.allows(kind, key.namespace)):
                continue
            seen = _with_queue_only(value) if is_in_part and isinstance(value, Namespace) else value
            kept.site.snapshot.now = self._whole.snapshot.now
            try:
                kept.site.snapshot.change_as_seen(kind, key, seen)
            except Exception:  # noqa: BLE001  the others need the change; its next page builds it anew, or reports the bug
                del self._kept[rights]
            kept.site.version += 1

    def _widen(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> None:
        kinds, namespaces = self.scope
        if value is None and kind is Namespace:
            namespaces -= {key.name}
        elif value is not None and key.namespace:
            kinds = kinds if kind in kinds else kinds | {kind}
            if key.namespace not in namespaces and self._is_of_jobs(value):
                namespaces |= {key.namespace}
        if kinds is not self.scope.kinds or namespaces is not self.scope.namespaces:
            self.scope = ReviewScope(kinds, namespaces)
            self.touch()

    def _is_of_jobs(self, value: KubernetesObject) -> bool:
        if isinstance(value, Pod):
            return value.spec.scheduler_name in self._whole.snapshot.scheduler_names
        return isinstance(value, ResourceClaim | PodGroup | KubernetesEvent | EvictionRecord)


def _knows_queue(rights: ReadRights, namespace: ObjectKey) -> bool:
    """Whether a user who may not list Namespaces learns the queue of this one, as its running pods name it too."""
    return Namespace not in rights.everywhere and rights.allows(Pod, namespace.name)


def _with_queue_only(namespace: Namespace) -> Namespace:
    labels = {NAMESPACE_QUEUE_LABEL: namespace.queue} if namespace.queue else {}
    return Namespace(ObjectMeta(name=namespace.metadata.name, labels=labels))


def _size(snapshot: CommandSnapshot) -> int:
    return sum(len(snapshot.by_key(kind)) for kind in KIND_OF)


def _allowed_part(sample: Mapping[Series, float], rights: ReadRights) -> Sample:
    """Return the figures that the user could have counted: devices from claims, and queues from PodGroups."""
    found: Sample = {}
    for (queue, namespace, measure), amount in sample.items():
        if rights.allows(Pod, namespace) and (measure == WAITING_JOBS or rights.allows(ResourceClaim, namespace)):
            series = Series(queue if rights.allows(PodGroup, namespace) else "", namespace, measure)
            found[series] = found.get(series, 0.0) + amount
    return found
