"""Deprecated methods of `ShardScope`, which only old programs call."""

from typing import Any

from dra_deprecated.old_members import warn
from dra_scheduling.queues.queue_tree import missing_queue_text


class OldShardScope:
    """What `ShardScope` had while messages were corrected as text."""

    def with_shard_of_queue(self: Any, message: str) -> str:
        """Return a message of the scheduling loop, corrected if it misses a queue that another shard has."""
        warn("ShardScope", "with_shard_of_queue", "other_shard_of")
        # A copy, since the scheduling thread asks while the watch changes them.
        for queue in tuple(self._other_queues):
            missing = missing_queue_text(queue)
            message = message.replace(missing, self.queue_elsewhere(queue) or missing)
        return message
