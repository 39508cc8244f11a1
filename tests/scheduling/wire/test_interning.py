import json
from typing import Any

import pytest

from dra_builders import nvidia, worlds
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimSpec
from dra_scheduling.model.expiry import expire_caches
from dra_scheduling.model.pods import Node, Pod, PodSpec
from dra_scheduling.model.slices import Device, ResourceSlice
from dra_scheduling.wire import read_as, write_value


def raw_slice(name: str, memory: str = "10Gi") -> dict[str, Any]:
    draw = {"counterSet": "gpu-0", "counters": {"memory": {"value": memory}}}
    device = {
        "name": "gpu-0-part",
        "attributes": {"model": {"string": "H100"}, "uuid": {"string": name}},
        "capacity": {"memory": {"value": memory}},
        "consumesCounters": [draw],
    }
    pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": "gpu.example.com", "nodeName": name, "pool": pool, "devices": [device]}
    return {"metadata": {"name": name}, "spec": spec}


def device_of(name: str, memory: str = "10Gi") -> Device:
    return read_as(ResourceSlice, raw_slice(name, memory)).spec.devices[0]


def test_what_two_slices_say_alike_is_held_once() -> None:
    one, other = device_of("n1"), device_of("n2")

    assert one.name is other.name
    assert one.attributes["model"] is other.attributes["model"]
    assert one.capacity is other.capacity
    assert one.consumes_counters is other.consumes_counters


def test_partitions_of_one_card_and_profile_share_their_attributes_and_all_cards_their_counters() -> None:
    raws = [*nvidia.partitioned("n1"), *nvidia.partitioned("n2")]

    specs = [read_as(ResourceSlice, raw).spec for raw in raws]

    devices = [one for spec in specs for one in spec.devices]
    assert len({id(one.attributes) for one in devices}) == 2 * nvidia.CARDS * (1 + len(nvidia.PROFILES))
    assert specs[0].shared_counters[0].counters is specs[0].shared_counters[1].counters
    written = json.loads(json.dumps(list(map(write_value, devices))))
    assert written == [one for raw in raws for one in raw["spec"].get("devices", ())]


def test_equal_attributes_keep_their_order() -> None:
    raw = raw_slice("n")
    (first,) = devices = raw["spec"]["devices"]
    devices.append({"name": "other", "attributes": dict(reversed(first["attributes"].items()))})

    assert list(read_as(ResourceSlice, raw).spec.devices[1].attributes) == ["uuid", "model"]


def test_what_two_slices_say_differently_stays_apart() -> None:
    one, other = device_of("n1"), device_of("n2", "20Gi")

    assert (one.attributes["uuid"].string, other.attributes["uuid"].string) == ("n1", "n2")
    assert str(one.capacity["memory"].value) == "10Gi"
    assert str(other.capacity["memory"].value) == "20Gi"
    assert str(other.consumes_counters[0].counters["memory"].value) == "20Gi"


def test_a_slice_with_shared_parts_is_written_as_it_was_read() -> None:
    device_of("n1")

    written = json.loads(json.dumps(write_value(device_of("n2"))))

    assert written == raw_slice("n2")["spec"]["devices"][0]


def test_replicas_share_their_containers_unless_an_amount_differs() -> None:
    first, second, larger = (read_as(Pod, next(worlds.pod("p", {"cpu": cpu}))) for cpu in (1, 1, 2))

    assert first.spec.containers is second.spec.containers
    assert first.spec.containers != larger.spec.containers


def test_nodes_share_their_images() -> None:
    raw = {"metadata": {"name": "n"}, "status": {"images": [{"names": ["app:1"], "sizeBytes": 5}]}}

    assert read_as(Node, raw).status.images[0] is read_as(Node, raw).status.images[0]


def test_parts_of_different_types_with_the_same_json_stay_apart() -> None:
    empty = {"metadata": {"name": "a"}, "spec": {}}

    specs = [read_as(kind, empty).spec for kind in (ResourceClaim, Pod, ResourceClaim)]

    assert list(map(type, specs)) == [ResourceClaimSpec, PodSpec, ResourceClaimSpec]


@pytest.mark.parametrize("phases", [(None, "Pending"), ("Pending", None)])
def test_a_default_phase_is_written_only_if_it_was_read(phases: tuple[str | None, ...]) -> None:
    expire_caches()
    for number, phase in enumerate(phases):
        # Statuses that differ, so that only their texts are shared.
        status = {"nominatedNodeName": f"{phases}-{number}", **({"phase": phase} if phase else {})}
        raw = json.loads(json.dumps({"metadata": {"name": "p"}, "status": status}))

        assert write_value(read_as(Pod, raw))["status"] == status
