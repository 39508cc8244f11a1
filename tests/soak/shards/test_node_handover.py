"""A node changes its shard while a watch is behind. Its GPU is a device plugin's, so no claim stops a second pod."""

from asyncio import sleep

import pytest

from dra_histories.manifests import NAMESPACE
from dra_kube.api import MERGE_PATCH
from dra_operator.api.client import HttpAnswer
from dra_scheduling.model.pods import Node
from dra_scheduling.model.shards import FILLED_BY
from dra_soak.sharded_site import ShardedSite

NODE = "/api/v1/nodes/moves"
UNANSWERED = HttpAnswer(504, b"{}", {})


def play(story, **environment) -> None:
    site = ShardedSite(gpus=0, **environment)
    site.add_node("moves", "a", gpus=1, has_dra=False)
    site.run(story)


def filled_by(site):
    return site.server.find("nodes", "moves")["metadata"].get("annotations", {}).get(FILLED_BY)


async def use_once(site) -> None:
    """Let the first shard mark the node, and leave it empty."""
    site.add_pod("early", "a")
    await sleep(2)
    assert (site.bound(), filled_by(site)) == ({"early"}, "a")
    site.remove_pod("early")
    await sleep(40)


async def only_then_the_other(site, first: str, other: str) -> None:
    """The node has ended up in the shard b, whose pod gets the GPU once it is free."""
    await sleep(60)
    assert (site.bound(), filled_by(site)) == ({first}, "b")
    site.remove_pod(first)
    await sleep(40)
    assert site.bound() == {other}


@pytest.mark.parametrize("requests", ["devices", "all"])
@pytest.mark.parametrize("kinds", [["pods"], ["pods", "bindrequests"]], ids="+".join)
def test_the_new_shard_waits_until_it_sees_what_the_old_one_has_bound(kinds, requests) -> None:
    async def story(site):
        site.add_pod("second", "b")
        await sleep(2)
        for kind in kinds:
            site.replicas["b"].hold_back(kind, 20)
        site.add_pod("first", "a")
        await sleep(2)
        site.move(NODE, "b")
        await only_then_the_other(site, "first", "second")

    play(story, DRA_BIND_REQUESTS=requests)


@pytest.mark.parametrize("stale", ["bindrequests", "pods"])
def test_a_request_that_the_binder_has_yet_to_carry_out_keeps_its_gpu(stale) -> None:
    async def story(site):
        site.add_pod("second", "b")
        site.replicas["binder"].pause(8)
        await sleep(1)
        if stale == "bindrequests":
            site.replicas["b"].hold_back(stale, 20)
        site.add_pod("first", "a")
        await sleep(1)
        site.move(NODE, "b")
        await sleep(2)
        if stale == "pods":
            site.replicas["b"].hold_back(stale, 20)
        await only_then_the_other(site, "first", "second")

    play(story, DRA_BIND_REQUESTS="all")


@pytest.mark.parametrize("requests", ["devices", "all"])
def test_the_old_shard_keeps_the_node_until_it_sees_it_go(requests) -> None:
    async def story(site):
        await use_once(site)
        site.replicas["a"].hold_back("nodes", 20)
        site.move(NODE, "b")
        site.add_pod("second", "b")
        site.add_pod("first", "a")
        await only_then_the_other(site, "first", "second")

    play(story, DRA_BIND_REQUESTS=requests)


@pytest.mark.parametrize("requests", ["devices", "all"])
def test_a_shard_does_not_begin_to_fill_a_node_that_has_left_unseen(requests) -> None:
    async def story(site):
        site.add_pod("of-b", "b")
        await sleep(2)
        site.replicas["a"].hold_back("nodes", 20)
        site.add_pod("of-a", "a")
        site.move(NODE, "b")
        await sleep(60)
        assert (site.bound(), filled_by(site)) == ({"of-b"}, "b")

    play(story, DRA_BIND_REQUESTS=requests)


def test_a_binding_that_is_on_its_way_delays_the_handover() -> None:
    async def story(site):
        await use_once(site)
        serve, late = site.network.serve, []

        def slowly(request):
            if request.path.endswith("/first/binding"):
                late.append(request)
            return UNANSWERED if "/pods/first" in request.path and late else serve(request)

        site.network.serve = slowly
        site.add_pod("first", "a")
        site.add_pod("second", "b")
        await sleep(1)
        site.move(NODE, "b")
        await sleep(10)
        site.network.serve = serve
        serve(late[0])
        await only_then_the_other(site, "first", "second")

    play(story)


def test_a_new_leader_does_not_fill_a_node_that_the_last_one_gave_up() -> None:
    async def story(site):
        await use_once(site)
        standby = site.new_replica("standby", {"DRA_ROLES": "scheduler", "DRA_SHARD": "a"})
        standby.start()
        await sleep(3)
        standby.hold_back("nodes", 25)
        site.move(NODE, "b")
        await sleep(1)
        site.replicas["a"].stop()
        await sleep(5)
        site.add_pod("of-a", "a")
        await sleep(2)
        assert (standby.leads, site.bound(), filled_by(site)) == ({"scheduler"}, set(), "b")

    play(story)


@pytest.mark.parametrize(("end", "seconds"), [("stop", 3), ("kill", 35), ("restart", 25)])
def test_a_node_leaves_a_shard_that_was_not_there_to_see_it_go(end, seconds) -> None:
    async def story(site):
        await use_once(site)
        (site.replicas["a"].stop if end == "stop" else site.replicas["a"].kill)()
        await sleep(1)
        site.move(NODE, "b")
        site.add_pod("second", "b")
        if end == "restart":
            site.replicas["a"].start()
        await sleep(seconds)
        assert site.bound() == {"second"}

    play(story)


def test_a_node_that_was_away_between_two_lists_is_taken_over_again() -> None:
    async def story(site):
        await use_once(site)
        site.replicas["a"].expire(5)
        site.server.call("PATCH", NODE, {"metadata": {"annotations": {FILLED_BY: "b"}}}, MERGE_PATCH)
        await sleep(8)
        assert site.kept("a", Node) == {"a"}
        site.replicas["b"].stop()
        await sleep(60)
        assert (site.kept("a", Node), filled_by(site)) == ({"a", "moves"}, "a")

    play(story)


def test_a_node_is_marked_once_and_a_refusal_is_shown_on_the_pod() -> None:
    async def story(site):
        handle, asked = site.server.handle, []

        def refuse(method, path, *rest):
            return (403, {"message": "no"}) if (method, path) == ("PATCH", NODE) else handle(method, path, *rest)

        site.server.handle = refuse
        site.add_pod("first", "a")
        await sleep(5)
        conditions = site.server.find("pods", "first", NAMESPACE)["status"]["conditions"]
        (said,) = (one for one in conditions if one["type"] == "PodScheduled")
        assert "shard a cannot mark the node as its own" in said["message"]
        site.server.handle = handle
        site.network.tap = lambda method, path, *_: path == NODE and asked.append(method)
        await sleep(20)
        site.remove_pod("first")
        site.add_pod("second", "a")
        await sleep(40)
        assert (site.bound(), asked) == ({"second"}, ["GET", "PATCH"])

    play(story)
