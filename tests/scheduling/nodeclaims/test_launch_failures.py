"""What is backed off after machines failed: their offerings, or the whole type."""

import pytest
from msgspec.structs import replace

from dra_scheduling.basics.times import time_of
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.model.crds.instancetypes import Failure, InstanceType, InstanceTypeStatus
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.launch_failures import failed, is_counted, succeeded
from dra_scheduling.wire import read_as

START = 1_767_225_600
WHOLE_TYPE: list[str] = []
# Machines as `minute of launch, zone, capacity type, outcome`; the outcome is known a minute later.
HISTORIES = {
    "one failure": (["0 a spot fails"], 1, ["a (spot)"]),
    "two in a row": (["0 a spot fails", "10 a spot fails"], 2, ["a (spot)"]),
    "three in a row": (["0 a spot fails", "10 a spot fails", "30 a spot fails"], 3, WHOLE_TYPE),
    "two capacity types": (["0 a spot fails", "2 a reserved fails"], 2, ["a (spot)", "a (reserved)"]),
    "two zones": (["0 a spot fails", "2 b spot fails"], 2, WHOLE_TYPE),
    "two zones at once": (["0 a spot fails", "0 b spot fails"], 1, WHOLE_TYPE),
    "the whole type stays": (["0 a spot fails", "0 b spot fails", "10 a spot fails"], 2, WHOLE_TYPE),
    "another zone works": (["0 a spot fails", "2 b spot works"], 0, ["a (spot)"]),
    "not in a row": (["0 a spot fails", "10 a spot fails", "12 b spot works", "30 a spot fails"], 1, ["a (spot)"]),
    "an old failure is forgotten": (["0 a spot fails", "2 b spot works", "30 b spot fails"], 1, ["b (spot)"]),
}


def after(value: InstanceType, machine: str) -> InstanceType:
    minute, zone, capacity_type, outcome = machine.split()
    made, now = (time_of(START + 60 * (int(minute) + later)) for later in (0, 1))
    labels = {ZONE_LABEL: zone, CAPACITY_TYPE_LABEL: capacity_type}
    registered = {"type": "Registered", "status": str(outcome == "works"), "lastTransitionTime": now}
    raw = {
        "metadata": {"name": "c", "creationTimestamp": made, "labels": labels},
        "spec": {"nodeClassRef": {"group": "g", "kind": "K", "name": "n"}, "requirements": []},
        "status": {"conditions": [registered]},
    }
    claim, failure = read_as(NodeClaim, raw), Failure.REGISTRATION
    step = succeeded(value, claim, failure) if outcome == "works" else failed(value, claim, failure, now)
    assert step is not None
    assert step.node_failed_at == ("" if outcome == "works" else now)
    status = InstanceTypeStatus(
        registration_failures=step.failures,
        registration_retry_after=step.retry_after,
        registration_failed_offerings=step.offerings,
    )
    value = replace(value, status=status)
    assert outcome == "works" or is_counted(value, claim, failure)
    return value


@pytest.mark.parametrize(("machines", "failures", "offerings"), HISTORIES.values(), ids=HISTORIES)
def test_the_whole_type_is_backed_off_only_after_two_zones_or_three_in_a_row(
    machines: list[str], failures: int, offerings: list[str]
) -> None:
    value = read_as(InstanceType, {"metadata": {"name": "t"}, "spec": {"offerings": [], "capacity": {}}})

    for machine in machines:
        value = after(value, machine)

    assert value.status.registration_retry_after
    assert value.status.registration_failures == failures
    assert [str(one) for one in value.status.registration_failed_offerings] == offerings
