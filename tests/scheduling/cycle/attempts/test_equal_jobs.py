"""Waiting jobs have few turns, and none of them waits longer or knows less for it."""

import pytest
from msgspec.structs import replace

from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import Json
from dra_cases.backlogs import Backlog, RandomBacklog
from dra_cases.gpu_clusters import objects
from dra_scheduling.cycle.attempts.equal_jobs import EAGER_TRIES
from dra_scheduling.cycle.pending.scheduling_queue import LONGEST_SILENCE, SAFETY_NET
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod, PodResourceClaim

pytestmark = pytest.mark.slow

NO_RESERVATIONS = SchedulerSettings(reservation_seconds=-1)
DATA = {"pvs": {"data": {"claim": "data", "modes": ["ReadWriteMany"]}}, "pvcs": {"data": {"pv": "data"}}}
KINDS = {
    "a shared volume": (DATA, {"volumes": ["data"]}),
    "lone pods": ({}, {}),
    "groups": ({}, {"group": {}}),
    "a queue": ({"quotas": {"a": 0}}, {"queue": "a"}),
    "a limit": ({"quotas": {"a": {"limit": 8}}, "nodes": {"n": {"gpus": 16, "cpu": 64}}}, {"queue": "a"}),
}
each_kind = pytest.mark.parametrize(("cluster", "job"), KINDS.values(), ids=KINDS)


def full(cluster: Json, job: Json, settings: SchedulerSettings = NO_RESERVATIONS) -> Backlog:
    """The jobs r0 to r7 have all eight GPUs."""
    world = Backlog({"nodes": {"n": {"gpus": 8, "cpu": 64}}, **cluster}, settings)
    for number in range(8):
        world.submit(f"r{number}", gpus=1, **job)
    world.settle()
    return world


def waiting(world: Backlog, *sizes: int, **job: object) -> None:
    """Let the jobs w0, w1 and so on be refused, and count from there."""
    for number, gpus in enumerate(sizes):
        world.submit(f"w{number}", gpus=gpus, **job)
    world.settle()
    world.turns.clear()
    world.started.clear()


def jobs(pods: list[str]) -> list[str]:
    return [one.partition("-")[0] for one in pods]


@each_kind
def test_a_release_gives_an_attempt_only_to_the_job_that_starts(cluster: Json, job: Json) -> None:
    world = full(cluster, job)
    waiting(world, *[4, 2, 1] * 10, **job)

    world.end("r0")
    world.settle()

    assert jobs(world.turns) == jobs(world.started) == ["w2"]


@each_kind
def test_jobs_of_several_sizes_start_in_the_order_of_the_line(cluster: Json, job: Json) -> None:
    world = full(cluster, job)
    waiting(world, 1, 1, 2, 1, 4, 2, 1, 1, **job)

    for number in range(8):
        world.end(f"r{number}")
    world.settle()

    assert jobs(world.turns) == jobs(world.started) == ["w0", "w1", "w2", "w3", "w5", "w6"]


def test_the_next_job_starts_if_the_first_is_deleted_before_its_attempt() -> None:
    world = full({}, {})
    waiting(world, 1, 1, 1, 1)

    world.end("r0")
    world.end("w0")
    world.settle()

    assert world.started == ["w1"]


def test_gangs_have_no_attempt_until_all_their_pods_have_room() -> None:
    world = full({}, {})
    waiting(world, 1, 1, 1, 1, size=3)

    for number in range(3):
        assert world.turns == []
        world.end(f"r{number}")
        world.settle()

    assert (jobs(world.turns), jobs(world.started)) == (["w0"], ["w0"] * 3)


def test_a_gang_that_shares_one_claim_does_not_wait_behind_one_with_a_claim_for_each_pod() -> None:
    world = full({}, {})
    for name in ("apart", "sharing"):
        world.submit(name, size=2, gpus=1)
    # This claim has a controller, so it goes by the pod's name for it, like those of the other gang.
    named = (PodResourceClaim(name="gpu", resource_claim_name="sharing-0-gpu"),)
    world.put(*(replace(one, spec=replace(one.spec, resource_claims=named)) for one in world.pods[-2:]))
    waiting(world, 8)

    world.end("r0")
    world.settle()

    assert world.started == ["sharing-0", "sharing-1"]


def test_a_job_behind_one_that_anti_affinity_keeps_out_by_now_still_starts() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "noisy"}}, "topologyKey": "kubernetes.io/hostname"}
    shy = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    world = full({}, {})
    world.submit("noisy", gpus=1, labels={"app": "noisy"})
    waiting(world, 1, 1, 1)
    world.submit("shy", spec=shy)
    world.settle()

    world.end("r0")
    world.settle()

    assert world.started == ["shy", "w0"]


def test_a_job_behind_one_whose_volume_is_elsewhere_still_starts() -> None:
    zones = {"far": {"claim": "far", "at": {"kubernetes.io/hostname": "other"}}, "near": {"claim": "near"}}
    world = full({"pvs": zones, "pvcs": {name: {"pv": name} for name in zones}}, {})
    for name in zones:
        world.submit(name, gpus=1, volumes=[name])
    waiting(world, 1, 1, 1)

    world.end("r0")
    world.settle()

    assert world.started == ["near"]


def test_equal_jobs_start_once_their_node_can_attach_the_volume() -> None:
    world = full(DATA | {"csiNodes": {"n": {"limits": {"csi": 0}}}}, {})
    waiting(world, 1, 1, 1, 1, volumes=["data"])
    world.end("r0")
    world.end("r1")
    world.settle()
    assert world.started == []

    world.put(*objects({"csiNodes": {"n": {"limits": {"csi": 1}}}}))
    world.settle()

    assert world.started == ["w0", "w1"]


def with_unbound_claims(**storage: Json) -> Backlog:
    """The jobs w0 to w5 lack CPUs, and each has a claim that waits for its first consumer."""
    names = [f"w{number}" for number in range(6)]
    world = full({**storage, "pvcs": {name: {} for name in names}}, {"cpu": 8})
    for name in names:
        world.submit(name, cpu=8, volumes=[name])
    waiting(world)
    return world


def test_a_release_gives_no_attempt_to_the_later_jobs_with_unbound_claims() -> None:
    world = with_unbound_claims(storageClasses={"std": {}})

    world.end("r0")
    world.run()

    assert world.turns == list(world.placed) == ["w0"]


@pytest.mark.parametrize(
    "change",
    [{"pvs": {"kept": {"claim": "w3"}}}, {"pvcs": {"w3": {"class": "other"}}}],
    ids=["a new volume", "its claim is made anew"],
)
def test_a_job_that_has_come_to_lack_only_a_volume_starts_once_it_can_have_one(change: Json) -> None:
    world = with_unbound_claims(storageClasses={"std": {"static": True}, "other": {}}, pvs={"last": {}})
    world.put(*objects({"pvs": {"last": {"claim": "another"}}}))
    world.end("r0")
    world.settle()
    assert world.started == []

    world.put(*objects(change))
    world.run()

    assert list(world.placed) == ["w3"]


def test_a_gang_starts_once_volumes_on_different_nodes_are_set_aside_for_its_members() -> None:
    storage = {"storageClasses": {"std": {"static": True}}, "pvcs": {"a": {}, "b": {}}, "pvs": {"a": {}, "b": {}}}
    nodes = {name: {"gpus": 1} for name in "ab"}
    world = Backlog({"nodes": nodes, "groups": {"g": {"min": 2}}, **storage}, NO_RESERVATIONS)
    world.submit("r", size=2, gpus=1)
    world.settle()
    for made in objects({"pods": {f"g-{name}": {"group": "g", "gpus": 1, "volumes": [name]} for name in "ab"}}):
        # Members are of one class only if they call their volumes the same.
        volumes = [replace(volume, name="data") for volume in made.spec.volumes] if isinstance(made, Pod) else ()
        world.put(replace(made, spec=replace(made.spec, volumes=tuple(volumes))) if volumes else made)
    waiting(world, 2, 2, 2)
    world.put(*objects({"pvs": {name: {"claim": f"not-{name}"} for name in "ab"}}))
    world.end("r")
    world.settle()
    assert world.started == []

    world.put(*objects({"pvs": {f"for-{name}": {"claim": name, "at": {HOSTNAME: name}} for name in "ab"}}))
    world.settle()

    assert world.started == ["g-a", "g-b"]


def test_only_the_first_job_of_a_queue_that_gets_a_quota_searches_in_vain() -> None:
    world = full({"quotas": {"a": 8, "b": 0}}, {"queue": "a"})
    waiting(world, *[1] * 20, queue="b")

    world.put(*objects({"quotas": {"a": 6, "b": 2}}))
    world.settle()

    assert (world.started, len(world.victims)) == (["w0", "w1"], 2)
    assert set(world.turns) == {"w0", "w1", "w2"}


def test_the_safety_net_gives_one_attempt_to_all_equal_jobs_and_only_after_a_change() -> None:
    world = full({}, {})
    waiting(world, *[1] * 20)
    world.settle(3 * SAFETY_NET)
    assert world.turns == []

    world.put(*objects({"priorities": {"unused": 7}}))
    world.settle(3 * SAFETY_NET)

    assert world.turns == ["w0"]


def test_a_job_that_waits_alone_is_not_tried_at_every_release_for_ever() -> None:
    world = full({}, {})
    waiting(world, 4)

    for number in range(2 * EAGER_TRIES):
        world.end(f"r{number}")
        world.submit(f"r{number + 8}", gpus=1)
        world.settle()

    assert world.turns.count("w0") == EAGER_TRIES - 1


def test_all_messages_follow_a_release_that_helps_nobody_within_the_longest_silence() -> None:
    world = full({}, {})
    waiting(world, *[2, 3, 4, 5, 6, 7, 8] * 2)
    world.end("r0")

    world.settle(LONGEST_SILENCE)

    assert [name for name, said in world.says.items() if "at most 1 free" not in said] == []
    assert len(world.turns) <= 14


def test_a_gang_is_told_the_refusal_of_an_equal_one_with_its_own_names() -> None:
    world = full({}, {})
    waiting(world, 1, 1, 1, size=3)
    world.end("r0")
    world.settle(SAFETY_NET)
    awake = world.wide_awake()

    awake.run()

    assert jobs(world.turns) == ["w0"]
    assert "default/w2 does not fit: there is room for 1 of 3 pods like w2-0" in world.says["w2-1"]
    assert world.says == awake.says


def test_all_messages_follow_a_new_node_at_once() -> None:
    world = full({}, {})
    waiting(world, *[2] * 10)

    world.put(*objects({"nodes": {"small": {"gpus": 1}}}))
    world.settle()

    assert {said[:9] for said in world.says.values()} == {"0/2 nodes"}
    assert world.turns == ["w0"]


def reserved() -> Backlog:
    """A job that needs the whole node has reserved it, and jobs without a run time wait behind it."""
    world = full({}, {"spec": {"activeDeadlineSeconds": 3600}}, SchedulerSettings())
    world.submit("large", gpus=8)
    waiting(world, 1, 1, 1, group={})
    world.settle(900)
    return world


def test_all_jobs_that_a_reservation_keeps_from_free_room_say_so() -> None:
    world = reserved()

    world.end("r0")
    world.settle()

    assert world.started == []
    assert all("reserved for Pod default/large" in world.says[f"w{number}-0"] for number in range(3))


def test_a_job_that_is_given_a_short_run_time_passes_the_equal_ones_before_it() -> None:
    world = reserved()
    world.end("r0")
    world.settle()

    group = world.find(PodGroup, "w2")
    world.put(replace(group, metadata=replace(group.metadata, annotations={RUN_TIME_ANNOTATION: "5m"})))
    world.settle()

    assert world.started == ["w2-0"]


def test_a_release_costs_no_attempt_of_hundreds_of_unlike_jobs() -> None:
    world = full({}, {})
    for number in range(256):
        world.submit(f"odd{number}", gpus=2, spec={"activeDeadlineSeconds": 1000 + number})
    waiting(world, 1)

    world.end("r0")
    world.settle()

    assert world.turns == world.started == ["w0"]


def live(seed: int, steps: int) -> None:
    """Compare a random life after each change with a scheduler made from its state, and one that tries every pod."""
    has_queues = seed % 2 == 0
    world = RandomBacklog(seed, has_queues=has_queues, has_groups=seed % 4 != 3)
    world.settle()
    for step in range(steps):
        world.change(step)
        heir, awake = world.heir(world.scheduler.state), world.wide_awake()
        heir.run()
        world.run()
        assert (heir.requests, heir.says) == (world.requests, world.says)
        if not has_queues:
            # Between queues, a job that is refused has a say in the order.
            awake.run()
            assert (list(awake.requests), awake.victims) == (list(world.requests), world.victims)
        world.settle(world.pause())
        awake = world.wide_awake()
        awake.run()
        assert (awake.requests, awake.victims) == (world.requests, world.victims)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(4))
def test_an_attempt_for_every_job_would_start_and_evict_no_more(seed: int) -> None:
    live(seed, steps=15)
