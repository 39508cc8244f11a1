"""The phase Succeeded gives way to binds, and comes in the end whatever happens to the replica."""

import asyncio
from collections.abc import Callable

import pytest

from dra_operator.concurrency import Slots
from dra_operator.host import HOST, OperatorHost
from dra_operator.roles.binder.success_writer import BURST_BINDS, LONGEST_DELAY, SuccessWriter
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import SUCCEEDED, BindRequest, BindRequestSpec, BindRequestStatus
from dra_soak.replica import Replica
from dra_soak.small_site import SmallSite
from dra_soak.virtual_loop import VirtualLoop

PODS = 6


def phases(site: SmallSite) -> list[str]:
    return [one.get("status", {}).get("phase", "") for one in site.server.objects("bindrequests").values()]


def burst(at_last_binding: Callable[[Replica], None], seconds: float) -> tuple[list[str], list[str]]:
    """Return the phases when the last of some pods is bound, and so many seconds later."""
    seen: list[list[str]] = []

    async def story(site: SmallSite) -> None:
        leader = next(one for one in site.replicas if "binder" in one.leads)

        def written(_: str, path: str) -> None:
            if path.endswith("/binding") and len(site.bound()) == PODS:
                seen.append(phases(site))
                at_last_binding(leader)

        leader.after_write = written
        for number in range(PODS):
            site.add_pod(f"p{number}")
        await asyncio.sleep(seconds)
        seen.append(phases(site))
        assert len(set(site.devices())) == PODS

    SmallSite(gpus=PODS, DRA_BIND_CONCURRENCY="1").run(story)
    return seen[0], seen[-1]


@pytest.mark.parametrize(
    ("event", "seconds"),
    [(lambda _: None, 3), (Replica.stop, 3), (Replica.kill, 30), (lambda one: one.cut_off(40), 60)],
    ids=["nothing", "stop", "kill", "cut off"],
)
def test_pods_are_bound_first_and_every_success_follows(event: Callable[[Replica], None], seconds: float) -> None:
    assert burst(event, seconds) == ([""] * PODS, [SUCCEEDED] * PODS)


class Busy:
    """A binder whose binds never end while it `is_binding`, with a cache of its own."""

    def __init__(self) -> None:
        self.shown, self.written, self.is_leading = {}, [], True
        self.slots, self.is_binding = Slots(1), True
        self.writer = SuccessWriter(
            self, self.shown.get, self.slots, is_binding=lambda: self.is_binding, may_write=lambda: self.is_leading
        )

    async def patch_status(self, request: BindRequest, _: BindRequestStatus) -> None:
        self.written.append(request.metadata.name)

    def bound(self, name: str) -> None:
        request = self.show(name, "first")
        self.writer.submit(request, BindRequestStatus(SUCCEEDED))

    def show(self, name: str, uid: str) -> BindRequest:
        request = BindRequest(ObjectMeta(name=name, uid=uid), BindRequestSpec(name, "node"))
        self.shown[request.key] = request
        return request


def play(story: Callable) -> None:
    loop = VirtualLoop()

    class Clock(OperatorHost):
        monotonic = staticmethod(loop.time)

    async def whole() -> None:
        HOST.set(Clock())
        busy = Busy()
        jobs = [asyncio.create_task(busy.writer.run())]
        await story(busy)
        for job in jobs:
            job.cancel()

    loop.run(whole())


def test_a_stream_of_binds_delays_a_success_by_a_minute_at_most() -> None:
    async def story(busy: Busy) -> None:
        for number in range(2 * int(LONGEST_DELAY) + 2):
            assert number > 2 * LONGEST_DELAY - 2 or not busy.written
            busy.bound(str(number))
            await asyncio.sleep(0.5)
        assert "0" in busy.written

    play(story)


async def stream(busy: Busy, binds: int, seconds_apart: float) -> None:
    """Let binds end, each before the next begins."""
    busy.is_binding = False
    for number in range(binds):
        busy.bound(str(number))
        await asyncio.sleep(seconds_apart)


@pytest.mark.parametrize(("seconds_apart", "at_once"), [(0.05, BURST_BINDS - 1), (0.5, 100)], ids=["burst", "trickle"])
def test_successes_stay_out_of_the_gaps_of_a_burst_only(seconds_apart: float, at_once: int) -> None:
    async def story(busy: Busy) -> None:
        await stream(busy, 100, seconds_apart)
        assert len(busy.written) == at_once
        await asyncio.sleep(2)
        assert len(busy.written) == 100

    play(story)


def test_a_stop_does_not_wait_for_the_end_of_a_burst() -> None:
    async def story(busy: Busy) -> None:
        await stream(busy, 100, 0.01)
        await busy.writer.drain(0.5)
        assert len(busy.written) == 100

    play(story)


def test_a_bind_that_hangs_does_not_hold_successes_back_and_another_request_of_the_name_gets_none() -> None:
    async def story(busy: Busy) -> None:
        busy.bound("kept")
        busy.bound("replaced")
        busy.show("replaced", "second")
        await asyncio.sleep(2)
        assert busy.written == ["kept"]

    play(story)


def test_a_success_needs_a_slot_and_gets_it_before_the_backlog_of_binds() -> None:
    async def story(busy: Busy) -> None:
        async def bind() -> None:
            async with busy.slots.taken():
                await asyncio.sleep(10)

        backlog = asyncio.gather(*(bind() for _ in range(5)))
        busy.bound("a")
        await asyncio.sleep(9)
        assert not busy.written
        await asyncio.sleep(12)
        assert busy.written == ["a"]
        await backlog

    play(story)


def test_a_success_waits_for_the_next_term_of_its_replica() -> None:
    async def story(busy: Busy) -> None:
        busy.bound("a")
        busy.is_leading = False
        await asyncio.sleep(2)
        assert not busy.written
        busy.is_leading = True
        busy.writer.on_leadership(has_taken_over=True)
        await asyncio.sleep(2)
        assert busy.written == ["a"]

    play(story)
