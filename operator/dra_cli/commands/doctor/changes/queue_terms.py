"""Changes in what a Queue's fields and their omission mean, and in which queue a pod is."""

from collections.abc import Iterable, Iterator

from dra_cli.commands.doctor.changes.outlook import ChangedMeaning, Outlook
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import QueueResource, is_omitted
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE


def _without_quota(found: Outlook) -> Iterable[str]:
    tree = found.state.queues
    is_unwritten = (
        DEFAULT_QUEUE not in tree.objects or tree.stated_terms(DEFAULT_QUEUE).allowance(GPU).quota >= INFINITE
    )
    if not (tree.objects and found.state.jobs.remainder.is_on):
        return ()
    return found.namespaces_with(lambda job: job.is_guest or (is_unwritten and job.charged_queue == DEFAULT_QUEUE))


def _with_placeholders(found: Outlook) -> Iterable[str]:
    return found.namespaces_with(lambda job: job.is_placeholder)


def _without_limit(found: Outlook) -> Iterator[str]:
    tree = found.state.queues
    for name, queue in tree.objects.items():
        if (own := queue.spec.resources) is not None:
            written = {one: getattr(own, one) for one in BUILT_IN_RESOURCES} | {GPU: own.gpu or QueueResource()}
            omitted = (one for one, terms in written.items() if terms is not None and is_omitted(terms.limit))
            yield from _named(name, [one for one in omitted if tree.stated_terms(name).allowance(one).limit])


def _without_weight(found: Outlook) -> Iterator[str]:
    for name in found.state.queues.objects:
        terms = found.state.queues.stated_terms(name)
        allowances = {one: terms.allowance(one) for one in terms.unweighted}
        yield from _named(name, [one for one, (quota, limit, weight) in allowances.items() if weight and quota < limit])


def _named(queue: str, resources: list[str]) -> list[str]:
    return [f"{queue} ({', '.join(resources)})"] if resources else []


def _with_queue(found: Outlook) -> Iterator[str]:
    for one in (one for one in found.namespaces.values() if one.queue not in {"", DEFAULT_QUEUE}):
        missing = "" if one.queue in found.state.queues.objects else ", which is missing"
        yield f"{one.metadata.name} (queue {one.queue}{missing})"


def _paused(found: Outlook) -> Iterable[str]:
    return (name for name, one in found.state.queues.objects.items() if one.spec.stop_policy == "Hold")


def _sparing_moves(found: Outlook) -> Iterable[str]:
    return (name for name, one in found.state.queues.objects.items() if one.spec.consolidation_min_runtime)


QUEUE_CHANGES = (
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
        f"name {DEFAULT_QUEUE} in the label of those pods, and list it in tenants.sharedQueues",
    ),
    ChangedMeaning(
        (0, 22), _paused, "the stopPolicy Hold of Queue {} also stops a rollout to larger pods", "resume it"
    ),
    ChangedMeaning((0, 23), _sparing_moves, "the consolidationMinRuntime of Queue {} applies", "remove it"),
)
