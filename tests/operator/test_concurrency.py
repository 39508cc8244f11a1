import asyncio

import pytest

from dra_operating.loop import running, settle
from dra_operator.concurrency import Slots, run_all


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
