"""What cannot be taken back waits until everything has been seen that may speak against it."""

import pytest

from dra_apiserver.client import MemoryApi
from dra_builders.values import node
from dra_kube.api import Json
from dra_operator.api_resources import INSTANCE_TYPES, NODES, SLICES
from dra_operator.roles.nodeclaims.reconciler import is_cache_current, is_irreversible
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import Freshness
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import Failure
from dra_scheduling.model.crds.nodeclaims import NodeClaim, NodeClaimSpec, NodeClaimStatus, NodeClassRef
from dra_scheduling.nodeclaims import ChangeStatus, ChangeType, Delete, Release, Step, Wait

PROVIDER = "test://n"
SPEC: Json = {"driver": "d", "pool": {"name": "n", "generation": 1, "resourceSliceCount": 1}, "nodeName": "n"}


def claim(*conditions: Condition, provider: str = PROVIDER, node_name: str = "n", deleted: str = "") -> NodeClaim:
    reference = NodeClassRef("dra-scheduler.dev", "InstanceType", "default")
    return NodeClaim(
        metadata=ObjectMeta(name="c", uid="u", deletion_timestamp=deleted),
        spec=NodeClaimSpec(node_class_ref=reference, requirements=()),
        status=NodeClaimStatus(provider_id=provider, node_name=node_name, conditions=conditions),
    )


def says(kind: str, status: str) -> ChangeStatus:
    return ChangeStatus(status=NodeClaimStatus(conditions=(Condition(type=kind, status=status),)))


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        (Delete(), True),
        (Release(), True),
        (ChangeType(name="t", failure=Failure.DEVICES, failures=1, retry_after="2026-01-01T00:00:00Z"), True),
        (ChangeType(name="t", failure=Failure.DEVICES, failures=0, retry_after=""), False),
        (says("Initialized", "False"), True),
        (says("Registered", "False"), True),
        (says("DevicesAsPromised", "False"), True),
        (says("Drained", "True"), True),
        (says("Drained", "Unknown"), False),
        (says("Initialized", "True"), False),
        (Wait(), False),
    ],
)
def test_lasting_is_what_gives_a_node_up_or_takes_it_away(step: Step, *, expected: bool) -> None:
    assert is_irreversible(claim(), step) is expected


def test_what_a_claim_says_already_is_no_step() -> None:
    assert not is_irreversible(claim(Condition(type="Initialized", status="False")), says("Initialized", "False"))


TYPE = f"{INSTANCE_TYPES.path}/t", {"offerings": [], "capacity": {}}
POD = "/api/v1/namespaces/default/pods/p", {"nodeName": "n", "containers": []}
NODE = f"{NODES.path}/n", {"providerID": PROVIDER}
SLICE = f"{SLICES.path}/s", SPEC


@pytest.mark.parametrize(
    ("path", "unseen", "value", "is_seen"),
    [
        (*TYPE, claim(), False),
        (*SLICE, claim(), False),
        (*POD, claim(), False),
        (*POD, claim(deleted="2026-01-01T00:00:00Z"), False),
        (*TYPE, claim(deleted="2026-01-01T00:00:00Z"), True),
        (*NODE, claim(node_name=""), False),
        (*NODE, claim(node_name="", deleted="2026-01-01T00:00:00Z"), False),
        (*NODE, claim(node_name="", provider="test://other"), True),
        (*NODE, claim(node_name="", provider=""), True),
    ],
)
async def test_all_is_to_be_seen_that_belongs_to_the_claim(
    path: str, unseen: Json, value: NodeClaim, *, is_seen: bool
) -> None:
    server = MemoryApi()
    server.put(path, {"spec": unseen})
    freshness = Freshness(server, Cache())
    nodes = (node("n"),) if value.status.node_name else ()

    assert await is_cache_current(freshness, value, nodes) is is_seen


async def test_a_node_that_the_server_has_is_not_gone_before_that_is_seen() -> None:
    server = MemoryApi()
    server.put(f"{NODES.path}/n", {"metadata": {"name": "n"}, "spec": {"providerID": PROVIDER}})

    assert not await is_cache_current(Freshness(server, Cache()), claim(), ())
