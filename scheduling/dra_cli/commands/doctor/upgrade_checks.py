"""The Queues and namespaces whose meaning an upgrade to this release changes, as `docs/operate/upgrading.md` tells."""

import re
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.job_checks import live_state
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.published_settings import published_in
from dra_cli.terminal.output import some_of
from dra_operator.settings import Role
from dra_scheduling import __version__
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.device_usage import REMAINDER_SINCE, DeviceUsage
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue, QueueResource, is_omitted
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL, Namespace
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE

Release = tuple[int, int]
_TAG = re.compile(r":v?(\d+)\.(\d+)\.\d+[^/]*$")


class Tenancy(NamedTuple):
    """The Queues and jobs as this release reads them, and the Namespaces."""

    state: Cluster
    namespaces: list[Namespace]

    def namespaces_with(self, is_meant: Callable[[Job], bool]) -> set[str]:
        """Return the namespaces that have a waiting or running pod of such a job."""
        jobs, pods = self.state.jobs, self.state.placements.pods.values()
        return {pod.metadata.namespace for pod in pods if not pod.is_finished and is_meant(jobs.job_of(pod))}


class ChangedMeaning(NamedTuple):
    """A change in release `since`. `find` names the objects that it concerns, which stand for `{}` in `effect`."""

    since: Release
    find: Callable[[Tenancy], Iterable[str]]
    effect: str
    way_back: str


def _without_quota(found: Tenancy) -> Iterable[str]:
    tree = found.state.queues
    is_unwritten = (
        DEFAULT_QUEUE not in tree.objects or tree.stated_terms(DEFAULT_QUEUE).allowance(GPU).quota >= INFINITE
    )
    if not (tree.objects and found.state.jobs.remainder.is_on):
        return ()
    return found.namespaces_with(lambda job: job.is_guest or (is_unwritten and job.charged_queue == DEFAULT_QUEUE))


def _with_placeholders(found: Tenancy) -> Iterable[str]:
    return found.namespaces_with(lambda job: job.is_placeholder)


def _without_limit(found: Tenancy) -> Iterator[str]:
    tree = found.state.queues
    for name, queue in tree.objects.items():
        if (own := queue.spec.resources) is not None:
            written = {one: getattr(own, one) for one in BUILT_IN_RESOURCES} | {GPU: own.gpu or QueueResource()}
            omitted = (one for one, terms in written.items() if terms is not None and is_omitted(terms.limit))
            yield from _named(name, [one for one in omitted if tree.stated_terms(name).allowance(one).limit])


def _without_weight(found: Tenancy) -> Iterator[str]:
    for name in found.state.queues.objects:
        terms = found.state.queues.stated_terms(name)
        allowances = {one: terms.allowance(one) for one in terms.unweighted}
        yield from _named(name, [one for one, (quota, limit, weight) in allowances.items() if weight and quota < limit])


def _named(queue: str, resources: list[str]) -> list[str]:
    return [f"{queue} ({', '.join(resources)})"] if resources else []


def _with_queue(found: Tenancy) -> Iterator[str]:
    for one in (one for one in found.namespaces if one.queue not in {"", DEFAULT_QUEUE}):
        missing = "" if one.queue in found.state.queues.objects else ", which is missing"
        yield f"{one.metadata.name} (queue {one.queue}{missing})"


def _paused(found: Tenancy) -> Iterable[str]:
    return (name for name, one in found.state.queues.objects.items() if one.spec.stop_policy == "Hold")


def _sparing_moves(found: Tenancy) -> Iterable[str]:
    return (name for name, one in found.state.queues.objects.items() if one.spec.consolidation_min_runtime)


CHANGES = (
    ChangedMeaning(
        (0, 20),
        _without_quota,
        "in namespace {}, new pods without a quota of their own have only what the quotas leave, and borrow the rest",
        "give them a queue with a quota, or set DRA_QUOTA_REMAINDER=false",
    ),
    ChangedMeaning(
        (0, 20),
        _with_placeholders,
        "in namespace {}, pods of negative priority are placeholders, which no quota protects",
        "give them a priority of 0, or make them non-preemptible",
    ),
    ChangedMeaning(
        (0, 21), _without_limit, "the omitted limit of Queue {} is no limit instead of 0", "write `limit: 0`"
    ),
    ChangedMeaning(
        (0, 21),
        _without_weight,
        "the omitted weight of Queue {} is 1 instead of 0, so it can reclaim what others borrow",
        "write `overQuotaWeight: 0`",
    ),
    ChangedMeaning(
        (0, 21),
        _with_queue,
        f"in namespace {{}}, the label {NAMESPACE_QUEUE_LABEL} is the queue of waiting and new pods that name none",
        f"name {DEFAULT_QUEUE} in the label of those pods",
    ),
    ChangedMeaning(
        (0, 22), _paused, "the stopPolicy Hold of Queue {} also stops a rollout to larger pods", "resume it"
    ),
    ChangedMeaning((0, 23), _sparing_moves, "the consolidationMinRuntime of Queue {} applies", "remove it"),
)


async def check_upgrade(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the changes that concern objects of the cluster; nothing unless an upgrade is ahead."""
    if installation.is_expected or installation.unreadable:
        return []
    release = _tagged_release(installation)
    least = release or _least_release(cluster, installation)
    if least is None or least >= tuple(map(int, __version__.split(".")[:2])):
        return []
    found: list[Diagnosis] = []
    for change in (one for one in CHANGES if one.since > least):
        if names := tuple(sorted(change.find(cluster.derived(_tenancy, installation)))):
            when = "after the upgrade" if release else "if you upgrade from before {}.{}.0".format(*change.since)
            message = f"{when}, {change.effect.format(some_of(names))}"
            found.append(Diagnosis(Health.WARNING, message, f"unless you want that, {change.way_back}", names))
    origin = "{}.{}".format(*release) if release else "an unknown release"
    message = f"an upgrade from {origin} to {__version__} also changes defaults that no Queue or namespace shows"
    return [*found, Diagnosis(Health.NOTE, message, "read docs/operate/upgrading.md, down to your release")]


def _tagged_release(installation: Installation) -> Release | None:
    """Return the oldest release among the tags of the schedulers' images, None unless all name one."""
    tags = [_TAG.search(one.image.partition("@")[0]) for one in installation.of_role(Role.SCHEDULER)]
    return min(((int(one[1]), int(one[2])) for one in tags if one), default=None) if all(tags) else None


def _least_release(cluster: ExaminedCluster, installation: Installation) -> Release | None:
    """Return the oldest release that can have written what is there; None without any sign of a scheduler."""
    records = cluster.objects(DeviceUsage)
    if published_in(records):
        return 0, 29
    shown = [one.status.gpus for one in cluster.objects(Queue) if isinstance(one, Queue) and one.status.gpus]
    if any(one.quota for one in shown):
        return 0, 21
    if any(REMAINDER_SINCE in one.metadata.annotations for one in records):
        return 0, 20
    return (0, 0) if shown or records or installation.of_role(Role.SCHEDULER) else None


def _tenancy(cluster: ExaminedCluster, installation: Installation) -> Tenancy:
    settings = installation.settings_of(Role.SCHEDULER)
    state = cluster.derived(live_state, settings.scheduler_name)
    state.use_remainder(is_on=settings.quota_remainder)
    return Tenancy(state, [one for one in cluster.objects(Namespace) if isinstance(one, Namespace)])
