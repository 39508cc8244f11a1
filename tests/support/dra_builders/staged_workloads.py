"""Workloads whose pods are created in stages, with the labels and terms that their controllers and webhooks add.

Each function yields the workload, the objects between it and its pods, and all the pods that it will ever have.
"""

from hashlib import sha256

from dra_builders.foreign_jobs import admitted_as, kueue_workload
from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME
from dra_builders.shorthand import merged
from dra_builders.worlds import made

LWS, JOBSET = "leaderworkerset.sigs.k8s.io/", "jobset.sigs.k8s.io/"
DISAGGREGATED, RACK = "disaggregatedset.x-k8s.io", "rack"


def claim_template(gpus):
    """Return the template that pods with so many GPUs name."""
    request = {"name": "r", "exactly": {"deviceClassName": GPU_CLASS, "count": gpus}}
    spec = {"spec": {"devices": {"requests": [request]}}}
    return _made("resource.k8s.io/v1", "ResourceClaimTemplate", f"gpus-{gpus}", spec)


def claims_of(pod):
    """Yield the claims that the claim controller makes for a pod."""
    for entry in pod["status"].get("resourceClaimStatuses", ()):
        spec = claim_template(int(entry["resourceClaimName"].rpartition("-")[2]))["spec"]["spec"]
        yield _made("resource.k8s.io/v1", "ResourceClaim", entry["resourceClaimName"], spec, pod)


def leader_worker_set(name, said):
    """`size` counts the leader. `leader` and `workers` are the words of their templates.

    `fields` go into the spec. The groups of a set that is `hashed` are named as if they had numbers.
    """
    size, segment = said.get("size", 3), said.get("segment", 0)
    leader, worker = _template(said, "leader"), _template(said, "workers")
    group = {"size": size} | ({} if said.get("bare") else {"leaderTemplate": leader, "workerTemplate": worker})
    group |= {"subGroupPolicy": {"subGroupSize": segment}} if segment else {}
    notes = {f"{LWS}{'subgroup-' if segment else ''}exclusive-topology": RACK} if said.get("exclusive") else {}
    policy = said.get("policy", "LeaderReady")
    spec = {"replicas": said.get("replicas", 1), "startupPolicy": policy, "leaderWorkerTemplate": group}
    spec |= said.get("fields", {})
    yield (top := _workload("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", name, spec, said, notes))
    of_set = {f"{LWS}name": name} | said.get("labels", {})
    if said.get("hashed"):
        yield (deployment := _made("apps/v1", "Deployment", name, {}, top, labels=of_set))
        yield (leaders := _made("apps/v1", "ReplicaSet", name, {}, deployment, labels=of_set))
    else:
        yield (leaders := _made("apps/v1", "StatefulSet", name, {}, top, labels=of_set))
    for replica in range(said.get("groups", spec["replicas"])):
        group_index = sha256(f"{name}{replica}".encode()).hexdigest()[:40] if said.get("hashed") else str(replica)
        owner, of_group = leaders, of_set | {f"{LWS}group-index": group_index}
        for index in range(size):
            labels = of_group | {f"{LWS}worker-index": str(index)}
            key = f"{LWS}{'subgroup' if segment else 'group'}-key"
            labels[key] = f"{name}-{replica}-{index // segment if segment else 0}"
            own = merged(
                worker if index else leader, _exclusive(key, labels[key]) if notes or "placementPolicy" in spec else {}
            )
            pod_name = f"{name}-{replica}-{index}" if index else f"{name}-{replica}"
            yield (pod := _pod(pod_name, own, owner, labels, {f"{LWS}size": str(size)}))
            if not index:
                yield (owner := _made("apps/v1", "StatefulSet", pod_name, {}, pod, labels=of_group))


def disaggregated_set(name, said):
    """`roles` have the words of their LeaderWorkerSets. Those that are `late` have none yet."""
    roles = [
        {"name": role, "spec": {"leaderWorkerTemplate": {"workerTemplate": _template({})}}} for role in said["roles"]
    ]
    yield (top := _workload(f"{DISAGGREGATED}/v1", "DisaggregatedSet", name, {"roles": roles}, said, {}))
    for revision, changes in ({"": {}} | said.get("revisions", {})).items():
        for role, own in merged(said["roles"], changes).items():
            marks = {"name": name, "slice": "0", "revision": f"r{revision}", "role": role}
            labels = {f"{DISAGGREGATED}/{key}": value for key, value in marks.items()}
            words = {"size": 2, "policy": "LeaderCreated"} | said | own | {"labels": labels}
            workload, *others = leader_worker_set(f"{role}{revision}", words)
            if not own.get("late"):
                yield merged(workload, {"metadata": {"labels": labels, "ownerReferences": [_reference(top)]}})
                yield from others


def job_set(name, said):
    """`jobs` have `replicas`, `pods`, the job that they come `after` when it is ready, and the words of a template."""
    notes = {f"alpha.{JOBSET}exclusive-topology": RACK} if said.get("exclusive") else {}
    jobs = [
        {
            "name": part,
            "replicas": one.get("replicas", 1),
            "dependsOn": [{"name": one["after"], "status": "Ready"}] if "after" in one else [],
            "template": {
                "metadata": {"annotations": one.get("annotations", {})},
                "spec": {"parallelism": one.get("pods", 1), "template": _template(said | one)},
            },
        }
        for part, one in said["jobs"].items()
    ]
    yield (
        top := _workload(
            "jobset.x-k8s.io/v1alpha2", "JobSet", name, {"replicatedJobs": jobs} | said.get("fields", {}), said, notes
        )
    )
    for part, replica in ((one, number) for one in jobs for number in range(one["replicas"])):
        job_name, spec = f"{name}-{part['name']}-{replica}", part["template"]["spec"]
        labels = {f"{JOBSET}replicatedjob-name": part["name"], f"{JOBSET}job-index": str(replica)}
        labels[f"{JOBSET}job-key"] = job_name
        yield (job := _made("batch/v1", "Job", job_name, spec, top, labels=labels))
        own = merged(spec["template"], _exclusive(f"{JOBSET}job-key", job_name) if notes else {})
        for index in range(spec["parallelism"]):
            yield _pod(
                f"{job_name}-{index}", own, job, labels, {"batch.kubernetes.io/job-completion-index": str(index)}
            )


def mpi_job(name, said):
    """The launcher is created when the `size` workers are ready."""
    launcher, worker, size = _template(said, "launcher"), _template(said, "workers"), said.get("size", 2)
    parts = {"Launcher": {"replicas": 1, "template": launcher}, "Worker": {"replicas": size, "template": worker}}
    spec = {"launcherCreationPolicy": "WaitForWorkersReady", "mpiReplicaSpecs": parts}
    yield (top := _workload("kubeflow.org/v2beta1", "MPIJob", name, spec, said, {}))
    yield (job := _made("batch/v1", "Job", f"{name}-launcher", {}, top))
    yield _pod(f"{name}-launcher", launcher, job, {"training.kubeflow.org/job-role": "launcher"}, {})
    for index in range(size):
        yield _pod(f"{name}-worker-{index}", worker, top, {"training.kubeflow.org/job-role": "worker"}, {})


def ray_job(name, said):
    """The submitter is created when the head and `size` workers run, of which the gang needs `least`.

    Under `kueue`, the templates and pods have the marks of a Workload with the RayJob's name.
    """
    head, worker, submitter = (_template(said, role) for role in ("head", "workers", "submitter"))
    if said.get("kueue"):
        pod_sets = {"head": head, "gpu": worker, "submitter": submitter}
        head, worker, submitter = (own | {"metadata": admitted_as(name, key)} for key, own in pod_sets.items())
    size = said.get("size", 1)
    group = {"groupName": "gpu", "replicas": size, "minReplicas": said.get("least", size), "template": worker}
    spec = {"submitterPodTemplate": submitter} | said.get("fields", {})
    yield (top := _workload("ray.io/v1", "RayJob", name, spec, said, said.get("annotations", {})))
    if said.get("kueue"):
        admission = kueue_workload(name, {"head": 1, "gpu": size, "submitter": 1})
        yield admission | {"metadata": _made("v1", "Workload", name, {}, top)["metadata"]}
    spec = {"headGroupSpec": {"template": head}, "workerGroupSpecs": [group]}
    yield (cluster := _made("ray.io/v1", "RayCluster", name, spec, top))
    yield _pod(f"{name}-head", head, cluster, {"ray.io/group": "headgroup"}, {})
    for index in range(size):
        yield _pod(f"{name}-gpu-{index}", worker, cluster, {"ray.io/group": "gpu"}, {})
    yield (job := _made("batch/v1", "Job", name, {}, top))
    yield _pod(f"submitter-{name}", submitter, job, {}, {})


KINDS = {
    "lws": leader_worker_set,
    "disaggregated": disaggregated_set,
    "jobset": job_set,
    "mpi": mpi_job,
    "rayjob": ray_job,
}


def _template(said, role=""):
    """Return a template with `gpus` (1), asked for `by` a template or by name, `pod_annotations` and a `spec`."""
    own = said | said.get(role, {})
    gpus, by_template = own.get("gpus", 1), own.get("by") == "template"
    limits = {"cpu": "100m"} | ({GPU_NAME: gpus} if gpus and not by_template else {})
    spec = {
        "schedulerName": "dra-scheduler",
        "terminationGracePeriodSeconds": 5,
        "containers": [{"name": "main", "image": role or "app", "resources": {"limits": limits}}],
        "resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": f"gpus-{gpus}"}] if by_template else [],
    }
    metadata = {"metadata": {"annotations": own["pod_annotations"]}} if "pod_annotations" in own else {}
    return {**metadata, "spec": merged(spec, own.get("spec", {}))}


def _exclusive(key, value):
    def terms(*expressions):
        term = {
            "topologyKey": RACK,
            "labelSelector": {"matchExpressions": [{"key": key, **one} for one in expressions]},
        }
        return {"requiredDuringSchedulingIgnoredDuringExecution": [term]}

    own, others = {"operator": "In", "values": [value]}, {"operator": "NotIn", "values": [value]}
    return {"spec": {"affinity": {"podAffinity": terms(own), "podAntiAffinity": terms({"operator": "Exists"}, others)}}}


def _workload(api_version, kind, name, spec, said, notes):
    labels = {
        "kai.scheduler/queue": said.get("queue", "default-queue"),
        "priorityClassName": said.get("class", "usual"),
    } | said.get("labels", {})
    return _made(api_version, kind, name, spec, labels=labels, annotations=notes, generation=1)


def _pod(name, template, owner, labels, notes):
    pod = _made("v1", "Pod", name, template["spec"], owner, labels=labels, annotations=notes)
    pod = merged(pod, {"metadata": template["metadata"]}) if "labels" in template.get("metadata", ()) else pod
    entries = template["spec"]["resourceClaims"]
    names = [
        {"name": one["name"], "resourceClaimName": f"{name}-{one['resourceClaimTemplateName']}"} for one in entries
    ]
    return {**pod, "status": {"resourceClaimStatuses": names}}


def _made(api_version, kind, name, spec, owner=None, **meta):
    owners = [] if owner is None else [_reference(owner)]
    uid = f"{kind.lower()}-{name}"
    return made(api_version, kind, name, spec=spec, namespace="default", uid=uid, ownerReferences=owners, **meta)


def _reference(owner):
    name, uid = owner["metadata"]["name"], owner["metadata"]["uid"]
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": uid, "controller": True}
