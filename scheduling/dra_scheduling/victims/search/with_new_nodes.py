"""Plans new nodes for a job that needs victims as well.

Nobody is evicted here. The nodes are launched first, and once they are ready the job searches victims like any other.
So a launch that fails costs nobody's work, and the victims of this file only show that the nodes will be of use.

Beside victims, a gang within its quota counts only on terminating pods that end within five minutes. A wait of over 30
minutes for such a pod counts as running work that a new node can spare.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.model.crds.bindrequests import IDLE, RECLAIM
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions, ProvisioningResult
from dra_scheduling.provisioning.pending_changes import is_slow_to_leave
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planner import Planner
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.actions import ineligible, rights_of
from dra_scheduling.victims.eviction_units import Unit, cost_of, occupants_of, units_of
from dra_scheduling.victims.final_check import ForJob, eviction_refusal
from dra_scheduling.victims.group_claims import freed_group_claims
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.protections import Protections
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.budget_rule import BudgetRule, has_last_resort
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import EvictionSettings

MOST_CANDIDATES = 2_000
ROUNDS = 3
"""So often victims that may not go together are replaced by others."""
SPARING_PLACEMENTS = 2_000
"""What may be spent on doing without single victims."""


class NodesWithVictims:
    """The search for one job. `plans` is how many it has made, `retry_at` when a protection that it met ends."""

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, settings: EvictionSettings, options: PlanOptions, now: float
    ) -> None:
        self._occupants, self._cluster, self._preemptor = occupants, occupants.cluster, preemptor
        self._settings, self._options, self._now = settings, options, now
        self._gone: Sequence[Occupant] = ()
        self.victims: Victims | None = None
        """Those of the last plan."""
        self.plans = 0
        self.retry_at: float | None = None

    def run(self, gone: Sequence[Occupant] = ()) -> ProvisioningResult | None:
        """Return a plan with as many new nodes and as few victims as were found, once some pods are `gone` anyway."""
        self._gone = gone
        if (refused := ineligible(self._preemptor, self._now)) is not None:
            self._retry(refused.retry_at)
            return None
        launched = self._on_new_nodes()
        return self._with_any_victims(launched, may_resort=True) if launched else None

    def instead_of(self, found: Victims) -> ProvisioningResult | None:
        """Return a plan whose new nodes spare running work or a long wait, compared with the victims without any."""
        work = [unit for unit in found.units if self._is_worth_a_node(unit, found)]
        if not work or not (launched := self._on_new_nodes()):
            return None
        # Placeholders and idle jobs go before a node is launched.
        others = [unit for unit in found.units if unit not in work]
        self._gone = occupants_of(others)
        # Of a job that would go as a whole, the surplus may do.
        parts = units_of(self._occupants, [(one, unit.tier) for unit in work if unit.is_gang for one in unit.occupants])
        surplus = [unit for unit in parts if unit.is_surplus and not unit.is_substitute]
        units, result = self._fewest([*surplus, *work]) or (work, None)
        pods = occupants_of(units := [*others, *units])
        if result and result.created and len(pods) < len(found.pods):
            moves = {one.uid: found.moves[one.uid] for one in pods if one.uid in found.moves}
            if not pods or self._is_permitted(replace(found, units=units, pods=pods, moves=moves), result):
                return result
        if found.moves or self._preemptor.is_over_limit:
            return None
        # A gang that is a victim cannot be spared in part. Beside a new node, a smaller job or placeholders may do.
        self._gone = ()
        result, other = self._with_any_victims(launched, may_resort=found.is_last_resort), self.victims
        if not (other and any(self._is_worth_a_node(unit, other) for unit in other.units)):
            return result
        return result if other.cost.major < found.cost.major and other.reason in {found.reason, RECLAIM} else None

    def _is_worth_a_node(self, unit: Unit, found: Victims) -> bool:
        first = unit.occupants[0]
        if unit.tier.state is OccupantState.RUNNING:
            return not (first.attributes.is_placeholder or found.ground_of(first.uid) == IDLE)
        # Any other job would still wait for the slow pod, beside an unused node.
        return is_slow_to_leave(first.pod, self._now) and self._preemptor.is_within_quota(self._cluster)

    def _with_any_victims(self, launched: Sequence[Pod], *, may_resort: bool) -> ProvisioningResult | None:
        self._occupants.refresh(self._now)
        # New nodes raise the fair shares, without which the job might have no right to reclaim.
        with self._cluster.shares.assuming(self._cluster.charges.demand(launched)):
            reclaiming: list[Reclaim] = []
            for rights in rights_of(self._occupants, self._preemptor, self._settings):
                if not (rights.refusal or rights.has_moves) and (found := self._under(rights, is_last_resort=False)):
                    return found
                reclaiming += (rights,) if may_resort and isinstance(rights, Reclaim) else ()
            for rights in reclaiming:
                is_useful = has_last_resort(self._occupants, self._preemptor, self._settings.budgets, rights)
                if is_useful and (found := self._under(rights, is_last_resort=True)):
                    return found
        return None

    def _on_new_nodes(self) -> Sequence[Pod]:
        """Return the members that NodePools could serve if each were alone."""
        cluster, pods = self._cluster, self._preemptor.pods
        if self._preemptor.is_over_limit:
            return pods
        with cluster.statement():
            planner = Planner(cluster, self._options)
            verdicts = planner.place_all([one for one in map(planner.ask, pods) if isinstance(one, PendingPod)])
        self.plans += 1
        return [one.pod for one in verdicts.values() if isinstance(one, Nomination) and one.node_claim]

    def _under(self, rights: Rights, *, is_last_resort: bool) -> ProvisioningResult | None:
        policy = self._settings.budgets
        rule = BudgetRule(self._occupants, self._preemptor, rights, policy, is_last_resort=is_last_resort)
        left = self._candidates(rights, rule)
        for _ in range(ROUNDS):
            found = self._fewest(left)
            if found is None:
                return None
            units, result = found
            offenders = {*rights.unjustified(units), *rights.against_services(units)}
            offenders.update(rule.kept(rights, units))
            if not offenders:
                victims = self._as_victims(rights, rule, units)
                is_of_use = units and result.created and self._is_permitted(victims, result)
                return result if is_of_use else None
            left = [unit for unit in left if unit not in offenders]
        return None

    def _candidates(self, rights: Rights, rule: BudgetRule) -> list[Unit]:
        tiers = {one: tier for one, tier in rights.tiers.items() if tier.state is OccupantState.RUNNING}
        if not tiers:
            return []
        pods = [(one, tiers[one.attributes]) for one in self._on_useful_nodes() if one.attributes in tiers]
        protections = Protections(self._occupants, self._preemptor, rights, self._now, brake=self._settings.brake)
        units = protections.unprotected(
            [one for one in units_of(self._occupants, pods, tiers) if not one.is_substitute]
        )
        self._retry(protections.retry_at)
        forbidden = rule.forbidden(units)
        return [unit for unit in units if unit not in forbidden]

    def _on_useful_nodes(self) -> Iterator[Occupant]:
        preemptor, jobs = self._preemptor, self._cluster.jobs
        samples = {jobs.leaf_of(preemptor.job, pod): pod for pod in preemptor.pods}.values()
        for name, occupants in sorted(self._occupants.on.items()):
            node = self._cluster.nodes[name].node
            if preemptor.is_over_limit or any(static_refusal(pod, node) is None for pod in samples):
                yield from occupants

    def _fewest(self, units: Sequence[Unit]) -> tuple[list[Unit], ProvisioningResult] | None:
        """Return victims with which the job has a plan: those of the cheapest nodes, less the needless ones."""
        by_node = _cheapest_nodes_first(units, self._now)
        chosen = [unit for some in by_node for unit in some]
        result = self._plan_without(chosen) if chosen else None
        if result is None:
            return None
        too_few, enough = 0, len(by_node)
        while enough - too_few > 1 and not self._options.budget.is_late():
            middle = (too_few + enough) // 2
            fewer = [unit for some in by_node[:middle] for unit in some]
            if (found := self._plan_without(fewer)) is None:
                too_few = middle
            else:
                enough, chosen, result = middle, fewer, found
        used = {one.node for one in result.nominations}
        idle = {unit for unit in chosen if used.isdisjoint(one.node for one in unit.occupants)}
        singly = ({unit} for unit in chosen[::-1][: SPARING_PLACEMENTS // len(self._preemptor.pods)])
        for spared in (idle, *singly):
            fewer = [unit for unit in chosen if unit not in spared]
            if len(fewer) < len(chosen) and not self._options.budget.is_late() and (found := self._plan_without(fewer)):
                chosen, result = fewer, found
        return chosen, result

    def _plan_without(self, units: Sequence[Unit]) -> ProvisioningResult | None:
        cluster, victims, pods = self._cluster, [*self._gone, *occupants_of(units)], self._preemptor.pods
        self.plans += 1
        with cluster.statement() as statement:
            for one in victims:
                one.evict(statement)
            statement.unreserve_only(freed_group_claims(cluster, victims, pods))
            result = Planner(cluster, self._options).run(pods)
        return result if len(result.nominations) >= self._preemptor.count else None

    def _as_victims(self, rights: Rights, rule: BudgetRule, units: Sequence[Unit]) -> Victims:
        pods = occupants_of(units)
        (reason, grounds), violating = rights.grounds_of(units), rule.violating(pods)
        return Victims(
            reason=reason,
            grounds=grounds,
            pods=pods,
            units=units,
            assignments=(),
            cost=cost_of(units, self._now, len(rule.budgets.violations(pods)) if rule.is_last_resort else 0),
            violating=violating,
            is_last_resort=rule.is_last_resort and bool(violating),
            moves={},
        )

    def _is_permitted(self, found: Victims, result: ProvisioningResult) -> bool:
        """Whether the last check would pass these victims once the nodes of the plan are there."""
        places = tuple(Assignment(pod=one.pod, node=one.node or one.node_claim) for one in result.nominations)
        cluster, self.victims = self._cluster, replace(found, assignments=places)
        with cluster.shares.assuming(cluster.charges.demand(one.pod for one in result.nominations if one.node_claim)):
            eviction = ForJob(self._occupants, self._preemptor, self.victims)
            return not eviction_refusal(cluster, eviction, self._settings, self._now)

    def _retry(self, when: float) -> None:
        if when < (self.retry_at or float("inf")):
            self.retry_at = when


def _cheapest_nodes_first(units: Sequence[Unit], now: float) -> list[list[Unit]]:
    """Return the units by the node of their first pod, up to `MOST_CANDIDATES` pods."""
    by_node = grouped_by(units, lambda unit: unit.occupants[0].node)
    found, pods = [], 0
    for some in sorted(by_node.values(), key=lambda some: cost_of(some, now)):
        if pods < MOST_CANDIDATES:
            found.append(some)
            pods += sum(len(unit.occupants) for unit in some)
    return found
