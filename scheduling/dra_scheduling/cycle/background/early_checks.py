"""Checks a result with many victims a few nodes at a time, so that other pods are decided in between.

Nothing is promised here. The job's attempt takes over a node's verdict only if the node, its victims and its members
are still the same, and no member's place depends on another node. It checks the other nodes itself.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import filterfalse, islice
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cycle.background.result_checks import checked_places
from dra_scheduling.cycle.background.search_results import FoundVictims
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.change_log import Everything
from dra_scheduling.victims.eviction_backoff import record_key
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.trials import Trials

PORTION = 100
"""About so many victims are evicted by trial in one call of `decide`."""


class _Verdict(NamedTuple):
    """The places of the members on one node, and all that they depend on but the node itself."""

    assignments: Sequence[Assignment]
    victims: Sequence[Occupant]
    basis: object


def portions_of(found: FoundVictims | None) -> list[dict[str, list[str]]]:
    """Return the UIDs of the victims by the nodes of the job, in portions; none if the attempt can check them all."""
    if found is None or found.reason == CONSOLIDATE or found.moved:
        return []
    on: dict[str, list[str]] = {one.node: [] for one in found.places}
    for unit in found.units:
        for uid, node in zip(unit.uids, unit.nodes, strict=True):
            on.get(node, []).append(uid)
    portions, size = list[dict[str, list[str]]](), PORTION
    for node, uids in on.items():
        if size >= PORTION:
            portions.append({})
            size = 0
        portions[-1][node] = uids
        size += len(uids)
    return portions if portions[1:] else []


class EarlyChecks:
    """The verdicts on the nodes of one result. They are a cache: a snapshot does without them."""

    def __init__(self, cluster: Cluster, occupants: Callable[[], Occupants]) -> None:
        self._cluster, self._occupants = cluster, occupants
        self._verdicts: dict[str, _Verdict] = {}
        self._found: FoundVictims | None = None
        self._portions: list[dict[str, list[str]]] = []
        self._cursor = cluster.changes.end

    def clear(self) -> None:
        """Forget the last result."""
        self._verdicts.clear()
        self._found, self._portions = None, []

    def portions(self, found: FoundVictims | None) -> Sequence[Mapping[str, Sequence[str]]]:
        """Return the `portions_of` a result."""
        if found is not self._found:
            self._found, self._portions = found, portions_of(found)
        return self._portions

    def check(self, found: FoundVictims, left: int, pods: Sequence[Pod], now: float) -> None:
        """Find out where the members fit once the victims are gone, in the first of the portions that are `left`."""
        cluster, occupants, portion = self._cluster, self._occupants(), self.portions(found)[-left]
        # If the loop has never searched by itself, all nodes are still to be read. Each portion takes its part.
        unread = filterfalse(occupants.on.__contains__, cluster.nodes)
        part = max(len(cluster.nodes) - len(occupants.on), 0) // left
        occupants.refresh(now, only_new={*portion, *islice(unread, part)})
        self._drop_changed()
        by_uid = {pod.metadata.uid: pod for pod in pods}
        for node, places in grouped((one.node, one) for one in found.places if one.node in portion).items():
            members = [by_uid[one.uid] for one in places if one.uid in by_uid]
            victims = list(filter(None, map(occupants.by_uid.get, dict.fromkeys(portion[node]))))
            for one in victims:
                # The attempt needs these figures, which are cached.
                _ = one.gain, one.size, one.weight, one.works_since, record_key(cluster, one.pod)
            basis = self._basis(members, victims)
            with cluster.statement() as statement:
                Trials(cluster, statement, pods, SearchBudget()).evict_only(victims)
                if assignments := checked_places(cluster, statement, places, members):
                    self._verdicts[node] = _Verdict(assignments, victims, basis)

    def still_true(self, preemptor: Preemptor, victims: Collection[Occupant]) -> dict[str, Sequence[Assignment]]:
        """Return, by node, the assignments that are valid without another trial. The occupants must be up to date."""
        self._drop_changed()
        if not self._verdicts or not self._has_independent_nodes(preemptor):
            return {}
        pods, gone = {pod.metadata.uid: pod for pod in preemptor.pods}, set(victims)
        found = {}
        for node, verdict in self._verdicts.items():
            members = [pod for one in verdict.assignments if (pod := pods.get(one.pod.metadata.uid))]
            if gone.issuperset(verdict.victims) and self._basis(members, verdict.victims) == verdict.basis:
                found[node] = verdict.assignments
        return found

    def _drop_changed(self) -> None:
        changed = self._cluster.changes.since(self._cursor)
        self._cursor = self._cluster.changes.end
        for node in list(self._verdicts) if changed is Everything.EVERYTHING else changed:
            self._verdicts.pop(node, None)

    def _basis(self, members: Sequence[Pod], victims: Sequence[Occupant]) -> object:
        cluster, asked = self._cluster, list[object]()
        for pod in members:
            claims = usable_claims(cluster, pod)
            asked += pod, claims, claims if isinstance(claims, Refusal) else class_of(cluster, pod, claims)
        return asked, [one.claims for one in victims]

    def _has_independent_nodes(self, preemptor: Preemptor) -> bool:
        """Whether members that fit on each node by themselves also fit together."""
        cluster, pods = self._cluster, preemptor.pods
        if not preemptor.is_monotone or self._occupants().shared_pools or cluster.claims.of_groups:
            return False
        claims = [key for pod in pods for key in claim_keys(pod).values()]
        if len(set(claims)) < len(claims) or any(pod.has_storage for pod in pods):
            return False
        limits = cluster.limits
        return not limits.has_ceiling(pods[0]) or (
            all(map(cluster.charges.is_exact, pods)) and not limits.would_exceed(pods)
        )
