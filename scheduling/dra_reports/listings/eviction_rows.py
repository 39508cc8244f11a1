"""Who is evicted for whom, and why nobody else, as JSON and as tables."""

from collections.abc import Sequence

import msgspec

from dra_reports.text.blocks import Table
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.search.victim_search import Victims

SHOWN = 5


class PodEviction(msgspec.Struct, frozen=True, kw_only=True):
    """A pod is evicted, for a `preemptor` if there is one. `time` is in seconds since 1970."""

    pod: Pod
    reason: str
    time: float
    preemptor: ObjectKey | None = None


class VictimChoice(Value, frozen=True, kw_only=True):
    """The result of one search: the job's `pods` get the `nodes` without the `victims`.

    `spared` counts all other placed pods by why they stay.
    """

    job: str
    pods: tuple[str, ...]
    nodes: tuple[str, ...]
    reason: str
    victims: tuple[str, ...]
    spared: dict[str, int]


def job_title(cluster: Cluster, pod: Pod) -> str:
    """Return kind and name of the pod's job. A group that was made for a workload goes by that."""
    return str(cluster.jobs.name_of(cluster.jobs.job_of(pod).key))


def charged_queue(cluster: Cluster, pod: Pod) -> str:
    """Return the queue that pays for a pod of the cluster, empty if none does."""
    return cluster.jobs.job_of(pod).charged_queue if cluster.queues and cluster.jobs.is_ours(pod) else ""


def choice_of(cluster: Cluster, found: Victims) -> VictimChoice:
    """Return the result of a search in plain values."""
    return VictimChoice(
        job=job_title(cluster, found.assignments[0].pod),
        pods=tuple(sorted(str(one.pod.key) for one in found.assignments if not is_stand_in(one.pod))),
        nodes=tuple(sorted({one.node for one in found.assignments})),
        reason=found.cause,
        victims=tuple(sorted(one.title for one in found.pods if not one.is_leaving)),
        spared=dict(sorted(found.spared.items())),
    )


def choice_text(choice: VictimChoice) -> str:
    """Return in one sentence who has to go."""
    victims = f"{in_short(choice.victims, SHOWN)} ({choice.reason})" if choice.victims else "terminating pods"
    return f"{choice.job} fits on {in_short(choice.nodes, SHOWN)} without {victims}"


def spared_table(choices: Sequence[VictimChoice]) -> Table:
    """Return why the other pods are not evicted. Of several searches for one job, the last counts."""
    last = {one.job: one.spared for one in choices if one.victims}
    rows = ((job, str(count), why) for job, spared in last.items() for why, count in spared.items())
    return Table(headers=("FOR", "PODS THAT STAY", "WHY"), rows=tuple(rows))


def eviction_record(eviction: PodEviction, start: float) -> dict[str, object]:
    """Return an eviction as JSON has it. `start` is that of the simulation, in seconds since 1970."""
    return {
        "pod": str(eviction.pod.key),
        "node": eviction.pod.spec.node_name,
        "reason": eviction.reason,
        "for": str(eviction.preemptor or ""),
        "afterSeconds": int(eviction.time - start),
    }


def evictions_table(evictions: Sequence[PodEviction], start: float) -> Table:
    """Return one row an eviction, in the order of time."""
    records = (eviction_record(one, start) for one in sorted(evictions, key=lambda one: one.time))
    rows = tuple(tuple(map(str, one.values())) for one in records)
    return Table(headers=("EVICTED POD", "NODE", "REASON", "FOR", "AFTER SECONDS"), rows=rows, style="red")
