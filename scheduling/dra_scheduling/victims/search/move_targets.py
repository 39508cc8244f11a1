"""Bounds by counting where a pod could move, if all pods there go that the job may reclaim.

In a full cluster most pods have nowhere to go, least of all one that a volume or a selector ties to a few nodes. A
trial takes milliseconds to say so, for each set of victims on each node. Whether a pod does fit is for the trial.
"""

from collections.abc import Callable, Collection, Hashable, Iterable
from functools import cached_property
from itertools import islice

from dra_scheduling.cluster.statement import as_unplaced
from dra_scheduling.fit.rules import static_refusal, static_terms
from dra_scheduling.gangs.node_counts import Wanted
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.consolidation import Consolidate
from dra_scheduling.victims.eviction_units import FREE, may_have_surplus, occupants_of, units_of
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.part_room import PartCounts, PartRoom, devices_without
from dra_scheduling.volumes.pod_volumes import lasting_access
from dra_scheduling.volumes.topology import is_accessible

VERDICT_STEPS = 5
"""What it costs to ask the rights about one unit."""


class MoveTargets:
    """The answers for one job's right to reclaim. Like that right, they are asked while nobody is evicted by trial."""

    def __init__(self, occupants: Occupants, reclaim: Rights, move: Consolidate, check: Callable[[], object]) -> None:
        self._occupants, self._reclaim, self._parts = occupants, reclaim, PartRoom(occupants, ())
        self._move, self.check, self.steps = move, check, 0
        self._going: dict[str, list[Occupant]] = {}
        self._devices: dict[tuple[str, Wanted], float] = {}
        self._targets: dict[Hashable, list[str]] = {}
        """Up to two nodes for each sort of pod, since one may be its own."""
        self._has_place: dict[Occupant, bool] = {}

    def any_has_place(self, pods: Iterable[Occupant]) -> bool:
        """Whether one of the pods may get other devices. Only then could the rest follow, each in another's place."""
        for pod in pods:
            if pod not in self._has_place:
                self._has_place[pod] = not _is_counted(pod) or self._may_shift(pod) or self._may_leave(pod)
            if self._has_place[pod]:
                return True
        return False

    def opens_to(self, pod: Occupant, taken: Collection[Occupant]) -> Callable[[str], bool]:
        """Return whether victims on a node, besides those `taken`, may give the pod its devices there."""
        reaches, used = reach_of(self._occupants, pod.pod)[1], {one.node for one in taken}

        def opens(node: str) -> bool:
            may_fit = reaches(node) and (node in used or not _is_counted(pod) or self._may_serve(node, pod))
            return may_fit and any(one not in taken for one in self._going_from(node))

        return opens

    def _may_shift(self, pod: Occupant) -> bool:
        """Whether its own node may have a device for it besides those that it has, and enough for the job as well."""
        if not self._move.has_enough_on(pod.node, going := self._going_from(pod.node)):
            return False
        gone = going if pod in going else [pod, *going]
        return devices_without(self._occupants, pod.node, self._parts.wanted_by(pod), gone) > pod.size

    def _may_leave(self, pod: Occupant) -> bool:
        terms, reaches = reach_of(self._occupants, pod.pod)
        if (key := (terms, self._parts.wanted_by(pod), pod.size)) not in self._targets:
            nodes = (node for node in self._occupants.on if reaches(node) and self._may_serve(node, pod))
            self._targets[key] = list(islice(nodes, 2))
        return any(node != pod.node for node in self._targets[key])

    def _may_serve(self, node: str, pod: Occupant) -> bool:
        self.check()
        # The count by tiers outlives the search, and spares most nodes the verdicts on their pods.
        if self._by_tiers.on(node, wanted := self._parts.wanted_by(pod)) < pod.size:
            return False
        if (node, wanted) not in self._devices:
            self._devices[node, wanted] = devices_without(self._occupants, node, wanted, self._going_from(node))
        return self._devices[node, wanted] >= pod.size

    @cached_property
    def _by_tiers(self) -> PartCounts:
        return PartCounts(self._occupants, frozenset(self._reclaim.tiers))

    def _going_from(self, node: str) -> list[Occupant]:
        """Return the pods of the node that may go for good. For an elastic gang, that depends on its other victims."""
        if node not in self._going:
            occupants, reclaim, tiers = self._occupants, self._reclaim, self._reclaim.tiers
            pods = {pod: tiers[pod.attributes] for pod in occupants.on[node] if pod.attributes in tiers}
            units = units_of(occupants, pods.items(), tiers)
            self.steps += VERDICT_STEPS * len(units)
            going = set(occupants_of(unit for unit in units if unit.tier == FREE or not reclaim.why_stays(unit)))
            self._going[node] = [pod for pod in pods if pod in going or may_have_surplus(occupants, pod)]
        return self._going[node]


def reach_of(occupants: Occupants, pod: Pod) -> tuple[Hashable, Callable[[str], bool]]:
    """Return the pod's selectors, tolerations and volumes, and whether these let it onto a node."""
    cluster = occupants.cluster
    accesses = lasting_access(cluster.volumes, pod)
    known: dict[str, bool] = occupants.table(terms := (MoveTargets, static_terms(pod), accesses))

    def reaches(name: str) -> bool:
        if name not in known:
            node = cluster.nodes[name].node
            has_volumes = all(is_accessible(access, node.metadata.labels) for access in accesses)
            known[name] = has_volumes and static_refusal(as_unplaced(pod), node) is None
        return known[name]

    return terms, reaches


def _is_counted(pod: Occupant) -> bool:
    return bool(pod.size) and pod.is_size_fixed
