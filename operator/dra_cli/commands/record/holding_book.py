"""Which GPUs the table lists as held. Each holding is written when it begins and when it ends, and never in between."""

from collections.abc import Callable, Iterator
from math import inf

from msgspec.structs import replace

from dra_cli.simulation.job_tables.holdings import GpuHolding, HoldingDoubt
from dra_cli.simulation.job_tables.job_parts import Kind
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob, pod_times
from dra_cli.simulation.job_tables.pod_holdings import PodHoldings, claims_of
from dra_scheduling.basics.mappings import add_count
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

MOST_IN_A_ROW = 50
"""With the longest names, so many stay within the characters that a line may have."""


class HoldingBook:
    """The open holdings. They outlast their job, whose pods keep their GPUs while they terminate."""

    def __init__(self, pods: PodHoldings, job_of: Callable[[ObjectKey], ObservedJob | None]) -> None:
        self._pods, self._job_of = pods, job_of
        self._open: dict[ObjectKey, dict[GpuHolding, str]] = {}
        """By pod, each with the UID of its job."""
        self._counts: dict[str, int] = {}
        self.rows: dict[str, ObservedJob] = {}
        """The last row of each job that has open holdings."""
        self._paid_until: dict[ObjectKey, float] = {}
        """By claim, until when a pod that may be gone was charged for it."""
        self._touched: dict[ObjectKey, None] = {}
        self._replaced: set[ObjectKey] = set()
        self._without_job: dict[ObjectKey, None] = {}
        self._done: set[ObjectKey] = set()
        """The finished pods that the table has dealt with."""
        self._news: dict[str, list[GpuHolding]] = {}

    def restore(self, row: ObservedJob) -> None:
        """Take in the next row of the table."""
        for one in (one for one in row.held if one.pod):
            key = ObjectKey(row.name.partition("/")[0], one.pod)
            for known in [other for other in self._open.get(key, ()) if other.identity == one.identity]:
                self._close(key, known, one.until)
            if one.until == inf:
                self._begin(key, one, row.uid)
        if row.uid in self._counts:
            self.rows[row.uid] = replace(row, held=())
        else:
            self.rows.pop(row.uid, None)

    def resume(self, seen_at: float) -> None:
        """Note that all rows are restored, and that the pods which had finished by then are in them."""
        self._touched |= dict.fromkeys(self._open)
        for key, pod in self._pods.pods.items():
            created = seconds_of(pod.metadata.creation_timestamp)
            if any(one.since < created for one in self._open.get(key, ())):
                self._replaced.add(key)
            elif key not in self._open and pod.is_finished and pod_times(pod)[1] <= seen_at:
                self._done.add(key)

    def change(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> None:
        """Take in the new state of an object, None if it is gone."""
        before = self._pods.pods.get(key) if kind is Pod else None
        self._pods.change(kind, key, value)
        if kind is ResourceClaim:
            self._touched |= dict.fromkeys(self._pods.users.get(key, ()))
        elif kind is Pod:
            self._touched[key] = None
        if before and (value is None or value.metadata.uid != before.metadata.uid):
            self._replaced.add(key)
            self._done.discard(key)
            for claim in claims_of(key, before).difference(self._pods.users):
                self._paid_until.pop(claim, None)

    def settle(self, rows: list[ObservedJob], now: float, unseen_since: float | None) -> None:
        """Follow the changes, after which jobs have got these `rows`. After a gap, `now` is not the time of an end."""
        for key in list(self._touched):
            self._end(key, now, unseen_since)
        self._replaced.clear()
        if rows:
            self._touched |= self._without_job
        while self._touched:
            key, _ = self._touched.popitem()
            self._without_job.pop(key, None)
            if key not in self._done:
                self._start(key)
        self.rows.update((one.uid, one) for one in rows if one.uid in self.rows)

    def _end(self, key: ObjectKey, now: float, unseen_since: float | None) -> None:
        pod = None if key in self._replaced else self._pods.pods.get(key)
        if key not in self._open or (pod and not pod.is_finished):
            return
        stopped = pod_times(pod)[1] if pod else 0.0
        until = now if unseen_since is None else min(max(stopped, unseen_since), now)
        for one, uid in list(self._open[key].items()):
            doubt = one.doubt if unseen_since is None or stopped >= unseen_since else HoldingDoubt.END
            self._news.setdefault(uid, []).append(one._replace(until=max(until, one.since), doubt=doubt))
            self._close(key, one, until)
            self._touched |= dict.fromkeys(self._pods.users.get(ObjectKey(key.namespace, one.claim), ()))
        if pod:
            self._done.add(key)

    def _start(self, key: ObjectKey) -> None:
        known = {one.claim for one in self._open.get(key, ())}
        found = [one for one in self._pods.of(key) if one.claim not in known]
        # The allocation of a running pod is about to be seen.
        found = [one for one in found if one.until < inf or one.doubt is not HoldingDoubt.ASKED]
        is_finished = any(one.until < inf for one in found)
        if (job := self._job_of(key) if found else None) is None:
            if found and not is_finished:
                self._without_job[key] = None
            return
        paid = {one.claim: self._paid_until.get(ObjectKey(key.namespace, one.claim), 0.0) for one in found}
        for whole in (one for one in found if paid[one.claim] < one.until):
            one = whole._replace(since=max(whole.since, paid[whole.claim]), queue=whole.queue or job.queue)
            self._news.setdefault(job.uid, []).append(one)
            self.rows[job.uid] = job
            if not is_finished:
                self._begin(key, one, job.uid)
        if is_finished:
            self._done.add(key)

    def _begin(self, key: ObjectKey, holding: GpuHolding, uid: str) -> None:
        self._open.setdefault(key, {})[holding] = uid
        add_count(self._counts, uid, 1)
        if (claim := ObjectKey(key.namespace, holding.claim)) in self._pods.users:
            self._paid_until[claim] = inf

    def _close(self, key: ObjectKey, holding: GpuHolding, until: float) -> None:
        add_count(self._counts, self._open[key].pop(holding), -1)
        if not self._open[key]:
            del self._open[key]
        if (claim := ObjectKey(key.namespace, holding.claim)) in self._paid_until:
            self._paid_until[claim] = until

    def with_news(self, rows: list[ObservedJob]) -> Iterator[ObservedJob]:
        """Yield the rows with what is not written yet. The last row of a job is repeated where they have no room."""
        written = {one.uid for one in rows}
        for row in [*rows, *(self.rows[uid] for uid in self._news if uid not in written)]:
            held = tuple(self._news.pop(row.uid, ()))
            for at in range(0, max(len(held), 1), MOST_IN_A_ROW):
                yield replace(row, held=held[at : at + MOST_IN_A_ROW])
            if row.uid not in self._counts:
                self.rows.pop(row.uid, None)
