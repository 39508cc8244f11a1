"""Bound pods of two schedulers with one device or too little room: what is reported, and who gives way."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import PodStatus
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.waits import WaitKind

BOUND = {"type": "PodScheduled", "status": "True", "lastTransitionTime": time_of(NOW)}
START_DEADLINE = NOW + WaitKind.KUBELET.seconds
"""The only timer that is left for a bound pod which has not started."""
FRESH = {"runs": "n", "status": {"phase": "Pending", "startTime": "", "conditions": [BOUND]}}
OURS, THEIRS = FRESH | {"moves": True}, FRESH | {"spec": {"schedulerName": "other"}}
RUNNING = {"status": {"phase": "Running"}}
GPU, PLUGIN = {"gpus": 1}, {"asks": {"x.io/gpu": 1}}
NODE = {"gpus": 2, "cpu": 8, "memory": "8Gi", "has": {"x.io/gpu": 1}}
PARTS = [{"name": f"d{number}", "draws": {"s": {"m": size}}} for number, size in enumerate((3, 2, 1))]
SLICES = [
    {"pool": "s", "driver": "b", "node": "n", "devices": [{"name": "d", "shared": True, "has": {"m": 4}}]},
    {"pool": "c", "driver": "b", "node": "n", "count": 2, "counters": [["s", {"m": 4}]]},
    {"pool": "c", "driver": "b", "node": "n", "count": 2, "devices": PARTS},
]


def has(device, **more):
    return {"wants": {"has": [{"device": device, **more} if more else device]}}


def share(amount):
    return has("b/s/d", takes={"m": amount})


def pod(name, *words):
    said = {}
    for one in words:
        said = merged(said, one)
    return objects({"pods": {name: merged({"wants": {"users": [name]}}, said) if "wants" in said else said}})


class World(RestartedWorld):
    def __init__(self, restart="never", mode=EvictionMode.ON, **more):
        self.reports = []
        settings = SchedulerSettings(eviction=EvictionSettings(mode=mode))
        super().__init__({"nodes": {"n": NODE}, "slices": SLICES, **more}, settings, restart)

    def run(self, seconds=0.0):
        found = super().run(seconds)
        self.reports += [one.message_for(one.collision.ours) for each in found for one in each.collisions]
        return found

    def binds(self, ours, theirs):
        self.put(*pod("ours", OURS, ours), *pod("theirs", THEIRS, theirs))
        return self


@pytest.mark.parametrize(("restart", "order"), [*((one, 1) for one in RESTARTS), ("never", -1)])
@pytest.mark.parametrize(
    ("ours", "theirs", "what"),
    [
        (GPU, GPU, "both have device a/n/g0"),
        (GPU | {"by": "name"}, GPU | {"by": "name"}, "both have device a/n/g0"),
        (share(1), has("b/s/d"), "both have device b/s/d"),
        (share(3), share(2), "b/s/d is overbooked"),
        (has("b/c/d0"), has("b/c/d1"), "m of counter set s"),
        (PLUGIN, PLUGIN, "x.io/gpu of node n is overbooked"),
        ({"cpu": 5}, {"cpu": 4}, "cpu of node n is overbooked"),
        ({"memory": "5Gi"}, {"memory": "4Gi"}, "memory of node n is overbooked"),
    ],
)
def test_a_collision_is_reported_once_and_our_pod_gives_way(ours, theirs, what, restart, order):
    world = World(restart)
    world.put(*[*pod("ours", OURS, ours), *pod("theirs", THEIRS, theirs)][::order])

    assert world.step(1) == ["ours"]
    world.terminates("ours")
    assert world.step(100) == []
    (report,) = world.reports
    assert what in report
    assert report.startswith("This pod collides with pod default/theirs of other: ")
    assert (world.scheduler.backlog.colliding, world.scheduler.next_time()) == (0, START_DEADLINE)


RESIZING = {"status": {"phase": "Running", "conditions": [BOUND, {"type": "PodResizePending", "status": "True"}]}}
OLD = {"status": {"phase": "Running", "conditions": [BOUND | {"lastTransitionTime": time_of(NOW - 3600)}]}}
HARMLESS = {
    "another device": (GPU, GPU | {"holds": ["g1"]}),
    "shares that fit": (share(3), share(1)),
    "partitions that fit": (has("b/c/d0"), has("b/c/d2")),
    "a full node": ({"cpu": 4}, {"cpu": 4}),
    "admin access": (GPU, has("n/g0", admin=True)),
    "terminating": (GPU | PLUGIN, GPU | PLUGIN | {"deleting": True}),
    "finished": (GPU | PLUGIN, GPU | PLUGIN | {"status": {"phase": "Succeeded"}}),
    "not bound": (GPU, has("n/g0") | {"runs": ""}),
    "reserved for an earlier pod": (GPU, merged(has("n/g0"), {"wants": {"users": ["earlier"]}})),
    "allocated for another node": (GPU, merged(has("n/g0"), {"wants": {"at": {"zone": "far"}}})),
    "admitted by kubelet": (PLUGIN | RUNNING, PLUGIN | RUNNING),
    "a resize that waits": ({"cpu": 5}, {"cpu": 4} | RESIZING),
    "bound an hour apart": (PLUGIN, PLUGIN | OLD),
    "too large by itself": ({"cpu": 1}, {"cpu": 9}),
}


@pytest.mark.parametrize("restart", ["never", "stored"])
@pytest.mark.parametrize("case", HARMLESS)
def test_no_collision_is(case, restart):
    world = World(restart).binds(*HARMLESS[case])

    assert (world.step(100), world.reports) == ([], [])


def test_two_users_of_one_claim_do_not_collide():
    claims = {"c": {"has": ["n/g0", {"device": "b/s/d", "takes": {"m": 3}}], "users": ["ours", "theirs"]}}
    world = World(claims=claims).binds({"claims": ["c"]}, {"claims": ["c"]})

    assert (world.step(100), world.reports) == ([], [])


def test_the_end_of_a_pod_may_be_seen_after_the_binding_of_the_next():
    world = World().binds(GPU | PLUGIN, GPU | PLUGIN)
    world.step(0.5)
    world.ends("theirs")

    assert (world.step(100), world.reports) == ([], [])


def test_a_claim_that_still_shows_an_undone_bind_is_no_collision():
    world = World()
    world.put(*pod("theirs", THEIRS, GPU), *pod("ours", GPU, {"moves": True}))
    world.run()
    assert world.placed == {"ours": "n"}
    world.put(*pod("ours", OURS, GPU))

    assert (world.step(100), world.reports) == ([], [])


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("order", [1, -1])
def test_a_node_that_loses_a_device_has_no_collision(restart, order):
    world = World(restart, nodes={"n": NODE | {"has": {"x.io/gpu": 2}}})
    shrunk = objects({"nodes": {"n": NODE | {"status": {"capacity": {"x.io/gpu": "2"}}}}})
    world.put(*[*shrunk, *pod("ours", OURS, PLUGIN), *pod("theirs", THEIRS, PLUGIN)][::order])

    assert (world.step(100), world.reports) == ([], [])


def test_a_pod_that_has_just_grown_is_no_collision():
    world = World()
    world.put(*pod("theirs", THEIRS, RUNNING), *pod("theirs", THEIRS, RUNNING, {"cpu": 8}), *pod("ours", OURS))

    assert (world.step(100), world.reports) == ([], [])


@pytest.mark.parametrize("name", ["ours", "theirs"])
def test_a_collision_that_kubelet_ends_at_once_is_reported(name):
    world = World().binds(PLUGIN, PLUGIN)
    world.put(replace(world.pod(name), status=PodStatus(phase="Failed", message="Pod was rejected: no GPU")))

    assert world.step(100) == []
    assert [one.rpartition("; ")[2] for one in world.reports] == ["kubelet rejected one of them"]


@pytest.mark.parametrize(
    ("ours", "mode", "why"),
    [
        (GPU | RUNNING, "on", "it has started"),
        (GPU | {"status": {"initContainerStatuses": [{"state": {"running": {}}}]}}, "on", "it has started"),
        (PLUGIN | {"status": {"startTime": time_of(NOW)}}, "on", "kubelet has admitted it"),
        (GPU | {"moves": False}, "on", "no controller would replace it"),
        ({"wants": {"has": ["n/g0"], "users": ["ours", "next"]}}, "on", "its claim is shared"),
        (GPU, "off", "eviction is off"),
        (GPU, "report", "evictions are only reported"),
    ],
)
def test_our_pod_stays_and_is_counted_until_the_other_ends(ours, mode, why):
    world = World(mode=EvictionMode(mode)).binds(ours, GPU | PLUGIN)

    assert world.step(100) == []
    timer = None if why in {"it has started", "kubelet has admitted it"} else START_DEADLINE
    assert (world.scheduler.backlog.colliding, world.scheduler.next_time()) == (1, timer)
    world.ends("theirs")
    assert (world.step(1), world.scheduler.backlog.colliding) == ([], 0)
    assert [f"stays: {why}" in one for one in world.reports] == [True]


def test_only_as_many_pods_give_way_as_are_too_many_and_those_that_can():
    world = World(nodes={"n": {"cpu": 4, "has": {GPU_NAME: 4}}})
    asks = {"asks": {GPU_NAME: 1}}
    for name, said in {"a": RUNNING, "b": {"moves": False}, "c": {}, "d": {}}.items():
        world.put(*pod(name, OURS, asks, said))
    world.put(*pod("theirs", THEIRS, asks))

    assert [world.step(1), world.step(3)] == [["c"], ["c"]]
    assert len(world.reports) == 1


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("limit", [0, 1, 2])
def test_a_job_loses_no_more_pods_than_it_has_retries(limit, restart):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j"}
    meta, spec = {"name": "j", "namespace": "default", "uid": "j"}, {"parallelism": 2, "backoffLimit": limit}
    world = World(restart, objects={"job": {**owner, "metadata": meta, "spec": spec}})
    for name in ("g0", "g1"):
        world.put(
            *pod(name, FRESH, has(f"n/{name}"), {"metadata": {"ownerReferences": [owner | {"controller": True}]}})
        )
    world.put(*pod("theirs", THEIRS, {"gpus": 2}))

    evicted = world.step(1)
    assert len(evicted) == limit
    world.terminates(*evicted)
    assert world.step(20) == []


@pytest.mark.parametrize("asks", [GPU | {"by": "name"}, PLUGIN | {"gpus": 0}])
def test_a_member_gives_way_alone_and_its_place_is_not_held(asks):
    world = World(nodes=dict.fromkeys(("m", "n"), NODE | GPU), groups={"g": {"min": 2}})
    world.put(
        *pod("first", MEMBER, asks, {"runs": "m"}), *pod("ours", MEMBER, FRESH, asks), *pod("theirs", THEIRS, asks)
    )

    assert world.step(1) == ["ours"]
    world.terminates("ours")
    assert world.step(5) == []
    assert list(world.cluster.holds) == []
