"""A NodePool that cannot serve a job costs that job nothing, and the job is planned for as soon as it can."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from dra_builders.karpenter import their_pool
from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_loop.loop import Loop
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes import exhausted_supply
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.nodes.exhausted_supply import EXPIRY_SECONDS, ExhaustedSupply
from dra_scheduling.cycle.nodes.provisioner import REPLAN_SECONDS
from dra_scheduling.cycle.pending.scheduling_queue import SAFETY_NET
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.nodeclaims.launch_failures import FIRST_PAUSE
from dra_scheduling.provisioning import plan
from dra_scheduling.provisioning.hosts.new_hosts import NewHosts
from dra_scheduling.provisioning.who_provisions import WAITING_FOR_NODE, reason_beside_karpenter

PLANS = PlanSettings(minds_karpenter=True)
SETTINGS = SchedulerSettings(plan=PLANS, node_class_groups=frozenset({OWN_GROUP}), reservation_seconds=-1)
WAITING = ["w-0", "w-1", "w-2", "w-3", "w-4", "w-5"]
GPUS: Json = {"devices": {"a": 8}}
CPUS: Json = {"cpus": {}}
FULL: Json = {"nodes": {"n": {"gpus": 2}}, "pods": {"r-0": {"gpus": 1, "runs": "n"}, "r-1": {"gpus": 1, "runs": "n"}}}
LAUNCHED: Json = {"is": {"type": "gpus"}, "conditions": {"Launched": True, "Initialized": True}}
BACK_OFF_SECONDS = 100

KARPENTERS: Json = {"pools": {"theirs": their_pool()}}
AT_LIMIT: Json = {
    "pools": {"ours": {"limits": {"nodes": 1}}},
    "types": {"gpus": GPUS},
    "nodeclaims": {"old": {"pool": "ours", **LAUNCHED}},
}
SOLD_OUT: Json = {
    "pools": {"ours": {}},
    "types": CPUS | {"gpus": GPUS | {"offers": [{"zone": "z1", "price": "1", "available": False}]}},
}
TAINTED: Json = {"pools": {"ours": {"taints": ["a=b:NoSchedule"]}}, "types": {"gpus": GPUS}}
USELESS = {
    "of Karpenter": (KARPENTERS, "NodePool theirs: another program provisions its nodes"),
    "at its limit": (AT_LIMIT, "NodePool ours: its limits are reached"),
    "sold out": (SOLD_OUT, "NodePool ours: "),
    "tainted": (TAINTED, "NodePool ours: "),
}
each_pool = pytest.mark.parametrize("supply", [supply for supply, _ in USELESS.values()], ids=USELESS)


class World(Loop):
    """A full node. The API server stores the NodeClaims, and binds the pods."""

    def __init__(self, supply: Json, settings: SchedulerSettings = SETTINGS) -> None:
        self.attempts: list[str] = []
        self.plans = 0
        self.told, self.with_node, self.started, self.promised = {}, [], [], []
        super().__init__(objects_of(FULL | supply), settings)

    def allocating(self, pod: Pod) -> None:
        self.attempts.append(pod.metadata.name)

    def planned(self, _) -> None:
        self.plans += 1

    def add(self, world: Json) -> None:
        self.put(*objects({"pools": {}, **world}))

    def submit(self, names=WAITING, **said) -> World:
        self.add({"pods": {name: {"gpus": 1, **said} for name in names}})
        return self.run(0)

    def run(self, seconds: float) -> World:
        for made in self.due(seconds):
            self.told |= {condition.pod.metadata.name: condition for condition in made.conditions}
            self.promised += made.promises
            for assignment in made.assignments:
                self.started.append(assignment.pod.metadata.name)
                self.bind(assignment)
            for order in made.node_claims:
                self.with_node += [told.pod.metadata.name for told in order.nominated]
                self.write_node_claim(order.claim)
        return self

    def at_rest(self) -> World:
        self.run(REPLAN_SECONDS).attempts.clear()
        return self


@pytest.mark.parametrize(("supply", "why"), USELESS.values(), ids=USELESS)
def test_every_pod_is_told_at_once_why_it_gets_no_node(supply: Json, why: str) -> None:
    world = World(supply).submit()

    assert [name for name in WAITING if f"; no new node: {why}" in world.told[name].message] == WAITING
    assert world.at_rest().plans == 0


@each_pool
def test_the_reason_is_the_one_that_a_plan_gives(supply: Json) -> None:
    world = World(supply).submit(["w"])

    (refused,) = plan(world.cluster, [world.find(Pod, "w")]).refused

    assert world.told["w"].message.endswith(f"; {refused.message}")


@each_pool
@pytest.mark.parametrize("job", [{}, {"group": "g"}], ids=["a pod", "a gang"])
def test_a_job_evicts_in_its_first_attempt(supply: Json, job: Json) -> None:
    world = World(supply | {"groups": {"g": {"min": 2}}})

    world.submit(WAITING[: 1 + len(job)], priority=10, **job)

    assert (bool(world.promised), world.plans) == (True, 0)


@each_pool
def test_a_release_costs_one_attempt(supply: Json) -> None:
    world = World(supply).submit().at_rest()

    world.api.delete(world.find(Pod, "r-0"))
    world.run(60)

    assert (world.attempts, world.started, world.plans) == (["w-0"], ["w-0"], 0)


@pytest.mark.parametrize("supply", [AT_LIMIT, SOLD_OUT], ids=["at its limit", "sold out"])
def test_a_node_without_devices_that_is_launched_in_another_pool_breaks_up_no_set(supply: Json) -> None:
    world = World(supply)
    world.add({"pools": {"plain": {"needs": {"type": ["cpus"]}}}, "types": CPUS})
    world.submit().at_rest()

    world.submit(["large"], gpus=0, cpu=8).run(60)

    assert world.with_node == ["large"]
    assert set(world.attempts) <= {"large", "w-0"}


def backed_off(world: World) -> None:
    status = {"launchFailures": 1, "launchRetryAfter": time_of(world.now + BACK_OFF_SECONDS)}
    world.add({"pools": {"ours": {}}, "types": {"gpus": GPUS | {"status": status}}})


def adding(more: Json) -> Callable[[World], None]:
    return lambda world: world.add(more)


def daemon_with(gpus: int) -> Json:
    return {"daemons": {"agent": {"wants": [{"name": "r", "count": gpus}]}}}


RETURNS: dict[str, tuple[Json, Callable[[World], object]]] = {
    "the limit is raised": (AT_LIMIT, adding({"pools": {"ours": {"limits": {"nodes": 2}}}})),
    "a node is gone": (AT_LIMIT, lambda world: world.drop(NodeClaim, "old")),
    "an offering is available": (SOLD_OUT, adding({"types": {"gpus": GPUS}})),
    "a type is added": (SOLD_OUT, adding({"types": {"others": GPUS}})),
    "the taint is removed": (TAINTED, adding({"pools": {"ours": {}}})),
    "a pool is added": (KARPENTERS | {"types": {"gpus": GPUS}}, adding({"pools": {"ours": {}}})),
    "the first pool is added": ({"pools": {}, "types": {"gpus": GPUS}}, adding({"pools": {"ours": {}}})),
    "the claim template of a DaemonSet asks for less": (
        {"pools": {"ours": {}}, "types": {"gpus": GPUS}} | daemon_with(8),
        adding(daemon_with(1)),
    ),
    "a NodeClaim with room is made": (
        SOLD_OUT,
        adding({"nodeclaims": {"new": {"pool": "ours", "is": {"type": "gpus"}}}}),
    ),
}


@pytest.mark.parametrize("is_resumed", [False, True], ids=["running", "resumed"])
@pytest.mark.parametrize(("supply", "change"), RETURNS.values(), ids=RETURNS)
def test_all_jobs_of_a_set_are_in_the_next_plan_when(supply: Json, change, is_resumed) -> None:
    world = World(supply).submit().at_rest()

    change(world)
    if is_resumed:
        world.resume()
    world.run(PLANS.idle_seconds)

    assert (sorted(world.with_node), world.plans) == (WAITING, 1)


def with_a_daemons_own_claim() -> tuple[World, Callable[[], object]]:
    world = World({"pools": {"ours": {}}, "types": {"gpus": GPUS}, "daemons": {"agent": {"claims": ["all"]}}})
    (claim,) = objects({"pools": {}, "claims": {"all": [{"name": "r", "count": 8}]}})
    world.put(claim := replace(claim, metadata=replace(claim.metadata, namespace="kube-system")))
    return world, lambda: world.remove(claim)


def with_a_daemon_that_needs_admin_access() -> tuple[World, Callable[[], object]]:
    wants = [{"name": "r", "count": 8}, {"name": "monitor", "class": "b", "admin": True}]
    world = World({"pools": {"ours": {}}, "types": {"gpus": {"devices": {"a": 8, "b": 1}}}})
    world.add({"namespaces": {"kube-system": {"admin": True}}, "daemons": {"agent": {"wants": wants}}})
    return world, lambda: world.add({"namespaces": {"kube-system": {}}})


@pytest.mark.parametrize("rest", [0, SAFETY_NET - 1, 10 * SAFETY_NET], ids=["at once", "before a net", "at rest"])
@pytest.mark.parametrize("build", [with_a_daemons_own_claim, with_a_daemon_that_needs_admin_access])
def test_a_change_that_the_revision_misses_keeps_jobs_waiting_only_for_minutes(build, rest: float) -> None:
    world, change = build()
    world.submit().add({"namespaces": {"other": {}}})
    assert world.run(rest).with_node == []

    change()

    assert sorted(world.run(EXPIRY_SECONDS + SAFETY_NET + PLANS.max_seconds).with_node) == WAITING


def test_all_jobs_of_a_set_learn_what_a_provider_says_later_of_a_failed_launch() -> None:
    world = World({"pools": {"ours": {}}, "types": {"gpus": GPUS | {"zones": ["z1"]}}})
    offering = {"type": "gpus", "zone": "z1", CAPACITY_TYPE_LABEL: "on-demand"}
    (claim,) = objects({"pools": {}, "nodeclaims": {"failed": {"pool": "ours", "is": offering}}})

    def fail(reason: str) -> None:
        conditions = (Condition(type="Launched", status="False", reason=reason),)
        world.put(replace(claim, status=replace(claim.status, conditions=conditions)))

    fail("First")
    assert "First" in world.submit().run(10 * SAFETY_NET).told["w-5"].message

    fail("Second")
    world.run(EXPIRY_SECONDS + SAFETY_NET)

    assert [name for name in WAITING if "Second" in world.told[name].message] == WAITING


@each_pool
def test_the_expiry_of_the_proofs_costs_a_set_one_attempt_and_then_the_loop_rests(supply: Json) -> None:
    world = World(supply).submit().at_rest()
    before = {name: told.message for name, told in world.told.items()}

    world.run(10 * SAFETY_NET)

    assert (world.attempts, world.plans, world.scheduler.next_time()) == (["w-0"], 0, None)
    assert {name: told.message for name, told in world.told.items()} == before


def test_a_resumed_loop_lets_the_proofs_expire_at_the_same_time() -> None:
    world = World(SOLD_OUT).submit().at_rest()

    assert world.heir().scheduler.next_time() == world.scheduler.next_time() is not None


def test_a_refusal_asks_for_its_proof_once() -> None:
    world = World(AT_LIMIT)

    assert calls_to(lambda: world.submit(["w"]), ExhaustedSupply.refusals) == [1]


def test_without_nodepools_no_change_reaches_the_proofs() -> None:
    world = World({"pools": {}})

    def change() -> None:
        world.submit().api.delete(world.find(Pod, "r-0"))

    assert calls_to(change, ExhaustedSupply.changed, ExhaustedSupply.start_expiry) == [0, 0]


def test_the_settings_of_an_earlier_release_prove_nothing() -> None:
    world = World({"pools": {}}, replace(SETTINGS, plan=replace(PLANS, skips_unserved=False))).submit()

    world.add(SOLD_OUT)

    assert calls_to(world.at_rest, NewHosts.__init__) == [1], "only the plan asks the NodePools"
    assert (world.plans, world.scheduler.state.provision.proofs_expire) == (1, None)


@pytest.mark.parametrize(("broken", "pods"), [("ReservedCapacity", [0]), ("NewHosts", [1] * len(WAITING))])
def test_a_defect_in_a_proof_is_reported_and_the_pods_are_planned_for(monkeypatch, broken: str, pods) -> None:
    world, reported = World({"pools": {"ours": {}}, "types": {"gpus": GPUS}}), []
    world.failed = lambda _phase, _error, named: reported.append(len(named))
    monkeypatch.setattr(exhausted_supply, broken, None)

    world.submit()

    assert reported == pods
    assert sorted(world.at_rest().with_node) == WAITING


def test_all_jobs_of_a_set_are_in_the_next_plan_when_a_back_off_is_over() -> None:
    world = World({"pools": {}})
    backed_off(world)
    assert world.submit().run(BACK_OFF_SECONDS).plans == 0

    world.run(PLANS.idle_seconds)

    assert (sorted(world.with_node), world.plans) == (WAITING, 1)


def test_the_end_of_a_back_off_is_not_lost_if_its_type_is_seen_again_before_the_next_turn() -> None:
    world = World({"pools": {}})
    backed_off(world)
    old = world.submit().at_rest().find(InstanceType, "gpus")

    world.now += BACK_OFF_SECONDS
    world.put(replace(old, metadata=replace(old.metadata, annotations={"a": "b"})))

    assert sorted(world.at_rest().with_node) == WAITING


def test_a_failed_nodeclaim_that_is_slow_to_go_keeps_jobs_waiting_for_one_back_off() -> None:
    world = World({"pools": {"ours": {}}, "types": {"gpus": GPUS | {"zones": ["z1"]}}})
    offering = {"type": "gpus", "zone": "z1", CAPACITY_TYPE_LABEL: "on-demand"}
    said = {"pool": "ours", "is": offering, "conditions": {"Launched": False}}
    (claim,), now = objects({"pools": {}, "nodeclaims": {"failed": said}}), time_of(world.now)
    world.put(replace(claim, metadata=replace(claim.metadata, creation_timestamp=now, deletion_timestamp=now)))
    assert world.submit().run(FIRST_PAUSE).with_node == []

    assert sorted(world.at_rest().with_node) == WAITING


def test_all_gangs_of_a_set_are_in_the_next_plan() -> None:
    world = World(AT_LIMIT | {"groups": {name: {"min": 2} for name in "abc"}})
    for number, name in enumerate("abc"):
        world.submit(WAITING[2 * number : 2 * number + 2], group=name)

    world.at_rest().drop(NodeClaim, "old")
    world.run(PLANS.idle_seconds)

    assert (sorted(world.with_node), world.plans) == (WAITING, 1)


def test_a_supply_that_changes_back_at_once_reaches_the_sets_that_have_formed_meanwhile() -> None:
    world = World(SOLD_OUT).submit(["huge"], gpus=9)
    world.add({"types": {"gpus": GPUS}, "pools": {"ours": {"limits": {"nodes": 1}}}})
    world.at_rest().api.delete(world.find(Pod, "huge"))
    world.add({"nodeclaims": AT_LIMIT["nodeclaims"]})
    world.submit()

    world.drop(NodeClaim, "old")

    assert sorted(world.at_rest().at_rest().with_node) == WAITING


def with_a_full_node_in_flight() -> World:
    """The limit has allowed one node for the pods w-0 and w-1, and the others have had an attempt since."""
    world = World(AT_LIMIT).submit(gpus=4).at_rest()
    world.drop(NodeClaim, "old")
    world.at_rest().api.delete(world.find(Pod, "r-0"))
    world.run(60)
    assert (world.with_node, world.plans) == (WAITING[:2], 1)
    return world.at_rest()


def test_the_jobs_that_a_plan_has_left_wait_in_a_set_again_while_its_node_is_in_flight() -> None:
    world = with_a_full_node_in_flight()

    world.api.delete(world.find(Pod, "r-1"))
    world.run(60)

    assert (set(world.attempts) - {"w-0", "w-1"}, world.plans) == (set(), 1)


def test_a_job_of_a_set_gets_the_room_that_a_deleted_pod_had_on_a_node_in_flight() -> None:
    world = with_a_full_node_in_flight()

    world.api.delete(world.find(Pod, "w-0"))
    world.api.delete(world.find(Pod, "r-1"))

    assert world.at_rest().with_node == WAITING[:3]


def test_a_pod_joins_the_node_in_flight_of_its_shared_claim_although_one_with_an_equal_claim_cannot() -> None:
    world = World({"pools": AT_LIMIT["pools"], "types": AT_LIMIT["types"]})
    world.add({"claims": {name: [{"name": "r", "count": 8}] for name in ("ours", "theirs")}})
    for name in ("ours", "theirs"):
        claim, owner = world.find(ResourceClaim, name), OwnerReference(kind="Job", name=name, uid=name, controller=True)
        world.put(replace(claim, metadata=replace(claim.metadata, owner_references=(owner,))))

    for name, shared in (("first", "ours"), ("other", "theirs"), ("second", "ours")):
        (pod,) = objects({"pools": {}, "pods": {name: {"claims": [shared]}}})
        entry = replace(pod.spec.resource_claims[0], name="gpus")
        world.put(replace(pod, spec=replace(pod.spec, resource_claims=(entry,))))
        world.at_rest()

    assert world.with_node == ["first", "second"]


def test_a_gang_is_planned_for_if_one_of_its_pods_may_get_a_node() -> None:
    world = World(SOLD_OUT | {"groups": {"g": {"min": 2}}})
    world.api.delete(world.find(Pod, "r-0"))

    world.add({"pods": {"worker": {"gpus": 1, "group": "g"}, "launcher": {"cpu": 8, "group": "g"}}})

    assert world.at_rest().with_node == ["launcher"]


def test_a_pod_that_could_use_devices_of_no_node_is_planned_for() -> None:
    world = World(SOLD_OUT).submit().at_rest()

    world.add({"slices": [{"pool": "wide", "node": {"zone": ["z1"]}, "devices": ["remote"]}]})

    assert world.at_rest().with_node == ["w-0"]


def test_devices_of_no_node_that_a_pod_does_not_select_cost_it_no_plan() -> None:
    world = World(SOLD_OUT)
    world.add({"slices": [{"driver": "b", "pool": "wide", "node": "all", "devices": ["remote"]}]})

    assert world.submit().at_rest().plans == 0


CHANGED_REASONS: dict[str, tuple[Json, Callable[[World], object], str]] = {
    "a useless pool is the first": ({"pools": {}}, adding(KARPENTERS), "another program provisions"),
    "the pool gets a taint": (AT_LIMIT, adding(TAINTED), "a=b"),
}


@pytest.mark.parametrize(("supply", "change", "why"), CHANGED_REASONS.values(), ids=CHANGED_REASONS)
def test_all_jobs_of_a_set_are_told_a_new_reason(supply: Json, change, why: str) -> None:
    world = World(supply).submit().at_rest()

    change(world)

    assert [name for name in WAITING if why in world.run(0).told[name].message] == WAITING


def test_no_job_of_a_set_names_a_pool_that_is_gone() -> None:
    world = World(AT_LIMIT).submit().at_rest()

    world.drop(NodePool, "ours")

    assert [name for name in WAITING if "no new node" in world.run(0).told[name].message] == []


def test_a_pod_is_told_of_a_bad_node_that_uses_up_the_limit() -> None:
    conditions = {"Launched": True, "Initialized": True}
    claim = {"pool": "ours", "is": {"type": "gpus"}, "node": "bad", "conditions": conditions}
    world = World(AT_LIMIT | {"nodeclaims": {"old": claim}})
    world.add({"nodes": {"bad": {"closed": True}}})

    assert "NodeClaim old is empty but refuses the pod" in world.submit(["w"]).told["w"].message


def reasons_for_karpenter(world: World) -> list[str]:
    return [reason_beside_karpenter(world.cluster, told, creates=True) for told in world.told.values()]


def test_karpenter_sees_every_pod_of_a_set_at_once() -> None:
    world = World(KARPENTERS).submit(gpus=0, cpu=8)

    assert reasons_for_karpenter(world) == [UNSCHEDULABLE] * len(WAITING)


def beside_karpenter_with_terminating_pods() -> World:
    world = World(KARPENTERS)
    for name in ("r-0", "r-1"):
        old = world.find(Pod, name)
        world.put(replace(old, metadata=replace(old.metadata, deletion_timestamp=time_of(world.now + 30))))
    return world


def test_karpenter_is_not_shown_a_new_pod_that_gets_the_room_of_a_terminating_one() -> None:
    world = beside_karpenter_with_terminating_pods()

    world.submit(["w"], gpus=0, cpu=8).at_rest()

    assert reasons_for_karpenter(world) == [WAITING_FOR_NODE]


@pytest.mark.parametrize(("worker", "launcher"), ["ab", "ba"], ids=["worker first", "launcher first"])
def test_karpenter_is_not_shown_a_gang_of_unlike_pods_that_gets_such_room(worker: str, launcher: str) -> None:
    world = beside_karpenter_with_terminating_pods()
    members = {worker: {"gpus": 1, "group": "g"}, launcher: {"cpu": 4, "group": "g"}}

    world.add({"groups": {"g": {"min": 2}}, "pods": members})

    assert reasons_for_karpenter(world.at_rest()) == [WAITING_FOR_NODE] * 2
