"""The `maxRunTime` under which a Job has begun. Its later pods keep it while one of its pods runs or has succeeded."""

from math import inf

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.basics.times import duration_of
from dra_scheduling.jobs.families.built_in import JOB
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.metadata.run_limit import SINCE, run_limit
from dra_scheduling.model.pods import Pod

_Sweep = tuple[ObjectKey, str]
"""The key and UID of a Job."""
_Terms = tuple[str, str]
"""The queue and the limit in the annotations of a bound pod."""


class SweepLimits:
    """The terms of the bound pods of each Job, counted."""

    def __init__(self) -> None:
        self._pods: dict[ObjectKey, tuple[_Sweep, _Terms]] = {}
        self._counts: dict[_Sweep, dict[_Terms, int]] = {}

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> list[ObjectKey]:
        """Take over a pod, or with None forget it; return the Jobs whose limit may have changed."""
        now = None
        if pod and pod.spec.node_name and (sweep := _sweep_of(pod)) and _counts(pod):
            now = sweep, (kept_queue(pod), run_limit(pod).partition(SINCE)[0])
        if not (now or key in self._pods) or (before := exchange(self._pods, key, now)) == now:
            return []
        return [one[0][0] for one, step in ((before, -1), (now, 1)) if one and self._count(*one, step)]

    def longest(self, pod: Pod, queue: str) -> float:
        """Return the limit that a pending pod inherits in this queue: 0 for none, infinite if its Job is exempt."""
        # A pod that is moved by trial may take all its siblings along.
        if pod.key in self._pods or (sweep := _sweep_of(pod)) is None:
            return 0.0
        limits = (limit for kept, limit in self._counts.get(sweep, ()) if kept in {"", queue})
        return max((duration_of(one) or inf for one in limits), default=0.0)

    def _count(self, sweep: _Sweep, terms: _Terms, step: int) -> bool:
        counts = self._counts.setdefault(sweep, {})
        before = len(counts)
        add_count(counts, terms, step)
        if not counts:
            del self._counts[sweep]
        return len(counts) != before


def _sweep_of(pod: Pod) -> _Sweep | None:
    owner = pod.metadata.controller
    return (ObjectKey(pod.metadata.namespace, owner.name), owner.uid) if owner and owner_kind(owner) is JOB else None


def _counts(pod: Pod) -> bool:
    return has_completed(pod) or not (pod.is_finished or pod.metadata.is_deleting)
