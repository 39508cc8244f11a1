import time

import pytest
from msgspec.structs import replace

from dra_apiserver.client import MemoryApi
from dra_builders.values import node, pod
from dra_operating.loop import run_briefly
from dra_operating.objects import bind_request
from dra_operator.api.binder_ports import KubePods
from dra_operator.api.events import Recorder
from dra_operator.roles.scheduler.writers.plain_pods import PlainPodBinder
from dra_operator.roles.scheduler.writers.writer import Reports
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import BindGroup
from dra_scheduling.cycle.events import WriteResult
from dra_scheduling.model.crds.bindrequests import FAILED, ExtendedResourceClaimAllocation
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, read, write

PLAIN = Assignment(pod=pod("p"), node="n1")
GROUPS = {
    "claim": (replace(PLAIN, pod=pod("p", claims={"gpu": "gpu"})),),
    "extended resource": (replace(PLAIN, extended=ExtendedResourceClaimAllocation()),),
    "promise": (replace(PLAIN, was_promised=True),),
    "gang": (PLAIN, replace(PLAIN, pod=pod("q"))),
    "earlier BindRequest": (replace(PLAIN, pod=pod("failed")),),
}


class World:
    def __init__(self, *objects: KubernetesObject, **variables: str) -> None:
        self.api, cache = MemoryApi(), Cache()
        for value in objects:
            cache.put(read(self.api.server.put(write(value))))
        self.results: list[WriteResult] = []
        reports = Reports(ended=lambda _, result: self.results.append(result), refused=lambda *_: None)
        recorder = Recorder(self.api, "me", time.monotonic)
        self.binder = PlainPodBinder(Settings.from_environment(variables), KubePods(self.api), cache, recorder, reports)


@pytest.mark.parametrize("name", GROUPS)
def test_a_pod_that_needs_more_than_a_binding_gets_a_bind_request(name: str) -> None:
    assert not World(bind_request(pod("failed"), phase=FAILED)).binder.takes(BindGroup(GROUPS[name]))


def test_a_plain_pod_gets_a_bind_request_only_on_demand() -> None:
    assert World().binder.takes(BindGroup((PLAIN,)))
    assert not World(DRA_BIND_REQUESTS="all").binder.takes(BindGroup((PLAIN,)))


@pytest.mark.parametrize(
    ("objects", "writes", "result"),
    [
        ((pod("p"), node("n1")), ["create"], WriteResult.DONE),
        ((pod("p"),), [], WriteResult.DROPPED),
        ((node("n1"),), [], WriteResult.DROPPED),
        ((pod("p", node_name="n2"), node("n1")), [], WriteResult.DROPPED),
    ],
    ids=["unchanged", "node gone", "pod gone", "pod bound"],
)
async def test_a_decision_is_carried_out_only_if_it_still_holds(
    objects: tuple[KubernetesObject, ...], writes: list[str], result: WriteResult
) -> None:
    world = World(*objects)

    world.binder.submit(PLAIN, lambda: True)
    await run_briefly(world.binder.run())

    assert (world.api.verbs(), world.results) == (writes, [result])


def test_the_bound_pod_replaces_the_decision_about_it() -> None:
    cluster = Cluster()
    cluster.apply(PLAIN.pod)
    cluster.assume(PLAIN)

    cluster.apply(pod("p", node_name="n1"))

    assert (cluster.placements.assumed(), len(cluster.placements.pods_on("n1"))) == ((), 1)
