"""Plays a pod whose volume decides where its GPU is, and a Deployment that is spread over zones."""

from collections import Counter
from collections.abc import Iterator, Mapping

from dra_builders import storage_manifests as storage
from dra_builders.storage_manifests import ZONE
from dra_cluster.mirror import VOLUMES, Mirror
from dra_cluster.provisioner import STORAGE_KINDS, Provisioner
from dra_controlplane.client import ApiClient, Json, path_of
from dra_demo import objects
from dra_demo.check import Finding
from dra_demo.play import show_when_true
from dra_demo.program import Operator
from dra_demo.show import Screen
from dra_demo.state import State, devices_of, load, node_of
from dra_demo.world import DRA_NODES, PLUGIN_NODE, UPGRADING_NODE

ZONES = {PLUGIN_NODE: "zone-a", DRA_NODES[0]: "zone-a", DRA_NODES[1]: "zone-b", UPGRADING_NODE: "zone-c"}
DATA_ZONE = ZONES[UPGRADING_NODE]
DRIVER = "disk.example.com"
POD = "fine-tune"
CLAIMS = ("dataset", "checkpoints")
WEB = {"app": "web"}
REPLICAS_IN_A_ZONE = 2


def run(api: ApiClient, operator: Operator, screen: Screen) -> bool:
    """Play both scenes, and return whether the server confirms them."""
    for node, zone in ZONES.items():
        api.patch(path_of("v1/nodes", node), {"metadata": {"labels": {ZONE: zone}}})
    screen.heading(f"A pod with a GPU, a dataset on a disk in {DATA_ZONE}, and a second disk that does not exist yet")
    with Mirror(api, STORAGE_KINDS) as mirror, Provisioner(api, mirror, DRIVER, ZONE):
        for item in _pod_with_volumes():
            api.create(item)
        is_true = show_when_true(lambda: [beside_its_volumes(load(api), _volume_zones(api))], (operator,), screen)
    screen.heading("A Deployment that must be spread evenly over the zones")
    api.create(_deployment())
    return show_when_true(lambda: [evenly_spread(load(api))], (operator,), screen) and is_true


def beside_its_volumes(state: State, volume_zones: Mapping[str, str]) -> Finding:
    """The pod has a GPU of its node, and both volumes (by claim) are bound in the node's zone."""
    pod = state.pods[POD]
    node, devices = node_of(pod), [device for claim in state.claims_of(pod) for device in devices_of(claim)]
    zone = ZONES.get(node, "no zone")
    problems = [f"claim {one} has no volume in {zone}" for one in CLAIMS if volume_zones.get(one) != zone]
    if [pool for _, pool, _ in devices] != [node]:
        problems.append("expected one GPU of its node")
    gpus = ", ".join(name for _, _, name in devices)
    text = f"{POD}: bound to {node} in {zone} with {gpus}; the volumes of {' and '.join(CLAIMS)} are in that zone"
    return Finding(text, tuple(problems))


def evenly_spread(state: State) -> Finding:
    """Every zone has the same number of the Deployment's pods."""
    pods = (pod for pod in state.pods.values() if WEB.items() <= pod["metadata"].get("labels", {}).items())
    counts = Counter(ZONES.get(node_of(pod), "no zone") for pod in pods)
    is_even = counts == dict.fromkeys(ZONES.values(), REPLICAS_IN_A_ZONE)
    text = ", ".join(f"{count} in {zone}" for zone, count in sorted(counts.items()))
    return Finding(f"web: {text}", () if is_even else (f"expected {REPLICAS_IN_A_ZONE} in each zone",))


def _volume_zones(api: ApiClient) -> dict[str, str]:
    zones = {}
    for volume in api.items(VOLUMES):
        if volume["status"]["phase"] == "Bound":
            (term,) = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
            zones[volume["spec"]["claimRef"]["name"]] = term["matchExpressions"][0]["values"][0]
    return zones


def _pod_with_volumes() -> Iterator[Json]:
    dataset, checkpoints = CLAIMS
    yield storage.storage_class("disk", DRIVER)
    yield storage.csi_volume(dataset, "", DRIVER, nodeAffinity=storage.accessible_from(ZONE, DATA_ZONE))
    yield objects.in_demo(storage.volume_claim(dataset, "", volumeName=dataset))
    yield objects.in_demo(storage.volume_claim(checkpoints, "disk"))
    pod = objects.pod(POD, limits={objects.RESOURCE: "1"})
    pod["spec"]["volumes"] = storage.mounts(*CLAIMS)
    yield pod


def _deployment() -> Json:
    selector = {"matchLabels": WEB}
    spread = {"topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector}
    pod_spec = objects.pod("web")["spec"] | {"topologySpreadConstraints": [spread]}
    spec = {
        "replicas": REPLICAS_IN_A_ZONE * len(set(ZONES.values())),
        "selector": selector,
        "template": {"metadata": {"labels": WEB}, "spec": pod_spec},
    }
    return objects.in_demo({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec})
