"""A job whose pods have failed is listed as failed, on the page and in the terminal."""

import json
import re

import pytest

from dra_cases.command import as_list, dra
from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_objects
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup, PodGroupSpec
from dra_scheduling.wire import read, write

GROUP = write(PodGroup(ObjectMeta(name="train", namespace="team"), PodGroupSpec(min_member=1)))


def ended(number, minute, phase):
    pod = waiting_pod(f"p{number}")
    pod["metadata"] |= {
        "creationTimestamp": f"2026-01-01T11:0{minute}:00Z",
        "annotations": {POD_GROUP_ANNOTATION: "train"},
    }
    return pod | {"spec": pod["spec"] | {"nodeName": "n"}, "status": {"phase": phase}}


@pytest.mark.parametrize(
    ("pods", "state"),
    [
        ([(0, "Failed")], "failed"),
        ([(0, "Succeeded")], "finished"),
        ([(0, "Failed"), (0, "Succeeded")], "failed"),
        ([(0, "Failed"), (1, "Succeeded")], "finished"),
    ],
)
def test_a_job_has_failed_unless_a_later_pod_has_succeeded(pods, state):
    objects = [GROUP, *(ended(number, *one) for number, one in enumerate(pods))]
    page = site_of_objects(map(read, objects)).get(f"/jobs?state={state}").html

    assert re.findall(r'class="badge \w+">(\w+)<', page) == [state.capitalize()]
    for asked in (state, "finished"):
        listed = dra("jobs", "--state", asked, "-f", "-", text=as_list(objects))
        assert [one["state"] for one in json.loads(listed.out)] == [state]
