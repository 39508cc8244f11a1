"""Consolidation beside an exhaustive search; `make bench ONLY=fleet-costs` plays more fleets."""

import pytest

from dra_bench import fleet_costs
from dra_bench.fleet_costs import Offer, Rented, Shape

ONE, EIGHT = Offer(Shape(1, 8), 2.0), Offer(Shape(8, 64), 10.0)
POD = Shape(1, 4)


@pytest.mark.parametrize(("pods", "price"), [(4, 8), (6, 10), (9, 12)])
def test_the_cheapest_fleet(pods, price):
    assert fleet_costs.cheapest_fleet([ONE, EIGHT], [POD] * pods) == price


def test_the_best_merge_uses_free_room_and_at_most_one_new_node():
    small = Rented(ONE, (POD,))
    assert fleet_costs.best_merge([ONE, EIGHT], [small] * 5) == 0
    assert fleet_costs.best_merge([ONE, EIGHT._replace(price=9.5)], [small] * 5) == 0
    assert fleet_costs.best_merge([ONE, EIGHT], [small] * 9) == 6
    assert fleet_costs.best_merge([ONE, EIGHT], [small, Rented(EIGHT, (Shape(7, 7),))]) == 2
    assert fleet_costs.best_merge([ONE, EIGHT], [Rented(EIGHT, (POD, POD))]) == 0


@pytest.mark.slow
def test_eight_small_nodes_become_one_with_one_move_for_each_pod():
    before, after, moves = fleet_costs.played([ONE, EIGHT], [POD] * 8)
    assert (before, after, moves) == ([Rented(ONE, (POD,))] * 8, [Rented(EIGHT, (POD,) * 8)], 8)


@pytest.mark.slow
@pytest.mark.parametrize("prices", fleet_costs.PRICE_LISTS)
@pytest.mark.parametrize("seed", range(3))
def test_a_random_fleet_comes_to_rest_with_no_merge_left(prices, seed):
    found = fleet_costs.cost_of(prices, seed)
    assert found.cheapest - fleet_costs.ROUNDING <= found.after <= found.before
    assert not found.missed
