"""The world that is measured: nodes with one 8-device pool each, one class, and pods that want one device."""

from collections.abc import Iterator
from typing import Any

from dra_bench.pod_workloads import APP, ZONE
from dra_builders import manifests

Json = dict[str, Any]

DRIVER = "gpu.example.com"
CLASS = "gpu.example.com"
RESOURCE = "example.com/gpu"
TEMPLATE = "one-gpu"
NAMESPACE = "bench"
DEVICES = 8
ZONES = 3
TOLERATION = {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute"}
SAME_APP = {"labelSelector": {"matchLabels": APP}}
BY_ZONE = {**SAME_APP, "topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
APART = {"requiredDuringSchedulingIgnoredDuringExecution": [{**SAME_APP, "topologyKey": manifests.HOSTNAME}]}
RULES: dict[str, Json] = {
    "spread": {"topologySpreadConstraints": [BY_ZONE]},
    "anti-affinity": {"affinity": {"podAntiAffinity": APART}},
}


def node_name(number: int) -> str:
    return f"node-{number:05d}"


def node(number: int) -> Json:
    name = node_name(number)
    made = manifests.node(
        name,
        labels={ZONE: f"zone-{number % ZONES}"},
        resources={"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti"},
    )
    made["metadata"]["uid"] = name
    return made


def resource_slice(number: int) -> Json:
    return slice_of(node_name(number))


def slice_of(name: str) -> Json:
    devices = [device(name, index) for index in range(DEVICES)]
    return manifests.resource_slice(
        f"{name}-gpus", driver=DRIVER, pool=manifests.pool(name), devices=devices, nodeName=name
    )


def device(node_: str, index: int) -> Json:
    made = manifests.device(
        f"gpu-{index}", uuid=f"GPU-{node_}-{index}", model="H100", index=index, driverVersion={"version": "580.1.0"}
    )
    return {**made, "capacity": {"memory": {"value": "80Gi"}}}


def device_class() -> Json:
    made = manifests.device_class(CLASS, f'device.driver == "{DRIVER}"', extended=RESOURCE)
    made["metadata"]["uid"] = "class"
    return made


def claim_template() -> Json:
    made = manifests.template(TEMPLATE, manifests.request("gpu", CLASS))
    made["metadata"]["namespace"] = NAMESPACE
    return made


def pod(number: int, scheduler: str, kind: str, template: str = TEMPLATE) -> Json:
    """A pod of a kind: `plain`, `extended` (one device by resource name), `template` (by claim), or one of `RULES`."""
    resources: Json = {"requests": {"cpu": "100m", "memory": "64Mi"}}
    claims: list[Json] = []
    if kind == "extended":
        resources["limits"] = {RESOURCE: "1"}
    if kind == "template":
        resources["claims"] = [{"name": "gpu"}]
        claims = [{"name": "gpu", "resourceClaimTemplateName": template}]
    container = {"name": "main", "image": "example.com/none", "resources": resources}
    name = f"{kind}-{number:05d}"
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": NAMESPACE, **({"labels": APP} if kind in RULES else {})},
        "spec": {
            **RULES.get(kind, {}),
            "schedulerName": scheduler,
            "terminationGracePeriodSeconds": 0,
            "containers": [container],
            **({"resourceClaims": claims} if claims else {}),
        },
    }


def gang(member: Json, size: int, group_api: str) -> Iterator[Json]:
    """A Job of so many such pods, and the Kubernetes PodGroup that makes them a gang for either scheduler."""
    meta = member["metadata"]
    policy = {"schedulingPolicy": {"gang": {"minCount": size}}}
    yield {"apiVersion": group_api, "kind": "PodGroup", "metadata": meta, "spec": policy}
    spec = {**member["spec"], "restartPolicy": "Never", "schedulingGroup": {"podGroupName": meta["name"]}}
    job = {"parallelism": size, "template": {"spec": spec}}
    yield {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": job}


def running_pod(number: int, node_: str) -> Json:
    """A pod that is bound already, about as big as pods are in real clusters."""
    labels = {"app.kubernetes.io/name": "service", "app.kubernetes.io/instance": f"service-{number % 50}"}
    body = pod(number, "default-scheduler", "plain")
    body["metadata"] |= {
        "name": f"running-{number:05d}",
        "labels": labels,
        "annotations": {"checksum/config": "5" * 64},
    }
    body["spec"] |= {"nodeName": node_, "tolerations": [TOLERATION], "volumes": [{"name": "data", "emptyDir": {}}]}
    container = body["spec"]["containers"][0]
    container["env"] = [{"name": f"SETTING_{index}", "value": "a value of some length"} for index in range(20)]
    container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    return body


def namespace() -> Json:
    return manifests.namespace(NAMESPACE)


def cluster(nodes: int) -> Iterator[Json]:
    """The objects that are there before the first pod."""
    yield device_class()
    for number in range(nodes):
        yield node(number)
        yield resource_slice(number)
