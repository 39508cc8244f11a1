"""Lets a driver or head start only if that leaves room for executors. Their size is unknown until it asks for them.

A driver is *idle* while none of its executors has a place. Idle drivers get at most half of the CPU and memory, so a
burst of applications starts in waves. Nothing is held: the answer follows from the pods.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.fit.backfill import ReservedNodes
from dra_scheduling.fit.rules import NODE_RULES, BareNode, BarePod, first_refusal, prepare
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NODE_RESOURCES
from dra_scheduling.state.change_log import ChangeLog

TOO_MANY_DRIVERS, BEHIND_RESERVATION = "TooManyDrivers", "DriverBehindReservation"
_MAY_START = ClusterEvent.MEMBERS | ClusterEvent.ROOM | ClusterEvent.NODE | ClusterEvent.QUEUES


class DriverAdmission:
    """The refusals of drivers that would start without any executor."""

    def __init__(self, charges: ClusterCharges, reserved: ReservedNodes, changes: ChangeLog) -> None:
        self._charges, self._reserved, self._changes = charges, reserved, changes
        self._sources, self._jobs = charges.sources, charges.sources.jobs
        self._known: dict[Hashable, Refusal | None] = {}
        self._known_at: Hashable = None

    def refusal(self, pod: Pod) -> Refusal | None:
        """Return why a pending driver has to wait; None for any other pod."""
        placements = self._sources.placements
        if not self._jobs.drivers.is_driver(pod) or placements.takes_room(pod.metadata.uid) or not self._is_idle(pod):
            return None
        job = self._jobs.job_of(pod)
        if job.root.lacking({}) > 1 or placements.pods[pod.key].spec.node_name:
            return None
        return self._behind_reservation(pod) or self._crowded(pod, job)

    def _is_idle(self, driver: Pod) -> bool:
        """Whether it has no executor, and is to get one. A cluster that serves users may well stay without."""
        jobs = self._jobs
        if jobs.lifetime(driver) is not Lifetime.JOB or len(jobs.job_of(driver).root.children) == 1:
            return False
        return not any(map(self._sources.placements.is_committed, jobs.drivers.executors_of(driver)))

    def _behind_reservation(self, pod: Pod) -> Refusal | None:
        """Executors pass reservations, so a stream of new drivers could starve the reserving job."""
        reserved, jobs, placements = self._reserved, self._jobs, self._sources.placements
        closed = reserved.closed_to(pod) if reserved.terms else ()
        for key in sorted(JobKey(*key) for key, terms in reserved.terms.items() if terms.number in closed):
            lone = placements.pods.get(ObjectKey(key.namespace, key.name))
            if (holder := jobs.get(key) or (jobs.job_of(lone) if lone else None)) is None:
                continue
            holds = filter(None, (*reserved.holds_of(key), reserved.quotas.get(key)))
            awaited = (uid for one in holds if (kept := one.reservation or one.quota) for uid in kept.awaited)
            drivers = filter(None, map(jobs.drivers.driver_of, filter(None, map(placements.pod_with, awaited))))
            if any(one.metadata.creation_timestamp > holder.created for one in drivers):
                message = f"waiting until {key} has started, whose reserved room the executors of later jobs have taken"
                return Refusal(reason=BEHIND_RESERVATION, message=message, wake=_MAY_START | ClusterEvent.SHARES)
        return None

    def _crowded(self, pod: Pod, job: Job) -> Refusal | None:
        if self._changes.journal.is_open:
            return self._counted(pod, job)
        if self._known_at != (now := (self._changes.end, self._sources.tree.revision)):
            self._known, self._known_at = {}, now
        spec = pod.spec
        nodes = repr((spec.node_selector, spec.affinity.node_affinity, spec.tolerations))
        if (key := (job.queue, job.priority, pod_requests(pod), nodes)) not in self._known:
            self._known[key] = self._counted(pod, job)
        return self._known[key]

    def _counted(self, pod: Pod, job: Job) -> Refusal | None:
        jobs, at = self._jobs, self._sources.placements
        placed = (at.pods[key] for keys in jobs.drivers.drivers.values() for key in keys if at.commitment_of(key))
        idle = [one for one in placed if not one.metadata.is_deleting and self._is_idle(one)]
        # Drivers that never get an executor are not to stop other queues or higher priorities altogether.
        if not any(one.queue == job.queue and one.priority >= job.priority for one in map(jobs.job_of, idle)):
            return None
        if (what := next(self._of_queues(pod, job, idle), None) or self._of_nodes(pod, idle)) is None:
            return None
        message = f"waiting until other drivers have an executor: those without one may take only half of {what}"
        return Refusal(reason=TOO_MANY_DRIVERS, message=message, wake=_MAY_START)

    def _of_queues(self, pod: Pod, job: Job, idle: Sequence[Pod]) -> Iterator[str]:
        """Yield the limits and quotas of which idle drivers would have more than half."""
        tree, charges = self._sources.tree, self._charges
        for queue in tree.path(job.queue) if tree and tree.refusal(job.queue) is None else ():
            below = [one for one in idle if queue in tree.path(self._jobs.job_of(one).queue)]
            own, held = charges.demand((pod,)), charges.held_by(below)
            for name in filter(own.get, sorted(own)):
                quota, limit, _ = tree.terms(queue).allowance(name)
                if 2 * (own[name] + held.get(name, 0)) > (limit if job.is_preemptible else min(quota, limit)):
                    yield f"the {name} that queue {queue} may use"

    def _of_nodes(self, pod: Pod, idle: Sequence[Pod]) -> str | None:
        """Return a resource of which idle drivers would have more than half, on the nodes that this one can use."""
        nodes, at, own = self._sources.nodes, self._sources.placements, pod_requests(pod)
        checks = prepare(NODE_RULES, BarePod(pod)).checks
        asked = Counter({name: 2 * own.get(name) for name in NODE_RESOURCES if own.get(name)})
        for one in idle:
            if (state := nodes.get(at.node_of(one.key))) and first_refusal(checks, BareNode(state.node)) is None:
                asked.update({name: 2 * pod_requests(one).get(name) for name in asked})
        # Without an idle driver on its nodes, it is not in the way of any.
        if all(amount == 2 * own.get(name) for name, amount in asked.items()):
            return None
        for state in (one for one in nodes.values() if first_refusal(checks, BareNode(one.node)) is None):
            staying = [charge.amounts for uid, charge in state.charges.items() if self._is_service(uid)]
            for name in asked:
                asked[name] -= state.allocatable.get(name, 0) - sum(one.get(name, 0) for one in staying)
            if max(asked.values()) <= 0:
                return None
        return next(f"the {name} that services leave on its nodes" for name, amount in asked.items() if amount > 0)

    def _is_service(self, uid: str) -> bool:
        pod = self._sources.placements.pod_with(uid)
        return pod is not None and self._jobs.lifetime(pod) is Lifetime.SERVICE
