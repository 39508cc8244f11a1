"""What a job lacks for its next step, as a tree of numbers: equal members are one kind and a count."""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.mappings import summed
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed
from dra_scheduling.blocked.gang_shapes import Levels, too_few_pods, unknown_subgroup
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NodeHints
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains, AntiAffinityDomains
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.foreign_members import foreign_members
from dra_scheduling.gangs.topology_domains import levels_of
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.members.membership import member_rank
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.run_times import TOO_LONG
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.domains import Domains


class MemberKind(msgspec.Struct, frozen=True, eq=False):
    """Pending members that can swap places. `only` is the node that a plan ties them to, as in `NodeHints`."""

    pod_class: PodClass | Refusal
    only: str | None
    pods: list[Pod]


class EqualMembers(NamedTuple):
    """The pods of one kind in one leaf, in scheduling order."""

    kind: MemberKind
    pods: tuple[Pod, ...]


class TaskFloor(NamedTuple):
    """For one entry of `members`: what its task lacks if it is the task's first, and the task's pods in later ones."""

    lacking: int = 0
    later_pods: int = 0


class Shortfall(msgspec.Struct, frozen=True, kw_only=True, eq=False):
    """A group that needs `needed` of its `children`, or if it is a leaf, of the pods in `members`.

    Every way to get there places at least `size` pods, and `demand` of each kind. `pending` counts all that wait.
    `anchors` are the nodes of members that are placed already. With `floors`, the members are of several tasks.
    """

    name: str
    levels: Levels | None
    needed: int
    children: tuple[Shortfall, ...] = ()
    members: tuple[EqualMembers, ...] = ()
    floors: tuple[TaskFloor, ...] = ()
    size: int
    demand: Mapping[MemberKind, int]
    pending: Mapping[MemberKind, int]
    anchors: frozenset[str]

    @property
    def main_kind(self) -> MemberKind:
        """The kind of which most pods are needed."""
        return max(self.pending, key=lambda kind: (self.demand[kind], self.pending[kind]))

    def with_first(self, kind: MemberKind) -> Shortfall:
        """Return the same shortfall with the members of one kind, and their subgroups, in front."""
        children = sorted((child.with_first(kind) for child in self.children), key=lambda one: kind not in one.pending)
        members = self.members if self.floors else sorted(self.members, key=lambda one: one.kind is not kind)
        return msgspec.structs.replace(self, children=tuple(children), members=tuple(members))

    def walk(self) -> Iterator[Shortfall]:
        """Yield this group and all below it."""
        yield self
        for child in self.children:
            yield from child.walk()


class NextStep:
    """The smallest step of a job that the first of some pending members can be a part of.

    That is the minimum of the topmost group above the pod that is not satisfied. If all are, it is the pod alone.
    """

    def __init__(self, cluster: Cluster, job: Job, pods: Sequence[Pod]) -> None:
        self._cluster, self.job = cluster, job
        self.hints: Mapping[ObjectKey, NodeHints] = {}
        self._counts = cluster.jobs.counts(job)
        self.is_surplus = job.root.is_satisfied(self._counts)
        self._leaf = cluster.jobs.leaf_of(job, pods[0])
        self._path = _path_to(job.root, self._leaf)
        self._unit = next((group for group in self._path if not group.is_satisfied(self._counts)), None)
        leaves = {leaf.name for leaf in self._unit.leaves()} if self._unit else set()
        self.pods = [pods[0], *(pod for pod in pods[1:] if leaves and cluster.jobs.leaf_of(job, pod) in leaves)]
        """The pods that share the fate of this step."""
        self.unready: dict[ObjectKey, Refusal] = {}
        """The pods that cannot be tried, such as those with a scheduling gate."""
        self.resolved: dict[ObjectKey, ResolvedClaims] = {}
        """The claims of the other pods, before any is placed."""
        self.kinds: list[MemberKind] = []
        self.shared_claims: set[ObjectKey] = set()
        self.domains: list[Domains] = []
        """The required affinity and spread terms of all members."""
        self.opening: set[Hashable] = set()
        """The keys of those by which placing one member can open a node for another."""
        self._members: dict[str, dict[MemberKind, list[Pod]]] = {}
        self._anchors: Mapping[str, Iterable[str]] = {}
        self._levels: dict[str, Levels] = {}

    @property
    def subgroup(self) -> str:
        """The name of the group whose minimum the step meets; none for the whole job, or for a pod alone."""
        return "" if self._unit is None else self._unit.name

    @property
    def size(self) -> int:
        """How many pods the step places at least."""
        return 1 if self._unit is None else self._unit.lacking(self._counts)

    def shortfall(self, hints: Mapping[ObjectKey, NodeHints]) -> Shortfall | Refusal:
        """Return what is to be placed, or what the job has to wait for."""
        cluster, job, self.hints = self._cluster, self.job, hints
        if not self._path:
            return unknown_subgroup(job, self._leaf)
        for group in job.root.walk():
            if group.constraint.is_set:
                levels = levels_of(cluster, job, group.constraint)
                if isinstance(levels, Refusal):
                    return levels
                self._levels[group.name] = levels
        counts = self._counts + self._by_leaf(self.pods)
        if refusal := self._incomplete(counts):
            return refusal
        counts -= self._by_leaf(self._resolve_claims())
        # The gang is attempted whenever a member's claim arrives, so this comes before the costly part.
        if self.unready and (refusal := self._incomplete(counts)):
            return refusal
        if self._levels or job.root.children:
            self._anchors = cluster.jobs.tally(job).nodes
        self._sort_into_kinds(sorted([pod for pod in self.pods if pod.key in self.resolved], key=member_rank))
        return self._lacking(job.root) or self._too_few(self._unit or job.root, counts)

    def _by_leaf(self, pods: Iterable[Pod]) -> Counter[str]:
        return Counter(self._cluster.jobs.leaf_of(self.job, pod) for pod in pods)

    def _incomplete(self, counts: Mapping[str, int]) -> Refusal | None:
        """Return what the job waits for, if so many pods in each leaf are too few for the step."""
        return None if self._unit is None or self._unit.is_satisfied(counts) else self._too_few(self._unit, counts)

    def _too_few(self, group: MemberGroup, counts: Mapping[str, int]) -> Refusal:
        refused = list(filter(None, map(self._cluster.blocked.checks.of_policy, self.pods)))
        if refused and (len(refused) == len(self.pods) or refused[0].reason == TOO_LONG):
            return refused[0]
        if stand_in := next((pod for pod in self.pods if pod.key in self.unready and is_stand_in(pod)), None):
            # It has no condition of its own that could say this.
            why = self.unready[stand_in.key]
            lead = self.job.key.sentence(f"waits for pod {stand_in.metadata.name}: ")
            return framed(replace(why, wake=why.wake | ClusterEvent.MEMBERS, facts=replace(why.facts, lead=lead)), lead)
        remark = ""
        if others := self._awaited_schedulers():
            remark = f"; some are left to {min(others)}: if it does not bind them, recreate all pods for one scheduler"
        return too_few_pods(self.job, group, counts, remark)

    def _awaited_schedulers(self) -> set[str]:
        """Return the other schedulers that have pending members. These count towards the minimum once bound."""
        has_others = self._cluster.jobs.size(self.job) > len(self.pods) + self._counts.total()
        foreign = foreign_members(self._cluster, self.job) if has_others else ()
        return {pod.spec.scheduler_name for pod in foreign if not pod.spec.node_name}

    def _resolve_claims(self) -> list[Pod]:
        """Fill `resolved` and `unready`, and return the pods that cannot be tried."""
        for pod in self.pods:
            if isinstance(resolved := usable_claims(self._cluster, pod, self.job), Refusal):
                self.unready[pod.key] = resolved
            else:
                self.resolved[pod.key] = resolved
        return [pod for pod in self.pods if pod.key in self.unready]

    def _sort_into_kinds(self, pods: Sequence[Pod]) -> None:
        claimed = ((pod, self.resolved[pod.key]) for pod in pods)
        ready = [(pod, class_of(self._cluster, pod, one), _claims_of(pod, one)) for pod, one in claimed]
        users = Counter(key for _, _, claims in ready for key in claims)
        self.shared_claims = {key for key, count in users.items() if count > 1}
        classes = dict.fromkeys(found for _, found, _ in ready if isinstance(found, PodClass))
        terms = {key: one for found in classes for key, one in terms_of_class(found).items()}
        self.domains = list(terms.values())
        kinds: dict[Hashable, MemberKind] = {}
        for pod, found, claims in ready:
            only = self.hints[pod.key].only
            shared = tuple(key if key in self.shared_claims else None for key in claims)
            key = (found, only, shared, tuple(one.selects(pod) for one in self.domains))
            kind = kinds.setdefault(key, MemberKind(found, only, []))
            kind.pods.append(pod)
            self._members.setdefault(self._cluster.jobs.leaf_of(self.job, pod), {}).setdefault(kind, []).append(pod)
        self.kinds = list(kinds.values())
        self.opening = {key for key, one in terms.items() if self._may_open(key, one)}

    def _may_open(self, key: Hashable, term: Domains) -> bool:
        selected = [term.selects(kind.pods[0]) for kind in self.kinds]
        if isinstance(term, AntiAffinityDomains) or not any(selected):
            return False
        # Pods that all have affinity to one another only ever join domains that are open already.
        owners = [isinstance(one.pod_class, PodClass) and key in terms_of_class(one.pod_class) for one in self.kinds]
        return not isinstance(term, AffinityDomains) or owners != selected

    def _lacking(self, group: MemberGroup) -> Shortfall | None:
        """Return the shortfall of a group on the path or below the unit; None if it has too few pods."""
        if not group.children:
            return self._lacking_pods(group)
        if group.lacking_anywhere(self._counts):
            return self._lacking_total(group)
        if group.is_satisfied(self._counts):
            candidates, needed = [self._path[self._path.index(group) + 1]], 1
        else:
            candidates = [child for child in group.children if not child.is_satisfied(self._counts)]
            needed = group.minimum - (len(group.children) - len(candidates))
        # A subgroup that runs in part is completed before another one is started.
        children = sorted(filter(None, map(self._lacking, candidates)), key=lambda child: not child.anchors)
        if len(children) < needed:
            return None
        pending = summed(child.pending for child in children)
        return Shortfall(
            name=group.name,
            levels=self._levels.get(group.name),
            needed=needed,
            children=tuple(children),
            size=sum(sorted(child.size for child in children)[:needed]),
            demand={kind: sum(sorted(child.demand.get(kind, 0) for child in children)[:needed]) for kind in pending},
            pending=pending,
            anchors=frozenset[str]().union(*(self._anchors.get(leaf.name, ()) for leaf in group.leaves())),
        )

    def _lacking_total(self, group: MemberGroup) -> Shortfall:
        """Return the pods of all tasks as one leaf. `_incomplete` has shown that there are enough."""
        members, floors = list[EqualMembers](), list[TaskFloor]()
        pending, of_tasks = Counter[MemberKind](), Counter[MemberKind]()
        for task in group.children:
            kinds, lacking = self._members.get(task.name, {}), task.lacking(self._counts)
            left = count = sum(map(len, kinds.values()))
            for kind, pods in kinds.items():
                members.append(EqualMembers(kind, tuple(pods)))
                floors.append(TaskFloor(lacking if left == count else 0, left - len(pods)))
                left -= len(pods)
                pending[kind] += len(pods)
                of_tasks[kind] += max(lacking - (count - len(pods)), 0)
        needed = group.lacking(self._counts)
        spare = pending.total() - needed
        return Shortfall(
            name=group.name,
            levels=self._levels.get(group.name),
            needed=needed,
            members=tuple(members),
            floors=tuple(floors),
            size=needed,
            demand={kind: max(count - spare, of_tasks[kind]) for kind, count in pending.items()},
            pending=pending,
            anchors=frozenset[str]().union(*self._anchors.values()),
        )

    def _lacking_pods(self, leaf: MemberGroup) -> Shortfall | None:
        members = [EqualMembers(kind, tuple(pods)) for kind, pods in self._members.get(leaf.name, {}).items()]
        needed = max(leaf.minimum - self._counts[leaf.name], 1)
        spare = sum(len(one.pods) for one in members) - needed
        if spare < 0:
            return None
        if not spare:
            # With a leader placed first, the bound for its many workers is exact.
            members.sort(key=lambda one: len(one.pods))
        return Shortfall(
            name=leaf.name,
            levels=self._levels.get(leaf.name),
            needed=needed,
            members=tuple(members),
            size=needed,
            demand={kind: max(len(pods) - spare, 0) for kind, pods in members},
            pending={kind: len(pods) for kind, pods in members},
            anchors=frozenset(self._anchors.get(leaf.name, ())),
        )


def terms_of_class(pod_class: PodClass) -> dict[Hashable, Domains]:
    """Return the required affinity and spread terms of a class, under keys that hold across classes."""
    return {(type(one), one.identity): one for check in pod_class.checks for one in check.domains}


def _claims_of(pod: Pod, resolved: ResolvedClaims) -> list[ObjectKey]:
    """Return the claims, of devices and of volumes, through which placing the pod may tie others down."""
    return [*(item.claim.key for item in resolved.claims), *(one.key for one in volume_claims(pod))]


def _path_to(group: MemberGroup, leaf: str) -> list[MemberGroup]:
    """Return the groups from this one down to the leaf; empty if there is no such leaf."""
    if not group.children:
        return [group] if group.name == leaf else []
    return next(([group, *path] for child in group.children if (path := _path_to(child, leaf))), [])
