"""The labels that a host of a plan can still get, and the node that affinity and spread count in its place."""

from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.basics.requirements import FORMER_NAMES, HOSTNAME_LABEL, Requirement, Requirements
from dra_scheduling.inventory.daemonset_overhead import MADE_NODE
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.pods import Node, NodeSpec
from dra_scheduling.provisioning.host_spec import HostSpec, Origin


class HostLabels(NamedTuple):
    """A host under some requirements, with the instance types that are left, as bits."""

    spec: HostSpec
    requirements: Requirements
    types: int

    @property
    def name(self) -> str:
        """The name of its node, or of its NodeClaim until there is a node."""
        return self.spec.name if self.spec.node is None else self.spec.node.name

    @property
    def hostname(self) -> str:
        """Its hostname domain."""
        return self.name if self.spec.node is None else self.spec.node.labels.get(HOSTNAME_LABEL, self.name)

    @property
    def price(self) -> float:
        """The lowest price by the hour."""
        return self.spec.table.cheapest(self.types, self.requirements)

    def values(self, key: str) -> list[str]:
        """Return the values that the label can get, sorted."""
        return sorted(filter(None, self.spec.table.values_of(present_name(key), self.types, self.requirements)))

    def within(self, more: Iterable[Requirement]) -> "HostLabels | None":
        """Return the host under further requirements, None if no offering meets them."""
        if self.requirements.conflict(more := tuple(more)) is not None:
            return None
        requirements = self.requirements.narrowed(more)
        types = self.types & self.spec.table.offered(requirements)
        return HostLabels(self.spec, requirements, types) if types else None

    def node(self) -> Node:
        """Return one node that it can become. A plan pins every label on which the choice could change a verdict."""
        spec = self.spec
        labels = dict(spec.node.labels) if spec.node is not None and spec.origin is Origin.THERE else self._labels()
        return Node(metadata=ObjectMeta(name=self.name, labels=labels), spec=NodeSpec(taints=spec.taints))

    def _labels(self) -> dict[str, str]:
        known = self.requirements
        for machine in self.spec.table.by_price(self.types, known)[:1]:
            known = known.narrowed(machine.requirements)
            offerings = (one.requirements for one in machine.offerings)
            known = known.narrowed(next(one for one in offerings if known.conflict(one) is None))
        required = (*known.by_key.values(), *MADE_NODE.by_key.values())
        labels = {one.key: min(one.values) for one in required if one.values and not one.excludes}
        former = {name: labels[present] for name, present in FORMER_NAMES.items() if present in labels}
        return former | labels | {HOSTNAME_LABEL: self.hostname}


def present_name(key: str) -> str:
    """Return the name under which NodePools and instance types know a label."""
    return FORMER_NAMES.get(key, key)


def pinned(key: str, value: str) -> Requirement:
    """Return the requirement to be in one domain."""
    return Requirement(key=present_name(key), values=frozenset((value,)))
