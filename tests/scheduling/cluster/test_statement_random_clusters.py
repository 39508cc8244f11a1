"""In any cluster, with every device feature, a statement that is left or rolled back has changed nothing at all."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dra_cases.random_clusters import living_cluster
from dra_cases.sampling import sample_size
from dra_cases.trials import (
    OPERATIONS,
    Operation,
    allocate_each,
    answers_of,
    carry_out,
    events_of_emptying,
    nodes_for,
    operations,
    state_of,
)
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.disruption import simulate_without
from dra_scheduling.provisioning import plan

pytestmark = pytest.mark.slow

seeds = st.integers(0, 10_000)


def orders_of(cluster: Cluster) -> dict[str, list[str]]:
    """Return the nodes that take each pending pod, the best first, as the kept answers have it."""
    with cluster.statement() as asking:
        return {pod.metadata.name: nodes_for(cluster, asking, pod) for pod in cluster.pending()}


def seen_of(cluster: Cluster) -> tuple[object, ...]:
    """Return all that anybody is told about the cluster: its state, its decisions and its plans."""
    # Orders first, so that every class is ranked before the cycle. When a device that many nodes reach is taken, only
    # the best node is scored anew: a class that is first ranked after that may prefer another node, trial or not.
    return state_of(cluster), orders_of(cluster), answers_of(cluster), plan(cluster, cluster.pending())


@settings(max_examples=sample_size(120, every=6), deadline=None)
@given(seeds, operations, st.integers(1, 13))
def test_a_statement_that_is_left_leaves_the_cluster_as_a_fresh_one(
    seed: int, done: list[Operation], pace: int
) -> None:
    cluster = living_cluster(seed)
    if pace % 2:
        answers_of(cluster)
    before = cluster.changes.mark()
    with cluster.statement() as statement:
        for number, one in enumerate(done, start=1):
            carry_out(cluster, statement, one)
            if number % pace == 0:
                answers_of(cluster)
    assert cluster.changes.mark() == before
    fresh = seen_of(living_cluster(seed))
    assert seen_of(cluster) == fresh
    cluster.forget_answers()
    assert seen_of(cluster) == fresh
    assert events_of_emptying(cluster) == events_of_emptying(living_cluster(seed))


@settings(max_examples=sample_size(60, every=6), deadline=None)
@given(seeds, operations, operations)
def test_a_rollback_leaves_what_was_done_before_its_checkpoint(
    seed: int, kept: list[Operation], done: list[Operation]
) -> None:
    cluster = living_cluster(seed)
    with cluster.statement() as statement:
        for one in kept:
            carry_out(cluster, statement, one)
        point, before, answers = statement.checkpoint(), state_of(cluster), answers_of(cluster)
        for _ in range(2):
            for one in done:
                carry_out(cluster, statement, one)
                answers_of(cluster)
            statement.rollback(point)
            assert state_of(cluster) == before
            assert answers_of(cluster) == answers
    assert seen_of(cluster) == seen_of(living_cluster(seed))


@settings(max_examples=sample_size(40), deadline=None)
@given(seeds, operations)
def test_what_was_decided_outlasts_later_trials(seed: int, done: list[Operation]) -> None:
    cluster, untouched = living_cluster(seed), living_cluster(seed)
    for each in (cluster, untouched):
        allocate_each(each, each.pending())
    with cluster.statement() as statement:
        for one in done:
            carry_out(cluster, statement, one)
    for node in sorted(cluster.nodes):
        simulate_without(cluster, [node])
    assert seen_of(cluster) == seen_of(untouched)
    assert events_of_emptying(cluster) == events_of_emptying(untouched)


def test_every_operation_of_a_statement_is_drawn() -> None:
    methods = {name for name, value in vars(Statement).items() if callable(value) and not name.startswith("_")}
    assert methods - OPERATIONS.keys() == {"checkpoint", "rollback"}
