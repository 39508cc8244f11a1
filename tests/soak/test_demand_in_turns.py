"""What an autoscaler reads on the pods of a queue with a limit of 8 GPUs, while no node comes."""

from asyncio import sleep

import pytest

from dra_histories.manifests import manifest
from dra_kube.api import MERGE_PATCH
from dra_soak.small_site import SmallSite


def set_limit(site: SmallSite, gpus: int) -> None:
    spec = {"resources": {"gpu": {"quota": gpus, "limit": gpus, "overQuotaWeight": 1}}}
    site.server.put(manifest("scheduling.run.ai/v2", "Queue", "default-queue", spec=spec))


def backlog(gpus: int = 1, **settings: str) -> SmallSite:
    site = SmallSite(gpus=gpus, DRA_LEASE_SECONDS="90", **settings)
    set_limit(site, 8)
    for name in "abcdef":
        site.add_pod(name, 4)
    return site


def asking(site: SmallSite) -> str:
    pods = sorted(site.server.objects("pods").items())
    said = ((name, one) for (_, name), pod in pods for one in pod["status"].get("conditions", ()))
    return "".join(name for name, one in said if (one["type"], one.get("reason")) == ("PodScheduled", "Unschedulable"))


def test_pods_take_turns_and_at_no_moment_ask_for_more_than_the_limit_even_across_a_crash() -> None:
    async def story(site: SmallSite) -> None:
        seen = set()
        site.server.store.listeners.append(lambda _: seen.add(asking(site)))
        await sleep(10)
        for turn in ("ab", "cd", "ef", "ab"):
            assert asking(site) == turn
            await sleep(900)
        site.replicas[0].kill()
        await sleep(200)
        assert asking(site) == "cd"
        await sleep(900)
        assert asking(site) == "ab"
        assert max(map(len, seen)) == 2

    backlog().run(story)


@pytest.mark.parametrize(("published", "pods"), [(1, "a"), (0, "ab")])
def test_gpus_that_could_be_partitions_count_as_the_published_ones_do(published: int, pods: str) -> None:
    async def story(site: SmallSite) -> None:
        set_limit(site, 7)
        await sleep(10)
        assert asking(site) == pods

    backlog(published, DRA_GPU="gpu.nvidia.com,nvidia.com/gpu,counter=memory").run(story)


def test_the_gpus_of_a_node_that_is_down_still_show_what_one_counts() -> None:
    async def story(site: SmallSite) -> None:
        set_limit(site, 7)
        await sleep(10)
        assert asking(site) == "a"

    site = backlog(DRA_GPU="gpu.nvidia.com,nvidia.com/gpu,counter=memory")
    down = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
    site.server.call("PATCH", "/api/v1/nodes/node/status", down, MERGE_PATCH)
    site.run(story)


def test_the_demand_follows_the_limit_and_what_the_queue_runs() -> None:
    async def story(site: SmallSite) -> None:
        for act, pods in (
            (lambda: None, 2),
            (lambda: set_limit(site, 4), 1),
            (lambda: set_limit(site, 12), 3),
            (lambda: site.add_pod("small", 1), 2),
            (lambda: site.remove_pod("a"), 2),
        ):
            act()
            await sleep(5)
            assert len(asking(site)) == pods

    backlog().run(story)
