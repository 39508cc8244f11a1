"""What autoscalers decide and write, for one group of equal GPU nodes.

Cluster Autoscaler is played from its source: `filter_out_schedulable.go` and `eventing_scale_up_processor.go`.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

SCAN_SECONDS = 10
TRIGGERED, NOT_TRIGGERED = "TriggeredScaleUp", "NotTriggerScaleUp"
CANDIDATE = {"key": "DeletionCandidateOfClusterAutoscaler", "effect": "PreferNoSchedule"}
TO_BE_DELETED = {"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}


class ScaleUp(NamedTuple):
    """How many nodes are added, the reason of each pod's Event, and the nodes that pending pods seem to fit."""

    nodes: int
    reasons: dict[str, str]
    needed: set[str]


def scale_up(asking: Mapping[str, float], free: Mapping[str, float], size: int, most: int) -> ScaleUp:
    """Return one scan's result, given GPUs by pod, and free GPUs by node, those that are still booting included."""
    packed = _packed(asking.items(), dict(free))
    left = [one for one in asking.items() if one[0] not in packed]
    helped = _packed(left, dict.fromkeys(range(most), size))
    # A scan that adds nodes says nothing of the pods that it leaves out.
    reasons = dict.fromkeys(helped, TRIGGERED) or {name: NOT_TRIGGERED for name, _ in left}
    return ScaleUp(len(set(helped.values())), reasons, set(packed.values()))


def _packed(pods: Iterable[tuple[str, float]], free: dict) -> dict:
    found = {}
    for name, gpus in pods:
        if (node := next((node for node, room in free.items() if room >= gpus), None)) is not None:
            found[name] = node
            free[node] -= gpus
    return found


def pod_event(pod: dict, reason: str, time: str) -> dict:
    """Return Cluster Autoscaler's Event. A repetition has the same name."""
    about = {key: pod["metadata"][key] for key in ("namespace", "name", "uid")}
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": f"{about['uid']}.{reason.lower()}", "namespace": about["namespace"]},
        "involvedObject": {"kind": "Pod", **about},
        "source": {"component": "cluster-autoscaler"},
        "type": "Normal",
        "reason": reason,
        "lastTimestamp": time,
    }


def karpenter_pool(**spec: object) -> dict:
    """Return a NodePool of a cloud."""
    template = {"spec": karpenter_claim("", {})["spec"] | spec}
    del template["spec"]["resources"]
    return {
        "apiVersion": "karpenter.sh/v1",
        "kind": "NodePool",
        "metadata": {"name": "cloud"},
        "spec": {"template": template},
    }


def karpenter_claim(name: str, requests: dict, **spec: object) -> dict:
    """Return a NodeClaim as Karpenter plans it: it names no pod."""
    node_class = {"group": "karpenter.example.com", "kind": "NodeClass", "name": "default"}
    requests = {"cpu": "32", "memory": "64Gi", "pods": "8"} | requests
    spec = {"nodeClassRef": node_class, "requirements": [], "resources": {"requests": requests}} | spec
    return {"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": name}, "spec": spec}
