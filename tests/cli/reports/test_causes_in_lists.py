"""The cause under which a list shows a job, for each kind of refusal. It is the same for both kinds of user."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.timed_worlds import maintenance, timed
from dra_cases.gpu_clusters import objects_of
from dra_cases.refused_sites import both_sites, with_waits
from dra_reports.listings.job_summaries import job_summaries
from dra_scheduling.basics.times import time_of
from dra_scheduling.wire import read

WORDS = ("--now", time_of(NOW), "--gpu", "a,gpu.nvidia.com", "--eviction", "off", "--fault-taints", "example.com/xid")
PLAIN = {"plain": {"count": 3}}
"""Most nodes have no devices, so theirs is the most frequent refusal."""
TAINTED = {"taints": ["team=x:NoSchedule"]}
SERVED, BY_PLUGIN = {"has": {GPU_NAME: 4}}, {"gpus": 1, "by": "plugin"}
BUSY, FOUR = {"busy": {"gpus": 3, "runs": "n"}}, {"n": {"gpus": 4}}
NO_CPU = {"busy": {"cpu": 6, "runs": "n"}}


def listed(objects):
    """Return the row of the waiting job called `job`."""
    whole, own = (job_summaries(one.snapshot) for one in both_sites(objects, *WORDS))
    rows = [each.by_key[key] for each in (whole, own) for key in each.waiting if key.name == "job"]
    assert len(rows) == 2
    assert (rows[0].cause, rows[0].message) == (rows[1].cause, rows[1].message)
    return rows[0]


def world(nodes, job, others=(), **more):
    pods = dict(others) | ({"job": job} if job else {})
    return objects_of(timed({"pools": {}, "nodes": PLAIN | nodes, "pods": pods} | more))


def reserved_for(pod):
    hold = {"kind": "reservation", "id": "n", "node": "n", "reason": f"for Pod default/{pod}"}
    hold |= {"reservation": {"terms": {}, "pools": ["a/n"]}, "beneficiary": ["default", pod, "Pod"]}
    kind = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "HoldSet"}
    return read(kind | {"metadata": {"name": "n"}, "spec": {"holds": [hold]}})


CASES = {
    "too few devices": (
        world(FOUR | {"small": {"gpus": 4, "cpu": 1}}, {"gpus": 4, "cpu": 2}, BUSY),
        ("NotEnoughDevices", "warn", "needs 4 devices of class a on one node; at most 1 is free"),
    ),
    "no CPU beside its devices": (
        world({"n": {"gpus": 4, "cpu": 8}}, {"gpus": 1, "cpu": 4}, NO_CPU),
        ("InsufficientResource", "warn", "needs 4 cpu on one node; at most 2 are free"),
    ),
    "no such device, and a full node": (
        world({"n": {"cpu": 8}}, {"gpus": 1, "cpu": 4}, NO_CPU),
        ("NoMatchingDevice", "bad", "no node has such a device"),
    ),
    "a taint beside its devices": (
        world({"n": {"gpus": 4} | TAINTED}, {"gpus": 1}),
        ("UntoleratedTaint", "bad", "on 1 node: "),
    ),
    "a taint beside its resource": (
        world({"n": SERVED | TAINTED}, BY_PLUGIN),
        ("UntoleratedTaint", "bad", "on 1 node: "),
    ),
    "a taint that marks a fault": (
        world({"n": {"gpus": 4, "taints": ["example.com/xid:NoSchedule"]}}, {"gpus": 1}),
        ("NodeFaulty", "bad", "on 1 node: faulty by the taint example.com/xid"),
    ),
    "no such resource, and a taint": (
        world({"n": TAINTED}, {"asks": {"a.com/cards": 1}}),
        ("ResourceNotServed", "bad", "a.com/cards"),
    ),
    "no CPU beside its resource": (
        world({"n": SERVED | {"cpu": 8}}, BY_PLUGIN | {"cpu": 4}, NO_CPU),
        ("InsufficientResource", "warn", "at most 2 are free"),
    ),
    "a reservation": (
        [*world(FOUR, {"gpus": 1}, BUSY | {"first": {"gpus": 4, "waited": 600}}), reserved_for("first")],
        ("NodeReserved", "warn", "reserved for Pod default/first"),
    ),
    "a gang": (
        world(FOUR, None, BUSY | {name: {"gpus": 2, "group": "job"} for name in "pq"}, groups={"job": {"min": 2}}),
        ("NotEnoughDevices", "warn", "at most 1 is free"),
    ),
    "a limit": (
        world(FOUR, {"gpus": 1, "queue": "q"}, {"busy": BUSY["busy"] | {"queue": "q"}}, quotas={"q": {"limit": 3}}),
        ("OverLimit", "warn", "queue q "),
    ),
    "a port": (
        world(FOUR, {"gpus": 1, "ports": [80]}, {"busy": {"runs": "n", "ports": [80]}}),
        ("HostPortTaken", "warn", "on 1 node: "),
    ),
    "a maintenance ahead": (
        world({"n": {"gpus": 4} | maintenance(2, 3)}, {"gpus": 1}),
        ("MaintenanceAhead", "warn", time_of(NOW + 2 * 3600)),
    ),
    "a maintenance": (
        world({"n": {"gpus": 4} | maintenance(-1, 3)}, {"gpus": 1}),
        ("NodeInMaintenance", "warn", time_of(NOW + 3 * 3600)),
    ),
}


@pytest.mark.parametrize(("objects", "expected"), CASES.values(), ids=CASES)
def test_the_cause_is_that_of_the_nodes_that_could_serve(objects, expected):
    reason, tone, excerpt = expected

    row = listed(with_waits(objects, *WORDS))

    assert (row.cause.reason, row.cause.tone) == (reason, tone), row.message
    assert excerpt in row.message
    assert " " in row.cause.title


def test_the_message_of_an_older_scheduler_is_shown_as_it_is():
    message = "0/4 nodes fit: on 1: Insufficient cpu, needs 4 (2 free at most); see `dra explain`"
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    objects = world(FOUR, {"gpus": 4, "status": {"conditions": [condition]}}, BUSY)

    row = listed(objects)

    assert (row.cause.title, row.message) == ("No node fits", message)
    assert message in both_sites(objects, *WORDS)[1].get("/pods/default/job").html
