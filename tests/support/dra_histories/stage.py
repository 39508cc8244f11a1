"""One life of the operator: the simulator's loop, API and binder, the role `podgroups`, and the status of groups."""

from collections.abc import Iterable
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from importlib.util import find_spec
from math import inf
from random import Random

from msgspec.structs import replace

from dra_builders.obstacles import assert_blocked
from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.evictions import SimulatedEvictions
from dra_cli.simulation.node_life_cycle import SimulatedNodes
from dra_histories.checker.events import IN_QUEUES, ROOMLESS, Place
from dra_histories.checker.removals import SEARCH_SECONDS
from dra_histories.checker.rest import SEARCHES
from dra_histories.grouping import SimulatedGrouping
from dra_histories.manifests import FAULT, FAULT_CONDITION
from dra_histories.outlooks import HopelessPods
from dra_operator.roles.scheduler.samplers.podgroups import GroupSampler
from dra_reports.status.group_status import pod_group_status
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import LeadershipChanged
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import key_of


def _has_module(name: str) -> bool:
    """Whether the commit that is played has it. `find_spec` raises if its package is missing."""
    try:
        return find_spec(name) is not None
    except ModuleNotFoundError:
        return False


# Older commits have no rule for their texts.
HAS_WORDING = _has_module("dra_reports.status.wait_text")
if HAS_WORDING:
    from dra_histories.wording import check_decisions, check_text

# Nor do they check victims in portions.
HAS_PORTIONS = _has_module("dra_scheduling.cycle.background.early_checks")
if HAS_PORTIONS:
    from dra_cli.simulation.cluster import _scheduler_of_files
    from dra_histories.long_searches import SlowScheduler

# The brake would hide loops of evictions. Older commits have none.
NO_BRAKE = EvictionSettings(brake=False) if "brake" in EvictionSettings.__struct_fields__ else EvictionSettings()
FAULTS = {"fault_taints": frozenset({FAULT})} if hasattr(NO_BRAKE, "fault_taints") else {}
FAULTS |= {"fault_conditions": frozenset({FAULT_CONDITION})} if hasattr(NO_BRAKE, "fault_conditions") else {}
SETTINGS = SchedulerSettings(grouping=Grouping.WATCHED, eviction=replace(NO_BRAKE, **FAULTS))
LAUNCH_SECONDS = 30.0
RESERVATIONS = frozenset({"reservation", "quota"})


def settings_of(plan) -> dict:
    """Return the scheduler's settings that a plan changes."""
    settings = {"staleness_seconds": plan.staleness_seconds, "reservation_seconds": plan.reservation_seconds}
    if plan.slow_seed and HAS_PORTIONS:
        settings["scheduler_of"] = partial(SlowScheduler, Random(f"slow {plan.slow_seed}"))
    if plan.rival:
        settings["yield_seconds"] = 30.0
    if plan.cloud:
        settings["node_class_groups"] = frozenset({OWN_GROUP})
    if plan.autoscaler:
        # Older commits have no such enum to import.
        settings["autoscaler"] = type(SETTINGS.autoscaler)(plan.autoscaler)
    if plan.upkeep:
        settings["disruption_seconds"] = SEARCH_SECONDS
    if plan.has_brake:
        settings["eviction"] = EvictionSettings(**FAULTS)
    if plan.reclaim_delay:
        eviction = settings.get("eviction", SETTINGS.eviction)
        settings["eviction"] = replace(eviction, reclaim_delay_seconds=plan.reclaim_delay)
    return settings


def _place(node: str, charge) -> Place:
    gpus, cpus, memory = (charge.amounts.get(one, 0) / 1e9 for one in ("gpu", "cpu", "memory"))
    return Place(node, charge.queue, gpus, int(cpus), int(memory / 2**30))


class WatchedApi(SimulatedApi):
    """Shows each change to the stage as well."""

    def __init__(self, scheduler, time: float, stage: Stage) -> None:
        super().__init__(scheduler, time)
        self._stage = stage

    def put(self, value) -> None:
        value = self._stage.watcher.admit(value)
        self._stage.work_done.append(f"a write of {type(value).__name__} {value.metadata.name}")
        before = self.get(type(value), key_of(value))
        super().put(value)
        self._stage.hopeless.changed(self._stage.cluster, before, value)
        self._stage.grouping.changed(value)

    def remove(self, value) -> None:
        self._stage.watcher.removed(value)
        self._stage.work_done.append(f"a removal of {type(value).__name__} {value.metadata.name}")
        self._stage.hopeless.changed(self._stage.cluster, value, None)
        super().remove(value)
        self._stage.grouping.removed(value)


class OwnNodes(SimulatedNodes):
    """Leaves the NodeClaims of a played Karpenter to that, and the end of pods to the stage's watcher."""

    def _launch(self, claim) -> None:
        if claim.spec.node_class_ref.group == OWN_GROUP:
            super()._launch(claim)

    def _write(self, steps) -> None:
        self._played.watcher.fleet.disrupting(steps)
        super()._write(steps)

    def _remove(self, claim, node) -> None:
        if node is not None:
            self._played.watcher.switch_off(node.name)
        super()._remove(claim, node)


class Stage(SimulatedCluster):
    """Starts from stored objects alone. The `watcher` sees each change first, and `admit` returns what is stored."""

    def __init__(self, objects: Iterable, workloads: Iterable[dict], now: float, watcher, settings: dict) -> None:
        # Older commits lack some settings.
        known = {name: value for name, value in settings.items() if hasattr(SETTINGS, name)}
        self.work_done: list[str] = []
        """The attempts, searches and writes of the last call of `work`."""
        ports = {"scheduler_of": partial(self._watched, settings.get("scheduler_of"))} if HAS_PORTIONS else {}
        super().__init__((), replace(SETTINGS, **known), (), time_of(now), **ports)
        self._scheduler.observe(LeadershipChanged(is_leading=False), now)
        self.watcher = watcher
        self.hopeless = HopelessPods()
        self.api = WatchedApi(self._scheduler, now, self)
        self.grouping = SimulatedGrouping(self.api)
        self.evictions = SimulatedEvictions(self.api)
        self._machines = OwnNodes(self, self._scheduler, LAUNCH_SECONDS)
        self._is_binding = True
        self._sampler = GroupSampler(self.cluster, self._reported)
        self._reports: list = []
        self._sample_at = inf
        for value in objects:
            self.api.put(value)
        for raw in workloads:
            self.grouping.set_workload(raw)
        self._scheduler.observe(LeadershipChanged(is_leading=True), now)
        # The binder evicts the remaining victims.
        self.evictions.carry_out()

    def _watched(self, scheduler_of, settings: SchedulerSettings, reporter):
        reporter.allocating = lambda pod: self.work_done.append(f"an attempt of {pod.metadata.name}")
        reporter.timed_step = self._step
        return (scheduler_of or _scheduler_of_files)(settings, reporter)

    def _step(self, name: str) -> AbstractContextManager[None]:
        self.work_done += [SEARCHES[name]] if name in SEARCHES else []
        return nullcontext()

    def reserved(self) -> tuple[tuple[str, tuple[str, ...]], ...]:
        """Return each reserved node with the pods of its job."""
        cluster = self.cluster
        jobs = {pod.metadata.name: cluster.jobs.job_of(pod).key for pod in cluster.placements.pods.values()}
        holds = (one for one in getattr(cluster, "holds", ()) if one.kind in RESERVATIONS)
        found = ((one, tuple(name for name in sorted(jobs) if jobs[name] == one.beneficiary)) for one in holds)
        named = (
            (one.node if one.kind == "reservation" else IN_QUEUES + min(pods, default=""), pods) for one, pods in found
        )
        # A renewal changes their order, and nothing else.
        return tuple(sorted(named))

    def places(self) -> tuple[Place, ...]:
        """Return the holds that keep room, and are no reservations."""
        holds = (one for one in getattr(self.cluster, "holds", ()) if one.kind not in {*RESERVATIONS, *ROOMLESS})
        return tuple(sorted(_place(one.node, one.charge) if one.charge else Place(one.node) for one in holds))

    def check_blocked(self) -> None:
        """Fail if the index of blocked pods differs from a recount. Older commits have none."""
        if hasattr(self.cluster, "blocked") and not self._scheduler.is_busy:
            assert_blocked(self.cluster)

    def hold_kinds(self) -> set[str]:
        return {one.kind for one in getattr(self.cluster, "holds", ())}

    def next_time(self) -> float:
        when = self._scheduler.next_time()
        return min(
            inf if when is None else when, self._sample_at, self._machines.next_time(), *self.grouping.due.values()
        )

    def work(self) -> None:
        """Let each role do one piece of what is due."""
        now, self.work_done = self.api.time, []
        self.grouping.work()
        self._machines.advance()
        if (when := self._scheduler.next_time()) is not None and when <= now:
            self._decide()
        self._sample_at = self._sampler.run(now)
        while self._reports:
            key, report = self._reports.pop()
            if report and (group := self.api.get(PodGroup, ObjectKey(key.namespace, key.name))):
                status = pod_group_status(report, group.status, time_of(now))
                if status != group.status:
                    for one in status.conditions if HAS_WORDING else ():
                        check_text(one.message)
                    self.api.put(replace(group, status=status))

    def end_turn(self) -> None:
        """Store the holds, as the operator does after each turn, even one with nothing to decide."""
        self._store_holds()

    def _carry_out(self, decisions) -> bool:
        told = decisions
        if HAS_WORDING:
            told = check_decisions(self.cluster, decisions)
            self.hopeless.decided(self.cluster, told)
        self._sampler.decided(told)
        is_new = super()._carry_out(decisions)
        if decisions.promises or decisions.stale:
            self.evictions.carry_out()
        return is_new

    def _reported(self, reports) -> None:
        self._reports += reports
