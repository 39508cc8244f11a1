"""Plays one life: does each step, and waits until its namespace has come to rest in the expected state."""

import queue
import time
from collections import Counter
from collections.abc import Callable

from dra_cluster.mirror import PODS
from dra_cluster.witness import Witness
from dra_controlplane.client import ApiClient, ApiError, Json
from dra_workloads.expectations import differences, is_evicted, kueues_differences, matches, outcomes, part_of, state_of
from dra_workloads.ground import DRIVER, Ground
from dra_workloads.kubelet import Kubelet
from dra_workloads.kueue_objects import WORKLOADS
from dra_workloads.life import Life, Step
from dra_workloads.replicas import ready_replicas
from dra_workloads.report import describe_namespace
from dra_workloads.turns import Turns

STALENESS_SECONDS = 8
# No pod changes for so long before a step is over, so that a gang that is wrongly taken for stale is evicted in it.
REST_SECONDS = STALENESS_SECONDS + 3


class Play:
    """Runs in one thread, which is also the life's kubelet. It hears of its namespace through `events`."""

    def __init__(self, api: ApiClient, name: str, life: Life, witness: Witness) -> None:
        self.ground = Ground(api, name, life)
        self.events: queue.SimpleQueue[tuple[str, str, Json]] = queue.SimpleQueue()
        self.is_cancelled = False
        self.is_busy = False
        """Whether the controllers or the operator have work to do for the present step."""
        self._api, self._life, self._witness = api, life, witness
        self._kubelet = Kubelet(api)
        self._pods: dict[str, Json] = {}
        self._workloads: dict[str, Json] = {}
        self._kueues_workloads: dict[str, Json] = {}
        self._step = Step()
        self._evicted: set[str] = set()
        self._evictions: Counter[str] = Counter()
        self._kept: set[str] = set()
        self._serving = 0
        self._began = self._changed = time.monotonic()
        self._history: list[str] = []

    def run(self, turns: Turns) -> str:
        """The report of what went wrong, or nothing. In the end all is deleted, and no pod may stay."""
        self._began, title = time.monotonic(), ""
        try:
            for number, step in enumerate(self._life.steps, start=1):
                self._wait(turns.ask(after_restart=number > 1).is_set)
                self._note(title := f"step {number}")
                self._act(step)
                self._come_to_rest(REST_SECONDS, turns)
            self._wait(turns.ask(after_restart=False).is_set)
            self._note(title := "the end")
            assert self._serving or not self._life.service, f"{self._life.service} has no ready replica"
            self._delete_all(turns)
        except (AssertionError, ApiError) as error:
            details = describe_namespace(self._api, self.ground.name, self._kueues_workloads.values())
            for name in list(self.ground.workloads):
                self.ground.remove_workload(name)
            return "\n".join([f"{self.ground.name}, {title}: {error}", "", *self._history, "", *details])
        return ""

    def _delete_all(self, turns: Turns) -> None:
        """Running strangers go last: a workload's pending pods outlive it for a while, and would get their room."""
        strangers = {
            pod["metadata"]["name"]: pod for pod in self._pods.values() if "ownerReferences" not in pod["metadata"]
        }
        last = tuple(name for name, pod in strangers.items() if state_of(pod) == "running")
        first = tuple(name for name in strangers if name not in last)
        running = Counter(part_of(strangers[name]) for name in last)
        for step in (
            Step(delete=first, remove=tuple(self.ground.workloads), running=running, serving=0),
            Step(delete=last, serving=0),
        ):
            self._act(step)
            self._come_to_rest(0, turns)

    def _act(self, step: Step) -> None:
        self._step, self._evictions, self._changed = step, Counter(), time.monotonic()
        self._kept = {pod["metadata"]["uid"] for pattern in step.keeps for pod in self._running(pattern)}
        ground = self.ground
        for node, gpus in step.add.items():
            ground.add_node(node, gpus)
        for name, stranger in step.pods.items():
            ground.create_pod(name, stranger)
        for name, workload in step.create.items():
            ground.create_workload(name, workload)
        for pattern, seconds in step.linger.items():
            self._kubelet.lingering |= {pod["metadata"]["uid"]: seconds for pod in self._running(pattern)}
        for name, values in step.edit.items():
            ground.edit_workload(name, values)
        for name, replicas in step.scale.items():
            ground.scale_workload(name, replicas)
        self._act_on_pods(step)
        for name in step.remove:
            ground.remove_workload(name)
        self._act_on_nodes(step)

    def _act_on_nodes(self, step: Step) -> None:
        ground, drained = self.ground, []
        for node in step.drain:
            ground.cordon(node)
            name = f"{ground.name}-{node}"
            drained = drained or [pod for pod in self._pods.values() if pod["spec"].get("nodeName") == name]
        assert drained or not step.drain, "there is no pod to drain"
        # Not by the Eviction API, by which the operator's victims are recognized.
        for pod in drained:
            self._api.delete(PODS, pod["metadata"]["name"], namespace=ground.name)
        for node in step.lose:
            self._kubelet.lost.add(f"{ground.name}-{node}")
            ground.remove_node(node)

    def _act_on_pods(self, step: Step) -> None:
        for pod in [pod for pattern in step.ready for pod in self._running(pattern)]:
            self._kubelet.make_ready(pod)
        for pattern in step.taint:
            self.ground.taint_gpu(self._running(pattern)[-1])
        for pattern in step.fail:
            self._kubelet.exit(self._running(pattern)[-1], 1)
        for pod in [pod for pattern in step.succeed for pod in self._running(pattern)]:
            self._kubelet.exit(pod, 0)
        for name in [pod["metadata"]["name"] for pattern in step.delete for pod in self._matching(pattern)]:
            self._api.delete(PODS, name, namespace=self.ground.name)

    def _matching(self, pattern: str) -> list[Json]:
        found = [pod for pod in self._pods.values() if matches(pod, pattern)]
        assert found, f"there is no pod {pattern}"
        return sorted(found, key=lambda pod: pod["metadata"]["name"])

    def _running(self, pattern: str) -> list[Json]:
        found = [pod for pod in self._matching(pattern) if state_of(pod) == "running"]
        assert found, f"no pod {pattern} runs"
        return found

    def _come_to_rest(self, seconds: float, turns: Turns) -> None:
        patience = self._step.patience
        deadline = time.monotonic() + 4 * patience

        def is_at_rest() -> bool:
            now = time.monotonic()
            assert self._changed < deadline, "the pods do not come to rest"
            pods = list(self._pods.values())
            wrong = differences(self._life, self._step, pods, self._workloads, self._kubelet.lost)
            wrong += kueues_differences(self._step, pods, self._kueues_workloads)
            assert now < self._changed + patience or not wrong, "; ".join(wrong)
            self.is_busy = bool(wrong) and not self._step.lose
            return not wrong and now >= max(self._changed, turns.up_since) + seconds

        self._wait(is_at_rest)

    def _wait(self, is_over: Callable[[], bool]) -> None:
        while True:
            assert not self.is_cancelled, "the run was ended"
            while not self.events.empty():
                kind, event, value = self.events.get()
                {PODS: self._see_pod, WORKLOADS: self._see_kueues}.get(kind, self._see_workload)(event, value)
            self._kubelet.sync(self._pods.values())
            twice = [line for line in self._witness.violations(DRIVER) if f" in {self.ground.name}/" in line]
            assert not twice, "; ".join(twice)
            if self.events.empty() and is_over():
                return
            time.sleep(0.25)

    def _see_kueues(self, event: str, workload: Json) -> None:
        name, now = workload["metadata"]["name"], outcomes(workload)
        if now != outcomes(self._kueues_workloads.pop(name, {})):
            self._note(f"Workload {name} is {', '.join(sorted(now)) or 'not admitted'}")
        if event != "DELETED":
            self._kueues_workloads[name] = workload

    def _see_workload(self, event: str, workload: Json) -> None:
        # A RayJob's Job has its owner's name.
        if "ownerReferences" in workload["metadata"]:
            return
        name = workload["metadata"]["name"]
        self._workloads[name] = workload
        assert (
            "Failed" not in outcomes(workload)
            or self._step.status.get(name) == "Failed"
            or name not in self.ground.workloads
        ), f"{workload['kind']} {name} has failed: {workload['status'].get('conditions') or workload['status']}"

    def _see_pod(self, event: str, pod: Json) -> None:
        uid, name, part = pod["metadata"]["uid"], pod["metadata"]["name"], part_of(pod)
        before = self._pods.pop(uid, None)
        if event != "DELETED":
            self._pods[uid] = pod
        state, node = "gone" if event == "DELETED" else state_of(pod), pod["spec"].get("nodeName", "")
        if before is None or state != state_of(before):
            self._changed = time.monotonic()
            self._note(f"{name} ({uid[:4]}) is {state} {node.removeprefix(f'{self.ground.name}-')}")
        if is_evicted(pod) and uid not in self._evicted:
            self._evicted.add(uid)
            self._evictions[part] += 1
            self._note(f"{name} ({uid[:4]}) is evicted")
            assert self._evictions[part] <= self._step.evicts.get(part, 0), f"{name} was evicted"
        if node and not (before and before["spec"].get("nodeName")):
            assert self._step.running.get(part), f"{name} was bound, though no pod of {part} is to run"
        assert uid not in self._kept or state == "running", f"{name} was to keep running"
        if self._life.service:
            self._watch_service(self._life.service)

    def _watch_service(self, pattern: str) -> None:
        before = self._serving
        self._serving = now = ready_replicas(pod for pod in self._pods.values() if matches(pod, pattern))
        if now != before:
            self._note(f"{pattern} has {now} ready replicas")
        assert now >= min(before, self._step.serving), f"{pattern} fell to {now} ready replicas"

    def _note(self, line: str) -> None:
        self._history.append(f"{time.monotonic() - self._began:6.1f} {time.strftime('%H:%M:%S', time.gmtime())} {line}")
