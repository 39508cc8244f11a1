"""The search for one plan: a short one in the loop, a long one by way of the background.

If the copy fails, takes more than a minute, or twice returns an outdated result, the loop plans by itself: for
`MOST_PLANNED_IN_LOOP` pods at a time, with their whole gangs.
"""

from collections.abc import Generator, Sequence
from contextlib import closing
from functools import partial
from typing import cast

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import IsLate
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.background.plan_checks import checked_plan, plan_basis
from dra_scheduling.cycle.background.search_results import BackgroundResult
from dra_scheduling.cycle.background.searches import PLAN, BackgroundSearches, TooLongError
from dra_scheduling.cycle.search_policy import MOST_PLANNED_IN_LOOP
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions, ProvisioningResult, planner
from dra_scheduling.provisioning.gangs.waiting import gangs_of
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight

PlanSteps = Generator[int, None, ProvisioningResult]


def find_plan(
    searches: BackgroundSearches, is_long: IsLate, cluster: Cluster, pods: Sequence[Pod], options: PlanOptions
) -> PlanSteps:
    """Return what is still valid of the plan from the background, else a new one. Either may leave pods out.

    Raises `TooLongError` once it has handed the plan to the background.
    """
    own = searches.by_key.get(PLAN)
    if own is not None and own.finding is not None and (plan := checked_plan(cluster, pods, own.finding)) is not None:
        return plan
    if own is not None and own.is_last:
        return (yield from planner.plan_in_steps(cluster, first_part(cluster, pods, options), options))
    # A plan reads all of these pods before it first looks at the clock.
    read = len(pods) + sum(len(nominees_of(claim)) for claim in in_flight(cluster))
    if read <= MOST_PLANNED_IN_LOOP and (plan := _short_plan(is_long, cluster, pods, options)) is not None:
        return plan
    searches.defer(PLAN, pods, partial(_plan_in_full, cluster, pods, options))
    raise TooLongError


def _short_plan(
    is_long: IsLate, cluster: Cluster, pods: Sequence[Pod], options: PlanOptions
) -> ProvisioningResult | None:
    was_long = False

    def is_late() -> bool:
        nonlocal was_long
        was_long = was_long or is_long()
        return was_long

    short = replace(options, budget=replace(options.budget, is_late=is_late))
    with closing(planner.plan_in_steps(cluster, pods, short)) as steps:
        try:
            while not is_late():
                next(steps)
        except StopIteration as end:
            if not was_long:
                return cast("ProvisioningResult", end.value)
    return None


def first_part(cluster: Cluster, pods: Sequence[Pod], options: PlanOptions) -> list[Pod]:
    """Return the pods that the loop plans by itself: the first, and those that have a node, with their whole gangs."""
    first = (*pods[:MOST_PLANNED_IN_LOOP], *(pod for pod in pods if options.existing.get(pod.metadata.uid)))
    uids, gangs = {pod.metadata.uid for pod in first}, {job.key for job in gangs_of(cluster, first)}
    return [pod for pod in pods if pod.metadata.uid in uids or cluster.jobs.job_of(pod).key in gangs]


def _plan_in_full(cluster: Cluster, pods: Sequence[Pod], options: PlanOptions) -> BackgroundResult:
    plan = planner.plan(cluster, pods, options)
    return BackgroundResult(basis=plan_basis(cluster, pods, plan), plan=plan)
