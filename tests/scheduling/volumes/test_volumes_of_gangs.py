"""A gang whose members use up attachments, volumes or storage is told so."""

import random
from itertools import combinations, cycle

import pytest

from dra_builders.worlds import manifests
from dra_cases.storage_worlds import using, with_objects, zoned_nodes
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import allocate_job, by_steps
from dra_scheduling.gangs import gang_proofs
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.state.assignments import Assignment, Unschedulable
from dra_scheduling.volumes.topology import breadth, one_of
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow


def decided(limits, pods, minimum, **more):
    claims = {one["persistentVolumeClaim"]["claimName"] for pod in pods for one in pod["volumes"]}
    world = {
        "nodes": zoned_nodes(len(limits)),
        "csiNodes": {f"n{number}": {"limits": {"csi": limit}} for number, limit in enumerate(limits)},
        "storageClasses": {"std": {}},
        "pvcs": {name: {"pv": name} for name in claims},
        "pvs": {name: {"claim": name} for name in claims},
        "groups": {"g": {"min": minimum}},
        "pods": {f"p{number}": {"group": "g"} | pod for number, pod in enumerate(pods)},
    }
    cluster = with_objects(Cluster(), **world | more)
    return allocate_job(cluster, cluster.pending(), by_steps())


def named_by_claims(*claims):
    return {"volumes": [{"name": one, "persistentVolumeClaim": {"claimName": one}} for one in claims]}


@pytest.mark.parametrize("pod", [using, named_by_claims])
def test_a_gang_with_one_volume_too_many_is_told_so_at_once(pod):
    (first, *_), steps = decided([2] * 8, [pod(f"c{number}") for number in range(17)], 17)

    assert isinstance(first, Unschedulable)
    assert "the nodes can attach the volumes of 16 of 17 pods (driver csi)" in first.message
    assert steps < 100


def test_a_member_that_mounts_attached_volumes_opens_their_node_for_the_others():
    sharing = [using("s", "t", *own) for own in ("", "a", "b")]
    elsewhere = [using(own) | {"selector": {"host": "n1"}} for own in "cd"]

    outcomes, _ = decided([4, 1], sharing + elsewhere, 3, attachments={name: {"node": "n0"} for name in "st"})

    assert [one.node for one in outcomes if isinstance(one, Assignment)] == ["n0"] * 3


@pytest.mark.parametrize(
    "group",
    [
        {},
        {"min": 2, "required": "zone"},
        {"subgroups": {"a": {"min": 1, "required": "zone"}, "b": {"min": 1}}},
        {"minGroups": 1, "subgroups": {"a": {"min": 2}, "b": {"min": 2}}},
    ],
    ids=["flat", "in one zone", "both subgroups", "either subgroup"],
)
def test_the_count_changes_no_verdict(monkeypatch, group):
    shape = (
        {
            "groups": {"g": group},
            "topologies": {"default": {"levels": [{"nodeLabel": "topology.kubernetes.io/zone", "alias": "zone"}]}},
        }
        if group
        else {}
    )
    leaves = [f"g/{name}" for name in group.get("subgroups", ())] or ["g"]

    def verdict(seed):
        rng = random.Random(seed)
        limits = [rng.choice([0, 1, 2, 2, 3, 4, None]) for _ in range(rng.randint(1, 2))]
        claims = [rng.sample("abcdefghij", rng.choice([0, 1, 1, 1, 2])) for _ in range(rng.randint(2, 4))]
        pods = [rng.choice([using, named_by_claims])(*one) for one in claims]
        pods = [pod | {"group": leaf} for pod, leaf in zip(pods, cycle(leaves))]
        attached = {name: {"node": "n0"} for one in claims for name in one if rng.random() < 0.3}
        outcomes, _ = decided(limits, pods, rng.randint(2, len(pods)), attachments=attached, **shape)
        is_placed = any(isinstance(one, Assignment) for one in outcomes)
        return is_placed, not is_placed and "can attach" in outcomes[0].message

    counted = [verdict(seed) for seed in range(300)]
    monkeypatch.setattr(gang_proofs, "_attachment_shortage", lambda *_: None)

    assert [is_placed for is_placed, _ in counted] == [verdict(seed)[0] for seed in range(300)]
    assert set(counted) == {(True, False), (False, True), (False, False)}


@pytest.mark.parametrize(
    ("reason", "storage"),
    [
        ("VolumeBindConflict", {"storageClasses": {"std": {"static": True}}, "pvs": {"v0": {}, "v1": {}}}),
        ("InsufficientStorage", {"csiDrivers": {"csi": {"capacity": True}}, "capacities": {"all": {"size": "2Gi"}}}),
    ],
)
def test_the_member_for_which_no_storage_is_left_names_the_reason(reason, storage):
    unbound = {"pvcs": {name: {} for name in "abc"}, "pvs": {}}
    in_one_zone = [using(name) | {"selector": {"zone": "z0"}} for name in "abc"]

    (first, *_), _ = decided([None] * 4, in_one_zone, 3, **unbound | storage)

    assert first.message.endswith(f"with 2 of its pods placed, no node takes pod p2 (limited by {reason})")


REACHES = [
    {"host": "n0"},
    {"rack": "r"},
    {"zone": "z"},
    {"topology.kubernetes.io/region": "e"},
    {"kubernetes.io/os": "x"},
    {},
]


def volumes_on_two_nodes(claims, mode, narrow, wide):
    """Return the volumes of two members on a node each. Only the first node can access the narrow volume."""
    nodes = {"n0": {"host": "n0"} | narrow | wide, "n1": {"host": "n1"} | wide}
    outcomes, _ = decided(
        [],
        [using(one) | {"cpu": 3} for one in claims],
        2,
        nodes={name: {"cpu": 4, "labels": labels} for name, labels in nodes.items()},
        storageClasses={"std": {"static": True}},
        pvcs={one: {"modes": [mode]} for one in claims},
        pvs={"narrow": {"modes": [mode], "at": narrow}, "wide": {"modes": [mode]} | ({"at": wide} if wide else {})},
    )
    return [one.volumes[0].volume_name for one in outcomes if isinstance(one, Assignment)]


@pytest.mark.parametrize("mode", ["ReadWriteMany", "ReadOnlyMany"])
@pytest.mark.parametrize(("narrow", "wide"), list(combinations(REACHES, 2)), ids=str)
def test_a_shared_claim_gets_the_volume_that_the_other_members_can_access(mode, narrow, wide):
    assert volumes_on_two_nodes("ss", mode, narrow, wide) == ["wide", "wide"]


@pytest.mark.parametrize("wide", REACHES[1:], ids=str)
@pytest.mark.parametrize("mode", ["ReadWriteOnce", "ReadWriteMany"])
def test_the_claim_of_one_member_takes_the_local_volume(mode, wide):
    assert volumes_on_two_nodes("ab", mode, REACHES[0], wide) == ["narrow", "wide"]


def test_a_shared_claim_leaves_the_only_volume_of_another_claim():
    many = {"modes": ["ReadWriteMany"]}
    volumes = {"local": many | {"at": {"host": "n0"}}, "wide": {"modes": ["ReadWriteMany", "ReadWriteOnce"]}}
    storage = {"storageClasses": {"std": {"static": True}}, "pvcs": {"s": many, "a": {}}, "pvs": volumes}

    outcomes, _ = decided([None] * 2, [using("s", "a"), using("s")], 2, **storage)

    assert {one.claim_name: one.volume_name for pod in outcomes for one in pod.volumes} == {"s": "local", "a": "wide"}


def beside_a_small_local_volume(cpu, **pods):
    """Return a loop with a gang of two that shares a claim. Each node has a volume smaller than the wide one."""
    many = {"modes": ["ReadWriteMany"]}
    world = {
        "nodes": {name: one | {"cpu": 4} for name, one in zoned_nodes(2).items()},
        "storageClasses": {"std": {"static": True}},
        "pvcs": {"s": many},
        "pvs": {name: many | {"at": {"host": name}} for name in ("n0", "n1")}
        | {"wide": many | {"size": "5Gi"}, "huge": many | {"size": "9Gi"}},
        "groups": {"g": {"min": 2}},
        "pods": {name: using("s") | {"group": "g", "cpu": cpu} for name in "pq"} | pods,
    }
    return VictimWorld(list(map(read, manifests(world))))


def bound_volumes(world):
    world.run()
    return [world.requests[name].spec.volume_bindings[0].volume_name for name in world.placed]


@pytest.mark.parametrize(("cpu", "volumes"), [(2, ["n0"] * 2), (3, ["wide"] * 2), (5, [])])
def test_a_gang_takes_a_larger_volume_only_if_it_cannot_start_with_the_smallest(cpu, volumes):
    world = beside_a_small_local_volume(cpu)

    assert bound_volumes(world) == volumes
    assert not world.cluster.volumes.is_widest_first


def test_a_waiting_gang_takes_the_larger_volume_once_it_has_room():
    world = beside_a_small_local_volume(3, other={"cpu": 3, "runs": "n1"})
    assert bound_volumes(world) == []
    world.ends("other")

    assert bound_volumes(world) == ["wide"] * 2


def test_access_is_wider_by_its_level_and_then_by_its_number_of_domains():
    def of(key, *terms):
        return breadth(tuple(NodeSelectorTerm((one_of(f"example.com/{key}", values),)) for values in terms))

    assert of("hostname", "ab") == of("node", "ab") == of("nodename", "ab") < of("rack", "a") < of("zone", "a")
    assert of("zone", "a") < of("zone", "ab") == of("zone", "a", "b") < of("region", "a") < of("arch", "a")
