"""DisaggregatedSet 1.0: a LeaderWorkerSet for prefill and one for decode, in one slice and revision."""

from dra_histories.checker import events as ev
from dra_histories.controllers.lws import LeaderWorkerSet
from dra_histories.controllers.workload import Workload
from dra_histories.world import LivePod

GROUP = "disaggregatedset.x-k8s.io"
ROLES = "decode", "prefill"


class Role(LeaderWorkerSet):
    """To the checker its pods are the whole set's, and its replica 0 is a half of the set's first gang."""

    def __init__(self, whole: DisaggregatedSet, role: str) -> None:
        self._whole, self._role = whole, role
        marks = {"name": whole.name, "slice": "0", "revision": "r1", "role": role}
        self._marks = {f"{GROUP}/{key}": value for key, value in marks.items()}
        super().__init__(whole.world, whole.wish._replace(name=f"{whole.name}-{role}"))

    def needs(self, gang: str, minimum: dict[str, int], later: dict[str, int] | None = None, admitted=None) -> None:
        if gang.endswith("/0"):
            self._whole.needs(self._whole.first_gang, _of_each_role(minimum), _of_each_role(later))
        else:
            super().needs(gang, minimum, later, admitted)

    def create(self, made: ev.Created, template: dict, owner: dict | None, index: int = 0) -> tuple[LivePod, dict]:
        made = made._replace(workload=self._whole.name, role=self._role if made.part == "leader" else "")
        if made.gang.endswith("/0"):
            made = made._replace(gang=self._whole.first_gang, part=f"{self._role} {made.part}")
        return super().create(made, template, owner, index)

    def template(self, gpus: int, restart_policy: str = "Always", labels=None, annotations=None) -> dict:
        return super().template(gpus, restart_policy, (labels or {}) | self._marks, annotations)

    def save(self, api_version: str, kind: str, name: str, owner=None, metadata=None, **fields) -> dict:
        if kind == "LeaderWorkerSet":
            owner, metadata = self._whole.raw, {"labels": self._marks}
        return super().save(api_version, kind, name, owner, metadata, **fields)


class DisaggregatedSet(Workload):
    """Decode gets its set `lag` seconds before prefill does, and is the role that scales."""

    def __init__(self, world, wish) -> None:
        self.first_gang = f"{wish.name}/0"
        super().__init__(world, wish._replace(kind="LWS", is_never_stale=True))
        self.raw: dict = {}
        self._roles = [Role(self, role) for role in ROLES]

    @property
    def pods(self) -> list[LivePod]:
        return [pod for role in self._roles for pod in role.pods]

    def scale(self, size: int) -> None:
        self._roles[0].scale(size)

    def crash(self, pod: LivePod) -> None:
        pod.owner.crash(pod)

    def end(self, *, has_failed: bool = False) -> None:
        for role in self._roles:
            role.end(has_failed=has_failed)
        super().end(has_failed=has_failed)

    def sync(self) -> None:
        roles = [
            {"name": name, "spec": {"replicas": role.wish.copies, "leaderWorkerTemplate": self._group_of(role)}}
            for name, role in zip(ROLES, self._roles, strict=True)
        ]
        self.raw = self.save(f"{GROUP}/v1", "DisaggregatedSet", self.name, spec={"roles": roles})
        self._roles[0].sync()
        self._roles[1].wake()

    def _group_of(self, role: Role) -> dict:
        return {"size": role.wish.size, "workerTemplate": self.template(role.wish.gpus)}


def _of_each_role(parts: dict[str, int]) -> dict[str, int]:
    return {f"{role} {part}": count for role in ROLES for part, count in parts.items()}
