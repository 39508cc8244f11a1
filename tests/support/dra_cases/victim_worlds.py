"""Worlds with victims, and a scheduler that is told step by step what becomes of them."""

from collections import Counter
from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from dra_binder.allocations import released
from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_cases.invariants import QUIET_CYCLES, SPARE_NODE, assert_consistent
from dra_cases.recount import assert_charges
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, ObjectChanged, ObjectRemoved, WriteResult
from dra_scheduling.cycle.reporter import SilentReporter
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claim_releases import ClaimRelease
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimConsumerReference, ResourceClaimStatus
from dra_scheduling.model.eviction_records import EvictionRecord
from dra_scheduling.model.pods import Pod, claim_key
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject

MOST_ROUNDS = 12


class VictimWorld(SilentReporter):
    """A leading scheduler whose BindRequests are written at once. Victims stay until the test removes them."""

    def __init__(
        self, objects: list[KubernetesObject], settings: SchedulerSettings = DEFAULT_SETTINGS, **ports: Any
    ) -> None:
        self.now, self.in_vain = NOW, 0
        self.scheduler = Scheduler(
            replace(settings, gpu=replace(settings.gpu, device_classes=gpu_resource().device_classes)),
            reporter=self,
            **ports,
        )
        self.objects: dict[tuple[type, str], KubernetesObject] = {}
        self.victims: list[str] = []
        self.releases: list[ClaimRelease] = []
        self.says: dict[str, str] = {}
        self.stranded: list[str] = []
        self.notices: list[str] = []
        self.put(*objects)
        self.scheduler.observe(LeadershipChanged(is_leading=True), NOW)

    def failed(self, phase: object, error: Exception, pods: object) -> None:
        raise error

    def not_observed(self, event: object, error: Exception) -> None:
        raise error

    def evicted_in_vain(self, pods: int) -> None:
        self.in_vain += pods

    @property
    def requests(self) -> dict[str, BindRequest]:
        """The BindRequests by pod name."""
        return {name: one for (_, name), one in self.objects.items() if isinstance(one, BindRequest)}

    @property
    def placed(self) -> dict[str, str]:
        """The nodes of the pods that may be bound."""
        return {name: one.spec.selected_node for name, one in self.requests.items() if one.spec.promise is None}

    def put(self, *objects: KubernetesObject) -> None:
        """Create or change objects."""
        for one in objects:
            self.objects[type(one), one.metadata.name] = one
            self.scheduler.observe(ObjectChanged(one), self.now)

    def remove(self, kind: type, name: str) -> None:
        """Delete an object."""
        self.scheduler.observe(ObjectRemoved(self.objects.pop((kind, name))), self.now)

    def run(self, seconds: float = 0.0) -> list[Decisions]:
        """Let time pass, and decide until nothing is due."""
        self.now += seconds
        found = []
        while (due := self.scheduler.next_time()) is not None and due <= self.now:
            decisions = self.scheduler.decide(self.now)
            found.append(decisions)
            assert len(found) < 1000, "the loop does not settle"
            self.victims += [one.name for one in decisions.victims]
            self.releases += [each for one in decisions.releases for each in one.claims]
            self.says |= {one.pod.metadata.name: one.message for one in decisions.conditions}
            self.stranded += [pod.metadata.name for gang in decisions.stale for pod in gang.pods]
            self.notices += [f"{one.reason}: {one.message}" for one in decisions.notices]
            self.put(*decisions.eviction_records)
            for key in decisions.expired_records:
                self.remove(EvictionRecord, key.name)
            for one in decisions.withdrawn_promises:
                self.remove(BindRequest, one.pod.metadata.name)
            for group in (*decisions.promises, *decisions.bind_groups):
                for one in group.members:
                    self._write(one)
        return found

    def finish_evictions(self) -> None:
        """Remove victims and terminating pods, and deallocate the claims that only they used."""
        victims = set(self.victims)
        for (kind, name), one in list(self.objects.items()):
            if kind is Pod and (name in victims or one.metadata.is_deleting):
                self.remove(Pod, name)
        for one in [one for one in self.objects.values() if isinstance(one, ResourceClaim)]:
            users = one.status.reserved_for
            if users and not one.reserving_group and not any((Pod, user.name) in self.objects for user in users):
                self.put(replace(one, status=ResourceClaimStatus()))

    def finish_releases(self) -> None:
        """Take PodGroups out of their claims as the scheduler has asked, and let it decide."""
        while self.releases:
            asked = self.releases.pop()
            claim = self.objects[ResourceClaim, asked.claim.name]
            assert isinstance(claim, ResourceClaim)
            self.put(replace(claim, status=released(claim, asked.group_uid, None)))
        self.run()

    def bind(self, request: BindRequest) -> None:
        """Carry out a BindRequest, and start its pod."""
        pod = self.objects[Pod, request.spec.pod_name]
        assert isinstance(pod, Pod)
        user = ResourceClaimConsumerReference(resource="pods", name=pod.metadata.name, uid=pod.metadata.uid)
        for entry in request.spec.resource_claim_allocations:
            key = claim_key(pod, entry.name)
            claim = key and self.objects[ResourceClaim, key.name]
            assert isinstance(claim, ResourceClaim)
            status = ResourceClaimStatus(allocation=entry.allocation, reserved_for=(*claim.status.reserved_for, user))
            self.put(replace(claim, status=status))
        started = replace(pod.status, phase="Running", start_time=time_of(self.now))
        self.put(replace(pod, spec=replace(pod.spec, node_name=request.spec.selected_node), status=started))
        self.remove(BindRequest, request.metadata.name)

    def assert_consistent(self) -> None:
        """Fail unless the loop's cluster is what the objects say."""
        assert_consistent(self.scheduler.cluster, self.objects.values())

    def assert_settled(self) -> None:
        """Fail if ten more turns of the pending pods decide anything, or leave anything behind."""
        before = self.requests, list(self.victims)
        for _ in range(QUIET_CYCLES if self.scheduler.cluster.pending() else 0):
            self.put(SPARE_NODE)
            self.remove(type(SPARE_NODE), SPARE_NODE.metadata.name)
            self.run(1)
        assert (self.requests, self.victims) == before
        self.assert_consistent()

    def _write(self, assignment: Assignment) -> None:
        pod, request = assignment.pod, bind_request(assignment)
        before = self.objects.get((BindRequest, pod.metadata.name))
        generation = 1 if before is None else before.metadata.generation + 1
        self.put(replace(request, metadata=replace(request.metadata, generation=generation)))
        self.scheduler.observe(BindRequestWrite(pod.key, pod.metadata.uid, WriteResult.DONE), self.now)


class ReplacingWorld(VictimWorld):
    """The loop, with a binder and with controllers that replace every victim."""

    def __init__(self, world: Json, direction: int = 1) -> None:
        super().__init__(objects_of(world)[::direction], SchedulerSettings(gpu=gpu_resource(**world["measure"])))
        self._pods = dict(world["pods"])

    def first_answer(self) -> str:
        """Return `evicted > placed or promised`, as decided before any victim is gone."""
        self.run()
        self.run(2)
        return f"{_by_job(set(self.victims))} > {_by_job(self.requests)}"

    def settle(self) -> None:
        """Bind pods and replace victims until even a new try of every pod changes nothing."""
        for _ in range(MOST_ROUNDS):
            for name in self.placed:
                self.bind(self.requests[name])
            gone = [name for name in dict.fromkeys(self.victims) if (Pod, name) in self.objects]
            self.finish_evictions()
            for name in gone:
                self._replace(name)
            self.run(3)
            if not self.requests:
                self.run(400)
            assert_charges(self.scheduler.cluster)
            if not self.requests:
                return
        raise AssertionError(f"evictions do not end: {self.victims}")

    def _replace(self, name: str) -> None:
        said = self._pods[f"{name}r"] = {**self._pods[name], "runs": "", "deleting": False}
        if "wants" in said:
            said["wants"] = {"requests": said["wants"]["requests"]}
        self.put(*objects({"pods": {f"{name}r": said}}))


def _by_job(pods: Iterable[str]) -> str:
    """Return pods as `a1 b2*3`."""
    counts = Counter(name.partition("-")[0] for name in pods)
    return " ".join(f"{job}*{count}" if count > 1 else job for job, count in sorted(counts.items())) or "-"
