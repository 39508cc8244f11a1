"""The objects of a `BacklogWorkload`."""

from collections import Counter
from collections.abc import Iterator

from dra_bench import world
from dra_bench.backlog_workload import (
    ARRIVING,
    CPUS,
    GIB,
    GPUS,
    RACK_NODES,
    SERVICE_PRIORITY,
    BacklogJob,
    BacklogWorkload,
)
from dra_bench.world import Json
from dra_builders import manifests
from dra_histories.controllers.jobs import IGNORE_DISRUPTIONS
from dra_histories.manifests import DRIVER, GPU, RACK, RESOURCES, claim_spec, reference
from dra_soak.claim_controller import FINALIZER

GRACE_SECONDS = 30
ROOM = {"cpu": str(CPUS), "memory": f"{GIB}Gi"}
QUEUE_LABEL = "kai.scheduler/queue"


def cluster(workload: BacklogWorkload) -> Iterator[Json]:
    """Yield all but the jobs."""
    yield manifests.device_class(DRIVER, f'device.driver == "{DRIVER}"', extended=GPU)
    levels = [{"nodeLabel": RACK, "alias": "rack"}, {"nodeLabel": manifests.HOSTNAME}]
    yield object_of("kai.scheduler/v1alpha1", "Topology", "default", spec={"levels": levels})
    for value in (*ARRIVING, SERVICE_PRIORITY):
        yield object_of("scheduling.k8s.io/v1", "PriorityClass", f"priority-{value}", value=value)
    departments = Counter[str]()
    for team in workload.teams:
        departments[team.department] += team.quota
    yield from (queue(name, quota) for name, quota in departments.items())
    for team in workload.teams:
        yield queue(team.name, team.quota, parentQueue=team.department)
        yield manifests.namespace(team.name)
        for gpus in (1, 2, 4, GPUS):
            yield claim_template(f"gpus-{gpus}", team.name, claim_spec(gpus))
    for number in range(workload.nodes):
        name = world.node_name(number)
        yield node(number)
        devices = [world.device(name, index) for index in range(GPUS)]
        yield manifests.resource_slice(name, driver=DRIVER, pool=manifests.pool(name), devices=devices, nodeName=name)


def node(number: int) -> Json:
    """Return a node for eight GPUs."""
    return manifests.node(world.node_name(number), labels={RACK: f"rack-{number // RACK_NODES}"}, resources=ROOM)


def claim_template(name: str, team: str, spec: Json) -> Json:
    """Return a ResourceClaimTemplate of a team."""
    return object_of(RESOURCES, "ResourceClaimTemplate", name, team, spec={"spec": spec})


def owner(job: BacklogJob) -> Json:
    """Return the Job, or the ReplicaSet of a service."""
    if job.is_service:
        spec = {"replicas": job.pods, "selector": {"matchLabels": {"app": job.name}}, "template": _template(job)}
        return object_of("apps/v1", "ReplicaSet", job.name, job.team, spec=spec)
    spec = {"parallelism": job.pods, "completions": job.pods, "template": _template(job)}
    return object_of("batch/v1", "Job", job.name, job.team, spec=spec | {"podFailurePolicy": IGNORE_DISRUPTIONS})


def groups(job: BacklogJob) -> Iterator[Json]:
    """Yield the PodGroup of a gang."""
    spec: Json = {"minMember": job.pods, "queue": job.team, "priorityClassName": f"priority-{job.priority}"}
    spec |= {"topologyConstraint": {"topology": "default", f"{job.rack}TopologyLevel": "rack"}} if job.rack else {}
    if job.is_gang:
        yield object_of("scheduling.run.ai/v2alpha2", "PodGroup", job.name, job.team, spec=spec)


def pod(job: BacklogJob, name: str, stored_owner: Json) -> Json:
    """Return a pod as its controller creates it."""
    template = _template(job)
    made = object_of("v1", "Pod", name, job.team, spec=template["spec"] | {"priority": job.priority})
    made["metadata"] |= template["metadata"] | {"ownerReferences": [reference(stored_owner)]}
    return made


def claim(job: BacklogJob, user: Json, place: tuple[int, int] | None = None) -> Json:
    """Return the claim of a pod that has its UID. A `place` is the number of a node and of the first GPU."""
    made = object_of(RESOURCES, "ResourceClaim", user["metadata"]["name"], job.team, spec=claim_spec(job.gpus))
    made["spec"]["devices"]["requests"][0]["exactly"]["allocationMode"] = "ExactCount"
    made["spec"]["devices"]["requests"][0]["exactly"] |= job.part.request if job.part else {}
    made["metadata"] |= {"ownerReferences": [reference(user)]}
    made["metadata"] |= {"annotations": {"resource.kubernetes.io/pod-claim-name": "gpu"}}
    if place is None:
        return made
    host, names = world.node_name(place[0]), (f"gpu-{place[1] + one}" for one in range(job.gpus))
    results = (manifests.result("gpu", driver=DRIVER, pool_name=host, device_name=one) for one in names)
    held = job.part.held if job.part and job.part.held else {}
    made["metadata"]["finalizers"] = [FINALIZER]
    allocation = manifests.allocation(host, *(result | held for result in results))
    return made | {"status": {"allocation": allocation, "reservedFor": [manifests.consumer(user)]}}


def _template(job: BacklogJob) -> Json:
    asked = {"cpu": f"{job.millicores}m", "memory": f"{job.mib}Mi"}
    container = manifests.container("main", "gpu", limits=asked)
    container["resources"]["requests"] = asked
    spec: Json = {
        "schedulerName": manifests.SCHEDULER,
        "priorityClassName": f"priority-{job.priority}",
        "terminationGracePeriodSeconds": GRACE_SECONDS,
        "restartPolicy": "Always" if job.is_service else "Never",
        "containers": [container],
        "resourceClaims": [manifests.from_template("gpu", job.part.name if job.part else f"gpus-{job.gpus}")],
        **job.terms,
    }
    spec |= {"activeDeadlineSeconds": job.limit} if job.limit else {}
    notes = {"annotations": {"pod-group-name": job.name}} if job.is_gang else {}
    return {"metadata": {"labels": {"app": job.name, QUEUE_LABEL: job.team, **job.labels}, **notes}, "spec": spec}


def queue(name: str, quota: int, **spec: object) -> Json:
    """Return a Queue that may borrow without a limit."""
    resources = {"gpu": {"quota": quota, "limit": -1, "overQuotaWeight": 1}}
    return object_of("scheduling.run.ai/v2", "Queue", name, spec={"resources": resources, **spec})


def object_of(api_version: str, kind: str, name: str, namespace: str = "", **fields: object) -> Json:
    """Return an object that has no UID yet."""
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}
