"""Which pods Karpenter may count on a NodeClaim for, and that they are searched for only once."""

from collections.abc import Iterator

import pytest
from msgspec.structs import replace

from dra_builders.karpenter import their_claim
from dra_builders.worlds import manifests
from dra_operator.roles.nodeclaims.asking_pods import AskingPods
from dra_operator.watch.cache import Cache
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as

ASKS = {"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]}}


class CountingCache(Cache):
    scans = 0

    def of_kind(self, kind: type) -> Iterator:
        self.scans += 1
        return super().of_kind(kind)


def made[T](kind: type[T], world: dict) -> T:
    return read_as(kind, next(raw for raw in manifests(world) if raw["kind"] == kind.__name__))


def pod(name: str, **said: object) -> Pod:
    return made(Pod, {"pods": {name: ASKS | said}})


def claim(zone: str = "z1") -> NodeClaim:
    return made(NodeClaim, {"nodeclaims": {"c": their_claim({}) | {"is": {"zone": zone}}}})


def following(*pods: Pod) -> tuple[AskingPods, CountingCache]:
    cache = CountingCache()
    for known in pods:
        cache.put(known)
    return AskingPods(cache, {pods[0].spec.scheduler_name}), cache


def test_after_one_search_it_goes_by_the_events_of_pods() -> None:
    first, second, theirs = pod("first"), pod("second"), claim()
    asking, cache = following(first)
    assert list(asking.taken_by(theirs)) == [first]

    for changed in (second, pod("large", cpu=2), pod("first", runs="n")):
        asking.note(changed, is_gone=False)
    assert list(asking.taken_by(replace(theirs, status=replace(theirs.status, node_name="n")))) == [second]
    asking.note(second, is_gone=True)

    assert (list(asking.taken_by(theirs)), cache.scans) == ([], 1)


@pytest.mark.parametrize("label", ["topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"])
def test_it_searches_again_when_the_nodeclaim_has_other_labels(label: str) -> None:
    choosy = pod("p", spec={"nodeSelector": {label: "z2"}})
    asking, _ = following(choosy)

    assert [list(asking.taken_by(claim(zone))) for zone in ("z1", "z2")] == [[], [choosy]]
