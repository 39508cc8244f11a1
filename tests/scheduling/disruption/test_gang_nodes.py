"""The nodes of running gangs stay, and those of a job that cannot start do not stay for ever."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import queue
from dra_builders.groups import pod_group
from dra_builders.storage_manifests import ZONE, accessible_from, csi_volume, volume_claim
from dra_cases.fleet import BORN, NOW, Fleet
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.disruption import DisruptionView, Ineligible
from dra_scheduling.disruption.candidates import (
    REFUSED_POD_SECONDS,
    Candidate,
    NodeActivity,
    survey,
)
from dra_scheduling.inventory.nominations import NOMINATED_PODS
from dra_scheduling.model.crds.instancetypes import InstanceTypeStatus

MEMBER = {"pod-group-name": "g"}


@pytest.mark.parametrize(
    ("minimum", "protection"), [(1, ""), (2, "pod default/one is a member of a running gang, PodGroup default/g")]
)
def test_only_a_gang_protects_its_nodes(minimum: int, protection: str) -> None:
    fleet = Fleet()
    fleet.show(pod_group("g", {"min": minimum}))
    fleet.node("a")
    for name in ("one", "two"):
        fleet.pod(name, "a", notes=MEMBER)

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(NOW), NodeActivity())

    assert isinstance(found, Candidate)
    assert found.protection == protection


@pytest.mark.parametrize(("early", "kind"), [(1, Ineligible), (0, Candidate)])
@pytest.mark.parametrize(
    ("backoff_ends", "kept"),
    [
        ({}, 180),
        ({"launch_retry_after": -1}, 180),
        ({"launch_retry_after": 300}, 600),
        ({"registration_retry_after": 300}, 600),
        ({"retry_after": 300}, 600),
    ],
)
def test_a_gang_without_its_other_nodes_keeps_an_empty_one_for_a_while(backoff_ends, kept, early, kind) -> None:
    fleet, age = Fleet(), kept - early
    status = InstanceTypeStatus(**{name: time_of(seconds_of(BORN) + end) for name, end in backoff_ends.items()})
    fleet.cluster.apply(replace(fleet.cluster.inventory.instance_types["gpu-1"], status=status))
    fleet.show(pod_group("g", {"min": 2}))
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", notes=MEMBER)

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(BORN) + age, NodeActivity())

    assert isinstance(found, kind)


@pytest.mark.parametrize(
    ("limit", "age", "kind"),
    [(0, REFUSED_POD_SECONDS - 1, Ineligible), (0, REFUSED_POD_SECONDS, Candidate), (4000, 86_400, Ineligible)],
)
def test_a_pod_over_its_queues_limit_keeps_an_empty_node_for_a_while(limit: int, age: float, kind: type) -> None:
    fleet = Fleet()
    fleet.show(queue("p", {"resources": {"cpu": {"quota": 0, "limit": limit}}}))
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", labels={"kai.scheduler/queue": "p"})

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(BORN) + age, NodeActivity())

    assert isinstance(found, kind)


@pytest.mark.parametrize(
    ("zone", "age", "kind"),
    [
        ("zone-b", REFUSED_POD_SECONDS - 1, Ineligible),
        ("zone-b", REFUSED_POD_SECONDS, Candidate),
        (None, REFUSED_POD_SECONDS, Candidate),
        ("zone-a", 86_400, Ineligible),
    ],
)
def test_a_pod_whose_volume_is_elsewhere_or_gone_keeps_an_empty_node_for_a_while(zone, age, kind) -> None:
    fleet = Fleet()
    if zone:
        bound = {"name": "c", "namespace": "default", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        fleet.show(csi_volume("v", "", "disk", nodeAffinity=accessible_from(ZONE, zone)))
        fleet.show(volume_claim("c", "", volumeName="v") | {"metadata": bound, "status": {"phase": "Bound"}})
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", spec={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "c"}}]})

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(BORN) + age, NodeActivity())

    assert isinstance(found, kind)


def test_a_node_that_is_not_as_promised_stays_so_that_no_other_is_launched() -> None:
    fleet = Fleet()
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    node = fleet.cluster.nodes["a"].node
    fleet.cluster.apply(replace(node, metadata=replace(node.metadata, labels={**node.metadata.labels, ZONE: "other"})))
    fleet.pod("one", gpus=1, spec={"nodeSelector": {ZONE: "zone-a"}})

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(BORN) + 86_400, NodeActivity())

    assert "pod default/one is nominated to it" in str(found)


def test_a_pod_that_waits_for_a_resource_claim_keeps_its_node() -> None:
    fleet = Fleet()
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", claims={"gpu": "to-come"})

    (found,) = survey(DisruptionView(fleet.cluster), seconds_of(BORN) + REFUSED_POD_SECONDS, NodeActivity())

    assert "pod default/one is nominated to it" in str(found)
