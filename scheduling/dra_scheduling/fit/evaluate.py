"""Runs the rules on existing nodes. A node fits with a score, is refused, or its search ran out of budget."""

from collections.abc import Mapping

import msgspec

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Allocated, Chosen, Exhausted, Impossible
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.allocation.solver.reporter import Reporter
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.fit.node_host import AllocatingNodeHost, ClaimDevices, NodeHost
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.ranking.node_ranking import Fit, Refused, Unknown, Verdict
from dra_scheduling.fit.rule import Check
from dra_scheduling.fit.rules import first_refusal, first_resource_refusal
from dra_scheduling.fit.scoring.profiles import Score
from dra_scheduling.fit.scoring.terms import FeasibleNode, has_devices, joined_devices
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.node_state import NodeSignature, NodeState

WHOLE_BUDGET = SearchBudget()
KEPT_SIGNATURES = 256
"""Where more nodes than that differ from one another, remembering them costs more than asking them."""

Kind = tuple[NodeSignature, int, int, int]
"""What makes nodes fit equally well: their signature, then how many devices stay free and what the alternatives are
worth, or for pods that ask for no devices whether they would keep some from others, and last the waste."""


class NodePlacement(msgspec.Struct, frozen=True):
    """A node that takes the pod: what is allocated to its claims in order, the special claim last."""

    need: ExtendedNeed
    allocated: Allocated | None


class Evaluator:
    """Evaluates nodes for one pod, within the pod's search budget, without changing the cluster.

    Equivalent nodes share the results of the rules that read only room, their search for devices, and their score,
    and so do the pods of a class. Rules across nodes are left to the ranking.
    """

    __slots__ = ("_host", "_ledger", "_needs", "_nodes", "_pod_class", "_pools", "_verdicts", "_waste")

    def __init__(
        self,
        pod_class: PodClass,
        nodes: Mapping[str, NodeState],
        devices: ClaimDevices,
        budget: SearchBudget = WHOLE_BUDGET,
        changes: ChangeLog | None = None,
    ) -> None:
        self._pod_class = local = pod_class.local or pod_class
        self._nodes = nodes
        self._pools, self._ledger = devices.pools, devices.ledger
        self._host = NodeHost(pod_class, devices, budget, changes)
        self._needs, self._verdicts = local.room_verdicts, local.fit_verdicts
        if len(self._needs) >= KEPT_SIGNATURES or len(self._verdicts) >= KEPT_SIGNATURES:
            self._needs.clear()
            self._verdicts.clear()
        waste = pod_class.view.waste
        self._waste = waste if waste is not None and waste.mix else None

    @property
    def steps(self) -> int:
        """The search steps so far."""
        return self._host.steps

    def take_time(self) -> None:
        """Ignore the deadline from now on; the limit on steps still holds."""
        self._host.budget = self._host.budget.untimed

    def restart(self, budget: SearchBudget) -> None:
        """Go on with the next pod of the class. Only without `changes`: the answers kept by node would be stale."""
        self._host.budget, self._host.steps = budget, 0

    def placement(self, node: str) -> NodePlacement | None:
        """Return what `find_placement` returns for the node that has just been found to fit; None for a refusal."""
        host = self._host
        if not self._pod_class.device_fits:
            state = self._nodes[node]
            need = self._needs.get(state.signature) or self._check_room(state, state.signature)
            return NodePlacement(need, None) if isinstance(need, ExtendedNeed) else None
        result = None if host.chosen is None else host.allocation()
        return NodePlacement(host.need, result) if result is None or type(result) is Allocated else None

    def evaluate(self, node: str) -> Verdict | None:
        """Return the verdict of the node of that name, None where there is none."""
        state = self._nodes.get(node)
        if state is None:
            return None
        pod_class = self._pod_class
        checks = pod_class.checks if state.is_guarded else pod_class.plain_checks
        if checks and (refused := self._filter(checks, state)) is not None:
            return refused
        signature = state.signature
        need = self._needs.get(signature) or self._check_room(state, signature)
        if type(need) is Refused:
            return need
        chosen = total = None
        if pod_class.device_fits:
            host = self._host.visit(state, need)
            # `first_resource_refusal`, inlined: this runs for every node.
            for fit, prepared in pod_class.device_fits:
                if found := fit(prepared, host):
                    return Unknown(found[0], host.is_postponed) if host.is_undecided else Refused(found[0])
            chosen, total = host.chosen, host.total
        requests = need.node if total is None else total
        waste = 0 if self._waste is None else self._waste.of(state, requests, need.query, chosen)
        joined = self.joined(state, need.query, chosen) if chosen is not None else 0
        if total is not None or joined or pod_class.has_preferences or state.is_guarded:
            return Fit(self.score(state, requests, chosen, waste, joined))
        kind: Kind = (
            (signature, not pod_class.has_devices and has_devices(state, self._pools), 0, waste)
            if chosen is None
            else (signature, chosen.free_left, chosen.score, waste)
        )
        verdict = self._verdicts.get(kind)
        if verdict is None:
            verdict = Fit(self.score(state, requests, chosen, waste))
            if len(self._verdicts) < KEPT_SIGNATURES:
                self._verdicts[kind] = verdict
        return verdict

    def _filter(self, checks: tuple[Check, ...], state: NodeState) -> Refused | None:
        """Return the first refusal in kube-scheduler's order, if any of these checks refuses the node."""
        for rule, prepared in checks:
            refusal = rule.filter(prepared, state)
            if refusal is None:
                continue
            if rule.follows_room:
                need = self._needs.get(state.signature) or self._check_room(state, state.signature)
                if type(need) is Refused:
                    return need
            return Refused(refusal)
        return None

    def _check_room(self, state: NodeState, signature: NodeSignature) -> ExtendedNeed | Refused:
        host = self._host.visit(state)
        refusal = first_resource_refusal(self._pod_class.room_checks, host)
        need = host.need if refusal is None else Refused(refusal)
        # What these nodes say depends on their devices too, which may change while their signature stays.
        if len(self._needs) < KEPT_SIGNATURES and not (state.migrating or state.twice):
            self._needs[signature] = need
        return need

    def joined(self, state: NodeState, query: ClaimQuery | None, chosen: Chosen | None) -> int:
        """Return what the shared devices are worth that the pod would join on the node."""
        if query is None or chosen is None:
            return 0
        return joined_devices(query, chosen, self._pools.on_node(state.place), self._ledger)

    def score(self, state: NodeState, requests: Resources, chosen: Chosen | None, waste: int, joined: int = 0) -> Score:
        """Return the score of a node that is known to take the pod, with these requests and devices."""
        pod_class = self._pod_class
        node = FeasibleNode(
            pod_class.pod,
            state,
            requests,
            chosen,
            self._pools,
            pod_class.extended,
            pod_class.has_devices,
            pod_class.needs.surplus,
            waste,
            joined,
            self._ledger,
        )
        return pod_class.profile.score(node)


def find_placement(
    pod_class: PodClass, state: NodeState, devices: ClaimDevices, reporter: Reporter | None = None
) -> NodePlacement | Refusal | Impossible | Exhausted:
    """Return the pod's allocation on the node, or the first refusal. A reporter receives each step of the search."""
    host = AllocatingNodeHost(pod_class, devices, WHOLE_BUDGET).visit(state)
    host.reporter = reporter
    checks = pod_class.checks if state.is_guarded else pod_class.plain_checks
    refusal = first_refusal(checks, state) or first_resource_refusal(pod_class.resource_checks, host)
    if host.result is not None and not isinstance(host.result, Allocated):
        return host.result
    return refusal or NodePlacement(host.need, host.result)
