import asyncio
import time

import pytest
from msgspec.structs import replace

from dra_apiserver.client import MemoryApi
from dra_builders.values import pod
from dra_kube.api import PAGE
from dra_kube.errors import ThrottledError, error_of
from dra_operating.loop import settle
from dra_operating.objects import raw
from dra_operator.api.leader_election import Leadership
from dra_operator.api_resources import PODS
from dra_operator.roles.scheduler.leadership.takeover import REVOCATIONS, Takeover
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache
from dra_scheduling.wire import read

NEWEST = 70
KNOWN = (
    pod("plain"),
    pod("bound", node_name="n1"),
    pod("with-claim", claims={"gpu": "gpu"}),
    replace(pod("theirs"), spec=replace(pod("theirs").spec, scheduler_name="other")),
)


class Replica:
    def __init__(self) -> None:
        self.api, cache = MemoryApi(), Cache()
        self.api.server.store.version = NEWEST - len(KNOWN)
        for one in sorted(KNOWN, key=lambda one: bool(one.spec.node_name)):
            cache.put(read(self.api.put(PODS.object_path(one.key), raw(one))))
        self.progress = NEWEST
        self.leadership = Leadership(Role.SCHEDULER, lambda _: None, time.monotonic)
        self.leadership.namespace = Settings().namespace
        self.leadership.take()
        self.takeover = Takeover(Settings(leader_elect=True), self.api, cache, self.leadership, lambda _: self.progress)


async def test_a_new_leader_waits_for_its_watch_to_show_the_last_binding() -> None:
    replica = Replica()
    replica.progress = NEWEST - 1
    takeover = asyncio.create_task(replica.takeover.run())
    await settle()
    assert not takeover.done()

    replica.progress = NEWEST
    await takeover


@pytest.mark.parametrize(("was_handed_over", "touched"), [(True, []), (False, ["plain", "with-claim"])])
async def test_only_writes_that_may_be_on_their_way_are_revoked(*, was_handed_over: bool, touched: list[str]) -> None:
    replica = Replica()
    replica.leadership.was_handed_over = was_handed_over

    await replica.takeover.run()

    assert [path.split("/")[-2] for verb, path, _ in replica.api.calls if verb == "patch"] == touched


@pytest.mark.parametrize(("obstacle", "pages"), [("", 1), ("no bookmark", 2), ("expired", 2)])
async def test_among_many_pods_a_short_watch_stands_in_for_the_rest_of_the_list(obstacle: str, pages: int) -> None:
    replica = Replica()
    api, store = replica.api, replica.api.server.store
    for one in (pod(f"p{number:03d}", node_name="n1") for number in range(PAGE)):
        api.put(PODS.object_path(one.key), raw(one))
    replica.progress = store.version
    api.edit(PODS.object_path(pod("with-claim").key), {"metadata": {"labels": {"on": "the last page"}}})
    newest = store.version
    api.server.add_namespace("later")
    if obstacle == "expired":
        store.compact(newest)
    api.mute(*[PODS.path] * (obstacle == "no bookmark"))

    takeover = asyncio.create_task(replica.takeover.run())
    await settle()
    assert not takeover.done()
    replica.progress = newest
    await takeover

    assert sum(path.startswith(PODS.path) for _, path, _ in api.calls) == pages


def test_a_revocation_is_repeated_soon_but_no_sooner_than_a_busy_server_asks() -> None:
    assert [REVOCATIONS.pause(ThrottledError("patch", 429), failures) for failures in (1, 2)] == [0.5, 1.0]
    busy = error_of("patch", 429, {}, {"Retry-After": "8"})
    assert REVOCATIONS.pause(busy, 1) == 8.0
