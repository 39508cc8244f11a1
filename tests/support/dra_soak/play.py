"""Plays one seed: work under faults, then the waits for all that fits, for an empty cluster, and for a full one."""

import asyncio
import traceback
from collections import Counter
from collections.abc import Callable, Iterable
from itertools import groupby
from random import Random
from typing import NamedTuple

from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.server import MemoryServer
from dra_builders.foreign_jobs import COSCHEDULING_API, KUEUE_API, VOLCANO_API
from dra_histories.checker import events as ev
from dra_histories.failures import told
from dra_histories.manifests import GROUPS
from dra_histories.move_timers import move_timers
from dra_histories.plans import COSCHEDULING, KUBERNETES, KUEUE, VOLCANO, Step
from dra_histories.put_off_plans import as_in_backlog
from dra_soak.autoscaler import SoakAutoscaler
from dra_soak.checker.bounded_waits import BoundedWaits
from dra_soak.checker.loose_ends import idle_jobs, leftovers
from dra_soak.checker.quiet import QuietJudge
from dra_soak.checker.soak_checker import SoakChecker
from dra_soak.defects.cloud import SoakCloud
from dra_soak.defects.hardware import SoakHardware
from dra_soak.division import TwoShards
from dra_soak.idleness.gpu_users import GpuUsers
from dra_soak.idleness.prometheus import VirtualPrometheus
from dra_soak.late_scheduler import LateScheduler
from dra_soak.network import Network
from dra_soak.outside import SoakOutside
from dra_soak.plans import SoakPlan
from dra_soak.storage.storage_plans import PROVISIONER_VERBS
from dra_soak.stored import Stored
from dra_soak.storms import Storms
from dra_soak.virtual_loop import EPOCH, VirtualLoop
from dra_soak.world import SoakWorld

LOOK_SECONDS = 10.0
QUIET_SECONDS = 120.0
"""A cluster is at rest after so long without an event, if no loose end is left."""
BOUND_SECONDS = 1800.0
"""So long after the last fault or step it must be: a Job backs off for 10 minutes, an InstanceType for 5, then 10."""
LONGEST_WATCH = 8 * 3600.0
"""Timers, and the changes that they bring, may put off the rest for so long."""
OUTAGES = {"driver": 0.0, "dud": 600.0} | dict.fromkeys(PROVISIONER_VERBS, 0.0)
"""The steps that keep GPUs away, with the seconds that they may do so after their own: an InstanceType's back-off."""
RARE_KINDS = {
    "RayService": custom_kind("ray.io/v1", "RayService", has_status=True),
    "RayJob": custom_kind("ray.io/v1", "RayJob", has_status=True),
    "Disaggregated": custom_kind("disaggregatedset.x-k8s.io/v1", "DisaggregatedSet", has_status=True),
}
KINDS_OF_SOURCES = {
    KUEUE: custom_kind(KUEUE_API, "Workload"),
    KUBERNETES: custom_kind(GROUPS, "PodGroup", has_status=True),
    VOLCANO: custom_kind(VOLCANO_API, "PodGroup"),
    COSCHEDULING: custom_kind(COSCHEDULING_API, "PodGroup"),
}


class Outcome(NamedTuple):
    """`digest` is of every request with its time: a replay must have the same."""

    seed: int
    violation: ev.Violation | None
    counts: Counter
    seconds_to_rest: float
    digest: int
    history: ev.History
    log: list[str]
    """The last lines of both replicas."""
    waited: Counter
    """The seconds that jobs have waited, by verdict."""


def play(plan: SoakPlan, on_change: Callable | None = None) -> Outcome:
    """Return what came of the plan. `on_change` is called with the time and each change that the server stores."""
    return _Game(plan, on_change).play()


def story(history: ev.History) -> list[str]:
    """Return a line for what happens at once."""
    runs = groupby(history, key=lambda entry: (entry[0], type(entry[1])))
    return [f"{time:9.3f}s {kind.__name__:9} {', '.join(told(one) for _, one in run)}" for (time, kind), run in runs]


class _Game:
    def __init__(self, plan: SoakPlan, on_change: Callable | None) -> None:
        self._plan, self._on_change = plan, on_change
        self._counts, self._seconds_to_rest = Counter(), 0.0
        self._quiet: QuietJudge | None = None
        self._loop, ids = VirtualLoop(), Random(f"uids {plan.seed}")
        server = MemoryServer(self._loop.wall_time, lambda: f"{ids.getrandbits(48):012x}")
        if plan.seed % 2:
            server.version = {"major": "1", "minor": "38"}  # With more gates on.
        for source in sorted({one.source for one in plan.wishes} & KINDS_OF_SOURCES.keys()):
            server.serve(KINDS_OF_SOURCES[source])
        for kind in sorted({wish.kind for wish in plan.wishes} & RARE_KINDS.keys()):
            server.serve(RARE_KINDS[kind])
        stored = Stored(server, self._loop.wall_time)
        self._world = SoakWorld(self._loop, stored, Random(f"world {plan.seed}"), plan.sharing, plan.optional_classes)
        self._checker = SoakChecker(self._world, self._counts, dict(plan.settings))
        if plan.is_mixed:
            self._checker.judge_waits(plan.machines, plan.refused, plan.storage)
        if on_change:
            server.store.listeners.append(lambda change: on_change(self._loop.now, change))
        if plan.rival:
            LateScheduler(self._world, stored, plan.rival)
        self._network = Network(server, self._loop)
        self._network.tap = self._answered
        self._network.on_arrival = self._checker.safety.shared.arrives
        self._division = TwoShards(self._world, plan) if plan.is_sharded else None
        hardware = plan.defects and SoakHardware(self._world, self._network, plan.defects, self._counts)
        self._outside = SoakOutside(self._world, plan)
        if plan.node_group:
            SoakAutoscaler(self._world, plan, self._counts)
        self._storms = Storms(self._world, self._network, plan, self._checker, self._outside)
        if plan.use:
            self._measure()
        if hardware:
            self._cloud = self._storms.replicas[-1].provider = SoakCloud(self._world, hardware, plan.defects)
            self._checker.bounded = BoundedWaits(
                self._world, self._cloud, hardware, self._outside.workloads, self._checker.trouble
            )

    def _answered(self, method: str, path: str, body: bytes | None, status: int) -> None:
        self._checker.safety.answered(method, path, body, status)
        if self._quiet is not None:
            self._quiet.answered(method, path, body)

    def _measure(self) -> None:
        prometheus = VirtualPrometheus(self._loop)
        self._checker.judge_idleness(
            GpuUsers(self._world, prometheus, self._plan.use, self._plan.seed).tracks, prometheus
        )
        for replica in self._storms.replicas:
            replica.prometheus = prometheus

    def play(self) -> Outcome:
        try:
            with as_in_backlog(self._plan.further_sets), move_timers(EPOCH) as self._moves:
                self._loop.run(self._all_phases())
        except Exception:  # noqa: BLE001  the story up to here tells why
            self._checker.broken("crash", traceback.format_exc(limit=-6).strip())
        return self._outcome()

    async def _all_phases(self) -> None:
        plan, world, checker = self._plan, self._world, self._checker
        for step in plan.steps:
            world.after(step.time, self._act, step)
        last = max((one.time + one.number for one in plan.steps), default=0)
        last = max([last, *(one.end for one in plan.use.outages)]) if plan.use else last
        while world.now <= max(last, self._storms.ends_at) and not checker.violation:
            await self._look()
        self._storms.end_ambushes()
        while checker.waiting and checker.waiting.is_undecided and not checker.violation:
            await self._look()
        if plan.defects:
            await self._outlast_defects()
        for stream in (one for one in plan.wishes if one.every):
            self._outside.act(Step(0, "cancel", stream.name))
        if self._division is not None:
            self._division.join()
            world.note(ev.Acted("join", "the shards"))
        self._seconds_to_rest = await self._until_none(self._unsettled)
        if plan.is_watched_at_rest and not checker.violation:
            await self._watch_rest(max(last, checker.trouble.ends_at))
        if not checker.violation:
            self._outside.clear()
        await self._look()
        await self._until_none(lambda: [*checker.loose, *leftovers(world.stored)])
        if not checker.violation:
            self._outside.fill()
            await self._until_none(lambda: idle_jobs(world.stored, world.books, (), machine=world.machine))

    async def _outlast_defects(self) -> None:
        """Judge the waits beside the bad hardware, and again once it is mended."""
        checker = self._checker
        await self._until_all_are_served(QUIET_SECONDS)
        if not checker.violation:
            self._cloud.mend()
            await self._until_all_are_served(LOOK_SECONDS)
        self._counts.update(checker.bounded.counts())
        checker.bounded, checker.loose = None, {}

    async def _until_all_are_served(self, seconds: float) -> None:
        """Wait until for so long all pods have run that can, and each machine has been used."""
        checker, began = self._checker, self._world.now
        settled_at = began
        while self._world.now < settled_at + seconds and not checker.violation:
            await self._look()
            settled_at = self._world.now if checker.bounded.is_undecided else settled_at
            if self._world.now > began + LONGEST_WATCH:
                checker.broken("rest", "the cluster is still changing")

    async def _watch_rest(self, since: float) -> None:
        judge, began = QuietJudge(self._world, since, self._moves), self._world.now
        self._quiet = judge
        while not judge.is_over and not self._checker.violation:
            await self._look()
            for fault in judge.faults():
                self._checker.broken(*fault)
            if self._world.now > began + LONGEST_WATCH:
                self._checker.broken("rest", "the cluster is still changing")
        self._counts["rests watched"] += 1

    def _act(self, step: Step) -> None:
        if self._checker.waiting and step.verb in OUTAGES:
            self._checker.waiting.outages.add(self._world.now, step.number + OUTAGES[step.verb])
        self._outside.act(step)

    async def _look(self) -> None:
        await asyncio.sleep(LOOK_SECONDS)
        if not self._checker.violation:
            self._storms.look()
            self._checker.look()

    async def _until_none(self, complaints: Callable[[], Iterable[tuple[str, str]]]) -> float:
        """Return after how many seconds there was no complaint."""
        began = self._world.now
        while not self._checker.violation and (first := next(iter(complaints()), None)):
            if self._world.now > began + BOUND_SECONDS:
                self._checker.broken(*first)
            await self._look()
        return self._world.now - began

    def _unsettled(self) -> Iterable[tuple[str, str]]:
        world = self._world
        changed_at = next(time for time, one in reversed(world.history) if not isinstance(one, ev.Braked))
        if world.now < changed_at + QUIET_SECONDS:
            yield "rest", "the cluster is still changing"
        if self._checker.waiting and self._checker.waiting.is_undecided:
            yield "rest", "a job still waits, perhaps without a good reason"
        yield from self._checker.loose
        plan = self._plan
        yield from idle_jobs(world.stored, world.books, plan.sharing, plan.storage, plan.refused, machine=world.machine)
        if any(world.now < one.waits_until for one in world.books.gangs.values()):
            yield "rest", "a Job still backs off"

    def _outcome(self) -> Outcome:
        world, violation = self._world, self._checker.violation
        end = violation.time if violation else world.now
        history = [one for one in world.history if one[0] <= end]
        counts = self._counts + self._storms.counts
        counts.update(f"evicted: {one.reason}" for _, one in history if isinstance(one, ev.Evicted))
        counts.update(f"step: {one.verb}" for one in self._plan.steps if one.time <= end)
        counts["hours"] = end / 3600
        log = sorted((line for one in self._storms.replicas for line in one.log), key=lambda line: float(line[:12]))
        waited = self._checker.waiting.waited if self._checker.waiting else Counter()
        return Outcome(
            self._plan.seed, violation, counts, self._seconds_to_rest, self._network.digest, history, log, waited
        )
