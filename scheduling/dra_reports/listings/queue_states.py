"""The state of queues as values. Tables, JSON and web pages are renderings of them."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import published, written_figures
from dra_scheduling.basics.mappings import grouped, plus
from dra_scheduling.charges.capacity import ResourceView
from dra_scheduling.charges.unlisted_classes import by_resource, unlisted_classes, unlisted_in
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.model.crds.queue_views import ViewedQueue
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, NODE_RESOURCES, Amounts
from dra_scheduling.queues.queue_status import QueueFigures, figures_of
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.queues.resource_shares import past_usage
from dra_scheduling.queues.tree_repair import ROOT
from kube_cel.quantity import NANO_PER_UNIT


class QueueAmounts(msgspec.Struct, frozen=True, kw_only=True):
    """One resource of a queue, in the units of `Amounts`. `past_usage` is None without time-based shares."""

    name: str
    quota: int
    limit: int
    weight: float
    fair_share: int
    allocated: int
    non_preemptible: int
    requested: int
    past_usage: float | None

    @property
    def borrowed(self) -> int:
        """What is allocated above the quota."""
        return max(self.allocated - self.quota, 0)

    @property
    def unused(self) -> int:
        """What is left of a finite quota."""
        return max(self.quota - self.allocated, 0) if self.quota < INFINITE else 0


UNSEEN_QUEUES = "You may not list Queues: other queues need the ClusterRole dra-queue-reader."
AS_WRITTEN = "Amounts are from the status of the Queues. Only the waiting jobs that you may see are shown."


class QueueSummary(msgspec.Struct, frozen=True, kw_only=True):
    """A Queue, or a name that pods use for one. `path` goes up to the top, and is empty if that is not reached."""

    name: str
    parent: str
    path: tuple[str, ...]
    children: tuple[str, ...]
    exists: bool
    created: str
    resources: tuple[QueueAmounts, ...]
    problems: tuple[str, ...]
    stop_policy: str = ""
    """Its own or an ancestor's; empty unless it is paused."""

    @property
    def is_guests(self) -> bool:
        """Whether it is the row of guests. They have the remainder as their quota, and neither weight nor share."""
        return self.name == GUEST_QUEUE

    def notable(self, *, is_wide: bool = False) -> tuple[QueueAmounts, ...]:
        """Return the resources that the queue uses, asks for or has a quota or a device limit of; without any, GPUs.

        Unless it `is_wide`, CPU and memory also need a quota or a limit.
        """

        def is_notable(one: QueueAmounts) -> bool:
            has_quota = 0 < one.quota < INFINITE
            if one.name in NODE_RESOURCES and not (is_wide or has_quota or one.limit < INFINITE):
                return False
            has_device_limit = one.limit < INFINITE and one.name not in BUILT_IN_RESOURCES
            return bool(one.requested or one.allocated) or has_quota or has_device_limit

        return tuple(filter(is_notable, self.resources)) or tuple(one for one in self.resources if one.name == GPU)


class QueueLoan(NamedTuple):
    """The children of `parent` that are above their quota of a resource, and those that leave some of theirs unused."""

    parent: str
    resource: str
    borrowers: tuple[tuple[str, QueueAmounts], ...]
    lenders: tuple[tuple[str, QueueAmounts], ...]

    @property
    def from_outside(self) -> int:
        """What the unused quota of the siblings does not cover."""
        return max(sum(one.borrowed for _, one in self.borrowers) - sum(one.unused for _, one in self.lenders), 0)


def queue_states(cluster: Cluster, names: Collection[str]) -> tuple[QueueSummary, ...]:
    """Return the state of these queues."""
    unlisted = unlisted_classes(cluster.charges.device_views(), cluster.classes)
    return tuple(_state(cluster.queues, one) for one in _figures(cluster, names, unlisted))


def seen_queue_states(snapshot: Snapshot, names: Collection[str]) -> tuple[QueueSummary, ...]:
    """Return the state of these queues; for a user who may not see all pods, with the amounts of their status."""
    cluster, tree = snapshot.cluster, snapshot.cluster.queues
    known = snapshot.kept(_unlisted_by_view, DeviceClass)
    views = cluster.charges.device_views()
    found = {view: known[view] if view in known else unlisted_in(view, cluster.classes) for view in views}
    known.clear()
    known.update(found)

    def seen(one: QueueFigures) -> QueueFigures:
        stored: Queue | None = tree.objects.get(one.name) if snapshot.is_partial else None
        return one if stored is None else written_figures(tree, one, stored.status)

    return tuple(_state(tree, seen(one)) for one in _figures(cluster, names, by_resource(found)))


def use_text(queue: ViewedQueue) -> str:
    """Return what follows the name of a queue with figures."""
    return "holds " + ", ".join(
        f"{one.allocated} {one.name} (quota {one.quota}, fair share {one.fair_share}, limit {one.limit})"
        for one in queue.resources
        if one.name == GPU or (one.allocated, one.quota) != ("0", "0")
    )


def viewed_queues(snapshot: Snapshot, namespace: str | None = None) -> dict[str, ViewedQueue]:
    """Return the queues with figures in the QueueViews, by name."""
    every = published(snapshot).queues.items()
    return dict(sorted({name: one for (own, name), one in every if one.quota and namespace in {None, own}}.items()))


def tree_lines(tree: QueueTree, named: Iterable[str], top: str | None = None) -> dict[str, str]:
    """Return all queues or those from `top` down, each with its line of the tree. Missing `named` ones come last."""
    names = {*tree.objects, *named}
    listed = {name for name, path in tree.attached.items() if path[1:]}.union(tree.children(ROOT))
    tops = [top] if top is not None else [*sorted(tree.children(ROOT)), *sorted(names - listed)]
    return dict(line for name in tops for line in ((name, name), *_branches(tree, name, "")))


def queue_loans(states: Sequence[QueueSummary]) -> list[QueueLoan]:
    """Return who borrows among which siblings. CPU and memory count only where one of them has a quota of it."""
    attached = (state for state in states if state.path or state.is_guests)
    siblings = grouped(((state.parent, one.name), (state.name, one)) for state in attached for one in state.resources)
    loans = (
        QueueLoan(*key, tuple(one for one in some if one[1].borrowed), tuple(one for one in some if one[1].unused))
        for key, some in siblings.items()
        if key[1] not in NODE_RESOURCES or any(0 < one.quota < INFINITE for _, one in some)
    )
    return [one for one in loans if one.borrowers]


def _unlisted_by_view(_: Snapshot) -> dict[ResourceView, frozenset[str]]:
    return {}


def _figures(cluster: Cluster, names: Collection[str], unlisted: Mapping[str, Collection[str]]) -> list[QueueFigures]:
    if not names:
        return []
    table, gaps = cluster.shares.current(), LaunchableRoom(cluster).model_gaps()
    found = [figures_of(table, name, cluster.classes.classes, unlisted, gaps) for name in names]
    return [_of_guests(cluster, one) if one.name == GUEST_QUEUE else one for one in found]


def _of_guests(cluster: Cluster, figures: QueueFigures) -> QueueFigures:
    """Return the figures of guests. Without the remainder they are charged together with other schedulers' pods."""
    if cluster.queues.has_remainder:
        return figures
    pods = [pod for pod in cluster.placements.pods.values() if cluster.jobs.job_of(pod).is_guest]
    held = cluster.charges.held_by(pods)
    requested = plus(held, cluster.charges.demand(pods))
    names = dict.fromkeys((*figures.deserved, *requested))

    def shown(amounts: Amounts, default: int = 0) -> Amounts:
        return {name: amounts.get(name, default) for name in names}

    unlimited = shown({}, INFINITE)
    return replace(
        figures,
        deserved=unlimited,
        limit=unlimited,
        fair_share=shown({}),
        allocated=shown(held),
        non_preemptible=shown(held),
        requested=shown(requested),
    )


def _branches(tree: QueueTree, parent: str, indent: str) -> Iterator[tuple[str, str]]:
    children = sorted(name for name in tree.children(parent) if name in tree.attached)
    for name in children:
        branch, below = ("└─ ", "   ") if name == children[-1] else ("├─ ", "│  ")
        yield name, indent + branch + name
        yield from _branches(tree, name, indent + below)


def _state(tree: QueueTree, one: QueueFigures) -> QueueSummary:
    stored, terms = tree.objects.get(one.name), tree.terms(one.name)
    missing = "it is in another shard" if tree.elsewhere(one.name) else "it does not exist"
    needs_none = one.name == GUEST_QUEUE or tree.refusal(one.name) is None
    resources = (
        QueueAmounts(
            name=name,
            quota=quota,
            limit=one.limit[name],
            weight=terms.allowance(name).weight / NANO_PER_UNIT,
            fair_share=one.fair_share[name],
            allocated=one.allocated[name],
            non_preemptible=one.non_preemptible[name],
            requested=one.requested[name],
            past_usage=None if tree.usage is None else past_usage(tree.usage, terms, name) / NANO_PER_UNIT,
        )
        for name, quota in one.deserved.items()
    )
    return QueueSummary(
        name=one.name,
        parent=tree.written_terms(one.name).parent,
        path=tree.attached.get(one.name, ()),
        children=one.children,
        exists=stored is not None,
        created=stored.metadata.creation_timestamp if stored else "",
        resources=tuple(resources),
        problems=tuple(map(str, (*one.errors, *one.warnings))) if stored else () if needs_none else (missing,),
        stop_policy=tree.paused[one.name].stop_policy if one.name in tree.paused else "",
    )
