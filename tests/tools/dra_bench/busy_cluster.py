"""A nearly full cluster with queues, gangs and a line: 8 devices and 10 pods for each node.

`python -m dra_bench.busy_cluster NODES FOLDER` writes it as files for `dra ui -f FOLDER`.
"""

import sys
from collections.abc import Iterable, Iterator
from itertools import chain, islice
from pathlib import Path

import orjson
from msgspec.structs import replace

from dra_bench.world import DEVICES, Json
from dra_builders import manifests
from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME, queue
from dra_builders.worlds import manifests as world_manifests
from dra_cases.written_pods import wait_status
from dra_scheduling.allocation.refusals import NO_MATCH, NOT_ENOUGH
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason

DRIVER = "gpu.nvidia.com"
MODELS = ("NVIDIA H100 80GB HBM3", "NVIDIA A100-SXM4-80GB", "NVIDIA L40S")
ZONE, RACK = "topology.kubernetes.io/zone", "topology.example.com/rack"
RACK_NODES = 20
PODS_PER_NODE = 10
TEAMS, DEPARTMENTS = 40, 8
GANG = 4
SINGLES = (8, 8, 8, 7, 7, 5)
"""Of ten nodes the first `GANG` run one gang, and the others so many pods with one GPU."""
TAINT_EVERY = 100
REFUSED = '0/{nodes} nodes fit: on {nodes}: claim "gpu" request "gpu" (class gpu.nvidia.com): '
EXPLAINED = {
    "gpus-8": WaitReason(cause=NOT_ENOUGH, detail="needs 8 matching free devices (at most 3 free)"),
    "b200": WaitReason(cause=NO_MATCH, detail="no device matches its selectors", outlook=WaitOutlook.NEEDS_OTHER_NODES),
}
UNLIMITED = {name: {"quota": -1, "limit": -1, "overQuotaWeight": 1} for name in ("cpu", "memory")}
CREATED = "2026-01-01T10:00:00Z"
RUNNING = {"phase": "Running", "startTime": CREATED, "conditions": [{"type": "Ready", "status": "True"}]}


def busy_cluster(nodes: int) -> Iterator[Json]:
    """Yield its objects as the API server lists them. About 6% of the pods wait."""
    yield from _settings(nodes)
    yield from map(_nodeclaim, range(max(1, nodes // 100)))
    pods = 0
    for made in chain(*map(_node_at_work, range(nodes)), _waiting(nodes)):
        pods += made["kind"] == "Pod"
        yield made
    for number in range(nodes * PODS_PER_NODE - pods):
        yield pod(f"service-{number:05d}", number, node=node_name(number % nodes))


def node_name(number: int) -> str:
    return f"node-{number:05d}"


def team(number: int) -> str:
    """The name of a queue and of its namespace."""
    return f"team-{number % TEAMS:02d}"


def pod(name: str, of: int, template: str = "", node: str = "", group: str = "") -> Json:
    """A pod of the team `of`, with the claim that is named after it; it runs if it has a node."""
    entries = [manifests.from_template("gpu", template)] if template else []
    made = _stored(manifests.pod(name, *entries, limits={"cpu": "2", "memory": "8Gi"}), team(of))
    made["metadata"]["labels"] = {"kai.scheduler/queue": team(of), "app.kubernetes.io/name": name[:-6]}
    made["metadata"]["annotations"] = {"pod-group-name": group} if group else {}
    made["spec"] |= {"nodeName": node} if node else {}
    claims = [manifests.from_claim("gpu", name)] if template else []
    return made | {"status": {**(RUNNING if node else {"phase": "Pending"}), "resourceClaimStatuses": claims}}


def _stored(made: Json, namespace: str = "") -> Json:
    name = made["metadata"]["name"]
    made["metadata"] |= {"uid": f"{made['kind']}-{name}-{namespace}", "creationTimestamp": CREATED}
    made["metadata"] |= {"namespace": namespace} if namespace else {}
    return made


def _request(template: str) -> Json:
    if template == "b200":
        return manifests.request("gpu", GPU_CLASS, f'device.attributes["{DRIVER}"].productName == "NVIDIA B200"')
    return manifests.request("gpu", GPU_CLASS, count=int(template.removeprefix("gpus-")))


def _settings(nodes: int) -> Iterator[Json]:
    yield _stored(manifests.device_class(GPU_CLASS, f'device.driver == "{DRIVER}"', extended=GPU_NAME))
    levels = [{"nodeLabel": label} for label in (ZONE, RACK, manifests.HOSTNAME)]
    topology = {"apiVersion": "kai.scheduler/v1alpha1", "kind": "Topology", "metadata": {"name": "default"}}
    yield _stored(topology | {"spec": {"levels": levels}})
    for number in range(DEPARTMENTS):
        yield _stored(queue(f"department-{number}", {"quota": nodes * DEVICES // DEPARTMENTS, "resources": UNLIMITED}))
    for number in range(TEAMS):
        terms = {"quota": nodes * DEVICES // TEAMS, "parent": f"department-{number % DEPARTMENTS}"}
        yield _stored(queue(team(number), terms | {"resources": UNLIMITED}))
        yield _stored(manifests.namespace(team(number)))
        for template in ("gpus-1", *EXPLAINED):
            yield _stored(manifests.template(template, _request(template)), team(number))


def _node_at_work(number: int) -> Iterator[Json]:
    name, rack = node_name(number), number // RACK_NODES
    labels = {ZONE: f"zone-{rack % 2}", RACK: f"rack-{rack:03d}"}
    yield _stored(manifests.node(name, labels=labels, resources={"cpu": "96", "memory": "1Ti"}))
    devices = [
        manifests.device(
            f"gpu-{index}", type="gpu", productName=MODELS[rack % len(MODELS)], uuid=f"GPU-{number}-{index}"
        )
        | {"capacity": {"memory": {"value": "80Gi"}}}
        for index in range(DEVICES)
    ]
    if number % TAINT_EVERY == TAINT_EVERY - 1:
        devices[-1]["taints"] = [{"key": f"{DRIVER}/xid", "value": "79", "effect": "NoSchedule"}]
    pool = manifests.pool(name)
    yield _stored(manifests.resource_slice(name, driver=DRIVER, pool=pool, devices=devices, nodeName=name))
    ten, place = divmod(number, GANG + len(SINGLES))
    if place < GANG:
        # Half of the teams run the gangs, and borrow for them.
        of, group = ten % (TEAMS // 2), f"train-{ten:04d}"
        yield from [_group(group, of)] if place == 0 else ()
        yield from with_claim(pod(f"{group}-{place:05d}", of, "gpus-8", name, group), range(DEVICES))
        return
    for index in range(SINGLES[place - GANG]):
        yield from with_claim(pod(f"infer-{number:05d}-{index:05d}", number + index, "gpus-1", name), [index])


def _waiting(nodes: int) -> Iterator[Json]:
    """For ten nodes: a gang of whole nodes, a pod for a whole node, and one for a model that is not there."""
    for ten in range(max(1, nodes // 10)):
        group = f"queued-{ten:04d}"
        yield _group(group, ten)
        members = [(f"{group}-{place:05d}", "gpus-8", group) for place in range(GANG)]
        for name, template, of_group in (*members, (f"large-{ten:05d}", "gpus-8", ""), (f"b200-{ten:05d}", "b200", "")):
            made = pod(name, ten, template, group=of_group)
            why = replace(EXPLAINED[template], nodes=nodes)
            made["status"] |= wait_status(why, REFUSED.format(nodes=nodes) + why.detail)
            made["status"]["conditions"][0]["lastTransitionTime"] = CREATED
            yield from with_claim(made, ())


def _nodeclaim(number: int) -> Json:
    world = {"nodeclaims": {f"planned-{number:04d}": {"pool": "gpu", "drivers": [DRIVER]}}, "pools": {}}
    return _stored(next(made for made in world_manifests(world) if made["kind"] == "NodeClaim"))


def _group(name: str, of: int) -> Json:
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": name}}
    return _stored(group | {"spec": {"minMember": GANG, "queue": team(of)}}, team(of))


def with_claim(user: Json, indexes: Iterable[int]) -> Iterator[Json]:
    """Yield the claim of a pod and the pod. One that runs has the GPUs of these numbers."""
    meta, node = user["metadata"], user["spec"].get("nodeName")
    template = user["spec"]["resourceClaims"][0]["resourceClaimTemplateName"]
    claim = _stored(manifests.claim(meta["name"], _request(template)), meta["namespace"])
    owner = {"apiVersion": "v1", "kind": "Pod", "name": meta["name"], "uid": meta["uid"], "controller": True}
    claim["metadata"]["ownerReferences"] = [owner]
    if node:
        results = (manifests.result("gpu", driver=DRIVER, pool_name=node, device_name=f"gpu-{one}") for one in indexes)
        claim["status"] = {
            "allocation": manifests.allocation(node, *results),
            "reservedFor": [manifests.consumer(user)],
        }
    yield from (claim, user)


def write_files(nodes: int, folder: Path) -> None:
    """Write the cluster as JSON lists of 10,000 objects."""
    folder.mkdir(parents=True, exist_ok=True)
    objects = busy_cluster(nodes)
    for number, items in enumerate(iter(lambda: list(islice(objects, 10_000)), [])):
        (folder / f"{number:03d}.json").write_bytes(orjson.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


if __name__ == "__main__":
    write_files(int(sys.argv[1]), Path(sys.argv[2]))
