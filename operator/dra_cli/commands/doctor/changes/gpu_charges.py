"""Changes in what is charged to a Queue, and in what keeps the GPUs that it borrows."""

from collections.abc import Iterator

from dra_cli.commands.doctor.changes.outlook import ChangedMeaning, Outlook
from dra_reports.text.blocks import some_of
from dra_scheduling.charges.gpu_setting import AS_WHOLE, FORMER_GPU_TEXT, with_partitions
from dra_scheduling.charges.quota_position import position_of_demand
from dra_scheduling.cluster.changed_charges import changed_charges
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets, is_guarded
from dra_scheduling.jobs.remedies import has_uncounted_fraction
from dra_scheduling.settings.table import DEFAULT_SCHEDULING, KueueFractions
from dra_scheduling.victims.settings import BudgetPolicy

SINCE = (0, 32)


def recounts(found: Outlook) -> Iterator[ChangedMeaning]:
    """Yield the changes in what counts as a GPU, each with the `DRA_GPU` that undoes it."""
    own = "" if found.chosen.gpu == DEFAULT_SCHEDULING.gpu else found.chosen.gpu
    setting = own if found.present is None else found.present.gpu
    changed = changed_charges(found.state, setting)
    as_before = f"set DRA_GPU={with_partitions(setting or FORMER_GPU_TEXT, AS_WHOLE)}"
    yield ChangedMeaning(
        SINCE,
        lambda _: changed.in_slices,
        "a MIG partition counts as its part of a card, so the quota and limit of Queue {} admit up to 7 times as many",
        f"write them in cards, or {as_before}",
    )
    yield ChangedMeaning(
        SINCE,
        lambda _: changed.newly_charged,
        f"{some_of(changed.accelerators)} counts as gpu, also against the quota and limit of Queue {{}}",
        f"raise those, give each model its own under deviceResources, or {as_before}",
    )


def _with_uncounted_fractions(found: Outlook) -> set[str]:
    was_refused = found.present is not None and found.present.kueue_fractions is KueueFractions.REFUSE
    if was_refused or found.chosen.kueue_fractions is not KueueFractions.REFUSE:
        return set()
    return {pod.metadata.namespace for pod in found.own_pods() if has_uncounted_fraction(found.state.jobs, pod)}


def _budgets_of_borrowers(found: Outlook) -> Iterator[str]:
    was_violated = found.present is not None and found.present.budgets is BudgetPolicy.BEST_EFFORT
    if was_violated or found.chosen.budgets is not DEFAULT_SCHEDULING.budgets:
        return
    state = found.state
    budgets = PodBudgets(state.budgets)
    for pod in (one for one in found.own_pods() if is_guarded(one) and budgets.of(one)):
        queue, held = state.jobs.job_of(pod).charged_queue, state.charges.held_by([pod])
        is_borrowing = not position_of_demand(state.shares.current(), queue, held, held).is_within_quota
        if is_borrowing and not state.charges.why_protected(pod):
            yield from (f"{one.key} (queue {queue})" for one in budgets.of(pod))


CHARGE_CHANGES = (
    ChangedMeaning(
        SINCE,
        _with_uncounted_fractions,
        "in namespace {}, new pods under Kueue wait if they ask for a fraction by an annotation, which it cannot count",
        "ask by a ResourceClaimTemplate with capacity.requests, or set DRA_KUEUE_FRACTIONS=warn",
    ),
    ChangedMeaning(
        SINCE,
        _budgets_of_borrowers,
        "PodDisruptionBudget {} no longer keeps borrowed GPUs from a new job within its quota",
        "raise the queue's quota, or set DRA_BUDGETS=respect",
    ),
)
