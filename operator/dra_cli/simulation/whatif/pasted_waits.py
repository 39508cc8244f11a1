"""Why the pods of a manifest still wait when its simulation is over, in the words of `dra explain`."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_cli.reports.explain.explain_pod import explain_briefly, most_telling
from dra_cli.reports.explain.job_reports import MOST_SEARCHED_OBJECTS
from dra_cli.reports.explain.job_trial import PAGE_EFFORT
from dra_cli.reports.explain.position_rows import position_row
from dra_cli.reports.explain.shared_cache import ExplainCache
from dra_cli.reports.explain.wait_summary import WaitSummary, wait_summary
from dra_cli.reports.simulation_result import Simulation
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings

MOST_EXPLAINED = 5
EFFORT = 4 * PAGE_EFFORT
"""A what-if holds up no page, so it may try more remedies."""


def wait_summaries(found: Simulation, pods: Sequence[Pod], eviction: EvictionSettings) -> dict[ObjectKey, WaitSummary]:
    """Return, by pod, the summary of its workload. As on a job's page, nothing is searched in a large cluster."""
    cluster, left = found.cluster, {one.pod.key for one in found.pending}
    workloads: dict[object, list[Pod]] = {}
    for pod in (cluster.pod(one.key) for one in pods if one.key in left):
        if pod is not None and cluster.is_pending(pod):
            member, owner = cluster.jobs.membership(pod), pod.metadata.controller
            workloads.setdefault(member.job if member else owner.uid if owner else pod.key, []).append(pod)
    kept, now = ExplainCache(cluster), time_of(max(cluster.reservations.now, found.start))
    is_small = len(cluster.placements.pods) + len(cluster.nodes) <= MOST_SEARCHED_OBJECTS
    summaries: dict[ObjectKey, WaitSummary] = {}
    for members in list(workloads.values())[:MOST_EXPLAINED]:
        lead = most_telling(kept, members)
        # The loop has searched for victims, and found none.
        explanation = explain_briefly(kept, lead, now, None)
        explanation = replace(explanation, line=position_row(cluster, lead, now)) if is_small else explanation
        summary = wait_summary(kept, explanation, now, eviction, siblings=members, effort=EFFORT * is_small)
        summaries |= dict.fromkeys((one.key for one in members), summary)
    return summaries
