"""Why the pods of a manifest still wait when its simulation is over, in the words of `dra explain`."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_reports.explain.explain_pod import explain_briefly, most_telling
from dra_reports.explain.job_reports import MOST_SEARCHED_OBJECTS
from dra_reports.explain.job_trial import PAGE_EFFORT
from dra_reports.explain.position_rows import position_row
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.by_trials import wait_summary
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.simulation_result import Simulation
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings

MOST_EXPLAINED_WORKLOADS = 5
EFFORT = 4 * PAGE_EFFORT
"""How hard remedies are searched for. It is more than on a job's page, since this process delays no other page."""


def wait_summaries(
    simulation: Simulation, pods: Sequence[Pod], eviction: EvictionSettings
) -> dict[ObjectKey, WaitSummary]:
    """Return for each pending pod why its workload waits. In a large cluster, no remedy or place in line is sought."""
    cluster, pending = simulation.cluster, {condition.pod.key for condition in simulation.pending}
    workloads: dict[object, list[Pod]] = {}
    for pod in (cluster.pod(pasted.key) for pasted in pods if pasted.key in pending):
        if pod is not None and cluster.is_pending(pod):
            member, owner = cluster.jobs.membership(pod), pod.metadata.controller
            workloads.setdefault(member.job if member else owner.uid if owner else pod.key, []).append(pod)
    cache, now = ExplainCache(cluster), time_of(max(cluster.reservations.now, simulation.start))
    is_small = len(cluster.placements.pods) + len(cluster.nodes) <= MOST_SEARCHED_OBJECTS
    summaries: dict[ObjectKey, WaitSummary] = {}
    for members in list(workloads.values())[:MOST_EXPLAINED_WORKLOADS]:
        example = most_telling(cache, members)
        # Without settings for evictions it does not repeat the simulation's search for victims, which found none.
        explanation = explain_briefly(cache, example, now, None)
        explanation = replace(explanation, line=position_row(cluster, example, now)) if is_small else explanation
        summary = wait_summary(cache, explanation, now, eviction, siblings=members, effort=EFFORT * is_small)
        summaries |= dict.fromkeys((pod.key for pod in members), summary)
    return summaries
