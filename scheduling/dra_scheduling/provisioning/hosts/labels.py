"""The labels that a host of a plan can still get, and the node that affinity and spread count in its place."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from dra_scheduling.basics.requirements import FORMER_NAMES, HOSTNAME_LABEL, ZONE_LABEL, Requirement, Requirements
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.inventory.daemonset_overhead import MADE_NODE
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.pods import Node, NodeSpec
from dra_scheduling.provisioning.hosts.spec import HostSpec, Origin
from dra_scheduling.volumes.in_tree import DRIVER_ZONE_KEYS

ZONE_ALIASES = frozenset(DRIVER_ZONE_KEYS.values())
ALIASES = FORMER_NAMES | dict.fromkeys(sorted(ZONE_ALIASES), ZONE_LABEL)
"""The copies of labels that plans expect on a new node: deprecated names, and the zones of CSI drivers."""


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

    def models(self, measure: DeviceMeasure) -> frozenset[str]:
        """Return the models whose labels it has, or can still get."""
        if self.spec.node is not None and self.spec.origin is Origin.THERE:
            return measure.models_on(self.spec.node.labels)
        models = measure.models.values()
        return frozenset(one.name for one in models if all(text in self.values(key) for key, text in one.node_selector))

    def within(self, more: Iterable[Requirement]) -> HostLabels | None:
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
        labels = sample_labels((*known.by_key.values(), *MADE_NODE.by_key.values()))
        # A plan cannot pin a driver's zone label, so affinity and spread must not see one.
        return with_aliases(labels, FORMER_NAMES) | {HOSTNAME_LABEL: self.hostname}


def sample_labels(requirements: Iterable[Requirement]) -> dict[str, str]:
    """Return the first value of each label whose values are listed."""
    return {one.key: min(one.values) for one in requirements if one.values and not one.excludes}


def with_aliases(labels: Mapping[str, str], aliases: Mapping[str, str] = ALIASES) -> dict[str, str]:
    """Return the labels with a copy under each alias that is not set."""
    return {**{alias: labels[key] for alias, key in aliases.items() if key in labels}, **labels}


def present_name(key: str) -> str:
    """Return the name under which NodePools and instance types know a label."""
    return FORMER_NAMES.get(key, key)


def pinned(key: str, value: str) -> Requirement:
    """Return the requirement to be in one domain."""
    return Requirement(key=present_name(key), values=frozenset((value,)))
