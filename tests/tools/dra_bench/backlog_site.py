"""The controllers and kubelets of a `BacklogWorkload`, and what they see of decisions."""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import count

from dra_apiserver.server import MemoryServer
from dra_bench import backlog_manifests as objects
from dra_bench.backlog_server import RealLoop, RealStored
from dra_bench.backlog_traits.trait import Mix, Trait
from dra_bench.backlog_workload import GPUS, BacklogJob, BacklogWorkload
from dra_bench.world import Json, node_name
from dra_builders.manifests import from_claim
from dra_scheduling.basics.times import time_of
from dra_soak.claim_controller import ClaimController
from dra_soak.kubelet import ended, started
from dra_soak.network import Network
from dra_soak.stored import Stored, is_binding
from dra_soak.virtual_loop import VirtualLoop

CLAIM_SECONDS, START_SECONDS, REPLACE_SECONDS = 0.01, 2.0, 10.0
"""After how long a claim is made or released, a bound pod runs, and a Job replaces a pod that is gone."""


@dataclass
class _Run:
    """A job that has not ended. An evicted one goes on where it was."""

    job: BacklogJob
    owner: Json
    left: float
    pods: dict[str, float] = field(default_factory=dict)
    """By name, when each was created."""
    running: set[str] = field(default_factory=set)
    ends_at: float | None = None


class BacklogControllers(ABC):
    """They play the jobs on some server and clock. No job arrives or ends before `begin`.

    `owed` has the arrival of each job within quota that has no BindRequest yet, and `quota_waits` how long the others
    took. `refills` are the seconds from a release to the next pod for its node, unless another release came first.
    """

    def __init__(
        self,
        workload: BacklogWorkload,
        loop: VirtualLoop | RealLoop,
        stored: Stored | RealStored,
        traits: Sequence[type[Trait]] = (),
    ) -> None:
        self.workload, self.loop, self.stored = workload, loop, stored
        self.owed: dict[str, float] = {}
        self.quota_waits: list[float] = []
        self.refills: list[float] = []
        self.ends = self.evictions = 0
        self._runs: dict[str, _Run] = {}
        self._asked, self._serials, self._has_begun = Counter[str](), count(), False
        self._released: tuple[float, set[str]] = (0.0, set())
        self.mix = Mix(workload, traits)
        for one in self.mix.cluster():
            self.stored.put(one)
        for job in self.mix.jobs():
            self._restore(job)

    @property
    def use(self) -> float:
        """The part of the GPUs that running pods have."""
        return sum(one.job.cards * len(one.running) for one in self._runs.values()) / (GPUS * self.mix.gpu_nodes)

    @property
    def unplaced(self) -> int:
        """How many jobs within quota have waited for five seconds, and still have no BindRequest."""
        return sum(since < self.loop.now - 5.0 for since in self.owed.values())

    def begin(self) -> None:
        """Let jobs arrive and end from now on."""
        self._has_begun = True
        for run in self._runs.values():
            self._time(run)
        self.loop.call_later(self.workload.pause(), self._arrive)

    def is_within_quota(self, job: BacklogJob) -> bool:
        """Whether the job's team has quota for it, beside all its other jobs."""
        return any(
            team.name == job.team and self._asked[job.team] + job.size <= team.quota for team in self.workload.teams
        )

    def submit(self, job: BacklogJob, *, is_owed: bool = False) -> None:
        """Create a job."""
        job = self.mix.shaped(job, is_owed=is_owed)
        for one in self.mix.belongings(job):
            self.stored.create(one)
        run = self._runs[job.name] = _Run(job, self.stored.create(objects.owner(job)), job.seconds)
        self._asked[job.team] += job.size
        self.owed |= {job.name: self.loop.now} if is_owed else {}
        self._replace(run)

    def _listen(self) -> None:
        self.stored.listen("Pod", self._pod_changed)
        self.stored.listen("BindRequest", self._request_changed)

    @abstractmethod
    def _put_old(self, raw: Json, since: str) -> Json:
        """Store an object, with its status, as if it had been created at that time."""

    def _arrive(self) -> None:
        job, is_owed = self.workload.arrival(self._asked)
        self.submit(job, is_owed=is_owed)
        self.loop.call_later(self.workload.pause(), self._arrive)

    def _restore(self, job: BacklogJob) -> None:
        """Store a job as it is after its `age`."""
        since = time_of(self.loop.wall_time() - job.age // 1)
        put = partial(self._put_old, since=since)
        for one in self.mix.belongings(job):
            put(one)
        run = self._runs[job.name] = _Run(job, put(objects.owner(job)), job.seconds - job.age * bool(job.places))
        self._asked[job.team] += job.size
        for place in job.places or [None] * job.pods:
            raw = objects.pod(job, name := f"{job.name}-{next(self._serials)}", run.owner)
            raw["status"] = {"phase": "Pending", "resourceClaimStatuses": [from_claim("gpu", name)]}
            if place is not None:
                raw["spec"]["nodeName"] = node_name(place[0])
                raw["status"] |= started(raw, since)
                run.running.add(name)
            put(objects.claim(job, put(raw), place))
            run.pods[name] = -job.age

    def _replace(self, run: _Run) -> None:
        while run.job.name in self._runs and len(run.pods) < run.job.pods:
            run.pods[name := f"{run.job.name}-{next(self._serials)}"] = self.loop.now
            self.stored.create(objects.pod(run.job, name, run.owner))

    def _time(self, run: _Run) -> None:
        """Start or stop the job's clock. A service ends at its time, however many replicas run."""
        is_running = run.job.is_service or len(run.running) == run.job.pods
        if self._has_begun and is_running and run.ends_at is None:
            run.ends_at = self.loop.now + run.left
            self.loop.call_at(run.ends_at, self._end, run, run.ends_at)
        elif not is_running and run.ends_at is not None:
            run.left, run.ends_at = run.ends_at - self.loop.now, None

    def _end(self, run: _Run, due: float) -> None:
        if run.ends_at != due:
            return
        del self._runs[run.job.name]
        self.owed.pop(run.job.name, None)
        self._asked[run.job.team] -= run.job.size
        self.ends += bool(run.running)
        for pod in list(filter(None, (self.stored.get("Pod", run.job.team, name) for name in run.pods))):
            self._remove(pod, 0)
        for one in (run.owner, *self.mix.belongings(run.job)):
            self.stored.delete(one)

    def _remove(self, pod: Json, code: int) -> None:
        if self.stored.current(pod) and (node := pod["spec"].get("nodeName")):
            time, nodes = self._released
            self._released = self.loop.now, (nodes if time == self.loop.now else set()) | {node}
            self.stored.report(pod, ended(pod, self.stored.timestamp(), code))
        self.stored.delete(pod, grace=0)

    def _pod_changed(self, old: Json | None, new: Json | None) -> None:
        meta = (new or old)["metadata"]
        if old is None or (run := self._runs.get(meta["labels"]["app"])) is None:
            return
        if is_binding(old, new):
            self.loop.call_later(START_SECONDS, self._start, run, new)
        elif new is None:
            self.loop.call_later(REPLACE_SECONDS, self._lost, run, meta["name"])
        elif "deletionTimestamp" in meta and "deletionTimestamp" not in old["metadata"]:
            self.evictions += 1
            run.running.discard(meta["name"])
            self._time(run)
            self.loop.call_later(objects.GRACE_SECONDS, self._remove, new, 1)
            if run.job.is_service:
                self.loop.call_soon(self._lost, run, meta["name"])

    def _lost(self, run: _Run, name: str) -> None:
        run.pods.pop(name, None)
        self._replace(run)

    def _start(self, run: _Run, pod: Json) -> None:
        if (present := self.stored.current(pod)) and "deletionTimestamp" not in present["metadata"]:
            self.stored.report(present, started(present, self.stored.timestamp()))
            run.running.add(pod["metadata"]["name"])
            self._time(run)

    def _request_changed(self, _: Json | None, new: Json | None) -> None:
        if (
            new is None
            or new.get("status")
            or (run := self._runs.get(new["spec"]["podName"].rpartition("-")[0])) is None
        ):
            return
        now, (time, nodes), spec = self.loop.now, self._released, new["spec"]
        if (arrived := self.owed.pop(run.job.name, None)) is not None:
            self.quota_waits.append(now - arrived)
        if "promise" not in spec and spec["selectedNode"] in nodes and run.pods.get(spec["podName"], now) < time:
            nodes.remove(spec["selectedNode"])
            self.refills.append(now - time)


class _ClaimsOfTemplates(ClaimController):
    """No pod has a claim that it does not name, so the end of one that names none needs no look at all claims."""

    def _pod_changed(self, old: Json | None, new: Json | None) -> None:
        if (new or old)["spec"].get("resourceClaims"):
            super()._pod_changed(old, new)


class BacklogSite(BacklogControllers):
    """On the API server in memory, and the virtual clock."""

    def __init__(self, workload: BacklogWorkload, traits: Sequence[type[Trait]] = ()) -> None:
        loop = VirtualLoop()
        super().__init__(workload, loop, Stored(MemoryServer(loop.wall_time), loop.wall_time), traits)
        self.network = Network(self.stored.server, self.loop)
        _ClaimsOfTemplates(self.stored, partial(self.loop.call_later, CLAIM_SECONDS))
        self._listen()
        for trait in self.mix.traits:
            trait.watch(self)

    def begin(self) -> None:
        super().begin()
        for trait in self.mix.traits:
            trait.begin(self)

    def lose_node(self, name: str) -> None:
        """Delete a node with its slice and pods, as the controllers do once its machine is gone."""
        for kind in ("Node", "ResourceSlice"):
            self.stored.delete(self.stored.get(kind, "", name))
        for pod in [pod for pod in self.stored.of("Pod").values() if pod["spec"].get("nodeName") == name]:
            if run := self._runs.get(pod["metadata"]["labels"]["app"]):
                run.running.discard(pod["metadata"]["name"])
                self._time(run)
            self.stored.delete(pod, grace=0)

    def _put_old(self, raw: Json, since: str) -> Json:
        return self.stored.server.put(raw | {"metadata": raw["metadata"] | {"creationTimestamp": since}})
