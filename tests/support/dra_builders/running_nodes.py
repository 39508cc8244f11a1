"""Nodes with GPUs, their MIG partitions and network cards, in the shapes that NVIDIA's driver and DRANET publish."""

import uuid

from dra_builders.shorthand import Json

GPUS, NICS, ROOT = "gpu.nvidia.com", "dra.net", "resource.kubernetes.io/pcieRoot"
# Profile, first slice of memory, number of slices.
PARTITIONS = (("1g", 0, 1), ("1g", 1, 1), ("1g", 2, 1), ("1g", 3, 1), ("2g", 0, 2), ("2g", 2, 2))


def running_node(
    name: str, *, gpus: int = 2, is_mig: bool = False, nics: tuple[int, ...] = (), roots: str = "0", **more: Json
) -> list[Json]:
    """The node and its slices. `nics` says beside which GPU each card is; `roots` is part of each PCIe root's name."""
    capacity = {"cpu": "16", "memory": "64Gi", "pods": "110", "hugepages-1Gi": "0", **more.get("capacity", {})}
    labels = {
        "node.kubernetes.io/instance-type": "G5_Large",
        "topology.kubernetes.io/zone": "zone-a",
        "kubernetes.io/hostname": name,
        "kubernetes.io/arch": "amd64",
        **more.get("labels", {}),
    }
    status = {"capacity": capacity, "allocatable": {**capacity, "cpu": "15500m", "memory": "60Gi"}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status}
    parts: list[Json] = [{"devices": list(_gpu(name, index, roots, is_mig=is_mig))} for index in range(gpus)]
    if is_mig and gpus:
        sets = [{"name": f"gpu-{index}-counter-set", "counters": _counters(0, 4)} for index in range(gpus)]
        parts.append({"sharedCounters": sets})
    cards = [_nic(name, number, f"pci000{roots}:0{gpu}") for number, gpu in enumerate(nics)]
    return [node, *_pool(name, GPUS, parts), *_pool(name, NICS, [{"devices": cards}] if cards else [])]


def _gpu(node: str, index: int, roots: str, *, is_mig: bool) -> list[Json]:
    own = {"string": f"GPU-{uuid.uuid5(uuid.NAMESPACE_DNS, f'{node}.{index}')}"}
    common = {"productName": {"string": "A30"}, ROOT: {"string": f"pci000{roots}:0{index}"}}

    def device(name: str, profile: str, first: int, size: int, **attributes: Json) -> Json:
        drawn = [{"counterSet": f"gpu-{index}-counter-set", "counters": _counters(first, size)}]
        return {
            "name": name,
            "attributes": {**common, "profile": {"string": profile}, **attributes},
            "capacity": {"memory": {"value": f"{6 * size}Gi"}},
            **({"consumesCounters": drawn} if is_mig else {}),
        }

    cut = (device(f"gpu-{index}-mig-{one[0]}-{one[1]}", *one, parentUUID=own) for one in PARTITIONS if is_mig)
    return [device(f"gpu-{index}", "whole", 0, 4, uuid=own, minor={"int": index}), *cut]


def _nic(node: str, number: int, root: str) -> Json:
    mac = uuid.uuid5(uuid.NAMESPACE_DNS, f"{node}.nic{number}").bytes[:6].hex(":")
    attributes = {"dra.net/ifName": {"string": f"rdma{number}"}, "dra.net/mac": {"string": mac}, ROOT: {"string": root}}
    return {"name": f"pci-0000-1{number}-00-0", "attributes": attributes}


def _counters(first: int, size: int) -> Json:
    return {f"memory-slice-{number}": {"value": "1"} for number in range(first, first + size)}


def _pool(node: str, driver: str, parts: list[Json]) -> list[Json]:
    pool = {"name": node, "generation": 1, "resourceSliceCount": len(parts)}
    return [
        {
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceSlice",
            "metadata": {"name": f"{node}-{driver}-{number}"},
            "spec": {"driver": driver, "nodeName": node, "pool": dict(pool), **part},
        }
        for number, part in enumerate(parts)
    ]
