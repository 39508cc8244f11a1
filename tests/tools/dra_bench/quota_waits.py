"""How long jobs wait within their quota, judged by the objects of a replay. The scheduler is not asked."""

from collections import Counter
from collections.abc import Mapping

from dra_cli.simulation.job_replay.player import JobReplay
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.model.pods import Pod


class QuotaWaits:
    """Watches a replay for the `longest` time in which a job fits into its quota, and has neither place nor promise."""

    def __init__(self, quotas: Mapping[str, int]) -> None:
        self._quotas, self.longest = quotas, 0.0
        self._since: dict[int, float] = {}

    def __call__(self, replay: JobReplay) -> None:
        """Take in a moment of the replay."""
        self.longest = max([self.longest, *(replay.time - since for since in self._since.values())])
        self._since = {job: self._since.get(job, replay.time) for job in self._owed(replay)}

    def _owed(self, replay: JobReplay) -> list[int]:
        if not (waiting := replay.waiting()):
            return []
        used, refused = Counter[str](), []
        for name, pod in {one.metadata.annotations[POD_GROUP_ANNOTATION]: one for one in replay.api.of(Pod)}.items():
            row = replay.rows[job := int(name.removeprefix("job-"))]
            if job in waiting and pod.spec.node_name:
                # It is being evicted.
                continue
            if pod.spec.node_name or replay.api.get(BindRequest, pod.key):
                used[row.queue] += row.gpus
            else:
                refused.append((job, row))
        return [job for job, row in refused if used[row.queue] + row.gpus <= self._quotas[row.queue]]
