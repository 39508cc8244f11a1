"""NodeClaims in Karpenter's NodePools: what they say, and which pools get none."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json, merged
from dra_builders.worlds import NODE_CLASS, SOON, manifests, standard_classes
from dra_cases.turns import Play, told
from dra_operating.planning import World
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.nodeclaim_tracker import ARRIVAL_SECONDS
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims import ChangeType, NodeClaimSituation, NodeSlices
from dra_scheduling.nodeclaims.karpenter_nodeclaims import delegated_step
from dra_scheduling.nodeclaims.launch_failures import FIRST_PAUSE
from dra_scheduling.wire import read

HASH = {"karpenter.sh/nodepool-hash": "123", "karpenter.sh/nodepool-hash-version": "v3"}
CLASS = {"group": "karpenter.k8s.aws", "kind": "EC2NodeClass", "name": "gpus"}
POOL: Json = {
    "metadata": {"annotations": HASH, "generation": 2},
    "spec": {"template": {"spec": {"nodeClassRef": CLASS}}},
    "status": {"conditions": [{"type": "Ready", "status": "True", "observedGeneration": 2}]},
}
GPU: Json = {"devices": {"a": 1}}
POD: Json = {"wants": ["r"]}
EFA = "vpc.amazonaws.com/efa"


def play_of(pool: Json, **world: Json) -> Play:
    play = Play()
    play.cluster = Cluster(node_class_groups=frozenset((NODE_CLASS["group"],)), delegates=True)
    for raw in standard_classes():
        play.cluster.apply(read(raw))
    play.add({"pools": {"k": merged(POOL, pool)}, "types": {"t": GPU}, "pods": {"p": POD}, **world})
    return play


def one_of(pool: Json, **world: Json) -> NodeClaim:
    (claim,) = play_of(pool, **world).turn().planned.created
    return claim


def needs(claim: NodeClaim) -> dict[str, tuple[str, ...]]:
    return {one.key: (one.operator, *one.values) for one in claim.spec.requirements}


def test_it_is_written_as_karpenter_writes_its_own() -> None:
    claim = one_of({"labels": {"team": "red"}, "startup": ["cni:NoSchedule"]})

    meta = claim.metadata
    assert meta.labels == {"team": "red", "karpenter.sh/nodepool": "k", "karpenter.k8s.aws/ec2nodeclass": "gpus"}
    assert meta.annotations.items() >= {**HASH, "dra-scheduler.dev/delegated": "true"}.items()
    assert [(one.kind, one.uid) for one in meta.owner_references] == [("NodePool", "k")]
    assert not meta.finalizers
    assert claim.spec.node_class_ref.kind == "EC2NodeClass"
    assert told(claim)["startup"] == ["cni:NoSchedule", "dra-scheduler.dev/drivers-not-ready:NoSchedule"]


def test_the_gate_of_the_pool_is_not_doubled() -> None:
    gate = ["dra-scheduler.dev/drivers-not-ready:NoSchedule"]

    assert told(one_of({"startup": gate}))["startup"] == gate


def test_it_has_the_hash_and_the_uid_that_the_pool_has_now() -> None:
    play = play_of({})
    play.turn()
    for number, meta in enumerate(({"annotations": {"karpenter.sh/nodepool-hash": "456"}}, {"uid": "anew"})):
        play.add({"pools": {"k": merged(POOL, {"metadata": meta})}, "pods": {f"q{number}": POD}})
        (claim,) = play.turn().planned.created
        said = claim.metadata.annotations["karpenter.sh/nodepool-hash"], claim.metadata.owner_references[0].uid
        assert said == (("456", "k"), ("123", "anew"))[number]


@pytest.mark.parametrize(
    ("key", "required", "label"),
    [
        ("team", ["red", "blue"], "blue"),
        ("team", {"operator": "Exists"}, "0"),
        ("tier", {"operator": "Gt", "values": ["3"]}, "4"),
        ("team", ["!red"], None),
        ("disk", ["hdd", "ssd"], "ssd"),
        ("karpenter.k8s.aws/instance-category", ["g", "p"], None),
        ("topology.k8s.aws/zone-id", ["a", "b"], None),
    ],
)
def test_it_has_the_required_labels_that_no_provider_sets(key: str, required: object, label: str | None) -> None:
    claim = one_of({"needs": {key: required}}, types={"t": {**GPU, "needs": {"disk": "ssd"}}})

    assert claim.metadata.labels.get(key) == label
    assert key in needs(claim)
    assert label is None or needs(claim)[key] == ("In", label)


def test_a_label_is_true_of_every_type_that_it_allows() -> None:
    types = {"t": {**GPU, "needs": {"disk": "ssd"}}, "u": {**GPU, "price": 2, "needs": {"disk": "hdd"}}}

    assert told(one_of({"needs": {"disk": ["hdd", "ssd"]}}, types=types))["types"] == ["t"]


def test_it_allows_only_the_offerings_that_were_planned_with() -> None:
    said = needs(one_of({"needs": {"zone": ["!z1"]}}, types={"t": {**GPU, "zones": ["z1", "z2", "z3"]}}))

    assert said["topology.kubernetes.io/zone"] == ("In", "z2", "z3")
    assert said["karpenter.sh/capacity-type"] == ("In", "on-demand")


def test_it_has_no_requirement_that_the_crd_refuses() -> None:
    pool = {"needs": {"karpenter.k8s.aws/instance-generation": {"operator": "Gte", "values": ["0"]}}}
    said = needs(one_of(pool, pods={"p": {**POD, "needs": {"karpenter.sh/other": ["!x"], "host": ["!n"]}}}))

    assert said["karpenter.k8s.aws/instance-generation"] == ("Gte", "0")
    assert not said.keys() & {"karpenter.sh/other", "kubernetes.io/hostname"}


def test_it_requests_only_what_every_provider_knows_and_leaves_the_rest_to_the_gate() -> None:
    claim = one_of(
        {},
        classes={"gpu": {"extendedResourceName": "example.com/gpu"}},
        types={"t": {**GPU, "has": {"example.com/nic": 1}}},
        pods={"p": {"asks": {"example.com/gpu": 1, "example.com/nic": 1}}},
    )

    assert claim.spec.resources.requests.keys() == {"cpu", "pods"}
    assert claim.metadata.annotations["dra-scheduler.dev/requested-resources"] == "example.com/nic"
    assert told(claim)["drivers"] == ["a"]


def test_it_requests_the_interfaces_that_aws_attaches_only_then() -> None:
    claim = one_of({}, types={"t": {**GPU, "has": {EFA: 4}}}, pods={"p": {**POD, "asks": {EFA: 2}}})

    assert str(claim.spec.resources.requests[EFA]) == "2"
    assert claim.metadata.annotations["dra-scheduler.dev/requested-resources"] == EFA


@pytest.mark.parametrize(("first", "second", "made"), [({}, {EFA: 1}, 1), ({EFA: 1}, {EFA: 1}, 0), ({}, {}, 0)])
def test_no_pod_counts_on_interfaces_that_the_nodeclaim_did_not_request(first: Json, second: Json, made: int) -> None:
    play = play_of({}, types={"t": {"devices": {"a": 2}, "has": {EFA: 4}}}, pods={"p": {**POD, "asks": first}})
    play.turn()

    play.add({"pods": {"q": {**POD, "asks": second}}})
    turn = play.turn()

    assert (len(turn.makes), turn.refuses) == (made, {})


@pytest.mark.parametrize("key", ["accelerator", "agentpool", "kubernetes.azure.com/accelerator"])
def test_a_label_that_azure_refuses_as_a_requirement_is_kept_by_types_and_label(key: str) -> None:
    types = {"t": {"devices": {"a": 2}, "price": 2, "needs": {key: "nvidia"}}, "u": {**GPU, "needs": {key: "amd"}}}
    pod = {**POD, "selector": {key: "nvidia"}}
    play = play_of({}, types=types, pods={"p": pod})

    (claim,) = play.turn().planned.created
    play.add({"pods": {"q": pod}})
    turn = play.turn()

    assert (key in needs(claim), claim.metadata.labels[key], told(claim)["types"]) == (False, "nvidia", ["t"])
    assert (turn.makes, turn.refuses) == ([], {})


def test_azure_gets_the_requirements_that_it_launches_by_and_no_other_of_its_own() -> None:
    pod = {**POD, "needs": {"agentpool": ["!system"], "kubernetes.azure.com/mode": ["user"]}}
    said = needs(one_of({}, types={"t": {**GPU, "needs": {"kubernetes.azure.com/mode": "user"}}}, pods={"p": pod}))

    assert ("agentpool" in said, said["kubernetes.azure.com/mode"]) == (False, ("In", "user"))


def test_every_type_has_all_the_drivers_that_it_names() -> None:
    types = {"t": GPU, "u": {"devices": {"b": 1}, "price": 2}, "v": {**GPU, "price": 3}}
    said = told(one_of({}, types=types, pods={"p": {"wants": [{"name": "r", "class": "any"}]}}))

    assert (said["types"], said["drivers"]) == (["t", "v"], ["a"])


def test_those_of_a_gang_name_it() -> None:
    made = (
        play_of({}, groups={"g": {"min": 2}}, pods={"p": {"group": "g", "cpu": 6, "count": 2}}).turn().planned.created
    )

    assert [one.metadata.annotations["dra-scheduler.dev/gangs"] for one in made] == ["PodGroup default/g"] * 2


def test_a_pod_that_is_left_to_karpenter_does_not_speak_for_a_gang_of_its_like() -> None:
    pods = {"lone": {"cpu": 6, "priority": 1}, "p": {"group": "g", "cpu": 6, "count": 2}}
    turn = play_of({}, groups={"g": {"min": 2}}, pods=pods).turn()

    assert [one["pods"] for one in turn.makes] == [["p-00"], ["p-01"]]


@pytest.mark.parametrize(
    ("pool", "why"),
    [
        ({"replicas": 2}, "fixed number"),
        ({"deleting": True}, "being deleted"),
        ({"status": {"conditions": []}}, "Karpenter has not marked it Ready"),
        ({"status": {"conditions": [{"type": "Ready", "status": "False"}]}}, "has not marked it Ready"),
        ({"metadata": {"generation": 3}}, "has not marked it Ready"),
    ],
)
def test_a_pool_that_karpenter_would_leave_out_gets_none(pool: Json, why: str) -> None:
    play = play_of(pool)

    assert why in play.turn().refuses["p"]
    play.add({"pools": {"k": POOL}})
    assert len(play.turn().makes) == 1


@pytest.mark.parametrize(
    ("theirs", "is_room"),
    [
        ({"is": {"type": "unknown"}, "has": {"cpu": 8}}, True),
        ({"is": {"type": "unknown"}, "has": {"cpu": 9}}, False),
        ({"is": {"type": "t"}, "has": {"cpu": 9}}, False),
        ({"types": ["unknown"], "spec": {"resources": {"requests": {"cpu": "9"}}}}, False),
        ({"types": ["t", "unknown"], "spec": {"resources": {"requests": {"cpu": "9"}}}}, False),
    ],
)
def test_nodeclaims_of_karpenter_count_towards_the_limits(theirs: Json, *, is_room: bool) -> None:
    theirs = {**theirs, "pool": "k", "taints": ["theirs:NoSchedule"]}
    turn = play_of({"limits": {"cpu": 16}}, nodeclaims={"theirs": theirs}).turn()

    assert len(turn.makes) == is_room
    assert is_room or "limits are reached" in turn.refuses["p"]


@pytest.mark.parametrize(("pools", "made"), [({}, []), ({"own": {}}, ["own"])])
def test_no_node_of_ours_is_replaced_by_one_of_karpenter(pools: Json, made: list[str]) -> None:
    running = {"p": {"group": "g", "runs": "n"}, "q": {"group": "g", "runs": "n"}}
    play = play_of({"weight": 9}, nodes={"n": {}}, groups={"g": {"min": 2}}, pods=running)
    play.add({"pools": pools})

    assert [told(one)["pool"] for one in simulate_without(play.cluster, ["n"]).created] == made


def refuse(world: World, claim: NodeClaim, types: dict[str, InstanceType]) -> None:
    """Karpenter deletes the NodeClaim for lack of capacity, and the role `nodeclaims` backs its types off."""
    now = time_of(world.now)
    claim = replace(claim, metadata=replace(claim.metadata, creation_timestamp=now, deletion_timestamp=now))
    at = NodeClaimSituation(claim=claim, nodes=(), slices=NodeSlices(), now=now)
    world.put(claim)
    while isinstance(step := delegated_step(at, [types[name] for name in told(claim)["types"]]), ChangeType):
        row = {"failures": step.failures, "retry_after": step.retry_after, "failed_offerings": step.offerings}
        status = replace(types[step.name].status, **{f"launch_{key}": value for key, value in row.items()})
        types[step.name] = replace(types[step.name], status=status)
        world.put(types[step.name])
    world.remove(claim)


RESERVED, SPOT, ON_DEMAND = {"kind": "reserved", "price": 0}, {"kind": "spot", "price": 1}, {"price": 3}


@pytest.mark.parametrize(
    ("offers", "tried"),
    [
        ({"t": [RESERVED, SPOT, ON_DEMAND]}, ["reserved", "spot", "on-demand"]),
        ({"t": [SPOT, {**SPOT, "zone": "z2"}, ON_DEMAND]}, ["spot", "on-demand"]),
        ({"t": [SPOT], "u": [ON_DEMAND]}, ["spot", "on-demand"]),
        ({"t": [{**SPOT, "available": False}, ON_DEMAND]}, ["on-demand"]),
    ],
)
def test_each_capacity_type_gets_its_turn_though_aws_tries_one_for_a_nodeclaim(offers: Json, tried: list[str]) -> None:
    world = World(delegates=True)
    said = {"pools": {"k": POOL}, "types": {name: {**GPU, "offers": one} for name, one in offers.items()}}
    objects = [*map(read, (*standard_classes(), *manifests({**said, "pods": {"p": POD}})))]
    types = {one.name: one for one in objects if isinstance(one, InstanceType)}
    world.put(*objects)
    found, end = [], world.now + FIRST_PAUSE

    while world.now < end:
        for order in world.decide().node_claims:
            claim = world.settle(order)
            allowed = needs(claim)["karpenter.sh/capacity-type"]
            found.append(next(one for one in ("reserved", "spot", "on-demand") if one in allowed))
            refuse(world, claim, types)
        world.now += 5

    assert found == tried


def test_the_next_plan_waits_for_the_back_off_of_a_launch_that_karpenter_has_ended() -> None:
    world = World(delegates=True)
    objects = manifests({"pools": {"k": POOL}, "types": {"t": GPU}, "pods": {"p": POD}})
    world.put(*map(read, (*standard_classes(), *objects)))
    (order,) = world.rest().node_claims
    claim, ended = world.settle(order), world.now

    world.put(replace(claim, metadata=replace(claim.metadata, deletion_timestamp=SOON)))
    world.remove(claim)

    while not world.decide().node_claims:
        assert world.now < ended + 60
        world.now += 0.5
    assert world.now >= ended + ARRIVAL_SECONDS


@pytest.mark.parametrize(
    ("key", "selects", "made"),
    [("tier", False, 0), ("tier", True, 1), ("karpenter.k8s.aws/instance-gpu-name", True, 0)],
)
def test_a_later_pod_joins_unless_it_selects_a_label_that_nobody_will_set(key, selects, made):
    play = play_of({}, types={"t": {"devices": {"a": 2}, "needs": {key: "x"}}})
    play.turn()
    play.add({"pods": {"q": {**POD, "selector": {key: "x"} if selects else {}}}})
    turn = play.turn()

    assert (len(turn.makes), turn.refuses) == (made, {})


def test_no_pod_waits_for_a_node_that_was_given_up_and_stays_for_its_jobs() -> None:
    world = World(delegates=True)
    objects = manifests({"pools": {"k": POOL}, "types": {"t": GPU}, "pods": {"p": POD}})
    world.put(*map(read, (*standard_classes(), *objects)))
    (order,) = world.rest().node_claims
    claim = world.settle(order)
    (node,) = map(read, manifests({"nodes": {"n": {"machine": "m", "labels": {"pool": "k", "type": "t"}}}}))
    world.put(replace(claim, status=replace(claim.status, provider_id="m", node_name="n")), node)
    assert not world.rest().node_claims
    given_up = world.now

    world.put(replace(node, metadata=replace(node.metadata, annotations={"dra-scheduler.dev/given-up": "true"})))

    while not (orders := world.decide().node_claims):
        assert world.now < given_up + 2 * ARRIVAL_SECONDS
        world.now += 1
    assert [one.claim.name != claim.name for one in orders] == [True]
