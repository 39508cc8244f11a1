"""How long jobs wait within their quota, judged by the objects of a replay. The scheduler is not asked."""

from collections import Counter
from collections.abc import Mapping

from dra_cli.simulation.job_replay.player import JobReplay
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.model.pods import Pod

STARVED_SECONDS, HELD_BACK_SECONDS = 7_200.0, 3 * 86_400.0
"""The ages from which a job may hold back its queue, and until which one may be held back."""
PATIENCE_SECONDS = 120.0


class QuotaWaits:
    """Watches a replay for the `longest` time in which a job fits into its quota, and has neither place nor promise.

    Times in which a starved job of its queue may hold it back count apart, in `held_back`.
    """

    def __init__(self, quotas: Mapping[str, int]) -> None:
        self._quotas, self.longest = quotas, 0.0
        self.held_back: dict[int, float] = {}
        """By job, the longest such time."""
        self._since: dict[tuple[int, bool], float] = {}

    def __call__(self, replay: JobReplay) -> None:
        """Take in a moment of the replay."""
        for (job, is_held_back), since in self._since.items():
            if not is_held_back:
                self.longest = max(self.longest, replay.time - since)
            elif replay.time - since > PATIENCE_SECONDS:
                self.held_back[job] = max(self.held_back.get(job, 0.0), replay.time - since)
        self._since = {one: self._since.get(one, replay.time) for one in self._owed(replay)}

    def _owed(self, replay: JobReplay) -> list[tuple[int, bool]]:
        if not (waiting := replay.waiting()):
            return []
        rows, used, ages = replay.rows, Counter[str](), dict[int, float]()
        for name, pod in {one.metadata.annotations[POD_GROUP_ANNOTATION]: one for one in replay.api.of(Pod)}.items():
            row = rows[job := _number(name)]
            if job in waiting and pod.spec.node_name:
                # It is being evicted.
                continue
            if pod.spec.node_name or replay.api.get(BindRequest, pod.key):
                used[row.queue] += row.gpus
            else:
                ages[job] = replay.time - seconds_of(pod.metadata.creation_timestamp)
        room = {queue: quota - used[queue] for queue, quota in self._quotas.items()}
        owed = [job for job in ages if rows[job].gpus <= room[rows[job].queue]]
        awaited = _awaited(replay) if owed else {}
        starved = {
            rows[job].queue
            for job in (awaited.keys() & ages.keys()).difference(owed)
            if ages[job] >= STARVED_SECONDS
            and (
                rows[job].gpus <= self._quotas[rows[job].queue]
                or all(rows[one].queue == rows[job].queue for one in awaited[job])
            )
        }
        return [(job, rows[job].queue in starved and ages[job] < HELD_BACK_SECONDS) for job in owed]


def _awaited(replay: JobReplay) -> dict[int, set[int]]:
    """Return, for each job that has reserved, the jobs whose pods it awaits. Terminating ones are left out."""
    pods = (one for one in replay.api.of(Pod) if not one.metadata.is_deleting)
    jobs = {one.metadata.uid: _number(one.metadata.annotations[POD_GROUP_ANNOTATION]) for one in pods}
    found: dict[int, set[int]] = {}
    for hold in (hold for one in replay.api.of(HoldSet) for hold in one.spec.holds):
        if room := hold.reservation or hold.quota:
            awaited = found.setdefault(_number(hold.beneficiary.name), set())
            awaited.update(jobs[uid] for uid in room.awaited if uid in jobs)
    return found


def _number(group: str) -> int:
    return int(group.removeprefix("job-"))
