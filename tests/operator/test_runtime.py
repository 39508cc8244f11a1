import asyncio
import sys
from collections.abc import Awaitable, Callable
from typing import cast

import kopf
import pytest
from kopf._cogs.aiokits.aiotoggles import ToggleSet
from kopf._cogs.clients import watching

from dra_operating.clock import ManualClock
from dra_operator.api_resources import WATCHED
from dra_operator.runtime import Runtime
from dra_operator.settings import Settings
from dra_operator.watch.handlers import stop
from dra_operator.watch.kopf_settings import SILENT_SECONDS, WATCH_SECONDS, Forever, NoDiff, NoProgress, tune
from dra_soak.virtual_loop import VirtualLoop


class Process:
    """A runtime whose end is counted instead of happening."""

    def __init__(self, **environment: str) -> None:
        self.clock = ManualClock()
        self.stops = 0
        self.runtime = Runtime(Settings.from_environment(environment), stop_process=self._stop, clock=self.clock)

    def _stop(self) -> None:
        self.stops += 1


@pytest.fixture
def process() -> Process:
    return Process()


async def clean_up(process: Process) -> None:
    """As Kopf does in the end."""
    handler = cast("Callable[..., Awaitable[None]]", stop)
    await handler(memo=kopf.Memo(runtime=process.runtime))


def test_silence_alone_does_not_end_the_process(process: Process) -> None:
    process.clock.advance(3_600)
    for resource in WATCHED:
        process.runtime.watches[resource.kind].attempted()

    process.runtime.check_watches()

    assert process.stops == 0


def test_a_short_time_of_silence_ends_no_process_whose_watches_are_in_order() -> None:
    process = Process(DRA_WATCH_SILENCE_SECONDS="5")
    process.clock.advance(WATCH_SECONDS)

    process.runtime.check_watches()

    assert process.stops == 0


def test_a_kind_that_nobody_watches_any_more_ends_the_process(process: Process) -> None:
    process.clock.advance(3_600)
    for resource in WATCHED[1:]:
        process.runtime.watches[resource.kind].attempted()

    process.runtime.check_watches()
    process.runtime.check_watches()

    assert process.stops == 1
    assert process.runtime.failure == f"nobody watches {WATCHED[0].plural} any more"


async def test_a_process_that_failed_does_not_end_as_if_it_had_not(process: Process) -> None:
    process.runtime.fail("for a reason")

    with pytest.raises(kopf.PermanentError, match="for a reason"):
        await clean_up(process)


async def test_a_process_that_was_told_to_stop_ends_well(process: Process) -> None:
    await clean_up(process)

    assert process.runtime.problems() == ("stopping",)


def tuned_settings() -> kopf.OperatorSettings:
    settings = kopf.OperatorSettings()
    settings.peering.clusterwide = True
    tune(settings)
    return settings


def test_kopf_keeps_nothing_on_watched_objects() -> None:
    settings = tuned_settings()

    body = kopf.Body({"metadata": {"name": "p"}, "spec": {"a": 1}})
    assert isinstance(settings.persistence.diffbase_storage, NoDiff)
    assert isinstance(settings.persistence.progress_storage, NoProgress)
    assert settings.persistence.diffbase_storage.build(body=body) == {}
    assert settings.persistence.diffbase_storage.fetch(body=body) is None
    assert not settings.posting.enabled


def test_a_watch_of_kopf_outlives_an_event_that_is_handled_past_its_silence(monkeypatch: pytest.MonkeyPatch) -> None:
    settings = tuned_settings()

    async def stream(**_):
        yield "first"
        yield "second"

    async def handled() -> list[str]:
        pods, never, found = kopf.Resource("", "v1", "pods"), asyncio.get_running_loop().create_future(), []
        async for event in watching.watch_objs(
            settings=settings, resource=pods, namespace=None, operator_pause_waiter=never
        ):
            await asyncio.sleep(2 * SILENT_SECONDS)
            found.append(event)
        return found

    monkeypatch.setattr(watching.api, "stream", stream)

    assert VirtualLoop().run(handled()) == ["first", "second"]


@pytest.mark.parametrize("turns", range(1, 6))
def test_a_watch_of_kopf_that_is_about_to_list_anew_can_be_stopped(monkeypatch: pytest.MonkeyPatch, turns: int) -> None:
    settings = tuned_settings()

    async def expired(**_):
        yield "last"

    async def watch() -> None:
        pods = kopf.Resource("", "v1", "pods")
        async for _ in watching.infinite_watch(
            settings=settings, resource=pods, namespace=None, operator_paused=ToggleSet(any)
        ):
            pass

    async def is_stopped() -> bool:
        task = asyncio.create_task(watch())
        for _ in range(turns):
            await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task], timeout=1)
        return task.cancelled()

    monkeypatch.setattr(watching, "continuous_watch", expired)

    assert VirtualLoop().run(is_stopped())


@pytest.mark.parametrize("order", [list, reversed])
def test_the_generators_of_a_stopped_watch_can_be_closed_in_any_order(monkeypatch: pytest.MonkeyPatch, order) -> None:
    settings, begun = tuned_settings(), []

    async def events(**_):
        yield "first"

    async def stop_between_events() -> None:
        # The event loop keeps them in a set, and closes them when it ends.
        sys.set_asyncgen_hooks(firstiter=begun.append)
        await anext(
            watching.infinite_watch(settings=settings, resource=kopf.Resource("", "v1", "pods"), namespace=None)
        )
        for generator in order(begun):
            await generator.aclose()

    monkeypatch.setattr(watching, "continuous_watch", events)

    asyncio.run(stop_between_events())

    assert {one.ag_frame for one in begun} == {None}


def test_an_api_server_that_is_away_is_waited_for_without_end() -> None:
    pauses = iter(Forever())

    assert sum(next(pauses) for _ in range(1_000)) > 3_600
