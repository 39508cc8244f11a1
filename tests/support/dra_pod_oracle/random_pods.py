"""Random nodes and pods, without volumes."""

from collections.abc import Sequence

from dra_oracle.parts import Dice
from dra_oracle.world import Json
from dra_pod_oracle.random_labels import (
    BETA_ZONE,
    HOSTNAME,
    NAMESPACES,
    NODE_LABELS,
    NODES,
    POD_LABELS,
    REVISION_LABELS,
    ZONES,
    Vocabulary,
    labels,
    node_affinity,
    one_label,
    pod_affinity,
    sometimes,
    spread_constraints,
)
from dra_pod_oracle.world import manifest

TERMINATING = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
OWNERS = {"ReplicaSet": "apps/v1", "StatefulSet": "apps/v1", "ReplicationController": "v1"}
IMAGE_MEGABYTES = {"app:latest": 700, "model:2": 3_000, "registry.example:5000/tool:latest": 333, "tiny:1": 10}
IMAGES = ("app", "registry.example:5000/tool", "unknown:1", *IMAGE_MEGABYTES)
DECLARED_FEATURES = (
    "RestartAllContainersOnContainerExits",
    "UserNamespacesHostNetworkSupport",
    "VolumeBindMountOptions",
)
TAINTS: Vocabulary = {"dedicated": ("ml", "web", ""), "level": ("1", "5", "9", "05", "high")}
EFFECTS = ("NoSchedule", "NoExecute", "PreferNoSchedule")
REQUESTS: Vocabulary = {"cpu": ("0", "100m", "333m", "500m", "1"), "memory": ("0", "100M", "512Mi", "1Gi")}
RARE_REQUESTS: Vocabulary = {
    "ephemeral-storage": ("1Gi", "6Gi"),
    "example.com/fpga": ("1", "2"),
    "hugepages-2Mi": ("4Mi",),
}
POD_REQUESTS: Vocabulary = {"cpu": ("4", "4500m"), "memory": ("4Gi", "5Gi")}
"""At least the sum of four containers, as the API demands."""
ALLOCATABLE: Vocabulary = {
    "cpu": ("2", "5500m", "8", "12", "16"),
    "memory": ("3Gi", "8G", "12Gi", "16Gi", "64Gi"),
    "pods": ("3", "5", "20", "110", "250"),
    "ephemeral-storage": ("5Gi", "10Gi"),
    "example.com/fpga": ("0", "2", "4"),
    "hugepages-2Mi": ("4Mi", "16Mi"),
}


def random_node(dice: Dice, name: str) -> Json:
    """A ready node. Rarely it has no hostname label, or that of another node."""
    hostname = labels(dice, {HOSTNAME: NODES if dice.luck(0.03) else [name]}, 0.97)
    own_labels = hostname | labels(dice, NODE_LABELS) | labels(dice, {BETA_ZONE: ZONES}, 0.1)
    taints = [
        {"key": key, "value": value, "effect": effect}
        for effect, chance in zip(EFFECTS, (0.03, 0.01, 0.2), strict=True)
        for key, value in labels(dice, TAINTS, chance).items()
    ]
    status = {
        "allocatable": labels(dice, ALLOCATABLE, 0.99),
        # On a node that is down, terminating pods would count for kube-scheduler's anti-affinity, but not for ours.
        "conditions": [{"type": "Ready", "status": "True"}],
        "images": [
            {"names": [image], "sizeBytes": size * 10**6} for image, size in IMAGE_MEGABYTES.items() if dice.luck(0.3)
        ],
        "declaredFeatures": [feature for feature in DECLARED_FEATURES if dice.luck(0.7)],
    }
    spec = {"taints": taints, **sometimes(dice, 0.03, unschedulable=True)}
    return manifest("v1", "Node", name, labels=own_labels) | {"spec": spec, "status": status}


def pod_labels(dice: Dice) -> dict[str, str]:
    """The labels that selectors and label keys ask for."""
    return labels(dice, POD_LABELS) | labels(dice, REVISION_LABELS, 0.7)


def pending_pod(dice: Dice, name: str, operators: Sequence[str]) -> Json:
    """A pod to schedule, whose tolerations have these operators."""
    pod = _pod(dice, name)
    spec = pod["spec"]
    spec["tolerations"] = [_toleration(dice, dice.one_of(operators)) for _ in range(dice.count((3, 2, 2, 1)))]
    spec |= sometimes(dice, 0.08, nodeSelector=one_label(dice, NODE_LABELS))
    if dice.luck(0.4):
        spec["affinity"]["nodeAffinity"] = node_affinity(dice)
    if dice.luck(0.45):
        spec["topologySpreadConstraints"] = spread_constraints(dice)
    if dice.luck(0.5):
        kind = dice.one_of(list(OWNERS))
        owner = {"apiVersion": OWNERS[kind], "kind": kind, "name": "owner", "uid": "default-owner"}
        pod["metadata"]["ownerReferences"] = [{**owner, "controller": dice.luck(0.9)}]
    if dice.luck(0.1):
        spec["volumes"].append({"name": "image", "image": {"reference": dice.one_of(IMAGES)}})
    _require_features(dice, spec)
    return pod


def bound_pod(dice: Dice, name: str, node: str) -> Json:
    """A pod on a node. Some are terminating, finished, or being resized."""
    pod = _pod(dice, name)
    pod["spec"]["nodeName"] = node
    pod["metadata"] |= sometimes(dice, 0.12, **TERMINATING)
    pod["status"] = {"phase": ("Running", "Pending", "Succeeded", "Failed")[dice.count((30, 3, 1, 1))]}
    if dice.luck(0.25):
        pod["status"] |= _resize_status(dice, pod["spec"])
    return pod


def _pod(dice: Dice, name: str) -> Json:
    spec: Json = {
        "containers": [_container(dice, f"c{number}") for number in range(dice.count((0, 4, 1)))],
        "initContainers": [
            _container(dice, f"i{number}") | sometimes(dice, 0.5, restartPolicy="Always")
            for number in range(dice.count((8, 1, 1)))
        ],
        "affinity": {kind: pod_affinity(dice) for kind in ("podAffinity", "podAntiAffinity") if dice.luck(0.25)},
        "volumes": [],
    }
    if dice.luck(0.3):
        dice.one_of(spec["containers"] + spec["initContainers"])["ports"] = [_port(dice)]
    if dice.luck(0.1):
        spec["overhead"] = labels(dice, REQUESTS)
    if dice.luck(0.1):
        spec["resources"] = {
            dice.one_of(("requests", "requests", "limits")): labels(dice, POD_REQUESTS, 0.5)
            | one_label(dice, POD_REQUESTS)
        }
    return manifest("v1", "Pod", name, namespace=NAMESPACES[dice.count((5, 1))], labels=pod_labels(dice)) | {
        "spec": spec
    }


def _container(dice: Dice, name: str) -> Json:
    requests = labels(dice, REQUESTS, 0.7)
    rare = labels(dice, RARE_REQUESTS, 0.06) if requests else {}
    resources = {"limits": requests | rare} if dice.luck(0.1) else {"requests": requests, "limits": rare}
    return {"name": name, "image": dice.one_of(IMAGES), "resources": resources}


def _port(dice: Dice) -> Json:
    number = dice.one_of((80, 80, 80, 443))
    address = dice.one_of(("0.0.0.0", "127.0.0.1", "127.0.0.2", "::"))  # noqa: S104  nothing listens
    details = sometimes(dice, 0.35, hostIP=address, protocol=dice.one_of(("TCP", "UDP", "SCTP")))
    return {"containerPort": number, **sometimes(dice, 0.9, hostPort=number), **details}


def _toleration(dice: Dice, operator: str) -> Json:
    toleration = {"operator": operator, **sometimes(dice, 0.4, effect=dice.one_of(EFFECTS))}
    if operator == "Exists":
        return toleration | sometimes(dice, 0.8, key=dice.one_of((*TAINTS, "node.kubernetes.io/unschedulable")))
    if operator in {"Gt", "Lt"}:
        return toleration | {"key": "level", "value": dice.one_of(("-1", "1", "5", "10"))}
    key = dice.one_of(list(TAINTS))
    return toleration | {"key": key, "value": dice.one_of(TAINTS[key])}


def _require_features(dice: Dice, spec: Json) -> None:
    container = dice.one_of(spec["containers"] + spec["initContainers"])
    if dice.luck(0.1):
        rule = {"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [42]}}
        container.setdefault("restartPolicy", "Never")
        container["restartPolicyRules"] = [rule]
    if dice.luck(0.05):
        spec["volumes"].append({"name": "scratch", "emptyDir": {}})
        container["volumeMounts"] = [{"name": "scratch", "mountPath": "/scratch", "bindMountOptions": ["noexec"]}]
    spec |= sometimes(dice, 0.2, hostNetwork=True, hostUsers=False)


def _resize_status(dice: Dice, spec: Json) -> Json:
    def amounts(vocabulary: Vocabulary) -> Json:
        return sometimes(
            dice, 0.75, allocatedResources=labels(dice, vocabulary), resources={"requests": labels(dice, vocabulary)}
        )

    def statuses(containers: list[Json]) -> list[Json]:
        return [{"name": container["name"], **amounts(REQUESTS)} for container in containers if dice.luck(0.9)]

    pending = {"type": "PodResizePending", "status": "True", "reason": dice.one_of(("Deferred", "Infeasible"))}
    return {
        "containerStatuses": statuses(spec["containers"]),
        "initContainerStatuses": statuses(spec["initContainers"]),
        **sometimes(dice, 0.5, conditions=[pending]),
        **(amounts(POD_REQUESTS) if "resources" in spec or dice.luck(0.2) else {}),
    }
