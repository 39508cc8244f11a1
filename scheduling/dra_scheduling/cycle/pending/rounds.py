"""Keeps jobs that every change wakes from starving those behind them. `docs/develop/order.md` has the rule."""

from collections import Counter
from collections.abc import Iterable, Mapping


class RetryRound:
    """The pods, by UID, that have had their attempt since a call of `decide` last left no pod ready."""

    def __init__(self, tried: Iterable[str], sitting_out: Mapping[str, int]) -> None:
        self.tried = set(tried)
        self.sitting_out = Counter(sitting_out)
        """How often a pod was kept behind a search, or refused as time for retries ran out. Changes wake it later."""

    def sit_out(self, uids: Iterable[str]) -> None:
        """Let these waiting pods miss changes until no other pod is ready."""
        self.sitting_out.update(uids)

    def readmit(self, uids: Iterable[str]) -> None:
        """Let these pods sit out no longer."""
        for uid in uids:
            del self.sitting_out[uid]

    def may_hurry(self, uid: str) -> bool:
        """Whether the pod is woken at once for room that seems to fit. One that sits out has one such try."""
        return self.sitting_out[uid] <= 1

    def forget(self, uid: str) -> None:
        """Forget a pod that has left the queue."""
        self.tried.discard(uid)
        del self.sitting_out[uid]

    def end_call(self, tried: Iterable[str], *, is_any_ready: bool, is_any_limited: bool) -> list[str]:
        """Add these pods to the round, or end it; return the pods that sit out no longer.

        Rate-limited pods prolong the round, but keep no pod sitting out.
        """
        if is_any_ready or is_any_limited:
            self.tried.update(tried)
        else:
            self.tried.clear()
        if is_any_ready or not self.sitting_out:
            return []
        returning, self.sitting_out = sorted(self.sitting_out), Counter()
        return returning
