"""Asks the rules whether a job fits with some pods gone, and counts what that costs."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget, never
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NO_HINTS, HintsOf, NodeHints, decide_pod, no_hints
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.fit.evaluate import NodePlacement, find_placement
from dra_scheduling.gangs.gang_search import PLACEMENT_STEPS
from dra_scheduling.gangs.job_placement import place_job, room_check
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import QUOTA
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, OutOfBudget
from dra_scheduling.topology.pod_terms import terms_of
from dra_scheduling.victims.group_claims import freed_group_claims
from dra_scheduling.victims.occupants import Occupant

EVICTION_STEPS = 40
"""In steps of the device search, by the time that it takes."""
HALVINGS = 3
"""So often the steps of a placement are halved after one has run out of them."""
ARRANGEMENTS = 24
"""So many places of moved jobs are tried, for a gang that has to fit around them."""
NO_FIT = Refusal(reason="TooFewVictims", message="its pods do not fit together", wake=ClusterEvent.ROOM)


class Trials:
    """The trials of one search, in one open statement. Volumes that are being detached count as gone in it."""

    def __init__(self, cluster: Cluster, statement: Statement, pods: Sequence[Pod], budget: SearchBudget) -> None:
        self._cluster, self._statement, self._pods, self._budget = cluster, statement, pods, budget
        self._gone: dict[Occupant, None] = {}
        self.steps, self.limit = 0, budget.steps
        self.placements = 0
        self.undecided = 0
        """How many placements ended without an answer, so that a failure proves nothing."""
        self.is_late = budget.is_late
        self.check: Callable[[], object] = never
        """May raise to end the search, where `is_late` would leave the victims half chosen."""
        cluster.volumes.attachments.finish_detaching(pods)

    @property
    def is_spent(self) -> bool:
        """Whether the budget is used up."""
        return self.steps >= self.limit or self.is_late()

    def has_steps_for(self, placements: int) -> bool:
        """Whether the job can be placed so often within the budget."""
        return self.steps + placements * len(self._pods) * PLACEMENT_STEPS < self.limit

    @contextmanager
    def with_steps(self, steps: int) -> Iterator[None]:
        """Let the block take so many steps, even if the search has none left."""
        before, self.limit = self.limit, max(self.limit, self.steps + steps if steps else 0)
        yield
        self.limit = before

    @contextmanager
    def undone(self) -> Iterator[None]:
        """Roll back what the block does."""
        start, gone = self._statement.checkpoint(), self._gone
        yield
        self._statement.rollback(start)
        self._gone = gone

    def evict_only(self, victims: Iterable[Occupant]) -> None:
        """Let exactly these pods be gone."""
        before, self._gone = self._gone, dict.fromkeys(victims)
        for one in before:
            if one not in self._gone:
                self.check()
                one.restore(self._statement)
                self.steps += EVICTION_STEPS
        for one in self._gone:
            if one not in before:
                self.check()
                one.evict(self._statement)
                self.steps += EVICTION_STEPS
        self._statement.unreserve_only(freed_group_claims(self._cluster, self._gone, self._pods))

    def place(self, nodes: Collection[str]) -> tuple[Assignment, ...]:
        """Return the job's placement on these nodes, empty if there is none. Nothing stays assumed."""
        self.placements += 1
        with self.undone():
            return self._place(self._pods, nodes, self._share, is_kept=False)

    def place_again(self, nodes: Collection[str], before: Iterable[Assignment]) -> tuple[Assignment, ...]:
        """Like `place`, but each member tries its earlier node first, and the clock does not count."""
        hints = {one.pod.key: NodeHints(nominated=(one.node,)) for one in before}
        self.placements += 1
        with self.undone():
            return self._place(self._pods, nodes, self._share.untimed, lambda pod: hints.get(pod.key, NO_HINTS))

    def room_check(self, nodes: Collection[str]) -> Callable[[], bool]:
        """Return a function that says whether the nodes may take the job, for far less than a placement."""
        return room_check(self._cluster, self._statement, self._pods, self._share, nodes)

    def still_fit(self, assignments: Sequence[Assignment]) -> bool:
        """Whether these pods fit on their nodes, with any devices. The clock does not count."""
        # Each alone first: a rollback would also drop what the nodes have answered since the evictions.
        if not all(map(self._on_its_node, assignments)):
            return False
        with self.undone():
            for one in assignments if len(assignments) > 1 else ():
                if (again := self._on_its_node(one)) is None:
                    return False
                self._statement.assume(again)
        return True

    def move(
        self, placed: Iterable[Assignment], victims: Sequence[Pod], nodes: Collection[str] | None = None
    ) -> dict[str, Assignment]:
        """Return, by a victim's UID, the place of its replacement once the job is placed, if there is one."""
        found: dict[str, Assignment] = {}
        with self.undone(), self._cluster.clock.starting_at(is_move=True):
            jobs = self._evict_by_job(victims)
            for assignment in placed:
                self._statement.assume(assignment)
            self._end_reservation()
            for pods in jobs:
                found |= self._replace(pods, nodes)
        return found

    def _end_reservation(self) -> None:
        """Lift what the job has reserved. It has its room by now, and would be counted twice."""
        cluster = self._cluster
        if cluster.reservations.terms and self._pods:
            own = cluster.holds.held_for(cluster.jobs.job_of(self._pods[0]).key)
            cluster.holds.lift([one for one in own if one.reservation or one.quota])

    def around_moves(
        self, moved: Collection[Occupant], victims: Iterable[Occupant], nodes: Collection[str]
    ) -> tuple[tuple[Assignment, ...], dict[str, Assignment]] | None:
        """Return the job's placement on these nodes and the moves, if it fits after the moved jobs have chosen.

        Each of these tries one node after the other, so the order of the job's members does not count.
        """
        pods, tries = [one.pod for one in sorted(moved, key=lambda one: -one.size)], iter(range(ARRANGEMENTS))
        closed = self.closed

        def search(jobs: Sequence[list[Pod]]) -> tuple[tuple[Assignment, ...], dict[str, Assignment]] | None:
            if not jobs:
                return (placed, {}) if (placed := self.place(nodes)) else None
            own = {pod.spec.node_name for pod in jobs[0]}
            # Back on its only node, it would not have moved.
            others = usable - own if len(own) == 1 else usable
            while others and not self.is_spent and next(tries, None) is not None:
                with self.undone():
                    with self._cluster.clock.starting_at(is_move=True):
                        moves = self._replace(jobs[0], others)
                    found = search(jobs[1:]) if len(moves) == len(jobs[0]) else None
                if found is not None:
                    return found[0], moves | found[1]
                if len(moves) < len(jobs[0]):
                    break
                others -= {max(moves.values(), key=lambda one: one.node in own).node}
            return None

        with self.undone():
            self.evict_only(one for one in victims if one not in moved)
            open_nodes = self._open_to_moves(closed)
            usable = frozenset(self._cluster.nodes) if open_nodes is None else open_nodes
            return search(self._evict_by_job(pods))

    def _evict_by_job(self, victims: Sequence[Pod]) -> list[list[Pod]]:
        jobs: dict[JobKey, list[Pod]] = {}
        self.steps += EVICTION_STEPS * len(victims)
        for pod in victims:
            jobs.setdefault(self._cluster.jobs.job_of(pod).key, []).append(pod)
            self._statement.evict(pod, EvictedAs.GONE)
        return list(jobs.values())

    def _replace(self, pods: Sequence[Pod], nodes: Collection[str] | None) -> dict[str, Assignment]:
        """Place the replacements of one job's evicted pods, and return their places by the UIDs of these."""
        found, uids = dict[str, Assignment](), {pod.key: pod.metadata.uid for pod in pods}
        pending = [self._statement.recreate(pod) for pod in _kept_together(self._cluster, pods)]
        while pending and (assignments := self._place(pending, nodes, self._share)):
            found |= {uids[one.pod.key]: one for one in assignments}
            pending = [pod for pod in pending if uids[pod.key] not in found]
        return found

    def places_of(
        self, moved: Collection[Occupant], placed: Sequence[Assignment], victims: Iterable[Occupant]
    ) -> dict[str, Assignment]:
        """Return what `move` does for some of the victims, once the others are gone. Nobody may be evicted yet."""
        # Sizes cannot be read while the pods are evicted by trial.
        pods = [one.pod for one in sorted(moved, key=lambda one: -one.size)]
        closed = self.closed
        with self.undone():
            self.evict_only(one for one in victims if one not in moved)
            return {} if self._lacks_quota(placed) else self.move(placed, pods, self._open_to_moves(closed))

    def _lacks_quota(self, placed: Iterable[Assignment]) -> bool:
        """Whether the job may not start because an older job has reserved its queue's limit or quota.

        A move frees no quota. Without this check, a pod would be evicted only because its replacement may pass that
        reservation.
        """
        if not self._cluster.holds.count_of(QUOTA):
            return False
        limits = self._cluster.limits
        with self.undone():
            for one in placed:
                if isinstance(limits.verdict(one.pod), Refusal):
                    return True
                limits.plan(one.pod, {})
        return False

    @cached_property
    def closed(self) -> frozenset[str]:
        """The nodes that are reserved against the job. That depends on shares, which evictions by trial change."""
        reserved = self._cluster.reservations
        numbers = reserved.closed_to(self._pods[0]) if reserved.terms else ()
        keys = (key for key, terms in reserved.terms.items() if terms.number in numbers)
        return frozenset(one.node for key in keys for one in reserved.holds_of(key))

    def _open_to_moves(self, closed: frozenset[str]) -> frozenset[str] | None:
        """Return the nodes for moved pods, None for all.

        The job may fit on nodes that another job has reserved, and only be kept out of them. If it moved a pod there
        instead, it would get round the reservation at that pod's cost.
        """
        return frozenset(self._cluster.nodes) - closed if closed and self.is_only_kept_out() else None

    def is_only_kept_out(self) -> bool:
        """Whether the job would fit if it passed all reservations."""
        with self._cluster.reservations.waived():
            return bool(self.place(self._cluster.nodes))

    def refusal(self, nodes: Collection[str]) -> Refusal:
        """Return why the job has no placement on these nodes."""
        cluster = self._cluster
        pod_class = present_class(cluster, self._pods[0])
        if isinstance(pod_class, Refusal):
            return pod_class
        if len(nodes) > 1 or self.undecided:
            return NO_FIT
        found = find_placement(pod_class, cluster.nodes[next(iter(nodes))], cluster.node_signatures.devices)
        if isinstance(found, NodePlacement):
            return NO_FIT
        return found if isinstance(found, Refusal) else found.refusal

    @property
    def _share(self) -> SearchBudget:
        """Hard placements must leave steps for trying more victims, which may make them easy."""
        halvings = HALVINGS if self.steps >= self.limit else min(self.undecided, HALVINGS)
        return replace(self._budget, steps=self.limit // 4 >> halvings)

    def _on_its_node(self, before: Assignment) -> Assignment | None:
        hints = NodeHints(nominated=(before.node,), within=(before.node,))
        outcome, steps = decide_pod(self._cluster, before.pod, self._share.untimed, hints)
        self.steps += steps + PLACEMENT_STEPS
        return outcome if isinstance(outcome, Assignment) else None

    def _place(
        self,
        pods: Sequence[Pod],
        nodes: Collection[str] | None,
        budget: SearchBudget,
        hints: HintsOf = no_hints,
        *,
        is_kept: bool = True,
    ) -> tuple[Assignment, ...]:
        found = place_job(self._cluster, self._statement, pods, budget, nodes, hints, is_kept=is_kept)
        self.steps += max(found.steps, PLACEMENT_STEPS * (len(found.assignments) or len(pods)))
        self.undecided += any(isinstance(one, OutOfBudget) for one in found.refusals)
        return found.assignments


def _kept_together(cluster: Cluster, pods: Sequence[Pod]) -> Iterator[Pod]:
    """Yield the pods of one job, each tied to the domain that a peer of its affinity selects.

    With exclusive placement only the leader has the affinity. Its followers select the domain that it got.
    """
    selecting = [one for one in pods if one.spec.node_selector]
    for pod in pods:
        domains = {
            term.key: peer.spec.node_selector[term.key]
            for term in terms_of(pod).affinity
            for peer in selecting
            if term.key in peer.spec.node_selector and term.selector.matches(peer, cluster.topology.namespaces)
        }
        yield replace(pod, spec=replace(pod.spec, node_selector=domains | pod.spec.node_selector)) if domains else pod
