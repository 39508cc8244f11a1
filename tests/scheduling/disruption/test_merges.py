"""Several nodes become one wherever that pays, although a part of them would save nothing."""

from unittest.mock import Mock

import pytest

from dra_cases.fleet import NOW, Fleet
from dra_cases.fleet_steps import Api, bring_up
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.disruption import (
    AbandonDecision,
    DisruptionView,
    NodeActivity,
    Remove,
    WhatIfOptions,
    execution,
    methods,
    next_decision,
)

HOLD = {"karpenter.sh/do-not-disrupt": "true"}
TURN = 25


def fleet_of(small: int, prices: dict[int, str], budget: str = "100%") -> Fleet:
    """So many nodes with one GPU, all in use; `prices` are by a type's GPUs."""
    kinds = {f"gpu-{gpus}": {"price": price, "gpus": gpus, "cpu": "64"} for gpus, price in prices.items()}
    fleet = Fleet(kinds, disruption={"budgets": [{"nodes": budget}]})
    for number in range(small):
        add(fleet, f"small-{number:03}", 1)
    return fleet


def add(fleet: Fleet, name: str, gpus: int, **more: object) -> None:
    fleet.node(name, f"gpu-{gpus}")
    fleet.pod(f"of-{name}", name, gpus=gpus, **more)


def merged(fleet: Fleet, **more) -> list[str]:
    decision = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW), **more)
    return [claim.status.node_name for claim in decision.claims] if decision else []


def told(fleet: Fleet, **more) -> dict[str, str]:
    found = []
    assert not merged(fleet, tell=found.append, **more)
    return {one.claim.status.node_name: one.message for one in found}


@pytest.mark.parametrize(
    ("small", "prices", "count"),
    [
        (8, {1: "2", 8: "10"}, 8),
        (6, {1: "2", 8: "10"}, 6),
        (5, {1: "2", 8: "10"}, 0),
        (30, {1: "2", 8: "15"}, 8),
        (40, {1: "2", 2: "4", 4: "8", 8: "16", 16: "32", 32: "62"}, 32),
        # Half an hour of restarts costs more than a day saves.
        (40, {1: "2", 2: "4", 4: "8", 8: "16", 16: "32", 32: "63"}, 0),
        (12, {1: "2", 2: "5", 4: "7", 16: "40"}, 4),
        (5, {1: "2", 2: "3.9", 4: "5", 8: "9.9"}, 4),
        (3, {1: "1.1", 3: "3.3"}, 0),
    ],
    ids=str,
)
def test_the_number_of_nodes_that_saves_most_is_merged(small, prices, count) -> None:
    assert len(merged(fleet_of(small, prices))) == count


def test_small_nodes_are_found_behind_more_full_ones_than_one_order_has() -> None:
    fleet = fleet_of(8, {1: "2", 8: "10"})
    for number in range(methods.MOST_TOGETHER):
        add(fleet, f"large-{number:03}", 8)

    assert [name[:5] for name in merged(fleet)] == ["small"] * 8


@pytest.mark.parametrize("place", [0, 3])
def test_a_node_whose_pod_cannot_move_holds_back_its_equals_only_for_some_searches(place) -> None:
    fleet, name = fleet_of(6, {1: "2", 8: "10"}), f"small-{place:03}-tied"
    add(fleet, name, 1, spec={"nodeSelector": {"kubernetes.io/hostname": name}})

    found = next(filter(None, (merged(fleet, first=turn * TURN) for turn in range(7))))

    assert sorted(found) == [f"small-{number:03}" for number in range(6)]


def test_every_kind_of_node_has_its_turn() -> None:
    fleet = fleet_of(0, {1: "2", 8: "10"})
    for number in range(2 * methods.MOST_KINDS):
        fleet.pool(f"other-{number}")
        fleet.node(f"large-{number}", "gpu-8", f"other-{number}")
        fleet.pod(f"of-{number}", f"large-{number}", gpus=8)
    for number in range(6):
        add(fleet, f"small-{number}", 1)

    assert [len(merged(fleet, first=turn * TURN)) for turn in range(3)] == [0, 0, 6]


def test_on_demand_prices_bound_the_merge_of_spot_nodes() -> None:
    kinds = {"gpu-1": {"price": "3", "gpus": 1, "spot": "1"}, "gpu-32": {"price": "20", "gpus": 32, "spot": "2"}}
    fleet = Fleet({name: kind | {"cpu": "64"} for name, kind in kinds.items()})
    for number in range(22):
        fleet.node(f"n{number}", capacity_type="spot")
        fleet.pod(f"p{number}", f"n{number}", gpus=1)

    assert len(merged(fleet)) == 22


def test_small_nodes_go_to_a_dear_one_that_has_just_become_empty() -> None:
    fleet = fleet_of(6, {1: "2", 8: "10"})
    fleet.node("idle", "gpu-8")

    assert len(merged(fleet, activity=NodeActivity(changed={"idle": seconds_of(NOW)}))) == 6


@pytest.mark.parametrize(("protected", "count"), [(2, 6), (3, 0)])
def test_protected_pods_take_no_part(protected, count) -> None:
    fleet = fleet_of(8 - protected, {1: "2", 8: "10"})
    for number in range(protected):
        add(fleet, f"kept-{number}", 1, notes=HOLD)

    assert merged(fleet) == [f"small-{number:03}" for number in range(count)]


def test_a_merge_stays_within_the_budget() -> None:
    assert len(merged(fleet_of(8, {1: "2", 8: "10"}, budget="7"))) == 7


@pytest.mark.parametrize(("budget", "most"), [("5", 5), ("10%", 1)])
@pytest.mark.parametrize("turn", [0, 1])
def test_a_budget_that_forbids_a_merge_is_told(budget, most, turn) -> None:
    fleet = fleet_of(8, {1: "2", 8: "10"}, budget)
    add(fleet, "large", 8)

    said = told(fleet, first=turn * TURN)

    assert said.pop("large") == "no cheaper node fits its pods"
    assert len(said) == 8
    assert set(said.values()) == {
        (
            "merging 6 nodes would cost 10 instead of 12 an hour, "
            f"but the budgets of NodePool pool allow only {most} to go at once (Underutilized)"
        )
    }


def test_no_budget_is_blamed_that_opens_again_or_forbids_nothing_that_pays() -> None:
    used_up = fleet_of(6, {1: "2", 8: "10"}, budget="6")
    used_up.node("down", ready="False", notes=HOLD, taints=[{"key": "down", "effect": "NoSchedule"}])

    assert "budgets" not in str(told(used_up))
    assert "budgets" not in str(told(fleet_of(8, {1: "2", 8: "16"}, budget="1")))


def test_a_large_fleet_at_rest_costs_few_and_small_simulations(monkeypatch) -> None:
    fleet, sizes, simulation = fleet_of(150, {1: "2", 2: "4", 4: "8", 8: "16"}), [], methods.simulation

    def counted(view, nodes, options):
        sizes.append(len(nodes))
        return simulation(view, nodes, options)

    monkeypatch.setattr(methods, "simulation", counted)

    assert not merged(fleet, most=1)
    assert sum(sizes) < 70


def closed_merge() -> Api:
    """Eight nodes whose replacement is ready, before the last check."""
    api = Api(fleet_of(8, {1: "2", 8: "10"}))
    api.take(api.begin())
    bring_up(api)
    api.take(api.steps())
    return api


def test_a_merge_is_checked_once_for_all_its_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    api, simulation = closed_merge(), Mock(wraps=execution.simulation)
    monkeypatch.setattr(execution, "simulation", simulation)

    assert list(map(type, api.steps())) == [Remove] * 8
    assert simulation.call_count == 1


def test_a_merge_is_checked_anew_after_any_change() -> None:
    api = closed_merge()
    assert list(map(type, api.steps())) == [Remove] * 8

    (replacement,) = (name for name in api.fleet.cluster.nodes if not name.startswith("small"))
    api.fleet.pod("late", replacement, gpus=1)

    assert list(map(type, api.steps())) == [AbandonDecision] * 8
