"""What the operator holds after tenants have come and gone."""

import asyncio
from collections import Counter

from dra_bench.churn import VirtualSite
from dra_soak.census import census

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
    "PoolOnNode._likenesses",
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


def test_nothing_grows_with_the_tenants_that_have_gone() -> None:
    site, counts = VirtualSite(2, DRA_LEASE_SECONDS="600"), list[Counter[str]]()

    async def story() -> None:
        site.replica.start()
        for _ in range(WAVES):
            for _ in range(TENANTS):
                site.visitors.admit()
                await asyncio.sleep(10)
            assert len(list(site.stored.running_pods())) == 8 * TENANTS
            site.visitors.dismiss_all()
            await asyncio.sleep(400)
            counts.append(census(site.replica.runtime, BOUNDED))

    site.loop.run(story())

    first, second, third = counts
    assert not site.replica.failures
    assert {"Commitments.pods", "Cache._objects", "metric dra_scheduler_job_wait_seconds"} <= set(first)
    growth = (second - first) & (third - second)
    assert {name: more for name, more in growth.items() if name not in BOUNDED and more >= TENANTS / 2} == {}
