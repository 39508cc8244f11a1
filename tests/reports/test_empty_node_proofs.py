"""The stored reason says that even empty nodes would not do, however busy they are, and never says so wrongly."""

from random import Random

import pytest

from dra_cases.stuck_jobs import CLASS, DRA, GPUS, manifest, pod_spec, sound_job
from dra_cases.victim_worlds import VictimWorld
from dra_reports.status.wait_messages import for_people
from dra_reports.waits.phrases import line_of
from dra_scheduling.gangs.empty_nodes import may_fit_when_empty
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import WaitOutlook
from dra_scheduling.wire import read

NUMA = f"{CLASS}/numa"
SAME, DIFFERENT = {"matchAttribute": NUMA}, {"distinctAttribute": NUMA}
NAMESPACED = {"Pod", "ResourceClaim", "PodGroup"}


def way(count, numa=None, **fields):
    selectors = [] if numa is None else [{"cel": {"expression": f'device.attributes["{CLASS}"].numa == {numa}'}}]
    return {"deviceClassName": CLASS, "count": count, "selectors": selectors, **fields}


def claim(*requests, constraints=()):
    """Return a claim with the requests r0, r1 and so on. A list stands for the alternatives a0, a1 and so on."""

    def request(asked):
        if isinstance(asked, dict):
            return {"exactly": asked}
        return {"firstAvailable": [{"name": f"a{at}", **one} for at, one in enumerate(asked)]}

    named = [{"name": f"r{at}", **request(one)} for at, one in enumerate(requests)]
    return {"requests": named, "constraints": list(constraints)}


def pod_with(name, *claims, **metadata):
    names = [f"{name}-{at}" for at in range(len(claims))]
    spec = pod_spec(1, resourceClaims=[{"name": one, "resourceClaimName": one} for one in names])
    pod = manifest("v1", "Pod", name, spec=spec)
    pod["metadata"] |= metadata
    made = (
        manifest(DRA, "ResourceClaim", name, spec={"devices": one}) for name, one in zip(names, claims, strict=True)
    )
    return [pod, *made]


def world_of(objects, *, nodes=2, busy=0, window=False, shareable=False):
    """Return nodes in racks of two, each with two pairs of GPUs. The first `busy` ones are full."""
    stuck = sound_job(nodes, 1, 1, is_gang=False)
    for number, device in (one for each in stuck.slices for one in enumerate(each["spec"]["devices"])):
        device["attributes"]["numa"]["int"] = number // 2
        if shareable and not number:
            device["allowMultipleAllocations"] = True
    for number in range(busy):
        stuck.run(f"n{number}", range(GPUS))
    if window:
        stuck.nodes[-1]["metadata"]["annotations"] = {"dra-scheduler.dev/maintenance-at": "2000-01-01T00:00:00Z"}
    namespace = manifest("v1", "Namespace", "default")
    namespace["metadata"]["labels"] = {"resource.kubernetes.io/admin-access": "true"}
    running = (one for some in stuck.running.values() for one in some)
    every = [namespace, stuck.device_class, *stuck.nodes, *stuck.slices, *running, *objects]
    for one in (one for one in every if one["kind"] in NAMESPACED):
        one["metadata"] |= {"namespace": "default", "uid": one["metadata"]["name"]}
    return VictimWorld(list(map(read, every)))


def told(world):
    """Return by name what is written on the pods that wait."""
    every = [for_people(world.scheduler.cluster, one) for one in world.run(0)]
    return {name: text for one in every if one.conditions for name, text in one.waits.items()}


@pytest.mark.parametrize("busy", [0, 1, 2])
@pytest.mark.parametrize(
    ("claims", "needs", "most"),
    [
        ([claim(way(3), constraints=[SAME])], f"3 matching devices with one {NUMA}", 2),
        ([claim(way(2), way(1), constraints=[SAME])], f"3 matching devices with one {NUMA}", 2),
        ([claim(way(3), constraints=[DIFFERENT])], f"3 matching devices with different {NUMA}", 2),
        ([claim(way(3)), claim(way(2))], "5 matching devices for its requests together", 4),
        ([claim(way(4), way(1, adminAccess=True))], "5 matching devices for its requests together", 4),
        ([claim([way(8), way(6)])], "at least 6 matching devices by any alternative", 4),
    ],
)
def test_claims_that_no_empty_node_serves_are_too_large(claims, needs, most, busy):
    text = told(world_of(pod_with("p", *claims), busy=busy))["p"]

    assert (text.reason.cause, text.reason.outlook) == ("TooLarge", WaitOutlook.NEEDS_OTHER_NODES)
    assert line_of(text.reason) == f"needs {needs}; no node has more than {most}"
    assert f"no node has more than {most}" in text.message


@pytest.mark.parametrize(
    "claims",
    [
        [claim(way(2), constraints=[SAME])],
        [claim(way(2), way(2), constraints=[SAME | {"requests": ["r0"]}])],
        [claim([way(3), way(3)], constraints=[SAME | {"requests": ["r0/a0"]}])],
        [claim(way(4)), claim(way(4, adminAccess=True))],
        [claim([way(8), way(4)])],
        [claim(way(3, derivedAttributes=[{"name": NUMA, "expression": "1"}]), constraints=[SAME])],
    ],
)
def test_claims_that_an_empty_node_serves_may_wait(claims):
    assert told(world_of(pod_with("p", *claims), busy=2))["p"].reason.cause != "TooLarge"


def test_decisions_count_only_plain_requests():
    world = world_of(pod_with("p", claim(way(3), constraints=[SAME])))
    told(world)
    cluster = world.scheduler.cluster

    assert may_fit_when_empty(cluster, cluster.nodes["n0"], cluster.pod(ObjectKey("default", "p")))


def random_claim(random):
    def any_way():
        return way(random.choice((1, 1, 1, 2, 2, 3, 5)), random.choice((None, None, 0, 1)))

    def request():
        kind = random.random()
        return [any_way(), any_way()] if kind < 0.3 else any_way() | {"adminAccess": kind > 0.85}

    requests = [request() for _ in range(random.randint(1, 2))]
    scope = random.choice(([], ["r0"], ["r0/a0"] if isinstance(requests[0], list) else []))
    return claim(
        *requests, constraints=[one | {"requests": scope} for one in (SAME, DIFFERENT) if random.random() < 0.3]
    )


@pytest.mark.slow
def test_no_pod_that_is_said_never_to_fit_starts_on_an_empty_node():
    proven = started = 0
    for seed in range(150):
        random = Random(seed)
        claims, terms = [random_claim(random) for _ in range(random.randint(1, 2))], {"shareable": not seed % 4}
        before = told(world_of(pod_with("p", *claims), nodes=1, busy=1, **terms)).get("p")
        is_proven = before is not None and not before.reason.can_wait
        has_started = "p" not in told(world_of(pod_with("p", *claims), nodes=1, **terms))
        assert not (is_proven and has_started), (seed, before.message)
        proven, started = proven + is_proven, started + has_started
    assert min(proven, started) > 30


def gang(subgroups, **spec):
    """Return a PodGroup with so many pods in each subgroup. Each pod takes a node, and each subgroup one rack."""
    rack = {"requiredTopologyLevel": "rack"}
    parts = [{"name": name, "minMember": size, "topologyConstraint": rack} for name, size in subgroups.items()]
    objects = [manifest("scheduling.run.ai/v2alpha2", "PodGroup", "g", spec={"subGroups": parts, **spec})]
    for name, size in subgroups.items():
        metadata = {"annotations": {"pod-group-name": "g"}, "labels": {"kai.scheduler/subgroup-name": name}}
        objects += (one for at in range(size) for one in pod_with(f"{name}{at}", claim(way(GPUS)), **metadata))
    return objects


TOO_WIDE = "subgroup wide does not fit in one rack, even an empty one: there is room for at most 2 of 3 pods"


@pytest.mark.parametrize("busy", [0, 6])
def test_a_required_subgroup_that_no_rack_holds_keeps_the_whole_gang_out(busy):
    texts = told(world_of(gang({"lead": 1, "wide": 3}), nodes=6, busy=busy))

    assert {(one.reason.cause, one.reason.detail) for one in texts.values()} == {("TooLarge", TOO_WIDE)}


def test_an_optional_subgroup_that_no_rack_holds_keeps_only_itself_out():
    objects = gang({"lead": 1, "wide": 3}, minSubGroup=1)

    assert told(world_of(objects, nodes=6, busy=6))["lead0"].reason.can_wait
    assert {name: one.reason.detail for name, one in told(world_of(objects, nodes=6)).items()} == {
        f"wide{at}": TOO_WIDE for at in range(3)
    }


def plain_gang(size):
    group = manifest("scheduling.run.ai/v2alpha2", "PodGroup", "g", spec={"minMember": size})
    pods = (pod_with(f"p{at}", claim(way(GPUS)), annotations={"pod-group-name": "g"}) for at in range(size))
    return [group, *(one for some in pods for one in some)]


def test_a_gang_that_needs_a_closed_node_waits_for_the_maintenance():
    text = told(world_of(plain_gang(2), window=True))["p0"]

    assert (text.reason.cause, text.reason.can_wait) == ("NodeInMaintenance", True)
    assert "even empty, the others have room for at most 1 of 2 pods" in text.message


def test_a_gang_that_the_open_nodes_would_hold_only_hears_of_the_maintenance():
    text = told(world_of(plain_gang(2), nodes=3, busy=1, window=True))["p0"]

    assert text.reason.cause == "GangDoesNotFit"
    for one in (text.reason.detail, text.message):
        assert "on 1 other node: in maintenance" in one
