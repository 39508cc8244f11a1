"""The cluster at one moment of a history, kept by adding up its events."""

from collections import Counter
from collections.abc import Container
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev

NON_PREEMPTIBLE = 100
"""With queues, jobs of this priority and above are never victims, except of system pods."""
OLD_SECONDS = 28 * 86_400.0
"""A pod that declares no run time and has run for so long cannot be expected to end."""
COOLDOWN_SECONDS, KILL_SECONDS = 30.0, 5.0
EDIT_SECONDS = 1.0
"""So long an edit may take to reach the scheduler. Pods that were waiting before it may start by the old minimum."""


@dataclass(eq=False)
class Member:
    made: ev.Created
    gang: Gang
    node: str = ""
    devices: tuple[str, ...] = ()
    bound_at: float = inf
    is_nominated: bool = False
    nomination: tuple[float, str] = (-inf, "")
    """When it was last nominated or that was withdrawn, and to which node."""
    awaits: tuple[str, ...] = ()
    is_leaving: bool = False
    leaving_since: float = inf
    created_at: float = 0.0
    assumed_at: float = inf
    assumed_on: str = ""
    is_overdue: bool = False
    is_ready: bool = False
    run: tuple[float, float] = (inf, inf)
    """When its gang started, and the maximum run time then."""
    idle: tuple[float, float] = (inf, inf)
    """From when until when its GPUs are known to be idle."""
    lost_to: Member | None = None
    """The last pod that the other scheduler bound on the node that was promised to it."""
    went_before: set[Gang] = field(default_factory=set)
    """The gangs that had reserved its node, or room in one of its queues, when it was bound."""

    @property
    def runs(self) -> bool:
        return bool(self.node) and not self.is_leaving

    def worked(self, now: float) -> float:
        """Return the seconds of work that it would have to do again. A service has none, unless it is a notebook."""
        job = self.gang.workload
        return 0.0 if job.is_service and not job.is_notebook else max(now - self.bound_at, 0.0)


class Edit(NamedTuple):
    """When a gang's needs last changed, and how it was before that."""

    time: float
    needs: ev.Needs
    members: list[Member]
    reached: dict[str, int] | None


@dataclass(eq=False)
class Gang:
    name: str
    needs: ev.Needs
    workload: ev.Submitted = field(default=ev.Submitted(""))
    members: list[Member] = field(default_factory=list)
    reached: dict[str, int] | None = None
    """The minimum that it last had in full; None if it has not been whole since it started."""
    lost_at: float = inf
    """When the loss of a member left it, or one of its replicas, below the minimum."""
    lost_gpus: float = 0
    """The GPUs of the members that it has lost since then."""
    waits_until: float = 0.0
    was_passed: bool = False
    """Whether it may keep its quota: another queue took its reserved nodes, or it `was_overtaken` beside a borrower."""
    was_overtaken: bool = False
    """Whether a pod of its queue was bound while it waited."""
    has_reserved: bool = False
    lost_room: bool = False
    """Its node was lost, cordoned or tainted while its leader waited for the rest. Never whole, it is not stale."""
    edit: Edit | None = None
    emptied: tuple[float, dict[str, int] | None] = (-inf, None)
    """When its last running member left, and what it had reached."""

    @property
    def running(self) -> list[Member]:
        return [one for one in self.members if one.runs]

    @property
    def floor(self) -> dict[str, int]:
        """The minimum, without what an edit has added while the gang ran."""
        reached = self.needs.minimum if self.reached is None else self.reached
        return {part: min(count, reached.get(part, 0)) for part, count in self.needs.minimum.items()}

    @property
    def is_whole(self) -> bool:
        return bool(pods := self.running) and has(pods, self.floor)

    @property
    def awaits_submitter(self) -> bool:
        """Whether it starts only with room for a pod of which the history has not told yet."""
        return self.workload.has_submitter and self.name == self.workload.workload and not self.running

    @property
    def is_stuck(self) -> bool:
        """Whether its leader runs and never gets ready, which looks like a slow start."""
        return bool(self.needs.later) and [one.runs and one.made.is_broken for one in self.members] == [True]

    @property
    def may_stay_in_part(self) -> bool:
        """Whether the rest may not be evicted, or is a leader that has lost its room or never gets its workers."""
        return bool(self.workload.budget or self.workload.is_never_stale or self.lost_room or self.is_stuck)

    @property
    def is_in_part(self) -> bool:
        return bool(pods := self.running) and (not has(pods, self.floor) or bool(halves(pods)))


def halves(pods: list[Member]) -> list[Member]:
    """Return the pods whose replica is not among these in full."""
    counts = Counter(one.made.replica for one in pods)
    return [one for one in pods if counts[one.made.replica] < one.made.hosts]


def has(pods: list[Member], minimum) -> bool:
    useless = halves(pods)
    counts = Counter(one.made.part for one in pods if one not in useless)
    return all(counts[part] >= count for part, count in minimum.items())


def hold_seconds(grace: float, cooldown: float = COOLDOWN_SECONDS) -> float:
    """How long the manual keeps the devices of a pod that was deleted by force."""
    return max(grace + KILL_SECONDS, cooldown)


def card(device: str) -> str:
    """Return the GPU that a device is, or is a partition of."""
    return device.partition("-mig-")[0]


def loads(pods, node: str) -> Counter[str]:
    """Return how much of each GPU of the node these pods have."""
    found = Counter[str]()
    for pod in (one for one in pods if one.node == node):
        for device in pod.devices:
            found[card(device)] += min(pod.made.gpus, 1)
    return found


def gpus(pods) -> float:
    return sum(one.made.gpus for one in pods)


class Books:
    def __init__(self) -> None:  # noqa: PLR0915  a line for each field
        self.now = 0.0
        self.queues: dict[str, ev.QueueSet] = {}
        self._mistyped: set[str] = set()
        self.nodes: dict[str, ev.NodeSet] = {}
        self.workloads: dict[str, ev.Submitted] = {}
        self.submitted_at: dict[str, float] = {}
        self.scaled: set[str] = set()
        self.gangs: dict[str, Gang] = {}
        self.pods: dict[str, Member] = {}
        self.known: dict[str, Member] = {}
        """Also the pods that are gone: victims may make room for their replacements."""
        self._started: set[str] = set()
        self.rollouts: dict[str, ev.Rolls] = {}
        self.down_until = -inf
        self.spared_until: dict[str, float] = {}
        """By workload, when its eviction back-off ends."""
        self.pool: ev.PoolSet | None = None
        self.upkeep = ev.Upkeep()
        self.bought: dict[str, ev.Bought] = {}
        self.unordered = 0
        """How many more nodes it could order, if the history tells."""
        self.reclaim_delay = 0.0
        self.held = ev.Held()
        self.held_since: dict[ev.Place, float] = {}
        """When the last of equal places began to be held."""
        self.refused: Container[str] = ()
        """The workloads that must never start."""
        self.can_mount = lambda _gang, _count, _free: True
        """Whether so many waiting pods of a gang find their volumes, given the free GPUs of each node."""
        self.evictions: list[tuple[Member, Member | None]] = []
        """Each victim with the pod that it made room for."""
        self.limited_at: dict[str, float] = {}
        """When the maximum run time of each queue was last edited."""
        self.started: set[str] = set()
        self.yielded: dict[Gang, float] = {}
        """When each gang was first evicted for an overrun."""
        self.idled: dict[Gang, float] = {}
        """When each gang was last evicted for its idleness."""
        self.shrunk_at = -inf
        """When a node or a queue last lost GPUs."""
        self.freed: dict[float, float] = {}
        """For the last moment that had any, the GPUs of the pods that left a node and of the nodes that changed."""
        self.colliding: list[Member] = []
        """In the order of their collisions. A replacement of the same name may collide before the first has parted."""
        self.rejected: list[tuple[float, Member]] = []
        self.lost_at: dict[str, float] = {}
        """When each node was last lost."""
        self.tainted_at: dict[str, float] = {}
        self.cools_until: dict[str, float] = {}
        """Until when each node may have GPUs that are held for force-deleted pods."""
        self.oldest_view = lambda _: -inf
        """Since when a scheduler that acts at this time may have missed an edit, while it is down or disturbed."""

    def add(self, event: ev.Event) -> None:  # noqa: C901, PLR0912, PLR0915  a line for each kind
        match event:
            case ev.QueueSet():
                self._set_queue(event)
            case ev.NodeSet():
                if event.tainted != self.nodes.get(event.name, event._replace(tainted=())).tainted:
                    self.tainted_at[event.name] = self.now
                self.nodes[event.name] = event
                self._free(event.gpus)
                self.lost_at |= {} if event.gpus else {event.name: self.now}
                if event.is_cordoned or event.tainted or not event.gpus:
                    self._shrink(event.name)
            case ev.Submitted():
                self.workloads[event.workload], self.submitted_at[event.workload] = event, self.now
            case ev.Needs():
                self._edit(self._gang(event.gang), event)
            case ev.Created():
                gang = self._gang(event.gang)
                gang.workload = self.workloads[event.workload]
                self.pods[event.pod] = self.known[event.pod] = Member(event, gang, created_at=self.now)
                gang.members.append(self.pods[event.pod])
            case ev.Bound():
                self._bind(self.pods[event.pod], event)
            case ev.Ready():
                self.pods[event.pod].is_ready = True
            case ev.Idles():
                self.pods[event.pod].idle = event.since, event.until
            case ev.Rolls():
                self.rollouts[event.workload] = event
            case ev.Rolled():
                del self.rollouts[event.workload]
            case ev.Assumed():
                self.pods[event.pod].assumed_at, self.pods[event.pod].is_overdue = self.now, event.is_overdue
                self.pods[event.pod].assumed_on = event.node
            case ev.Nominated():
                pod = self.pods[event.pod]
                pod.is_nominated, pod.nomination = bool(event.node), (self.now, event.node or pod.nomination[1])
                pod.awaits = event.awaits
            case ev.Evicted():
                if event.reason == ev.OVERRUN and self.is_over_maximum(self.pods[event.pod]):
                    self.yielded.setdefault(self.pods[event.pod].gang, self.now)
                if event.reason == ev.IDLE:
                    self.idled[self.pods[event.pod].gang] = self.now
                self.evictions.append((self.pods[event.pod], self.known.get(event.preemptor)))
                self._leave(self.pods[event.pod])
            case ev.Deleted():
                self._leave(self.pods[event.pod])
            case ev.Forced():
                pod = self.pods[event.pod]
                end = self.now + hold_seconds(pod.gang.workload.grace)
                self.cools_until[pod.node] = max(self.cools_until.get(pod.node, end), end)
            case ev.Gone():
                pod = self.pods.pop(event.pod)
                self._leave(pod)
                pod.gang.members.remove(pod)
                self._free(pod.made.gpus if pod.node else 0)
            case ev.BacksOff():
                # Each Job of a JobSet backs off by itself.
                gang = self._gang(event.gang)
                gang.waits_until = max(gang.waits_until, event.until)
            case ev.Down():
                self.down_until = event.until
            case ev.Braked():
                self._brake(event)
            case ev.Held():
                self._hold(event)
            case ev.Acted(ev.COLLIDE, name):
                self.colliding.append(self.pods[name])
            case ev.Acted(ev.PART, name):
                self.colliding.remove(parted := next(one for one in self.colliding if one.made.pod == name))
                self._free(parted.made.gpus)
            case ev.Acted(ev.REJECT, name):
                self.rejected.append((self.now, self.pods[name]))
            case ev.Acted("scale", name):
                self.scaled.add(name)
            case ev.PoolSet():
                self.pool, self.unordered = event, event.machines * event.tells_orders
            case ev.Upkeep():
                self.upkeep = event
            case ev.Bought():
                self.bought[event.node] = event
            case ev.Ordered():
                self.unordered = self.pool.machines - event.machines
            case ev.DelaySet():
                self.reclaim_delay = event.seconds
        if isinstance(event, ev.Bound | ev.Needs):
            self._note_whole(self.pods[event.pod].gang if isinstance(event, ev.Bound) else self.gangs[event.gang])

    def _set_queue(self, queue: ev.QueueSet) -> None:
        old = self.queues.get(queue.name, queue)
        if queue.max_run_time != old.max_run_time:
            self.limited_at[queue.name] = self.now
        if queue.quota < old.quota:
            self.shrunk_at = self.now
        if queue.parent in {"", *self.queues}:
            self._mistyped.discard(queue.name)
        else:
            is_in_use = any(one.node or one.is_nominated for one in self.below(old, self.pods.values()))
            if queue.name in self._mistyped or (is_in_use and self.now > self.down_until):
                queue = queue._replace(parent=old.parent)
            self._mistyped.add(queue.name)
        self.queues[queue.name] = queue

    def max_run_time(self, job: ev.Submitted) -> float:
        queues = () if job.is_service or job.never_ends or job.is_system else self.path(job.queue)
        return min((one.max_run_time or inf for one in queues), default=inf)

    def max_idle_time(self, job: ev.Submitted) -> float:
        is_exempt = (job.serves and not job.is_notebook) or job.is_system or job.is_guest or job.is_kueues
        return min((one.max_idle_time or inf for one in (() if is_exempt else self.path(job.queue))), default=inf)

    def idle_since(self, pods: list[Member]) -> float:
        """Return since when all GPUs of these pods are known to be idle; infinite if they are not, or have none."""
        spells = [one.idle for one in pods if one.made.gpus]
        return max((since if self.now < until else inf for since, until in spells), default=inf)

    def is_over_maximum(self, pod: Member) -> bool:
        start, limit = pod.run
        return self.now + EDIT_SECONDS >= start + max(limit, self.max_run_time(pod.gang.workload))

    def is_late_backfill(self, pod: Member, holder: Gang) -> bool:
        """Whether the pod's job went into the holder's reserved room, and has outlived its own estimate."""
        job = pod.gang.workload
        run = pod.gang.running if sum(pod.gang.floor.values()) > 1 or pod.made.hosts > 1 or job.child_gpus else [pod]
        is_late = all(self.now + EDIT_SECONDS >= one.bound_at + (job.declared or inf) for one in run)
        return (
            is_late
            and not (job.is_service or job.is_guest)
            and any(holder in one.went_before for one in pod.gang.members if one.node)
        )

    def is_too_long(self, gang: Gang) -> bool:
        """Whether it may not start, by the run time that it declares."""
        return not gang.running and gang.workload.declared > self.max_run_time(gang.workload)

    def has_estimate(self, job: ev.Submitted) -> bool:
        return bool(job.declared) or (not job.is_service and any(one.default_run_time for one in self.path(job.queue)))

    def has_yielded(self, job: ev.Submitted) -> bool:
        """Whether it has lost its right to evict by an overrun."""
        return any(one.workload is job for one in (*self.yielded, *self.idled))

    def is_detached(self, job: ev.Submitted) -> bool:
        """Whether its queue's parent was mistyped while it was idle or no scheduler ran. Else the old one holds."""
        return any(one.parent and one.parent not in self.queues for one in self.path(job.queue))

    def stop_policy(self, gang: Gang) -> str:
        policies = {one.stop_policy for one in self.path(gang.workload.queue)}
        return next((one for one in (ev.DRAIN, ev.HOLD) if one in policies), "")

    def is_barred(self, gang: Gang) -> bool:
        """Whether a pause surely keeps it from starting."""
        policy = self.stop_policy(gang)
        return policy == ev.DRAIN or (policy == ev.HOLD and gang.workload.workload not in self._started)

    def may_be_paused(self, gang: Gang) -> bool:
        return bool(self.stop_policy(gang)) and (self.is_barred(gang) or not gang.is_in_part)

    def _edit(self, gang: Gang, needs: ev.Needs) -> None:
        gang.edit, gang.needs = Edit(self.now, gang.needs, list(gang.members), gang.reached), needs

    def _free(self, gpus: float) -> None:
        self.freed = {self.now: self.freed.get(self.now, 0) + gpus}

    def _shrink(self, node: str) -> None:
        self.shrunk_at = self.now
        # Without held places it is not known where a leader's later pods were to go.
        held = {one.node for one in self.held.places} or {node}
        for gang in self.gangs.values():
            if gang.needs.later and gang.running and gang.reached is None:
                gang.lost_room |= node in held or any(one.node == node for one in gang.running)

    def _hold(self, event: ev.Held) -> None:
        new = Counter(event.places) - Counter(self.held.places)
        self.held, self.held_since = (
            event,
            {one: self.now if one in new else self.held_since[one] for one in event.places},
        )
        holders = self.reserving
        # The history tells a reservation after the binds of the same moment.
        for pod in (one for one in self.pods.values() if one.bound_at == self.now):
            self._note_holders(pod)
        rivals = {one.workload.queue for one in holders.values()}
        rivals |= {name for name in self.queues if any(map(self._borrows, self.path(name)))}
        for node, gang in holders.items():
            gang.has_reserved = True
            if node.startswith(ev.IN_QUEUES):
                gang.was_passed |= gang.was_overtaken and bool(rivals - {gang.workload.queue})

    def _note_holders(self, pod: Member) -> None:
        for node, gang in self.reserving.items():
            if node == pod.node or (
                node.startswith(ev.IN_QUEUES) and self.share_a_queue(gang.workload, pod.gang.workload)
            ):
                pod.went_before.add(gang)

    def _borrows(self, queue: ev.QueueSet) -> bool:
        return any(self.used(queue, one) > self.quota(queue, one) for one in self.accounts())

    def _bind(self, pod: Member, event: ev.Bound) -> None:
        self._started.add(pod.made.workload)
        time, reached = pod.gang.emptied
        if reached and not pod.gang.running and -inf < pod.nomination[0] < time and self._is_unseen(time):
            # To the scheduler the gang has never been without a member.
            pod.gang.reached = reached
        own = self.now, self.max_run_time(pod.gang.workload)
        pod.run = min((one.run for one in pod.gang.running), default=own)
        self.started.add(pod.made.workload)
        pod.node, pod.devices, pod.bound_at, pod.is_ready = event.node, event.devices, self.now, event.is_ready
        for gang in {one.gang for one in self.pods.values() if not one.node} - {pod.gang}:
            gang.was_overtaken |= gang.workload.queue == pod.gang.workload.queue
        self._note_holders(pod)
        for one in self.promised if pod.gang.workload.is_rivals else ():
            if one.nomination[1] == pod.node:
                one.lost_to = pod
        if holder := self.reserving.get(pod.node):
            holder.was_passed |= holder.workload.queue != pod.gang.workload.queue

    @property
    def reserving(self) -> dict[str, Gang]:
        """The gang for which each node is reserved."""
        return {node: self.known[one].gang for node, pods in self.held.reserved for one in pods if one in self.known}

    @property
    def waiting_gangs(self) -> list[Gang]:
        """The gangs with pods that wait for our scheduler."""
        gangs = dict.fromkeys(one.gang for one in self.pods.values() if not one.node and self.is_owed_start(one.gang))
        return [one for one in gangs if not one.workload.is_rivals and one.workload.workload not in self.refused]

    def is_owed_start(self, gang: Gang) -> bool:
        """Whether room for its own pods is all that it needs."""
        first = self.gangs.get(gang.workload.first_gang, gang)
        is_behind = first is not gang and not first.is_whole
        return not (is_behind or gang.awaits_submitter or self.may_be_paused(gang))

    @property
    def promised(self) -> list[Member]:
        return [one for one in self.pods.values() if one.is_nominated and not one.node]

    def displaced_by(self, gang: Gang) -> list[Member]:
        """Return the pods of the jobs whose promised nodes have gone to the gang at this very moment."""
        taken = {one.nomination for one in gang.members if one.is_nominated}
        waiting = (one for one in self.pods.values() if not (one.node or one.is_nominated) and one.gang is not gang)
        withdrawn = [one for one in waiting if one.nomination[0] == self.now]
        losers = {one.gang for one in withdrawn if one.nomination in taken}
        return [one for one in withdrawn if one.gang in losers]

    def keeps_rejecting(self, counts=lambda _time, _pod: True, slack: float = 0) -> bool:
        """Whether three of the rejections that count were within 36 minutes, and the last within the past 12."""
        times = [time for time, pod in self.rejected if counts(time, pod)]
        return len(times) >= 3 and times[-1] - times[-3] <= 2160 + slack and self.now < times[-1] + 720 + slack

    def is_spared(self, workload: str) -> bool:
        """Whether the eviction back-off protects it now."""
        return self.now < self.spared_until.get(workload, -inf)

    def workloads_at(self, target: str) -> set[str]:
        """Return the workloads that have this name, or a pod of this name, on this node or below this queue."""
        return {target} & self.workloads.keys() | {
            pod.made.workload
            for name, pod in self.known.items()
            if target in {name, *(one.name for one in self.path(pod.gang.workload.queue))}
            or (target == pod.node and name in self.pods)
        }

    def looping(self) -> set[str]:
        """Return the workloads that the back-off may spare: evicted for nobody who started, or in turn with others."""
        pairs = {(one.made.workload, by.made.workload) for one, by in self.evictions if by}
        while longer := {(first, last) for first, one in pairs for other, last in pairs if one == other} - pairs:
            pairs |= longer
        in_vain = {one.made.workload for one, by in self.evictions if by is None or not by.node}
        return in_vain | {victim for victim, by in pairs if victim == by}

    def is_endless(self, pod: Member) -> bool:
        job = pod.gang.workload
        return not self.has_estimate(job) and (job.is_service or self.now > pod.bound_at + OLD_SECONDS)

    def share_a_queue(self, one: ev.Submitted, other: ev.Submitted) -> bool:
        return not {*self.path(one.queue)}.isdisjoint(self.path(other.queue))

    def path(self, queue: str) -> list[ev.QueueSet]:
        """Return the queue and its ancestors."""
        found = self.queues.get(queue)
        return [found, *self.path(found.parent)] if found else []

    def children(self, parent: str) -> list[ev.QueueSet]:
        """Return the queues right below this one, or those at the top."""
        return [one for one in self.queues.values() if (one.parent if one.parent in self.queues else "") == parent]

    def account_of(self, model: str) -> str:
        """Return whose quotas hold on the model's GPUs: its own if any queue has one, else "" for those of `gpu`."""
        return model if model and any(one.terms(model).quota for one in self.queues.values()) else ""

    def accounts(self, model: str = "") -> list[str]:
        """Return the accounts that a job may use which is tied to this model, or to none."""
        return sorted({self.account_of(model or one.model) for one in self.all_nodes()})

    def accounts_of(self, pods: list[Member]) -> set[str]:
        """Return the accounts on which these bound pods have GPUs."""
        return {self.account_of(self.nodes[one.node].model) for one in pods if one.made.gpus} or {""}

    def quota(self, queue: ev.QueueSet, account: str) -> float:
        if not account:
            return queue.quota
        return queue.terms(account).quota or sum(self.quota(one, account) for one in self.children(queue.name))

    def below(self, queue: ev.QueueSet, pods, model: str = "") -> list[Member]:
        """Return the queue's pods, or those on this model. A pod whose node is not known may be on any."""
        if model:
            others = {name for name, one in self.nodes.items() if one.model != model}
            pods = (one for one in pods if (one.node or one.nomination[1]) not in others)
        names = {name for name in self.queues if queue in self.path(name)}
        return [one for one in pods if one.gang.workload.queue in names]

    def used(self, queue: ev.QueueSet, model: str = "") -> int:
        return gpus(self.below(queue, (one for one in self.pods.values() if one.runs), model))

    def charged(self, queue: ev.QueueSet, model: str = "") -> int:
        """Return what the queue uses, and what it is promised."""
        return self.used(queue, model) + gpus(self.below(queue, self.promised, model))

    def lacks_submitter(self, job: ev.Submitted) -> bool:
        """Whether it is a RayJob whose submitter is yet to come."""
        made = (pod.made for pod in self.pods.values())
        return job.has_submitter and not any(pod.workload == job.workload and pod.part == ev.SUBMITTER for pod in made)

    def held_for_later(self, queue: ev.QueueSet) -> float:
        """Return what the queue is charged for the later pods of leaders that are bound or nominated.

        Room that was lost may have moved. It counts as far as the queue has places that no other leader accounts for.
        """
        held = stored = lost = 0
        for gang in self.gangs.values():
            placed = [one for one in gang.members if one.runs or (one.is_nominated and not one.node)]
            if gang.reached is None and self.below(queue, placed):
                lacking = Counter(gang.needs.minimum) - Counter(one.made.part for one in placed)
                later = sum(each * lacking[part] for part, each in gang.needs.later.items())
                if gang.lost_room:
                    lost += later
                else:
                    held += later
                    stored += later if gang.running else 0
        places = sum(one.gpus for one in self.held.places if queue in self.path(one.queue)) if lost else 0
        return held + min(lost, max(places - stored, 0))

    def held_for_lost(self, queue: ev.QueueSet) -> float:
        """Return the most that the queue is charged for the places of lost members. No event shows them."""
        broken = (one for one in self.gangs.values() if one.lost_at < inf and queue in self.path(one.workload.queue))
        return sum(one.lost_gpus for one in broken)

    def is_within_quota(self, workload: ev.Submitted, more: int = 0) -> bool:
        """Whether it is so on every model that it may use. A queue guarantees no CPUs."""
        return not self.has_only_cpus(workload) and all(
            self.charged(one, account) + more <= self.quota(one, account)
            for one in self.path(workload.queue)
            for account in self.accounts(workload.model)
        )

    def has_only_cpus(self, job: ev.Submitted) -> bool:
        return bool(job.cpus) and not gpus(one for one in self.known.values() if one.gang.workload is job)

    def is_preemptible(self, workload: ev.Submitted) -> bool:
        """Whether it starts without quota. A replica may be safe all the same, and a gang's surplus may not."""
        if workload.is_semi:
            return workload.serves and bool(self.queues)
        is_outside = workload.is_system or workload.is_kueues or workload.is_rivals
        return not is_outside and (not self.queues or workload.is_guest or workload.priority < NON_PREEMPTIBLE)

    def outranks(self, one: ev.Submitted, other: ev.Submitted) -> bool:
        """Whether the one may preempt the other, whatever their queues hold."""
        if other.priority < min(one.priority, 0) and self.is_preemptible(other):
            return True
        if one.is_kueues:
            return False
        if not (self.queues or one.names_priority or other.names_priority):
            return False
        is_allowed = one.is_system or (one.queue == other.queue and (other.is_guest or self.is_preemptible(other)))
        return is_allowed and one.priority > other.priority and not (other.is_kueues or other.is_rivals)

    def peers(self, pod: Member) -> list[Member]:
        """Return the pods that its scheduler has bound to its node."""
        side = pod.node, pod.gang.workload.is_rivals
        return [one for one in self.pods.values() if (one.node, one.gang.workload.is_rivals) == side]

    def is_faulty(self, pod: Member) -> bool:
        """Whether the pod has a tainted GPU, or all GPUs of a node that reports a fault."""
        node = self.nodes.get(pod.node)
        return bool(node and node.fault and pod.made.gpus == node.gpus) or self.has_tainted_gpu(pod)

    def is_just_given_up(self, pod: Member) -> bool:
        """Whether a faulty pod's repair may begin at this moment: for a node's fault, shortly before its eviction."""
        if self.has_tainted_gpu(pod):
            return self.tainted_at[pod.node] == self.now
        return self.is_faulty(pod) and 56 <= self.now - self.nodes[pod.node].fault[1] <= 57

    def has_tainted_gpu(self, pod: Member) -> bool:
        return bool(pod.node) and not {*map(card, pod.devices)}.isdisjoint(self.nodes[pod.node].tainted)

    def free(self, node: ev.NodeSet, pods=None) -> int:
        """Return how many whole GPUs nobody has, or none of these pods."""
        pods = self.pods.values() if pods is None else pods
        if node.has_dra:
            pods = [one for one in pods if one.node == node.name]
            of_plugin = gpus(one for one in pods if not one.devices) if node.way else 0
            return node.gpus - len({*node.tainted, *loads(pods, node.name)}) - of_plugin
        return node.gpus - gpus(one for one in pods if one.node == node.name)

    def other_way(self, node: ev.NodeSet, job: ev.Submitted, pods=None) -> list[Member]:
        """Return the pods, or those of these, beside which the job could be given a card of the node twice."""
        by_dra, pods = job.needs_dra or not node.has_plugin, self.pods.values() if pods is None else pods
        there = (one for one in pods if one.node == node.name and one.made.gpus) if node.way else ()
        return [one for one in there if bool(one.devices) != by_dra]

    def all_nodes(self) -> list[ev.NodeSet]:
        """Return the nodes, and those that the NodePool may add."""
        new = (self.pool.like._replace(name=f"new-{index}") for index in range(self.machines_left()))
        return [*self.nodes.values(), *new]

    def machines_left(self) -> int:
        """Return how many more nodes the NodePool may add."""
        pool, names = self.pool, (one.name for one in self.nodes.values() if one.gpus)
        return pool.machines - sum(name.startswith(pool.like.name) for name in names) if pool else 0

    def spare_machines(self) -> int:
        """Return how many nodes of the NodePool wait beside one that they replace. They may exceed its limit."""
        there = {one.name for one in self.nodes.values() if one.gpus}
        return sum(name in there and not there.isdisjoint(one.replaces) for name, one in self.bought.items())

    def _brake(self, event: ev.Braked) -> None:
        for name in self.workloads.keys() & event.job.split("-"):
            self.spared_until[name] = max(self.spared_until.get(name, 0), event.until)

    def _gang(self, name: str) -> Gang:
        return self.gangs.setdefault(name, Gang(name, ev.Needs(name, {"": 1})))

    def _note_whole(self, gang: Gang) -> None:
        if (pods := gang.running) and has(pods, gang.needs.minimum):
            # What a semi-preemptible gang has borrowed stays borrowed when its minimum is raised.
            is_granted = gang.workload.is_semi and not gang.workload.serves and bool(self.queues)
            gang.reached, gang.lost_room = gang.floor if is_granted else dict(gang.needs.minimum), False
            if not halves(pods):
                gang.lost_at = inf
        elif pods and gang.reached is None and gang.edit is not None:
            time, needs, members, _ = gang.edit
            if self._is_unseen(time) and {*pods} <= {*members} and has(pods, needs.minimum):
                gang.reached = dict(needs.minimum)

    def _is_unseen(self, time: float) -> bool:
        """Whether the scheduler may not have acted yet on what happened then."""
        return self.now <= max(time, self.down_until) + EDIT_SECONDS and time >= self.oldest_view(self.now)

    def _leave(self, pod: Member) -> None:
        ran, pod.is_leaving, gang = pod.runs, True, pod.gang
        pod.leaving_since = min(pod.leaving_since, self.now)
        if not (pods := gang.running):
            gang.emptied = (self.now, gang.reached) if ran else gang.emptied
            gang.reached, gang.lost_at, gang.lost_room = None, inf, False
        elif ran and (halves(pods) or not has(pods, gang.needs.minimum)):
            gang.lost_gpus = pod.made.gpus + (gang.lost_gpus if gang.lost_at < inf else 0)
            gang.lost_at = min(gang.lost_at, self.now)
            if gang.edit and gang.edit.reached and self.now < gang.edit.time + EDIT_SECONDS:
                # The scheduler may hear of the loss first, and then never sees the new minimum met.
                gang.reached = gang.edit.reached
        elif ran:
            gang.lost_at = inf
