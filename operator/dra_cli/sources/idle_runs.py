"""The idle jobs of any scheduler, from the readings of their pods.

The unit is the scheduler's run (`cluster/idle_jobs.py`). Pods that name a group whose object is absent are one too.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_access.gpu_use.idle_spells import GpuActivity, PodGpuUse
from dra_cli.sources.snapshots import CommandSnapshot
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.cluster.idle_jobs import run_key
from dra_scheduling.extended_resources.resource_names import may_have_accelerators
from dra_scheduling.jobs.job import KUEUE_WORKLOAD, LONE_POD, Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.job_names import WorkloadName
from dra_scheduling.jobs.members.membership import GroupSource, named_group
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.kueue import GROUP_NAME_KEY, QUEUE_NAME_LABEL
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.pods import Pod

BATCH_JOB = "Job"
_QUEUE_KEYS = (QUEUE_NAME_LABEL, "kueue.x-k8s.io/local-queue-name", "scheduling.volcano.sh/queue-name")
NO_DATA_ADVICE = (
    "check that dcgm-exporter runs on these nodes, is scraped, and names pods; with DRA it needs "
    "KUBERNETES_ENABLE_DRA for MIG, and MIG needs DCGM_FI_PROF_GR_ENGINE_UTIL_RATIO or _ACTIVE"
)
LONGEST_GAP = 1_800
"""A report bridges so many seconds without samples. An eviction needs more proof, so the scheduler bridges none."""


class IdleRun(NamedTuple):
    """A run whose GPUs are all idle. In `gpus`, the pods on one card divide it among them."""

    name: WorkloadName
    queue: str
    pods: Sequence[Pod]
    gpus: float
    since: float
    until: float
    may_be_longer: bool
    is_service: bool
    gap_seconds: float = 0
    """For how long within the spell any of its GPUs had no samples."""

    @property
    def seconds(self) -> float:
        """For how long it has been seen idle."""
        return self.until - self.since - self.gap_seconds

    @property
    def gpu_hours(self) -> float:
        """Of the present spell."""
        return self.gpus * self.seconds / 3_600


def idle_runs(snapshot: CommandSnapshot, uses: Mapping[str, PodGpuUse]) -> Iterator[IdleRun]:
    """Yield the idle runs among the readings, which are by pod UID."""
    jobs = snapshot.cluster.jobs
    users = Counter(card for one in uses.values() for card in one.cards)
    owners = {one.metadata.uid: one.metadata for one in snapshot.objects}
    starting = {_run_of(jobs, pod) for pod in snapshot.by_key(Pod).values() if _is_starting(pod)}
    for key, some in grouped_by(uses.values(), lambda one: _run_of(jobs, one.holder.pod)).items():
        pods = sorted((one.holder.pod for one in some), key=lambda pod: pod.key)
        job, top = jobs.job_of(pods[0]), jobs.top_owner(pods[0])
        if key in starting or any(one.activity is not GpuActivity.IDLE for one in some):
            continue
        last = max(some, key=lambda one: (one.since, not one.may_be_longer))
        labelled = [*([owners[top.uid]] if top and top.uid in owners else []), pods[0].metadata]
        yield IdleRun(
            name=_name_of(jobs, key, pods[0]),
            queue=_queue_of(job, labelled, has_default=jobs.is_ours(pods[0]) and bool(snapshot.cluster.queues)),
            pods=pods,
            gpus=sum(size / users[card] for one in some for card, size in one.cards.items()),
            since=last.since,
            until=last.until,
            may_be_longer=last.may_be_longer,
            is_service=any(map(jobs.is_exempt_from_idle_time, pods)),
            gap_seconds=_covered((gap for one in some for gap in one.gaps), last.since),
        )


def _covered(spans: Iterable[tuple[float, float]], since: float) -> float:
    """Return how many seconds after `since` lie in any of the spans."""
    seconds = 0.0
    for begin, end in sorted(spans):
        seconds += max(end - max(begin, since), 0)
        since = max(since, end)
    return seconds


def _run_of(jobs: JobIndex, pod: Pod) -> JobKey:
    member, named = jobs.membership(pod), _named_group(pod.metadata)
    if named and named not in jobs.groups and not (member and member.source is GroupSource.OWNER):
        return named
    if member and member.job not in jobs.groups and member.source is not GroupSource.MEMORY:
        # Without the operator no PodGroup says how many pods a training needs, so take it for a gang.
        return member.job
    return run_key(pod, jobs.job_of(pod))


def _named_group(meta: ObjectMeta) -> JobKey | None:
    if name := meta.annotations.get(GROUP_NAME_KEY) or meta.labels.get(GROUP_NAME_KEY):
        return JobKey(meta.namespace, name, KUEUE_WORKLOAD)
    return named_group(meta.namespace, meta.labels, meta.annotations)


def _name_of(jobs: JobIndex, run: JobKey, pod: Pod) -> WorkloadName:
    if run.kind != LONE_POD:
        return jobs.name_of(run)
    if (owner := pod.metadata.controller) and owner.kind == BATCH_JOB:
        return WorkloadName(owner.kind, run.namespace, owner.name)
    return WorkloadName(LONE_POD, *pod.key)


def _is_starting(pod: Pod) -> bool:
    """Whether a member has devices but does not run yet, and so has no reading."""
    is_starting = bool(pod.spec.node_name) and pod.status.phase != "Running" and not pod.is_finished
    return is_starting and may_have_accelerators(pod)


def _queue_of(job: Job, labelled: Iterable[ObjectMeta], *, has_default: bool) -> str:
    if job.charged_queue and (has_default or job.queue != DEFAULT_QUEUE):
        return job.queue
    named = (one.labels.get(key) or one.annotations.get(key) for one in labelled for key in _QUEUE_KEYS)
    return next(filter(None, named), "")
