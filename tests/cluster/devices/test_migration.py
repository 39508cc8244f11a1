import pytest

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.world import NODES, SLICES, World, devices
from dra_controlplane.client import Json, path_of
from dra_controlplane.waiting import wait_until

CARDS = 4


def offer(world: World, node: str, amount: str | None) -> Json:
    """Lets the device plugin of a node offer so many devices, none of them healthy, or none any more."""
    room = {world.resource: amount}
    status = {"status": {"allocatable": room, "capacity": room}}
    return world.api.patch(path_of(NODES, node, subresource="status"), status)


def test_a_node_moves_from_device_plugin_to_dra_and_back(world: World, scheduler: RunningOperator) -> None:
    node = world.node("n1", resources={world.resource: "4"})
    gpu = world.gpu_class(extended=world.resource)
    for name in ("old-1", "old-2"):
        world.pod(name, limits={world.resource: 1})
        world.bound(name)
    before = [world.find_pod(name)["metadata"]["resourceVersion"] for name in ("old-1", "old-2")]

    scheduler.wait_seen(offer(world, node, "0"))
    world.pod("moving", limits={world.resource: 1})
    world.pending("moving", gpu)
    offer(world, node, None)
    piece = world.publish(node, manifests.numbered(2))
    world.pending("moving", "from the device plugin must end first")
    assert [world.find_pod(name)["metadata"]["resourceVersion"] for name in ("old-1", "old-2")] == before
    for name in ("old-1", "old-2"):
        world.remove(PODS, name)
    assert world.bound("moving") == node
    assert len(world.special_claims("moving")) == 1

    scheduler.wait_seen(world.api.delete(SLICES, piece), offer(world, node, "4"))
    world.pod("back", limits={world.resource: 1})
    world.pending("back", "from DRA must end first")
    world.remove(PODS, "moving")
    assert world.bound("back") == node
    assert world.special_claims("back") == ()


def test_a_device_plugin_wins_where_both_are(world: World) -> None:
    node = world.gpu_node("n1", 2, resources={world.resource: "1"})
    world.gpu_class(extended=world.resource)
    world.pod("first", limits={world.resource: 1})
    assert world.bound("first") == node
    assert world.special_claims() == ()

    world.pod("second", limits={world.resource: 1})

    world.pending("second", world.resource)


def test_a_plugin_that_has_lost_its_devices_leaves_the_node_to_dra(world: World) -> None:
    node = world.gpu_node("n1", 1, resources={world.resource: "0"})
    world.gpu_class(extended=world.resource)
    world.pod("trainer", limits={world.resource: 1})

    assert world.bound("trainer") == node
    assert len(world.special_claims("trainer")) == 1


def test_an_annotation_lets_a_node_serve_both_ways(world: World) -> None:
    node = world.gpu_node("n1", 1, resources={world.resource: "1"})
    template = world.gpu_template(world.gpu_class(extended=world.resource))
    world.pod("first", manifests.from_template("gpu", template))
    world.bound("first")
    world.pod("second", limits={world.resource: 1})
    world.pending("second", "pods use DRA", f"stop one of the two on node {node}")

    world.api.patch(path_of(NODES, node), {"metadata": {"annotations": {"dra-scheduler.dev/separate-devices": "true"}}})

    assert world.bound("second") == node


class Kubelets:
    """Gives cards to the bound pods. A device plugin knows only those that it has given out itself."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.running: dict[str, tuple[str, str, str]] = {}
        """By pod, the oldest first: its node, its card, and who has served it."""
        self._ended: set[str] = set()

    def settle(self) -> None:
        """Waits until some pods run and all others are refused, and starts the new ones."""
        world = self._world

        def is_decided() -> bool:
            names = {one["metadata"]["name"] for one in world.mirror.items(PODS, world.namespace)} - self._ended
            return any(map(world.node_of, names)) and all(world.node_of(one) or world.message(one) for one in names)

        world.mirror.until(is_decided, "all pods to be bound or refused")
        for name in sorted(set(world.bound_pods()) - self._ended - self.running.keys()):
            node = world.bound(name)
            if claim := world.claim_of(name) or next(iter(world.special_claims(name)), None):
                (card,), way = devices(claim), "DRA"
            else:
                unused = (f"gpu-{index}" for index in range(CARDS))
                card, way = next(one for one in unused if (node, one, "plugin") not in self.running.values()), "plugin"
            assert (node, card) not in {one[:2] for one in self.running.values()}, f"{name} gets a card that is in use"
            self.running[name] = node, card, way

    def finish(self, count: int) -> set[str]:
        """Lets so many pods succeed, one after the other; returns the ways that were in use meanwhile."""
        ways = set()
        for _ in range(count):
            self.settle()
            ways |= {way for _, _, way in self.running.values()}
            del self.running[name := next(iter(self.running))]
            self._ended.add(name)
            self._world.patch_status(PODS, name, {"phase": "Succeeded"})
        return ways


def submit(world: World, name: str, pod: Json, completions: int) -> None:
    template = {"spec": pod["spec"] | {"restartPolicy": "Never"}}
    spec = {"parallelism": completions, "completions": completions, "template": template}
    world.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec})


@pytest.mark.controlplane
def test_a_migration_under_load_gives_no_card_twice_and_finishes_all_jobs(
    world: World, scheduler: RunningOperator
) -> None:
    nodes = [world.node(stem, resources={world.resource: str(CARDS)}) for stem in ("n1", "n2")]
    template, kubelets = world.gpu_template(world.gpu_class(extended=world.resource)), Kubelets(world)
    by_name = manifests.pod("any", limits={world.resource: 1})
    by_claim = manifests.pod("any", manifests.from_template("gpu", template))

    def start(name: str, pod: Json, completions: int) -> None:
        count = len(world.mirror.items(PODS, world.namespace)) + completions
        submit(world, name, pod, completions)
        world.mirror.until(lambda: len(world.mirror.items(PODS, world.namespace)) == count, f"the pods of {name}")

    start("plugin", by_name, 10)
    start("claim", by_claim, 10)
    assert kubelets.finish(4) == {"plugin"}

    for node in nodes:
        scheduler.wait_seen(world.api.get(SLICES, world.publish(node, manifests.numbered(CARDS))))
    waiting = (one["metadata"]["name"] for one in world.mirror.items(PODS, world.namespace))
    world.pending(next(one for one in waiting if one.startswith("claim")), "pods use the device plugin", "on node n")
    ways = kubelets.finish(7)
    start("both", by_name, 10)
    assert ways | kubelets.finish(8) == {"plugin", "DRA"}

    kubelets.settle()
    scheduler.wait_seen(*(offer(world, node, "0") for node in nodes))
    start("dra", by_name, 6)
    kubelets.finish(15)
    assert kubelets.finish(2) == {"DRA"}

    def succeeded() -> int:
        return sum(
            one["status"].get("succeeded", 0) for one in world.api.items("batch/v1/jobs", namespace=world.namespace)
        )

    wait_until(lambda: succeeded() == 36, "all jobs to finish")
