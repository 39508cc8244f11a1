"""The whole operator merges many small nodes, or says which budget forbids it."""

from asyncio import sleep

import pytest

from dra_kube.api import MERGE_PATCH
from dra_soak.cluster_objects import instance_type, node_pool
from dra_soak.small_site import SmallSite

SMALL = 7


def machine(name: str, gpus: int, price: str) -> dict:
    found = instance_type()
    found["metadata"] = {"name": name, "uid": name}
    found["spec"]["offerings"][0]["price"] = price
    found["spec"]["devices"]["groups"][0]["count"] = gpus
    return found


def types_of(site: SmallSite) -> list[str]:
    claims = site.server.objects("nodeclaims").values()
    return [one["metadata"]["labels"]["node.kubernetes.io/instance-type"] for one in claims]


@pytest.mark.parametrize("restart_after", [None, 1])
def test_small_nodes_become_one_once_the_budget_allows_it(restart_after) -> None:
    site, pool = SmallSite(gpus=0, DRA_LEASE_SECONDS="60"), node_pool(20)
    del site.replicas[1]
    pool["spec"]["disruption"]["budgets"] = [{"nodes": "10%"}]
    for one in (machine("one", 1, "2"), pool):
        site.server.put(one)

    async def story(site: SmallSite) -> None:
        names = {f"p{number}" for number in range(SMALL)}
        for name in sorted(names):
            site.add_pod(name)
        await sleep(20)
        site.server.put(machine("eight", 8, "10"))
        await sleep(60)
        assert (site.bound(), types_of(site)) == (names, ["one"] * SMALL)
        said = [one for one in site.server.objects("events").values() if one["reason"] == "Unconsolidatable"]
        assert "merging 6 nodes would cost 10 instead of 12 an hour, but the budgets of NodePool pool" in str(said)

        opened = {"spec": {"disruption": {"budgets": [{"nodes": "100%"}]}}}
        site.server.call("PATCH", site.server.path_of(pool), opened, MERGE_PATCH)
        replaced: set[str] = set()
        for second in range(150):
            await sleep(1)
            if second == restart_after:
                site.replicas[0].kill()
                site.replicas[0].start()
            for name in sorted(names - replaced - {name for _, name in site.server.objects("pods")}):
                replaced.add(name)
                site.add_pod(f"{name}-next")
        assert (site.bound(), types_of(site)) == ({f"{name}-next" for name in names}, ["eight"])

    site.run(story)
