"""Pods that ask for the same share what nodes said to one of them."""

from types import SimpleNamespace

import msgspec
import pytest

from dra_builders import worlds
from dra_builders.values import claim, container, driver_class, pod, request
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import usable_claims
from dra_scheduling.cycle.pending.equivalence import kind_of
from dra_scheduling.fit.pod_class import KEPT_CLASSES, PodClass, PodClassCache
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.rules import EMPTY_VIEW, RULES
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.volume_sources import Volume
from dra_scheduling.wire import read_as


def with_volume(item: Pod, name: str) -> Pod:
    return msgspec.structs.replace(item, spec=msgspec.structs.replace(item.spec, volumes=(Volume(name=name),)))


def wanting(cpu: int) -> Pod:
    return pod("p", container(requests={"cpu": f"{cpu}m"}))


def pod_class(world: Cluster, item: Pod) -> PodClass:
    found = world.pod_classes.class_of(item, ResolvedClaims(), world.classes)
    assert isinstance(found, PodClass)
    return found


def test_the_volume_that_the_server_gives_every_pod_does_not_tell_pods_apart() -> None:
    world = Cluster()
    first, second = (with_volume(pod(name), f"kube-api-access-{name}") for name in ("a", "b"))
    assert pod_class(world, first) is pod_class(world, second)


@pytest.mark.parametrize("rule", [one for one in RULES if one.signs_only_spec], ids=lambda rule: rule.name)
def test_a_rule_that_is_signed_once_for_replicas_reads_nothing_in_which_they_may_differ(rule) -> None:
    main = {"name": "main", "ports": [{"containerPort": 80}], "volumeMounts": [{"bindMountOptions": ["noexec"]}]}
    spec = {"hostNetwork": True, "containers": [main], "initContainers": [{**main, "restartPolicy": "Always"}]}
    item = read_as(Pod, {"metadata": {"name": "p"}, "spec": spec})
    shared = msgspec.structs.asdict(item.spec) | {"has_ml_dsa_certificate": False}
    del shared["volumes"], shared["resource_claims"]
    assert rule.signature(SimpleNamespace(spec=SimpleNamespace(**shared)), None) == rule.signature(item, EMPTY_VIEW)


def test_the_kind_of_a_pod_does_not_depend_on_which_class_was_asked_for_last() -> None:
    world = Cluster()
    pods = [wanting(1), wanting(2), wanting(1)]
    fresh = [kind_of(Cluster(), one) for one in pods]
    assert fresh[0] == fresh[2] != fresh[1]
    for asked in pods:
        pod_class(world, asked)
        assert [kind_of(world, one) for one in pods] == fresh


def test_pods_that_want_different_amounts_have_different_shapes() -> None:
    world = Cluster()
    assert pod_class(world, wanting(1)) is not pod_class(world, wanting(2))


def test_pods_that_ask_for_the_same_devices_share_the_answers_of_nodes() -> None:
    world = Cluster()
    for value in (driver_class(), claim("one", request()), claim("two", request(count=2))):
        world.apply(value)
    asked = []
    for cpu, name in ((1, "one"), (2, "one"), (3, "two")):
        resolved = usable_claims(world, pod("p", claims={"c": name}))
        assert isinstance(resolved, ResolvedClaims)
        found = world.pod_classes.class_of(wanting(cpu), resolved, world.classes)
        assert isinstance(found, PodClass)
        need = found.needs.on(frozenset(), world.classes)
        assert isinstance(need, ExtendedNeed)
        asked.append(need.query)
    first, same, other = asked
    assert first is same
    assert first is not other


def test_pods_that_take_turns_keep_their_shapes_however_many_there_are() -> None:
    world = Cluster()
    first = [pod_class(world, wanting(cpu)) for cpu in range(1, 10 * KEPT_CLASSES)]
    assert [pod_class(world, wanting(cpu)) for cpu in range(1, 10 * KEPT_CLASSES)] == first


def test_shapes_that_hold_too_much_together_are_forgotten_but_for_the_last_ones() -> None:
    world = Cluster()
    world.pod_classes = PodClassCache(kept_verdicts=0)
    made = [pod_class(world, wanting(cpu)) for cpu in range(1, KEPT_CLASSES + 2)]
    assert pod_class(world, wanting(KEPT_CLASSES + 1)) is made[-1]
    assert pod_class(world, wanting(2)) is made[1]
    assert pod_class(world, wanting(1)) is not made[0]


def with_image(image: str) -> Pod:
    return read_as(Pod, next(worlds.pod("p", {"container": {"image": image}})))


def node_with(name: str, sizes: dict[str, int]) -> Node:
    images = [{"names": [image], "sizeBytes": size} for image, size in sizes.items()]
    return read_as(Node, {"metadata": {"name": name}, "status": {"images": images}})


def test_only_images_that_change_a_score_tell_pods_apart() -> None:
    world = Cluster()
    world.apply(node_with("n1", {"tiny:1": 10**6, "large:1": 10**9}))
    unknown, tiny, large = (pod_class(world, with_image(name)) for name in ("new:1", "tiny:1", "large:1"))

    assert unknown is tiny
    assert unknown is not large


def test_an_image_that_spreads_over_many_nodes_makes_one_class_for_each_score() -> None:
    world = Cluster()
    for number in range(200):
        world.apply(node_with(f"n{number}", {}))
    seen = set()
    for number in range(199):
        world.apply(node_with(f"n{number}", {"app:1": 100 * 2**20}))
        seen.add(pod_class(world, with_image("app:1")))

    assert len(seen) == 8
