"""A deprecated method of `RoomTimes`, which only old programs call."""

from typing import Any


class OldRoomTimes:
    """What `RoomTimes` had for a rule that reservations no longer have."""

    def assume_no_reclaim(self: Any) -> bool:
        """Count the borrowers of other queues as gone no longer; return whether they were."""
        if "_end_if_lent" in vars(self):
            return False
        if_lent, queue = self._end_if_lent, self._preemptor.job.queue
        vars(self)["_end_if_lent"] = lambda one: if_lent(one) if one.job.queue == queue else self._end(one)
        vars(self).update(_slots={}, _kept_for_job={})
        return True
