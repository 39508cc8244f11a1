"""A group of Volcano needs both its `minMember` and the minimum of each task."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import VOLCANO_API, in_group, other_group
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.foreign_site import ForeignSite
from dra_cases.replays import machine, node_pool

with_restarts = pytest.mark.parametrize("restarts", [False, True])
TIMED = {"kai.scheduler/staleness-grace-period": "30s"}


def group(total):
    return other_group(VOLCANO_API, "g", minMember=total, minTaskMember={"ps": 1, "worker": 1})


def running(restarts, owner="", **metadata):
    """Four pods fill the node, of which three are needed."""
    site = ForeignSite(4, restarts=restarts)
    site.save(group(3), **metadata)
    site.pods("w1 w2 w3", in_group(VOLCANO_API, "g", "worker"), owner=owner)
    site.pods("z", in_group(VOLCANO_API, "g", "ps"), owner=owner)
    assert len(site.run()) == 4
    return site


@pytest.mark.parametrize("seed", range(60))
def test_a_gang_starts_exactly_if_some_choice_of_pods_meets_all_minimums(seed):
    dice = Random(seed)
    room, total, floors = [dice.randint(2, 5) for _ in "ab"], dice.randint(4, 5), Counter(a=1, b=dice.randint(1, 2))
    sizes = {f"{task}{n}": dice.randint(1, 3) for n, task in enumerate(["a", "b", *dice.choices("abbc", k=4)])}
    site = ForeignSite(*room)
    site.save(other_group(VOLCANO_API, "g", minMember=total, minTaskMember=dict(floors)))
    for name, gpus in sizes.items():
        site.pods(name, in_group(VOLCANO_API, "g", name[0]), gpus)

    def is_valid(places):
        fits = all(sum(sizes[one] for one in places if places[one] == f"n{n}") <= room[n] for n in (0, 1))
        return fits and len(places) >= total and Counter(one[0] for one in places) >= floors

    choices = (zip(sizes, nodes, strict=True) for nodes in product(("", "n0", "n1"), repeat=len(sizes)))
    is_possible = any(is_valid({name: node for name, node in one if node}) for one in choices)
    assert is_valid(site.run()) if is_possible else not site.run()


def test_too_few_pods_wait_for_the_total():
    site = ForeignSite(4)
    site.save(group(4))
    for task in ("ps", "worker"):
        site.pods(task, in_group(VOLCANO_API, "g", task))
    assert site.run() == {}
    assert "it needs 4" in site.reasons["ps"]


@with_restarts
@pytest.mark.parametrize(("gpus", "victims"), [(1, {"w3"}), (2, {"w1", "w2", "w3", "z"})])
def test_only_pods_above_both_minimums_are_surplus(restarts, gpus, victims):
    site = running(restarts)
    site.pods("urgent", gpus=gpus, priority=9)
    site.run()
    assert site.victims == victims


def test_it_evicts_as_many_pods_as_the_total_needs():
    site = ForeignSite(4)
    site.pods("a b c d")
    site.run()
    site.save(group(3))
    site.pods("w1 w2 w3", in_group(VOLCANO_API, "g", "worker"), priority=9)
    site.pods("z", in_group(VOLCANO_API, "g", "ps"), priority=9)
    site.run()
    assert len(site.victims) == 3


@with_restarts
@pytest.mark.parametrize(("lost", "stale"), [("w1", ""), ("w1 w2", "w3 z"), ("z", "w1 w2 w3")])
def test_it_is_stale_below_either_minimum(restarts, lost, stale):
    site = running(restarts, annotations=TIMED)
    site.end(lost)
    site.run(200)
    assert site.victims == set(stale.split())


@with_restarts
def test_a_raised_total_is_no_loss(restarts):
    site = running(restarts, annotations=TIMED)
    site.save(group(6), annotations=TIMED, generation=2)
    site.run(200)
    assert not site.victims


def test_a_place_is_held_for_the_total():
    site = running(restarts=False, owner="StatefulSet/s")
    site.end("w1 w2")
    site.pods("a b")
    assert site.run().keys() == {"w3", "z", "a"}


@pytest.mark.parametrize(("cpus", "placed"), [(32, 0), (48, 3)])
def test_nodes_are_launched_for_the_total_or_not_at_all(cpus, placed):
    pods = [
        merged(manifests.pod(f"p{n}", limits={"cpu": 12}), {"metadata": in_group(VOLCANO_API, "g", task)})
        for n, task in enumerate(("ps", "worker", "worker", "worker"))
    ]
    objects = [node_pool(limits={"cpu": str(cpus)}), machine("m", 1, 1), group(3), *pods]
    out = dra("simulate", "-", "--launch", "-o", "table", text=as_list(objects)).out
    assert f"{placed} of 4 pods placed" in out
    assert "3 pods in all" in out
