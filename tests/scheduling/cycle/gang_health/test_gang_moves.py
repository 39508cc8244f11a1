"""A gang that cannot be repaired where it runs moves at once, and only onto places that are held for it."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import racks
from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, OWNER, RESTARTS, RestartedWorld
from dra_loop.ports import Raising
from dra_scheduling.cycle.gang_health import repair
from dra_scheduling.cycle.gang_health.move_places import Relocation
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.crds.bindrequests import FAILED
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.pods import Node
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

RACK = {"topologyConstraint": {"topology": "default", "requiredTopologyLevel": "rack"}}
TEMPLATE = merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}})
NO_BRAKE = SchedulerSettings(eviction=EvictionSettings(brake=False))


class Broken(RestartedWorld):
    """m0 runs on n0 and m1 on n1, which is cordoned. Both must be in one rack."""

    def __init__(self, restart="never", fleet="1:a 1:a 1:b 1:b", settings=DEFAULT_SETTINGS, member=None, **more):
        self.member = {**MEMBER, "by": "template", **(member or {})}
        pods = {f"m{number}": {**self.member, "runs": f"n{number}"} for number in range(2)}
        world = merged({**racks(fleet), "groups": {"g": {"min": 2, "spec": RACK}}, "pods": pods}, more)
        super().__init__(world, settings, restart)
        self.put(read(TEMPLATE))
        self.step(5)
        self.cordon("n1")

    def cordon(self, name):
        node = self.find(Node, name)
        self.put(replace(node, spec=replace(node.spec, unschedulable=True)))

    def loses_member(self, **said):
        self.ends("m1")
        self.adds("new1", **{**self.member, **said})

    @property
    def held(self):
        return sorted(one.node for one in self.scheduler.cluster.holds.of_kind(MOVE))


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("exists", [True, False], ids=["replaced", "still terminating"])
def test_the_gang_moves_at_once_and_a_rival_does_not_get_its_new_places(restart, exists):
    gang = Broken(restart)
    gang.loses_member() if exists else gang.terminates("m1")
    # A scheduler that starts before the eviction shows decides it again.
    assert set(gang.step(2)) == {"m0"}
    assert set(gang.reasons) == {
        "GangMoved: PodGroup default/g has lost a member that cannot be replaced where it runs, and moves to n2, n3"
    }
    gang.put(*objects({"pods": {"rival": {"gpus": 1, "priority": 50}}}))
    gang.terminates("m0")
    assert (gang.step(29), gang.held, gang.placed) == ([], ["n2", "n3"], {})
    if not exists:
        gang.loses_member()
    gang.ends("m0")
    gang.step(20)
    gang.adds("new0", **gang.member)
    assert gang.step(2) == []
    assert gang.placed.pop("rival") == "n0"
    assert ({gang.placed["new0"], gang.placed["new1"]}, gang.held) == ({"n2", "n3"}, [])
    gang.assert_consistent()


def test_a_rival_that_comes_with_the_replacement_has_its_turn_after_the_move():
    gang = Broken()
    gang.loses_member()
    gang.put(*objects({"pods": {"rival": {"gpus": 1, "priority": 50}}}))
    assert (gang.step(2), gang.held, gang.placed) == (["m0"], ["n2", "n3"], {})


@pytest.mark.parametrize(("minimum", "evicted", "held"), [(2, ["m0"], 2), (3, [], 0)])
def test_a_gang_does_not_grow_by_a_move(minimum, evicted, held):
    gang = Broken(fleet="1:a 1:a 1:b 1:b 1:b")
    gang.put(*objects({"groups": {"g": {"min": minimum, "spec": RACK}}}))
    gang.adds("more", **gang.member)
    gang.step(2)
    gang.loses_member()
    assert (gang.step(2), len(gang.held)) == (evicted, held)


@pytest.mark.parametrize("by", ["plugin", "name"])
def test_a_gang_with_extended_resources_moves_too_and_needs_no_brake(by):
    nodes = racks("1:a 1:a 1:b 1:b", served_by="plugin" if by == "plugin" else "dra")["nodes"]
    gang = Broken(fleet="", settings=NO_BRAKE, member={"by": by}, nodes=nodes)
    gang.loses_member()
    assert (gang.step(2), gang.step(5), gang.held) == (["m0"], [], ["n2", "n3"])


@pytest.mark.parametrize(
    "case",
    [
        {"fleet": "1:a 1:a 1:b 1:b 1:a"},
        {"fleet": "1:a 1:a 1:b 1:b 1:a", "pods": {"low": {"gpus": 1, "runs": "n4", "priority": 10}}},
        {
            "fleet": "1:a 1:a 1:b 1:b 1:a",
            "pods": {"low": {"gpus": 1, "runs": "n4", "priority": 10}},
            "groups": {"g": {"spec": {"preemptionDelay": "1000h"}}},
        },
        {"fleet": "1:a 1:a 1:b 1:c"},
        {"settings": SchedulerSettings(staleness_seconds=-1)},
        {"settings": SchedulerSettings(replacement_seconds=0)},
        {"settings": SchedulerSettings(eviction=EvictionSettings(mode=EvictionMode.REPORT))},
        {"groups": {"g": {"spec": {"stalenessGracePeriod": "-1s"}}}},
        {"member": {"metadata": {"ownerReferences": [{**OWNER, "apiVersion": "x/v1", "kind": "Unknown"}]}}},
        {"member": {"budget": "b"}, "budgets": {"b": 0}},
    ],
    ids=[
        "a spare",
        "a victim",
        "a victim after a delay",
        "no rack",
        "never stale",
        "no repairs",
        "report only",
        "its own never",
        "may not come back",
        "a budget",
    ],
)
def test_no_member_is_evicted_early(case):
    gang = Broken(**case)
    gang.loses_member()
    assert (gang.step(55), gang.held) == ([], [])


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_room_that_is_released_later_goes_to_the_move_before_new_work(restart):
    gang = Broken(restart, pods={"peer": {"gpus": 1, "runs": "n3", "priority": 50}})
    gang.loses_member()
    assert gang.step(15) == []
    gang.ends("peer")
    gang.put(*objects({"pods": {"rival": {"gpus": 1, "priority": 50}}}))
    assert (gang.step(), gang.held, gang.placed) == (["m0"], ["n2", "n3"], {})


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_places_are_given_up_together_if_the_eviction_does_not_happen(restart):
    gang = Broken(restart)
    gang.loses_member()
    assert set(gang.step(2)) == {"m0"}
    gang.put(*objects({"pods": {"rival": {"gpus": 1, "priority": 50, "count": 2}}}))
    gang.run(1)
    assert gang.placed == {}
    gang.run(18)
    assert sorted(gang.placed.values()) == ["n2", "n3"]


def test_only_the_subgroup_with_the_loss_moves():
    parts = [{"name": "left", "minMember": 2, **RACK}, {"name": "right", "minMember": 1}]
    group = {
        "g": {"spec": {"minMember": None, "topologyConstraint": {"requiredTopologyLevel": ""}, "subGroups": parts}}
    }
    other = {"other": {**MEMBER, "group": "g/right", "runs": "n4"}}
    gang = Broken(fleet="1:a 1:a 1:b 1:b 1:c", member={"group": "g/left"}, groups=group, pods=other)
    gang.loses_member()
    assert gang.step(2) == ["m0"]
    gang.terminates("m0")
    assert gang.step(80) == []
    gang.ends("m0")
    gang.adds("new0", **gang.member)
    assert (gang.step(2), sorted(gang.placed.values())) == ([], ["n2", "n3"])


def test_a_defect_in_the_search_for_a_move_does_not_delay_the_search_for_victims(monkeypatch):
    gang = Broken(pods={"peer": {"gpus": 1, "runs": "n3", "priority": 50}})
    gang.terminates("m1")
    gang.step(3)
    due, defects = gang.scheduler.state.spares.due, []
    monkeypatch.setattr(Raising, "failed", lambda _, phase, error, pods: defects.append(error))
    monkeypatch.setattr(repair, "find_move", lambda *_: 1 / 0)
    gang.ends("peer")
    assert gang.step() == []
    assert len(defects) == 1
    assert gang.scheduler.state.spares.due == due != ()


def two_parts(restart="never", fleet="1:a 1:a 1:b 1:b 1:b 1:c 1:c", member=None, **more):
    """Return a gang whose subgroup left is m0 and m1, and whose subgroup right runs on n2 and n3."""
    parts = [{"name": name, "minMember": 2, **RACK} for name in ("left", "right")]
    spec = {"minMember": None, "topologyConstraint": {"requiredTopologyLevel": ""}, "subGroups": parts}
    right = {**MEMBER, "by": "template", "group": "g/right", **(member or {})}
    pods = {"r0": right | {"runs": "n2"}, "r1": right | {"runs": "n3"}, **more.pop("pods", {})}
    left = {"group": "g/left", **(member or {})}
    return Broken(restart, fleet, member=left, groups={"g": {"spec": spec}}, pods=pods, **more), right


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("exist", [True, False], ids=["replaced", "still terminating"])
def test_a_subgroup_with_a_spare_stays_when_another_has_to_move(restart, exist):
    gang, right = two_parts(restart)
    gang.cordon("n2")

    def are_replaced():
        gang.loses_member()
        gang.ends("r0")
        gang.adds("new-r0", **right)

    are_replaced() if exist else gang.terminates("m1", "r0")
    assert (set(gang.step(2)), gang.held) == ({"m0"}, ["n4", "n5", "n6"])
    gang.terminates("m0")
    assert gang.step(25) == []
    if not exist:
        are_replaced()
    gang.ends("m0")
    gang.adds("new0", **gang.member)
    assert gang.step(2) == []
    assert (gang.placed["new-r0"], {gang.placed["new0"], gang.placed["new1"]}, gang.held) == ("n4", {"n5", "n6"}, [])
    gang.assert_consistent()


def test_a_relocation_unpacks_into_pods_and_places():
    assert tuple(Relocation(["pod"], ["place"])) == (["pod"], ["place"])


LOW = {"gpus": 1, "runs": "n4", "priority": 10}


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("exist", [True, False], ids=["replaced", "still terminating"])
@pytest.mark.parametrize("free", [2, 4], ids=["room for one", "room for both"])
@pytest.mark.parametrize("freed", [1, 3], ids=["a small victim", "a victim with room for both"])
def test_a_subgroup_with_a_victim_stays_when_another_has_to_move(restart, exist, free, freed):
    gang, right = two_parts(restart, f"1:a 1:a 1:b 1:b {freed}:b {free}:c", pods={"low": LOW | {"gpus": freed}})
    gang.cordon("n2")

    def are_replaced():
        gang.loses_member()
        gang.ends("r0")
        gang.adds("new-r0", **right)

    are_replaced() if exist else gang.terminates("m1", "r0")
    assert (set(gang.step(2)), gang.held) == ({"m0", "low"}, ["n4", "n5", "n5"])
    assert gang.reasons[0] == ("Preempt for new-r0" if exist else "Preempt for r0")
    assert gang.reasons[1].endswith("and moves to n5")
    gang.terminates("m0", "low")
    assert gang.step(25) == []
    if not exist:
        are_replaced()
    gang.ends("m0")
    gang.adds("new0", **gang.member)
    assert (gang.step(2), gang.placed) == ([], {})
    gang.ends("low")
    # Replacements that wait for the victim anyway may take what it leaves over.
    left = "n5" if freed == 1 else "n4"
    assert (gang.step(2), gang.placed, gang.held) == ([], {"new-r0": "n4", "new0": left, "new1": left}, [])
    gang.assert_consistent()


@pytest.mark.parametrize(
    "case",
    [
        {"pods": {"low": LOW | {"priority": 50}}},
        {"pods": {"low": LOW, "peer": LOW | {"runs": "n5", "priority": 50}}},
        {"pods": {"low": LOW, "other": LOW | {"runs": "n5"}}},
        {"pods": {"low": LOW | {"budget": "b"}}, "member": {"budget": "b"}, "budgets": {"b": 1}},
        {"pods": {"low": LOW | {"gpus": 3}}, "fleet": "1:a 1:a 1:b 1:b 3:b 1:c"},
    ],
    ids=["no right", "no room to move", "no free room to move", "a budget for only one", "only the victim's room"],
)
def test_nobody_is_evicted_for_one_subgroup_unless_the_other_is_repaired_too(case):
    gang, right = two_parts(**case)
    gang.cordon("n2")
    gang.loses_member()
    gang.ends("r0")
    gang.adds("new-r0", **right)
    assert (gang.step(25), gang.victims, gang.held) == ([], [], [])
    gang.assert_consistent()


@pytest.mark.parametrize(
    ("limit", "failed", "is_gone", "evicted"),
    [(2, 1, True, ["m0"]), (1, 1, True, []), (2, 0, False, ["m0"]), (1, 0, False, [])],
)
@pytest.mark.parametrize("restart", RESTARTS)
def test_a_subgroup_moves_if_its_job_survives_that_though_not_the_loss_of_all_pods(
    restart, limit, failed, is_gone, evicted
):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j"}
    job = {**owner, "metadata": {"name": "j", "namespace": "default", "uid": "j"}}
    job |= {"spec": {"parallelism": 4, "backoffLimit": limit}, "status": {"failed": failed}}
    member = {"metadata": {"ownerReferences": [owner | {"controller": True}]}}
    gang, _ = two_parts(restart, member=member, objects={"job": job})
    gang.loses_member() if is_gone else gang.terminates("m1")
    found = gang.step(2)
    # Nobody has evicted the pod here, so a successor may ask again.
    assert found == evicted or (restart, found) == ("stored", 2 * evicted)


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_replacements_preempt_by_themselves_if_the_victim_of_the_move_stays(restart):
    pods = {"low": LOW, "other": LOW | {"runs": "n6", "priority": 20}}
    gang, right = two_parts(restart, "1:a 1:a 1:b 1:b 1:b 2:c 1:b", pods=pods)
    gang.cordon("n2")
    gang.loses_member()
    gang.ends("r0")
    gang.adds("new-r0", **right)
    assert set(gang.step(2)) == {"m0", "low"}
    gang.api.set_phase(*gang.requests.values(), FAILED)
    gang.terminates("m0")
    assert gang.step(25) == []
    gang.ends("m0")
    gang.adds("new0", **gang.member)
    assert (gang.step(2), gang.placed, len(set(gang.victims))) == ([], {}, 1)
    gang.finish_evictions()
    assert (gang.step(2), sorted(gang.placed)) == ([], ["new-r0", "new0", "new1"])
    gang.assert_consistent()
