"""Worlds with victims, and a scheduler that is told step by step what becomes of them."""

from collections import Counter
from collections.abc import Iterable

from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_cases.invariants import SPARE_NODE, assert_consistent, quiet_cycles
from dra_cases.recount import assert_charges
from dra_loop.loop import Loop
from dra_reports.status.wait_messages import for_people
from dra_reports.status.wait_text import WaitText
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.metadata.claim_releases import ClaimRelease
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

MOST_ROUNDS = 12
QUIET_SECONDS = 10


class VictimWorld(Loop):
    """A loop whose BindRequests are written at once. Victims stay until the test removes them."""

    shows = False

    def __init__(
        self, objects: list[KubernetesObject], settings: SchedulerSettings = DEFAULT_SETTINGS, **ports
    ) -> None:
        self.in_vain = 0
        self.victims: list[str] = []
        self.releases: list[ClaimRelease] = []
        self.says: dict[str, str] = {}
        self.shown: dict[str, str] = {}
        """The same messages as users get them."""
        self.waits: dict[str, WaitText] = {}
        """Those with their values."""
        self.stranded: list[str] = []
        self.notices: list[str] = []
        gpu = replace(settings.gpu, device_classes=gpu_resource().device_classes)
        super().__init__(objects, replace(settings, gpu=gpu), NOW, **ports)

    def evicted_in_vain(self, pods: int) -> None:
        self.in_vain += pods

    @property
    def requests(self) -> dict[str, BindRequest]:
        """The BindRequests by pod name."""
        return {key.name: one for (kind, key), one in self.api.objects.items() if kind is BindRequest}

    @property
    def placed(self) -> dict[str, str]:
        """The nodes of the pods that may be bound."""
        return {name: one.spec.selected_node for name, one in self.requests.items() if one.spec.promise is None}

    @property
    def pods(self) -> list[Pod]:
        """All pods, oldest first."""
        return [one for one in self.objects if isinstance(one, Pod)]

    def run(self, seconds: float = 0.0) -> list[Decisions]:
        """Let time pass, and decide until nothing is due."""
        self.now += seconds
        found = []
        for decisions in self.due():
            found.append(decisions)
            self.victims += [one.name for one in decisions.victims]
            self.releases += [each for one in decisions.releases for each in one.claims]
            self.says |= {one.pod.metadata.name: one.message for one in decisions.conditions}
            if self.shows:
                told = for_people(self.scheduler.cluster, decisions)
                self.shown |= {one.pod.metadata.name: one.message for one in told.conditions}
                self.waits |= {one.pod.metadata.name: told.waits[one.pod.metadata.uid] for one in told.conditions}
            self.stranded += [pod.metadata.name for gang in decisions.stale for pod in gang.pods]
            self.notices += [f"{one.reason}: {one.message}" for one in decisions.notices]
            self.put(*decisions.eviction_records)
            # As for the operator's writer, a record may end before it was written.
            for record in filter(None, [self.api.get(EvictionRecord, key) for key in decisions.expired_records]):
                self.remove(record)
            for one in decisions.withdrawn_promises:
                self.remove(self.api.get(BindRequest, one.pod.key))
            for group in (*decisions.promises, *decisions.bind_groups):
                for one in group.members:
                    self.api.write_request(one)
                    self.answer(one.pod)
        return found

    def finish_evictions(self) -> None:
        """End victims and terminating pods."""
        victims = set(self.victims)
        for pod in self.pods:
            if pod.key.name in victims or pod.metadata.is_deleting:
                self.api.delete(pod)

    def ends(self, *names: str) -> None:
        """Let pods fail, and remove them with their claims."""
        for name in names:
            self.api.delete(self.find(Pod, name))

    def child_of(self, name: str) -> Json:
        """Return the words of a pod that this pod owns."""
        owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": self.find(Pod, name).metadata.uid}
        return {"metadata": {"ownerReferences": [owner | {"controller": True}]}}

    def finish_releases(self) -> None:
        """Take PodGroups out of their claims as the scheduler has asked, and let it decide."""
        while self.releases:
            self.api.release(self.releases.pop())
        self.run()

    def carry_out(self, request: BindRequest) -> None:
        """Bind the request's pod and start it. It is not ready yet."""
        self.put(self.api.allocate(request, self.api.get(Pod, request.pod_key)))
        self.remove(request)

    def assert_consistent(self) -> None:
        """Fail unless the loop's cluster is what the objects say."""
        assert_consistent(self.scheduler.cluster, self.objects)

    def assert_settled(self) -> None:
        """Fail if more turns of the pending pods decide anything, or leave anything behind."""
        before = self.requests, list(self.victims)
        for _ in range(quiet_cycles() if self.scheduler.cluster.pending() else 0):
            self.put(SPARE_NODE)
            self.remove(SPARE_NODE)
            self.run(QUIET_SECONDS / quiet_cycles())
        assert (self.requests, self.victims) == before
        self.assert_consistent()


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
                self.carry_out(self.requests[name])
            gone = [name for name in dict.fromkeys(self.victims) if self.find(Pod, name)]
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
