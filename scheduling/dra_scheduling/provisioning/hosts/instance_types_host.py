"""A host of a plan as rules see it: a set of instance types and label requirements, narrowed step by step.

Besides answering rules, it applies the limits that only future nodes have: available offerings, back-offs, `minValues`,
and the ports and devices that DaemonSets will take. An existing node in a plan is a set of one machine.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from operator import or_
from typing import ClassVar, Self

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.basics.mappings import plus
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed, in_short
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.basics.resources import Resources
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.host import Host, MachineDevices, PlannedUse, ResourceHost
from dra_scheduling.fit.plugins.node_resources_fit import insufficient
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.rules import refusals
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.provisioning.hosts.labels import HostLabels
from dra_scheduling.provisioning.hosts.refusals import (
    ANY_CHANGE_OR_ROOM,
    OUTSIDE_AFFINITY,
    WANTS_NODE_NAME,
    as_host_refusal,
    avoided,
    conflict_refusal,
    host_refusal,
)
from dra_scheduling.provisioning.hosts.spec import Origin
from dra_scheduling.provisioning.node_allocatable_resources import beyond
from dra_scheduling.provisioning.pending_pod import Content, PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.planned_volumes import HostVolumes
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.state.host_ports import daemon_port_refusal
from dra_scheduling.template_devices import Allotment, UnfinishedSearch

MOST_NAMED = 3


class InstanceTypesHost(ResourceHost):
    """One evaluation of a pod on a `PlannedNode`. `types` are the remaining machines of its table, as bits.

    The steps are `label_refusals`, `type_refusals`, `select`, the resource rules, and `placement`. A plan stops at the
    first refusal; an explanation collects all of them.
    """

    is_one_machine: ClassVar[bool] = False

    _allotment: Allotment | None
    _of_node: Mapping[str, Mapping[str, int]]

    def __init__(self, node: PlannedNode, asked: PendingPod, context: PlanContext) -> None:
        self._node, self._asked, self._context = node, asked, context
        self._table = node.spec.table
        self.pod, self.classes = asked.pod, context.classes
        self.types, self.requirements = node.types, node.requirements
        self.is_undecided = False

    @property
    def place(self) -> Host:
        """The node as it will be under the current requirements."""
        return self._node.under(self.requirements)

    @property
    def migrating(self) -> tuple[str, ...]:
        """The resources that are changing between device plugin and DRA."""
        return self._node.spec.migrating

    @property
    def node_name(self) -> str:
        """The name of the node; empty if it does not exist yet."""
        return "" if (node := self._node.spec.node) is None else node.name

    def planned_use(self) -> PlannedUse:
        """Return what the plan takes of the host."""
        node, leaving = self._node, self._context.allocator.replanning.holders
        return PlannedUse(node.used, node.queries, leaving, node.spec.has_separate_devices)

    def avoid_daemons(self, is_in_the_way: Callable[[str, ClaimQuery | None], bool]) -> bool:
        """Drop the types on which a DaemonSet's resource or query is in the way; return whether any is left."""
        closed = [types for name, types in self._table.plugins_of_daemons.items() if is_in_the_way(name, None)]
        if any(map(is_extended_name, self.need.node.amounts)):
            asking = self._context.daemons.queries(self._node.spec, self.types)
            closed += [types for query, types in asking if is_in_the_way("", query)]
        return not closed or self._keep(~reduce(or_, closed))

    def offers(self, name: str) -> bool:
        """Return whether the host offers the resource itself."""
        return any(offered and types & self.types for offered, types in self._table.by_offer(frozenset((name,))))

    def drivers(self) -> frozenset[str]:
        """Return the drivers that have published slices for the node."""
        node = self._node.spec.node
        return frozenset() if node is None else self._context.pools.drivers_on(node)

    def models(self, measure: DeviceMeasure) -> frozenset[str]:
        """Return the models whose labels one of the remaining types has."""
        return HostLabels(self._node.spec, self.requirements, self.types).models(measure)

    def label_refusals(self, variant: Variant) -> list[Refusal]:
        """Narrow the requirements by the variant; return the refusals that do not depend on the instance type."""
        spec, asked = self._node.spec, self._asked
        found = self._require_labels(variant)
        # A refusal that holds whatever the labels are is more useful than a conflict of labels, and comes first.
        if checks := asked.checks if spec.is_guarded else asked.plain_checks:
            found[:0] = map(as_host_refusal, refusals(checks, self.place))
        if variant.avoids and spec.taints and (refusal := avoided(spec, self.pod)):
            found.insert(0, refusal)
        return found

    def type_refusals(self, variant: Variant) -> Iterator[Refusal]:
        """Drop types that are unavailable, backed off or in conflict with DaemonSets; yield why none would remain."""
        node, pod_class = self._node, self._asked.pod_class
        if not self._keep(self._available(self.requirements)):
            yield self._no_offering(variant)
        left = node.spec.backoffs.within(self.requirements).left(self.types, has_devices=pod_class.has_devices)
        if isinstance(left, Refusal):
            yield left
        else:
            self.types = left
        held = self._table.holding_port(pod_class.ports, self.requirements)
        if held and not self._keep(~reduce(or_, held.values())):
            yield from (daemon_port_refusal(*taken) for taken, machines in held.items() if machines & self.types)
        if self._asked.has_storage:
            yield from self._require_attachments()
        if pod_class.has_devices:
            if not self._keep(~node.reserve_for_daemons(self._context).contested_within(self.requirements)):
                yield host_refusal("DaemonSetsContend", "its DaemonSets ask for more devices than there are")
        elif self._context.of_node is not None:
            node.reserve_for_daemons(self._context)

    def by_offer(self) -> list[tuple[frozenset[str], int]]:
        """Return the remaining types, grouped by which extended resources of the pod they offer themselves."""
        groups = self._table.by_offer(self._asked.pod_class.extended)
        return [(offered, members & self.types) for offered, members in groups if members & self.types]

    def select(self, offered: frozenset[str], types: int, requirements: Requirements) -> Self:
        """Start the resource rules on one group of `by_offer`, and return self."""
        self.offered, self.types, self.requirements = offered, types, requirements
        self.need = self._asked.pod_class.needs.requested
        self._allotment, self._of_node, self.is_undecided = None, {}, False
        self._room = self._table.room(requirements)
        return self

    def require_room(self, requests: Resources) -> bool:
        """Keep the types with room for the requests besides the planned pods; return whether there are any."""
        return self._keep(self._node.fitting(requests, self._room))

    def most_free(self, name: str) -> int:
        """Return the most that DaemonSets and planned pods leave of a resource on any type, in base units."""
        return self._room.most(name, self.types) - self._node.used.get(name, 0)

    def shortage(self, name: str, wanted: int, free: int) -> Refusal:
        """Return the refusal, which other instance types may lift, too."""
        refusal = insufficient(name, wanted, free, ANY_CHANGE_OR_ROOM)
        if self._node.spec.origin is not Origin.NEW or self._node.pods:
            return refusal
        daemons = self._table.daemons_in_the_way(name, wanted, self.types, self.requirements)
        return _besides(refusal, daemons, "what DaemonSet {} takes")

    def require_features(self, names: frozenset[str]) -> frozenset[str]:
        """Keep the types that declare all features; if there are none, return those that the closest one lacks."""
        lacking = {one.name: names.difference(one.declared_features) for one in self._table.members(self.types)}
        self._keep(self._table.named(name for name, missing in lacking.items() if not missing))
        return min(lacking.values(), key=len, default=names)

    def require_devices(self) -> Refusal | None:
        """Keep the types that have devices for the claims, and require the labels that these devices need."""
        node, asked, context = self._node, self._asked, self._context
        claims = asked.claims(self.need)
        self._before_search = self.types, self.requirements
        if claims is None:
            return None
        if refusal := self._min_values_refusal():
            return refusal
        budget = context.budget.after(context.effort.of_pod)
        answer = context.allocator.allocate(claims, node.spec.candidate(self.requirements, self.types), budget)
        context.effort.spend(answer.steps)
        if isinstance(answer, Allotment):
            return self._accept(answer)
        self.is_undecided = isinstance(answer, UnfinishedSearch)
        if not self.is_undecided:
            self._remember_denial()
        return _beside_daemons(node, answer.refusal, self.requirements)

    def found_devices(self) -> Iterable[MachineDevices]:
        """Return `all_devices` if devices may take of their nodes' resources."""
        return () if self._context.of_node is None else self.all_devices()

    def require_machines(self, classes: Sequence[str]) -> bool:
        """Keep the types of these classes; return whether there are any."""
        return self._keep(self._table.with_devices_of(classes))

    def search_again(self, need: ExtendedNeed) -> Refusal | None:
        """Search for another need, also on the types that the last search dropped."""
        self.types, self.requirements = self._before_search
        return super().search_again(need)

    def all_devices(self) -> Iterable[MachineDevices]:
        """Return the devices of all claims on each remaining class of machines."""
        if self._allotment is None:
            return ()
        return self._context.lookup.devices(self._asked, self.need, self._node.spec, self.types, self._allotment)

    def require_totals(self, totals: Mapping[str, Resources | Refusal]) -> bool:
        """Keep the types with room for the pod together with its devices; return whether there are any."""
        # The devices may have narrowed the zones, and with them the DaemonSets that take room.
        self._room = self._table.room(self.requirements)
        node, mask, of_node = self._node, self.types, {}
        for name, total in totals.items():
            fitting = 0
            if not isinstance(total, Refusal):
                fitting = self._room.fitting(plus(plus(node.used, node.of_node.get(name, {})), total))
                of_node[name] = beyond(total, self.need)
            mask &= ~self._table.with_devices_of((name,)) | fitting
        self._of_node = of_node
        return self._keep(mask)

    def placement(self) -> HostPlacement | Refusal:
        """Return what the host becomes now that all rules have passed, unless `minValues` forbids it."""
        if refusal := self._min_values_refusal():
            return refusal
        if self._allotment is not None and self._node.spec.origin is Origin.NEW:
            preferred = self.types & self._table.with_devices_of(_preferred(self._allotment))
            if preferred and self._node.has_choice(preferred, self.requirements):
                self.types = preferred
        return HostPlacement(
            types=self.types,
            requirements=self.requirements,
            need=self.need,
            allotment=self._allotment,
            of_node=self._of_node,
        )

    def _remember_denial(self) -> None:
        """Keep the types whose devices refuse such claims whatever else a pod asks for."""
        node, table, content = self._node, self._table, unplanned_content(self._asked, self._context)
        if not content or self.need.allowed or node.may_regain_devices:
            return
        if not self._context.pools.wide():
            # Zones decide nothing, so the answer also holds for the types with the same devices that were not asked.
            offers = table.by_offer(self._asked.pod_class.extended)
            alike = sum(types for offered, types in offers if offered == self.offered)
            node.deny(content, alike & table.with_devices_of(table.class_names(self.types)), self._context)
        elif self.requirements == node.requirements:
            node.deny(content, self.types, self._context)

    def _keep(self, types: int) -> bool:
        """Narrow the host to these types and return True, unless none would remain."""
        left = self.types & types
        self.types = left or self.types
        return left != 0

    def _available(self, requirements: Requirements) -> int:
        return self._node.offered(self.types, requirements)

    def _require_labels(self, variant: Variant) -> list[Refusal]:
        node, known = self._node.spec.node, self.requirements
        if node is not None:
            return [] if variant.matches(node.name, node.labels) else [OUTSIDE_AFFINITY]
        if variant.requirements is None:
            return [WANTS_NODE_NAME]
        if found := conflicts(variant.requirements, known):
            return [self._conflict(wanted, known.of(wanted.key)) for wanted in found]
        self.requirements = known.narrowed(variant.requirements)
        return []

    def _require_attachments(self) -> Iterator[Refusal]:
        volumes = HostVolumes(self._context.volumes, self.pod, self._node.spec, self.requirements, self.types)
        left = volumes.attaching_types()
        if isinstance(left, Refusal):
            yield as_host_refusal(left)
        else:
            self.types = left

    def _accept(self, answer: Allotment) -> Refusal | None:
        """Narrow the host to where the devices are, which may leave no offering."""
        requirements = self.requirements
        if self._node.spec.node is None:
            requirements = requirements.narrowed(answer.requirements)
        if not self._keep(self._available(requirements) & self._table.with_devices_of(answer.types)):
            return self._no_offering_near_devices()
        self.requirements, self._allotment = requirements, answer
        return None

    def _min_values_refusal(self) -> Refusal | None:
        min_values = self._node.spec.min_values
        if not min_values or self._node.has_choice(self.types, self.requirements):
            return None
        wanted = ", ".join(f"{least} of {key}" for key, least in min_values)
        return host_refusal("MinValues", f"too few values would remain possible, minValues asks for {wanted}")

    def _conflict(self, wanted: Requirement, known: Requirement) -> Refusal:
        return conflict_refusal(wanted, known)

    def _no_offering(self, variant: Variant) -> Refusal:
        spec = self._node.spec
        wanted = ", ".join(sorted(one.key for one in variant.requirements or ()))
        about = f" with what the pod requires of {wanted}" if wanted else ""
        used_up = f": {in_short(spec.used_up, MOST_NAMED, '; ')}" if spec.used_up else ""
        return host_refusal("NoOffering", f"none of its instance types is available{about}{used_up}")

    def _no_offering_near_devices(self) -> Refusal:
        return host_refusal(
            "NoInstanceType", "no instance type satisfies both scheduling and dynamic resource requirements"
        )


def conflicts(wanted: Iterable[Requirement], known: Requirements) -> list[Requirement]:
    """Return the wanted requirements that no node with the known ones can meet."""
    return [one for one in wanted if not known.of(one.key).is_compatible(one)]


def unplanned_content(asked: PendingPod, context: PlanContext) -> Content:
    """Return what the pod's claims ask for; nothing if the plan has already given devices to one of them."""
    return () if any(item.claim.key in context.allocator.records for item in asked.resolved.claims) else asked.content


def _beside_daemons(host: PlannedNode, refusal: Refusal, requirements: Requirements) -> Refusal:
    """Return the refusal with the DaemonSets that hold devices, which users cannot see on a future node."""
    holders = host.daemons_within(requirements) if ClusterEvent.DEVICES in refusal.wake else ()
    return _besides(refusal, holders, "those of DaemonSet {}")


def _besides(refusal: Refusal, daemons: Sequence[ObjectKey], words: str) -> Refusal:
    names = ", ".join(map(str, daemons[:MOST_NAMED]))
    return framed(refusal, after=f" besides {words.format(names)}") if names else refusal


def _preferred(answer: Allotment) -> frozenset[str]:
    """Return the types that serve the pod with the best alternatives that any of them has."""
    best = min((one.choice for one in answer.served), default=())
    return frozenset(one.name for one in answer.served if one.choice == best) or frozenset(answer.types)
