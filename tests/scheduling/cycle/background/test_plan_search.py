"""A plan from the background outlasts changes that concern a part of it, and the loop never takes on all of one."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.background_worlds import BackgroundWorld
from dra_cases.call_counts import calls_to
from dra_scheduling.cycle.background import plan_search
from dra_scheduling.cycle.decisions import Decisions, NodeClaimOrder
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.instancetypes import ZONE_LABEL
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import NodeClaimStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.planner import Planner

SUPPLY = {"pools": {"default": {}}, "types": {"t": {"cpu": 8}}}
PAIRS = {f"p{number}": {"cpu": 4} for number in range(6)}
"""Two of them fill a node."""
BATCH_SECONDS = 1.5


def planning(pods: Json, **more: Json) -> BackgroundWorld:
    world = BackgroundWorld(SUPPLY | {"pods": pods, **more}, readings=0, plan=PlanSettings())
    world.ports["deadlines"].readings = 100
    world.run()
    return next_plan(world)


def next_plan(world: BackgroundWorld) -> BackgroundWorld:
    world.ports["deadlines"].readings = 0
    world.run(BATCH_SECONDS)
    world.ports["deadlines"].readings = 100
    assert len(world.searches.started) == 1
    return world


def written(world: BackgroundWorld, decisions: list[Decisions]) -> list[NodeClaimOrder]:
    orders = [order for decided in decisions for order in decided.node_claims]
    for order in orders:
        world.write_node_claim(order.claim)
    return orders


def names(orders: list[NodeClaimOrder]) -> list[str]:
    return sorted(nominated.pod.metadata.name for order in orders for nominated in order.nominated)


def test_a_pod_that_is_deleted_during_a_plan_costs_only_its_own_nodeclaim() -> None:
    world = planning(PAIRS)

    world.drop(Pod, "p0")

    assert names(written(world, world.finish())) == ["p2", "p3", "p4", "p5"]
    assert names(written(world, next_plan(world).finish())) == ["p1"]


def test_a_pod_that_follows_one_of_a_lost_nodeclaim_is_planned_again_with_it() -> None:
    pods = {
        "zonal": {"cpu": 4, "priority": 2, "selector": {"zone": "z2"}},
        "db": {"cpu": 4, "priority": 1, "labels": {"app": "db"}},
        "app": {"cpu": 8, "affinity": [{"by": "zone", "of": {"app": "db"}}]},
    }
    world = planning(pods, types={"t": {"cpu": 8, "zones": ["z1", "z2"]}})

    world.drop(Pod, "zonal")
    orders = written(world, world.finish())
    orders += written(world, world.run(BATCH_SECONDS))

    zones = [need.values for order in orders for need in order.claim.spec.requirements if need.key == ZONE_LABEL]
    assert (names(orders), len(zones), len(set(zones))) == (["app", "db"], 2, 1)


def test_a_gang_that_loses_a_member_during_a_plan_is_planned_again() -> None:
    world = planning({name: pod | {"group": "g"} for name, pod in PAIRS.items()}, groups={"g": {"min": 6}})

    world.drop(Pod, "p0")

    assert written(world, world.finish()) == []


@pytest.mark.parametrize(("launched", "planned"), [("True", ["q0", "q1", "q2"]), ("False", ["q1", "q2"])])
def test_a_launch_during_a_plan_costs_at_most_the_pods_of_that_nodeclaim(launched: str, planned: list[str]) -> None:
    world = planning({"p": {"cpu": 4}})
    [first] = written(world, world.finish())
    world.add(**{f"q{number}": {"cpu": 4} for number in range(3)})
    next_plan(world)

    status = NodeClaimStatus(conditions=(Condition(type="Launched", status=launched),))
    world.put(replace(first.claim, status=status))
    orders = written(world, world.finish())

    assert names(orders) == planned
    assert all(order.claim.status == status for order in orders if not order.is_new)


def test_after_a_lost_copy_the_loop_plans_a_part_with_whole_gangs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(plan_search, "MOST_PLANNED_IN_LOOP", 1)
    gang = {f"a{number}": {"cpu": 4, "group": "g"} for number in range(2)}
    world = planning(gang | PAIRS, groups={"g": {"min": 2}})

    assert names(written(world, world.finish(is_lost=True))) == sorted(gang)
    assert names(written(world, next_plan(world).finish())) == sorted(PAIRS)


def test_a_plan_that_has_many_pods_to_read_does_not_begin_in_the_loop(monkeypatch: pytest.MonkeyPatch) -> None:
    world = planning(PAIRS)
    written(world, world.finish())
    monkeypatch.setattr(plan_search, "MOST_PLANNED_IN_LOOP", len(PAIRS))
    world.searches.is_run = False
    world.add(late={"cpu": 4})

    assert calls_to(lambda: world.run(BATCH_SECONDS), Planner.__init__) == [0]
    assert len(world.searches.started) == 1
