"""Why pods stay although their queue and priority would allow an eviction, and the messages for that."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from math import inf
from typing import Any

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.protection import Protection
from dra_scheduling.disruption.do_not_disrupt import stays_until, unmovable_until
from dra_scheduling.disruption.pod_disruption_budgets import BudgetRefusal, budgets_left
from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.crds.bindrequests import EVICTION_REFUSED
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT
from dra_scheduling.victims.eviction_backoff import EvictionBackoff, record_alias, record_key, spared_message
from dra_scheduling.victims.eviction_units import FREE, AllowanceDraw, Tier, Unit
from dra_scheduling.victims.group_claims import freed_group_claims
from dra_scheduling.victims.handover import evicting_nominees
from dra_scheduling.victims.harm import Harm
from dra_scheduling.victims.lost_work import end_of
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.rights import BEING_BOUND, IN_QUOTA, NOT_PREEMPTIBLE, RANKED_ABOVE, Rights

OVERDUE_SECONDS = 30.0
"""So long after the end of its grace period, nobody counts on a pod to go."""
BIND_SECONDS = 2.0
EVICTED_THIS_JOB = "of the job that evicted the waiting job within the last hour"


class Protections:
    """The protections that one search has met. `retry_at` is when the first one ends by itself."""

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, rights: Rights, now: float, *, brake: bool = True
    ) -> None:
        self._is_system, self._has_services = preemptor.is_system, bool(occupants.cluster.jobs.services)
        is_braked = brake and not self._is_system
        self._backoff = EvictionBackoff(occupants.cluster, now, preemptor.pods[0]) if is_braked else None
        self._occupants, self._cluster = occupants, occupants.cluster
        self._preemptor, self._rights, self._now = preemptor, rights, now
        self._reasons: dict[Occupant, str] = {}
        self._own_reasons: dict[Occupant, str] = {}
        """The same, without the reasons that keep a job only from losing all its pods."""
        self._started: dict[JobKey, float] = {}
        self._min_runtimes: dict[str, float] = {}
        self.retry_at = now + BIND_SECONDS if BEING_BOUND in rights.verdicts.values() else inf

    def unprotected(self, units: Sequence[Unit]) -> list[Unit]:
        """Return the units that may go, each taken alone."""
        if self._backoff and len(units) >= len(self._cluster.eviction_records) and not self._backoff.spares_anyone:
            # Finding the record of each pod would cost more than this look at all records.
            self._backoff = None
        return self.without(units, {unit: why for unit in units if (why := self.reason(unit))})

    def without(self, units: Sequence[Unit], protected: Mapping[Unit, str]) -> list[Unit]:
        """Note why the `protected` units stay, and return the others."""
        left = [unit for unit in units if unit not in protected]
        shrinking = {unit.job.key for unit in left if unit.is_surplus} if protected else ()
        for unit, why in protected.items():
            is_own = unit.is_surplus or why == NOT_PREEMPTIBLE or not (shrinking and unit.job.key in shrinking)
            for one in unit.occupants:
                # The surplus of a semi-preemptible gang may still go by itself.
                if why != NOT_PREEMPTIBLE or one.attributes.protection.stops_preemption:
                    self._reasons[one] = why
                    if is_own:
                        self._own_reasons[one] = why
        return left

    def spared(self, victims: Sequence[Occupant], highest: Tier) -> Counter[str]:
        """Return how many other pods stay for which reason. `highest` is the tier of the dearest victim."""
        protected = self._own_reasons.keys() - victims
        found = Counter(self._own_reasons[one] for one in protected)
        others = self._occupants.attribute_counts - Counter(one.attributes for one in (*victims, *protected))
        for attributes, count in others.items():
            verdict = self._rights.verdicts[attributes]
            if isinstance(verdict, str):
                found[verdict] += count
            elif verdict > highest:
                measure = "priority" if verdict.queue_rank == highest.queue_rank else "their queue's share"
                measure = "the harm to their workload" if verdict[:3] == highest[:3] else measure
                found[IN_QUOTA if attributes.harm is Harm.SAFE_REPLICA else f"{RANKED_ABOVE} {measure}"] += count
            elif verdict != FREE:
                found["not needed: no victims were found that lose less work"] += count
        return found

    def staying(self, nodes: Iterable[str]) -> list[str]:
        """Return in words which pods stay in the domain, and which claims they keep from being freed."""
        occupants, within = self._occupants, set(nodes)
        verdicts, by_uid, present = self._rights.verdicts, occupants.by_uid, occupants.attribute_counts
        if len(within) < len(occupants.on):
            present = Counter([one.attributes for node in within for one in occupants.on[node]])
        protected = [one for one in self._reasons if one.node in within]
        counts = Counter(self._reasons[one] for one in protected)
        for attributes, count in (present - Counter(one.attributes for one in protected)).items():
            if isinstance(why := verdicts[attributes], str):
                counts[why] += count
        tiers = {one for one in present if one in self._rights.tiers}
        allowed = [one for one in self._sharing_claims(within, tiers) if one not in self._reasons]
        claims = [claim for one in allowed for claim in one.claims]
        shared = {
            f"pod {other.pod.key} keeps ResourceClaim {claim.key}"
            for claim in claims
            for user in claim.status.reserved_for
            if (other := by_uid.get(user.uid))
            and (other in self._reasons or other.attributes not in self._rights.tiers)
        }
        freed = freed_group_claims(self._cluster, allowed, self._preemptor.pods)
        shared.update(
            f"PodGroup {claim.key.namespace}/{claim.reserving_group} keeps ResourceClaim {claim.key} "
            "unless all its pods are evicted"
            for claim in claims
            if claim.reserving_group and claim.key not in freed
        )
        return [*(f"{why}: {count}" for why, count in sorted(counts.items())), *sorted(shared)]

    def _sharing_claims(self, nodes: Collection[str], among: Collection[VictimAttributes]) -> list[Occupant]:
        """Return the pods with these attributes whose claims may be reserved for others."""
        occupants, claims = self._occupants, self._cluster.claims
        uids = {user.uid for claim in claims.of_several.values() for user in claim.status.reserved_for}
        found = [one for uid in uids if (one := occupants.by_uid.get(uid)) and one.node in nodes]
        # Only a running pod is sure to be among the consumers of its claims, unless its group is in its place.
        if unlisted := {one for one in among if claims.of_groups or one.state is not OccupantState.RUNNING}:
            found += [one for node in nodes for one in occupants.on[node] if one.attributes in unlisted]
        return [one for one in found if one.attributes in among]

    def reason(self, unit: Unit) -> str:
        """Return why the unit stays whoever else goes; empty if it may go."""
        if (due := self._rights.limits.gone_by) < inf and any(
            one.pod.spec.node_name and end_of(one.pod, self._now) > due for one in unit.occupants
        ):
            return "with a longer grace period than the victims"
        if unit.tier == FREE:
            pod = unit.occupants[0].pod
            end = seconds_of(pod.metadata.deletion_timestamp) or inf
            return f"terminating for too long ({pod.key})" if end + OVERDUE_SECONDS < self._now else ""
        if unit.job.key == self._preemptor.job.key:
            return "of the same job"
        if not unit.is_surplus and self._cluster.jobs.has_guests(unit.job) and self._needs_guests(unit.job):
            return "in a gang that also has pods annotated as guests"
        if self._rights.must_move(unit) and (why := self.pin(unit)):
            return why
        of_job = self._rights.verdict_on(unit) or self._minimum(unit) or self._min_runtime(unit) or self._spared(unit)
        why = of_job or self._rights.protection(unit) or self._refusal(unit) or self._promise(unit)
        return why or (self._service(unit) if self._has_services else "")

    def _needs_guests(self, job: Job) -> bool:
        """Whether the job cannot go without guests that have devices."""
        return not (job.is_evicted_singly or all(map(is_cpu_pod, self._cluster.jobs.guests_of(job))))

    def _minimum(self, unit: Unit) -> str:
        """Protect a semi-preemptible gang as a whole, although each of its members could go."""
        members = (one.attributes for one in unit.occupants if one.attributes.protection is not Protection.QUOTA)
        has_minimum = not unit.is_surplus and any(one.is_exchangeable for one in members)
        return NOT_PREEMPTIBLE if has_minimum and not self._is_system else ""

    def _service(self, unit: Unit) -> str:
        if why := self._rights.against_services((unit,)).get(unit):
            return why
        replica_of, job = self._cluster.jobs.services.replica_of, self._preemptor.job
        if (unit.job.queue, unit.job.priority) != (job.queue, job.priority) or self._rights.must_move(unit):
            return ""
        # A service gains nothing if one replica takes the place of another.
        own, others = replica_of(self._preemptor.pods[0]), filter(None, map(replica_of, unit.pods))
        return "of the same service" if own and any(one.service == own.service for one in others) else ""

    def pin(self, unit: Unit) -> str:
        """Return the term that forbids moving the unit, as a reason; empty if there is none."""
        if self._lasts(max(stays_until(one.pod) for one in unit.occupants)):
            return f"annotated with {DO_NOT_DISRUPT}"
        end, why = max(unmovable_until(self._cluster, one.pod) for one in unit.occupants)
        if self._lasts(end):
            return why
        return EVICTED_THIS_JOB if self._lasts(self._evicted_for_until(unit)) else ""

    def _evicted_for_until(self, unit: Unit) -> float:
        """Return until when a job above its quota may not move the unit, because it was evicted for that job.

        The moved pod could be reclaimed in its new place, and would then evict this job again.
        """
        if not (ends := self._preemptor.evicted_for):
            return 0.0
        end = ends.get(record_alias(self._cluster, record_key(self._cluster, unit.occupants[0].pod)), 0.0)
        return 0.0 if end and self._preemptor.is_within_quota(self._cluster) else end

    def _spared(self, unit: Unit) -> str:
        until = self._backoff.spared_until(one.pod for one in unit.occupants) if self._backoff else 0.0
        return spared_message(until) if until and self._lasts(until) else ""

    def _promise(self, unit: Unit) -> str:
        """Protect a nominated pod whose victims still run, in a search that must not end its promise."""
        if self._preemptor.takes_over or not evicting_nominees(self._cluster, (one.pod for one in unit.occupants)):
            return ""
        self._lasts(self._now + BIND_SECONDS)
        return "nominated, with victims that still run"

    def _refusal(self, unit: Unit) -> str:
        refused = self._cluster.refused_evictions
        for one in unit.occupants if refused.state else ():
            last = refused.of(one.pod.metadata.uid)
            if self._lasts(last.until):
                return f"not evictable ({EVICTION_REFUSED} {one.pod.key}: {last.answer})"
        return ""

    def _min_runtime(self, unit: Unit) -> str:
        job, queues = unit.job, self._cluster.queues
        if not queues or unit.is_surplus or unit.tier.state is not OccupantState.RUNNING or self._is_system:
            return ""
        if job.queue not in self._min_runtimes:
            self._min_runtimes[job.queue] = queues.min_runtime(self._preemptor.job.queue, job.queue)
        if not (seconds := self._min_runtimes[job.queue]):
            return ""
        if self._rights.must_move(unit) and queues.consolidation_min_runtime(job.queue) is not None:
            return ""
        if job.key not in self._started:
            # Until kubelet reports the start, the Binding stands for it.
            first = unit.occupants[0]
            started = self._cluster.jobs.started_at(job) or seconds_of(first.pod.bound_at)
            self._started[job.key] = started or first.started
        return f"within the min-runtime of {seconds:g}s" if self._lasts(self._started[job.key] + seconds) else ""

    def _lasts(self, end: float) -> bool:
        """Whether a protection with this end still lasts. If so, the job is tried again then."""
        if self._now < end:
            self.retry_at = min(self.retry_at, end)
        return self._now < end


class Budgets:
    """The PodDisruptionBudgets during one search, applied to victims after those of earlier promises."""

    def __init__(self, occupants: Occupants) -> None:
        self._budgets = budgets_left(occupants.cluster) if occupants.cluster.budgets else None
        self._occupants = occupants

    def order(self, unit: Unit) -> tuple[Any, ...]:
        """Return the unit's `order`, but behind all that lose as much work if a budget is about to guard it.

        The server would still let it go.
        """
        order = unit.order(self._occupants.now)
        return (*order[:2], inf, *order[2:]) if any(map(self.is_about_to_guard, unit.occupants)) else order

    def is_about_to_guard(self, one: Occupant) -> bool:
        """Whether the pod is bound and still pending, and a budget will count it once it runs."""
        if self._budgets is None or one.pod.status.phase != "Pending":
            return False
        return bool(one.pod.spec.node_name and self._budgets.of(one.pod))

    def selects(self, one: Occupant) -> bool:
        """Whether any budget selects the pod."""
        return self._budgets is not None and bool(self._budgets.of(one.pod))

    def draws(self, units: Iterable[Unit]) -> Iterator[AllowanceDraw]:
        """Yield what the units take from budgets."""
        pods = ((unit, one) for unit in units for one in unit.occupants) if (budgets := self._budgets) else ()
        covered = grouped((budget.key, (unit, one)) for unit, one in pods if budgets for budget in budgets.of(one.pod))
        for key, some in covered.items():
            distinct = list(dict.fromkeys(one for _, one in some))
            allowed = len(distinct) - len(self.violations(distinct))
            yield from (
                AllowanceDraw(unit, key, count, allowed) for unit, count in Counter(unit for unit, _ in some).items()
            )

    def violations(self, victims: Iterable[Occupant]) -> dict[Occupant, str]:
        """Return the victims whose eviction, in this order, the API server would refuse, each with the reason."""
        return {} if self._budgets is None else _refused(self._budgets.refusals, victims)

    def at_risk(self, victims: Iterable[Occupant]) -> dict[Occupant, str]:
        """Return the same for any order. The members of a gang evict their victims in parallel."""
        return {} if self._budgets is None else _refused(self._budgets.refusals_in_any_order, victims)


def _refused(
    refusals: Callable[[Sequence[Pod]], Mapping[ObjectKey, BudgetRefusal]], victims: Iterable[Occupant]
) -> dict[Occupant, str]:
    running = {one.pod.key: one for one in victims if one.attributes.state is OccupantState.RUNNING and not one.hold}
    return {running[key]: str(refusal) for key, refusal in refusals([one.pod for one in running.values()]).items()}
