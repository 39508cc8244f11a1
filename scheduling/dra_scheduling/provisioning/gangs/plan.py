"""Plans one gang: its minimum as a whole or not at all, then as much of its surplus as there are hosts for.

Members are placed by the planner like any pod, confined to the domain that is being tried. Domains are tried with
rollback. If none has room after some members had a host, all is tried again in the ways of `PlanRetry`.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import partial
from itertools import chain, islice, takewhile
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, ZONE_LABEL, Requirements
from dra_scheduling.blocked.gang_shapes import Levels
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains
from dra_scheduling.gangs.topology_domains import DomainPath, levels_of
from dra_scheduling.inventory import MachineTable
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.model.node_selectors import NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import nominated_nodeclaim
from dra_scheduling.provisioning.hosts.labels import pinned, present_name
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import PlannedNode
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.provisioning.topology.plan_topology import PoolDomains
from dra_scheduling.provisioning.topology.rounds import Verdict, Verdicts

MOST_DOMAINS = 64
"""So many of one level are tried from each source: existing hosts, and every NodePool."""
NEW_HOST = "+"
"""The hostname of a node that is still to be planned."""
NOT_PLANNED = "GangNotPlanned"
MOST_COMPARED = 4
"""The cheapest of so many feasible domains is chosen."""
TRIES, TRIES_PER_MEMBER = 1_000, 50
"""After so many placements, no further domain is tried."""
MAY_HELP = ClusterEvent.SUPPLY | ClusterEvent.MEMBERS | ClusterEvent.NODE | ClusterEvent.ROOM | ClusterEvent.DEVICES
NOT_ON_ONE_NODE = Refusal(reason=NOT_PLANNED, message="it does not fit on one node with the others", wake=MAY_HELP)
NOT_IN_ONE_DOMAIN = replace(NOT_ON_ONE_NODE, message="it does not fit in one domain with the others")
MOST_SIZES = 8
MOST_PROMOTED = 3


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
        others = (
            NodeSelectorRequirement(key, "Exists") if value is None else NodeSelectorRequirement(key, "In", (value,))
            for key, value in self.labels
            if key != HOSTNAME_LABEL
        )
        return NodeSelectorTerm(tuple(others))

    def within(self, labels: tuple[str, ...], path: DomainPath) -> Confinement | None:
        """Return the confinement to a domain as well, None if the two exclude each other.

        A node belongs to a topology only if it has all of its labels, those below the domain too.
        """
        known = dict.fromkeys(labels) | dict(self.labels)
        for label, value in zip(labels, path, strict=False):
            if known[label] not in {None, value}:
                return None
            known[label] = value
        return Confinement(tuple(known.items()))


MemberPlacer = Callable[[PendingPod, Confinement], Verdict]


class GangDomains:
    """The domains for a gang, also those without a node so far, as paths of values for leading labels of a topology."""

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


class PlanRetry(NamedTuple):
    """Another attempt for a gang whose early members took what later ones needed: a host, a domain or a limit."""

    promoted: tuple[Hashable, ...] = ()
    """The groups of pods that go first."""
    is_on_new_nodes: bool = False
    domain: tuple[str, str] | None = None
    """A label and its value, for the members that are `tied`."""
    tied: frozenset[PendingPod] = frozenset()
    size: float = inf


class GangPlan:
    """The plan for some pending members of a job. Those that run, or wait for a NodeClaim, count as placed."""

    def __init__(
        self,
        cluster: Cluster,
        hosts: Hosts,
        place: MemberPlacer,
        job: Job,
        pods: Sequence[PendingPod],
        limits: Limits | None = None,
    ) -> None:
        self._limits = limits or Limits(cluster)
        self._retry, self._first_host = PlanRetry(), len(hosts.all)
        self._crowded_out: PendingPod | None = None
        """The first member of this attempt that was refused after others had a host."""
        self._has_met_limit = False
        self._cluster, self._hosts, self._place, self._job, self._pods = cluster, hosts, place, job, pods
        self._aways = {asked.away for asked in pods if asked.away}
        """Rejections count by controller, and a leader has another one than its workers."""
        self._journal, self._domains = cluster.journal, GangDomains(cluster, hosts)
        self._counts: Counter[str] = cluster.jobs.counts(job)
        leaf_of = partial(cluster.jobs.leaf_of, job)
        self._anchors = grouped((leaf_of(pod), cluster.placements.node_of(pod.key)) for pod in cluster.jobs.placed(job))
        """By leaf, the hosts of its members."""
        self._pending = grouped_by(pods, lambda asked: leaf_of(asked.pod))
        self._placed: Verdicts = {}
        self._refused: dict[PendingPod, tuple[Refusal, ...]] = {}
        self._obstacle: tuple[int, tuple[Refusal, ...]] = (-1, ())
        self._tries_left = TRIES + TRIES_PER_MEMBER * len(pods)
        for pod in filter(cluster.is_pending, cluster.jobs.members(job)):
            if nominated := nominated_nodeclaim(cluster, pod):
                self._counts[leaf_of(pod)] += 1
                self._anchors.setdefault(leaf_of(pod), []).append(nominated.name)

    def run(self) -> Verdicts:
        """Return the verdict on each member. If the minimum has no hosts, the plan is as it was."""
        root = self._job.root
        if not root.is_satisfied(self._counts) and not self._attempt(PlanRetry()):
            # The other attempts are confined, so their obstacles would mislead.
            failure = self._failure(str(self._job.key))
            if self._crowded_out is None or not any(map(self._attempt, self._retries())):
                return dict.fromkeys(self._pods, failure)
        self._retry = PlanRetry(size=self._retry.size)
        self._refused.clear()
        self._extend(root, Confinement())
        failure = self._failure(f"its subgroup of {self._job.key}")
        return self._placed | {one: self._refused.get(one, failure) for one in self._pods if one not in self._placed}

    def _attempt(self, retry: PlanRetry) -> bool:
        self._retry, self._crowded_out, self._has_met_limit = retry, None, False
        self._limits.opened_sizes.clear()
        return self._satisfy(self._job.root, Confinement())

    def _retries(self) -> Iterator[PlanRetry]:
        """Yield further attempts, each by how the one before has failed."""
        others = other_hosts(self._pods, self._values_of)
        yield from self._variations(PlanRetry())
        for retry in takewhile(lambda _: self._tries_left > 0, others):
            yield retry
            yield from self._variations(retry)

    def _variations(self, failed: PlanRetry) -> Iterator[PlanRetry]:
        """Yield the attempt with smaller nodes if it met a limit, and with the member first that it had no host for."""
        for _ in range(MOST_PROMOTED + 1):
            late = self._crowded_out
            if late is None or self._tries_left <= 0:
                return
            sizes = smaller_sizes(self._limits.opened_sizes) if self._has_met_limit else ()
            yield from (failed._replace(size=size) for size in sizes if self._tries_left > 0)
            is_first = late.group == (failed.promoted or (self._first_member().group,))[0]
            if is_first or len(failed.promoted) == MOST_PROMOTED:
                return
            yield (failed := failed._replace(promoted=(late.group, *failed.promoted)))

    def _first_member(self) -> PendingPod:
        return next(one for leaf in self._job.root.leaves() for one in self._pending.get(leaf.name, ()))

    def _values_of(self, key: str) -> list[str]:
        return [path[0] for path in self._paths(self._job.root, (key,), Confinement())]

    def _rank(self, pods: Iterable[PendingPod]) -> int:
        """Return the sort key of these members: promoted ones come first."""
        promoted, groups = self._retry.promoted, {one.group for one in pods}
        return next((rank for rank, group in enumerate(promoted) if group in groups), len(promoted))

    def _members(self, group: MemberGroup) -> list[PendingPod]:
        pods = [one for leaf in group.leaves() for one in self._pending.get(leaf.name, ())]
        return sorted(pods, key=lambda one: self._rank((one,))) if self._retry.promoted else pods

    def _satisfy(self, group: MemberGroup, outer: Confinement) -> bool:
        """Place what the group lacks to its minimum, in the cheapest domain of the narrowest level that has one."""
        start = len(self._journal)
        for choices in self._choices(group, outer):
            best = choices[0] if len(choices) == 1 else self._cheapest(group, choices)
            if best is not None and self._fill(group, best):
                return True
            self._journal.rollback(start)
        return False

    def _cheapest(self, group: MemberGroup, choices: Sequence[Confinement]) -> Confinement | None:
        start, known = len(self._journal), len(self._hosts.all)
        costs: dict[Confinement, tuple[int, float, int]] = {}
        for choice in choices:
            if self._fill(group, choice):
                added = self._hosts.all[known:]
                costs[choice] = sum(map(self._risk, added)), sum(host.labels.price for host in added), len(added)
            self._journal.rollback(start)
            if self._tries_left <= 0 or len(costs) == MOST_COMPARED or costs.get(choice) == (0, 0, 0):
                break
        return min(costs, key=costs.__getitem__, default=None)

    def _risk(self, host: PlannedNode) -> int:
        """Return how many ways around the gang's earlier failures were given up for a new host."""
        return sum(
            next((rank for rank, step in enumerate(away) if host.requirements.is_within((step,))), len(away))
            for away in self._aways
        )

    def _fill(self, group: MemberGroup, where: Confinement) -> bool:
        children: Sequence[MemberGroup] = group.children
        if self._retry.promoted:
            children = sorted(children, key=lambda child: self._rank(self._members(child)))
        for child in children:
            if not group.is_satisfied(self._counts) and not child.is_satisfied(self._counts):
                self._satisfy(child, self._settled(group, where))
        for child in children:
            if more := group.lacking_anywhere(self._counts):
                self._place_members(child, self._settled(group, where), self._counts[child.name] + more)
        if not group.children:
            self._place_members(group, where, group.minimum)
        return group.is_satisfied(self._counts)

    def _extend(self, group: MemberGroup, outer: Confinement) -> None:
        """Place the surplus of a satisfied group, as near to its other members as there are hosts."""
        for choices in self._choices(group, outer):
            # A group with a minimum of 0 has no domain until its first member has a host.
            is_free = not self._hosts_of(group)
            for where in choices:
                for child in group.children:
                    if child.is_satisfied(self._counts) or self._satisfy(child, self._settled(group, where)):
                        self._extend(child, self._settled(group, where))
                if not group.children:
                    self._place_members(group, where, self._counts[group.name] + len(self._pods))
                if is_free and self._hosts_of(group):
                    break

    def _place_members(self, leaf: MemberGroup, where: Confinement, enough: int) -> None:
        topology = self._hosts.context.topology
        for stage in PoolDomains if topology.spreads else (PoolDomains.NONE,):
            topology.pool_domains = stage
            self._place_until_stable(leaf, where, enough)

    def _place_until_stable(self, leaf: MemberGroup, where: Confinement, enough: int) -> None:
        topology, before = self._hosts.context.topology, -1
        # With affinity or spread, one member may open a domain for another.
        while before < 0 or (topology.terms and before < len(self._placed)):
            before, refusals = len(self._placed), dict[object, Verdict]()
            for asked in self._members(leaf):
                if asked in self._placed or self._counts[leaf.name] >= enough:
                    continue
                kind = topology.group_of(asked)
                verdict = refusals.get(kind) or self._try(asked, self._settled(leaf, where))
                if isinstance(verdict, Nomination):
                    self._count(leaf.name, asked, verdict)
                else:
                    refusals[kind] = self._refused[asked] = verdict

    def _try(self, asked: PendingPod, where: Confinement) -> Verdict:
        self._tries_left -= 1
        retry = self._retry
        inside = where.within(retry.domain[:1], retry.domain[1:]) if retry.domain and asked in retry.tied else where
        if inside is None:
            return (NOT_IN_ONE_DOMAIN,)
        first_host = self._first_host if retry.is_on_new_nodes else None
        verdict = self._place(asked, inside._replace(first_host=first_host, size=retry.size))
        if not isinstance(verdict, Nomination):
            if self._placed:
                self._crowded_out = self._crowded_out or asked
                self._has_met_limit |= any(one.reason == LIMIT_REACHED.reason for one in verdict)
            domain = ", ".join(f"{key}={value}" for key, value in where.labels if value and key != HOSTNAME_LABEL)
            about = f"pod {asked.pod.metadata.name}{f' in {domain}' if domain else ''}"
            self._note_obstacle(framed(verdict[0], f"{about}: "), *verdict[1:])
        return verdict

    def _count(self, leaf: str, asked: PendingPod, nomination: Nomination) -> None:
        anchors = self._anchors.setdefault(leaf, [])
        anchors.append(nomination.node or nomination.node_claim)
        self._placed[asked] = nomination
        self._counts[leaf] += 1
        for inverse in (anchors.pop, self._placed.popitem, partial(self._counts.subtract, [leaf])):
            self._journal.note(inverse)

    def _settled(self, group: MemberGroup, where: Confinement) -> Confinement:
        """Return the confinement with the name that its new host has, once a member of the group is on it."""
        if where.host == NEW_HOST and (hosts := self._hosts_of(group)):
            return Confinement(tuple((dict(where.labels) | {HOSTNAME_LABEL: hosts[0]}).items()))
        return where

    def _hosts_of(self, group: MemberGroup) -> list[str]:
        return [host for leaf in group.leaves() for host in self._anchors.get(leaf.name, ())]

    def _choices(self, group: MemberGroup, outer: Confinement) -> Iterator[list[Confinement]]:
        """Yield the domains of each level, from the preferred one up to the required one."""
        levels = levels_of(self._cluster, self._job, group.constraint) if group.constraint.is_set else Levels((), 0, 0)
        if isinstance(levels, Refusal):
            self._note_obstacle(levels)
            return
        for depth in range(levels.preferred or levels.required, levels.required - 1, -1):
            if not group.name:
                # A refusal must not be about a level that is only preferred.
                self._obstacle = (-1, ())
            paths = self._paths(group, levels.labels[:depth], outer) if depth else [()]
            choices = [found for path in paths if (found := outer.within(levels.labels, path)) is not None]
            if not choices and depth == levels.required:
                message = f"no NodePool sets the labels {', '.join(levels.labels[:depth])} for a domain that it may use"
                self._note_obstacle(Refusal(reason=NOT_PLANNED, message=message, wake=MAY_HELP))
            yield choices

    def _paths(self, group: MemberGroup, labels: tuple[str, ...], outer: Confinement) -> list[DomainPath]:
        """Return the domains of the group's members if it has any; else those with room, then all that can grow."""
        if anchors := self._hosts_of(group):
            return list(self._domains.of_hosts(labels, anchors))
        pods = self._members(group)
        made = (state.node.name for one in pods for _, state in self._cluster.nodes_made_for(one.pod))
        budget = self._hosts.context.budget
        roomy = (node for one in pods[:1] for node in self._cluster.statement().evaluate(one.pod_class, budget))
        planned = (host.spec.name for host in reversed(self._hosts.all) if not host.is_full)
        existing = (
            one for one in self._domains.of_hosts(labels, chain(made, planned, roomy)) if outer.within(labels, one)
        )
        return list(dict.fromkeys((*islice(existing, MOST_DOMAINS), *self._domains.of_node_pools(labels, outer))))

    def _note_obstacle(self, *refusals: Refusal) -> None:
        """Keep the refusals of the attempt that got furthest."""
        if len(self._placed) > self._obstacle[0]:
            self._obstacle = len(self._placed), refusals

    def _failure(self, subject: str) -> tuple[Refusal, ...]:
        _, refusals = self._obstacle
        message, reason = f"{subject} gets new nodes only if its whole minimum fits", NOT_PLANNED
        if self._tries_left <= 0:
            message, reason = f"{message}, and not all domains could be tried", OUT_OF_BUDGET
        elif not refusals:
            message = f"{message}, and too few of its pods can be planned now"
        return (Refusal(reason=reason, message=message, wake=MAY_HELP), *refusals)


def other_hosts(pods: Sequence[PendingPod], domains: Callable[[str], Iterable[str]]) -> Iterator[PlanRetry]:
    """Yield attempts for members that follow the first one by affinity, or by a shared claim or volume."""
    terms = {one.identity: one for pod in pods for one in pod.domains if isinstance(one, AffinityDomains)}
    tied: dict[str, set[PendingPod]] = {}
    for identity, term in terms.items():
        tied.setdefault(term.key, set()).update(
            pod for pod in pods if term.selects(pod.pod) or any(one.identity == identity for one in pod.domains)
        )
    if sharing := [pod for pod in pods if pod.shared_claims or pod.has_storage]:
        tied.setdefault(ZONE_LABEL, set()).update(sharing)
    for key, members in tied.items():
        for value in () if key == HOSTNAME_LABEL else domains(key):
            yield PlanRetry(domain=(key, value), tied=frozenset(members))
    if tied:
        yield PlanRetry(is_on_new_nodes=True)


def smaller_sizes(sizes: Iterable[float]) -> list[float]:
    """Return some of the sizes below the largest, in descending order and down to the smallest."""
    below = sorted(set(sizes))[:-1]
    count = min(len(below), MOST_SIZES)
    return [below[step * (len(below) - 1) // max(count - 1, 1)] for step in reversed(range(count))]
