"""The table of lost work; `make bench ONLY=least-loss` plays more worlds."""

from dra_bench import least_loss
from dra_bench.least_loss import Reclaim
from dra_histories.checker.promise.wrongful import Loss


def test_a_row_has_the_median_the_95th_percentile_and_the_ratio_of_the_sums():
    losses = [*[Loss(1, 10, 10)] * 9, Loss(16, 90, 30)]

    rows = least_loss.table([Reclaim(0, one) for one in losses]).rows

    assert rows[0] == ("all", "10", "90", "1.00", "3.00", "1.50")
    assert rows[2] == ("for a gang of 8 to 16", "1", "0", "3.00", "3.00", "3.00")


def test_no_reclaim_loses_less_than_the_least():
    found = least_loss.measure(print, 4)

    assert found
    assert all(one.loss.least <= one.loss.ours for one in found)
