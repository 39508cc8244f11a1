"""What the stories of a node's handover in `tests/soak` do not reach."""

import asyncio
from unittest.mock import AsyncMock, Mock

from dra_binder.outcomes import Gone
from dra_operator.roles.scheduler.leadership.node_handover import NodeHandover
from dra_scheduling.model.shards import FILLED_BY, SHARD_LABEL, Shard
from dra_scheduling.nodeclaims.leftover_marks import unmarking_patch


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


def test_the_name_of_the_shard_goes_with_the_operator() -> None:
    node = {"metadata": {"resourceVersion": "1", "annotations": {FILLED_BY: "a"}}}

    assert unmarking_patch(node)["metadata"]["annotations"] == {FILLED_BY: None}
