"""Drives the scheduling loop over files: plays the API server, and where nodes come up providers, kubelets and drivers.

The loop is the operator's. Its writes succeed at once, and time jumps to whenever it has something to do next. While
nodes are only planned, it stops at the moment that was asked for; where they come up or evictions are carried out,
when nothing changes any more.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from math import inf
from typing import Protocol

from msgspec.structs import replace

from dra_cli.emulation.loaded_manifests import FILE_SETTINGS
from dra_cli.emulation.simulated_settings import FOR_FILES
from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.evictions import SimulatedEvictions
from dra_cli.simulation.provider import Arrival, Provider
from dra_cli.simulation.rolling_updates import RollingUpdate
from dra_cli.simulation.submitters import LaterSubmitters
from dra_reports.listings.eviction_rows import VictimChoice, choice_of
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import allocate_job, by_steps, other_members
from dra_scheduling.cycle.decisions import Decisions, PodCondition
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, NodeClaimWrite, ObjectChanged, WriteResult
from dra_scheduling.cycle.gang_health.unready_gangs import LONGEST_BACKOFF
from dra_scheduling.cycle.nodes.nodeclaim_tracker import ARRIVAL_SECONDS
from dra_scheduling.cycle.reporter import CycleReporter
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.disruption import Step
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import Nomination, ProvisioningResult, is_in_flight
from dra_scheduling.provisioning.offering_backoff import backoff_ends
from dra_scheduling.provisioning.placeholder_daemons import placeholder_daemons
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.wire import KubernetesObject

BATCH_SECONDS = FOR_FILES.batch_idle_seconds
HORIZON_SECONDS = ARRIVAL_SECONDS + 1.0
"""So long after the last change time goes on where nodes come up: what is found later needs another change."""
EVICTION_HORIZON_SECONDS = FOR_FILES.staleness_seconds + 10.0
"""The same where evictions are carried out: longer than the grace period of a stale gang, and growing with it."""
MOST_IDLE_CALLS = 1_000
"""After so many calls without a decision, besides those that the number of pods explains, it ends in any case."""
MOST_NODES_A_POD = 2
"""So many nodes come up for a pod. One that none of them takes is not what its plan took it for."""


class Watcher(Protocol):
    """An observer that is shown each pod as it is decided."""

    def before(self, cluster: Cluster, pod: Pod, time: float, /) -> None:
        """The pod is the next one at this time (seconds since 1970), and this is the cluster as it is then."""

    def after(self, outcome: Outcome) -> None:
        """This became of the pod."""

    def planning(self, cluster: Cluster, pods: Sequence[Pod], now: str) -> None:
        """Nodes are going to be planned for these pods at this moment, and this is the cluster as it is then."""

    def planned(self, nominations: Sequence[Nomination]) -> None:
        """These pods have a node to come."""


class _Reporter(CycleReporter):
    """The reporter of a simulation: passes on to watchers what the loop does, and counts search steps."""

    def __init__(self, watchers: Sequence[Watcher], now: str) -> None:
        self.cluster = Cluster()
        self.time = 0.0
        self.steps = 0
        self.choices: list[VictimChoice] = []
        self._watchers = watchers
        self._now = now
        self._planned: frozenset[str] = frozenset()

    def allocating(self, pod: Pod) -> None:
        for watcher in self._watchers:
            watcher.before(self.cluster, pod, self.time)

    def allocated(self, outcome: Outcome, steps: int) -> None:
        self.steps += steps
        for watcher in self._watchers:
            watcher.after(outcome)

    def planning(self, pods: Sequence[Pod], now: str) -> None:
        self._planned = frozenset(pod.metadata.uid for pod in pods)
        for watcher in self._watchers:
            watcher.planning(self.cluster, pods, now)

    def planned(self, result: ProvisioningResult) -> None:
        self.steps += result.search_steps
        for watcher in self._watchers:
            watcher.planned(result.nominations)

    def decided(self, outcome: Outcome | Nominated) -> None:
        # Who has a NodeClaim from an earlier plan is not planned for.
        if isinstance(outcome, Nominated) and outcome.pod.metadata.uid not in self._planned:
            for watcher in self._watchers:
                if outcome.node_claim or self.cluster.inventory.pools:
                    watcher.planning(self.cluster, (outcome.pod,), self._now)
                watcher.planned((nomination_of(outcome),))

    def evicting(self, found: Victims) -> None:
        self.choices.append(choice_of(self.cluster, found))

    def failed(self, phase: object, error: Exception, pods: Sequence[Pod]) -> None:  # noqa: ARG002  the protocol's
        # Nobody reads a log here, and a defect is not to look like an answer.
        raise error

    def not_observed(self, event: object, error: Exception) -> None:  # noqa: ARG002  the protocol's
        raise error


def _scheduler_of_files(settings: SchedulerSettings, reporter: CycleReporter) -> Scheduler:
    """Return a loop that plans nodes and cools devices down as `dra simulate` does by default."""
    settings = replace(settings, cooldown_seconds=FILE_SETTINGS.cooldown_seconds, plan=FILE_SETTINGS.plan)
    return Scheduler(settings, reporter=reporter)


def _start_before(now: float, objects: Iterable[KubernetesObject]) -> float:
    """Return when the loop starts, so that its first plan is made at `now`, but no back-off lasts that is over then."""
    ends = (end for value in objects if isinstance(value, InstanceType | NodeClaim) for end in backoff_ends(value))
    return max(now - BATCH_SECONDS, 0.0, *(end for end in ends if end <= now))


class SimulatedCluster:
    """The objects of some files with a scheduling loop, and what it has decided so far, by pod.

    `now` (RFC 3339) is the moment at which nodes are planned: the batch of all pods that are there is closed then.
    """

    def __init__(
        self,
        objects: Iterable[KubernetesObject],
        settings: SchedulerSettings,
        watchers: Sequence[Watcher],
        now: str,
        scheduler_of: Callable[[SchedulerSettings, CycleReporter], Scheduler] = _scheduler_of_files,
        *,
        is_warm: bool = False,
    ) -> None:
        """With `is_warm`, the scheduler takes over a `WarmCluster` of these objects."""
        self._reporter = _Reporter(watchers, now)
        self._scheduler = scheduler_of(settings, self._reporter)
        self._reporter.cluster = self.cluster = self._scheduler.cluster
        objects = list(objects)
        self.start = _start_before(seconds_of(now), objects)
        self.api = SimulatedApi(self._scheduler, self.start)
        self.evictions = SimulatedEvictions(self.api)
        self.updates: Sequence[RollingUpdate] = ()
        self.choices = self._reporter.choices
        self._is_binding = False
        self._idle = 0
        self.disrupt: Callable[[Sequence[Step]], None] | None = None
        """Makes the writes that remove nodes, where the settings ask for them."""
        self._submitters = LaterSubmitters(self.api)
        for value in self._submitters.without(objects):
            (self.api.store if is_warm else self.api.put)(value)
        if is_warm:
            for pod in self._submitters.waiting.values():
                self.cluster.remove(Pod, pod.key)
            self._scheduler.observe_known(self.api.objects.values(), self.api.time)
        self._scheduler.observe(LeadershipChanged(is_leading=True), self.api.time)
        self._made: dict[str, None] = {}
        self._tries: Counter[str] = Counter()
        self.outcomes: dict[ObjectKey, Assignment | PodCondition] = {}

    @property
    def scheduler(self) -> Scheduler:
        """The loop."""
        return self._scheduler

    @property
    def node_claims(self) -> tuple[NodeClaim, ...]:
        """The NodeClaims that were made, extended or brought up, by name."""
        claims = self.cluster.inventory.claims
        return tuple(claims[name] for name in sorted(self._made) if name in claims)

    @property
    def steps(self) -> int:
        """The search steps so far."""
        return self._reporter.steps

    def judge_maintenance_at(self, now: float) -> None:
        """Set the clock of the windows. The loop starts a little before `now`, and could else just meet a deadline."""
        if self.cluster.maintenance.windows:
            self.cluster.set_time(now, lambda node: self._scheduler.observe(ObjectChanged(node), self.api.time))

    def freeze(self, pods: Iterable[Pod]) -> None:
        """Skip these pending pods even if they have a reservation, and spend no time on reviews of reservations."""
        self._scheduler.freeze(pods)

    def plan(self, horizon: float = BATCH_SECONDS) -> None:
        """Let the loop decide until nothing has changed for so many seconds. Nobody is bound or evicted."""
        self._is_binding = False
        plan = self._scheduler.settings.plan
        wait = max(horizon, min(plan.idle_seconds, plan.max_seconds)) if plan else horizon
        end, idle = self.api.time + wait, 0
        while idle <= self._most_idle and (when := self._scheduler.next_time()) is not None and when <= end:
            self.api.time = max(self.api.time, when)
            is_new = self._decide()
            idle = 0 if is_new else idle + 1
            if is_new and horizon > BATCH_SECONDS:
                end = self.api.time + wait

    def run_for(self, seconds: float) -> float:
        """Let so many seconds pass, in which pods are bound and evicted; return when the next grace period ends."""
        api = self.api
        end = api.time + max(seconds, BATCH_SECONDS)
        while True:
            following, due = self.advance()
            api.time = min(max(api.time, following), end)
            if following > end:
                return due

    def advance(self) -> tuple[float, float]:
        """Decide, bind and evict what is due; return when there is more to do, and when the next grace period ends."""
        self._is_binding = True
        now = self.api.time
        while (when := self._scheduler.next_time()) is not None and when <= now and self._idle <= self._most_idle:
            self._idle = 0 if self._decide() else self._idle + 1
        self._store_holds()
        for pod in (pod for one in self.updates for pod in one.advance(self.evictions) if not pod.spec.node_name):
            self.outcomes.pop(pod.key, None)
        due, when = self.evictions.advance(), self._scheduler.next_time()
        following = due if when is None or self._idle > self._most_idle else min(due, when)
        if following > now:
            self._idle = 0
        return following, due

    def settle(self) -> None:
        """Let time pass until no pod terminates, no gang backs off, and none has been evicted for a while."""
        due, evicted = inf, -1
        longer = self._scheduler.settings.staleness_seconds - FOR_FILES.staleness_seconds
        horizon = EVICTION_HORIZON_SECONDS + max(longer, 0.0)
        while due < inf or evicted < len(self.evictions.done) or self._awaits_backoff:
            evicted = len(self.evictions.done)
            if inf > due > self.api.time + horizon:
                # A grace period may last for days, in which pending pods would be retried for nothing.
                self.api.time = due
            due = self.run_for(horizon)

    def launch(self, provider: Provider) -> bool:
        """Let NodeClaims on their way come up, and victims and terminating pods go; return whether there were any."""
        coming = [claim for _, claim in sorted(self.cluster.inventory.claims.items()) if self._may_come_up(claim)]
        found = [(claim, arrivals) for claim in coming if (arrivals := provider.arrivals(claim))]
        for claim, arrivals in found:
            self._made[claim.name] = None
            self._tries.update(nominee.uid for nominee in nominees_of(claim))
            self.bring_up(arrivals)
        self.evictions.carry_out()
        ended = [pod for pod in self.api.of(Pod) if pod.metadata.is_deleting]
        for pod in ended:
            self.evictions.end(pod)
        return bool(ended or found)

    def bring_up(self, arrivals: Sequence[Arrival]) -> None:
        """Store the objects of a new node, and start its daemons."""
        daemons = [value for value in arrivals if isinstance(value, Pod) and not value.spec.node_name]
        for value in arrivals:
            if value not in daemons:
                self.api.put(value)
        self._start(daemons)

    def _may_come_up(self, claim: NodeClaim) -> bool:
        nominees = nominees_of(claim)
        is_unused = bool(nominees) and all(self._tries[one.uid] >= MOST_NODES_A_POD for one in nominees)
        return is_in_flight(self.cluster, claim) and not is_unused

    @property
    def _awaits_backoff(self) -> bool:
        return self.api.time < self.cluster.failed_starts.last_retry <= self.api.time + 2 * LONGEST_BACKOFF + 1

    @property
    def _most_idle(self) -> int:
        return MOST_IDLE_CALLS + len(self.cluster.placements.pods)

    def _start(self, daemons: Iterable[Pod]) -> None:
        """Give pods of DaemonSets their devices before any other pod, whatever their scheduler. Placeholders wait."""
        placeholders = dict(placeholder_daemons(self.cluster))
        for pod in daemons:
            if (owner := pod.metadata.controller) and ObjectKey(pod.key.namespace, owner.name) in placeholders:
                self.api.put(pod)
                continue
            ours = replace(pod, spec=replace(pod.spec, scheduler_name=min(self.cluster.scheduler_names)))
            self.cluster.apply(ours)
            outcomes, steps = allocate_job(self.cluster, (ours, *other_members(self.cluster, ours)), by_steps())
            self._reporter.steps += steps
            if not any(isinstance(outcome, Assignment) for outcome in outcomes):
                self.api.put(pod)

    def _decide(self) -> bool:
        self._reporter.time = self.api.time
        return self._carry_out(self._scheduler.decide(self.api.time))

    def _carry_out(self, decisions: Decisions) -> bool:
        """Write the decisions down; return whether any of them is new."""
        decided = (*decisions.outcomes, *(one for order in decisions.node_claims for one in order.nominated))
        is_new = any(self.outcomes.get(one.pod.key) != one for one in decided) or bool(decisions.withdrawn)
        self.outcomes |= {one.pod.key: one for one in decided}
        for release in (each for one in decisions.releases for each in one.claims):
            self.api.release(release)
        self._write_requests(decisions)
        self.evictions.record(decisions)
        for order in decisions.node_claims:
            self._made[order.claim.name] = None
            self._scheduler.observe(NodeClaimWrite(order.claim.name, WriteResult.DONE), self.api.time)
            if self._is_binding:
                self.api.put(order.claim)
        for claim in decisions.withdrawn:
            self.api.remove(claim)
        if decisions.disruption and self.disrupt is not None:
            self.disrupt(decisions.disruption)
        self._store_holds()
        self._submitters.create_due()
        return is_new

    def _store_holds(self) -> None:
        for node, wanted in self.cluster.stored_holds.take_outdated().items():
            stored = self.api.get(HoldSet, ObjectKey("", node))
            if wanted is not None and wanted != stored:
                self.api.put(wanted)
            elif wanted is None and stored is not None:
                self.api.remove(stored)

    def _write_requests(self, decisions: Decisions) -> None:
        for one in decisions.withdrawn_promises:
            if (request := self.api.get(BindRequest, one.pod.key)) is not None:
                self.api.remove(request)
        for one in (member for group in (*decisions.promises, *decisions.bind_groups) for member in group.members):
            written = BindRequestWrite(one.pod.key, one.pod.metadata.uid, WriteResult.DONE, decisions.number)
            self._scheduler.observe(written, self.api.time)
            if one.promise is not None:
                self.api.write_request(one)
            elif self._is_binding:
                self.api.bind(one)
                self.evictions.started(one.pod)


def nomination_of(outcome: Nominated) -> Nomination:
    """Return which host a pod waits for."""
    return Nomination(pod=outcome.pod, node_claim=outcome.node_claim, node=outcome.node)
