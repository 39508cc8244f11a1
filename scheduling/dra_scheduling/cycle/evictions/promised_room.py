"""Spares a large gang its attempts while its victims end one by one, as long as counting proves that it lacks room.

An attempt costs work for every member and every victim. The count reads only the nodes that have changed. It is an
upper bound, so the gang has its attempt as soon as it may fit: on its promised nodes, or on any others.

The answers follow from the cluster alone. A snapshot needs nothing of what is kept here.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import controller_of
from dra_scheduling.cluster.pod_prechecks import bare_class
from dra_scheduling.cycle.search_policy import POD_STEPS
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.domain_room import room_of
from dra_scheduling.gangs.node_room import NodeRoom
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, IDLE
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.assignments import Promise
from dra_scheduling.state.change_log import Everything
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.victims.preemptor import COUNTED_CLASSES
from dra_scheduling.victims.promises import staying_pods

LARGE_GANG = 16
"""The attempts of gangs with a lower minimum cost little more than the count."""


class _GangRoom:
    """The room for the pending members of one gang, if its promises did not count."""

    def __init__(self, cluster: Cluster, job: Job) -> None:
        self._cluster, self.job, at = cluster, job, cluster.placements
        pods = list(filter(cluster.is_pending, cluster.jobs.members(job)))
        promises = [one for pod in pods if (one := at.promise_of(pod.metadata.uid))]
        self.uids = frozenset(pod.metadata.uid for pod in pods)
        self.promised = grouped((one.assignment.node, one.assignment.pod) for one in promises)
        self._first = promises[:1]
        self._needed = job.root.lacking({})
        self._owners = {job.key, *map(controller_of, pods)}
        terms = filter(None, (one.assignment.promise for one in promises))
        self._victims = [victim.uid for one in terms for victim in one.victims]
        self._kinds: Mapping[PodClass | None, Sequence[Pod]] = {}
        if len(promises) >= self._needed and _only_room_counts(cluster, pods, promises):
            with cluster.statement():
                self._lift(self.promised.keys())
                self._kinds = grouped_by(pods, partial(bare_class, self._cluster))
        self._own_room: dict[str, int] = {}
        """By promised node, the bounds of all classes together."""
        self._own_total, self._other_total, self._cursor = 0, 0, -1
        self._uncounted: set[str] = set()
        """The promised nodes that have changed, and count as empty. That needs no trial, and mostly is proof enough."""

    @property
    def is_current(self) -> bool:
        """Whether the job, its promises and the classes of its members are still the same. One stands for many."""
        cluster = self._cluster
        return (
            cluster.jobs.get(self.job.key) is self.job
            and all(cluster.placements.promise_of(one.assignment.pod.metadata.uid) is one for one in self._first)
            and all(bare_class(self._cluster, pods[0]) is one for one, pods in self._kinds.items())
        )

    def is_too_small(self) -> bool:
        """Whether an attempt would only find that the gang has to wait on."""
        cluster, victims = self._cluster, self._victims
        while victims and not cluster.placements.takes_room(victims[-1]):
            victims.pop()
        classes = [one for one in self._kinds if one is not None and one.refusal is None]
        if not victims or not 0 < len(classes) == len(self._kinds) <= COUNTED_CLASSES:
            return False
        if cluster.jobs.tally(self.job).counts.total() or any(map(cluster.holds.has_for, self._owners)):
            return False
        changed = cluster.changes.since(self._cursor)
        nodes = self.promised.keys() if changed is Everything.EVERYTHING else self.promised.keys() & changed
        if changed is Everything.EVERYTHING or any(node not in self.promised for node in changed):
            self._other_total = sum(map(self._elsewhere, classes))
        return self._promised_nodes_lack(nodes, classes, self._needed - self._other_total)

    def _elsewhere(self, pod_class: PodClass) -> int:
        cluster, local = self._cluster, pod_class.local or pod_class
        ranking, budget = local.ordered.ranking, SearchBudget(steps=POD_STEPS)
        evaluator = Evaluator(local, cluster.nodes, cluster.node_signatures.devices, budget, cluster.changes)
        ranking.refresh(cluster.nodes, cluster.changes, evaluator.evaluate)
        local.ordered.update()
        most = len(self._kinds[pod_class])
        if len(ranking.fits) >= most + len(self.promised) or any(ranking.undecided()):
            return most
        room = room_of(cluster, local, frozenset())
        return min(sum(room.on(node).pods for node in ranking.fits.keys() - self.promised.keys()), most)

    def _promised_nodes_lack(self, nodes: Collection[str], classes: Sequence[PodClass], needed: int) -> bool:
        cluster = self._cluster
        self._count(nodes, classes, NodeRoom.when_empty)
        self._uncounted.update(nodes)
        if self._uncounted and self._own_total >= needed:
            with cluster.statement():
                self._lift(self._uncounted)
                self._count(self._uncounted, classes, lambda bounds, state: bounds.on(state).pods)
            self._uncounted.clear()
        self._cursor = cluster.changes.end
        return self._own_total < needed

    def _count(
        self, nodes: Collection[str], classes: Sequence[PodClass], pods_on: Callable[[NodeRoom, NodeState], int]
    ) -> None:
        cluster = self._cluster
        bounds = [(room_of(cluster, one, frozenset()).bounds, len(self._kinds[one])) for one in classes if nodes]
        for node in nodes:
            state = cluster.nodes.get(node)
            room = sum([min(pods_on(one, state), most) for one, most in bounds]) if state else 0
            self._own_total += room - self._own_room.get(node, 0)
            self._own_room[node] = room

    def _lift(self, nodes: Collection[str]) -> None:
        for node in sorted(nodes):
            for pod in self.promised[node]:
                self._cluster.placements.set_plan(pod, None)


def _only_room_counts(cluster: Cluster, pods: Sequence[Pod], promises: Sequence[Promise]) -> bool:
    """Whether each member needs room of its own, and the promises depend on nothing that only an attempt looks at."""
    claims = [key for pod in pods for key in claim_keys(pod).values()]
    if len(set(claims)) < len(claims) or any(pod.has_storage for pod in pods):
        return False
    terms = filter(None, (one.assignment.promise for one in promises))
    reasons = {one.reason_for(victim) for one in terms for victim in one.victims}
    return reasons.isdisjoint((CONSOLIDATE, IDLE)) and not staying_pods(cluster, promises)


class PromisedRoom:
    """The large gangs that have promises, each with its count once that has been asked for."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._gangs: dict[JobKey, _GangRoom | None] = {}
        for one in cluster.placements.promised():
            self.waits(one.assignment.pod)

    def waits(self, pod: Pod) -> None:
        """Note that the pod's job has promises, and has had an attempt. Any change of a member brings one."""
        job = self._cluster.jobs.group_of(pod)
        if job is not None and job.is_gang and job.root.lacking({}) >= LARGE_GANG:
            self._gangs[job.key] = None

    def withdrawn(self, pod: Pod) -> None:
        """Note that the pod has lost its promise."""
        if self._gangs:
            self._gangs.pop(self._cluster.jobs.job_of(pod).key, None)

    def lacking_room(self) -> Collection[str]:
        """Return the UIDs of the pods that the room which has come free cannot help yet."""
        cluster = self._cluster
        # Devices that many nodes reach, and the claims of groups, are not counted node by node.
        if not self._gangs or not cluster.changes.is_exact or cluster.claims.of_groups:
            return ()
        with cluster.reservations.waived():
            found = [one.uids for one in map(self._without_room, list(self._gangs)) if one]
        return found[0] if len(found) == 1 else frozenset[str]().union(*found)

    def _without_room(self, key: JobKey) -> _GangRoom | None:
        known, job = self._gangs[key], self._cluster.jobs.get(key)
        try:
            if job is not None and (known is None or not known.is_current):
                known = self._gangs[key] = _GangRoom(self._cluster, job)
            if job is not None and known is not None and known.promised:
                return known if known.is_too_small() else None
        except Exception:  # noqa: BLE001, S110  the attempt meets the same defect, and reports it for this job alone
            pass
        del self._gangs[key]
        return None
