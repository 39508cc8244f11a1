"""A leader that stands still past its Lease wakes up with a NodeClaim in its hand. Machines have four GPUs."""

import asyncio

import pytest

from dra_histories.manifests import DRIVER, GPU
from dra_soak.cluster_objects import instance_type, node_pool
from dra_soak.small_site import SmallSite
from dra_soak.stored import is_launched

PODS = "/api/v1/namespaces/default/pods"


def pool_site(limits: dict[str, str]) -> SmallSite:
    site, pool = SmallSite(gpus=0), node_pool(1)
    pool["spec"]["limits"] = limits
    site.server.put(instance_type())
    site.server.put(pool)
    return site


def launched_ever(site: SmallSite) -> set[str]:
    """Return a set that gets the UID of each NodeClaim that a provider takes."""
    found: set[str] = set()

    def note(change) -> None:
        if change.kind.kind == "NodeClaim" and change.after and is_launched(change.after):
            found.add(change.after["metadata"]["uid"])

    site.server.store.listeners.append(note)
    return found


async def hold_a_nodeclaim_for_a_pod_that_goes(site: SmallSite, seconds: float) -> None:
    first = site.replicas[0]

    def pause_at_the_nodeclaim(method: str, path: str) -> None:
        if method == "POST" and path.endswith("/nodeclaims"):
            first.before_write = None
            first.pause(seconds)

    first.before_write = pause_at_the_nodeclaim
    site.add_pod("gone")
    await asyncio.sleep(5)
    assert first.counts["pause"]
    site.server.call("DELETE", f"{PODS}/gone", {"gracePeriodSeconds": 0})


def is_undisturbed(site: SmallSite, name: str) -> bool:
    pod = site.server.objects("pods").get(("default", name))
    return name in site.bound() and "deletionTimestamp" not in pod["metadata"]


@pytest.mark.parametrize("limits", [{"nodes": "1"}, {"cpu": "100"}, {DRIVER: "7"}, {GPU: "4"}], ids=str)
def test_it_is_not_launched_past_the_limit(limits: dict[str, str]) -> None:
    async def story(site: SmallSite) -> None:
        launched = launched_ever(site)
        await hold_a_nodeclaim_for_a_pod_that_goes(site, 70)
        site.add_pod("p")
        await asyncio.sleep(120)
        assert is_undisturbed(site, "p")
        assert len(launched) == len(site.server.objects("nodeclaims")) == 1
        assert "NodePoolLimitExceeded" in {one["reason"] for one in site.server.objects("events").values()}

    pool_site(limits).run(story)


def test_within_the_limit_its_empty_node_goes_and_the_running_pod_stays() -> None:
    async def story(site: SmallSite) -> None:
        launched = launched_ever(site)
        await hold_a_nodeclaim_for_a_pod_that_goes(site, 70)
        site.add_pod("p")
        await asyncio.sleep(150)
        assert is_undisturbed(site, "p")
        assert (len(launched), len(site.server.objects("nodeclaims"))) == (2, 1)

    pool_site({"nodes": "2"}).run(story)


def test_a_leader_that_has_not_seen_it_does_not_exceed_the_limit_either() -> None:
    """The watch of the scheduler and launcher is behind, and they know only the answer to their own write."""

    async def story(site: SmallSite) -> None:
        launched = launched_ever(site)
        await hold_a_nodeclaim_for_a_pod_that_goes(site, 40)
        await asyncio.sleep(25)
        site.replicas[1].hold_back("nodeclaims", 30)
        await asyncio.sleep(15)
        assert len(site.server.objects("nodeclaims")) == 1
        site.add_pod("p")
        await asyncio.sleep(5)
        assert (len(launched), len(site.server.objects("nodeclaims"))) == (0, 2)
        await asyncio.sleep(60)
        assert is_undisturbed(site, "p")
        assert len(launched) == 1

    pool_site({"nodes": "1"}).run(story)
