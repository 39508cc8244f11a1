"""Lists that are read straight from their JSON, and the parts that objects share."""

import orjson
import pytest

from dra_bench import team
from dra_scheduling.model.base import LAST_APPLIED_ANNOTATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read, read_as, write
from dra_scheduling.wire.interning import KEPT_BYTES, share_with_former
from dra_scheduling.wire.objects import read_list


def replica(name: str, node: str = "n1", **metadata: object) -> dict:
    template = team.job("train", 2)["spec"]["template"]
    meta = {**template["metadata"], "name": name, "uid": name, "creationTimestamp": team.SINCE, **metadata}
    made = {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {**template["spec"], "nodeName": node}}
    claims = [{"name": "gpu", "resourceClaimName": f"{name}-gpu"}]
    return {**made, "status": {**team.running(made), "resourceClaimStatuses": claims}}


def page(*items: dict) -> bytes:
    return orjson.dumps({"metadata": {"resourceVersion": "7", "continue": "next"}, "items": items})


def test_a_page_has_the_values_that_its_objects_have_one_by_one() -> None:
    applied = replica("c", annotations={LAST_APPLIED_ANNOTATION: "{}"})
    for raw in (*team.supply(), *team.workloads(), *team.daemon_sets(), replica("a"), applied):
        value = read(raw)
        listed = read_list(type(value), page(raw))
        assert listed.items == [value]
    assert (listed.metadata.resource_version, listed.metadata.token) == ("7", "next")
    assert not listed.items[0].metadata.annotations


@pytest.mark.parametrize("metadata", [{"labels": None}, {"labels": {"a": 1}}, {"name": ""}])
def test_a_page_with_a_null_or_a_problem_is_left_to_the_reader_of_single_objects(metadata: dict) -> None:
    odd = replica("b")
    odd["metadata"] |= metadata
    assert read_list(Pod, page(replica("a"), odd)) is None


def test_replicas_share_what_is_equal_and_keep_what_is_their_own() -> None:
    *_, one, other = read_list(Pod, page(replica("first"), replica("second"), replica("a"), replica("b", "n2"))).items

    assert one.metadata.labels is other.metadata.labels
    assert one.spec.containers is other.spec.containers
    assert one.status.conditions is other.status.conditions
    written = write(other)
    assert (written["metadata"]["uid"], written["spec"]["nodeName"]) == ("b", "n2")
    assert written["status"]["resourceClaimStatuses"][0]["resourceClaimName"] == "b-gpu"
    assert [volume.name for volume in other.spec.volumes] == ["data", "token"]


def test_a_pod_keeps_its_parts_over_an_update_long_after_they_were_forgotten() -> None:
    former = read_as(Pod, replica("a"))
    read_as(Pod, replica("large", annotations={"text": "x" * KEPT_BYTES}))
    now = read_as(Pod, replica("a", labels={"new": "label"}))
    assert now.spec.containers is not former.spec.containers

    share_with_former(now, former)

    assert now.spec is former.spec
    assert now.metadata.labels == {"new": "label"}
