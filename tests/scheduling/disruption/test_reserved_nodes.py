"""No pod is evicted towards room that a reservation may refuse its replacement."""

import pytest
from msgspec.structs import replace

from dra_cases.fleet import NOW, Fleet
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.disruption import DisruptionView, WhatIfOptions, next_decision
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.model.crds.holds import RESERVATION, Beneficiary, Hold, ReservationTerms, ReservedRoom
from dra_scheduling.model.ids import ObjectKey

OPTIONS = WhatIfOptions(now=NOW)


def with_room_lent_for(seconds):
    """Return a cluster whose pod on node a has 600 of its 3,600 seconds left, and whose node b is reserved."""
    fleet, now = Fleet(), seconds_of(NOW)
    fleet.node("a", "gpu-1")
    fleet.node("b", "gpu-4", notes={"karpenter.sh/do-not-disrupt": "true"})
    fleet.pod("one", "a", gpus=1, spec={"activeDeadlineSeconds": 3600})
    cluster = fleet.cluster
    pod = cluster.pod(ObjectKey("default", "one"))
    cluster.apply(replace(pod, status=replace(pod.status, start_time=time_of(now - 3000))))
    room = ReservedRoom(terms=ReservationTerms(lent_until=now + seconds, is_end_known=True), amounts={"cpu": 10**12})
    cluster.holds.put(Hold(kind=RESERVATION, id="b", node="b", beneficiary=Beneficiary(name="big"), reservation=room))
    cluster.reservations.now = now
    return cluster


@pytest.mark.parametrize(("seconds", "node"), [(3599, ""), (3600, "b")])
def test_a_moved_pod_has_its_whole_run_time_ahead(seconds, node):
    assert [one.node for one in simulate_without(with_room_lent_for(seconds), ["a"], OPTIONS).moves] == [node]


@pytest.mark.parametrize("seconds", [700, 3601], ids=["the old pod would end in time", "too late after the eviction"])
def test_consolidation_waits_for_the_end_of_a_reservation(seconds):
    cluster = with_room_lent_for(seconds)
    assert next_decision(DisruptionView(cluster), OPTIONS) is None
    cluster.holds.end(*cluster.holds.of_kind(RESERVATION))
    assert next_decision(DisruptionView(cluster), OPTIONS).message == "its pods have room on b"
