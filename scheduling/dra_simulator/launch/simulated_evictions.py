"""Evictions in simulated time: the Eviction API with its budgets, grace periods, and owners that replace their pods."""

from collections import Counter
from collections.abc import Iterator, Sequence
from math import inf

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.disruption.pod_budgets import PodBudgets, takes_disruption
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.bindrequests import FAILED, PENDING, BindRequest
from dra_scheduling.model.eviction_records import EvictionRecord
from dra_scheduling.model.evictions import PodDisruptionBudget
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod, PodCondition
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.victims.promises import end_of
from dra_simulator.budget_status import with_healthy
from dra_simulator.launch.simulated_api import SimulatedApi

STALE, DEVICE_TAINT = "Stale", "DeviceTaint"
BY_EVICTION = PodCondition(DISRUPTION_TARGET, "True", "EvictionByEvictionAPI")
MOST_REPLACEMENTS = 10
"""A pod that keeps being evicted is replaced so many times, so that every simulation ends."""


class PodEviction(msgspec.Struct, frozen=True, kw_only=True):
    """A pod is evicted, for a `preemptor` if there is one. `time` is in seconds since 1970."""

    pod: Pod
    reason: str
    time: float
    preemptor: ObjectKey | None = None


class SimulatedEvictions:
    """Evicts the victims of promises, stale gangs and the users of tainted devices. `done` lists them in order."""

    def __init__(self, api: SimulatedApi) -> None:
        self._api = api
        self.done: list[PodEviction] = []
        self.stale: dict[ObjectKey, Pod] = {}
        """The pods of stale gangs that are to be evicted."""
        self._replacements = Counter[ObjectKey]()
        self._to_replace: set[str] = set()
        self._evicted: set[str] = set()
        self._lost = Counter[str]()
        """By the UID of a controller, the evictions that its status does not show yet."""
        self._since: dict[str, float] = {}
        """By pod UID, when a taint was first seen on one of its devices."""

    def planned(self) -> list[PodEviction]:
        """Return the evictions that are decided and not carried out."""
        return [*(one for requests in self._promises() for one in self._victims(requests)), *self._stale()]

    def advance(self) -> float:
        """Do what is due; return when there is more to do, infinity for never. This reads all pods."""
        self.carry_out()
        return min([*self._evict_tainted(), *self._end_terminations()], default=inf)

    def carry_out(self) -> None:
        """Evict what the scheduler has decided. A promise fails as a whole if a budget refuses one of its victims."""
        api = self._api
        for requests in self._promises():
            victims = self._victims(requests)
            terms = (one.spec.promise for one in requests if one.spec.promise)
            forced = {victim.uid for one in terms for victim in one.victims if victim.violates_budget}
            is_allowed = self._budgets_allow([one.pod for one in victims if one.pod.metadata.uid not in forced])
            for one in victims if is_allowed else ():
                self._evict(one)
            for request in requests:
                api.set_phase(request, PENDING if is_allowed else FAILED)
        for one in self._stale():
            if self._budgets_allow([one.pod]):
                self._evict(one)
        self.stale.clear()

    def record(self, decisions: Decisions) -> None:
        """Store the EvictionRecords of some decisions."""
        for record in decisions.eviction_records:
            self._api.put(record)
        for key in decisions.expired_records:
            if (expired := self._api.get(EvictionRecord, key)) is not None:
                self._api.remove(expired)

    def started(self, pod: Pod) -> None:
        """Count a pod that has been bound as healthy in its budgets."""
        for budget in self._budgets_of(pod):
            self._api.put(with_healthy(budget, 1))

    def _promises(self) -> list[list[BindRequest]]:
        """Return the requests with a promise that the binder has not acted on, those of a gang together."""
        found: dict[tuple[str, str], list[BindRequest]] = {}
        for one in self._api.of(BindRequest):
            if one.spec.promise is not None and not one.status.phase:
                gang = one.spec.gang.id if one.spec.gang else one.metadata.name
                found.setdefault((one.metadata.namespace, gang), []).append(one)
        return list(found.values())

    def _stale(self) -> list[PodEviction]:
        pods = (pod for key, pod in self.stale.items() if self._api.get(Pod, key) == pod)
        return [PodEviction(pod=pod, reason=STALE, time=self._api.time) for pod in pods]

    def _victims(self, requests: Sequence[BindRequest]) -> list[PodEviction]:
        return [
            PodEviction(pod=pod, reason=promise.reason, time=self._api.time, preemptor=request.pod_key)
            for request in requests
            if (promise := request.spec.promise)
            for victim in promise.victims
            if (pod := self._api.get(Pod, victim.key)) and pod.metadata.uid == victim.uid and _is_running(pod)
        ]

    def _evict_tainted(self) -> Iterator[float]:
        """Evict the pods whose toleration is over, and yield when that of the others will be."""
        now, before, self._since = self._api.time, self._since, {}
        for pod, seconds in list(self._tainted()):
            since = self._since[pod.metadata.uid] = before.get(pod.metadata.uid, now)
            if now < since + seconds:
                yield since + seconds
            elif self._api.get(Pod, pod.key) == pod:
                self._evict(PodEviction(pod=pod, reason=DEVICE_TAINT, time=now))

    def _tainted(self) -> Iterator[tuple[Pod, float]]:
        """Yield the pods that use a device with a NoExecute taint, and for how many seconds they tolerate it."""
        for pod in filter(_is_running, self._api.of(Pod)):
            allocations = filter(None, (claim.status.allocation for claim in self._api.claims_of(pod)))
            for result in (result for one in allocations for result in one.devices.results):
                for taint in self._api.cluster.pools.taints(result.device_id):
                    tolerated = [one.toleration_seconds for one in result.tolerations if one.tolerates(taint)]
                    if taint.effect == "NoExecute" and None not in tolerated:
                        yield pod, min((one or 0 for one in tolerated), default=0)

    def _end_terminations(self) -> Iterator[float]:
        """Remove the pods whose grace period is over, and yield the end of each that there was."""
        for pod in self._api.of(Pod):
            if pod.metadata.is_deleting:
                yield (end := max(seconds_of(pod.metadata.deletion_timestamp), self._api.time))
                if end == self._api.time:
                    self.end(pod)

    def end(self, pod: Pod) -> None:
        """Remove a terminating pod. If it was evicted here, its owner may replace it."""
        if pod.metadata.uid in self._to_replace and self._has_working_owner(pod):
            self._api.recreate(pod)
        else:
            self._api.delete(pod)

    def _has_working_owner(self, pod: Pod) -> bool:
        """Whether the pod's owner has survived what was evicted with it: a Job counts failures, a driver may go too."""
        api, owner = self._api, pod.metadata.controller or OwnerReference()
        key = ObjectKey(pod.metadata.namespace, owner.name)
        if owner.kind == "Job" and (job := api.get(BatchJob, key)) and (failed := self._lost.pop(owner.uid, 0)):
            api.put(replace(job, status=replace(job.status, failed=job.status.failed + failed)))
        return api.cluster.jobs.is_replaced(pod) and owner.uid not in self._evicted

    def _evict(self, eviction: PodEviction) -> None:
        pod = eviction.pod
        self.done.append(eviction)
        self._replacements[pod.key] += 1
        self._evicted.add(pod.metadata.uid)
        if (owner := pod.metadata.controller) is not None:
            self._lost[owner.uid] += 1
        if self._api.cluster.jobs.is_replaced(pod) and self._replacements[pod.key] <= MOST_REPLACEMENTS:
            self._to_replace.add(pod.metadata.uid)
        for budget in self._budgets_of(pod):
            if takes_disruption(pod, budget):
                self._api.put(with_healthy(budget, -1))
        end = time_of(end_of(pod, self._api.time))
        status = replace(pod.status, conditions=(*pod.status.conditions, BY_EVICTION))
        self._api.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=end), status=status))

    def _budgets_of(self, pod: Pod) -> list[PodDisruptionBudget]:
        return PodBudgets(self._api.cluster.budgets).of(pod)

    def _budgets_allow(self, pods: Sequence[Pod]) -> bool:
        return not PodBudgets(self._api.cluster.budgets).refusals(pods)


def _is_running(pod: Pod) -> bool:
    return bool(pod.spec.node_name) and not (pod.is_finished or pod.metadata.is_deleting)
