"""What devices take of their node is told in the pod's status, before the pod is bound."""

from contextlib import nullcontext
from types import SimpleNamespace

import msgspec
import pytest

from dra_binder.plan import Bound
from dra_binding.world import NODE, World, bind_request, special
from dra_builders.values import claim, pod, request
from dra_kube.errors import ApiError
from dra_operator.api.binder_ports import KubePods
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import (
    NodeAllocatableMappedResources,
    NodeAllocatableOverheadResources,
    NodeAllocatableResourceClaimStatus,
    Pod,
    PodExtendedResourceClaimStatus,
)
from kube_cel.quantity import Quantity

CORES = NodeAllocatableMappedResources("cpu", Quantity.parse("8"))


def taking(world: World, value: BindRequest, claim_name: str) -> BindRequest:
    taken = NodeAllocatableResourceClaimStatus(resource_claim_name=claim_name, mapping=(CORES,))
    spec = msgspec.structs.replace(value.spec, node_allocatable_resource_claim_statuses=(taken,))
    return world.server.put(msgspec.structs.replace(value, spec=spec))


async def test_kubelet_is_told_before_the_pod_is_bound() -> None:
    world = World()
    world.server.put(claim("shared", request()))
    value = taking(world, world.add_shared("a"), "shared")

    assert await world.run(value) == Bound(NODE)
    assert world.verbs()[-3:] == ["patch pods/status", "create pods/binding", "patch bindrequests/status"]
    (told,) = world.pod("a").status.node_allocatable_resource_claim_statuses
    assert told == value.spec.node_allocatable_resource_claim_statuses[0]


async def test_the_special_claim_gets_the_name_that_it_is_made_with() -> None:
    world = World()

    await world.run(taking(world, world.add_extended(), ""))

    (told,) = world.pod().status.node_allocatable_resource_claim_statuses
    assert told.resource_claim_name == world.special_claims()[0].metadata.name


async def test_what_a_former_decision_told_is_taken_back() -> None:
    world = World()
    stale = NodeAllocatableResourceClaimStatus(resource_claim_name="former", mapping=(CORES,))
    plain = pod("a")
    status = msgspec.structs.replace(plain.status, node_allocatable_resource_claim_statuses=(stale,))
    owner = world.server.put(msgspec.structs.replace(plain, status=status))

    await world.run(world.server.put(bind_request(owner, extended=special("gpu-1"))))

    assert world.pod("a").status.node_allocatable_resource_claim_statuses == ()


async def test_a_pod_for_a_device_plugin_names_the_special_claim_of_a_former_decision_no_more() -> None:
    world, plain = World(), pod("a")
    stale = PodExtendedResourceClaimStatus(resource_claim_name="former")
    status = msgspec.structs.replace(plain.status, extended_resource_claim_status=stale)
    owner = world.server.put(msgspec.structs.replace(plain, status=status))

    assert await world.run(world.server.put(bind_request(owner))) == Bound(NODE)
    assert world.pod("a").status.extended_resource_claim_status is None


@pytest.mark.parametrize("knows_it", [True, False])
async def test_kubernetes_1_38_gets_the_total_and_the_part_of_each_container(*, knows_it: bool) -> None:
    field, stored = "extraNodeAllocatableResources", {}

    async def keep_one_field(_method, _path, body, **_):
        stored[field] = body["status"][field]
        return {"status": stored if knows_it else {}}

    overhead = NodeAllocatableOverheadResources("memory", Quantity.of("1Gi"), Quantity.of("2Gi"))
    cpus = (NodeAllocatableMappedResources("cpu", Quantity.of("3")),)
    taken = (
        NodeAllocatableResourceClaimStatus("both", ("x", "y"), cpus, (overhead,)),
        NodeAllocatableResourceClaimStatus("own", ("y",), cpus),
        NodeAllocatableResourceClaimStatus("nothing", ("z",)),
    )

    with nullcontext() if knows_it else pytest.raises(ApiError, match="gate DRANodeAllocatableResources"):
        await KubePods(SimpleNamespace(request=keep_one_field)).patch_taken_of_node(Pod(ObjectMeta(name="a")), taken)

    total = {"cpu": "6", "memory": "5Gi"}
    assert stored[field] == [
        {"containerName": "", "requests": total, "limits": total},
        {"containerName": "x", "requests": {"memory": "2Gi"}, "limits": {"cpu": "3", "memory": "3Gi"}},
        {"containerName": "y", "requests": {"memory": "2Gi"}, "limits": {"cpu": "6", "memory": "3Gi"}},
    ]
