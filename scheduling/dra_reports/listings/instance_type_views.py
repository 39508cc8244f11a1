"""The refusals of all rules for each instance type of each NodePool, where planning stops at the first."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import ClassVar

import msgspec

from dra_reports.explain.request_counts import RequestCount, counts_on, missing_of, progress_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, FoldedReason, Refusal, fold, framed
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.basics.resources import amount_text
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.fit.rules import resource_refusals
from dra_scheduling.instancetypes import expand
from dra_scheduling.inventory import Machine, MachineTable, PoolTemplate
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.evaluation import detours, evaluate_host, volume_variants
from dra_scheduling.provisioning.hosts.instance_types_host import InstanceTypesHost, conflicts
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.provisioning.hosts.refusals import REQUIREMENTS_CONFLICT, had_text, values_text
from dra_scheduling.provisioning.hosts.spec import HostSpec, Origin
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.offering_backoff import TypeBackoffs, refusal_of
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import HostPlacement, PlannedNode
from dra_scheduling.provisioning.planner import Planner, PlanOptions
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.provisioning.topology.open_domains import in_open_domains

PASSING = frozenset({"LimitReached", "DevicesNotPublished", "NoOffering"})
"""Reasons that time alone may take away."""


class TypeView(msgspec.Struct, frozen=True, kw_only=True):
    """The refusals of a node of one type in a NodePool. `price` is the lowest that the pool can get.

    `is_foreign` types are none that the NodePool takes.
    """

    node_pool: str
    name: str
    price: float | None = None
    refusals: tuple[Refusal, ...] = ()
    requests: tuple[RequestCount, ...] = ()
    is_foreign: bool = False

    @property
    def signature(self) -> Hashable:
        """What makes two types look the same to the pod."""
        return self.node_pool, tuple((one.reason, one.message) for one in self.refusals), self.requests

    @property
    def distance(self) -> tuple[bool, int, int, int, int, int]:
        """How far the type is from serving the pod: its reasons, the lasting ones, missing devices, the rest.

        Of two types without a device for it, that one is nearer whose devices pass more of the selectors.
        """
        lasting = sum(one.reason not in PASSING for one in self.refusals)
        found = sum(one.found or 0 for one in self.refusals)
        missing, progress = missing_of(self.requests), progress_of(self.requests)
        return self.is_foreign, len(self.refusals), lasting, missing, -progress, -found


class TypeGroup(msgspec.Struct, frozen=True, kw_only=True):
    """Types of one NodePool that look the same, by name; `view` is of the cheapest."""

    names: tuple[str, ...]
    view: TypeView

    @property
    def fits(self) -> bool:
        """Whether nodes of these types could serve the pod."""
        return not self.view.refusals

    @property
    def is_only_held_back(self) -> bool:
        """Whether they could serve the pod but for reasons that pass."""
        return not self.view.is_foreign and all(one.reason in PASSING for one in self.view.refusals)

    @property
    def reasons(self) -> tuple[FoldedReason, ...]:
        """What they have against it."""
        return tuple(sorted(fold(self.view.refusals), key=lambda one: one.reason in PASSING))


class HostView(msgspec.Struct, frozen=True):
    """A NodeClaim that is on its way, and why the pod does not join it; None where it could."""

    name: str
    refusal: Refusal | None


class ProvisioningExplanation(msgspec.Struct, frozen=True, kw_only=True):
    """What future nodes say to a pod. `refusals` is why a plan makes no node for it, empty where it makes one."""

    hosts: tuple[HostView, ...] = ()
    groups: tuple[TypeGroup, ...] = ()
    refusals: tuple[Refusal, ...] = ()

    @property
    def nearest_miss(self) -> TypeGroup | None:
        """The type that comes closest, None where one serves the pod or there is none."""
        return self.groups[0] if self.groups and not self.groups[0].fits else None


def explain_provisioning(cluster: Cluster, pod: Pod, now: str) -> ProvisioningExplanation | None:
    """Return what nodes to be say as the cluster is now; None for a pod that no node could help."""
    asked = ask(cluster, pod)
    if isinstance(asked, Refusal):
        return None
    with cluster.statement():
        surveyor = Surveyor(cluster, asked, now)
        views = tuple(view for template in cluster.inventory.templates() for view in surveyor.types_of(template))
        hosts = tuple(surveyor.hosts())
        groups = grouped(views)
        return ProvisioningExplanation(hosts=hosts, groups=groups, refusals=_lasting_first(surveyor.verdict(), groups))


def _lasting_first(refusals: tuple[Refusal, ...], groups: Sequence[TypeGroup]) -> tuple[Refusal, ...]:
    """Return a plan's refusals with lasting ones in place of limits that hide them: a plan stops at the limit."""
    if any(one.is_only_held_back for one in groups) or all(one.reason != LIMIT_REACHED.reason for one in refusals):
        return refusals
    nearest = {one.view.node_pool: one.view.refusals for one in reversed(groups) if not one.view.is_foreign}
    at_limit = {pool: some for pool, some in sorted(nearest.items()) if some[0].reason == LIMIT_REACHED.reason}
    lasting = ((pool, next(one for one in some if one.reason not in PASSING)) for pool, some in at_limit.items())
    named = tuple(framed(one, f"NodePool {pool}: ") for pool, one in lasting)
    return (*named, *(one for one in refusals if one.reason != LIMIT_REACHED.reason)) if named else refusals


class _OneType(InstanceTypesHost):
    """A new node of a single instance type. Its messages carry the figures, because rows are grouped by message."""

    is_one_machine: ClassVar[bool] = True

    def shortage(self, name: str, wanted: int, free: int) -> Refusal:
        text = f"Insufficient {name}, needs {amount_text(name, wanted)} and has {amount_text(name, free)} for pods"
        return _refusal("InsufficientResource", text, found=free)

    def _available(self, requirements: Requirements) -> int:
        # The table would price all of its types, once for each type.
        (machine,) = self._table.members(self.types)
        return 0 if machine.price_within(requirements) is None else self.types

    def _conflict(self, wanted: Requirement, known: Requirement) -> Refusal:
        return _conflict("the pod requires", wanted, "it has", known)

    def _no_offering(self, _: Variant) -> Refusal:
        return _refusal("NoOffering", "no offering of it is available")

    def _no_offering_near_devices(self) -> Refusal:
        return _refusal("NoOffering", "no offering of it is available where the devices are")


class Surveyor:
    """The evaluation of all hosts and instance types for one pod. The cluster must not change meanwhile."""

    def __init__(self, cluster: Cluster, asked: PendingPod, now: str) -> None:
        self._cluster = cluster
        self._planner = Planner(cluster, PlanOptions(now=now))
        in_plan = self._planner.ask(cluster.pod(asked.pod.key) or asked.pod)
        self._asked = in_plan if isinstance(in_plan, PendingPod) else asked
        self._planner.hosts.watch((self._asked,))
        self._limits = Limits(cluster)

    def hosts(self) -> Iterator[HostView]:
        """Yield what NodeClaims say that are on their way."""
        hosts = self._planner.hosts
        for host in hosts.all:
            if host.spec.origin in {Origin.SETTING_UP, Origin.PLANNED}:
                hosts.replay(host)
                yield HostView(host.spec.name, self._refusal_of(host))

    def types_of(self, template: PoolTemplate, *, is_counted: bool = False) -> Iterator[TypeView]:
        """Yield what each type of the node class says, by name. With `is_counted`, the limits have the node already."""
        table = self._planner.new_hosts.left(template, (self._asked.pod,)).table
        within = self._limits.within(template, table)
        backoffs = self._planner.hosts.backoffs.of(self._cluster.inventory.table(template))
        for number, machine in enumerate(table.machines):
            bit = 1 << number
            of_pool = [self._asked.failures.refusal] if self._asked.failures.closes(template.name) else []
            if not (bit & within or is_counted):
                of_pool.append(_refusal("LimitReached", "the limits of the NodePool leave no room for it"))
            backed_off = backoffs.among(bit, has_devices=self._asked.pod_class.has_devices)
            views = (
                self._view(place, table, bit, machine, [*of_pool, *refusals])
                for place, refusals in _places(template, machine, TypeBackoffs(backed_off))
            )
            anywhere = next(views)
            yield next((view for view in views if not view.refusals), anywhere) if anywhere.refusals else anywhere
        yield from self._left_out(template, {machine.name for machine in table.machines})

    def verdict(self) -> tuple[Refusal, ...]:
        """Return why a plan has no node for the pod, nothing where it has one."""
        placed = self._planner.place(self._asked)
        return () if isinstance(placed, Nomination) else placed

    def _refusal_of(self, host: PlannedNode) -> Refusal | None:
        found: Refusal | None = None
        for variant in self._asked.variants:
            answer = evaluate_host(host, self._asked, variant, self._planner.hosts.context)
            if isinstance(answer, HostPlacement):
                return None
            found = answer
        return found

    def _view(
        self, template: PoolTemplate, table: MachineTable, bit: int, machine: Machine, of_pool: list[Refusal]
    ) -> TypeView:
        asked, context = self._asked, self._planner.hosts.context
        known = template.requirements.narrowed(machine.requirements)
        name = f"{template.name}/{bit}"
        spec = HostSpec(name=name, origin=Origin.NEW, table=table, node_pool=template.name, taints=template.taints)
        node, variant = PlannedNode(spec, known, bit, {}), self._nearest_variant(known)
        host, point = _OneType(node, asked, context), len(context.journal)
        found = list(of_pool)
        if isinstance(with_volumes := volume_variants(node, asked, variant, context), Refusal):
            found.append(with_volumes)
        else:
            variant = with_volumes[0]
        found += host.label_refusals(variant)
        node.requirements = host.requirements
        choices = list(in_open_domains(node.labels, asked, variant, context.topology))
        if len(closed := [one for one in choices if isinstance(one, Refusal)]) == len(choices):
            found.append(closed[0])
        found += host.type_refusals(variant)
        host.select(node.kind_of(asked.pod_class.extended), bit, host.requirements)
        found += [refusal for _, refusal in resource_refusals(asked.pod_class.resource_checks, host)]
        # The next type gets the whole budget, and the shared devices that this one's DaemonSets took.
        context.journal.rollback(point)
        context.effort.of_pod = 0
        return TypeView(
            node_pool=template.name,
            name=machine.name,
            price=machine.price_within(template.requirements),
            refusals=tuple(found),
            requests=counts_on(asked.pod_class, host, machine.devices.devices.pools, Ledger()),
        )

    def _nearest_variant(self, known: Requirements) -> Variant:
        """Return the variant without preferences that has the fewest conflicts with these labels."""
        required = (one for one in self._asked.variants if not one.avoids)
        return min(required, key=lambda one: (one.requirements is None, len(conflicts(one.requirements or (), known))))

    def _left_out(self, template: PoolTemplate, listed: set[str]) -> Iterator[TypeView]:
        """Yield the types of the node class that the pool does not take, and those that are not valid."""
        node_class = template.pool.spec.template.spec.node_class_ref.name
        for name, written in sorted(self._cluster.inventory.instance_types.items()):
            if not written.belongs_to(node_class) or written.instance_type in listed:
                continue
            expanded = expand(written, self._cluster.features)
            if isinstance(expanded, tuple):
                invalid = _refusal("InvalidInstanceType", f"it is not valid: {expanded[0]}")
                yield TypeView(node_pool=template.name, name=name, refusals=(invalid,), is_foreign=True)
                continue
            known = template.requirements
            refusals = tuple(
                _conflict("nodes have", one, "the NodePool has", known.of(one.key))
                for one in conflicts(expanded.requirements.by_key.values(), known)
            )
            yield TypeView(node_pool=template.name, name=expanded.name, refusals=refusals, is_foreign=True)


def grouped(views: Iterable[TypeView]) -> tuple[TypeGroup, ...]:
    """Return the views with those that look the same as one, the nearest first."""
    equivalent = grouped_by(views, lambda view: view.signature)
    groups = [
        TypeGroup(names=tuple(sorted(view.name for view in same)), view=min(same, key=_price))
        for same in equivalent.values()
    ]
    return tuple(sorted(groups, key=lambda group: (group.view.distance, _price(group.view), group.view.node_pool)))


def _places(
    template: PoolTemplate, machine: Machine, backoffs: TypeBackoffs
) -> Iterator[tuple[PoolTemplate, list[Refusal]]]:
    """Yield the NodePool, and then the parts of it that a plan would try, each with the back-off that holds there."""
    obstacles = [one.term for one in backoffs.every if one.term]
    obstacles += (term for daemon in machine.unsettled for term in daemon.terms)
    for term in ((), *detours((machine,), obstacles)):
        if template.requirements.conflict(term) is None:
            place = msgspec.structs.replace(template, requirements=template.requirements.narrowed(term))
            backed_off = backoffs.within(place.requirements).every
            yield place, [refusal_of(backed_off, "its nodes")] if backed_off else []


def _price(view: TypeView) -> tuple[bool, float, str]:
    return view.price is None, view.price or 0.0, view.name


def _conflict(who: str, wanted: Requirement, other: str, known: Requirement) -> Refusal:
    return _refusal(REQUIREMENTS_CONFLICT, f"{who} {wanted.key} {values_text(wanted)}, {other} {had_text(known)}")


def _refusal(reason: str, message: str, found: int | None = None) -> Refusal:
    return Refusal(reason=reason, message=message, wake=ClusterEvent.SUPPLY, found=found)
