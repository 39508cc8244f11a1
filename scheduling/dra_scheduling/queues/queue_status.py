"""The figures of queues at one moment, for their status, for metrics and for the command line."""

from collections.abc import Collection, Iterator, Mapping

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.conditions import Condition, with_condition
from dra_scheduling.model.crds.queues import QueueStatus, ShownGPUs
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, MEMORY, Amounts, figure
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.queues.queue_spec import QueueProblem
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.queues.queue_warnings import model_warnings, queue_warnings, unlisted_warnings
from dra_scheduling.queues.tree_repair import PARENT_PATH
from kube_cel.quantity import NANO_PER_UNIT, Family, Quantity

VALID, ORPHAN, OVER_QUOTA = "Valid", "Orphan", "OverQuota"
SHOWN_PROBLEMS = 3


class QueueFigures(msgspec.Struct, frozen=True, kw_only=True):
    """A copy of what is known about one queue, safe to hand to another thread.

    All amounts have the same resources: the built-in ones, and those that the queue names or asks for.
    """

    name: str
    children: tuple[str, ...]
    deserved: Amounts
    limit: Amounts
    fair_share: Amounts
    allocated: Amounts
    non_preemptible: Amounts
    requested: Amounts
    errors: tuple[QueueProblem, ...]
    warnings: tuple[QueueProblem, ...]
    models: tuple[tuple[str, int], ...] = ()
    """Its quotas of GPU models."""


def figures_of(
    table: ShareTable,
    queue: str,
    classes: Collection[str],
    unlisted: Mapping[str, Collection[str]],
    gaps: Mapping[str, ModelGap] | None = None,
) -> QueueFigures:
    """Return the figures of a queue. `classes` are all DeviceClasses, `unlisted` those that are free, by resource."""
    tree, charges = table.tree, table.charges
    terms, allocated, requested = tree.terms(queue), charges.charged(queue), charges.requested(queue)
    models = [name for name in tree.models.of_gpu if name in tree.models.with_quota]
    resources = [
        name
        for name in table.shares
        if name in BUILT_IN_RESOURCES or name in terms.paths or allocated.get(name) or requested.get(name)
    ]

    def shown(amounts: Amounts) -> Amounts:
        return {name: amounts.get(name, 0) for name in resources}

    return QueueFigures(
        name=queue,
        children=tuple(sorted(tree.children(queue))),
        deserved=shown({**table.deserved(queue), **dict.fromkeys(tree.models.only_limited, INFINITE)}),
        limit={name: terms.allowance(name).limit for name in resources},
        fair_share=shown(table.fair_share(queue)),
        allocated=shown(allocated),
        non_preemptible=shown(charges.non_preemptible(queue)),
        requested=shown(requested),
        errors=tree.errors(queue) or _inherited_errors(tree, queue),
        warnings=(
            *queue_warnings(tree, queue, classes),
            *unlisted_warnings(terms, unlisted),
            *model_warnings(tree, queue, gaps or {}),
        ),
        models=tuple(sorted((name, quota) for name in models if (quota := table.deserved(queue).get(name)))),
    )


def quantities(amounts: Amounts) -> dict[str, Quantity]:
    """Return amounts as the API writes them, with -1 for unlimited."""
    return {
        name: Quantity(amount, Family.BINARY if name == MEMORY else Family.DECIMAL)
        if amount < INFINITE
        else Quantity.from_int(-1)
        for name, amount in amounts.items()
    }


def queue_status(figures: QueueFigures, before: QueueStatus, now: str, gpu_setting: str = "") -> QueueStatus:
    """Return the status that the queue should have. `now` is RFC 3339 text, for conditions that change."""
    conditions = before.conditions
    for condition in _conditions(figures):
        conditions = with_condition(conditions, replace(condition, last_transition_time=now))
    gpus = (_rounded(one.get(GPU, 0)) for one in (figures.fair_share, figures.allocated, figures.requested))
    quota, limit = (_rounded(one.get(GPU, 0)) for one in (figures.deserved, figures.limit))
    models = ",".join(f"{name}={_rounded(amount)}" for name, amount in figures.models)
    return QueueStatus(
        child_queues=figures.children,
        allocated=quantities(figures.allocated),
        allocated_non_preemptible=quantities(figures.non_preemptible),
        requested=quantities(figures.requested),
        fair_share=quantities(figures.fair_share),
        conditions=conditions,
        users=before.users,
        within_quota=before.within_quota,
        gpus=replace(ShownGPUs(*gpus), setting=gpu_setting, quota=quota, limit=limit, models=models),
    )


def _rounded(gpus: int) -> str:
    """Return GPUs with two decimals at most, and the smallest share as more than none."""
    hundredth = NANO_PER_UNIT // 100
    return figure(GPU, gpus if gpus >= INFINITE else max((gpus + hundredth // 2) // hundredth, bool(gpus)) * hundredth)


def _inherited_errors(tree: QueueTree, queue: str) -> tuple[QueueProblem, ...]:
    invalid = (name for name in tree.path(queue)[1:] if tree.errors(name))
    return tuple(QueueProblem("ParentInvalid", PARENT_PATH, f"its ancestor {name} is invalid") for name in invalid)


def _conditions(figures: QueueFigures) -> Iterator[Condition]:
    problems = figures.errors or figures.warnings
    message = in_short([str(one) for one in problems], SHOWN_PROBLEMS, "; ")
    is_valid = not (figures.errors or any(one.is_mistake for one in problems))
    yield Condition(VALID, str(is_valid), problems[0].reason if problems else VALID, message)
    lost = next((one for one in figures.errors if one.reason == "ParentNotFound"), None)
    orphan = ("True", lost.reason, lost.message) if lost else ("False", "NoParentMissing", "")
    yield Condition(ORPHAN, *orphan)
    over = [
        f"{figure(name, amount)} {name} allocated with a quota of {figure(name, figures.deserved[name])}"
        for name, amount in figures.allocated.items()
        if amount > figures.deserved[name]
    ]
    yield Condition(OVER_QUOTA, str(bool(over)), OVER_QUOTA if over else "WithinQuota", "; ".join(over))
