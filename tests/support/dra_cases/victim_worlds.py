"""Worlds with victims, and a scheduler that is told step by step what becomes of them."""

from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW, gpu_manifests
from dra_builders.shorthand import Json
from dra_builders.worlds import standard_classes
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, ObjectChanged, ObjectRemoved, WriteResult
from dra_scheduling.cycle.reporter import SilentReporter
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, read


def objects_of(world: Json) -> list[KubernetesObject]:
    """Return the objects of a world whose GPUs are of the class `a`."""
    return [read(raw) for raw in (*standard_classes(), *gpu_manifests(world, gpu_class="a"))]


class VictimWorld(SilentReporter):
    """A leading scheduler whose BindRequests are written at once. Victims stay until the test removes them."""

    def __init__(self, objects: list[KubernetesObject], settings: SchedulerSettings = DEFAULT_SETTINGS) -> None:
        self.now, self.in_vain = NOW, 0
        self.scheduler = Scheduler(
            replace(settings, gpu=replace(settings.gpu, device_classes=("a",), resource_names=())), reporter=self
        )
        self.objects: dict[tuple[type, str], KubernetesObject] = {}
        self.victims: list[str] = []
        self.says: dict[str, str] = {}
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
            self.says |= {one.pod.metadata.name: one.message for one in decisions.conditions}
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
            if users and not any((Pod, user.name) in self.objects for user in users):
                self.put(replace(one, status=ResourceClaimStatus()))

    def _write(self, assignment: Assignment) -> None:
        pod, request = assignment.pod, bind_request(assignment)
        before = self.objects.get((BindRequest, pod.metadata.name))
        generation = 1 if before is None else before.metadata.generation + 1
        self.put(replace(request, metadata=replace(request.metadata, generation=generation)))
        self.scheduler.observe(BindRequestWrite(pod.key, pod.metadata.uid, WriteResult.DONE), self.now)
