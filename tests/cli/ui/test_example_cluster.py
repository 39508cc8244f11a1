"""The cluster of `dra ui --example` is one that the scheduler leaves as it is."""

import pytest

from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import load
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_cli.simulation.simulate import simulate
from dra_scheduling.model.pods import Pod
from dra_showcase.morning import Morning


def test_the_scheduler_has_nothing_more_to_decide() -> None:
    world = complete(load([str(WEB_VIEW_EXAMPLE)]))

    result = simulate(world)

    assert (world.problems, world.unknown, world.stored_anyway) == ((), (), ())
    assert (result.assignments, result.evictions, result.node_claims) == ((), (), ())
    waiting = {pod.key for pod in world.of(Pod) if not pod.spec.node_name}
    assert {one.pod.key for one in (*result.pending, *result.nominations)} == waiting
    assert {one.pod.key.name for one in result.nominations} == {"chat-canary-0", "moe-train-0", "moe-train-1"}


@pytest.mark.slow
def test_make_example_places_the_pods_as_they_are_stored() -> None:
    stored = complete(load([str(WEB_VIEW_EXAMPLE)])).of(Pod)

    played = [one for one in Morning().play() if isinstance(one, Pod)]

    assert {pod.key: pod.spec.node_name for pod in played} == {pod.key: pod.spec.node_name for pod in stored}
