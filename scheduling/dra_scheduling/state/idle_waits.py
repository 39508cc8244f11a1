"""How long each pod has waited while enough was free for its job, but on the wrong nodes.

No object shows that, and a pod's age would include the time in which it was blocked or the cluster was full. A new
leader therefore counts from 0, which can only delay a move.
"""

from collections.abc import Iterable

from dra_scheduling.model.base import Value

UNSEEN_SECONDS = 1_800.0
"""A wait counts for so long after the search that saw idle devices. A job behind an equal one searches no more."""


class IdleWait(Value, frozen=True):
    """The `seconds` that are counted, and `since` when the count goes on; None while it is stopped."""

    seconds: float = 0.0
    since: float | None = None

    def at(self, now: float) -> float:
        """Return the whole wait."""
        return self.seconds + (0.0 if self.since is None else min(max(now - self.since, 0.0), UNSEEN_SECONDS))


NO_IDLE_WAIT = IdleWait()


class IdleWaits:
    """The waits by pod UID, in `state`. Only pods for which a move was searched have one."""

    def __init__(self) -> None:
        self.state: dict[str, IdleWait] = {}

    def shortest(self, uids: Iterable[str], now: float) -> float:
        """Return the seconds that all these pods have waited."""
        return min((self.state.get(uid, NO_IDLE_WAIT).at(now) for uid in uids), default=0.0)

    def start(self, uids: Iterable[str], now: float) -> None:
        """Go on counting from now."""
        for uid in uids:
            self.state[uid] = IdleWait(self.state.get(uid, NO_IDLE_WAIT).at(now), now)

    def stop(self, uids: Iterable[str], now: float) -> None:
        """Keep the time until now, and count no more."""
        for uid in uids if self.state else ():
            if uid in self.state:
                self.state[uid] = IdleWait(self.state[uid].at(now))

    def forget(self, uid: str) -> None:
        """Forget a pod that is bound or gone."""
        self.state.pop(uid, None)
