"""The cluster of `dra ui --example` is one that the scheduler leaves as it is."""

from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import load
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_cli.simulation.simulate import simulate
from dra_scheduling.model.pods import Pod


def test_the_scheduler_has_nothing_more_to_decide() -> None:
    world = complete(load([str(WEB_VIEW_EXAMPLE)]))

    result = simulate(world)

    assert (world.problems, world.unknown, world.stored_anyway) == ((), (), ())
    assert (result.assignments, result.evictions, result.node_claims) == ((), (), ())
    waiting = {pod.key for pod in world.of(Pod) if not pod.spec.node_name}
    assert {one.pod.key for one in (*result.pending, *result.nominations)} == waiting
    assert {one.pod.key.name for one in result.nominations} == {"chat-canary-0", "moe-train-0", "moe-train-1"}
