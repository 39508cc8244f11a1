"""`schedule` is for programs that have no loop. All other tests drive `Scheduler`."""

import pytest

from dra_builders.gpu_worlds import members, racks
from dra_builders.values import claim, device_class, devices, node, pod, request, resource_slice
from dra_cases import Case, cases
from dra_cases.gpu_clusters import cluster_of
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_loop.decide_pods import decide_pods
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import by_steps, schedule
from dra_scheduling.cycle.search_policy import POD_STEPS
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.assignments import Assignment, CycleResult, Outcome, OutOfBudget


def filled(objects, **settings) -> Cluster:
    cluster = Cluster(**settings)
    for value in objects:
        cluster.apply(value)
    return cluster


def by_pod(result: CycleResult) -> dict[ObjectKey, Outcome]:
    return {one.pod.key: one for one in result.outcomes}


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("case", cases(), ids=lambda case: case.name)
def test_pods_are_placed_as_the_scheduler_places_them(case: Case) -> None:
    world = complete(RawManifests(manifests=tuple(Manifest(file=case.path.name, raw=raw) for raw in case.objects)))
    one, other = (filled(world.objects, features=case.features) for _ in range(2))

    assert by_pod(schedule(one, one.pending())) == by_pod(decide_pods(other))


def test_one_member_brings_the_minimum_of_its_gang_along_and_surplus_has_a_turn_only_if_named() -> None:
    cluster = cluster_of(
        racks("8:a 8:a"), {"groups": {"g": {"min": 2}}, "pods": {"p": members({"are": "4x1", "group": "g"})}}
    )

    first = schedule(cluster, cluster.pending()[:1]).outcomes
    rest = schedule(cluster, cluster.pending()).outcomes

    assert [[type(one) for one in outcomes] for outcomes in (first, rest)] == [[Assignment] * 2] * 2


def test_each_pod_has_a_budget_of_its_own() -> None:
    pods = [pod(name, claims={"gpu": name}) for name in ("a", "b")]
    claims = [claim(one.metadata.name, request(), owner=one) for one in pods]
    cluster = filled([device_class(), node("n1"), resource_slice("gpus", devices(1), node="n1"), *claims, *pods])
    budgets = [SearchBudget(steps=POD_STEPS, is_late=lambda: True), by_steps()]

    result = schedule(cluster, pods, lambda: budgets.pop(0))

    assert [type(one) for one in result.outcomes] == [OutOfBudget, Assignment]
    assert result.search_steps > 0
