"""Which waiting jobs are asked after each change, and which only at their line's next turn.

In a full cluster every start and end changes some fair share and some possible victim, nearly always to no avail. A
search for each waiting job after each of these would fill the loop. So a job that only borrows, and is guaranteed
nothing, is *put off*. A job within its quota never is, and neither is any job when room comes free.
"""

from math import ceil

from dra_scheduling.charges.quota_position import own_placeholders, position_of_demand
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.waiting_sets import WaitingLine, WaitingSet, phase_of


def next_turn(name: str, now: float, pause: int) -> float:
    """Return when a line or set has its next turn. Each has its own second of the pause, so that no call has all."""
    second = int(phase_of(name) * pause)
    return float(second + pause * ceil((now - second) / pause))


def urgent_sets(cluster: Cluster, line: WaitingLine) -> dict[WaitingSet, None]:
    """Return the line's sets that are never put off. They are judged anew only if their queue or the cards change."""
    job = cluster.jobs.job_of(pod := line.any_pod)
    is_borrower = cluster.queues and not (job.manager or cluster.jobs.serves(pod))
    if not (is_borrower and cluster.charges.is_preemptible(pod, job)):
        return line.sets
    table, leaf = cluster.shares.current(), cluster.queues.leaf(job.queue)
    used, spare = table.charges.staying(leaf), own_placeholders(cluster.charges, job.queue, job.priority)
    # The cards decide which models a job can reach, and so by which quotas it is judged.
    cards = cluster.charges.cards() if table.tree.models.with_quota else None
    revisions = table.tree.revision, cards, cards and cards.revision
    if line.judged_by != (basis := (used, spare, table.deserved(leaf), table.contended, revisions)):
        line.judged_by, line.urgent, line.unjudged = (dict(used), *basis[1:]), {}, dict(line.sets)
    for equal in line.unjudged:
        own = cluster.jobs.job_of(pod := equal.first[0].pod)
        if position_of_demand(table, job.queue, cluster.reservations.demand_of(own, pod), spare).is_within_quota:
            line.urgent[equal] = None
    line.unjudged = {}
    return line.urgent
