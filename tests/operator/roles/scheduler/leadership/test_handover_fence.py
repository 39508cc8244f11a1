"""A decision that is older than a node's stay in another shard. The handover itself is played in `tests/soak`."""

import asyncio
from unittest.mock import AsyncMock, Mock

from dra_binder.outcomes import Gone
from dra_operator.roles.scheduler.leadership.node_handover import NodeHandover
from dra_scheduling.model.shards import FILLED_BY, SHARD_LABEL, Shard


def test_a_decision_is_dropped_if_its_node_has_been_away_since_it_began() -> None:
    metadata = {"name": "n", "labels": {SHARD_LABEL: "a"}, "annotations": {FILLED_BY: "a"}}
    api = Mock(request=AsyncMock(return_value={"metadata": metadata}))
    handover = NodeHandover(
        api=api, shard=Shard("a"), leadership=Mock(), lease_seconds=15, catch_up=AsyncMock(), may_write=lambda: True
    )

    async def stop_of(fence):
        async with fence("n") as stop:
            return stop

    async def story():
        early = handover.of_decisions()
        handover.left("n")
        delivered_late = handover.of_decisions()
        handover.begin_decisions()
        return [await stop_of(one) for one in (handover.of_decisions(), early, delivered_late)]

    assert asyncio.run(story()) == [None, *[Gone("node n has left the shard")] * 2]
