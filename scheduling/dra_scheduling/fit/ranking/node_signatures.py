"""Groups the nodes by signature. Nodes of one group give any pod the same verdict, so one is asked for all.

The signature is what a node offers and has left, the state of its devices, and its *outside*: its taints, its
CSI drivers, and the labels that rules have read so far. Each group has a slot, and sets of groups are masks. One index
serves all classes of pods.
"""

from bisect import bisect_left, insort
from collections.abc import Hashable, Iterable, Mapping
from functools import cached_property
from weakref import WeakKeyDictionary

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.basics.bit_planes import BitPlanes
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.equivalent_nodes import DeviceState, DeviceStates
from dra_scheduling.fit.node_host import ClaimDevices
from dra_scheduling.fit.ranking.signature_verdicts import GroupAnswers, GroupMask, GroupScores, GroupVerdicts
from dra_scheduling.fit.scoring.device_waste import BySource, DeviceWaste, PodMix
from dra_scheduling.state.change_log import ChangeLog, Everything
from dra_scheduling.state.hold_book import HoldBook
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.volumes.node_volumes import NodeVolumes
from kube_cel.reads import Read

MOST_READ = 16
"""Labels and attributes that may tell groups apart. Each new one sorts all nodes anew, and users choose them."""


class SignatureGroup:
    """The nodes with one signature. `stamp` is new whenever they have to be ranked anew, and 0 once they are gone."""

    __slots__ = ("devices", "key", "names", "offered", "outside", "slot", "stamp", "supply")

    def __init__(
        self, key: Hashable, slot: int, offered: frozenset[str], devices: DeviceState | None, outside: Hashable
    ) -> None:
        self.key, self.slot, self.offered, self.devices, self.outside = key, slot, offered, devices, outside
        self.names: list[str] = []
        self.stamp = 0
        self.supply: BySource = ()
        """What `DeviceWaste` measures of it, by the mix at its stamp."""

    def first(self, nodes: Mapping[str, NodeState]) -> NodeState:
        """Return the node that answers for all."""
        return nodes[self.names[0]]

    def seen_by(self, query: ClaimQuery) -> Hashable:
        """Return a value that is equal for groups whose devices answer these claims alike."""
        return self.devices if query.lone is None or self.devices is None else self.devices.seen_by(query.lone)


class SignatureIndex:
    """The groups of all nodes. It follows the change log outside of statements, from the first `update` on."""

    def __init__(
        self,
        nodes: Mapping[str, NodeState],
        devices: ClaimDevices,
        changes: ChangeLog,
        holds: HoldBook,
        waste: DeviceWaste,
        volumes: NodeVolumes,
    ) -> None:
        self.nodes, self.devices, self.waste = nodes, devices, waste
        self.changes, self._holds, self._volumes = changes, holds, volumes
        self._mix: PodMix = ()
        self._is_by_node = False
        self.by_slot: list[SignatureGroup] = []
        self.present: GroupMask = 0
        self.special: GroupMask = 0
        """Single nodes that all rules have to judge: held ones, migrating ones, and those with unusual devices."""
        self.guarded: GroupMask = 0
        self.by_offered: dict[frozenset[str], GroupMask] = {}
        self.by_outside: dict[Hashable, GroupMask] = {}
        """Groups with one outside pass the same filters, unless they are `special`."""
        self.sizes = BitPlanes()
        """The number of nodes of each group."""
        self._stamp = 0
        self._answers = WeakKeyDictionary[ClaimQuery, GroupAnswers]()
        self._states = DeviceStates(devices.pools, devices.ledger)
        self._labels: tuple[str, ...] = ()
        self._cursor = -1
        self._by_key: dict[Hashable, SignatureGroup] = {}
        self._of_node: dict[str, SignatureGroup] = {}
        self._vacant: list[int] = []
        self._stamps = BitPlanes()
        self._free: dict[str, BitPlanes] = {}

    @cached_property
    def apart(self) -> SignatureIndex:
        """Another index, in which each node is a group of its own. Room and devices are still judged by masks."""
        found = SignatureIndex(self.nodes, self.devices, self.changes, self._holds, self.waste, self._volumes)
        found._is_by_node = True
        return found

    def get_ready(self) -> bool:
        """Follow what scores read of devices; return False if groups cannot be relied on now."""
        if not self.changes.is_exact:
            return False
        waste = self.waste
        if self._mix is not waste.mix and self.tell_apart((), [one for own in waste.sought.values() for one, _ in own]):
            self._mix = waste.mix
            for answers in self._answers.values():
                answers.takings.clear()
        return self._mix is waste.mix

    @property
    def is_behind(self) -> bool:
        """Whether `update` has anything to do."""
        return self._cursor != self.changes.end

    def tell_apart(self, labels: Iterable[str], all_criteria: Iterable[DeviceCriteria]) -> bool:
        """Let groups differ in these labels and in what these selectors read; return False if that is too much."""
        reads: set[Read] = set(self._states.reads)
        for program in (program for criteria in all_criteria for program in criteria.selection.programs):
            if program.reads is None:
                return False
            reads.update(read for read in program.reads if read[0] == "attributes")
        names = tuple(sorted({*self._labels, *labels}))
        if len(names) + len(reads) > MOST_READ:
            return False
        if names != self._labels or reads != self._states.reads:
            self._labels, self._cursor = names, -1
            self._states = DeviceStates(self.devices.pools, self.devices.ledger, frozenset(reads))
        return True

    def serves(self, scores: GroupScores, query: ClaimQuery | None) -> bool:
        """Let groups differ in all that a class and its claims read; return False if they cannot."""
        if query not in scores.told_apart:
            if (query and not query.is_plain) or not self.tell_apart(
                scores.labels, query.all_criteria if query else ()
            ):
                return False
            scores.told_apart += (query,)
        return True

    def signature_of(self, state: NodeState) -> Hashable:
        """Return the key of the node's group as the node is now, None if it is a group of its own."""
        devices = self._devices_of(state)
        return None if devices is None else (state.signature, devices, self._outside_of(state))

    def forget_node(self, name: str) -> None:
        """Drop what is kept of the devices of a node that is gone."""
        self._states.forget(name)

    def update(self) -> None:
        """Sort the nodes that have changed."""
        if not self.is_behind:
            return
        changed = self.changes.since(self._cursor)
        self._cursor = self.changes.end
        if changed is not Everything.EVERYTHING:
            for name in sorted(changed):
                self._sort(name)
            return
        for name in sorted({*self._of_node, *self.nodes}):
            self._sort(name)
        # Scores may be other ones, although no node looks different.
        for group in self._by_key.values():
            self._restamp(group)

    def free(self, resource: str) -> BitPlanes:
        """Return what each group has left of a resource."""
        planes = self._free.get(resource)
        if planes is None:
            planes = keep_bounded(self._free, resource, BitPlanes(), MOST_READ)
            for group in self._by_key.values():
                planes.put(group.slot, max(group.first(self.nodes).free.get(resource, 0), 0))
        return planes

    def refresh(self, findings: GroupVerdicts) -> None:
        """Drop the verdicts about groups that are gone or have a new stamp."""
        valid = findings.asked & self.present
        if findings.stamp != self._stamp:
            valid ^= self._stamps.at_least(findings.stamp + 1, valid)
        findings.keep_only(valid, self._stamp)

    def answers_to(self, query: ClaimQuery) -> GroupAnswers:
        """Return what groups are known to answer to claims. Classes that differ in anything else share it."""
        found = self._answers.get(query)
        if found is None:
            found = self._answers[query] = GroupAnswers()
        self.refresh(found)
        return found

    def _sort(self, name: str) -> None:
        state, before = self.nodes.get(name), self._of_node.get(name)
        if state is None:
            self.forget_node(name)
            if before is not None:
                self._leave(self._of_node.pop(name), name)
            return
        devices, outside = self._devices_of(state), self._outside_of(state)
        key = object() if devices is None or self._is_by_node else (state.signature, devices, outside)
        if before is not None:
            if before.key == key:
                return
            self._leave(before, name)
        group = self._of_node[name] = self._by_key.get(key) or self._new_group(key, state, devices, outside)
        insort(group.names, name)
        self.sizes.put(group.slot, len(group.names))
        # Among equal scores the first name wins, so a group moves up with it.
        if group.names[0] == name:
            self._restamp(group)

    def _devices_of(self, state: NodeState) -> DeviceState | None:
        is_special = state.migrating or state.twice or state.place.name in self._holds.nodes
        return None if is_special else self._states.of(state.place)

    def _outside_of(self, state: NodeState) -> Hashable:
        node = state.node
        guards = state.is_guarded and (node.spec.taints, node.spec.unschedulable, node.is_being_set_up)
        return guards, state.window, self._volumes.signature(node.name), *map(node.metadata.labels.get, self._labels)

    def _new_group(
        self, key: Hashable, state: NodeState, devices: DeviceState | None, outside: Hashable
    ) -> SignatureGroup:
        slot = self._vacant.pop() if self._vacant else len(self.by_slot)
        group = self._by_key[key] = SignatureGroup(key, slot, state.offered, devices, outside)
        self.by_slot[slot : slot + 1] = (group,)
        bit = 1 << slot
        self.present |= bit
        self.by_offered[state.offered] = self.by_offered.get(state.offered, 0) | bit
        self.by_outside[outside] = self.by_outside.get(outside, 0) | bit
        if devices is None:
            self.special |= bit
        if state.is_guarded:
            self.guarded |= bit
        for resource, planes in self._free.items():
            planes.put(slot, max(state.free.get(resource, 0), 0))
        return group

    def _leave(self, group: SignatureGroup, name: str) -> None:
        del group.names[bisect_left(group.names, name)]
        if group.names:
            self.sizes.put(group.slot, len(group.names))
            return
        others = ~(1 << group.slot)
        self.present &= others
        self.special &= others
        self.guarded &= others
        self.by_offered[group.offered] &= others
        if not self.by_offered[group.offered]:
            del self.by_offered[group.offered]
        self.by_outside[group.outside] &= others
        if not self.by_outside[group.outside]:
            del self.by_outside[group.outside]
        del self._by_key[group.key]
        self._vacant.append(group.slot)
        group.stamp = 0

    def _restamp(self, group: SignatureGroup) -> None:
        group.stamp = self._stamp = self._stamp + 1
        self._stamps.put(group.slot, group.stamp)
        group.supply = ()
