"""Finds the moves that a victim of the same plan would undo under quotas by model.

No victim may have the right to take its place back, or evictions could go on for ever. A reclaim is judged by the model
that the reclaimer gets. So a victim can be within its quota on a moved pod's new model, although the job has taken
their queue above its share of `gpu`. It would evict the moved pod, which would in turn reclaim the job's place.

`Protections.pin` stops such a loop only after its first round, and only with the records of the eviction back-off.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.queues.amounts import GPU, NO_AMOUNTS
from dra_scheduling.queues.reclaim_rights import Aftermath
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.eviction_units import FREE, Unit, occupants_of
from dra_scheduling.victims.preemptor import Preemptor

UNDONE = "whose new place another victim would reclaim"


def undone_moves(
    cluster: Cluster,
    job: Preemptor,
    placed: Sequence[Assignment],
    units: Sequence[Unit],
    moves: Mapping[str, Assignment],
) -> list[Unit]:
    """Return the moved units whose new place the replacement of another victim could reclaim.

    A job within its quota has none. Nobody can reclaim its place in turn, and it must not wait for a better plan.
    """
    if not (moves and cluster.queues.models.with_quota):
        return []
    paid = [unit for unit in units if unit.tier != FREE]
    moved = [unit for unit in paid if any(one.uid in moves for one in unit.occupants)]
    back = [unit for unit in paid if unit not in moved and any(map(cluster.jobs.is_replaced, unit.pods))]
    if not back or job.is_within_quota(cluster):
        return []
    charges = cluster.charges
    places = [(unit, moves[pod.uid]) for unit in moved for pod in unit.occupants if pod.uid in moves]
    added = [(unit.job.queue, charges.charge_at(place)) for unit, place in places]
    gone = charges.freed_by([occupant.pod for occupant in occupants_of(paid)])
    after = Aftermath(cluster.shares.current(), gone, [(job.job.queue, charges.demand_at(placed)), *added])

    def could_reclaim(victim: Unit, queue: str, place: Assignment) -> bool:
        size = charges.freed_by(list(victim.pods)).get(victim.job.queue, NO_AMOUNTS).get(GPU, 0)
        if not size or victim.job.queue == queue or victim.job.is_placeholder:
            return False
        pods = (replace(pod, spec=replace(pod.spec, node_name="")) for pod in victim.pods)
        is_of_use = any(is_usable(cluster, place.node, pod) for pod in pods)
        return is_of_use and after.could_reclaim_gpus(victim.job.queue, size, queue, charges.charge_at(place))

    undone = (unit for unit, place in places if any(could_reclaim(victim, unit.job.queue, place) for victim in back))
    return list(dict.fromkeys(undone))
