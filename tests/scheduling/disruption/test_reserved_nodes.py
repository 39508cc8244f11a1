"""No pod is evicted towards room that a reservation may refuse its replacement."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import queue
from dra_cases.fleet import NOW, Fleet
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.disruption import (
    DisruptionView,
    WhatIfOptions,
    first_steps,
    next_decision,
    next_steps,
)
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.model.crds.holds import (
    QUOTA,
    RESERVATION,
    Beneficiary,
    Hold,
    ReservationTerms,
    ReservedCeiling,
    ReservedQuota,
    ReservedRoom,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT
from dra_scheduling.nodeclaims.decision_annotations import annotated

OPTIONS = WhatIfOptions(now=NOW)


def with_room_lent_for(seconds):
    """Return a cluster whose pod on node a has 3,000 of its 3,600 seconds left, and whose node b is reserved."""
    fleet, now = Fleet(), seconds_of(NOW)
    fleet.node("a", "gpu-1")
    fleet.node("b", "gpu-4", notes={"karpenter.sh/do-not-disrupt": "true"})
    fleet.pod("one", "a", gpus=1, spec={"activeDeadlineSeconds": 3600})
    cluster = fleet.cluster
    pod = cluster.pod(ObjectKey("default", "one"))
    cluster.apply(replace(pod, status=replace(pod.status, start_time=time_of(now - 600))))
    room = ReservedRoom(terms=ReservationTerms(lent_until=now + seconds, is_end_known=True), amounts={"cpu": 10**12})
    cluster.holds.put(Hold(kind=RESERVATION, id="b", node="b", beneficiary=Beneficiary(name="big"), reservation=room))
    cluster.reservations.now = now
    return cluster


@pytest.mark.parametrize(("seconds", "node"), [(3599, ""), (3600, "b")])
def test_a_moved_pod_has_its_whole_run_time_ahead(seconds, node):
    assert [one.node for one in simulate_without(with_room_lent_for(seconds), ["a"], OPTIONS).moves] == [node]


@pytest.mark.parametrize("seconds", [3100, 3601], ids=["the old pod would end in time", "too late after the eviction"])
def test_consolidation_waits_for_the_end_of_a_reservation(seconds):
    cluster = with_room_lent_for(seconds)
    assert next_decision(DisruptionView(cluster), OPTIONS) is None
    cluster.holds.end(*cluster.holds.of_kind(RESERVATION))
    assert next_decision(DisruptionView(cluster), OPTIONS).message == "its pods have room on b"


def in_queue_of_four_cpus():
    fleet = Fleet()
    fleet.show(queue("p", {"resources": {"cpu": {"quota": 4000, "limit": 4000}}}))
    fleet.node("a", "gpu-1")
    fleet.node("b", "gpu-4", notes={"karpenter.sh/do-not-disrupt": "true"})
    for name, node in (("one", "a"), ("two", "b")):
        fleet.pod(name, node, labels={"kai.scheduler/queue": "p"})
    return fleet.cluster


def reserve(cluster, cpus, *, is_quota=False, of="p"):
    kept = ReservedCeiling(queue=of, resource="cpu", is_limit=True, is_quota=is_quota, amount=cpus * 10**9)
    room = ReservedQuota(terms=ReservationTerms(queue=of), awaited=("uid-one", "uid-two"), ceilings=(kept,))
    cluster.holds.put(
        Hold(kind=QUOTA, id="big", node="c", reason="for big", beneficiary=Beneficiary(name="big"), quota=room)
    )


@pytest.mark.parametrize("is_quota", [False, True])
@pytest.mark.parametrize(("cpus", "of", "stays"), [(4, "p", True), (3, "p", False), (4, "other", False)])
def test_a_pod_stays_if_its_replacement_needs_reserved_room_in_its_queue(cpus, of, stays, is_quota):
    cluster = in_queue_of_four_cpus()
    reserve(cluster, cpus, is_quota=is_quota, of=of)
    assert (next_decision(DisruptionView(cluster), OPTIONS) is None) == stays


def test_a_decision_is_given_up_once_the_room_in_the_queue_is_reserved():
    cluster = in_queue_of_four_cpus()
    mark = next(iter(first_steps(next_decision(DisruptionView(cluster), OPTIONS), NOW)))
    cluster.apply(annotated(mark.claim, {DISRUPTION: mark.record.text}))
    node = cluster.nodes["a"].node
    cluster.apply(replace(node, spec=replace(node.spec, taints=(DISRUPTED_TAINT,))))
    reserve(cluster, 4)
    (step,) = next_steps(DisruptionView(cluster), WhatIfOptions(now=time_of(seconds_of(NOW) + 60)))
    assert step.notice == "its pods would need room in their queue that is reserved for big"
