"""Claims that members have in common, and queues that cannot afford all members."""

import pytest

from dra_builders.gpu_worlds import members, racks
from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.gpu_clusters import cluster_of
from dra_cases.recount import assert_charges
from dra_loop.decide_pods import decide_pods
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.bindrequests import GroupClaims
from dra_scheduling.state.assignments import Assignment

FABRIC = {"slices": [{"devices": ["d0", "d1"]}]}
CHARGED = "gpu.nvidia.com"


def results(cluster: Cluster) -> list[object]:
    outcomes = decide_pods(cluster).outcomes
    return [one.group_claims if isinstance(one, Assignment) else one.reasons[0].reason for one in outcomes]


def with_group_claim(pods: int, entry: str) -> Cluster:
    (claim,) = manifests({"claims": {"g-link": ["r"]}})
    claim["metadata"]["ownerReferences"] = [{"kind": "PodGroup", "name": "g", "uid": "uid-g", "controller": True}]
    users = {"count": pods, "cpu": 0, "in": "g", "made": {entry: {"resourceClaimName": "g-link"}}}
    link = {"name": "link", "resourceClaimTemplateName": "t"}
    spec = {"schedulingPolicy": {"gang": {"minCount": pods}}, "resourceClaims": [link]}
    metadata = {"name": "g", "namespace": "default", "uid": "uid-g"}
    group = {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": metadata, "spec": spec}
    return cluster_of(racks("0 0 0 0 0"), FABRIC, {"objects": {"claim": claim, "g": group}, "pods": {"p": users}})


@pytest.mark.parametrize("pods", [1, 3, 257])
def test_a_claim_of_the_group_is_allocated_once_for_any_number_of_pods(pods: int) -> None:
    cluster = with_group_claim(pods, "link")

    assert results(cluster) == [GroupClaims("g", "uid-g", ("g-link",))] * pods
    assert cluster.ledger.taken_count == 1


def test_an_entry_of_another_name_does_not_get_the_claim_of_the_group() -> None:
    assert results(with_group_claim(2, "other")) == ["ClaimOfAnotherPod"] * 2


@pytest.mark.parametrize(
    ("users", "pods", "reason"),
    [(255, 1, None), (254, 2, None), (254, 3, "ClaimConsumersFull"), (256, 1, "ClaimConsumersFull")],
)
def test_a_gang_waits_whole_for_a_claim_with_too_many_consumers(users: int, pods: int, reason: str | None) -> None:
    """X13 of KAI's tables."""
    claims = {"c": {"has": ["p/d0"], "users": [f"u{number}" for number in range(users)]}}
    gang = {"groups": {"g": {"min": pods}}, "pods": {"p": members({"count": pods, "claims": ["c"]})}}

    assert results(cluster_of(racks("0 0"), FABRIC, {"claims": claims}, gang)) == [reason] * pods


def limited_to_three(minimum: int, request: Json, nodes: str = "2 " * 30) -> Cluster:
    spec = {"resources": {"gpu": {"limit": 3}}}
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "q"}, "spec": spec}
    pods = {"p": members({"count": 4, "wants": [{"name": "r", "class": CHARGED, **request}]})}
    gang = {"groups": {"g": {"min": minimum, "queue": "q"}}, "pods": pods}
    return cluster_of(racks(nodes), {"classes": {CHARGED: {}}, "objects": {"q": queue}}, gang)


TWO_OR_ONE = {"first": [{"name": "two", "class": CHARGED, "count": 2}, {"name": "one", "class": CHARGED}]}


@pytest.mark.parametrize(
    ("minimum", "wish", "placed"),
    [(3, {}, 3), (4, {}, 0), (3, TWO_OR_ONE, 3), (4, TWO_OR_ONE, 0), (2, {"count": "all"}, 0)],
)
def test_a_limit_holds_for_the_gang_as_a_whole(minimum: int, wish: Json, placed: int) -> None:
    cluster = limited_to_three(minimum, wish)

    assert results(cluster) == [None] * placed + ["OverLimit"] * (4 - placed)
    assert_charges(cluster)


@pytest.mark.parametrize("nodes", ["0", "2"])
@pytest.mark.parametrize(("minimum", "reason"), [(3, "GangDoesNotFit"), (4, "OverLimit")])
def test_a_lack_of_room_does_not_hide_a_limit_below_the_minimum(nodes: str, minimum: int, reason: str) -> None:
    assert results(limited_to_three(minimum, {}, nodes)) == [reason] * 4


def test_no_other_nodes_are_tried_for_a_gang_that_is_over_its_limit_anywhere() -> None:
    cluster = limited_to_three(4, {})

    assert decide_pods(cluster).search_steps < 400
