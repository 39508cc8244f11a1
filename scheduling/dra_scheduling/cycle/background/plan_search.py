"""The search for one plan: a short one in the loop, a long one by way of the background."""

from collections.abc import Generator, Iterable, Sequence
from contextlib import closing
from functools import partial
from typing import cast

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import IsLate
from dra_scheduling.basics.digests import digest_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.background.result_checks import pods_basis
from dra_scheduling.cycle.background.search_results import BackgroundResult
from dra_scheduling.cycle.background.searches import PLAN, BackgroundSearches, TooLongError
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions, ProvisioningResult, planner

PlanSteps = Generator[int, None, ProvisioningResult]


def find_plan(
    searches: BackgroundSearches, is_long: IsLate, cluster: Cluster, pods: Sequence[Pod], options: PlanOptions
) -> PlanSteps:
    """Return the plan that was made in the background if it is still valid, else a new one.

    Raises `TooLongError` once it has handed that to the background.
    """
    own = searches.by_key.get(PLAN)
    if own is not None and own.finding is not None and (plan := _checked(cluster, pods, own.finding)) is not None:
        return plan
    if own is not None and own.is_last:
        return (yield from planner.plan_in_steps(cluster, pods, options))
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
    searches.defer(PLAN, pods, partial(_plan_in_full, cluster, pods, options))
    raise TooLongError


def _plan_in_full(cluster: Cluster, pods: Sequence[Pod], options: PlanOptions) -> BackgroundResult:
    plan = planner.plan(cluster, pods, options)
    return BackgroundResult(basis=_basis(cluster, pods, plan), plan=plan)


def _basis(cluster: Cluster, pods: Iterable[Pod], plan: ProvisioningResult) -> str:
    """Return a digest of the pods, of the NodePools with their limits, and of the hosts that the plan counts on."""
    inventory = cluster.inventory
    pools = {name: (pool.spec, pool.metadata.is_deleting) for name, pool in inventory.pools.items()}
    extended = [inventory.claims.get(one.name) for one in plan.extended]
    hosts = {one.node_claim: one.node_claim in inventory.claims for one in plan.nominations}
    nodes = {one.node: one.node in cluster.nodes for one in plan.nominations}
    # Any NodeClaim that has appeared since counts towards the limits.
    return digest_of((pods_basis(pods), pools, extended, hosts, nodes, plan.created and sorted(inventory.claims)))


def _checked(cluster: Cluster, pods: Sequence[Pod], found: BackgroundResult) -> ProvisioningResult | None:
    """Return the plan with the pods as they are now; None if anything has changed that it rests on."""
    if (plan := found.plan) is None or found.basis != _basis(cluster, pods, plan):
        return None
    by_uid = {pod.metadata.uid: pod for pod in pods}
    return replace(
        plan,
        nominations=tuple(replace(one, pod=by_uid[one.pod.metadata.uid]) for one in plan.nominations),
        refused=tuple(replace(one, pod=by_uid[one.pod.metadata.uid]) for one in plan.refused),
    )
