"""The samples that the page offers to start from, filled in with the cluster's own classes, queues and priorities."""

import json
import re
from io import StringIO
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL, PriorityClass
from dra_scheduling.model.crds.queues import NO_LIMIT, Queue, QueueResource, QueueResources
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.queues.queue_spec import limit_of
from dra_scheduling.wire import write

LEAST_GPUS = 8.0
TEMPLATE = """\
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {{name: what-if-gpus}}
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly: {{deviceClassName: {device_class}, count: {count}}}
---
"""
POD_SPEC = """\
schedulerName: {scheduler}
{priority}restartPolicy: Never
resourceClaims: [{{name: gpu, resourceClaimTemplateName: what-if-gpus}}]
containers:
  - name: main
    image: example.com/trainer
    resources: {{requests: {{cpu: 1}}, claims: [{{name: gpu}}]}}
"""
POD = """\
apiVersion: v1
kind: Pod
metadata:
  name: what-if
{labels}spec:
"""
JOB = """\
apiVersion: batch/v1
kind: Job
metadata:
  name: what-if
{labels}  annotations: {{kai.scheduler/batch-min-member: "2"}}
spec:
  parallelism: 2
  template:
    spec:
"""
JOBSET = """\
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: what-if
{labels}spec:
  replicatedJobs:
    - name: workers
      replicas: 2
      template:
        spec:
          parallelism: 2
          completions: 2
          podFailurePolicy:
            rules: [{{action: Ignore, onPodConditions: [{{type: DisruptionTarget}}]}}]
          template:
            spec:
"""


class SampleManifest(NamedTuple):
    """A workload whose pods ask for so many `devices` each. `head` is its YAML up to where `POD_SPEC` is appended."""

    title: str
    head: str
    devices: int
    is_urgent: bool = False


SAMPLES = {
    "pod": SampleManifest("Pod with one GPU", POD, 1),
    "job": SampleManifest("Gang of two", JOB, 4),
    "urgent": SampleManifest("Urgent gang", JOB, 8, is_urgent=True),
    "jobset": SampleManifest("JobSet", JOBSET, 2),
}


def sample_text(sample: SampleManifest, snapshot: CommandSnapshot, queue: str = "") -> str:
    """Return the sample for the cluster's class of GPUs, in this queue or else in one that takes jobs."""
    classes = sorted(key.name for key in snapshot.by_key(DeviceClass))
    gpus = [name for name in classes if snapshot.settings.gpu.lists_class(name)]
    queues = snapshot.by_key(Queue).values()
    leaves = sorted({stored.metadata.name for stored in queues} - {stored.spec.parent_queue for stored in queues})
    queue = queue or (DEFAULT_QUEUE if DEFAULT_QUEUE in leaves else next(iter(leaves), ""))
    priority_classes = snapshot.by_key(PriorityClass).values() if sample.is_urgent else ()
    priorities = [
        (priority_class.value, priority_class.metadata.name)
        for priority_class in priority_classes
        if priority_class.metadata.name not in BUILT_IN_PRIORITIES
    ]
    priority = f"priorityClassName: {_yaml_string(max(priorities)[1])}\n" if priorities else ""
    if sample.is_urgent and not priorities:
        priority = "priority: 1000\n"
    head = sample.head.format(labels=f"  labels: {{{QUEUE_LABEL}: {_yaml_string(queue)}}}\n" if queue else "")
    spec = POD_SPEC.format(scheduler=_yaml_string(min(snapshot.arguments.scheduler_names)), priority=priority)
    indent = " " * (head.splitlines()[-1].index("spec:") + 2)
    template = TEMPLATE.format(device_class=_yaml_string([*gpus, *classes, "gpu.nvidia.com"][0]), count=sample.devices)
    return template + head + "".join(indent + line for line in spec.splitlines(keepends=True))


def queue_sample(snapshot: CommandSnapshot, queue: str = "") -> str:
    """Return this Queue, or else that of the newest pod without a place, with twice its quota and limit of GPUs."""
    cluster, queues = snapshot.cluster, {key.name: stored for key, stored in snapshot.by_key(Queue).items()}
    waiting = (pod for pod in cluster.pending() if nominated_nodeclaim(cluster, pod) is None)
    newest = sorted(waiting, key=lambda pod: pod.metadata.creation_timestamp, reverse=True)
    names = chain((cluster.jobs.job_of(pod).queue for pod in newest), sorted(queues))
    name = queue or next(filter(queues.__contains__, names), DEFAULT_QUEUE)
    old = queues.get(name, Queue(ObjectMeta(name=name)))
    resources = old.spec.resources or QueueResources()
    gpu = resources.gpu or QueueResource(limit=NO_LIMIT, over_quota_weight=1)
    quota, limit = (gpus if gpus == NO_LIMIT else max(2 * gpus, LEAST_GPUS) for gpus in (gpu.quota, limit_of(gpu)))
    spec = replace(old.spec, resources=replace(resources, gpu=replace(gpu, quota=quota, limit=limit)))
    metadata = ObjectMeta(name=name, labels=old.metadata.labels, annotations=old.metadata.annotations)
    text = StringIO()
    write_yaml(json.loads(json.dumps(write(Queue(metadata, spec))), parse_float=_int_if_whole), text)
    return text.getvalue()


def _int_if_whole(text: str) -> float:
    return int(number) if (number := float(text)).is_integer() else number


def _yaml_string(name: str) -> str:
    """Return a name as YAML, in quotes if it might be read as something else, as `no`, `null` or `1e3` would."""
    return name if re.fullmatch(r"[a-z](?=.*[-.]|.{5})[-.a-z0-9]*", name) else json.dumps(name)
