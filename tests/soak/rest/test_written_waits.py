"""When the whole operator writes the conditions of a waiting pod again, and when it does not."""

import asyncio

import pytest

from dra_histories.checker.events import NodeSet
from dra_histories.manifests import NAMESPACE, NODE_CPUS, node_objects
from dra_kube.api import MERGE_PATCH
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.wire import read
from dra_soak.small_site import SmallSite

LONG_ENOUGH = 400
"""Longer than the pause between two writes, and than that between two attempts."""


async def watch_waiting_pod(site: SmallSite) -> list[str]:
    """Let the pod `waits` lack devices on two nodes and CPU on a third, and return the list of later writes to it."""
    site.put_node("other", 4, {})
    site.put_node("third", 4, {})
    for name, node, gpus in (("a", "node", 1), ("b", "other", 1), ("c", "third", 0)):
        site.put_pod(name, gpus, 0 if gpus else NODE_CPUS - 1, {}, on(node))
    await asyncio.sleep(5)
    site.put_pod("waits", 4, 2, {}, {})
    await asyncio.sleep(5)
    assert site.bound() == {"a", "b", "c"}
    assert stored_reason(read(site.server.find("pods", "waits", NAMESPACE)))
    writes: list[str] = []
    site.network.tap = lambda method, path, *_: method != "GET" and "/pods/waits" in path and writes.append(path)
    return writes


def on(node: str) -> dict:
    return {"nodeSelector": {"kubernetes.io/hostname": node}}


def test_a_new_leader_rewrites_nothing() -> None:
    async def story(site: SmallSite) -> None:
        writes = await watch_waiting_pod(site)
        first, second = site.replicas
        first.stop()
        await asyncio.sleep(LONG_ENOUGH)

        assert ("scheduler" in second.leads, writes) == (True, [])

    SmallSite().run(story)


@pytest.mark.parametrize(
    ("change", "count"),
    [("fewer are free", 0), ("a further node", 1), ("only devices lack", 1), ("a node is tainted", 1)],
)
def test_a_refusal_is_written_for_another_cause_but_not_for_other_counts(change: str, count: int) -> None:
    async def story(site: SmallSite) -> None:
        writes = await watch_waiting_pod(site)
        if change == "fewer are free":
            for node in ("node", "other"):
                site.put_pod(f"on-{node}", 1, 0, {}, on(node))
        elif change == "a further node":
            node, *slices = node_objects(NodeSet(name="small", gpus=2, has_dra=True))
            for one in (*slices, node):
                site.server.put(one)
                await asyncio.sleep(1)
        elif change == "only devices lack":
            site.put_pod("on-third", 1, 0, {}, on("third"))
            await asyncio.sleep(1)
            site.remove_pod("c")
        else:
            taints = [{"key": "a", "effect": "NoSchedule"}]
            site.server.call("PATCH", "/api/v1/nodes/third", {"spec": {"taints": taints}}, MERGE_PATCH)
        await asyncio.sleep(LONG_ENOUGH)

        assert len(writes) == count

    SmallSite().run(story)
