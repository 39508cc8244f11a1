"""The plan for new nodes, for the pods that no node took and that the provisioner has gathered since its last plan."""

from collections.abc import Generator, Iterator, Sequence
from functools import partial
from typing import cast

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.attempts.job_attempts import JobAttempts
from dra_scheduling.cycle.attempts.reporting import Reporting
from dra_scheduling.cycle.background.plan_search import find_plan
from dra_scheduling.cycle.background.searches import PLAN, TooLongError
from dra_scheduling.cycle.decisions import Decisions, PodCondition, decided
from dra_scheduling.cycle.holds.lent_holds import lent_by_trial
from dra_scheduling.cycle.nodes.batch_window import is_for_nodes
from dra_scheduling.cycle.nodes.provisioner import FindPlan, Provisioner
from dra_scheduling.cycle.pending.job_order import in_job_order
from dra_scheduling.cycle.pending.queue_state import EntryState
from dra_scheduling.cycle.reporter import Phase
from dra_scheduling.cycle.search_policy import foreground_deadline
from dra_scheduling.provisioning import plan_in_steps
from dra_scheduling.state.assignments import Outcome, Refused


def plan_nodes(
    attempts: JobAttempts, reporting: Reporting, provisioner: Provisioner, now: float
) -> Generator[int, None, Decisions]:
    """Yield the search steps of one plan, and return its decisions."""
    cluster, queue, searches = attempts.cluster, attempts.pods.queue, attempts.background.searches
    found: dict[str, Outcome] = {}
    if searches.has_plan:
        # The plan was made in the background. Its pods have had no attempt since, so their refusals stand.
        known = {one.pod.metadata.uid: one for one in provisioner.take_these(searches.by_key[PLAN].uids)}
        for pod in queue.pop_these(known):
            found[pod.metadata.uid] = replace(known[pod.metadata.uid], pod=pod)
    else:
        yield from _last_attempts(attempts, reporting, provisioner, found, now)
    find = cast("FindPlan", plan_in_steps)
    if searches.patience is not None:
        find = partial(find_plan, searches, foreground_deadline(attempts.background.deadlines, searches.patience))
    if attempts.nodes_and_victims is not None:
        attempts.nodes_and_victims.postpone(now)
    left = [one for one in found.values() if isinstance(one, Refused) and is_for_nodes(cluster, one)]
    planned = {one.pod.metadata.uid for one in left}
    others = decided(*reporting.report([one for uid, one in found.items() if uid not in planned], now))
    try:
        with attempts.reporter.timed(Phase.PLAN), lent_by_trial(cluster, [one.pod for one in left]):
            plan = yield from provisioner.plan(left, now, find)
    except TooLongError:
        # The plan goes on in the background, and a later call takes it over.
        _gather_again(attempts, provisioner, left, now)
        return reporting.completed(others)
    answered = {condition.pod.metadata.uid for condition in _conditions_of(plan)}
    _gather_again(attempts, provisioner, [one for one in left if one.pod.metadata.uid not in answered], now)
    _settle_plan(attempts, reporting, provisioner, plan, now)
    conditions = (*others.conditions, *plan.conditions)
    return reporting.completed(replace(plan, bind_groups=others.bind_groups, conditions=conditions))


def _last_attempts(
    attempts: JobAttempts, reporting: Reporting, provisioner: Provisioner, found: dict[str, Outcome], now: float
) -> Iterator[int]:
    """Yield the steps of trying the gathered pods once more. Once that takes long, their last refusals stand.

    Room may have come free while the pods were gathered. Without this, nodes would be launched for pods that fit.
    """
    queue, patience = attempts.pods.queue, attempts.background.searches.patience
    known = {} if patience is None else provisioner.gathered
    is_long = foreground_deadline(attempts.background.deadlines, patience)
    for pod in in_job_order(attempts.cluster, queue.pop_these(provisioner.take(now)), found):
        uid = pod.metadata.uid
        if uid in reporting.refused:
            found.setdefault(uid, reporting.refused[uid])
        elif uid not in found and not (uid in known and is_long()):
            yield attempts.attempt(pod, found, now, may_defer=uid not in known).steps
        if uid not in found and uid in known and queue.state_of(uid) is EntryState.TAKEN:
            found[uid] = replace(known[uid], pod=pod)


def _conditions_of(plan: Decisions) -> tuple[PodCondition, ...]:
    return *plan.conditions, *(one for order in plan.node_claims for one in order.nominated)


def _gather_again(attempts: JobAttempts, provisioner: Provisioner, refusals: Sequence[Refused], now: float) -> None:
    """Leave these pods to a later plan."""
    provisioner.gather_again(refusals, now)
    for refused in refusals:
        attempts.pods.settle(refused, now)


def _settle_plan(
    attempts: JobAttempts, reporting: Reporting, provisioner: Provisioner, plan: Decisions, now: float
) -> None:
    """Put the pods of a finished plan back into the queue, and wake those that may do better now."""
    queue, searches, preemption = attempts.pods.queue, attempts.background.searches, attempts.preemption
    missed = searches.by_key[PLAN].missed if searches.is_planning else ClusterEvent.NOTHING
    searches.end(PLAN)
    for condition in _conditions_of(plan):
        reporting.settle(condition, now)
        if (
            isinstance(condition, Refused)
            and preemption.may_help(condition)
            and not provisioner.awaits_room(condition.pod)
        ):
            # The pod has put off its victims for a node, and gets none. No event would tell it to search now.
            preemption.promises.retries[condition.pod.metadata.uid] = now
    # A plan from the background has not seen the changes since its snapshot. Its pods would sleep through them.
    provisioner.outdate(missed)
    queue.wake(missed, now)
    if any(provisioner.planned.only_node(one.pod) for one in plan.conditions):
        queue.wake(ClusterEvent.DOMAINS, now)
