"""What the operator holds after tenants have come and gone."""

import asyncio
import ctypes
import os
import platform
from collections import Counter
from random import Random
from unittest.mock import Mock

import pytest

from dra_bench.churn import VirtualSite
from dra_bench.processes import anonymous_mib
from dra_operator.host import COLLECTION_SECONDS, OperatorHost
from dra_scheduling.model.ids import shared_key
from dra_scheduling.queues import daily_hours, device_hours
from dra_soak.census import census
from dra_soak.replica import Replica
from dra_soak.virtual_loop import VirtualLoop

WAVES, TENANTS = 3, 4
BOUNDED = {
    "ChangeLog._entries",
    "ClusterTopology._counts",
    "ClusterTopology._counts_index",
    "ClusterView._gone",
    "IndexedSlice._answers",
    "PodClassCache._pod_classes",
    "PodClassCache._variants",
    "PoolOnNode._contents",
    "PoolOnNode._signatures",
    "PoolOnNode._selected",
    "PoolOnNode._verdicts",
    "PoolShares._matches",
    "Recorder._counts",
    # The last table, as far as it was read.
    "ShareTable.shares",
    # A series for each verb, kind and outcome that has occurred.
    "metric dra_scheduler_api_requests",
}
"""Each has a limit of its own, which so few tenants do not reach."""


def test_nothing_grows_with_the_tenants_that_have_gone(monkeypatch) -> None:
    # GPU hours outlast their tenant until the record is full. Here the first wave fills it.
    monkeypatch.setattr(device_hours, "MOST_RECORD_BYTES", TENANTS * device_hours.BYTES_PER_ENTRY)
    monkeypatch.setattr(daily_hours, "MOST_DAY_BYTES", TENANTS * device_hours.BYTES_PER_ENTRY)
    # One node stays. The caches of two could fill in two waves in a row, which would look like a leak.
    site = VirtualSite(1, DRA_LEASE_SECONDS="600")
    standby = Replica(site.replica.network, "standby", Random(1), site.replica.environment)
    counts = {one: list[Counter[str]]() for one in (site.replica, standby)}

    async def story() -> None:
        site.replica.start()
        await asyncio.sleep(5)
        standby.start()
        for _ in range(WAVES):
            for _ in range(TENANTS):
                site.visitors.admit()
                await asyncio.sleep(10)
            assert len(list(site.stored.running_pods())) == 8 * TENANTS
            site.visitors.dismiss_all()
            await asyncio.sleep(400)
            for replica, found in counts.items():
                found.append(census(replica.runtime, BOUNDED))
        assert not standby.runtime.leading()

    site.loop.run(story())

    for replica, (first, second, third) in counts.items():
        assert not replica.failures
        assert {"Commitments.pods", "Cache._objects", "metric dra_scheduler_api_requests"} <= set(first)
        growth = (second - first) & (third - second)
        assert {name: more for name, more in growth.items() if name not in BOUNDED and more >= TENANTS / 2} == {}


async def one_collection() -> None:
    collecting = asyncio.create_task(OperatorHost().collect_garbage())
    await asyncio.sleep(COLLECTION_SECONDS + 1)
    assert not collecting.done()
    collecting.cancel()


def test_the_caches_of_the_process_forget_names_at_a_collection() -> None:
    known = shared_key("gone", "pod")
    assert shared_key("gone", "pod") is known

    VirtualLoop().run(one_collection())

    assert shared_key("gone", "pod") is not known


@pytest.mark.parametrize("library", [Mock(return_value=object()), Mock(side_effect=OSError)], ids=["musl", "static"])
def test_a_collection_does_not_need_glibc(monkeypatch, library) -> None:
    monkeypatch.setattr(ctypes, "CDLL", library)

    VirtualLoop().run(one_collection())

    library.assert_called_once()


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="only glibc has malloc_trim")
@pytest.mark.skipif(os.sysconf("SC_PAGE_SIZE") > 4_096, reason="the holes are too small for larger pages")
def test_holes_in_the_heap_go_back_to_the_system_at_a_collection() -> None:
    libc, size = ctypes.CDLL(None), 2**16
    libc.malloc.restype, libc.free.argtypes = ctypes.c_void_p, [ctypes.c_void_p]
    blocks = [ctypes.memset(libc.malloc(size), 1, size) for _ in range(2_048)]
    for block in blocks[::2]:
        libc.free(block)
    before = anonymous_mib(os.getpid())

    VirtualLoop().run(one_collection())

    returned = before - anonymous_mib(os.getpid())
    for block in blocks[1::2]:
        libc.free(block)
    assert returned > 50, "of 64 MiB"
