"""Evictions in simulated time: the Eviction API with its budgets, grace periods, and owners that replace their pods."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from math import inf
from typing import Protocol

from msgspec.structs import replace

from dra_cli.emulation.pod_disruption_budgets import with_healthy
from dra_cli.simulation.api_server import SimulatedApi
from dra_reports.listings.eviction_rows import PodEviction
from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.collisions import is_staying
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets, takes_disruption
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.bindrequests import FAILED, PENDING, BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.eviction_causes import BY_EVICTION_API, EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod, PodCondition
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.victims.lost_work import end_of
from dra_scheduling.wire import KubernetesObject, key_of

STALE, DEVICE_TAINT = EvictionCause.STALE.value, "DeviceTaint"
BY_EVICTION = PodCondition(DISRUPTION_TARGET, "True", BY_EVICTION_API)
_TAINTING_KINDS = (ResourceSlice, DeviceTaintRule)
MOST_REPLACEMENTS = 10
"""A pod that keeps being evicted is replaced so many times, so that every simulation ends."""


class PodOwner(Protocol):
    """The simulated controller of some pods, which decides whether and how they are replaced."""

    def owns(self, pod: Pod) -> bool:
        """Whether the pod is one of its own. The other methods are called only for these."""

    def started(self, pod: Pod) -> None:
        """Take note that the pod has been bound."""

    def evicted(self, eviction: PodEviction) -> None:
        """Take note that the pod begins to terminate."""

    def ended(self, pod: Pod) -> None:
        """Take note that the terminating pod is gone."""


class SimulatedEvictions:
    """The evictions of a simulation: victims, stale gangs and users of tainted devices. `done` lists them in order."""

    def __init__(self, api: SimulatedApi) -> None:
        self._api = api
        self.done: list[PodEviction] = []
        self.stale: dict[ObjectKey, Pod] = {}
        """The pods of stale gangs that are to be evicted."""
        self._causes: dict[ObjectKey, str] = {}
        self._replacements = Counter[ObjectKey]()
        self._to_replace: set[str] = set()
        self._evicted: set[str] = set()
        self._lost = Counter[str]()
        """By the UID of a controller, the evictions that its status does not show yet."""
        self._since: dict[str, float] = {}
        """By pod UID, when a taint was first seen on one of its devices."""
        self.owner: PodOwner | None = None
        self.watchers: list[Callable[[Pod], None]] = []
        """Called with each evicted pod once it terminates."""
        self._new_promises: dict[ObjectKey, BindRequest] = {}
        self._terminating: dict[ObjectKey, Pod] = {}
        self._tainting: set[tuple[type, ObjectKey]] = set()
        """The slices and rules with a NoExecute taint."""
        for value in api.objects.values():
            self._observe(value, exists=True)
        api.watchers.append(self._observe)

    def _observe(self, value: KubernetesObject, *, exists: bool) -> None:
        if isinstance(value, Pod):
            if (is_terminating := exists and value.metadata.is_deleting) or self._terminating:
                exchange(self._terminating, value.key, value if is_terminating else None)
        elif isinstance(value, BindRequest):
            is_new = exists and value.spec.promise is not None and not value.status.phase
            exchange(self._new_promises, value.key, value if is_new else None)
        elif isinstance(value, _TAINTING_KINDS):
            change = self._tainting.add if exists and _evicts(value) else self._tainting.discard
            change((type(value), key_of(value)))

    def planned(self) -> list[PodEviction]:
        """Return the evictions that are decided and not carried out."""
        return [*(one for requests in self._promises() for one in self._victims(requests)), *self._stale()]

    def advance(self) -> float:
        """Do what is due; return when there is more to do, infinity for never."""
        self.carry_out()
        return min([*self._evict_tainted(), *self._end_terminations()], default=inf)

    def carry_out(self) -> None:
        """Evict what the scheduler has decided. A promise fails as a whole if a budget refuses one of its victims."""
        api = self._api
        for requests in self._promises():
            victims = self._victims(requests)
            terms = (one.spec.promise for one in requests if one.spec.promise)
            forced = {victim.uid for one in terms for victim in one.victims if victim.may_be_deleted}
            is_allowed = self._budgets_allow([one.pod for one in victims if one.pod.metadata.uid not in forced])
            for one in victims if is_allowed else ():
                self._evict(one)
            for request in requests:
                api.set_phase(request, PENDING if is_allowed else FAILED)
        for one in self._stale():
            if self._budgets_allow([one.pod]):
                self._evict(one)
        self.stale.clear()
        self._causes.clear()

    def record(self, decisions: Decisions) -> None:
        """Store the EvictionRecords of some decisions, and note the gangs that they evict."""
        self.stale |= {pod.key: pod for gang in decisions.stale for pod in gang.pods}
        self._causes |= {pod.key: str(gang.cause) for gang in decisions.stale for pod in gang.pods}
        for record in decisions.eviction_records:
            self._api.put(record)
        for key in decisions.expired_records:
            if (expired := self._api.get(EvictionRecord, key)) is not None:
                self._api.remove(expired)

    def started(self, pod: Pod) -> None:
        """Count a pod that has been bound as healthy in its budgets."""
        for budget in self._budgets_of(pod):
            self._api.put(with_healthy(budget, 1))
        if self.owner is not None and self.owner.owns(pod):
            self.owner.started(pod)

    def evict(self, pod: Pod, reason: str, *, is_forced: bool = False) -> None:
        """Evict a running pod for somebody other than the scheduler, if that is forced or its budgets allow it."""
        if is_staying(pod) and (is_forced or self._budgets_allow([pod])):
            self._evict(PodEviction(pod=pod, reason=reason, time=self._api.time))

    def cancel_replacement(self, pod: Pod) -> bool:
        """Keep an evicted pod from coming back under its name, and return whether it would have."""
        was_due = pod.metadata.uid in self._to_replace
        self._to_replace.discard(pod.metadata.uid)
        return was_due

    def scale_down(self, pod: Pod) -> None:
        """Delete a pod that its owner no longer wants."""
        self.cancel_replacement(pod)
        if not pod.spec.node_name:
            self._api.delete(pod)
        elif not pod.metadata.is_deleting:
            self._terminate(pod)

    def _promises(self) -> list[list[BindRequest]]:
        """Return the requests with a promise that the binder has not acted on, those of a gang together."""
        found: dict[tuple[str, str], list[BindRequest]] = {}
        for _, one in sorted(self._new_promises.items()):
            gang = one.spec.gang.id if one.spec.gang else one.metadata.name
            found.setdefault((one.metadata.namespace, gang), []).append(one)
        return list(found.values())

    def _stale(self) -> list[PodEviction]:
        return [
            PodEviction(pod=pod, reason=self._causes.get(key, STALE), time=self._api.time)
            for key, pod in self.stale.items()
            if self._api.get(Pod, key) == pod
        ]

    def _victims(self, requests: Sequence[BindRequest]) -> list[PodEviction]:
        return [
            PodEviction(
                pod=pod,
                reason=promise.cause_of(victim),
                time=self._api.time,
                preemptor=request.pod_key,
            )
            for request in requests
            if (promise := request.spec.promise)
            for victim in promise.victims
            if (pod := self._api.get(Pod, victim.key)) and pod.metadata.uid == victim.uid and is_staying(pod)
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
        for pod in filter(is_staying, self._api.of(Pod) if self._tainting else ()):
            allocations = filter(None, (claim.status.allocation for claim in self._api.claims_of(pod)))
            for result in (result for one in allocations for result in one.devices.results):
                for taint in self._api.cluster.pools.taints(result.device_id):
                    tolerated = [one.toleration_seconds for one in result.tolerations if one.tolerates(taint)]
                    if taint.effect == "NoExecute" and None not in tolerated:
                        yield pod, min((one or 0 for one in tolerated), default=0)

    def _end_terminations(self) -> Iterator[float]:
        """Remove the pods whose grace period is over, and yield the end of each that there was."""
        for _, pod in sorted(self._terminating.items()):
            yield (end := max(seconds_of(pod.metadata.deletion_timestamp), self._api.time))
            if end == self._api.time:
                self.end(pod)

    def end(self, pod: Pod) -> None:
        """Remove a terminating pod. If it was evicted here, its owner may replace it."""
        if pod.metadata.uid in self._to_replace and self._has_working_owner(pod):
            self._api.recreate(pod)
        else:
            self._api.delete(pod)
            if self.owner is not None and self.owner.owns(pod):
                self.owner.ended(pod)

    def _has_working_owner(self, pod: Pod) -> bool:
        """Whether the pod's owner has survived what was evicted with it: a Job counts failures, a driver may go too."""
        api, owner = self._api, pod.metadata.controller or OwnerReference()
        key = ObjectKey(pod.metadata.namespace, owner.name)
        if owner.kind == "Job" and (job := api.get(BatchJob, key)) and (failed := self._lost.pop(owner.uid, 0)):
            api.put(replace(job, status=replace(job.status, failed=job.status.failed + failed)))
        return api.cluster.jobs.is_replaced(pod) and owner.uid not in self._evicted

    def _evict(self, eviction: PodEviction) -> None:
        pod = eviction.pod
        if self.owner is not None and self.owner.owns(pod):
            self.owner.evicted(eviction)
        else:
            self._note(eviction)
        self._terminate(pod, BY_EVICTION)
        for watcher in self.watchers:
            watcher(pod)

    def _terminate(self, pod: Pod, *conditions: PodCondition) -> None:
        for budget in self._budgets_of(pod):
            if takes_disruption(pod, budget):
                self._api.put(with_healthy(budget, -1))
        end = time_of(end_of(pod, self._api.time))
        status = replace(pod.status, conditions=(*pod.status.conditions, *conditions))
        self._api.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=end), status=status))

    def _note(self, eviction: PodEviction) -> None:
        pod = eviction.pod
        self.done.append(eviction)
        self._replacements[pod.key] += 1
        self._evicted.add(pod.metadata.uid)
        if (owner := pod.metadata.controller) is not None:
            self._lost[owner.uid] += 1
        if self._api.cluster.jobs.is_replaced(pod) and self._replacements[pod.key] <= MOST_REPLACEMENTS:
            self._to_replace.add(pod.metadata.uid)

    def _budgets_of(self, pod: Pod) -> list[PodDisruptionBudget]:
        return PodBudgets(self._api.cluster.budgets).of(pod)

    def _budgets_allow(self, pods: Sequence[Pod]) -> bool:
        return not PodBudgets(self._api.cluster.budgets).refusals(pods)


def _evicts(value: ResourceSlice | DeviceTaintRule) -> bool:
    if isinstance(value, DeviceTaintRule):
        return value.spec.taint.effect == "NoExecute"
    return any(taint.effect == "NoExecute" for device in value.spec.devices for taint in device.taints)
