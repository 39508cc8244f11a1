"""KAI's `safeToDisrupt` and `consolidationMinRuntime` keep a node from being consolidated, but not from drifting."""

import pytest

from dra_cases.fleet import NOW, Fleet, Json
from dra_scheduling.disruption import DisruptionView, WhatIfOptions, next_decision

KEY = "kai.scheduler/safe-to-disrupt"
UNSAFE = "pod default/of-a is marked as not safe to disrupt"
YOUNG = "pod default/of-a is within the consolidationMinRuntime of 90000s"
IN_TEAM = {"labels": {"kai.scheduler/queue": "team"}}
IN_GROUP = {"notes": {"pod-group-name": "g"}}


def queue(name: str, **spec: str) -> Json:
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def group(notes: Json, **spec: object) -> Json:
    meta = {"name": "g", "namespace": "default", "annotations": notes}
    return {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": meta, "spec": spec}


def owner(value: str) -> Json:
    meta = {"name": "o", "uid": "o", "namespace": "default", "annotations": {KEY: value}}
    return {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": meta, "spec": {"replicas": 2}}


def team(own: str | None) -> list[Json]:
    terms = {} if own is None else {"consolidationMinRuntime": own}
    return [queue("top", consolidationMinRuntime="25h"), queue("team", parentQueue="top", **terms)]


def mergeable(objects: list[Json], pod: Json) -> Fleet:
    """Two nodes that cost more than one for both pods, which are a day old."""
    fleet = Fleet()
    fleet.show(*objects)
    for name, more in (("a", pod), ("b", {"owner": "StatefulSet"})):
        fleet.node(name)
        fleet.pod(f"of-{name}", name, gpus=1, **more)
    return fleet


@pytest.mark.parametrize(
    ("objects", "pod", "why"),
    [
        ([], {"notes": {KEY: "false"}}, UNSAFE),
        ([], {"notes": {KEY: "0"}}, UNSAFE),
        ([], {"notes": {KEY: "true"}}, ""),
        ([], {"notes": {KEY: "no"}}, ""),
        ([owner("false")], {}, UNSAFE),
        ([owner("true")], {"notes": {KEY: "false"}}, ""),
        ([group({}, safeToDisrupt=False)], IN_GROUP, UNSAFE),
        ([group({KEY: "false"})], IN_GROUP, UNSAFE),
        ([group({}, safeToDisrupt=True)], IN_GROUP, ""),
        (team(None), IN_TEAM, YOUNG),
        (team("23h"), IN_TEAM, ""),
        (team("0s"), IN_TEAM, ""),
        (team(None), IN_TEAM | {"spec": {"schedulerName": "other"}}, ""),
    ],
)
def test_a_pod_keeps_its_node_and_the_event_says_why(objects, pod, why) -> None:
    told = []

    decision = next_decision(DisruptionView(mergeable(objects, pod).cluster), WhatIfOptions(now=NOW), tell=told.append)

    assert (decision is None) == bool(why)
    assert [one.message for one in told if one.claim.name == "claim-a"] == [why] * bool(why)


def test_a_drifted_node_goes_all_the_same() -> None:
    fleet = mergeable([], {"notes": {KEY: "false"}})
    fleet.pool("pool", template={"expireAfter": "1h"})

    decision = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW))

    assert (decision.reason, decision.claims[0].name) == ("Drifted", "claim-a")
