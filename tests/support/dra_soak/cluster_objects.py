"""The objects that a soak has beyond those of a history: a NodePool, its machines, and devices that all nodes reach."""

from dra_histories.checker.events import NodeSet
from dra_histories.manifests import DRIVER, GPU, PRODUCT, RACK, RESOURCES, manifest, model_attributes

FABRIC, FABRIC_DEVICES = "fabric.example.com", 2
POOL, MACHINE_GPUS, MACHINE_RACK, MACHINE_ZONE = "pool", 4, 9, "zone-a"
BAD_POOL = f"{POOL}-bad"
"""The names of its machines, too, begin with `POOL`."""
CONSOLIDATE_AFTER = "30s"
EDITION = "example.com/edition"
MACHINE = NodeSet(POOL, MACHINE_GPUS, has_dra=True, rack=MACHINE_RACK, model="h100")
MACHINE_SIZE = {"cpu": "64", "memory": "256Gi"}
CLOUD = "soak"
"""The provider of the seeds with bad machines. All others have the role `kwok`."""
STARTUP_TAINT = {"key": "example.com/agent-not-ready", "effect": "NoSchedule"}
BINDING_CONDITIONS = {
    "bindsToNode": True,
    "bindingConditions": ["example.com/attached"],
    "bindingFailureConditions": ["example.com/failed"],
}


def fabric() -> list[dict]:
    selector = {"cel": {"expression": f'device.driver == "{FABRIC}"'}}
    pool = {"name": "fabric", "generation": 1, "resourceSliceCount": 1}
    devices = [{"name": f"link-{index}"} for index in range(FABRIC_DEVICES)]
    return [
        manifest(RESOURCES, "DeviceClass", FABRIC, spec={"selectors": [selector]}),
        manifest(
            RESOURCES,
            "ResourceSlice",
            "fabric",
            spec={"driver": FABRIC, "allNodes": True, "pool": pool, "devices": devices},
        ),
    ]


def shared_claim(workload: str, namespace: str) -> dict:
    spec = {"devices": {"requests": [{"name": "link", "exactly": {"deviceClassName": FABRIC}}]}}
    return manifest(RESOURCES, "ResourceClaim", f"{workload}-link", {"namespace": namespace}, spec=spec)


def instance_type(attach_limits: dict[str, int] | None = None, name: str = "four-gpus", price: float = 4) -> dict:
    spec = {
        "offerings": [{"zone": MACHINE_ZONE, "price": f"{price:g}"}],
        "capacity": MACHINE_SIZE,
        "devices": {
            "groups": [
                {"driver": DRIVER, "name": "gpu-{index}", "count": MACHINE_GPUS, **model_attributes(MACHINE.model)}
            ]
        },
    }
    spec |= {"volumeAttachLimits": attach_limits} if attach_limits else {}
    return manifest("dra-scheduler.dev/v1alpha1", "InstanceType", name, spec=spec)


def cloud_type(*, has_dra: bool, has_conditions: bool) -> dict:
    """Return the InstanceType as one of `CLOUD`."""
    raw = instance_type()
    raw["metadata"]["labels"] = {"dra-scheduler.dev/provider": CLOUD}
    if not has_dra:
        del raw["spec"]["devices"]
        raw["spec"]["capacity"] = MACHINE_SIZE | {GPU: str(MACHINE_GPUS)}
    elif has_conditions:
        raw["spec"]["devices"]["groups"][0] |= BINDING_CONDITIONS
    return raw


def node_pool(
    machines: int, edition: int = 0, *, expire_after: int = 0, grace: int = 0, has_startup_taint: bool = False
) -> dict:
    """Return the NodePool. The machines of an earlier `edition` have drifted. Zero seconds stand for never."""
    template = {
        "metadata": {"labels": {RACK: f"r{MACHINE_RACK}", PRODUCT: MACHINE.model, EDITION: str(edition)}},
        "spec": {
            "nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"},
            "requirements": [],
            "expireAfter": f"{expire_after}s" if expire_after else "Never",
        },
    }
    template["spec"] |= {"terminationGracePeriod": f"{grace}s"} if grace else {}
    template["spec"] |= {"startupTaints": [STARTUP_TAINT]} if has_startup_taint else {}
    disruption = {"consolidationPolicy": "WhenEmptyOrUnderutilized", "consolidateAfter": CONSOLIDATE_AFTER}
    spec = {"template": template, "limits": {"nodes": str(machines)}}
    spec["disruption"] = disruption | {"budgets": [{"nodes": "100%"}]}
    return manifest("karpenter.sh/v1", "NodePool", POOL, spec=spec)


def preferred_pool(like: dict, machines: int, consolidate_after: str) -> dict:
    """Return `BAD_POOL`, which makes the same nodes as the other NodePool and comes before it."""
    disruption = like["spec"]["disruption"] | {"consolidateAfter": consolidate_after}
    spec = like["spec"] | {"weight": 10, "limits": {"nodes": str(machines)}, "disruption": disruption}
    return manifest("karpenter.sh/v1", "NodePool", BAD_POOL, spec=spec)
