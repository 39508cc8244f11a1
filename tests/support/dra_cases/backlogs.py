"""A loop with a backlog of jobs that counts their turns, and a random life of such a loop."""

from random import Random

from msgspec.structs import replace

from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import Json, merged
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.pending.queue_state import EntryState, QueueState
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod


class Backlog(VictimWorld):
    """`turns` are the pods that have had a turn, and `started` those that were bound, both in order."""

    def __init__(self, world: Json, settings: SchedulerSettings = DEFAULT_SETTINGS) -> None:
        super().__init__(objects_of(world), settings)
        self.turns: list[str] = []
        self.started: list[str] = []

    def allocating(self, pod: Pod) -> None:
        self.turns.append(pod.metadata.name)

    def submit(self, name: str, size: int = 1, *, group: Json | None = None, **said: object) -> None:
        """Create a job that is younger than all others: a lone pod, or with `group` or a `size` a PodGroup."""
        self.now += 1
        born = {"metadata": {"creationTimestamp": time_of(self.now)}}
        if group is None and size == 1:
            self.put(*objects({"pods": {name: merged(born, said)}}))
            return
        (made,) = objects({"groups": {name: {"min": size, "queue": said.get("queue", ""), **(group or {})}}})
        self.put(replace(made, metadata=replace(made.metadata, creation_timestamp=time_of(self.now))))
        self.put(*objects({"pods": {f"{name}-{one}": merged(born, {**said, "group": name}) for one in range(size)}}))

    def end(self, name: str) -> None:
        """Delete a job with its pods, claims and BindRequests."""
        for pod in [one for one in self.pods if name in {one.metadata.name, one.metadata.name.rpartition("-")[0]}]:
            self.api.delete(pod)
        if self.find(PodGroup, name):
            self.drop(PodGroup, name)

    def settle(self, seconds: float = 0.0) -> None:
        """Let so much time pass, and a few seconds more until no pod is placed or evicted. Victims do not come back."""
        end, known = self.now + seconds, None
        while (due := self.scheduler.next_time()) is not None and due < end:
            self._carry_out(max(due - self.now, 0))
        self.now = end
        while known != (known := (len(self.started), len(self.victims))):
            for pause in (0, 2, 2):
                self._carry_out(pause)

    def wide_awake(self) -> Backlog:
        """Return an heir in which every pending pod is about to have a turn."""
        state = self.scheduler.state
        entries = tuple(
            replace(one, state=EntryState.READY, membership=None, tries=0) for one in state.pending.queue.entries
        )
        return self.heir(replace(state, pending=replace(state.pending, queue=QueueState(entries=entries))))

    def _carry_out(self, seconds: float) -> None:
        self.run(seconds)
        for name in self.placed:
            self.started.append(name)
            self.carry_out(self.requests[name])
        for name in self.victims:
            if self.find(Pod, name):
                self.end(name)


class RandomBacklog(Backlog):
    """Jobs of a few kinds come and go on four small nodes, while nodes and quotas change."""

    def __init__(self, seed: int, *, has_queues: bool, has_groups: bool) -> None:
        self._dice, self._has_groups, self._queues = Random(seed), has_groups, "abc" if has_queues else ""
        quotas = {name: self._quota() for name in self._queues}
        super().__init__({"nodes": {"n": {"count": 4, "gpus": 4, "cpu": 8}}, "quotas": quotas})
        self._kinds = [self._kind() for _ in range(6)]
        self._jobs: list[str] = []
        for number in range(18):
            self._submit(f"f{number}")

    def change(self, step: int) -> None:
        """Let one thing happen."""
        dice, name = self._dice, f"j{step}"
        running = [one for one in self._jobs if any(pod.spec.node_name for pod in self._pods_of(one))]
        match dice.randrange(14):
            case 0:
                self.put(*objects({"nodes": {"n-00": {"cpu": 8, "spec": {"unschedulable": dice.random() < 0.5}}}}))
            case 1 if self._queues:
                self.put(*objects({"quotas": {dice.choice(self._queues): self._quota()}}))
            case 2:
                self.end(dice.choice(self._jobs))
            case 3 if waiting := [one for one in self.pods if not one.spec.node_name]:
                pod = dice.choice(waiting)
                self.put(
                    replace(
                        pod,
                        metadata=replace(
                            pod.metadata, annotations={**pod.metadata.annotations, RUN_TIME_ANNOTATION: "1m"}
                        ),
                    )
                )
            case 4 | 5 | 6 | 7 | 8 if running:
                self.end(dice.choice(running))
            case _:
                self._submit(name)

    def pause(self) -> float:
        """Return how long nothing happens."""
        return self._dice.choice((0, 0, 20, 400))

    def _pods_of(self, job: str) -> list[Pod]:
        return [one for one in self.pods if one.metadata.name.partition("-")[0] == job]

    def _submit(self, name: str) -> None:
        self._jobs.append(name)
        queue = {"queue": self._dice.choice(self._queues)} if self._queues else {}
        self.submit(name, **self._dice.choice(self._kinds), **queue)

    def _quota(self) -> Json:
        return {"quota": self._dice.choice((0, 4, 6)), "limit": self._dice.choice((-1, -1, 8))}

    def _kind(self) -> Json:
        dice = self._dice
        limit = dice.choice(({}, {"activeDeadlineSeconds": 3600}, {"activeDeadlineSeconds": 7200}))
        kind = {"gpus": dice.choice((1, 1, 2, 4)), "cpu": dice.choice((1, 1, 5)), "spec": limit, "moves": True}
        kind |= {"priority": dice.choice((0, 0, 0, 10)), "by": "template"}
        if dice.random() < 0.2:
            term = {"labelSelector": {"matchLabels": {"shy": "yes"}}, "topologyKey": HOSTNAME}
            affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
            kind = merged(kind, {"labels": {"shy": "yes"}, "spec": {"affinity": affinity}})
        return kind | ({"size": dice.choice((1, 1, 2, 3)), "group": {}} if self._has_groups else {})
