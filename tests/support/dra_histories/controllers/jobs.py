"""Indexed Jobs, after `pkg/controller/job` of Kubernetes 1.37, alone and as gangs."""

from collections import Counter
from itertools import repeat

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.manifests import GROUPS, RACK, VALUES
from dra_histories.plans import COSCHEDULING, KUBERNETES, RIVAL, VOLCANO, Wish
from dra_histories.tenant_plans import ADDED_MEMBERS
from dra_histories.world import LivePod

FIRST_BACKOFF, LONGEST_BACKOFF = 10, 600
IGNORE_DISRUPTIONS = {
    "rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}]
}
INDEX = "batch.kubernetes.io/job-completion-index"
IGNORED_FAILURES = "batch.kubernetes.io/job-index-ignored-failure-count"
FAIL_INDEX = {"action": "FailIndex", "onExitCodes": {"operator": "In", "values": [1]}}


def job_spec(workload: Workload, size: int, template: dict) -> dict:
    wish = workload.wish
    spec = {"parallelism": size, "completions": size, "completionMode": "Indexed", "backoffLimit": wish.retries}
    spec["completions"] += wish.further_completions
    spec |= {"podReplacementPolicy": "Failed" if wish.ignores_disruptions else "TerminatingOrFailed"}
    if wish.is_sweep:
        policy = {"rules": [*IGNORE_DISRUPTIONS["rules"], FAIL_INDEX]}
        return spec | {"template": template, "backoffLimitPerIndex": 100, "podFailurePolicy": policy}
    return (
        spec | {"template": template} | ({"podFailurePolicy": IGNORE_DISRUPTIONS} if wish.ignores_disruptions else {})
    )


class Job:
    """One Job of a workload. `state` is empty, Complete or Failed."""

    def __init__(self, workload: Workload, name: str, part: str, gpus: int) -> None:
        self._workload, self._world, self.name, self._part, self._gpus = workload, workload.world, name, part, gpus
        self.pods: list[LivePod] = []
        """Those that are not counted as failed."""
        self.finished: list[LivePod] = []
        self.raw: dict = {}
        self.state = ""
        self.failed_indexes: set[int] = set()
        self._failed = 0
        self._in_a_row, self._waits_until = Counter(), Counter()
        """By `_backoff_of` an index."""

    @property
    def is_ready(self) -> bool:
        ready = sum(one.is_ready for one in self.pods)
        return not self.state and ready >= len(self.open_indexes(self.raw["spec"]["parallelism"]))

    def open_indexes(self, size: int) -> list[int]:
        return sorted({*range(size)} - self.failed_indexes)

    def _backoff_of(self, index: int) -> int | None:
        return index if self._workload.wish.is_sweep else None

    def sync(self, spec: dict, owner: dict | None = None, metadata: dict | None = None) -> None:
        size = spec["parallelism"]
        if not self.state:
            self._count_failures(spec)
            if self._failed > spec["backoffLimit"]:
                self.state = "Failed"
            elif sum(one.phase == "Succeeded" for one in self.pods) >= len(self.open_indexes(size)):
                self.state = "Failed" if self.failed_indexes else "Complete"
        for pod in [one for one in self.pods if self.state == "Failed" or one.index >= size]:
            # The controller takes its finalizer off first, so these do not count as failed.
            self.pods.remove(pod)
            self._world.delete(pod)
        due = {one for one in self.open_indexes(size) if self._world.now >= self._waits_until[self._backoff_of(one)]}
        missing = [] if self.state else sorted(due - {one.index for one in self.pods})
        status = {
            "active": sum(one.is_active for one in self.pods) + len(missing),
            "ready": sum(one.is_ready for one in self.pods),
            "succeeded": sum(one.phase == "Succeeded" for one in self.pods),
            "failed": self._failed,
            "conditions": [{"type": self.state, "status": "True"}] if self.state else [],
        }
        if self.failed_indexes:
            status["failedIndexes"] = ",".join(map(str, sorted(self.failed_indexes)))
        self.raw = self._workload.save("batch/v1", "Job", self.name, owner, metadata, spec=spec, status=status)
        for index in missing:
            self._create(index, spec["template"])

    def succeed(self) -> None:
        if self.is_ready:
            for pod in self.pods:
                self._world.end(pod, "Succeeded", stays=True)
            self.finished += self.pods

    def crash(self, pod: LivePod) -> None:
        if pod in self.pods:
            self._world.end(pod, "Failed", stays=True)
            self.finished.append(pod)
            if self._workload.wish.is_sweep:
                self.failed_indexes.add(pod.index)

    def collect(self) -> None:
        """Remove the pods that have finished, as the garbage collector does."""
        while self.finished:
            self._world.collect(self.finished.pop())

    def _count_failures(self, spec: dict) -> None:
        is_patient = spec["podReplacementPolicy"] == "Failed"
        failed = [one for one in self.pods if one.phase == "Failed" or not (is_patient or one.phase or one.is_active)]
        if not failed:
            return
        self.pods = [one for one in self.pods if one not in failed]
        self._failed += sum(not (one.is_disrupted and "podFailurePolicy" in spec) for one in failed)
        # Failures that the policy ignores lengthen the back-off all the same.
        for key, count in Counter(self._backoff_of(one.index) for one in failed).items():
            self._in_a_row[key] += count
            pause = min(FIRST_BACKOFF * 2 ** (self._in_a_row[key] - 1), LONGEST_BACKOFF)
            self._waits_until[key] = self._world.now + pause
            self._world.note(ev.BacksOff(self._workload.name, max(self._waits_until.values())))
            self._world.after(pause + 0.001, self._workload.wake)

    def _create(self, index: int, template: dict) -> None:
        workload, meta = self._workload, template["metadata"]
        own = {INDEX: str(index)}
        labels = meta["labels"] | own | {"batch.kubernetes.io/job-name": self.name}
        own |= {IGNORED_FAILURES: str(self._in_a_row[index])} if workload.wish.is_sweep else {}
        template = template | {"metadata": {"labels": labels, "annotations": meta["annotations"] | own}}
        name = f"{self.name}-{index}-{next(workload.serial)}"
        made = ev.Created(name, workload.name, workload.name, self._gpus, self._part)
        self.pods.append(workload.create(made, template, self.raw, index)[0])


class AddedMember(Workload):
    """The pod that a tenant keeps in a gang. To the judge it is another scheduler's, and no member."""

    def __init__(self, gang: Workload) -> None:
        super().__init__(gang.world, Wish(f"{gang.name}x", "Pod", priority=gang.wish.priority, gpus=0, source=RIVAL))
        self._gang, self._places = gang, repeat((min(gang.world.racks), 0))

    def sync(self) -> None:
        if not (self.pods or self._gang.has_ended):
            scheduler, notes, owner, asks = ADDED_MEMBERS[self._gang.wish.added_member]
            template = self.template(0, "Never", {}, notes | {"pod-group-name": self._gang.name})
            template["spec"]["schedulerName"] = scheduler
            template["spec"]["containers"][0]["resources"]["limits"].update(asks)
            # By this name it is the oldest member, like a launcher.
            self.create(ev.Created(f"{self._gang.name}-{next(self.serial)}", self.name, self.name, 0), template, owner)


class BatchJob(Workload):
    """A plain Job, or a gang by annotation or by a PodGroup of the user's."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._job = Job(self, self.name, "", wish.gpus)
        if wish.added_member:
            AddedMember(self).sync()

    def sync(self) -> None:
        wish, labels, annotations, metadata = self.wish, {}, {}, {}
        size = wish.size - wish.surplus * bool(self.kueue)
        stale = {} if wish.is_never_stale else {"annotations": {"kai.scheduler/staleness-grace-period": "60s"}}
        if wish.kind == "Gang":
            minimum = wish.size - wish.surplus
            self.needs(self.name, {"": len(self._job.open_indexes(minimum)) or 1}, admitted={"": minimum})
            if wish.source == VOLCANO:
                tasks = {"work": 1 if wish.size % 2 else minimum}
                spec = {"minMember": minimum, "minTaskMember": tasks, "queue": wish.queue or "default"}
                spec["priorityClassName"] = wish.priority
                self.save("scheduling.volcano.sh/v1beta1", "PodGroup", self.name, None, stale, spec=spec)
                annotations = {"scheduling.k8s.io/group-name": self.name, "volcano.sh/task-spec": "work"}
            elif wish.source == COSCHEDULING:
                self.save(
                    "scheduling.x-k8s.io/v1alpha1", "PodGroup", self.name, None, stale, spec={"minMember": minimum}
                )
                labels = {"scheduling.x-k8s.io/pod-group": self.name}
            elif wish.source == KUBERNETES:
                self.save(GROUPS, "PodGroup", self.name, None, stale, spec=self._kubernetes_group(minimum))
            elif wish.has_pod_group:
                self.save_pod_group(minimum + bool(wish.added_member))
                annotations = {"pod-group-name": self.name}
            elif not self.kueue:
                metadata = {"annotations": {"kai.scheduler/batch-min-member": str(minimum)}}
        elif self.kueue:
            self.needs(self.name, {"": 1}, admitted={"": size})
        template = self.template(wish.gpus, "Never", labels, annotations)
        template["spec"] |= {"schedulingGroup": {"podGroupName": self.name}} if wish.source == KUBERNETES else {}
        self._job.sync(job_spec(self, size, template), None, metadata)
        if self._job.state:
            self.end(has_failed=self._job.state == "Failed")

    def _kubernetes_group(self, minimum: int) -> dict:
        wish = self.wish
        spec = {"schedulingPolicy": {"gang": {"minCount": minimum}}}
        spec |= {"priorityClassName": wish.priority, "priority": VALUES[wish.priority]}
        return spec | ({"schedulingConstraints": {"topology": [{"key": RACK}]}} if wish.in_one_rack else {})

    def take_back(self) -> None:
        super().take_back()
        # The pods of a suspended Job do not count as failed.
        self._job.pods = [one for one in self._job.pods if one.phase == "Succeeded"]

    def crash(self, pod: LivePod) -> None:
        self._job.crash(pod)

    def finish(self) -> None:
        self._job.succeed()
