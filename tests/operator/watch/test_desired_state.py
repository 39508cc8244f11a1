"""The latest wanted value of a key is written, whatever becomes of single writes and of the lead."""

import asyncio

import pytest

from dra_kube.errors import UnclearError
from dra_operating.loop import on_virtual_clock, running, settle
from dra_operator.watch.desired_state import DesiredState


class Site:
    """Each write takes a second."""

    def __init__(self, failures=0, *, tries_once=False, outlasts_term=False):
        self.tries_once = tries_once
        self.begun, self.failures, self.is_leading = [], failures, True
        self.state = DesiredState(
            "test", self._write, lambda: self.is_leading, keeps=lambda: outlasts_term and not self.is_leading
        )

    async def _write(self, key, value):
        if self.tries_once:
            self.state.forget(key)
        self.begun.append((key, value))
        await asyncio.sleep(1)
        if self.failures:
            self.failures -= 1
            raise UnclearError("write", 500)

    async def work(self):
        async with running(self.state.run()):
            await asyncio.sleep(100)


@on_virtual_clock
async def test_only_the_latest_value_is_written_and_then_forgotten():
    site = Site()
    for key, value in (("a", 1), ("b", None), ("a", 2)):
        site.state.submit(key, value)
    await site.work()
    site.state.requeue()
    await site.work()

    assert site.begun == [("a", 2), ("b", None)]


@pytest.mark.parametrize("tries_once", [False, True])
@on_virtual_clock
async def test_a_value_that_comes_during_a_write_follows_it_while_other_keys_go_ahead(tries_once):
    site = Site(tries_once=tries_once)
    async with running(site.state.run(workers=3)):
        for key, value in (("a", 1), ("a", 2), ("b", 3)):
            site.state.submit(key, value)
            await settle()
        assert site.begun == [("a", 1), ("b", 3)]
        await asyncio.sleep(100)

    assert site.begun[2:] == [("a", 2)]


@pytest.mark.parametrize(("tries_once", "writes"), [(False, 3), (True, 1)])
@on_virtual_clock
async def test_a_write_that_fails_is_repeated_unless_it_is_tried_once(tries_once, writes):
    site = Site(failures=2, tries_once=tries_once)
    site.state.submit("a", 1)
    await site.work()

    assert site.begun == [("a", 1)] * writes


@on_virtual_clock
async def test_a_write_is_not_repeated_after_the_loss_of_the_lead():
    site = Site(failures=1)
    site.state.submit("a", 1)
    async with running(site.state.run()):
        await settle()
        site.is_leading = False
        await asyncio.sleep(100)

    assert site.begun == [("a", 1)]


@pytest.mark.parametrize(("outlasts_term", "later"), [(False, []), (True, [("a", 1)])])
@on_virtual_clock
async def test_a_value_without_the_lead_is_dropped_unless_it_outlasts_the_term(outlasts_term, later):
    site = Site(outlasts_term=outlasts_term)
    site.state.submit("a", 1)
    site.is_leading = False
    await site.work()
    assert site.begun == []

    site.is_leading = True
    site.state.requeue()
    await site.work()
    assert site.begun == later


@pytest.mark.parametrize(("failures", "is_leading", "seconds"), [(0, True, 1), (99, True, 10), (0, False, 0)])
@on_virtual_clock
async def test_a_drain_ends_with_the_last_write_with_its_time_or_without_the_lead(failures, is_leading, seconds):
    site, clock = Site(failures, outlasts_term=True), asyncio.get_running_loop().time
    site.state.submit("a", 1)
    site.is_leading, began = is_leading, clock()
    async with running(site.state.run()):
        await site.state.drain(10)

    assert clock() - began == pytest.approx(seconds, abs=0.1)


@on_virtual_clock
async def test_a_value_may_wait_until_the_earliest_time_given_and_a_forgotten_one_is_not_written():
    site = Site()
    async with running(site.state.run()):
        for key, value, within in (("a", 1, 5), ("a", 2, 50), ("b", 3, 5)):
            site.state.submit(key, value, within)
        site.state.forget("b")
        await asyncio.sleep(4)
        assert site.begun == []
        await asyncio.sleep(4)

    assert site.begun == [("a", 2)]
