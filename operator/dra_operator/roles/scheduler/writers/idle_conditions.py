"""Keeps the condition GPUIdle on our pods, by what Prometheus says of their GPUs.

It is `True` while each reading proves it. A pod that wakes loses it. Without data it turns `Unknown` and keeps its
times, so that any later leader can continue the spell if the samples in between show no use.

Writes can fail or lag, and a new leader finds conditions that are minutes old. The loop is therefore shown a condition
only while this process's last reading bears it out. That may be a minute old, so a promise that evicts a pod as idle
waits for one more.
"""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial

from dra_access.gpu_use.held_gpus import gpu_holders
from dra_access.gpu_use.idle_spells import NO_SERIES, GpuActivity, GpuUseReading, SeriesSource, read_use
from dra_access.gpu_use.prometheus import GpuSeries, PrometheusError
from dra_kube.api import STRATEGIC_PATCH, Api, Json
from dra_operator.api.object_requests import as_seen, patch_status, path_of
from dra_operator.concurrency import run_all, wait_at_most
from dra_operator.host import HOST, monotonic, wall_time
from dra_operator.logs import log
from dra_operator.metrics import GPU_USE_PODS, GPU_USE_READS, start_at_zero
from dra_operator.rate_limiting import TokenBucket
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.extended_resources.resource_names import may_have_accelerators
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import Victim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.gpu_idle import PROOF_SECONDS, IdleSpell, idle_condition, idle_spell, with_idle_spell
from dra_scheduling.model.pods import GPU_IDLE, Pod
from dra_scheduling.model.slices import ResourceSlice

SHORTEST_STEPS = 3
"""A spell is written once it has lasted so many readings, so the pauses of a busy pod cause no writes."""
RENEW_SECONDS = PROOF_SECONDS / 3
READ_SECONDS = 30.0
"""For all requests of a reading. Until it ends, the last one holds."""
LOOK_BACK_SECONDS = 86_400.0
WRITES_PER_SECOND, WRITERS = 20.0, 2
"""Of each of the two queues."""
OK, RESULTS = "ok", ("unreachable", "slow", "huge", "partial", "failed", NO_SERIES, "settings")
_ENDED: Json = {"type": GPU_IDLE, "$patch": "delete"}

_log = log("idle")


class IdleConditionWriter(Writer):
    """The writer of the condition. `show` passes a pod to the loop. Without DRA_PROMETHEUS_URL it shows none."""

    def __init__(
        self, settings: Settings, api: Api, cache: Cache, show: Callable[[Pod], None], *, may_write: Callable[[], bool]
    ) -> None:
        self._api, self._cache, self._show, self._may_write = api, cache, show, may_write
        self._server, self._step = settings.prometheus, settings.prometheus_step_seconds
        self._names, self._gpu = settings.scheduler_name, gpu_named(settings.gpu)
        self._proven: dict[str, IdleSpell] = {}
        """By UID, the spells that the last reading has proved."""
        self._active: set[str] = set()
        """The pods that it found in use, or idle for too short a time."""
        self._asked: set[str] = set()
        """The pods that it was about. One that has come from another shard since keeps its condition until the next."""
        self._has_read, self._problem = False, ""
        self._is_new_term, self._read_now = False, asyncio.Event()
        self._awaiting: list[asyncio.Future[Mapping[str, IdleSpell]]] = []
        """Each gets what the next reading to begin proves."""
        # Ends do not wait behind renewals.
        self._marks, self._ends = WorkQueue[ObjectKey]("idle"), WorkQueue[ObjectKey]("idle")

    async def run(self) -> None:
        """Read and write until cancelled."""
        if self._server is None:
            return
        start_at_zero(GPU_USE_READS, (OK, *RESULTS))
        jobs = [self._keep_reading(HOST.get().gpu_series(self._server), self._server.lacks_series)]
        for queue in (self._marks, self._ends):
            rate = TokenBucket(rate=WRITES_PER_SECOND, burst=WRITES_PER_SECOND, clock=monotonic)
            jobs += (queue.work(partial(self._write, rate)) for _ in range(WRITERS))
        await run_all(jobs)

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Read at once in a new term, and rely on nothing from an earlier one."""
        if has_taken_over:
            self._is_new_term = True
            self._read_now.set()
        elif self._has_read:
            self._has_read = False
            GPU_USE_PODS.clear()
            self._adopt({}, set())

    def changed(self, pod: Pod) -> Pod:
        """Take note of a pod's new state, and return it as the loop is to see it."""
        if not self._matters(pod, self._proven):
            return pod
        self._enqueue(pod)
        return pod if self._is_borne_out(pod) else with_idle_spell(pod, None)

    async def confirms(self, victims: Iterable[Victim]) -> bool:
        """Read once more, and return whether these pods are still in their spells. Without an answer, they are not."""
        found = ((one.uid, self._cache.get(Pod, one.key)) for one in victims)
        running = (pod for uid, pod in found if pod and pod.metadata.uid == uid and not pod.metadata.is_deleting)
        pods = [pod for pod in running if not pod.is_finished and may_have_accelerators(pod)]
        if not pods or self._server is None:
            return not pods
        self._awaiting.append(answer := asyncio.get_running_loop().create_future())
        self._read_now.set()
        proven = await answer
        return all(_bears_out(proven, pod) for pod in pods)

    def _is_borne_out(self, pod: Pod) -> bool:
        return _bears_out(self._proven, pod)

    def _is_ours(self, pod: Pod) -> bool:
        # A shard sees the pods of the others under another scheduler's name.
        return pod.spec.scheduler_name in self._names and pod.status.phase == "Running"

    def _own_pods(self) -> Iterator[Pod]:
        return filter(self._is_ours, self._cache.of_kind(Pod))

    async def _keep_reading(self, source: SeriesSource, lacks_series: str) -> None:
        while True:
            self._read_now.clear()
            awaiting, self._awaiting, self._is_new_term = self._awaiting, [], False
            due, proven = monotonic() + self._step, dict[str, IdleSpell]()
            if self._may_write():
                reading = await self._read(source, pods := list(self._own_pods()), lacks_series)
                if self._may_write() and not self._is_new_term:
                    self._asked = {one.metadata.uid for one in pods}
                    self._take(reading)
                    proven = self._proven
            for one in awaiting:
                if not one.done():
                    one.set_result(proven)
            await wait_at_most(self._read_now.wait(), max(due - monotonic(), 0))

    async def _read(self, source: SeriesSource, pods: Sequence[Pod], lacks_series: str) -> GpuUseReading:
        """Return the reading, which has no pods if it has failed."""
        deadline = monotonic() + READ_SECONDS

        async def in_time(first: int, last: int, step: int) -> Iterable[GpuSeries]:
            try:
                async with asyncio.timeout(deadline - monotonic()):
                    return await source(first, last, step)
            except TimeoutError:
                raise PrometheusError("slow", f"Prometheus did not answer within {READ_SECONDS:g} s") from None

        try:
            cache = self._cache
            holders = gpu_holders(pods, partial(cache.get, ResourceClaim), cache.of_kind(ResourceSlice), self._gpu)
            known = {**dict(_stored_spells(pods)), **self._proven}
            return await read_use(
                in_time,
                holders,
                wall_time(),
                look_back=LOOK_BACK_SECONDS,
                known=known,
                step=self._step,
                lacks_series=lacks_series,
            )
        except PrometheusError as error:
            return GpuUseReading({}, error)
        except Exception:  # noqa: BLE001  no reply may end the scheduler
            _log.exception("could not use the reply of Prometheus")
            return GpuUseReading({}, PrometheusError("failed", "the reply of Prometheus could not be used"))

    def _take(self, reading: GpuUseReading) -> None:
        self._report(reading)
        proven, active = {}, set()
        for uid, use in reading.pods.items():
            if use.activity is GpuActivity.IDLE and use.until - use.since >= SHORTEST_STEPS * self._step:
                proven[uid] = IdleSpell(use.since, use.until)
            elif use.activity is not GpuActivity.NO_DATA:
                active.add(uid)
        self._has_read = True
        self._adopt(proven, active)

    def _report(self, reading: GpuUseReading) -> None:
        error, before = reading.problem, self._problem
        GPU_USE_READS.labels(OK if error is None else error.reason).inc()
        self._problem = str(error or "")
        if error is not None and self._problem != before:
            _log.warning("could not read the use of GPUs", reason=error.reason, error=self._problem)
        elif error is None and before:
            _log.info("the use of GPUs can be read again")
        counts = Counter(one.activity for one in reading.pods.values())
        for activity in GpuActivity:
            GPU_USE_PODS.labels(activity.name.lower()).set(counts[activity])

    def _adopt(self, proven: dict[str, IdleSpell], active: set[str]) -> None:
        pods = [(pod, self._is_borne_out(pod)) for pod in self._cache.of_kind(Pod) if self._matters(pod, proven)]
        self._proven, self._active = proven, active
        for pod, was_shown in pods:
            self._enqueue(pod)
            if self._is_borne_out(pod) != was_shown:
                self._show(with_idle_spell(pod, None) if was_shown else pod)

    @staticmethod
    def _matters(pod: Pod, proven: dict[str, IdleSpell]) -> bool:
        return pod.metadata.uid in proven or idle_condition(pod) is not None

    def _enqueue(self, pod: Pod) -> None:
        if (change := self._change_of(pod)) is not None:
            is_renewal_or_start = change.get("status") == "True" and (self._is_borne_out(pod) or not idle_spell(pod))
            (self._marks if is_renewal_or_start else self._ends).add(pod.key)

    def _change_of(self, pod: Pod | None) -> Json | None:
        """Return the entry of a patch for the pod's conditions, None if they are as they should be."""
        if pod is None or not (self._has_read and self._is_ours(pod)) or pod.metadata.deletion_timestamp:
            return None
        said, stored = idle_condition(pod), idle_spell(pod)
        if (proven := self._proven.get(pod.metadata.uid)) is not None:
            if stored and stored.since == proven.since and abs(proven.proved - stored.proved) < RENEW_SECONDS:
                return None
            return _condition("True", "NoUse", "none of its GPUs is in use", *map(time_of, proven))
        if said is not None and pod.metadata.uid in self._active:
            return _ENDED
        if said is None or said.status != "True" or pod.metadata.uid not in self._asked:
            return None
        # Tenants read this, so it does not quote the error, which names the server.
        why = ("NoReading", "Prometheus could not be read") if self._problem else ("NoData", "a GPU has no samples")
        return _condition("Unknown", *why, said.last_transition_time or None, said.last_probe_time)

    async def _write(self, rate: TokenBucket, key: ObjectKey) -> None:
        while self._may_write() and (pod := self._cache.get(Pod, key)) and (change := self._change_of(pod)):
            if not rate.take():
                await asyncio.sleep(1 / WRITES_PER_SECOND)
            elif change.get("status") == "True":
                # With the version, so that a late or repeated request cannot undo an end.
                body = {"metadata": as_seen(pod), "status": {"conditions": [change]}}
                await self._api.request("PATCH", path_of(pod, "status"), body, content_type=STRATEGIC_PATCH)
                return
            else:
                await patch_status(self._api, pod, {"conditions": [change]})
                return


def _bears_out(proven: Mapping[str, IdleSpell], pod: Pod) -> bool:
    stored, spell = idle_spell(pod), proven.get(pod.metadata.uid)
    return stored is not None and spell is not None and spell.since <= stored.since


def _condition(status: str, reason: str, message: str, since: str | None, proved: str | None) -> Json:
    times = {"lastTransitionTime": since, "lastProbeTime": proved}
    return {"type": GPU_IDLE, "status": status, "reason": reason, "message": message, **times}


def _stored_spells(pods: Sequence[Pod]) -> Iterator[tuple[str, IdleSpell]]:
    """Yield by UID what earlier readings have proved, also where the proof has ended since."""
    for pod in pods:
        if (said := idle_condition(pod)) is not None and said.status != "False":
            since, proved = seconds_of(said.last_transition_time), seconds_of(said.last_probe_time or "")
            yield pod.metadata.uid, IdleSpell(since, proved)
