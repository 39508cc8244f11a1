"""The topology domains in which a plan may put a gang or a subgroup, those without a node so far included."""

from collections.abc import Iterable, Iterator
from itertools import islice
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, Requirements
from dra_scheduling.cluster import Cluster
from dra_scheduling.gangs.topology_domains import DomainPath
from dra_scheduling.inventory import MachineTable
from dra_scheduling.model.node_selectors import NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts
from dra_scheduling.provisioning.hosts.labels import pinned, present_name

MOST_DOMAINS = 64
"""So many of one level are tried from each source: existing hosts, and every NodePool."""
NEW_HOST = "+"
"""The hostname of a node that is still to be planned."""


class Confinement(NamedTuple):
    """Where members must be: by label the value, or None for any. A hostname is the name of a host of the plan."""

    labels: tuple[tuple[str, str | None], ...] = ()
    first_host: int | None = None
    """If set, the members keep off existing nodes, and off the hosts of the plan before this one."""
    size: float = inf
    """How much of the limits of its NodePool a new node may take, where the member fits on one that small."""

    @property
    def host(self) -> str | None:
        """The one host that members must be on, if there is one."""
        return dict(self.labels).get(HOSTNAME_LABEL)

    @property
    def term(self) -> NodeSelectorTerm:
        """The requirements on all other labels."""
        return NodeSelectorTerm(
            tuple(
                NodeSelectorRequirement(key, "Exists")
                if value is None
                else NodeSelectorRequirement(key, "In", (value,))
                for key, value in self.labels
                if key != HOSTNAME_LABEL
            )
        )

    def within(self, labels: tuple[str, ...], path: DomainPath) -> "Confinement | None":
        """Return the confinement to a domain as well, None if the two exclude each other.

        A node belongs to a topology only if it has all of its labels, those below the domain too.
        """
        known = dict.fromkeys(labels) | dict(self.labels)
        for label, value in zip(labels, path, strict=False):
            if known[label] not in {None, value}:
                return None
            known[label] = value
        return Confinement(tuple(known.items()))


class GangDomains:
    """The domains for a gang, as paths of values for some leading labels of a topology."""

    def __init__(self, cluster: Cluster, hosts: Hosts) -> None:
        self._cluster, self._hosts = cluster, hosts

    def of_hosts(self, labels: tuple[str, ...], names: Iterable[str]) -> Iterator[DomainPath]:
        """Yield the domains of these nodes and NodeClaims, each once. A host with an open or missing label has none."""
        planned, seen = {host.spec.name: host for host in self._hosts.all}, set()
        for name in names:
            host, state = planned.get(name), self._cluster.nodes.get(name)
            if host is None:
                known = {} if state is None else state.node.metadata.labels
            else:
                known = {key: values[0] for key in labels if len(values := host.labels.values(key)) == 1}
            path = tuple(name if key == HOSTNAME_LABEL else known.get(key, "") for key in labels)
            if all(path) and path not in seen:
                seen.add(path)
                yield path

    def of_node_pools(self, labels: tuple[str, ...], outer: Confinement) -> Iterator[DomainPath]:
        """Yield the domains in which NodePools could launch a node, the heaviest NodePool first."""
        inventory, given = self._cluster.inventory, dict(outer.labels)

        def paths(table: MachineTable, known: Requirements, rest: tuple[str, ...]) -> Iterator[DomainPath]:
            if not rest or rest[0] == HOSTNAME_LABEL:
                yield (outer.host or NEW_HOST,) if rest else ()
                return
            for value in sorted(filter(None, table.values_of(present_name(rest[0]), table.everything, known))):
                if given.get(rest[0]) in {None, value}:
                    below = paths(table, known.narrowed((pinned(rest[0], value),)), rest[1:])
                    yield from ((value, *path) for path in below)

        for template in inventory.templates():
            yield from islice(paths(inventory.table(template), template.requirements, labels), MOST_DOMAINS)
