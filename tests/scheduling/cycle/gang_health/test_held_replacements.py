"""The places of a running gang are held for its replacements, and for no longer than that helps."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.owners.job_labels import SERVES_LABEL
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

SETTINGS = SchedulerSettings(staleness_seconds=-1)
NAMES = ("m0", "m1", "m2", "m3")
TEMPLATE = merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}})


def owned_by(name, kind="StatefulSet"):
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": f"uid-{name}", "controller": True}
    return {"metadata": {"ownerReferences": [owner]}}


class Gang(VictimWorld):
    """The gang g has all four GPUs of node n, and a rival waits for one."""

    def __init__(self, by="template", restart="never", world=None, rival=None, member=None, settings=SETTINGS):
        self.member = {"gpus": 1, "by": by, "group": "g", "priority": 50, **owned_by("first"), **(member or {})}
        self._restart = restart
        pods = {name: {**self.member, "runs": "n"} for name in NAMES}
        pods["rival"] = {"gpus": 1, "by": by, "priority": 50, **(rival or {})}
        node = {"has": {"nvidia.com/gpu": 4}} if by == "plugin" else {"gpus": 4}
        start = {"nodes": {"n": node}, "groups": {"g": {"min": 4}}, "pods": pods, **(world or {})}
        super().__init__([*objects_of(start), read(TEMPLATE)], settings)
        self.run()

    def step(self, seconds=0):
        """Decide, replace the scheduler as the case says, and let time pass."""
        self.run()
        if self._restart == "replayed":
            self.resume()
        elif self._restart == "stored":
            self.start_anew(self.hold_sets())
        self.run()
        self.run(seconds)

    def start_anew(self, hold_sets):
        self.restart([*hold_sets, *self.objects])

    def edit(self, name, *, deleting=None, **status):
        pod = self.find(Pod, name)
        end = pod.metadata.deletion_timestamp if deleting is None else time_of(self.now + deleting)
        self.put(Pod(replace(pod.metadata, deletion_timestamp=end), pod.spec, replace(pod.status, **status)))

    def drop_claims(self, name):
        for claim in self.api.of(ResourceClaim):
            if claim.key.name.startswith(f"{name}-"):
                self.remove(claim)

    def ends(self, name, phase="Failed"):
        self.edit(name, phase=phase)
        self.drop_claims(name)

    def adds(self, *names, **said):
        self.put(*objects({"pods": {name: {**self.member, **owned_by("second"), **said} for name in names}}))


@pytest.fixture(params=["never", "stored", "replayed"])
def restart(request):
    return request.param


@pytest.mark.parametrize("by", ["template", "name", "plugin"])
@pytest.mark.parametrize("restart", ["never", "stored", "replayed", "crashed"])
def test_the_replacement_of_a_failed_member_gets_its_place(by, restart):
    gang = Gang(by, restart)
    gang.ends("m0")
    if restart == "crashed":
        gang.start_anew([])
    gang.step(50)
    assert gang.placed == {}
    assert "room on node n is held for the replacement of pod default/m0 until " in gang.says["rival"]
    gang.adds("new")
    gang.step()
    assert (gang.placed, len(gang.scheduler.cluster.holds)) == ({"new": "n"}, 0)


def test_the_claim_may_show_the_end_of_a_member_first(restart):
    gang = Gang(restart=restart)
    gang.drop_claims("m0")
    gang.step(5)
    gang.edit("m0", phase="Failed")
    gang.step(5)
    assert gang.placed == {}


def test_without_a_replacement_the_rival_starts_in_time(restart):
    gang = Gang(restart=restart)
    gang.ends("m0")
    gang.step(59)
    assert gang.placed == {}
    gang.run(1)
    assert gang.placed == {"rival": "n"}


@pytest.mark.parametrize("by", ["template", "plugin"])
@pytest.mark.parametrize("priority", [10, 50])
def test_a_gang_that_is_made_anew_keeps_all_places_while_its_last_pod_ends(by, priority, restart):
    gang = Gang(by, restart, rival={"priority": priority})
    for name in NAMES:
        gang.edit(name, deleting=300)
    for name in NAMES:
        gang.step(70)
        gang.ends(name)
        gang.drop(Pod, name)
    for name in NAMES:
        gang.step(5)
        assert gang.requests == {}
        gang.adds(f"new-{name}")
    gang.step()
    assert sorted(gang.placed) == [f"new-{name}" for name in NAMES]


def scaled(kind, name, replicas, owner=None):
    metadata = {"name": name, "namespace": "default", "uid": f"uid-{name}"}
    above = owned_by(owner, "Deployment") if owner else {}
    return read(
        merged({"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": {"replicas": replicas}}, above)
    )


@pytest.mark.parametrize("kind", ["StatefulSet", "ReplicaSet", "Deployment"])
@pytest.mark.parametrize("is_owner_seen_first", [True, False])
@pytest.mark.parametrize(("replicas", "held"), [(4, 2), (3, 1), (2, 0), (0, 0)])
def test_places_are_held_only_for_the_replicas_that_the_owner_wants(kind, is_owner_seen_first, replicas, held, restart):
    gang = Gang(restart=restart, member=owned_by("first", "ReplicaSet" if kind == "Deployment" else kind))
    top = "top" if kind == "Deployment" else "first"
    if kind == "Deployment":
        # In a rolling update, the old ReplicaSet goes to 0 whatever the Deployment wants.
        gang.put(scaled("ReplicaSet", "first", 0, owner=top))
    gang.put(scaled(kind, top, replicas if is_owner_seen_first else 4))
    gang.ends("m0")
    gang.ends("m1")
    gang.step(1)
    gang.put(scaled(kind, top, replicas))
    gang.step(1)
    assert (len(gang.scheduler.cluster.holds), gang.placed) == (held, {} if held == 2 else {"rival": "n"})


def deletable(kind, above=None):
    """Return an owner of all four members, and the terms of those."""
    version = "batch/v1" if kind == "Job" else "apps/v1"
    meta = {"name": "first", "namespace": "default", "uid": "uid-first"}
    meta |= owned_by("top", above)["metadata"] if above else {}
    spec = {"parallelism": 4, "completions": 4} if kind == "Job" else {"replicas": 4}
    member = owned_by("first", kind)
    member["metadata"]["ownerReferences"][0]["apiVersion"] = version
    return read({"apiVersion": version, "kind": kind, "metadata": meta, "spec": spec}), member


@pytest.mark.parametrize(
    ("kind", "above", "is_free"),
    [
        ("Job", None, True),
        ("Job", "CronJob", True),
        ("StatefulSet", None, True),
        ("ReplicaSet", "Deployment", True),
        ("Job", "Restarter", False),
    ],
)
def test_a_deleted_gang_keeps_no_places_unless_its_owner_may_be_made_anew(kind, above, is_free, restart):
    owner, member = deletable(kind, above)
    owners = [scaled("Deployment", "top", 4), owner] if above == "Deployment" else [owner]
    gang = Gang(restart=restart, member=member)
    gang.put(*owners)
    gang.ends("m0")
    gang.step(5)
    assert (len(gang.scheduler.cluster.holds), gang.placed) == (1, {})
    for one in owners:
        gang.remove(one)
    for name in NAMES[1:]:
        gang.edit(name, deleting=30)
    gang.step(2)
    assert (len(gang.scheduler.cluster.holds), gang.placed) == ((0, {"rival": "n"}) if is_free else (4, {}))


def test_the_room_of_a_terminating_member_is_not_taken_twice():
    gang = Gang("plugin", world={"nodes": {"n": {"has": {"nvidia.com/gpu": 5}}}}, rival={"gpus": 9})
    gang.edit("m0", deleting=30)
    gang.put(*objects({"pods": {"other": {"gpus": 1, "by": "plugin"}}}))
    gang.run()
    assert gang.placed == {"other": "n"}


def test_the_limit_of_the_queue_is_held_too(restart):
    gang = Gang(restart=restart, world={"nodes": {"n": {"gpus": 8}}, "quotas": {"default-queue": {"limit": 4}}})
    gang.ends("m0")
    gang.step(10)
    assert gang.placed == {}
    assert "held for the replacement of pod default/m0" in gang.says["rival"]
    gang.adds("new")
    gang.step()
    assert gang.placed == {"new": "n"}


def completes(gang):
    gang.ends("m0", "Succeeded")


def completes_and_its_claim_is_first(gang):
    gang.drop_claims("m0")
    gang.run()
    gang.edit("m0", phase="Succeeded")


def is_scaled_down(gang):
    gang.ends("m0")
    gang.run()
    gang.put(*objects({"groups": {"g": {"min": 3}}}))


def loses_its_group(gang):
    gang.ends("m0")
    gang.run()
    gang.drop(PodGroup, "g")


@pytest.mark.parametrize("happens", [completes, completes_and_its_claim_is_first, is_scaled_down, loses_its_group])
def test_a_place_that_no_replacement_needs_is_free_at_once(happens, restart):
    gang = Gang(restart=restart)
    happens(gang)
    gang.step(2)
    assert gang.placed == {"rival": "n"}


@pytest.mark.parametrize(
    "said",
    [
        {"member": {"metadata": {}}},
        {"world": {"groups": {"g": {"min": 3}}}},
        {"settings": replace(SETTINGS, replacement_seconds=0)},
    ],
    ids=["nobody replaces it", "it was surplus", "holds are off"],
)
def test_some_members_leave_no_hold(said):
    gang = Gang(**said)
    gang.ends("m0")
    gang.run(2)
    assert gang.placed == {"rival": "n"}


@pytest.mark.parametrize("is_gone", [True, False], ids=["gone", "cordoned"])
def test_a_hold_ends_with_its_node(is_gone):
    gang = Gang()
    gang.ends("m0")
    gang.run()
    node = gang.find(Node, "n")
    assert len(gang.scheduler.cluster.holds) == 1
    if is_gone:
        gang.drop(Node, "n")
    else:
        gang.put(replace(node, spec=replace(node.spec, unschedulable=True)))
    assert len(gang.scheduler.cluster.holds) == 0


RIGHTS = {
    "priority": ({}, {"priority": 60}),
    "quota": ({"quotas": {"default-queue": 0, "owed": 4}}, {"queue": "owed"}),
}


@pytest.mark.parametrize("right", RIGHTS)
@pytest.mark.parametrize("by", ["template", "plugin"])
@pytest.mark.parametrize("lost", [1, 4])
def test_a_job_that_may_evict_the_gang_takes_its_holds_with_it(right, by, lost, restart):
    world, terms = RIGHTS[right]
    gang = Gang(by, restart, world=world, rival={"gpus": 9})
    for name in NAMES[:lost]:
        gang.ends(name)
    gang.step(2)
    gang.put(*objects({"pods": {"urgent": {"gpus": 1, "by": by, "priority": 50, **terms}}}))
    gang.run()
    assert sorted(gang.victims) == list(NAMES[lost:])
    for name in NAMES[lost:]:
        gang.edit(name, deleting=5)
        gang.ends(name)
    gang.run(2)
    assert (gang.placed, len(gang.scheduler.cluster.holds)) == ({"urgent": "n"}, 0)


def test_the_holds_of_a_gang_within_its_quota_are_not_reclaimed():
    gang = Gang(world={"quotas": {"default-queue": 4, "owed": 4}}, rival={"queue": "owed"})
    for name in NAMES:
        gang.ends(name)
    gang.run(30)
    assert gang.requests == {}


def test_a_stale_gang_leaves_no_holds():
    gang = Gang(settings=SchedulerSettings(staleness_seconds=10, replacement_seconds=3_000), rival={"gpus": 4})
    gang.run(2)
    gang.ends("m0")
    stale = [pod for _ in range(130) for one in gang.run(10) for each in one.stale for pod in each.pods]
    assert {pod.metadata.name for pod in stale} == set(NAMES[1:])
    for name in NAMES[1:]:
        gang.edit(name, deleting=5)
        gang.ends(name)
    gang.run(2)
    assert gang.placed == {"rival": "n"}


def test_one_subgroup_does_not_get_the_place_of_another():
    groups = {"g": {"subgroups": {"a": {"min": 4}, "b": {"min": 0}}}}
    gang = Gang(world={"groups": groups}, member={"group": "g/a"})
    gang.ends("m0")
    gang.adds("extra", group="g/b")
    gang.run(5)
    gang.adds("new")
    gang.run()
    assert gang.placed == {"new": "n"}


def test_a_moved_gang_gets_its_new_places_although_its_controller_is_made_anew(restart):
    world = {"nodes": {"n": {"gpus": 5}, "a": {"gpus": 2}, "b": {"gpus": 2}}, "quotas": {"default-queue": 99}}
    gang = Gang(restart=restart, world=world, rival={"gpus": 5}, member={"labels": {SERVES_LABEL: "false"}})
    assert sorted(gang.victims) == list(NAMES)
    gang.finish_evictions()
    gang.put(*objects({"pods": {"late": {"gpus": 1, "priority": 50}}}))
    gang.step(10)
    gang.adds(*(f"new-{name}" for name in NAMES))
    gang.step()
    assert sorted(gang.placed) == [*(f"new-{name}" for name in NAMES), "rival"]
