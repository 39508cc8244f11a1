"""Volcano's Queues as drafts. Source: `scheduling.volcano.sh/v1beta1`, and Volcano's page on queue resources."""

from collections.abc import Iterator, Mapping, Sequence
from math import inf

from dra_cli.commands.import_queues.drafts import USUAL_PRIORITY, ImportLosses, QueueDraft, with_ancestors
from dra_cli.commands.import_queues.gpu_kinds import kind_entry, kinds_apart
from dra_scheduling.model.base import ClusterScopedObject, Value
from dra_scheduling.model.crds.queues import HOLD, NO_LIMIT, DeviceQuota
from dra_scheduling.queues.amounts import GPU
from kube_cel.quantity import NANO_PER_UNIT, Quantity

_CLOSED = ("Closed", "Closing")
_ROOT = "root"
"""Volcano's own queue for the whole cluster."""


class _Guarantee(Value, frozen=True):
    resource: dict[str, Quantity] = {}  # noqa: RUF012  msgspec copies it


class _Spec(Value, frozen=True):
    parent: str = ""
    weight: int = 1
    priority: int = 0
    deserved: dict[str, Quantity] = {}  # noqa: RUF012  msgspec copies it
    capability: dict[str, Quantity] = {}  # noqa: RUF012  msgspec copies it
    guarantee: _Guarantee = _Guarantee()
    reclaimable: bool = True
    dequeue_strategy: str = ""
    affinity: object = None
    extend_clusters: object = None


class _Status(Value, frozen=True):
    state: str = ""


class VolcanoQueue(ClusterScopedObject, frozen=True):
    """A Queue of Volcano."""

    spec: _Spec = _Spec()
    status: _Status = _Status()


def volcano_drafts(queues: Sequence[VolcanoQueue], losses: ImportLosses) -> list[QueueDraft]:
    """Return a draft for each Queue but the root. Raises `UnusableInputError`."""
    drafts = {one.name: _draft(one, losses) for one in queues if one.name != _ROOT}
    for draft in drafts.values():
        if draft.parent and draft.parent not in drafts:
            losses.add(draft.subject, f"its parent {draft.parent} is not in the input, so it is a top queue")
            draft.parent = ""
    if any(one.name == _ROOT and one.spec.capability for one in queues):
        losses.add(f"Queue {_ROOT}", "capability is lost: here the top queues share the whole cluster")
    tree = with_ancestors(drafts)
    specs = {one.name: one.spec for one in queues if one.name in drafts}
    amounts = {name: (one.guarantee.resource | one.deserved, one.capability) for name, one in specs.items()}
    named = {(drafts[name].subject, kind) for name, both in amounts.items() for some in both for kind in some}
    kinds = kinds_apart(
        {kind for subject, kind in named if losses.resource(subject, kind) == GPU}, drafts.values(), losses
    )
    for name, (quotas, limits) in amounts.items() if kinds else ():
        drafts[name].quota |= {kind: quotas[kind].nano if kind in quotas else 0 for kind in kinds}
        drafts[name].limit |= {kind: limits[kind].nano for kind in kinds if kind in limits}
        if not limits.keys() >= set(kinds):
            # Volcano does not restrict a resource that the capability leaves out.
            drafts[name].limit.pop(GPU, None)
    below: dict[str, dict[str, float]] = {name: {} for name in ("", *drafts)}
    for draft, _ in reversed(tree):
        for resource in {*draft.quota, *below[draft.name]}:
            amount = max(draft.quota.get(resource, 0), below[draft.name].get(resource, 0))
            draft.quota[resource] = amount = min(amount, draft.limit.get(resource, inf))
            below[draft.parent][resource] = below[draft.parent].get(resource, 0) + amount
    for draft in drafts.values():
        draft.models += [_entry(draft, kind) for kind in kinds]
    return [draft for draft, _ in tree]


def _entry(draft: QueueDraft, kind: str) -> DeviceQuota:
    """Take the amounts of one kind of GPUs out of the draft, and return them as an entry."""
    quota, limit = draft.quota.pop(kind), draft.limit.pop(kind, inf)
    return kind_entry(kind, quota / NANO_PER_UNIT, NO_LIMIT if limit == inf else limit / NANO_PER_UNIT, draft.weight)


def _draft(queue: VolcanoQueue, losses: ImportLosses) -> QueueDraft:
    spec, subject = queue.spec, f"Queue {queue.name}"

    def ours(amounts: Mapping[str, Quantity]) -> dict[str, float]:
        sums: dict[str, float] = {}
        for name, amount in amounts.items():
            if resource := losses.resource(subject, name):
                sums[resource] = sums.get(resource, 0) + losses.in_our_units(name, amount.nano)
        return sums

    for loss in _losses(queue):
        losses.add(subject, loss)
    return QueueDraft(
        name=queue.name,
        subject=subject,
        parent="" if spec.parent == _ROOT else spec.parent,
        priority=USUAL_PRIORITY + spec.priority,
        weight=spec.weight,
        quota=ours(spec.guarantee.resource | spec.deserved),
        limit=ours(spec.capability),
        stop_policy=HOLD if queue.status.state in _CLOSED else "",
    )


def _losses(queue: VolcanoQueue) -> Iterator[str]:
    spec = queue.spec
    found = {
        "guarantee changes: here idle quota is always lent, and reclaimed when it is needed": spec.guarantee.resource,
        "reclaimable false is lost: here what a Queue borrows can always be reclaimed": not spec.reclaimable,
        "dequeueStrategy fifo is lost: here a job that does not fit blocks no other": spec.dequeue_strategy == "fifo",
        "affinity is lost: here a Queue does not choose nodes": spec.affinity,
        "extendClusters is lost: here a Queue is of one cluster": spec.extend_clusters,
        "it is closed: here new jobs are not refused, but wait by the stopPolicy Hold": queue.status.state in _CLOSED,
        "the annotation volcano.sh/hierarchy is not read here": "volcano.sh/hierarchy" in queue.metadata.annotations,
    }
    return (loss for loss, applies in found.items() if applies)
