"""A recorded loop over a cluster in which things happen by chance, and writes fail now and then."""

import random
from collections.abc import Callable, Iterable

import msgspec

from dra_builders.values import claim, devices, driver_class, node, request, resource_slice, templated_pod
from dra_loop.loop import Loop
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import (
    DisruptionWrites,
    WriteResult,
)
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.recording.recorder import RecordedDeadlines, RecordedScheduler
from dra_scheduling.cycle.reporter import SILENT
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.timers import NO_DEADLINES, SearchDeadlines
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment

FAILURES = tuple(result for result in WriteResult if result is not WriteResult.DONE)


class MemorySink:
    """Keeps recordings as lists of lines; each is full after so many."""

    def __init__(self, most_lines: int = 10**9) -> None:
        self.files: list[list[bytes]] = []
        self.errors: list[Exception] = []
        self._most_lines = most_lines

    @property
    def is_full(self) -> bool:
        return len(self.files[-1]) >= self._most_lines

    def begin(self, lines: Iterable[bytes]) -> None:
        self.files.append(list(lines))

    def write(self, line: bytes) -> None:
        if not self.errors:
            self.files[-1].append(line)

    def fail(self, error: Exception) -> None:
        self.errors.append(error)


class RecordedWorld(Loop):
    """A recorded loop that makes and removes nodes, and the files of its recording."""

    def __init__(self, most_lines: int = 10**9, deadlines: SearchDeadlines = NO_DEADLINES) -> None:
        self.sink = MemorySink(most_lines)
        settings = SchedulerSettings(cooldown_seconds=5.0, cycle_pods=4, plan=PlanSettings(), disruption_seconds=3.0)
        super().__init__((), settings, make=self._recorded, deadlines=RecordedDeadlines(deadlines), reporter=SILENT)

    def _recorded(self, settings: SchedulerSettings, **ports) -> RecordedScheduler:
        return RecordedScheduler(Scheduler(settings, **ports), ports["deadlines"], self.sink)


class Chance:
    """Lets things happen in a world: pods, devices and nodes come and go, time passes, some writes fail."""

    def __init__(self, world: RecordedWorld, seed: int) -> None:
        self.world = world
        self._random = random.Random(seed)
        self._pods: dict[str, Pod] = {}
        self._number = 0
        world.put(node_pool(), instance_type(cpu=8, gpus=2), driver_class())
        world.put(node("n1", allocatable={"cpu": "4"}), resource_slice("s1", devices(2), node="n1"))

    def run(self, turns: int) -> None:
        """Let so many things happen, each followed by a call of `decide`."""
        doings: tuple[Callable[[], None], ...] = (
            self._plain_pod,
            self._gpu_pod,
            self._pod_goes,
            self._slice,
            self._wait,
        )
        for _ in range(turns):
            self._random.choice(doings)()
            self._carry_out(self.world.decide(self._random.choice((1, 60, 10**9))))

    def _name(self) -> str:
        self._number += 1
        return f"p{self._number}"

    def _plain_pod(self) -> None:
        pod = cpu_pod(self._name(), self._random.choice(("1", "3", "7", "100")))
        self._pods[pod.metadata.name] = pod
        self.world.put(pod)

    def _gpu_pod(self) -> None:
        name = self._name()
        pod = templated_pod(name, claims={"gpu": f"{name}-gpu"})
        self._pods[name] = pod
        self.world.put(claim(f"{name}-gpu", request(count=self._random.choice((1, 2, 9))), owner=pod), pod)

    def _pod_goes(self) -> None:
        if self._pods:
            pod = self._pods.pop(self._random.choice(sorted(self._pods)))
            if self._random.random() < 0.5:
                meta = msgspec.structs.replace(pod.metadata, deletion_timestamp="2026-01-01T00:00:30Z")
                self.world.put(msgspec.structs.replace(pod, metadata=meta))
            self.world.remove(pod)

    def _slice(self) -> None:
        self.world.put(resource_slice("s1", devices(self._random.choice((1, 2, 3))), node="n1"))

    def _wait(self) -> None:
        self.world.now += self._random.choice((0.3, 1.0, 4.0, 70.0))

    def _result(self) -> WriteResult:
        return self._random.choice(FAILURES) if self._random.random() < 0.3 else WriteResult.DONE

    def _carry_out(self, made: Decisions) -> None:
        world = self.world
        for one in made.assignments:
            self._bind(one, self._result())
        for order in made.node_claims:
            result = self._result()
            world.write_node_claim(order.claim, result)
            if result is WriteResult.DONE:
                self._come_up(order.claim)
        for double in made.withdrawn:
            world.remove(double)
        if made.disruption:
            world.observe(DisruptionWrites(frozenset(), self._result()))

    def _bind(self, one: Assignment, result: WriteResult) -> None:
        world, pod = self.world, one.pod
        if result is WriteResult.DONE and pod.metadata.name in self._pods:
            world.bind(one)
            self._pods[pod.metadata.name] = world.api.get(Pod, pod.key)
        else:
            world.answer(pod, result)

    def _come_up(self, claim: NodeClaim) -> None:
        world = self.world
        labels = {"karpenter.sh/nodepool": "general", "karpenter.sh/initialized": "true"}
        status = msgspec.structs.replace(claim.status, node_name=claim.name)
        world.put(msgspec.structs.replace(claim, status=status))
        world.put(node(claim.name, labels=labels, allocatable={"cpu": "8"}))
        world.put(resource_slice(claim.name, devices(2), node=claim.name))
