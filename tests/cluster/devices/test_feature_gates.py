from collections.abc import Iterator

import pytest

from dra_apiserver.server import VERSION
from dra_builders import manifests
from dra_builders.manifests import from_claim, request
from dra_cluster.cluster import Cluster
from dra_cluster.operators import RunningOperator
from dra_cluster.world import World, devices
from dra_controlplane.client import path_of


@pytest.fixture
def plain(apart: Cluster) -> Iterator[RunningOperator]:
    """An operator without list attributes, whatever the version of the server."""
    operator = apart.operator("plain", feature_gates="DRAListTypeAttributes=false")
    yield operator
    operator.kill()


def pair_with_a_common_root(world: World) -> None:
    """Two devices with lists of roots of which one is in both, and a pod that wants two with a root in common."""
    node = world.node("n1")
    lists = (["r0", "r1"], ["r1", "r2"])
    pair = [{"name": f"gpu-{n}", "attributes": {"root": {"strings": roots}}} for n, roots in enumerate(lists)]
    world.publish(node, pair)
    common = [{"requests": ["gpu"], "matchAttribute": f"{world.driver}/root"}]
    world.create(manifests.claim("pair", request("gpu", world.gpu_class(), count=2), constraints=common))
    world.pod("trainer", from_claim("gpu", "pair"))


def test_list_attributes_are_compared_once_their_gate_is_on(
    apart: Cluster, site: World, plain: RunningOperator
) -> None:
    pair_with_a_common_root(site)
    site.pending("trainer", f"{site.driver}/root")

    plain.kill()
    operator = apart.operator("with-lists", feature_gates="DRAListTypeAttributes=true")

    assert site.bound("trainer") == site.named("n1")
    assert devices(site.claim("pair")) == ["gpu-0", "gpu-1"]
    operator.kill()


@pytest.mark.since("1.38", "DRAListTypeAttributes")
@pytest.mark.parametrize("where", ["memory", pytest.param("real", marks=pytest.mark.controlplane)])
def test_a_newer_server_turns_list_attributes_on(apart: Cluster, site: World, monkeypatch, where: str) -> None:
    monkeypatch.setitem(VERSION, "minor", "38")
    plain = apart.operator(f"off-{where}", feature_gates="DRAListTypeAttributes=false")
    pair_with_a_common_root(site)
    site.pending("trainer", f"{site.driver}/root")

    plain.kill()
    operator = apart.operator("by-default")

    assert site.bound("trainer") == site.named("n1")
    operator.kill()


def test_what_needs_a_gate_that_is_off_is_refused_by_its_name(apart: Cluster, site: World) -> None:
    site.gpu_node("n1", 1)
    either = {"name": "gpu", "firstAvailable": [{"name": "one", "deviceClassName": site.gpu_class()}]}
    site.create(manifests.claim("either", either))
    strict = apart.operator("strict", feature_gates="DRAPrioritizedList=false")
    site.pod("trainer", from_claim("gpu", "either"))
    site.pending("trainer", 'claim "either"', "needs feature DRAPrioritizedList, which is off")

    strict.kill()
    operator = apart.operator("lenient", feature_gates="DRAPrioritizedList=true")

    assert site.bound("trainer") == site.named("n1")
    operator.kill()


@pytest.mark.usefixtures("plain")
def test_a_resize_that_waits_is_told_that_nothing_is_preempted(site: World) -> None:
    site.node("n1")
    site.pod("growing")
    site.bound("growing")

    deferred = {"type": "PodResizePending", "status": "True", "reason": "Deferred"}
    path = path_of("v1/pods", "growing", namespace=site.namespace, subresource="status")
    site.api.patch(path, {"status": {"conditions": [deferred]}})

    assert site.told("growing", "ResizePreemptionUnsupported", "recreate the pod")
