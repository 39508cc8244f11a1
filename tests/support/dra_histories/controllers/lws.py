"""LeaderWorkerSet 0.10: a StatefulSet of leaders, each of which owns a StatefulSet of workers."""

from dataclasses import dataclass, field

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.manifests import RACK
from dra_histories.world import LivePod

PREFIX = "leaderworkerset.sigs.k8s.io/"
GROUP_KEY = f"{PREFIX}group-key"


@dataclass
class Replica:
    leader: LivePod
    raw: dict
    workers: list[LivePod] = field(default_factory=list)
    worker_set: dict | None = None

    @property
    def is_ready(self) -> bool:
        return self.worker_set is not None and all(one.is_ready for one in (self.leader, *self.workers))


class LeaderWorkerSet(Workload):
    """A replica that loses any pod is deleted, and starts again from its leader when all of it is gone."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._replicas: dict[int, Replica] = {}
        self._partition = self._settled = 0
        """Replicas below this index keep the revision of the last rollout that has ended."""
        self._exclusive = {f"{PREFIX}exclusive-topology": RACK} if self.is_exclusive else {}

    def scale(self, size: int) -> None:
        self.wish = self.wish._replace(copies=size)

    def roll(self, *, is_broken: bool) -> None:
        super().roll(is_broken=is_broken)
        self._partition = self.wish.copies

    def crash(self, pod: LivePod) -> None:
        # The container restarts, and the controller deletes the replica.
        self.world.delete(pod)

    def sync(self) -> None:
        wish = self.wish
        group = {"size": wish.size, "restartPolicy": "RecreateGroupOnPodRestart"}
        spec = {"replicas": wish.copies, "startupPolicy": "LeaderReady" if wish.is_staged else "LeaderCreated"}
        spec["leaderWorkerTemplate"] = group | {"workerTemplate": self.template(wish.gpus)}
        if self.strategy:
            spec["rolloutStrategy"] = {"type": "RollingUpdate", "rollingUpdateConfiguration": self.strategy}
        count = self._advance_rollout() if self.is_rolling else wish.copies
        meta = {"annotations": self._exclusive}
        owner = self.save("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", self.name, None, meta, spec=spec)
        leaders = self._stateful_set(self.name, owner, count, {f"{PREFIX}name": self.name})
        for index, replica in list(self._replicas.items()):
            pods = [replica.leader, *replica.workers]
            is_outdated = index >= self._partition and replica.leader.made.revision != self.revision
            if index >= count or is_outdated or not all(one.is_active for one in pods):
                for pod in pods:
                    self.world.delete(pod)
                if all(one.phase for one in pods) and self._replicas.pop(index).worker_set:
                    self.world.drop(replica.worker_set)
        if self.is_rolling and self._settled == self.revision:
            self.end_rollout()
        self._create_missing(count, leaders)

    def _advance_rollout(self) -> int:
        """Lower the partition as far as enough replicas stay ready; return how many there are to be, with the surge."""
        wish = self.wish
        ready = {index for index, one in self._replicas.items() if one.is_ready}
        done = {index for index in ready if self._replicas[index].leader.made.revision == self.revision}
        left = len({*range(wish.copies)} - done)
        count = wish.copies + min(wish.surge, max(left - wish.unavailable, 0))
        highest = max({*range(count)} - done, default=-1)
        lowest = max(highest + 1 - wish.unavailable - (count - wish.copies), 0)
        partition = min(lowest + len({*range(lowest)} - ready), self._partition)
        while partition > lowest and partition - 1 not in ready - done:
            partition -= 1
        self._partition, self._settled = partition, self._settled if left else self.revision
        return count

    def _create_missing(self, count: int, leaders: dict) -> None:
        wish = self.wish
        for index in range(count):
            if index not in self._replicas:
                later = {"worker": wish.gpus} if wish.is_staged or self.is_exclusive else {}
                self.needs(f"{self.name}/{index}", {"leader": 1, "worker": wish.size - 1}, later)
                self._replicas[index] = Replica(*self._create(index, 0, leaders))
            replica = self._replicas[index]
            if replica.worker_set is None and self._may_follow(replica.leader):
                labels = {f"{PREFIX}name": self.name, f"{PREFIX}group-index": str(index)}
                replica.worker_set = self._stateful_set(f"{self.name}-{index}", replica.raw, wish.size - 1, labels)
                replica.workers = [self._create(index, one, replica.worker_set)[0] for one in range(1, wish.size)]

    def _may_follow(self, leader: LivePod) -> bool:
        if self.wish.is_staged:
            return leader.is_ready
        return leader.is_active and (bool(leader.node) or not self.is_exclusive)

    def _stateful_set(self, name: str, owner: dict, size: int, labels: dict) -> dict:
        spec = {"replicas": size, "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels}}
        spec["template"] = self.template(self.wish.gpus, labels=labels)
        meta = {"labels": labels}
        if self.strategy and name == self.name:
            meta["annotations"] = {f"{PREFIX}replicas": str(self.wish.copies)}
        return self.save("apps/v1", "StatefulSet", name, owner, meta, spec=spec)

    def _create(self, group: int, worker: int, owner: dict) -> tuple[LivePod, dict]:
        wish, leader = self.wish, f"{self.name}-{group}"
        labels = {f"{PREFIX}name": self.name, f"{PREFIX}group-index": str(group), f"{PREFIX}worker-index": str(worker)}
        annotations = {f"{PREFIX}size": str(wish.size)} | ({f"{PREFIX}leader-name": leader} if worker else {})
        name, part = (f"{leader}-{worker}", "worker") if worker else (leader, "leader")
        revision = self.revision if group >= self._partition else self._settled
        revision = self._replicas[group].leader.made.revision if worker else revision
        labels |= {f"{PREFIX}template-revision-hash": f"rev{revision}"} if self.strategy else {}
        made = ev.Created(name, self.name, f"{self.name}/{group}", wish.gpus, part, revision=revision)
        template = self.template(wish.gpus, "Always", labels | {GROUP_KEY: leader}, annotations | self._exclusive)
        if self.is_exclusive and worker:
            template["spec"]["nodeSelector"] = {RACK: self.world.racks[self._replicas[group].leader.node]}
        elif self.is_exclusive:
            template["spec"]["affinity"] = _exclusive_affinity(leader)
        return self.create(made, template, owner)


def _exclusive_affinity(key: str) -> dict:
    """Return what the webhook adds to a leader: a rack with its own group, and without any other."""

    def terms(*expressions: dict) -> dict:
        term = {"topologyKey": RACK, "labelSelector": {"matchExpressions": list(expressions)}}
        return {"requiredDuringSchedulingIgnoredDuringExecution": [term]}

    own, others = ({"key": GROUP_KEY, "operator": one, "values": [key]} for one in ("In", "NotIn"))
    return {"podAffinity": terms(own), "podAntiAffinity": terms({"key": GROUP_KEY, "operator": "Exists"}, others)}
