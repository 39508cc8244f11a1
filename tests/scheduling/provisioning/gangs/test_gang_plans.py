"""Gangs that no node takes, in the loop: what is launched for them, and when they are bound."""

from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import Json
from dra_builders.worlds import SHORT, made, standard_classes
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import gpu_resource
from dra_cases.turns import NOW, Play
from dra_loop.loop import Loop
from dra_reports.explain.explain_pod import explain_with_supply
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import NodeClaimWrite, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import NodeClaim, NodeClaimStatus
from dra_scheduling.provisioning.gangs.waiting import pending_members
from dra_scheduling.victims.settings import EvictionSettings, Prefer
from dra_scheduling.wire import KubernetesObject, read

BASE, LISTED = yaml.safe_load_all(Path(__file__).with_name("plans.yaml").read_text())
CASES = {case["name"]: case for case in LISTED}


class Server(Cluster):
    """The objects of a `Play`, each shown to a scheduler as well."""

    def __init__(
        self,
        world: Json,
        most_pods: int = 2,
        prefer: Prefer = Prefer.PROVISION,
        written: WriteResult = WriteResult.DONE,
    ) -> None:
        super().__init__()
        self.made: dict[str, NodeClaim] = {}
        self.bound: dict[str, str] = {}
        self.told: dict[str, str] = {}
        self.victims: list[str] = []
        self.written = written
        plan, eviction = PlanSettings(most_pods=most_pods), EvictionSettings(prefer=prefer)
        settings = SchedulerSettings(plan=plan, eviction=eviction, gpu=gpu_resource())
        self.loop = Loop(map(read, standard_classes()), settings, seconds_of(NOW))
        self.play = Play()
        self.play.cluster = self
        self.play.add(BASE | world)
        self.wait()

    def apply(self, value: KubernetesObject) -> ClusterEvent:
        self.loop.put(value)
        return super().apply(value)

    def wait(self, seconds: int = 30) -> None:
        for _ in range(seconds):
            self.loop.now += 1
            decided = self.loop.decide()
            self.told |= {one.pod.metadata.name: one.message for one in decided.conditions}
            self.bound |= {one.pod.metadata.name: one.node for group in decided.bind_groups for one in group.members}
            self.victims += sorted(one.key.name for one in decided.victims)
            for order in decided.node_claims:
                self.made[order.claim.name] = order.claim
                if self.written is WriteResult.DONE:
                    self.apply(order.claim)
                self.loop.observe(NodeClaimWrite(order.claim.name, self.written))

    def launch(self, claim: NodeClaim) -> None:
        labels = {one.key: one.values[0] for one in claim.spec.requirements if one.operator == "In"}
        self.apply(replace(claim, metadata=replace(claim.metadata, labels=claim.metadata.labels | labels)))
        self.play.launch(
            claim.name,
            {
                "type": labels[SHORT["type"]],
                "node": f"node-{claim.name}",
                "ready": True,
                "zone": labels.get(SHORT["zone"], "z1"),
            },
        )
        self.wait()

    @property
    def launched(self) -> list[str]:
        required = ({one.key: one.values for one in claim.spec.requirements} for claim in self.made.values())
        return sorted(
            " ".join((one[SHORT["type"]][0], *one.get(SHORT["zone"], ()), *one.get("rack", ()))) for one in required
        )


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_gang_gets_the_nodes_that_the_case_says_and_runs_on_them(case: Json) -> None:
    server = Server(case)
    assert server.launched == case["makes"], server.told
    assert case.get("says", "") in " ".join(server.told.values())

    for claim in list(server.made.values()):
        server.launch(claim)

    assert (len(server.bound), server.launched) == (case.get("bound", 0), case["makes"]), server.told


def test_members_wait_for_the_last_node_also_after_a_restart() -> None:
    server = Server({})
    first, second, last = server.made.values()

    server.launch(first)
    server.loop.restart()
    server.launch(second)
    assert (server.bound, len(server.made)) == ({}, 3)
    assert server.told["p-00"] == "waits until all nodes planned for PodGroup default/g are ready"
    server.launch(last)

    assert len(set(server.bound.values())) == len(server.made) == 3


def test_a_failed_launch_is_replaced_in_the_domain_of_the_others() -> None:
    server = Server({})
    first, _, failed = server.made.values()
    server.launch(first)
    server.play.add({"types": {"cheap": {"devices": {"a": 1}, "zones": ["z1"], "price": 0.1}}})

    server.apply(replace(failed, status=NodeClaimStatus(conditions=(Condition(type="Launched", status="False"),))))
    server.wait()

    assert server.launched == ["one z2"] * 4


@pytest.mark.parametrize(("status", "bound"), [("True", ["p-00", "p-01", "p-02"]), ("False", ["small-00", "small-01"])])
def test_a_backlog_gets_the_first_nodes_of_a_gang_only_if_the_last_never_comes(status: str, bound: list[str]) -> None:
    server = Server({"pools": {"default": {"limits": {"cpu": 24}}}})
    first, second, last = server.made.values()
    server.play.add({"pods": {"small": {"wants": ["r"], "count": 3}}, "pools": {"default": {"limits": {"cpu": 1}}}})
    server.launch(first)
    server.loop.restart()
    server.launch(second)
    assert "on 2: held for PodGroup default/g" in server.told["small-00"]

    if status == "True":
        server.launch(last)
    else:
        server.apply(replace(last, status=NodeClaimStatus(conditions=(Condition(type="Launched", status=status),))))
        server.wait()

    assert sorted(server.bound) == bound


def test_room_that_a_higher_priority_takes_while_the_gang_waits_is_replaced() -> None:
    server = Server({})
    first, *_ = server.made.values()
    server.launch(first)

    server.play.add({"pods": {"other": {"wants": ["r"], "priority": 1}}})
    server.wait()

    assert (list(server.bound), server.launched) == (["other"], ["one z2"] * 4)


def test_a_turn_reads_no_gang_whose_nodes_are_all_in_flight() -> None:
    server = Server({})

    assert server.made
    assert calls_to(lambda: server.wait(1), pending_members) == [0]


def test_an_explanation_finds_the_held_nodes_without_the_loop() -> None:
    server = Server({})
    server.launch(next(iter(server.made.values())))
    server.play.add({"pods": {"small": {"wants": ["r"]}}})
    cluster = server.loop.cluster
    cluster.gang_nodes.update({})
    (pod,) = (one for one in cluster.placements.pods.values() if one.key.name == "small")

    (nodes,) = explain_with_supply(cluster, pod, time_of(server.loop.now)).nodes

    assert "held for PodGroup default/g" in nodes.view.refusals[0].message


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(("is_launched", "victims"), [(True, ["low"]), (False, [])])
def test_nobody_is_evicted_for_a_gang_before_all_its_new_nodes_are_there(is_launched, victims, restarts):
    low, high = {"runs": "old", "cpu": 8}, {"group": "g", "cpu": 8, "count": 3, "priority": 9}
    world = {"pools": {"default": {"limits": {"nodes": 2}}}, "nodes": {"old": {"cpu": 8}}, "groups": {"g": {"min": 3}}}
    server = Server(world | {"pods": {"low": low, "p": high}})
    first, last = server.made.values()

    server.launch(first)
    if restarts:
        server.loop.restart()
        server.wait()
    assert not server.victims
    if is_launched:
        server.play.add({"pods": {"backlog": {"cpu": 8}}})
        server.launch(last)
    else:
        server.apply(replace(last, status=NodeClaimStatus(conditions=(Condition(type="Launched", status="False"),))))
        server.wait()
        server.wait()

    assert (server.victims, server.bound, len(server.made)) == (victims, {}, 2 if is_launched else 3)


TWO_FULL_NODES = {
    "pools": {"default": {"limits": {"nodes": 1}}},
    "nodes": {name: {"cpu": 8, "labels": {SHORT["zone"]: "z1", HOSTNAME: name}} for name in ("old", "older")},
    "groups": {"g": {"min": 2}},
    "pods": {
        "low": {"runs": "old", "cpu": 8},
        "mid": {"runs": "older", "cpu": 8, "priority": 1},
        "p": {"group": "g", "cpu": 8, "count": 2, "priority": 9},
    },
}


@pytest.mark.parametrize("restarts", [False, True])
def test_a_new_node_for_a_part_of_a_gang_spares_a_victim(restarts):
    server = Server(TWO_FULL_NODES)
    (claim,) = server.made.values()
    if restarts:
        server.loop.restart()
        server.wait()
    assert not server.victims

    server.launch(claim)

    assert (server.victims, len(server.made)) == (["low"], 1)


def test_no_node_spares_a_victim_where_victims_are_preferred():
    server = Server(TWO_FULL_NODES, prefer=Prefer.EVICT)

    assert (server.victims, server.made) == (["low", "mid"], {})


@pytest.mark.parametrize(
    ("zones", "launched", "victims"), [(["z1", "z2"], ["one z1"], []), (["z2"], [], ["low", "mid"])]
)
def test_a_node_spares_a_victim_only_in_the_domain_of_the_gang(zones, launched, victims):
    pools = {"default": {"limits": {"nodes": 1}, "needs": {"zone": zones}}}
    server = Server(TWO_FULL_NODES | {"pools": pools, "groups": {"g": {"min": 2, "required": "zone"}}})

    assert (server.launched, server.victims) == (launched, victims)


def test_victims_go_after_all_once_the_node_has_twice_not_been_launched():
    server = Server(TWO_FULL_NODES)
    failed = NodeClaimStatus(conditions=(Condition(type="Launched", status="False"),))

    for number in range(2):
        assert (len(server.made), server.victims) == (number + 1, [])
        server.apply(replace(list(server.made.values())[-1], status=failed))
        server.wait()

    assert (len(server.made), server.victims) == (2, ["low", "mid"])


def test_a_node_that_is_seen_before_its_devices_still_spares_its_victim():
    pods = TWO_FULL_NODES["pods"] | {"p": TWO_FULL_NODES["pods"]["p"] | {"wants": ["r"]}}
    slices = [{"pool": name, "node": name, "devices": ["d"]} for name in TWO_FULL_NODES["nodes"]]
    server = Server(TWO_FULL_NODES | {"pods": pods, "slices": slices})
    (name,) = server.made

    server.play.launch(name, {"type": "one", "node": "new", "ready": True, "publishes": []})
    server.wait(3)
    for piece in server.inventory.expanded("one").slices_for_node("new", node_uid="new"):
        server.apply(piece)
    server.wait()

    assert server.victims == ["low"]


@pytest.mark.parametrize("restarts", [False, True])
def test_a_member_without_a_new_node_says_that_it_waits_for_those_of_the_others(restarts):
    server = Server(TWO_FULL_NODES)
    if restarts:
        server.told.clear()
        server.loop.restart()
        server.wait()

    (told,) = (one for one in server.told.values() if not one.startswith("waits for NodeClaim"))
    assert told.endswith("for PodGroup default/g are ready, and victims then make room for the other members")
    assert "limits" not in told


def test_victims_go_after_all_if_the_api_server_keeps_refusing_the_nodeclaim():
    server = Server(TWO_FULL_NODES, written=WriteResult.REFUSED)
    server.wait()

    assert server.victims == ["low", "mid"]


def test_a_further_node_spares_a_victim_although_another_member_is_planned_on_the_first():
    pods = TWO_FULL_NODES["pods"] | {"p": TWO_FULL_NODES["pods"]["p"] | {"wants": ["r"], "count": 3}}
    slices = [{"pool": name, "node": name, "devices": ["d"]} for name in TWO_FULL_NODES["nodes"]]
    server = Server(TWO_FULL_NODES | {"pods": pods, "slices": slices, "groups": {"g": {"min": 3}}})
    (first,) = server.made.values()

    server.play.add({"pools": {"default": {"limits": {"nodes": 2}}}})
    server.launch(first)

    assert (len(server.made), server.victims) == (2, [])


def cpu_queue(name: str, quota: int) -> Json:
    return made("scheduling.run.ai/v2", "Queue", name, spec={"resources": {"cpu": {"quota": quota}}})


QUEUES = {"objects": {"mine": cpu_queue("default-queue", -1), "other": cpu_queue("other", 0)}}
BORROWS = {"labels": {"kai.scheduler/queue": "other"}}


def terminating(node: str, minutes: int) -> Json:
    end = time_of(seconds_of(NOW) + 60 * minutes)
    return {"runs": node, "cpu": 8, "metadata": {"deletionTimestamp": end}}


@pytest.mark.parametrize(("minutes", "nodes"), [(25, 0), (90, 1)])
def test_a_gang_gets_a_node_in_place_of_room_that_is_free_late(minutes, nodes):
    pods = TWO_FULL_NODES["pods"] | {"low": terminating("old", minutes), "mid": terminating("older", 1)}
    server = Server(TWO_FULL_NODES | {"pods": pods})

    assert (len(server.made), server.victims) == (nodes, [])


@pytest.mark.parametrize(("queues", "nodes"), [(QUEUES, 1), ({}, 0)], ids=["within quota", "without queues"])
def test_a_node_spares_the_wait_for_a_slow_pod_only_if_the_gang_then_takes_quicker_victims(queues, nodes):
    spare = {"runs": "older", "cpu": 8, "priority": -10}
    pods = TWO_FULL_NODES["pods"] | {"low": terminating("old", 90), "mid": spare}
    server = Server(TWO_FULL_NODES | queues | {"pods": pods})

    for claim in list(server.made.values()):
        server.launch(claim)

    assert (len(server.made), server.victims) == (nodes, ["mid"])


def test_members_are_not_planned_on_the_room_of_a_slow_pod_beside_free_room():
    pods = {"low": terminating("old", 90), "p": TWO_FULL_NODES["pods"]["p"]}
    server = Server(TWO_FULL_NODES | {"nodes": {"old": TWO_FULL_NODES["nodes"]["old"] | {"cpu": 16}}, "pods": pods})

    assert len(server.made) == 1


@pytest.mark.parametrize(("nodes", "victims"), [(1, []), (0, ["mid"])])
def test_a_lone_pod_within_its_quota_does_not_wait_for_a_slow_pod(nodes, victims):
    pods = {"low": terminating("old", 90), "mid": {"runs": "older", "cpu": 8} | BORROWS, "p": {"cpu": 8}}
    pools = {"default": {"limits": {"nodes": nodes}}}
    server = Server(TWO_FULL_NODES | QUEUES | {"pools": pools, "pods": pods})

    assert (len(server.made), server.victims) == (nodes, victims)


def test_a_gang_that_gets_no_node_takes_the_room_of_a_placeholder_and_of_a_terminating_pod():
    """The search for placeholders alone, in place of a node, leaves bounds that do not hold for the next search."""
    pods = TWO_FULL_NODES["pods"] | {"low": terminating("old", 1), "mid": {"runs": "older", "cpu": 8, "priority": -10}}
    server = Server(TWO_FULL_NODES | {"pools": {"default": {"limits": {"nodes": 0}}}, "pods": pods})

    assert server.victims == ["mid"]


def test_a_node_spares_the_victim_that_a_gang_within_quota_would_take_in_place_of_a_wait_of_20_minutes():
    nodes = {name: {"cpu": 8} for name in "abcde"}
    trio = {"runs": {"a": 1, "b": 1, "e": 1}, "cpu": 8, "group": "trio"} | BORROWS
    pods = {"trio": trio, "lone": {"runs": "c", "cpu": 8} | BORROWS, "low": terminating("d", 20)}
    pods["p"] = TWO_FULL_NODES["pods"]["p"] | {"count": 4}
    groups = {"g": {"min": 4}, "trio": {"min": 3, "queue": "other"}}
    server = Server(TWO_FULL_NODES | QUEUES | {"nodes": nodes, "groups": groups, "pods": pods})
    (claim,) = server.made.values()

    server.launch(claim)

    assert server.victims == ["trio-a-0", "trio-b-0", "trio-e-0"]
