"""What a cluster's objects say of one job: its arrival, start, end and shape. Dumps and `dra record` both ask here.

A Workload without pods starts at PodsReady, else at Admitted. Earlier runs are moved up to the last one, so that both
the wait and the run time are the true sums. The time limit is a Workload's `maximumExecutionTimeSeconds`, else
`activeDeadlineSeconds` or the expected run time.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from math import inf

import msgspec
from msgspec.structs import replace

from dra_cli.manifests.load import EXPECTED_TIME
from dra_cli.simulation.job_tables.holdings import GpuHolding
from dra_cli.simulation.job_tables.job_parts import JobName, JobParts, WholeJob, is_marked_by_kueue, owner_uid
from dra_cli.simulation.job_tables.job_terms import observed_terms
from dra_cli.simulation.job_tables.rows import HIGHEST_PRIORITY, JobPodSet, JobRow, amounts_of
from dra_cli.simulation.job_tables.workload_flavors import flavors_and_selector, lost_rules, selector_of
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.device_measure import alternatives_of, counts_for
from dra_scheduling.devices.mig_profiles import MIG_RESOURCE
from dra_scheduling.jobs.families.built_in import pods_at_start
from dra_scheduling.jobs.families.family import whole_number
from dra_scheduling.jobs.families.jobset import RESTART_ATTEMPT
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.sources.kueue_workloads import pod_set_counts
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.kueue import POD_SET_LABEL, QUEUE_NAME_LABEL, KueueWorkload
from dra_scheduling.model.crds.podgroups import PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import POD_READY, Pod, claim_names
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import InvalidObjectError

_ENDS = ("Complete", "Failed")


class ObservedState(StrEnum):
    """How far a job has come."""

    QUEUED = "queued"
    """Suspended, or not admitted by Kueue."""
    PENDING = "pending"
    ADMITTED = "admitted"
    """Taken to run, although not all of its pods have been seen."""
    RUNNING = "running"
    INTERRUPTED = "interrupted"
    """Seen running until its `end`, and may run again."""
    FINISHED = "finished"
    DELETED = "deleted"
    VANISHED = "vanished"
    """Deleted while nobody watched."""


class ObservedJob(msgspec.Struct, frozen=True, kw_only=True):
    """A job at one moment. Times are seconds since 1970, and 0 where there is none."""

    uid: str
    name: str
    state: ObservedState
    submit: float
    start: float = 0.0
    end: float = 0.0
    duration: float = 0.0
    """Only of a finished Job without pods, whose start is not known."""
    queue: str = ""
    priority: int = 0
    preemptibility: str = ""
    time_limit: float = 0.0
    device_class: str = ""
    pod_sets: tuple[JobPodSet, ...] = ()
    flavors: tuple[str, ...] = ()
    node_selector: str = ""
    remark: str = ""
    """Why there are no pod sets, or what they lack."""
    lost_rules: tuple[str, ...] = ()
    may_lack_owners: bool = False
    """Whether the objects that set its queue and priority may be gone."""
    is_idle: bool = False
    """Whether it has work left, and no pod on a node."""
    last_start: float = 0.0
    """When its latest run began."""
    held: tuple[GpuHolding, ...] = ()
    """Only of a recorded row: the holdings that have begun or ended since the job's row before."""

    @property
    def losses(self) -> list[str]:
        """What completes "jobs" for each rule of placement that the row lacks."""
        return [f"with {one}, which a table cannot keep" for one in self.lost_rules]

    @property
    def has_ended(self) -> bool:
        """Whether it has finished or is gone."""
        return self.state in {ObservedState.FINISHED, ObservedState.DELETED, ObservedState.VANISHED}

    def run_time(self, now: float) -> float:
        """Return how long it has run. The clocks of a node and of a controller differ, so an end may precede it."""
        return max((self.end or now) - self.start, 0.0) if self.start else self.duration

    def limit(self, now: float) -> float:
        """Return the time limit for a replay, which would end a job that has outlived its own."""
        return self.time_limit and max(self.time_limit, self.run_time(now))

    def row(self, now: float, place: str) -> JobRow:
        """Return the job to replay. If it has not ended, it runs until `now`."""
        sets, amounts = self.pod_sets, amounts_of(self.pod_sets)
        return JobRow(
            name=self.name,
            submit=self.submit,
            start=max(self.start, self.submit) if self.start else None,
            duration=self.run_time(now),
            gpus=amounts.gpus,
            queue=self.queue,
            time_limit=self.limit(now) or None,
            priority=self.priority,
            cpu=amounts.cpu,
            memory=amounts.memory,
            nodes=amounts.nodes,
            pod_sets=sets if sets[1:] else (),
            device_class=self.device_class,
            place=place,
            preemptibility=self.preemptibility,
            flavors=self.flavors,
            node_selector=self.node_selector,
        )


class _NoShapeError(Exception):
    pass


def observed_job(parts: JobParts, name: JobName, gpu: DeviceResource) -> ObservedJob | None:
    """Return the job of that name; None if its objects are no job, or part of another. Raises `InvalidObjectError`."""
    reader = _JobReader(parts, name, gpu)
    job = next(iter(parts.of(name, WholeJob)), None)
    workloads, pods = parts.of(name, KueueWorkload), parts.of(name, Pod)
    if name.kind == "Job":
        uid = job.metadata.uid if job else owner_uid(workloads[-1].metadata) if workloads else ""
        workloads = [one for one in workloads if uid in {"", owner_uid(one.metadata)}]
        pods = [one for one in pods if uid in {"", owner_uid(one.metadata)}]
    if workloads:
        return reader.of_workload(workloads[-1], pods)
    if job is not None:
        return None if parts.is_in_gang(name) else reader.of_job(job, pods)
    if parts.is_gang(name) and (jobs := parts.jobs_of(name)):
        return reader.of_gang(jobs, pods)
    return reader.of_pods(pods) if pods and name.kind not in {"Job", "Workload"} else None


class _JobReader:
    def __init__(self, parts: JobParts, name: JobName, gpu: DeviceResource) -> None:
        self._parts, self._name, self._gpu = parts, name, gpu
        self._namespace = name.key.namespace
        self._remark = ""
        self._claims: set[str] = set()
        """The named claims that one of the job's pods has been given."""
        self._has_gpus = False
        self._pods: Sequence[Pod] = ()
        """Those of a gang, which are filed under their Jobs."""

    def of_workload(self, workload: KueueWorkload, pods: Sequence[Pod]) -> ObservedJob:
        meta, spec, admission = workload.metadata, workload.spec, workload.status.admission
        admitted = {name: count for name, count, _ in pod_set_counts(workload)}
        sets = [(admitted[one.name], Pod(ObjectMeta(), one.template.spec)) for one in spec.pod_sets]
        times = {one.type: seconds_of(one.last_transition_time) for one in workload.status.conditions if one.is_true}
        state, start = _progress(workload, times, pods, sum(count for count, _ in sets))
        flavors, selector = flavors_and_selector(workload, self._gpu)
        job = ObservedJob(
            uid=owner_uid(meta) or meta.uid,
            name=str(self._name.key),
            state=ObservedState.FINISHED if "Finished" in times else state,
            submit=self._created(meta),
            start=start,
            end=times.get("Finished", 0.0),
            is_idle=state is not ObservedState.RUNNING and not any(_runs(one) or has_completed(one) for one in pods),
            last_start=max(_last_start(pods) or times.get("PodsReady", 0.0), times.get("Admitted", 0.0)),
            queue=admission.cluster_queue if admission else self._parts.cluster_queue(self._namespace, spec.queue_name),
            priority=min(spec.priority or 0, HIGHEST_PRIORITY),
            preemptibility=PREEMPTIBLE,
            time_limit=spec.maximum_execution_time_seconds or 0,
            flavors=flavors,
            node_selector=selector,
            lost_rules=lost_rules([one.spec for _, one in sets]),
        )
        return self._shaped(job, sets)

    def of_job(self, job: WholeJob, pods: Sequence[Pod]) -> ObservedJob | None:
        meta, end, samples = job.metadata, self._end_of(job), _samples(job, pods)
        is_part = meta.controller is not None and meta.controller.kind != "CronJob"
        # Until a part of a larger workload has pods, nothing shows whether a Workload of Kueue stands for it.
        if is_part and not (pods or end):
            return None
        if (is_part or QUEUE_NAME_LABEL not in meta.labels) and any(
            is_marked_by_kueue(one.metadata) for one in samples
        ):
            return None
        return self._of_any_job(job, pods)

    def of_gang(self, jobs: Sequence[tuple[WholeJob, Sequence[Pod]]], others: Sequence[Pod]) -> ObservedJob | None:
        attempt = max(_attempt(job) for job, _ in jobs)
        jobs = [one for one in jobs if _attempt(one[0]) == attempt and _samples(*one)]
        has_begun = any(pods or self._end_of(job) or not job.metadata.controller for job, pods in jobs)
        if not has_begun or any(is_marked_by_kueue(_samples(*one)[0].metadata) for one in jobs):
            return self.of_pods(others) if others else None
        self._pods = [*others, *(pod for _, pods in jobs for pod in pods)]
        found = [*(self._of_any_job(*one) for one in jobs), self.of_pods(others) if others else None]
        if self._name.kind != "PodGroup" and (owner := jobs[0][0].metadata.controller):
            # A restart deletes all Jobs, which ends the row.
            uid = f"{owner.uid}-{attempt}"
        else:
            uid = next((one.metadata.uid for one in self._parts.groups_of(self._name)), "")
        return replace(_together([one for one in found if one]), uid=uid)

    def _of_any_job(self, job: WholeJob, pods: Sequence[Pod]) -> ObservedJob:
        meta, end, samples = job.metadata, self._end_of(job), _samples(job, pods)
        is_queued = job.spec.suspend and not end
        resumed = self._seconds("$.status.startTime", job.status.start_time)
        start = 0.0 if is_queued else _start_without_pauses(pods)
        is_done = max(job.status.succeeded, sum(map(has_completed, pods))) >= (job.spec.completions or 1)
        state = ObservedState.QUEUED if is_queued else ObservedState.RUNNING if start else ObservedState.PENDING
        found = ObservedJob(
            uid=meta.uid,
            name=str(self._name.key),
            state=ObservedState.FINISHED if end else state,
            submit=self._created(meta),
            start=start,
            end=end,
            duration=max(end - resumed, 0.0) if resumed and not pods else 0.0,
            is_idle=not (is_done or any(map(_runs, pods))),
            last_start=_last_start(pods),
        )
        if not samples:
            return replace(found, remark="with neither pods nor a pod template")
        count = max(pods_at_start(job), 1)
        found = self._with_terms(found, samples[0], job)
        return self._shaped(self._with_selector(found, samples), [(count, samples[0])])

    def of_pods(self, pods: Sequence[Pod]) -> ObservedJob | None:
        first, owner = pods[0], pods[0].metadata.controller
        group = self._parts.group_of(self._namespace, first) if self._name.kind == "PodGroup" else None
        if self._name.kind == "Pod":
            uid = first.metadata.uid
        else:
            uid = group.metadata.uid if group else owner.uid if owner and self._name.kind != "PodGroup" else ""
        live = [one for one in pods if not one.is_finished]
        # A failed pod may have a replacement among the others.
        members = [one for one in pods if one.status.phase != "Failed"] or pods
        starts = [_bound_at(one) for one in members]
        start = max(starts) if all(starts) else 0.0
        job = ObservedJob(
            uid=uid,
            name=str(self._name.key),
            state=ObservedState.FINISHED if not live else ObservedState.RUNNING if start else ObservedState.PENDING,
            submit=min(self._created(one.metadata) for one in (first, group) if one),
            start=start,
            end=0.0 if live else max(start, *map(_stopped_at, pods)),
            is_idle=not any(map(_runs, pods)),
            last_start=_last_start(pods),
        )
        job = self._with_selector(self._with_terms(job, first), members)
        job = self._shaped(job, [(1, one) for one in members])
        # The services of a cluster would outnumber its jobs, and most of them arrived long ago.
        return job if not job.pod_sets or self._has_gpus else None

    def _with_selector(self, job: ObservedJob, pods: Sequence[Pod]) -> ObservedJob:
        # Kueue has added its flavor's labels to an admitted pod. Only the Workload has the job's own.
        specs = [one.spec for one in pods if POD_SET_LABEL not in one.metadata.labels]
        return replace(job, node_selector=selector_of(specs, self._gpu), lost_rules=lost_rules(specs))

    def _with_terms(self, job: ObservedJob, pod: Pod, owner: WholeJob | None = None) -> ObservedJob:
        return replace(job, **observed_terms(self._parts, self._namespace, pod, owner)._asdict())

    def _shaped(self, job: ObservedJob, sets: Iterable[tuple[int, Pod]]) -> ObservedJob:
        sizes: Counter[tuple[int, float, int]] = Counter()
        classes: list[str] = []
        try:
            for count, pod in (one for one in sets if one[0] > 0):
                requests, devices = pod_requests(pod), list(self._devices(pod))
                claims = {claim for _, _, claim in devices if claim} - self._claims
                self._claims |= claims
                self._has_gpus |= any(number for _, number, _ in devices)
                # A named claim has its devices once, however many pods use it.
                for pods, counted in ((1, {"", *filter(self._is_first_user, claims)}), (count - 1, {""})):
                    gpus = sum(number for _, number, claim in devices if claim in counted)
                    sizes[gpus, requests.get("cpu") / 1000, requests.get("memory")] += pods
                classes += (name for name, _, _ in devices)
        except _NoShapeError as why:
            return replace(job, remark=str(why))
        shape = tuple(JobPodSet(count, *size) for size, count in sorted(sizes.items()) if count > 0)
        remark = self._remark if shape else "without any pod"
        return replace(job, pod_sets=shape, device_class=classes[0] if classes else "", remark=remark)

    def _is_first_user(self, claim: str) -> bool:
        """Whether no pod of another job used the claim when this job came to it. Without pods that is not known."""
        own = {one.metadata.name: _turn(one) for one in self._pods or self._parts.of(self._name, Pod)}
        if (turn := min(own.values(), default=None)) is None:
            return True
        others = (one for one in self._parts.naming(ObjectKey(self._namespace, claim)) if one.metadata.name not in own)
        if any((not one.is_finished or _stopped_at(one) > turn[0]) and _turn(one) < turn for one in others):
            self._remark = "with a ResourceClaim that an earlier job still used: its GPUs count only for that job"
            return False
        return True

    def _devices(self, pod: Pod) -> Iterator[tuple[str, int, str]]:
        """Yield each request for GPUs: its name if there may be several kinds, its number, and any named claim."""
        served = {one.spec.extended_resource_name for one in self._parts.classes() if self._gpu.lists_class(one.name)}
        for name, count in pod_requests(pod).items():
            if name in served or counts_for(self._gpu, name):
                # Replayed as a whole card, a partition would be held against the wrong quota.
                yield name if name in served or name.startswith(MIG_RESOURCE) else "", count, ""
        for entry in pod.spec.resource_claims:
            claim = self._parts.find(ResourceClaim, self._namespace, claim_names(pod).get(entry.name, ""))
            template = self._parts.find(ResourceClaimTemplate, self._namespace, entry.resource_claim_template_name)
            spec = template.spec.spec if template else claim.spec if claim else None
            if spec is None:
                raise _NoShapeError(f"whose ResourceClaim{'' if entry.resource_claim_name else 'Template'} is missing")
            for request in spec.devices.requests:
                _, asked = next(alternatives_of(request))
                if not self._gpu.lists_class(asked.device_class_name):
                    self._remark = f"with devices of {asked.device_class_name}, which --gpu does not list"
                elif asked.mode == "All":
                    yield asked.device_class_name, _allocated(claim, request.name), entry.resource_claim_name
                else:
                    yield asked.device_class_name, asked.count or 1, entry.resource_claim_name

    def _end_of(self, job: WholeJob) -> float:
        true = (one for one in job.status.conditions if isinstance(one, dict) and one.get("status") == "True")
        end = next((str(one.get("lastTransitionTime")) for one in true if one.get("type") in _ENDS), "")
        completed = self._seconds("$.status.completionTime", job.completion_time)
        return completed or self._seconds("$.status.conditions[*].lastTransitionTime", end)

    def _created(self, meta: ObjectMeta) -> float:
        return self._seconds("$.metadata.creationTimestamp", meta.creation_timestamp)

    def _seconds(self, path: str, time: str) -> float:
        return _seconds(str(self._name), path, time)


def _allocated(claim: ResourceClaim | None, request: str) -> int:
    """Return how many devices a request for all of them has got."""
    if claim is None or claim.status.allocation is None:
        raise _NoShapeError("asking for all devices of a node")
    return sum(one.request.partition("/")[0] == request for one in claim.status.allocation.devices.results)


def _progress(
    workload: KueueWorkload, times: dict[str, float], pods: Sequence[Pod], count: int
) -> tuple[ObservedState, float]:
    """Return the state of a Workload, but for its end, and its start. `times` are those of its true conditions."""
    admitted, ready, status = times.get("Admitted"), times.get("PodsReady"), workload.status
    if not admitted:
        return ObservedState.QUEUED, 0.0
    # An admission is no start: its pods may find no room.
    bound = sorted(time for time in map(_bound_at, pods) if time >= admitted)[:count]
    is_whole = bool(bound) and len(bound) == count
    waits = any(not (one.spec.node_name or one.is_finished) for one in pods)
    waits |= not bound and "Finished" not in times and any(one.reason == "WaitForStart" for one in status.conditions)
    if waits and not (is_whole or ready or (bound and "Finished" in times)):
        return ObservedState.PENDING, 0.0
    start = min(filter(None, (bound[-1] if bound else None, ready)), default=admitted)
    earlier = status.accumulated_past_execution_time_seconds or status.accumulated_past_exexcution_time_seconds
    return ObservedState.RUNNING if is_whole or ready else ObservedState.ADMITTED, start - earlier


def _together(parts: Sequence[ObservedJob]) -> ObservedJob:
    """Return one job, as large as the parts that exist at a time. It begins with the first stage that has GPUs."""
    if shapeless := next((one for one in parts if not one.pod_sets), None):
        parts = [replace(one, pod_sets=(), remark=shapeless.remark) for one in parts]
    with_gpus = [one for one in parts if amounts_of(one.pod_sets).gpus] or parts
    lead = min(with_gpus, key=lambda one: one.submit)
    parts = [one for one in parts if one is lead or not 0 < one.end <= lead.submit]
    first = [one for one in parts if one is lead or one.submit < (lead.end or inf)]
    shapes = (_shape_at(parts, time) for time in sorted({one.submit for one in parts}))
    has_ended = all(one.has_ended for one in parts)
    end = max(one.end for one in parts) if has_ended else 0.0
    # A launcher may be created only once the workers run.
    awaited = [one for one in first if one.submit <= (lead.start or inf)] or first
    start = max(one.start for one in awaited) if all(one.start or one.has_ended for one in awaited) else 0.0
    waiting = ObservedState.QUEUED if lead.state is ObservedState.QUEUED else ObservedState.PENDING
    return replace(
        lead,
        state=ObservedState.FINISHED if has_ended else ObservedState.RUNNING if start else waiting,
        submit=min(one.submit for one in parts),
        start=start,
        end=end,
        duration=lead.duration + end - lead.end if has_ended and lead.duration else 0.0,
        is_idle=all(one.is_idle or one.has_ended for one in parts),
        last_start=max(one.last_start for one in parts),
        pod_sets=max(shapes, key=lambda sets: (amounts_of(sets).gpus, amounts_of(sets).nodes)),
        lost_rules=tuple(dict.fromkeys(rule for one in parts for rule in one.lost_rules)),
    )


def _shape_at(parts: Iterable[ObservedJob], time: float) -> tuple[JobPodSet, ...]:
    sizes: Counter[tuple[float, float, int]] = Counter()
    for part in parts:
        for one in part.pod_sets if part.submit == time or part.submit < time < (part.end or inf) else ():
            sizes[one.gpus, one.cpu, one.memory] += one.pods
    return tuple(JobPodSet(count, *size) for size, count in sorted(sizes.items()))


def _samples(job: WholeJob, pods: Sequence[Pod]) -> Sequence[Pod]:
    return pods[:1] or ([Pod(job.template.metadata, job.template.spec)] if job.template else [])


def _attempt(job: WholeJob) -> int:
    return whole_number(job.metadata.labels.get(RESTART_ATTEMPT, ""))


def _bound_at(pod: Pod) -> float:
    bound = seconds_of(pod.bound_at) if pod.spec.node_name else 0.0
    return bound or _seconds(f"Pod {pod.key}", "$.status.startTime", pod.status.start_time)


def pod_times(pod: Pod) -> tuple[float, float]:
    """Return from when until when a pod had its node; 0 if it never had one. An end that is not known is the start."""
    if not (pod.spec.node_name or pod.status.start_time):
        return 0.0, 0.0
    bound = (seconds_of(pod.bound_at) if pod.spec.node_name else 0.0) or seconds_of(pod.status.start_time)
    since = max(bound, seconds_of(pod.metadata.creation_timestamp))
    return since, max(_stopped_at(pod), since) if pod.is_finished else inf


def _runs(pod: Pod) -> bool:
    return bool(pod.spec.node_name or pod.status.start_time) and not pod.is_finished


def _last_start(pods: Sequence[Pod]) -> float:
    return min(map(_bound_at, filter(_runs, pods)), default=0.0) or max(map(_bound_at, pods), default=0.0)


def _start_without_pauses(pods: Sequence[Pod]) -> float:
    """Return the first binding, plus the time between the pods in which none of them ran."""
    start = until = 0.0
    for pod in sorted(filter(_bound_at, pods), key=_bound_at):
        bound, stopped = _bound_at(pod), _stopped_at(pod)
        start += max(bound - until, 0.0)
        until = max(until, stopped if pod.is_finished and stopped > bound else inf)
    return start


def _turn(pod: Pod) -> tuple[float, str, str]:
    """Return the place of a pod among the users of a claim."""
    return _bound_at(pod) or inf, pod.metadata.creation_timestamp, pod.metadata.name


def _stopped_at(pod: Pod) -> float:
    """Return when a finished pod stopped being ready, which is when its first container ended."""
    return next((seconds_of(one.last_transition_time) for one in pod.status.conditions if one.type == POD_READY), 0.0)


def _seconds(subject: str, path: str, time: str) -> float:
    if not (seconds := seconds_of(time)) and time:
        raise InvalidObjectError(subject, path, EXPECTED_TIME)
    return seconds
