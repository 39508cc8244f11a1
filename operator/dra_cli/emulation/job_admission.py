"""What admission does to a new Job of ours: it gets a `podFailurePolicy`, so that evictions use up no retries.

The chart's policy `dra-scheduler-jobs` does the same in CEL.
"""

from collections.abc import Collection, Iterable, Iterator

from msgspec.structs import replace

from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob, PodConditionPattern, PodFailurePolicy, PodFailureRule
from dra_scheduling.wire import KubernetesObject

IGNORE_EVICTIONS = PodFailurePolicy(
    (PodFailureRule(action="Ignore", on_pod_conditions=(PodConditionPattern(type="DisruptionTarget"),)),)
)


def with_failure_policies(
    values: Iterable[KubernetesObject], pods: Iterable[Pod], scheduler_names: Collection[str]
) -> Iterator[KubernetesObject]:
    """Yield the objects, and the new Jobs among them as admission leaves them. `pods` have passed admission."""
    # The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
    ours = (pod for pod in pods if pod.spec.scheduler_name in scheduler_names and pod.spec.restart_policy == "Never")
    owners = {(pod.metadata.namespace, owner.kind, owner.name) for pod in ours if (owner := pod.metadata.controller)}
    for value in values:
        if (
            isinstance(value, BatchJob)
            and _may_get_policy(value)
            and (value.metadata.namespace, "Job", value.metadata.name) in owners
        ):
            spec = replace(value.spec, pod_failure_policy=IGNORE_EVICTIONS, pod_replacement_policy="Failed")
            yield replace(value, spec=spec)
        else:
            yield value


def _may_get_policy(job: BatchJob) -> bool:
    """Whether the Job is new, has none and accepts retries. Other controllers than a CronJob's rely on its failure."""
    spec, owner = job.spec, job.metadata.controller
    is_users = not job.metadata.uid and (owner is None or owner.kind == "CronJob")
    return (
        is_users and not spec.pod_failure_policy.rules and 0 not in {spec.backoff_limit, spec.backoff_limit_per_index}
    )
