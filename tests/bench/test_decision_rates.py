from dra_bench.decision_rates import Rate, measure, table


def test_every_world_places_pods() -> None:
    equal, queues, mixed = measure(lambda _: None, size=2, runs=1)

    assert (equal.placed, queues.placed) == (16, 16)
    assert 0 < mixed.placed <= mixed.pods


def test_a_refused_pod_counts_as_decided() -> None:
    assert table([Rate("mixed", 125, 1_000, 900, 2.0)]).rows == (("mixed", "1,000 pods, 125 nodes", "500"),)
