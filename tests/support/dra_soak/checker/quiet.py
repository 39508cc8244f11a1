"""What the operator tries, searches and writes while the cluster is at rest."""

from collections import Counter
from collections.abc import Iterator
from datetime import datetime

from dra_histories.checker.rest import SEARCHES, changed_at, rest_begins, work_faults
from dra_histories.checker.rights import ROUNDING
from dra_operator.metrics import OUTCOMES, STEP_SECONDS
from dra_scheduling.model.pods import GPU_IDLE

WATCHED_SECONDS = 1000.0
"""Longer than the pause between two reviews of a reservation."""
PERIODIC = "/leases", "/deviceusages", "/dailyusages"
TURNS = {"Unschedulable", "NotScheduled"}
PROOF = GPU_IDLE.encode()
"""This condition of a pod lapses unless it is renewed."""
USE_SECONDS, DECAY_SECONDS = 60.0, 3600.0
"""So often a Queue with `fairSharing` gets the averages of its users: while its pods run, and after that."""


class QuietJudge:
    """Watches from now on for the first span of rest. A timer may bring further changes before it."""

    def __init__(self, world, since: float, moves: set[float]) -> None:
        self._world, self._since, self._counted = world, since, _counted()
        self._moves = moves
        self._work: list[tuple[float, str]] = []
        self._begin, self._is_by_timer = self._rest_begins(), False
        world.stored.listen("Pod", self._pod_changed)
        world.stored.listen("Queue", self._queue_changed)

    @property
    def is_over(self) -> bool:
        return self._world.now > self._begin + WATCHED_SECONDS

    def answered(self, method: str, path: str, body: bytes | None) -> None:
        """Take note of a replica's request. A write counts even if it changes nothing."""
        if self._is_by_timer:
            self._is_by_timer = False
        elif method != "GET" and "/evictionrecords/" in path:
            # Records and their marks expire. If that never ends, the cluster comes to no rest.
            self._since = self._world.now
        elif method != "GET" and not any(one in path for one in PERIODIC) and PROOF not in (body or b""):
            self._work.append((self._world.now, f"{method} {path}"))

    def faults(self) -> Iterator[tuple[str, str]]:
        """Look at the metrics, and at the end of the span yield a fault if there was work in it."""
        before, self._counted, self._begin = self._counted, _counted(), self._rest_begins()
        self._work += ((self._world.now, what) for what in self._counted - before)
        if self.is_over:
            yield from work_faults([one for one in self._work if one[0] >= self._begin])

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        """Pods that a queue's limit does not hold together take turns at asking autoscalers, by a timer."""
        conditions = (one for pod in (old, new) if pod for one in pod.get("status", {}).get("conditions", ()))
        self._is_by_timer = {one.get("reason") for one in conditions if one["type"] == "PodScheduled"} == TURNS

    def _queue_changed(self, old: dict | None, new: dict | None) -> None:
        """The averages of users move with time. Nothing else may change with them, and they may not come early."""
        before, after = ({**(one or {}).get("status", {})} for one in (old, new))
        past, users = before.pop("users", None), after.pop("users", None)
        if past and users and before == after:
            began, ended = (datetime.fromisoformat(one["lastUpdateTime"]) for one in (past, users))
            queues = {one.gang.workload.queue for one in self._world.books.pods.values() if one.runs}
            pause = USE_SECONDS if new["metadata"]["name"] in queues else DECAY_SECONDS
            self._is_by_timer = (ended - began).total_seconds() + ROUNDING >= pause

    def _rest_begins(self) -> float:
        history = self._world.history
        return rest_begins(history, max(self._since, changed_at(history)), WATCHED_SECONDS, self._moves)


def _counted() -> Counter[str]:
    outcomes, steps = (one.collect()[0].samples for one in (OUTCOMES, STEP_SECONDS))
    counts = {one.labels["step"]: one.value for one in steps if one.name.endswith("_count")}
    found = {what: counts.get(step, 0) for step, what in SEARCHES.items()}
    return Counter(found | {"an attempt": sum(one.value for one in outcomes if one.name.endswith("_total"))})
