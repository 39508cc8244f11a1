"""The invariants of a soak, and the first one that is broken."""

from collections import Counter
from collections.abc import Mapping
from functools import partial

from dra_histories.checker import events as ev
from dra_histories.checker import invariants
from dra_histories.checker.books import COOLDOWN_SECONDS, Gang
from dra_histories.checker.cards import Cards
from dra_histories.checker.launches import Launches
from dra_histories.checker.maintenance import Maintenance
from dra_histories.checker.partners import Partners
from dra_histories.checker.rest import QUIET
from dra_histories.checker.waits import PATIENCE
from dra_soak.checker.admissions import AdmissionJudge
from dra_soak.checker.autoscaling import excess_demand, wrong_marks
from dra_soak.checker.bounded_waits import BLOCKED, PAID, BoundedWaits
from dra_soak.checker.cooldowns import CooldownJudge
from dra_soak.checker.daily_hours import DailyHoursJudge
from dra_soak.checker.idle_pods import IdleJudge
from dra_soak.checker.kueue_fractions import FractionJudge
from dra_soak.checker.loose_ends import loose_ends
from dra_soak.checker.machines import MachineJudge
from dra_soak.checker.records import braked, held
from dra_soak.checker.safety import Safety
from dra_soak.checker.told_causes import RECORD, ToldCauses
from dra_soak.checker.trouble import Trouble
from dra_soak.checker.volumes import VolumeJudge, can_mount
from dra_soak.checker.waiting import Waiting
from dra_soak.idleness.prometheus import GpuTrack, VirtualPrometheus
from dra_soak.storage.storage_plans import StoragePlan
from dra_soak.virtual_loop import EPOCH

INVARIANTS = {
    "device": "no device is in use twice, and a bound pod has and keeps what it asked for",
    "cooldown": "no device of a force-deleted pod is given out within its cool-down",
    "volume": "a pod is bound only where it can have its volumes, and no volume is given twice",
    "admitted": "a pod of Kueue is bound only while its Workload is admitted",
    "fraction": "a fraction that Kueue does not count waits, unless the setting lets it start",
    "limit": "no queue and no NodePool exceeds its limit",
    "right": "every eviction has a right",
    RECORD: "every EvictionRecord and Event tells the true cause, and outside faults no eviction lacks its record",
    "idle": "a pod is marked idle, and evicted for that, only if it is, and while Prometheus proves it",
    "part": "no gang starts in part, or stays so",
    "leak": "no claim, BindRequest, hold or machine is left over",
    "demand": "no queue asks autoscalers for more than its limit",
    "mark": "a node is marked for autoscalers while it is held and no longer, and a user's mark stays",
    "hours": "the GPU hours of the days add up to the running total",
    "start": "once the faults stop, every job that fits runs",
    BLOCKED: "while a sound node exists or can be bought, a pod starts within a bounded time",
    PAID: "no machine is paid for nothing",
    "rest": "once the faults stop, the cluster comes to rest",
    QUIET: invariants.INVARIANTS[QUIET],
    **{name: invariants.INVARIANTS[name] for name in ("cause", "refused", "saving", "retire", "roles", "submit")},
    **{
        name: invariants.INVARIANTS[name]
        for name in (*PATIENCE, "failure", "launch", "outage", "pause", "maintenance", "turn", "tenant", "promise")
    },
    "crash": "nothing raises an exception",
}
LOOSE_SECONDS = 300.0
"""So long a loose end may last while there are no faults, not even in their aftermath."""
SHOWN_SECONDS = 30.0
"""The same for what autoscalers act on."""


class SoakChecker:
    def __init__(self, world, counts: Counter, settings: Mapping[str, str] | None = None) -> None:
        self._world, self._counts = world, counts
        self._idleness: IdleJudge | None = None
        self.trouble = Trouble()
        world.books.oldest_view = self.trouble.oldest_view
        self.violation: ev.Violation | None = None
        self.loose: dict[tuple[str, str], float] = {}
        """The loose ends of the last look, each with the time since which it is there."""
        self.safety = Safety(world, self.trouble, self.broken, counts)
        cooldown = float((settings or {}).get("DRA_COOLDOWN_SECONDS", COOLDOWN_SECONDS))
        self._fractions = FractionJudge(world, settings or {}, counts)
        self._told = ToldCauses(world, self.safety.rights, self.trouble, counts)
        self._machines = MachineJudge(world, self.trouble, self.broken, counts)
        for judge in (
            self._fractions,
            self._machines,
            self._told,
            CooldownJudge(world, self.trouble, cooldown, counts),
            VolumeJudge(world.stored, counts),
            AdmissionJudge(world, self.trouble, counts),
        ):
            self.safety.add(judge.by_kind)
        DailyHoursJudge(world, self.trouble, self.broken, counts)
        self._launches, self._is_autoscaled = Launches(world.books), False
        world.readers.append(self._judge_launches)
        self._maintenance = Maintenance(world.books, lag=30.0)
        world.readers.append(self._judge_maintenance)
        self._cards, self._partners = Cards(), Partners(world.books, lag=30.0)
        world.readers += self._judge_cards, self._judge_tenants, self._partners.see
        self.waiting: Waiting | None = None
        self.bounded: BoundedWaits | None = None
        """Set while there is bad hardware."""
        world.stored.listen("EvictionRecord", self._record_changed)

    def judge_waits(self, machines: int, refused: tuple[str, ...], storage: StoragePlan | None) -> None:
        """Add the invariants about waiting. They know one shard, and no claim that pods share."""
        mounts = partial(can_mount, self._world.stored, storage)
        self.waiting = Waiting(self._world.history, self.trouble, machines, refused, mounts, rights=self.safety.rights)
        self._world.readers.append(self._judge_stale_gang)
        self._world.stored.listen("HoldSet", self._holds_changed)

    def judge_idleness(self, tracks: Mapping[str, list[GpuTrack]], prometheus: VirtualPrometheus) -> None:
        """Add the invariant about idle pods. `tracks` has the true use of each pod's GPUs."""
        self._idleness = IdleJudge(
            self._world, tracks, prometheus, trouble=self.trouble, broken=self.broken, counts=self._counts
        )

    def broken(self, invariant: str, text: str) -> None:
        self.violation = self.violation or ev.Violation(invariant, self._world.now, text)

    def look(self) -> None:
        """Find the loose ends, and report one that has lasted too long."""
        world = self._world
        world.books.now = now = world.now
        stored, books = world.stored, world.books
        ends = (
            *loose_ends(stored, books, self._awaits_launch),
            *excess_demand(stored, books),
            *self._fractions.refused_demand(),
            *wrong_marks(stored, books, is_autoscaled=self._is_autoscaled),
        )
        self.loose = {one: self.loose.get(one, now) for one in ends}
        for fault in self.bounded.faults() if self.bounded else ():
            self.broken(*fault)
        # A bad node keeps binds open, machines empty and gangs in part, for as long as the product's deadlines allow.
        seconds = LOOSE_SECONDS + (self.bounded.start_seconds if self.bounded else 0)
        for (invariant, text), since in self.loose.items():
            if now > max(since, self.trouble.ends_at) + (SHOWN_SECONDS if invariant in {"demand", "mark"} else seconds):
                self.broken(invariant, f"{text}, since {since:.0f}s")
        for invariant, text in self.waiting.faults(now) if self.waiting else ():
            self.broken(invariant, text)
        idle = self._idleness.faults() if self._idleness else ()
        partners = self._partners.faults(now, self.trouble.ends_at)
        for fault in (*idle, *partners, *self._told.unrecorded(), *self._machines.overdue()):
            self.broken(*fault)

    def _awaits_launch(self, gang: Gang) -> bool:
        # A new leader begins to wait anew.
        return self._world.now < self._launches.excuse_until(gang, max(gang.lost_at, self.trouble.ends_at))

    def _judge_stale_gang(self, event: ev.Event) -> None:
        # At the next look it would have freed its volumes.
        if isinstance(event, ev.Evicted) and event.reason == ev.STALE:
            for fault in self.waiting.faults(self._world.now):
                self.broken(*fault)

    def _judge_cards(self, event: ev.Event) -> None:
        for fault in self._cards.see(event):
            self.broken(*fault)

    def _judge_tenants(self, event: ev.Event) -> None:
        for fault in invariants.trespasses(event):
            self.broken(*fault)

    def _judge_maintenance(self, event: ev.Event) -> None:
        for fault in self._maintenance.see(event):
            if self._world.now > self.trouble.ends_at:
                self.broken(*fault)

    def _judge_launches(self, event: ev.Event) -> None:
        self._is_autoscaled |= isinstance(event, ev.Autoscaled)
        for fault in self._launches.see(event):
            if self._world.now > self.trouble.ends_at:
                self.broken(*fault)

    def _record_changed(self, old: dict | None, new: dict | None) -> None:
        if (event := braked(new, EPOCH)) not in {None, braked(old, EPOCH)}:
            self._world.note(event)

    def _holds_changed(self, *_: dict | None) -> None:
        world = self._world
        if (event := held(world.stored, world.books)) != world.books.held:
            world.note(event)
