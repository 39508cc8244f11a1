"""One team of a large cluster: ten nodes and 300 pods, with owners, and with the status that kubelet reports.

Of the pods, 30 belong to DaemonSets, 198 to services that kube-scheduler places, and 72 have one of the 80 devices.
"""

from collections.abc import Iterator, Sequence

from dra_bench import world
from dra_bench.pod_workloads import ZONE
from dra_bench.world import Json
from dra_builders import manifests

NAME = "team-0000"
NODES = tuple(f"{NAME}-node-{number}" for number in range(10))
AGENTS = ("network", "logs", "gpu-driver")
SERVICES, REPLICAS = 22, 9
GANGS, MEMBERS = 5, 8
LONE_JOBS = 16
SERVERS = 16
PODS = len(NODES) * len(AGENTS) + SERVICES * REPLICAS + GANGS * MEMBERS + LONE_JOBS + SERVERS
OURS = "dra-scheduler"
QUEUE_LABEL = "kai.scheduler/queue"
APP = "app.kubernetes.io/name"
SINCE = "2026-01-01T00:00:00Z"
IMAGES = 30
VARIABLES = 10


def supply() -> Iterator[Json]:
    """Yield what is there before the team's first workload."""
    yield manifests.namespace(NAME)
    yield queue(NAME, len(NODES) * world.DEVICES)
    yield {**world.claim_template(), "metadata": {"name": world.TEMPLATE, "namespace": NAME}}
    for number, name in enumerate(NODES):
        yield _node(number, name)
        yield world.slice_of(name)


def queue(name: str, quota: int) -> Json:
    """Return a Queue with a quota of GPUs, and no limits."""
    gpus = {"quota": quota, "limit": -1, "overQuotaWeight": 1}
    spec = {"resources": {"gpu": gpus, "cpu": {**gpus, "quota": -1}, "memory": {**gpus, "quota": -1}}}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def newcomer(name: str) -> Json:
    """Return a pod that asks for one of the devices that are left."""
    metadata = {"name": name, "namespace": NAME, "labels": {QUEUE_LABEL: NAME}}
    return {**world.pod(0, OURS, "extended"), "metadata": metadata}


def daemon_sets() -> Iterator[Json]:
    """Yield the DaemonSets, which all teams have in common."""
    for name in AGENTS:
        made = _workload("apps/v1", "DaemonSet", name, _template(name), selector={"matchLabels": {APP: name}})
        yield {**made, "metadata": {"name": name, "namespace": "kube-system"}}


def daemon_pods(owners: Sequence[Json]) -> Iterator[Json]:
    """Yield the pods of stored DaemonSets on the team's nodes, as their controller makes them."""
    for owner in owners:
        meta, template = owner["metadata"], owner["spec"]["template"]
        reference = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": meta["name"], "uid": meta["uid"]}
        for node in NODES:
            term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
            pinned = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
            own = {"name": f"{meta['name']}-{node}", "namespace": meta["namespace"]}
            yield {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {**template["metadata"], **own, "ownerReferences": [{**reference, "controller": True}]},
                "spec": {**template["spec"], "affinity": pinned, "nodeName": node},
            }


def workloads() -> Iterator[Json]:
    """Yield Deployments with their Services, and Jobs. A third of the services spread, and a third keep apart."""
    for number in range(SERVICES):
        name = f"web{number}-{NAME}"
        own = {"labelSelector": {"matchLabels": {APP: name}}}
        apart = {"requiredDuringSchedulingIgnoredDuringExecution": [{**own, "topologyKey": manifests.HOSTNAME}]}
        spread = {**own, "topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
        rules: tuple[Json, ...] = (
            {},
            {"affinity": {"podAntiAffinity": apart}},
            {"topologySpreadConstraints": [spread]},
        )
        yield _deployment(name, REPLICAS, _template(name, **rules[number % len(rules)]))
        spec = {"clusterIP": "None", "selector": {APP: name}, "ports": [{"port": 8080}]}
        yield {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": NAME}, "spec": spec}
    yield _deployment(f"model-{NAME}", SERVERS, _with_device(f"model-{NAME}"))
    for number in range(GANGS + LONE_JOBS):
        yield job(f"train{number}-{NAME}", MEMBERS if number < GANGS else 1)


def job(name: str, size: int) -> Json:
    """Return a Job whose pods have a device each, and are a gang if there are several."""
    template = _with_device(name, restartPolicy="Never")
    made = _workload("batch/v1", "Job", name, template, parallelism=size, completions=size)
    if size > 1:
        made["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": str(size)}
    return made


def running(pod: Json) -> Json:
    """Return the status that kubelet reports once the pod runs."""
    kinds = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
    containers = [
        {
            "name": one["name"],
            "image": one["image"],
            "imageID": f"{one['image']}@sha256:{'a' * 64}",
            "containerID": f"containerd://{pod['metadata']['uid']}{'b' * 28}",
            "ready": True,
            "started": True,
            "restartCount": 0,
            "state": {"running": {"startedAt": SINCE}},
            "allocatedResources": one["resources"]["requests"],
            "resources": {"requests": one["resources"]["requests"]},
            "volumeMounts": one["volumeMounts"],
        }
        for one in pod["spec"]["containers"]
    ]
    return {
        "phase": "Running",
        "conditions": [{"type": kind, "status": "True", "lastTransitionTime": SINCE} for kind in kinds],
        "hostIP": "10.1.0.1",
        "hostIPs": [{"ip": "10.1.0.1"}],
        "podIP": "10.2.0.1",
        "podIPs": [{"ip": "10.2.0.1"}],
        "startTime": pod["metadata"]["creationTimestamp"],
        "containerStatuses": containers,
    }


def _node(number: int, name: str) -> Json:
    labels = {ZONE: f"zone-{number % world.ZONES}"} | {f"example.com/feature-{index}": "true" for index in range(20)}
    made = manifests.node(name, labels=labels, resources={"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti"})
    names = (f"example.com/image-{index}" for index in range(IMAGES))
    made["status"]["conditions"][0] |= {"lastHeartbeatTime": SINCE, "lastTransitionTime": SINCE}
    made["status"]["images"] = [
        {"names": [f"{one}@sha256:{'a' * 64}", f"{one}:1"], "sizeBytes": 2**28} for one in names
    ]
    return made


def _workload(version: str, kind: str, name: str, template: Json, **spec: object) -> Json:
    metadata = {"name": name, "namespace": NAME, "labels": dict(template["metadata"]["labels"])}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": {"template": template, **spec}}


def _deployment(name: str, replicas: int, template: Json) -> Json:
    return _workload("apps/v1", "Deployment", name, template, replicas=replicas, selector={"matchLabels": {APP: name}})


def _with_device(name: str, **spec: object) -> Json:
    claims = [{"name": "gpu", "resourceClaimTemplateName": world.TEMPLATE}]
    template = _template(name, schedulerName=OURS, resourceClaims=claims, **spec)
    template["metadata"]["labels"][QUEUE_LABEL] = NAME
    template["spec"]["containers"][0]["resources"]["claims"] = [{"name": "gpu"}]
    return template


def _template(name: str, **spec: object) -> Json:
    container = {
        "name": "main",
        "image": f"example.com/{name}:1",
        "env": [{"name": f"SETTING_{index}", "value": "a value of some length"} for index in range(VARIABLES)],
        "ports": [{"containerPort": 8080}],
        "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}, {"name": "token", "mountPath": "/token"}],
    }
    token = {"sources": [{"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}]}
    volumes = [{"name": "data", "emptyDir": {}}, {"name": "token", "projected": token}]
    labels = {APP: name, "app.kubernetes.io/version": "1.0.0", "app.kubernetes.io/managed-by": "Helm"}
    return {
        "metadata": {"labels": labels, "annotations": {"checksum/config": "5" * 64}},
        "spec": {"containers": [container], "volumes": volumes, "terminationGracePeriodSeconds": 0, **spec},
    }
