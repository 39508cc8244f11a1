"""How long each pod has waited while enough was free for its job, but on the wrong nodes.

No object shows that, and a pod's age would include the time in which it was blocked or the cluster was full. A new
leader therefore counts from 0, which can only delay a move.
"""

from collections.abc import Iterable, Mapping

from dra_scheduling.model.base import Value

UNSEEN_SECONDS = 1_800.0
"""A wait counts for so long after a change that no search has seen. A job behind an equal one searches no more."""


class IdleWait(Value, frozen=True):
    """The `seconds` that are counted, and `since` when the count goes on; None while it is stopped.

    While the cluster is unchanged since the last search, `is_certain`, its devices are known to idle on.
    """

    seconds: float = 0.0
    since: float | None = None
    is_certain: bool = False

    def at(self, now: float) -> float:
        """Return the whole wait."""
        more = 0.0 if self.since is None else max(now - self.since, 0.0)
        return self.seconds + (more if self.is_certain else min(more, UNSEEN_SECONDS))


NO_IDLE_WAIT = IdleWait()


class IdleWaits:
    """The waits by pod UID, in `state`. Only pods for which a move was searched have one."""

    def __init__(self) -> None:
        self.state: dict[str, IdleWait] = {}
        self._certain: set[str] = set()

    def restore(self, state: Mapping[str, IdleWait]) -> None:
        """Take the waits of a snapshot."""
        self.state.update(state)
        self._certain.update(uid for uid, one in state.items() if one.is_certain)

    def note_change(self, now: float) -> None:
        """Take note that the idle devices may be gone."""
        while self._certain:
            if (wait := self.state.get(uid := self._certain.pop())) and wait.is_certain:
                self.state[uid] = IdleWait(wait.at(now), now)

    def shortest(self, uids: Iterable[str], now: float) -> float:
        """Return the seconds that all these pods have waited."""
        return min((self.state.get(uid, NO_IDLE_WAIT).at(now) for uid in uids), default=0.0)

    def start(self, uids: Iterable[str], now: float) -> None:
        """Go on counting from now."""
        for uid in uids:
            self.state[uid] = IdleWait(self.state.get(uid, NO_IDLE_WAIT).at(now), now, is_certain=True)
            self._certain.add(uid)

    def stop(self, uids: Iterable[str], now: float) -> None:
        """Keep the time until now, and count no more."""
        for uid in uids if self.state else ():
            if uid in self.state:
                self.state[uid] = IdleWait(self.state[uid].at(now))

    def forget(self, uid: str) -> None:
        """Forget a pod that is bound or gone."""
        self.state.pop(uid, None)
