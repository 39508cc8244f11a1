"""The content of QueueViews: the waiting jobs of each namespace, and the state of its queues."""

from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import starmap
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.status.binding_quota import above_quota_text
from dra_reports.status.expected_starts import has_place_ahead
from dra_reports.status.position_format import SHOWN_NODES
from dra_reports.status.queue_positions import LEAST_SHIFT, QueuePositions, passed_over
from dra_reports.status.waiting_jobs import ordering_queue
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.sort_keys import NO_QUEUE
from dra_scheduling.jobs.job import GUEST_QUEUE, JobKey
from dra_scheduling.model.crds.queue_views import ViewedJob, ViewedQueue, ViewedResource
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, figure
from dra_scheduling.queues.fair_shares import ShareTable

MOST_JOBS = 1_000
"""In one view, which is then about 100 kB."""
MOST_SIZED = 100
"""So many of them are compared with their quotas."""


class NamespaceLine(NamedTuple):
    """The first waiting jobs of a namespace. By each of their queues: its length, and its first unlisted position."""

    jobs: tuple[ViewedJob, ...] = ()
    lengths: Mapping[str, int] = {}
    unlisted: Mapping[str, int] = {}


def namespace_lines(cluster: Cluster, found: QueuePositions) -> dict[str, NamespaceLine]:
    """Return the line of each namespace in which a job waits."""
    queues = {key: ordering_queue(cluster, one.job) for key, one in found.jobs.items() if one.position}
    lengths, places, lines = Counter(queues.values()), found.places, {}
    in_order = sorted(places, key=lambda key: (places[key].position, key))
    tried_until = passed_over(cluster, found)

    def viewed(number: int, key: JobKey) -> ViewedJob:
        place, pods = places[key], found.jobs[key].pods
        lacks_place = number < MOST_SIZED and not any(has_place_ahead(cluster, pod) for pod in pods)
        return ViewedJob(
            kind=key.kind,
            name=key.name,
            position=place.position,
            expected_start=place.expected_start,
            reserved_nodes=place.reserved_nodes[:SHOWN_NODES],
            is_beyond_forecast=found.forecast.is_cut and not place.expected_start,
            not_before=tried_until.get(key, ""),
            above_quota=above_quota_text(cluster, pods[0]) if lacks_place else "",
        )

    for namespace, keys in grouped_by(in_order, lambda key: key.namespace).items():
        jobs = starmap(viewed, enumerate(keys[:MOST_JOBS]))
        unlisted = {queues[key]: places[key].position for key in reversed(keys[MOST_JOBS:])}
        lines[namespace] = NamespaceLine(tuple(jobs), {queues[key]: lengths[queues[key]] for key in keys}, unlisted)
    return lines


def gpu_resources(cluster: Cluster) -> tuple[str, ...]:
    """Return the extended resources that count as GPUs only by the DeviceClass that serves them."""
    gpu, classes = cluster.charges.gpu, cluster.classes
    own = (one for name, one in classes.classes.items() if gpu.lists_class(name))
    names = {name for one in own if (name := one.spec.extended_resource_name) and classes.serving(name) is one}
    return tuple(sorted(name for name in names if not counts_for(gpu, name)))


def is_line_outdated(shown: NamespaceLine, line: NamespaceLine, now: float, *, has_changed: bool) -> bool:
    """Whether a line is worth a write. Unless the cluster `has_changed`, a start that is still ahead may move."""
    if (shown.lengths, shown.unlisted, len(shown.jobs)) != (line.lengths, line.unlisted, len(line.jobs)):
        return True

    def differs(old: ViewedJob, new: ViewedJob) -> bool:
        if old.not_before and new.not_before:
            # It stays true while the forecast reaches further, until it has passed.
            shown_end, end = (max(seconds_of(one.not_before), now) for one in (old, new))
            is_true = abs(end - shown_end) <= LEAST_SHIFT or now < shown_end < end
            new = replace(new, not_before=old.not_before) if is_true or not has_changed else new
        if not (old.expected_start and new.expected_start) or old != replace(new, expected_start=old.expected_start):
            return old != new
        before, start = seconds_of(old.expected_start), seconds_of(new.expected_start)
        # A start that has passed reads as "now", and stays right while the job is about to start.
        return (has_changed or before < now) and abs(max(start, now) - max(before, now)) > LEAST_SHIFT

    return any(map(differs, shown.jobs, line.jobs, strict=False))


def viewed_queue(cluster: Cluster, name: str) -> ViewedQueue:
    """Return the state of a queue without its line; only the name of one that has no quota to show."""
    tree = cluster.queues
    if not tree:
        return ViewedQueue(name=NO_QUEUE)
    if name not in tree.attached and name != GUEST_QUEUE:
        return ViewedQueue(name=name)
    table = cluster.shares.current()
    cluster.charges.settle_protection()
    gpus = _viewed_resource(table, name, GPU)
    return ViewedQueue(
        name=name,
        quota=gpus.quota,
        limit=gpus.limit,
        fair_share=gpus.fair_share,
        allocated=gpus.allocated,
        device_resources=tuple(_viewed_resource(table, name, one) for one in _bounded_devices(table, name)),
        borrowing=next(_borrowing(table, name), ""),
        replicas_borrow=cluster.charges.protection.has_borrowing_replicas(name),
        reclaim_min_runtime=int(tree.shortest_reclaim_min_runtime(name)),
        preempt_min_runtime=int(tree.min_runtime(name, name)),
        max_idle_time=int(tree.idle_times.get(name, (0,))[0]),
    )


def _viewed_resource(table: ShareTable, queue: str, name: str) -> ViewedResource:
    return ViewedResource(
        name=name,
        quota=figure(name, table.deserved(queue).get(name, 0)),
        limit=figure(name, table.tree.terms(queue).allowance(name).limit),
        fair_share=figure(name, table.fair_share(queue).get(name, 0)),
        allocated=figure(name, table.charges.charged(queue).get(name, 0)),
    )


def _bounded_devices(table: ShareTable, queue: str) -> list[str]:
    """Return the models and other device resources of which the queue has a quota, be it 0, or a limit."""
    terms, quotas = table.tree.terms(queue), table.deserved(queue)
    devices = sorted(quotas.keys() - BUILT_IN_RESOURCES)
    return [name for name in devices if min(quotas[name], terms.allowance(name).limit) < INFINITE]


def _borrowing(table: ShareTable, queue: str) -> Iterator[str]:
    """Yield what the queue holds above its quota, and what its ancestors do whose children's quotas do not fit."""
    for name in table.tree.path(queue):
        quotas = table.deserved(name)
        for resource, held in sorted(table.charges.staying(name).items(), key=lambda one: one[0] != GPU):
            if held <= (quota := quotas.get(resource, held)):
                continue
            below = (table.deserved(one).get(resource, 0) for one in table.tree.children(name))
            if name == queue or sum(below) > quota:
                amounts = figure(resource, held), resource, figure(resource, quota)
                yield "queue {} holds {} {} with a quota of {}".format(name, *amounts)
