"""The quota that a non-preemptible service will need once its rollout is over.

Its new replicas may borrow meanwhile, and are non-preemptible again when one cohort is left. So each cohort has to fit
the quota without the others, and what the largest one will need is kept from other non-preemptible pods.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import reduce
from itertools import chain
from operator import or_
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.rollouts import Rollout
from dra_scheduling.jobs.services import ServiceKey
from dra_scheduling.model.crds.holds import LEADER, Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

ByQuota = Counter[tuple[str, str]]
"""By queue and resource. A queue includes those below it."""


class _Use(NamedTuple):
    protected: ByQuota
    cohorts: Mapping[tuple[str, bool], ByQuota]
    to_come: ByQuota


class RolloutQuota:
    """The charges of the services that are being rolled out. They follow an open statement."""

    def __init__(self, charges: ClusterCharges) -> None:
        self._charges, self._jobs, self._tree = charges, charges.sources.jobs, charges.sources.tree
        self._uses: dict[ServiceKey, _Use] = {}
        self._to_come = ByQuota()
        self._stale: set[ServiceKey] = set()
        self._jobs.rollouts.watchers.append(self._outdate)
        charges.protection.on_rollout_charges = self._charged
        if charges.sources.holds is not None:
            charges.sources.holds.watchers.append(self._held)

    def still_to_come(self, pod: Pod, queue: str, resource: str) -> int:
        """Return by how much the ends of rollouts change the use of a quota, if the pod's own cohort stays."""
        self._charges.book()
        while self._stale:
            if rollout := self._jobs.rollouts.get(service := self._stale.pop()):
                self._uses[service] = self._summed(rollout)
                self._to_come += self._uses[service].to_come
        key, own = (queue, resource), self._jobs.services.replica_of(pod)
        if own is None or own.service not in self._uses:
            return self._to_come[key]
        protected, cohorts, to_come = self._uses[own.service]
        unprotected = cohorts[own.cohort][key] - protected[key] if self._charges.protection.is_surge(pod) else 0
        return self._to_come[key] - to_come[key] + unprotected

    def _charged(self, keys: Iterable[ObjectKey]) -> None:
        for pod in self._jobs.rollouts.pods(keys):
            if replica := self._jobs.services.replica_of(pod):
                self._outdate(replica.service)

    def _held(self, before: Hold | None, now: Hold | None) -> None:
        hold = now or before
        if self._uses and hold and hold.kind == LEADER and (job := self._jobs.get(JobKey(*hold.beneficiary))):
            self._charged(pod.key for pod in self._jobs.members(job))

    def _outdate(self, service: ServiceKey) -> None:
        if use := self._uses.pop(service, None):
            self._to_come -= use.to_come
        (self._stale.add if service in self._jobs.rollouts.mixed else self._stale.discard)(service)

    def _held_by(self, pods: Sequence[Pod]) -> ByQuota:
        """Return the charges of the pods, and of the places that leaders among them hold for their workers."""
        found, holds, book = ByQuota(), self._charges.sources.holds, self._charges.book()
        charged = list(self._charges.freed_by(pods).items())
        if holds and book:
            gangs = {member.job for pod in pods if (member := self._jobs.membership(pod))}
            places = (book.pods.get(one.key) for gang in gangs for one in holds.held_for(gang) if one.kind == LEADER)
            charged += ((one.own.payer.queue, one.own.demand.expected) for one in places if one)
        for leaf, some in charged:
            found.update({(queue, name): amount for queue in self._tree.path(leaf) for name, amount in some.items()})
        return found

    def _summed(self, rollout: Rollout) -> _Use:
        charges, rollouts, replicas = self._charges, self._jobs.rollouts, rollout.replicas
        cohorts = {
            cohort: rollouts.pods(key for one in some for key in replicas[one])
            for cohort, some in grouped_by(replicas, lambda one: one.cohort).items()
        }
        entries = book.pods if (book := charges.book()) else {}
        every = list(chain.from_iterable(cohorts.values()))
        protected = [pod for pod in every if (entry := entries.get(pod.key)) and not entry.own.payer.is_preemptible]
        protected += [pod for pod in every if pod.key in charges.protection.ceded]
        kept, held = self._held_by(protected), {cohort: self._held_by(pods) for cohort, pods in cohorts.items()}
        is_surging = charges.protection.is_surging(rollout.service)
        return _Use(kept, held, reduce(or_, held.values()) - kept if is_surging else ByQuota())
