"""No GPU goes to two bound pods beside a kube-scheduler with its default settings, which writes long after it decides.

DRA_BURST=200 DRA_FREED=8 DRA_FREED_SECONDS=12 give the sizes that the manual reports.
"""

import os
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from dra_builders.manifests import from_template
from dra_cluster.mirror import CLAIMS, PODS
from dra_cluster.witness import exclusive_devices

GPUS = 8
BURST = int(os.environ.get("DRA_BURST", "50"))
FREED = int(os.environ.get("DRA_FREED", "2"))
FREED_SECONDS = float(os.environ.get("DRA_FREED_SECONDS", "0"))
SCHEDULERS = {"theirs": "default-scheduler", "ours": "dra-scheduler"}

pytestmark = pytest.mark.parametrize("by", ["template", "name", "plugin"])


def supply(world, by, nodes):
    for number in range(nodes):
        if by == "plugin":
            world.node(f"n{number}", resources={world.resource: str(GPUS)})
        else:
            world.gpu_node(f"n{number}", GPUS)
    if by != "plugin":
        world.gpu_template(world.gpu_class(extended=world.resource))
    for owner in SCHEDULERS:
        submit(world, by, owner, ["probe"])
        world.bound(f"{owner}-probe")


def submit(world, by, owner, names):
    claims, limits = ([from_template("gpu", "gpus")], None) if by == "template" else ([], {world.resource: 1})
    for name in names:
        world.pod(f"{owner}-{name}", *claims, limits=limits, schedulerName=SCHEDULERS[owner])


def until_bound(world, count):
    while (bound := len(world.bound_pods())) < count:
        world.mirror.until(lambda: len(world.bound_pods()) > bound, f"more than {bound} of {count} pods to be bound")


def given_twice(world, by):
    pods = [one for one in world.api.items(PODS, namespace=world.namespace) if one["spec"].get("nodeName")]
    if by == "plugin":
        return sum(max(count - GPUS, 0) for count in Counter(one["spec"]["nodeName"] for one in pods).values())
    uids, claims = {one["metadata"]["uid"] for one in pods}, world.api.items(CLAIMS, namespace=world.namespace)
    used = [one for one in claims if any(user["uid"] in uids for user in one["status"].get("reservedFor", ()))]
    assert len(used) == len(pods)
    return len(used) - len({device for one in used for device in exclusive_devices(one)})


def test_all_pods_of_two_bursts_are_bound_and_no_gpu_twice(contest, by):
    supply(contest, by, nodes=BURST * 5 // 16)
    with ThreadPoolExecutor(8) as pool:
        created = [pool.submit(submit, contest, by, owner, [number]) for number in range(BURST) for owner in SCHEDULERS]
    for one in created:
        one.result()

    until_bound(contest, 2 * BURST + len(SCHEDULERS))
    assert given_twice(contest, by) == 0


def test_a_freed_gpu_goes_to_one_pod_and_the_loser_says_so(contest, by):
    supply(contest, by, nodes=2)
    submit(contest, by, "ours", [f"old{number}" for number in range(2 * GPUS - len(SCHEDULERS))])
    until_bound(contest, 2 * GPUS)
    for owner in SCHEDULERS:
        submit(contest, by, owner, range(16))
    for name in (f"{owner}-{number}" for owner in SCHEDULERS for number in range(16)):
        contest.pending(name, "0/")

    for number in range(FREED):
        contest.remove(PODS, f"ours-old{number}")
        contest.mirror.see(PODS, contest.namespace, f"ours-old{number}")
        until_bound(contest, 2 * GPUS)
        time.sleep(FREED_SECONDS)
        contest.mirror.catch_up(contest.namespace)
        # The next release would hide an overbooked node.
        assert given_twice(contest, by) == 0

    contest.pending("ours-15", "keeps losing room to default-scheduler")
