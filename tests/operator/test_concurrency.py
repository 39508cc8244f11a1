import asyncio

import pytest

from dra_operating.loop import on_virtual_clock, running, settle
from dra_operator.concurrency import Slots, run_all, wait_at_most


async def test_a_task_that_is_cancelled_on_its_way_back_to_a_slot_frees_none() -> None:
    slots, holders = Slots(1), []

    async def pause() -> None:
        async with slots.taken() as slot, slot.released():
            await asyncio.sleep(0)

    async def hold(name: str) -> None:
        async with slots.taken():
            holders.append(name)
            await asyncio.Event().wait()

    paused = asyncio.create_task(pause())
    async with running(hold("first"), hold("second")):
        await settle()
        paused.cancel()
        await settle()

        assert holders == ["first"]


async def test_the_first_job_that_fails_ends_the_others_and_its_error_is_raised() -> None:
    ended = asyncio.Event()

    async def endless() -> None:
        try:
            await asyncio.Event().wait()
        finally:
            ended.set()

    async def failing() -> None:
        raise LookupError

    with pytest.raises(LookupError):
        await run_all((endless(), failing()))
    await asyncio.wait_for(ended.wait(), 30)


async def test_jobs_that_are_cancelled_together_have_all_ended_when_their_runner_has() -> None:
    ended = []

    async def job(name: str, last_turns: int) -> None:
        try:
            await asyncio.Event().wait()
        finally:
            for _ in range(last_turns):
                await asyncio.sleep(0)
            ended.append(name)

    runner = asyncio.create_task(run_all((job("quick", 0), job("slow", 20))))
    await settle()
    runner.cancel()
    await asyncio.gather(runner, return_exceptions=True)

    assert ended == ["quick", "slow"]


@pytest.mark.parametrize(("seconds", "has_ended"), [(1, False), (3, True), (None, True)])
@on_virtual_clock
async def test_a_timed_wait_says_whether_the_end_came_in_time(*, seconds: float | None, has_ended: bool) -> None:
    assert await wait_at_most(asyncio.sleep(2), seconds) is has_ended
