"""The common mistakes and what mends them, in the same words for conditions, `dra explain` and `dra doctor`.

Each value has a `cause` and a `remedy` that is sure to remove it; `str` joins the two.
"""

from collections.abc import Container, Iterable
from difflib import get_close_matches
from typing import NamedTuple

from dra_scheduling.basics.features import EXTENDED_RESOURCE
from dra_scheduling.extended_resources.resource_names import IMPLICIT_PREFIX
from dra_scheduling.jobs.families.built_in import ignores_evictions
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import has_fraction_claim, share_named
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.model.workloads import BatchJob

TYPO = 0.9
"""Names that are so alike differ by a letter or two, and not by their vendor."""


class UnservedResource(NamedTuple):
    """No DeviceClass answers to an extended resource.

    `device_class` is the one that is meant, if that can be told; else `similar` may be a name that is served.
    """

    resource: str
    device_class: str = ""
    similar: str = ""
    lacks_nodes: bool = False
    """Whether no class is left to be given the name, as beside a pool with a device plugin that has shrunk to zero."""
    needs_gate: bool = False
    """Whether the API server drops `extendedResourceName` by default."""

    @property
    def cause(self) -> str:
        """What is wrong."""
        if self.lacks_nodes:
            return f"no node has {self.resource} now"
        return f"no node resource and no DeviceClass serves {self.resource}"

    @property
    def remedy(self) -> str:
        """What mends it."""
        if self.resource.startswith(IMPLICIT_PREFIX):
            return f"create DeviceClass {self.resource.removeprefix(IMPLICIT_PREFIX)}"
        if self.similar:
            return f"request a name that is served, such as {self.similar}"
        naming = f"set spec.extendedResourceName: {self.resource} on"
        if self.needs_gate:
            naming = f"turn on Kubernetes' feature gate {EXTENDED_RESOURCE}, then {naming}"
        if self.device_class:
            return f"{naming} DeviceClass {self.device_class}"
        # A class has one name, and pods that ask for its present one would wait.
        other = "wait until an autoscaler does" if self.lacks_nodes else f"{naming} a DeviceClass that has none"
        return f"add a node that has it, or {other}"

    def __str__(self) -> str:
        return f"{self.cause}: {self.remedy}"


def unserved_resource(resource: str, classes: Iterable[DeviceClass], offered: Iterable[str] = ()) -> UnservedResource:
    """Return the mistake for a resource that no class serves. Drivers call the class of `a.com/gpu` `gpu.a.com`.

    `offered` are the resources of the nodes themselves.
    """
    domain, _, kind = resource.partition("/")
    names = {one.metadata.name: one.spec.extended_resource_name for one in classes}
    unnamed = [name for name, served in names.items() if not served]
    meant = [name for name in unnamed if name == f"{kind}.{domain}"]
    vendor = domain.partition(".")[0]
    meant = meant or [name for name in unnamed if name.partition(".")[0] == kind and vendor in name.split(".")]
    if len(meant) == 1:
        return UnservedResource(resource, meant[0])
    served = {*names.values(), *offered}
    similar = [] if resource in served else get_close_matches(resource, served, 1, TYPO)
    lacks_nodes = not (unnamed or similar or resource in served or resource.startswith(IMPLICIT_PREFIX))
    return UnservedResource(resource, similar="".join(similar), lacks_nodes=lacks_nodes)


class MissingQueue(NamedTuple):
    """A job's queue does not exist, in a cluster that has others."""

    queue: str
    namespace: str = ""
    """The namespace whose label names it, if the job does not."""

    @staticmethod
    def of(jobs: JobIndex, pod: Pod) -> MissingQueue:
        """Return the mistake of a pod whose queue is missing."""
        return MissingQueue(jobs.job_of(pod).queue, pod.metadata.namespace if jobs.has_namespace_queue(pod) else "")

    @property
    def cause(self) -> str:
        """What is wrong."""
        whose = ", which takes the jobs that name no queue," if self.queue == DEFAULT_QUEUE else ""
        return f"queue {self.queue}{whose} does not exist"

    @property
    def remedy(self) -> str:
        """What mends it."""
        if self.namespace:
            return f"create it, or correct the label {NAMESPACE_QUEUE_LABEL} of namespace {self.namespace}"
        return f"create it, or name another one in the label {QUEUE_LABEL}"

    def __str__(self) -> str:
        return f"{self.cause}: {self.remedy}"


class MissingTemplate(NamedTuple):
    """A pod's ResourceClaimTemplate does not exist."""

    template: ObjectKey

    @property
    def cause(self) -> str:
        """What is wrong."""
        return f"ResourceClaimTemplate {self.template.name} does not exist"

    @property
    def remedy(self) -> str:
        """What mends it."""
        return f"create it in namespace {self.template.namespace}"

    def __str__(self) -> str:
        return f"{self.cause}: {self.remedy}"


def absent_template(awaited: Iterable[ObjectKey], known: Container[ObjectKey]) -> MissingTemplate | None:
    """Return the first of these templates that does not exist. That of a fraction is the operator's to create."""
    return next((MissingTemplate(key) for key in awaited if key not in known and not share_named(key.name)), None)


class QueueInOtherShard(NamedTuple):
    """A job's queue is in another `shard` than the job. `labelled` is the object whose `label` decides: `Job big`."""

    queue: str
    shard: str
    own_shard: str
    label: str
    labelled: str = "the workload"

    @property
    def cause(self) -> str:
        """What is wrong."""
        return f"queue {self.queue} is in the shard {self.shard}, but the pod is in the shard {self.own_shard}"

    @property
    def remedy(self) -> str:
        """What mends it."""
        if self.shard.startswith('"'):
            # No shard can have that name.
            return f"remove the label {self.label} from the Queue, or give it the name of a shard"
        if self.shard == DEFAULT_SHARD:
            return f"remove the label {self.label} from {self.labelled} and wherever else its pods have it from"
        return f"label {self.labelled} {self.label}={self.shard}"

    def __str__(self) -> str:
        return f"{self.cause}: {self.remedy}"


UNCOUNTED_FRACTION = (
    "Kueue does not count a GPU fraction that an annotation asks for, so no quota limits it: "
    "replace the annotation by a ResourceClaimTemplate with capacity.requests in the pod template"
)


def has_uncounted_fraction(jobs: JobIndex, pod: Pod) -> bool:
    """Whether the claim for the pod's fraction is missing in the template that Kueue has admitted."""
    if not has_fraction_claim(pod):
        return False
    template = jobs.admitted_template(pod)
    return jobs.kueue.lacks_template(pod.key) if template is None else not has_fraction_claim(template)


class CountedEvictions(NamedTuple):
    """A Job that is a gang takes evicted pods for failures."""

    job: str

    @property
    def cause(self) -> str:
        """What is wrong."""
        return f"Job {self.job} counts evicted pods as failures, so evicting or moving its gang can fail it"

    @property
    def remedy(self) -> str:
        """What mends it."""
        return "create it with restartPolicy: Never and a podFailurePolicy that ignores the condition DisruptionTarget"

    def __str__(self) -> str:
        return f"{self.cause}: {self.remedy}"


def counted_evictions(job: BatchJob) -> CountedEvictions | None:
    """Return the mistake of a Job that is a gang, None if no eviction can use up its retries."""
    return None if ignores_evictions(job) else CountedEvictions(job.metadata.name)


def job_at_risk(jobs: JobIndex, member: Pod, job: BatchJob) -> CountedEvictions | None:
    """Return the mistake of the Job of a gang's member, if the user can mend it and nothing restarts the Job."""
    kind = job.metadata.controller.kind if job.metadata.controller else ""
    # Other operators write the Job's spec themselves, and a JobSet may restart a Job that has failed.
    is_at_risk = kind in {"", "CronJob"} or (kind == "JobSet" and not jobs.comes_back(member))
    # Under Kueue only faulty pods are evicted, and only while their Job has retries for them.
    return counted_evictions(job) if is_at_risk and not jobs.job_of(member).manager else None
