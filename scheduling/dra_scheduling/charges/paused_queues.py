"""Which pending pods a Queue's `stopPolicy` keeps waiting. Like gated pods, they request nothing of their queue.

Under `Hold` a workload keeps the size that it had: a pod may start for each one that it loses, if all together ask for
no more devices than before. The loop stores both figures in a hold, since no object shows them once a pod is gone. A
gang that runs gets its minimum, and a driver its executors, or they would keep their devices and never end. A trial
changes no verdict.

The minimum includes later stages, and may be raised during the pause. A drain that only an earlier spec asks for, after
a deletion, a move or an invalid edit, counts as `Hold`.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import exchange, move_member, plus
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.blocked.reasons import QUEUE_PAUSED
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.kept_queues import is_loose
from dra_scheduling.jobs.system_pods import is_agent
from dra_scheduling.model.crds.holds import PAUSED_SIZE, Hold, hold_key, whole_amounts
from dra_scheduling.model.crds.queues import HOLD
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from dra_scheduling.queues.queue_spec import QueueTerms

DevicesAsked = Callable[[Pod, set[ObjectKey]], Amounts]
"""As `EntryReader.devices_asked`."""


class PausedPod(NamedTuple):
    """A living pod of a paused queue. It has no `workload` if the queue is drained, or nothing would replace it."""

    workload: str
    gang: JobKey | None
    is_placed: bool
    is_needed: bool
    drivers: frozenset[ObjectKey]


@dataclass
class PausedWorkload:
    """The pods of one workload, and those of the `pending` that may start."""

    placed: set[ObjectKey] = field(default_factory=set)
    pending: set[ObjectKey] = field(default_factory=set)
    gangs: dict[JobKey, set[ObjectKey]] = field(default_factory=dict)
    passing: set[ObjectKey] = field(default_factory=set)


class _RoomLeft:
    """The pods and devices that a workload has lost since the pause."""

    def __init__(self, hold: Hold | None, placed: Sequence[Pod], asked: DevicesAsked) -> None:
        self._asked, self._counted = asked, set[ObjectKey]()
        self.claims: set[ObjectKey] = set()
        """Those that were read, also of pods that had no room."""
        self.pods, self._devices = 0, None
        if hold is not None and hold.size > len(placed):
            self.pods, self._devices = hold.size, None if hold.devices is None else whole_amounts(hold.devices)
            self.take(placed, is_forced=True)

    def take(self, pods: Sequence[Pod], *, is_forced: bool = False) -> bool:
        """Count the pods in if there is room for them, or in any case; return whether they were."""
        if self.pods <= 0:
            return is_forced
        if self._devices is not None:
            counted = set(self._counted)
            asked = sum_of(self._asked(pod, counted) for pod in pods)
            self.claims |= counted
            if not is_forced and any(amount > self._devices.get(name, 0) for name, amount in asked.items()):
                return False
            self._devices, self._counted = plus(self._devices, asked, -1), counted
        self.pods -= len(pods)
        return True


class PausedQueues:
    """The pods of paused queues. A workload is named by its queue, a space, and its owner."""

    def __init__(self, sources: ChargeSources, journal: Journal, asked: DevicesAsked = lambda *_: NO_AMOUNTS) -> None:
        self._sources, self._journal, self._asked = sources, journal, asked
        self._tree, self._jobs, self._placements = sources.tree, sources.jobs, sources.placements
        self.policies: dict[str, tuple[str, str]] = {}
        """By paused queue, its policy and the queue that sets it."""
        self.pods: dict[ObjectKey, PausedPod] = {}
        self.workloads: dict[str, PausedWorkload] = {}
        self.watchers: list[Callable[[set[ObjectKey], set[str]], object]] = []
        """Each is called with the pods and workloads that were judged again."""
        self._touched, self._resized, self._revision = set[ObjectKey](), set[str](), 0
        self._with_room: dict[str, set[ObjectKey]] = {}
        """The workloads whose verdicts depend on what their pods ask for, with the claims that were read."""
        self._by_claim: dict[ObjectKey, set[str]] = {}
        self._by_driver: dict[ObjectKey, set[ObjectKey]] = {}
        sources.claims.watchers.append(self._touch_claim)
        if sources.holds is not None:
            sources.holds.watchers.append(self._touch_hold)

    def paused_by(self, pod: Pod) -> QueueTerms | None:
        """Return the queue whose `stopPolicy` applies to the pod. No node could do without its daemons."""
        if not self._tree.paused or pod.spec.scheduler_name not in self._sources.scheduler_names:
            return None
        return None if is_agent(pod) else self._tree.paused.get(self._jobs.job_of(pod).charged_queue)

    def refusal(self, pod: Pod) -> Refusal | None:
        """Return why the pod may not start, or for a placed one, why its replacement may not."""
        if (terms := self.paused_by(pod)) is None or (terms.stop_policy == HOLD and self._passes(pod)):
            return None
        message = f"queue {terms.name} is paused by its stopPolicy {terms.stop_policy}"
        return Refusal(reason=QUEUE_PAUSED, message=message, wake=ClusterEvent.QUEUES | ClusterEvent.POD)

    def keeps_waiting(self, key: ObjectKey) -> bool:
        """Whether the pod is pending and has a `refusal`."""
        self.settle()
        return self.was_waiting(key)

    def was_waiting(self, key: ObjectKey) -> bool:
        """Whether that was so at the last `settle`."""
        if not self.pods or (known := self.pods.get(key)) is None or known.is_placed or known.is_needed:
            return False
        return not known.workload or key not in self.workloads[known.workload].passing

    def size_hold(self, workload: str) -> Hold | None:
        """Return the hold that has the workload's size."""
        return self._sources.holds.get(hold_key(PAUSED_SIZE, workload)) if self._sources.holds else None

    def touch(self, key: ObjectKey) -> None:
        """Note that a pod, its commitment or its job has changed."""
        self._touched.add(key)

    def touch_demands(self) -> None:
        """Note that pods may count as other devices than before."""
        self._resized.update(self._with_room)

    def devices_of(self, keys: Iterable[ObjectKey]) -> dict[str, int]:
        """Return the devices that these pods ask for together."""
        counted: set[ObjectKey] = set()
        return sum_of(self._asked(self._placements.pods[key], counted) for key in keys)

    @property
    def is_stale(self) -> bool:
        """Whether `settle` has anything to do."""
        is_edited = self._revision != self._tree.revision and (self.policies or self._tree.paused)
        return bool(self._touched or self._resized or is_edited)

    def settle(self) -> None:
        """Judge the workloads again that have changed, unless a statement is open."""
        if not self.is_stale or self._journal.is_open:
            return
        if self._revision != self._tree.revision:
            before, self._revision = self.policies, self._tree.revision
            self.policies = {name: (one.stop_policy, one.name) for name, one in self._tree.paused.items()}
            self._touched.update(() if before == self.policies else self._placements.pods)
        touched, self._touched = self._touched, set()
        touched.update([key for driver in touched for key in self._by_driver.get(driver, ())])
        pods = set(filter(self._read, touched))
        names, self._resized = self._resized - {""}, set()
        for name in self.workloads.keys() & names:
            workload = self.workloads[name]
            passed, workload.passing = workload.passing, self._judge(name)
            pods |= passed ^ workload.passing
            if not (workload.placed or workload.pending):
                del self.workloads[name]
        for watcher in self.watchers:
            watcher(pods, names)

    def _judge(self, name: str) -> set[ObjectKey]:
        """Return the pending pods of a workload that may start, and index the claims on which that depends."""
        for claim in self._with_room.pop(name, ()):
            move_member(self._by_claim, name, claim, None)
        if not (workload := self.workloads[name]).pending:
            return set()
        room = _RoomLeft(self.size_hold(name), [self._placements.pods[key] for key in workload.placed], self._asked)
        if room.pods > 0:
            self._with_room[name] = room.claims
        passing = set(self._passing(workload, room))
        for claim in self._with_room.get(name, ()):
            move_member(self._by_claim, name, None, claim)
        return passing

    def _touch_claim(self, key: ObjectKey) -> None:
        if key in self._by_claim:
            self._resized |= self._by_claim[key]

    def _touch_hold(self, before: Hold | None, now: Hold | None) -> None:
        if (hold := now or before) is not None and hold.kind == PAUSED_SIZE:
            self._resized.add(hold.id)

    def _passes(self, pod: Pod) -> bool:
        self.settle()
        if pod.key in self.pods:
            return not self.was_waiting(pod.key)
        # It exists only in a trial, in place of a lost or moved pod.
        name = self._workload_of(pod)
        return self.size_hold(name) is not None or (name in self.workloads and bool(self.workloads[name].placed))

    def _is_needed(self, pod: Pod) -> bool:
        """Whether a running job cannot end without the pod."""
        jobs, driver = self._jobs, self._jobs.drivers.driver_of(pod)
        return jobs.serves_running_job(pod) or (driver is not None and jobs.lifetime(driver) is not Lifetime.SERVICE)

    def _workload_of(self, pod: Pod) -> str:
        job, member, owner = self._jobs.job_of(pod), self._jobs.membership(pod), pod.metadata.controller
        if (replica := self._jobs.services.replica_of(pod)) is not None:
            return " ".join((job.queue, *replica.service))
        if member is not None and not is_loose(member):
            return " ".join((job.queue, *member.job, job.uid))
        return "" if owner is None else f"{job.queue} {pod.metadata.namespace} {owner.name} {owner.uid}"

    def _read(self, key: ObjectKey) -> bool:
        """Index a pod again; return whether it is or was in a paused queue."""
        pod, now = self._placements.pods.get(key), None
        if pod is not None and not (pod.is_finished or pod.metadata.is_deleting) and (terms := self.paused_by(pod)):
            job, name = self._jobs.job_of(pod), self._workload_of(pod) if terms.stop_policy == HOLD else ""
            is_needed = terms.stop_policy == HOLD and self._is_needed(pod)
            drivers = frozenset(() if pod.spec.node_name else self._jobs.drivers.possible_drivers(pod))
            now = PausedPod(
                name, job.key if job.is_gang else None, self._placements.is_committed(key), is_needed, drivers
            )
        before = exchange(self.pods, key, now)
        for driver in before.drivers if before else ():
            move_member(self._by_driver, key, driver, None)
        for driver in now.drivers if now else ():
            move_member(self._by_driver, key, None, driver)
        if before and before.workload:
            workload = self.workloads[before.workload]
            (workload.placed if before.is_placed else workload.pending).remove(key)
            move_member(workload.gangs, key, before.gang, None)
        if now and now.workload:
            workload = self.workloads.setdefault(now.workload, PausedWorkload())
            (workload.placed if now.is_placed else workload.pending).add(key)
            move_member(workload.gangs, key, None, now.gang)
        self._resized.update(one.workload for one in (before, now) if one)
        return bool(before or now)

    def _passing(self, workload: PausedWorkload, room: _RoomLeft) -> Iterator[ObjectKey]:
        """Yield the members of gangs below their minimum, then single pods, as far as the workload has lost any."""
        jobs = self._jobs
        gangs = [(workload.placed.isdisjoint(pods), key) for key, pods in workload.gangs.items()]
        taken, refused = set[ObjectKey](), set[ObjectKey]()
        for is_new, key in sorted(gangs):
            if (room.pods > 0 or not is_new) and (job := jobs.get(key)) and (lacking := self._lacking(job)):
                members = sorted(workload.gangs[key] & workload.pending)
                first = [self._placements.pods[one] for one in members[:lacking]]
                if room.take(first, is_forced=not is_new):
                    # Members that are yet to be created count too.
                    room.pods -= lacking - len(first)
                    taken.update(members)
                else:
                    refused.update(members)
        yield from taken
        if room.pods > 0:
            pods = sorted(self._ungated(workload.pending - taken - refused), key=self._urgency, reverse=True)
            yield from (pod.key for pod in pods if room.take((pod,)))

    def _lacking(self, job: Job) -> int:
        return self._jobs.whole(job).root.lacking(self._jobs.tally(job).counts)

    def _ungated(self, keys: Iterable[ObjectKey]) -> Iterator[Pod]:
        return (pod for pod in map(self._placements.pods.__getitem__, keys) if not pod.spec.scheduling_gates)

    def _urgency(self, pod: Pod) -> tuple[bool, bool, str, str, str]:
        """Rank a promised pod highest, then one whose subgroup runs, then the newest: that is the replacement."""
        job, meta = self._jobs.job_of(pod), pod.metadata
        leaf, is_promised = self._jobs.leaf_of(job, pod), self._placements.promise_of(meta.uid) is not None
        return is_promised, bool(leaf and self._jobs.tally(job).counts[leaf]), meta.creation_timestamp, leaf, meta.name
