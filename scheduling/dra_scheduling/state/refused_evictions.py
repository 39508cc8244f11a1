"""The pods whose eviction the API server has refused, for example by an admission webhook. No object shows that."""

from collections.abc import Mapping

from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.model.base import Value

FIRST_PAUSE = 10.0
LONGEST_PAUSE = 1800.0
LONGEST_ANSWER = 400


class RefusedEviction(Value, frozen=True):
    """A pod's back-off after `count` refused evictions: it is no victim before `until`."""

    answer: str = ""
    count: int = 0
    until: float = 0.0


NEVER_REFUSED = RefusedEviction()


class RefusedEvictions:
    """The pods whose eviction was refused. `state` has the last refusal by pod UID."""

    def __init__(self) -> None:
        self.state: Mapping[str, RefusedEviction] = {}

    def of(self, uid: str) -> RefusedEviction:
        """Return the pod's last refusal, even if its pause is over."""
        return self.state.get(uid, NEVER_REFUSED)

    def note(self, uid: str, answer: str, now: float) -> None:
        """Spare the pod for twice as long as the last time. Each member of a gang reports the same refusal."""
        if now < self.of(uid).until:
            return
        count = self.of(uid).count + 1
        until = now + doubling_pause(count, FIRST_PAUSE, LONGEST_PAUSE)
        recent = {key: one for key, one in self.state.items() if now < one.until + LONGEST_PAUSE}
        self.state = recent | {uid: RefusedEviction(answer[:LONGEST_ANSWER], count, until)}
