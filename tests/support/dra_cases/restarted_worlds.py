"""A world with a gang whose controller replaces its pods, and whose scheduler is replaced all the time."""

from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read, write

RESTARTS = ("never", "stored", "replayed")
OWNER = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "s", "uid": "uid-s", "controller": True}
MEMBER = {"gpus": 1, "group": "g", "priority": 50, "metadata": {"ownerReferences": [OWNER]}}


def _evictions(decisions: list[Decisions]) -> list[tuple[str, list[str]]]:
    """Return the reason and the pods of each eviction that is for no waiting pod."""
    stale = (gang for made in decisions for gang in made.stale)
    return [(f"{gang.cause}: {gang.message}", [pod.key.name for pod in gang.pods]) for gang in stale]


class RestartedWorld(VictimWorld):
    """With `stored`, a new scheduler has only the objects; with `replayed`, it has a snapshot."""

    def __init__(self, world: Json, settings: SchedulerSettings, restart: str = "never") -> None:
        super().__init__(objects_of(world), settings)
        self._restart = restart
        self.reasons: list[str] = []

    def step(self, seconds: float = 0.0) -> list[str]:
        """Decide, replace the scheduler, and let time pass; return the names of the pods that are evicted."""
        found = self.run()
        if self._restart == "replayed":
            self.resume()
        elif self._restart == "stored":
            self.restart([*self.hold_sets(), *(read(write(one)) for one in self.objects)])
        end = self.now + seconds
        found += self.run()
        while (due := self.scheduler.next_time()) is not None and due <= end and not _evictions(found):
            found += self.run(due - self.now)
        evictions = _evictions(found)
        self.now = self.now if evictions else end
        self.reasons += [reason for reason, _ in evictions]
        return [name for _, names in evictions for name in names]

    def pod(self, name: str) -> Pod:
        """Return a pod."""
        return self.find(Pod, name)

    def terminates(self, *names: str) -> None:
        """Delete pods, with their grace periods."""
        for pod in map(self.pod, names):
            end = time_of(self.now + pod.grace_seconds)
            self.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=end)))

    def adds(self, *names: str, **said: object) -> None:
        """Create members."""
        self.put(*objects({"pods": {name: {**MEMBER, **said} for name in names}}))
