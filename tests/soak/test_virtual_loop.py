import asyncio

import pytest

from dra_soak.virtual_loop import ProcessLoop, StandstillError, VirtualLoop


def test_time_jumps_to_the_next_timer() -> None:
    loop = VirtualLoop()
    loop.run(asyncio.sleep(365 * 86_400))
    assert loop.time() == 365 * 86_400


def test_tasks_that_wait_for_each_other_end_the_run() -> None:
    with pytest.raises(StandstillError, match="waits for another"):
        VirtualLoop().run(asyncio.Event().wait())


def test_an_exception_in_a_callback_ends_the_run() -> None:
    loop = VirtualLoop()
    loop.call_later(1, int, "one")
    with pytest.raises(ValueError, match="one"):
        loop.run(asyncio.sleep(2))


def test_a_process_ticks_at_its_own_rate_misses_its_ticks_in_a_pause_and_has_none_after_its_end() -> None:
    world, ticks = VirtualLoop(), []
    process = ProcessLoop(world, ticks.append)

    async def tick() -> None:
        while True:
            await asyncio.sleep(2)
            ticks.append(round(world.time(), 1))

    process.set_rate(2)
    process.create_task(tick())
    world.call_at(2.5, process.pause, 5)
    world.call_at(9, process.end)
    world.run(asyncio.sleep(20))
    assert ticks == [1, 2, 7.5, 8.5]
    assert not process.tasks
