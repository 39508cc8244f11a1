"""What `dra simulate` makes of budgets as people write them."""

import json

import pytest

from dra_cases.command import as_list, dra

CONTAINER = {"name": "c", "image": "i", "resources": {"requests": {"cpu": "1"}}}
SPEC = {"schedulerName": "dra-scheduler", "containers": [CONTAINER]}
NODE = {
    "apiVersion": "v1",
    "kind": "Node",
    "metadata": {"name": "n"},
    "status": {"allocatable": {"cpu": 4, "pods": 99}},
}


def simulated(spec, kind="ReplicaSet", **budget):
    """Four pods without a status fill the node, and four of a higher priority wait."""
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "web", "uid": "web", "controller": True}
    low = {"namespace": "default", "labels": {"app": "web"}, "ownerReferences": [owner]}
    pod = {"apiVersion": "v1", "kind": "Pod"}
    objects = [
        NODE,
        *(pod | {"metadata": low | {"name": f"low-{n}"}, "spec": SPEC | {"nodeName": "n"}} for n in range(4)),
        *(
            pod | {"metadata": {"name": f"high-{n}", "uid": f"high-{n}"}, "spec": SPEC | {"priority": 9}}
            for n in range(4)
        ),
        {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"}}
        | {"spec": {"selector": {"matchLabels": {"app": "web"}}, **spec}, **budget},
    ]
    return dra("simulate", "-", "--evict", "--no-brake", text=as_list(objects))


@pytest.mark.parametrize(
    ("spec", "more", "evicted"),
    [
        ({"minAvailable": 1}, {}, 3),
        ({"minAvailable": 4}, {}, 0),
        ({"minAvailable": "51%"}, {}, 1),
        ({"maxUnavailable": 1}, {}, 1),
        ({"maxUnavailable": "26%"}, {}, 2),
        ({"maxUnavailable": 1}, {"kind": "Job"}, 0),
        ({"minAvailable": 2}, {"kind": "Job"}, 2),
        ({}, {}, 0),
        ({"minAvailable": 1}, {"status": {"disruptionsAllowed": 0}}, 0),
        ({"minAvailable": 1}, {"metadata": {"name": "web", "generation": 2}, "status": {"observedGeneration": 1}}, 3),
    ],
)
def test_a_budget_without_a_current_status_gets_that_of_the_controller(spec, more, evicted):
    ended = simulated(spec, **more)

    assert (ended.err, len(json.loads(ended.out)["evictions"])) == ("", evicted)


def test_an_amount_that_is_no_number_or_percentage_is_named():
    ended = simulated({"minAvailable": "half"})

    assert ended.code != 0
    assert "PodDisruptionBudget default/web: $.spec.minAvailable" in ended.err
