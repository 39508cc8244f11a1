import asyncio

import pytest

from dra_apiserver.client import MemoryApi
from dra_kube.api import Json
from dra_operator.api_resources import NODES, PODS
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import AT_ONCE, Freshness, on_node
from dra_scheduling.model.pods import Node
from dra_scheduling.wire import read_as

NOW = 50


def a_node(*, version: int = NOW, uid: str = "u", name: str = "n") -> Json:
    return {"metadata": {"name": name, "uid": uid, "resourceVersion": str(version)}, "spec": {}}


def server_with(node: Json) -> MemoryApi:
    server = MemoryApi()
    server.server.store.version = NOW - 1
    server.put(f"{NODES.path}/{node['metadata']['name']}", node)
    return server


def freshness_of(server: MemoryApi, *seen: Json) -> Freshness:
    cache = Cache()
    for one in seen:
        cache.put(read_as(Node, one))
    return Freshness(server, cache)


@pytest.mark.parametrize(
    ("seen", "is_seen"),
    [
        ((), False),
        ((a_node(version=NOW - 1),), False),
        ((a_node(uid="another"),), False),
        ((a_node(),), True),
        ((a_node(version=NOW + 1),), True),
    ],
    ids=["absent", "older", "another of its name", "as it is", "newer"],
)
async def test_an_object_is_seen_when_it_is_known_as_it_is_now(seen: tuple[Json, ...], *, is_seen: bool) -> None:
    server = server_with(a_node())

    assert await freshness_of(server, *seen).has(NODES, "n") is is_seen
    assert await freshness_of(server, *seen).has_all(NODES) is is_seen


async def test_what_is_not_there_need_not_be_seen() -> None:
    known = freshness_of(MemoryApi(), a_node())

    assert await known.has(NODES, "n")
    assert await known.has_all(NODES)


async def test_what_cannot_be_read_is_never_in_the_cache_and_need_not_be_seen() -> None:
    unreadable = {**a_node(), "spec": {"taints": "none"}}

    assert await freshness_of(server_with(unreadable)).has_all(NODES)


async def test_only_what_is_asked_for_need_be_seen() -> None:
    server = server_with(a_node(name="other"))
    server.put("/api/v1/namespaces/default/pods/p", {"spec": {"nodeName": "n"}})

    assert not await freshness_of(server).has_all(PODS, on_node("n"))
    assert await freshness_of(server).has_all(PODS, on_node("another"))
    assert await freshness_of(server).has_all(NODES, includes=lambda one: one["metadata"]["name"] == "n")


@pytest.mark.parametrize("known", ["abc", "bc", "ab"])
async def test_a_list_comes_in_pages_that_all_count(known: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("dra_kube.api.PAGE", 2)
    server = Slow()
    server.is_open.set()
    for name in "abc":
        server.put(f"{NODES.path}/{name}", a_node(name=name))
    freshness = freshness_of(server, *(a_node(name=name, version=2 * NOW) for name in f"{known}n"))

    assert await freshness.has_all(NODES) is (known == "abc")
    assert server.asked == 2


class Slow(MemoryApi):
    """Answers when it is told to."""

    def __init__(self) -> None:
        super().__init__(server_with(a_node()).server)
        self.asked = 0
        self.is_open = asyncio.Event()

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = "", accept: str = ""
    ) -> Json:
        self.asked += 1
        await self.is_open.wait()
        return await super().request(method, path, body, content_type=content_type)


async def waiting(known: Freshness, *selectors: str) -> list[asyncio.Task[bool]]:
    questions = []
    for selector in selectors:
        questions.append(asyncio.create_task(known.has_all(PODS if selector else NODES, selector)))
        await asyncio.sleep(0)
        await asyncio.sleep(0)
    return questions


async def test_many_who_wait_for_a_list_share_it_and_none_gets_one_that_is_older_than_the_question() -> None:
    server = Slow()
    questions = await waiting(freshness_of(server, a_node()), *[""] * 20)
    assert server.asked == 1
    server.is_open.set()

    assert all(await asyncio.gather(*questions))
    assert server.asked == 2


async def test_only_so_many_lists_are_under_way() -> None:
    server = Slow()
    questions = await waiting(freshness_of(server), *(on_node(str(number)) for number in range(AT_ONCE + 3)))
    assert server.asked == AT_ONCE
    server.is_open.set()

    assert all(await asyncio.gather(*questions))
    assert server.asked == AT_ONCE + 3
