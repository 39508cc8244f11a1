"""Finds the moves that a victim of the same plan would undo under quotas by model.

No victim may have the right to take its place back, or evictions could go on for ever. A reclaim is judged by the model
that the reclaimer gets. So a victim can be within its quota on a moved pod's new model, although the job has taken
their queue above its share of `gpu`. It would evict the moved pod, which would in turn reclaim the job's place.

`Protections.pin` stops such a loop only after its first round, and only with the records of the eviction back-off.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import plus
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.queues.amounts import GPU, NO_AMOUNTS, Amounts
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
    after = _AfterPlan(cluster)
    after.add(job.job.queue, cluster.charges.demand_at(placed))
    for queue, amounts in cluster.charges.freed_by([one.pod for one in occupants_of(paid)]).items():
        after.add(queue, amounts, -1)
    places = [(unit, moves[one.uid]) for unit in moved for one in unit.occupants if one.uid in moves]
    for unit, place in places:
        after.add(unit.job.queue, cluster.charges.charge_at(place))
    undone = (unit for unit, place in places if any(after.could_reclaim(one, unit.job.queue, place) for one in back))
    return list(dict.fromkeys(undone))


class _AfterPlan:
    """What the queues use once a plan is carried out."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._table = cluster, cluster.shares.current()
        self._changed: dict[str, Amounts] = {}

    def add(self, queue: str, amounts: Amounts, factor: int = 1) -> None:
        tree = self._table.tree
        for name in tree.path(tree.leaf(queue)):
            self._changed[name] = plus(self._used(name), amounts, factor)

    def could_reclaim(self, victim: Unit, queue: str, place: Assignment) -> bool:
        """Whether the victim's replacement has a right to the GPUs of this place, which are charged to the queue."""
        cluster, table, tree = self._cluster, self._table, self._table.tree
        size = cluster.charges.freed_by(list(victim.pods)).get(victim.job.queue, NO_AMOUNTS).get(GPU, 0)
        if not size or victim.job.queue == queue or victim.job.is_placeholder:
            return False
        pods = (replace(pod, spec=replace(pod.spec, node_name="")) for pod in victim.pods)
        if not any(is_usable(cluster, place.node, pod) for pod in pods):
            return False
        own, payer = tree.leaf(victim.job.queue), tree.diverging_ancestors(victim.job.queue, queue)[1]
        judged = tree.models.judged(cluster.charges.charge_at(place))
        return any(
            self._used(own).get(name, 0) + size <= share(own)[name]
            and self._used(payer).get(name, 0) > share(payer)[name]
            for name in (GPU, *tree.models.of_gpu)
            if judged.get(name)
            for share in (table.deserved, table.entitled)
        )

    def _used(self, queue: str) -> Amounts:
        return self._changed[queue] if queue in self._changed else self._table.charges.staying(queue)
