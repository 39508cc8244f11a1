"""Reads a history once, and says which invariants it breaks."""

from collections import Counter
from collections.abc import Iterator
from itertools import chain, groupby

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member
from dra_histories.checker.cards import Cards
from dra_histories.checker.forced_deletions import ForcedDeletions
from dra_histories.checker.last_retries import LastRetries
from dra_histories.checker.launches import Launches
from dra_histories.checker.maintenance import Maintenance
from dra_histories.checker.node_faults import node_fault_violations
from dra_histories.checker.partners import Partners
from dra_histories.checker.pauses import Pauses
from dra_histories.checker.places import Places
from dra_histories.checker.promise.reader import PROMISE
from dra_histories.checker.removals import Removals
from dra_histories.checker.rest import QUIET, work_faults
from dra_histories.checker.rights import UNASKED, Evictions, awaits_victims_until
from dra_histories.checker.room import bind_faults, idle_faults
from dra_histories.checker.run_limits import overlong_starts
from dra_histories.checker.shares import unfair_reclaims
from dra_histories.checker.user_turns import UserTurns
from dra_histories.checker.victim_order import VictimOrder
from dra_histories.checker.waits import Waits

INVARIANTS = {
    "right": "every eviction has a right",
    "part": "no gang starts, is left or stays in part",
    "rest": "a cluster without arrivals comes to rest",
    QUIET: "at rest nothing is tried, searched or written",
    "quota": "a workload within its quota goes only for its own queue, a system pod, or a service that lacks nodes",
    "fair": "a job above its quota reclaims nothing from a queue within its fair share",
    "even": "a job above its quota reclaims only if waiting jobs gain more of their fair shares than its victims lose",
    "turn": "of equal jobs in a queue with fair sharing, that of the user who has least starts first",
    "moved": "a workload is moved only if it survives that",
    "place": "a gang within its quota keeps its place when a pod fails",
    "start": "a gang that has room starts",
    "leak": "a node is reserved only for a job that waits",
    "limit": "no queue and no NodePool exceeds its limit",
    "tenant": "a namespace's queue takes no stranger's pod, and its own whatever their label project says",
    "device": "no device is given out twice",
    "reject": "no pod goes to a node that keeps rejecting its like",
    "maintenance": "a node takes no pod that may run into its maintenance, but for a running gang or a service",
    "deadlock": "nothing waits for a pod whose end depends on a pod that it keeps out",
    "starve": "a job with a right to room starts within a bound behind a stream of small jobs",
    "waste": "room is kept only if lending it could delay a job that can be expected to start",
    "invert": "a job with a right to victims waits only as long as their protections demand",
    "loss": "a service within its quota does not bear the loss of a node alone",
    "strand": "a job within its GPU quota does not wait for preemptible pods without GPUs",
    "share": "a job within its fair share gets the GPUs that other queues hold above theirs",
    "phantom": "pods that can never start take no share from a job that could",
    "failure": "no move or repair uses up a workload's last retry while another way exists",
    "launch": "a gang outlasts the boot of its replacement node, and leaders do not block each other",
    "pause": "a paused queue starts only replacements and keeps no room for new jobs, and a drained one gets empty",
    "outage": "a service within its quota keeps a ready replica, unless priorities that a user named demand otherwise",
    "rollout": "a rollout that has room ends",
    "cause": "a job within its quota is evicted only for a cause on the list, and each record names the true cause",
    "missing": "a service that lacks nodes stops no gang, and takes only pods that come back",
    "refused": "no pod is moved, or drained for a saving or for drift, whose queue refuses its replacement",
    "saving": "no node is consolidated at the cost of more work than its saving is known to be worth",
    "retire": "an expired or drifted node takes no new pods, keeps its jobs for its grace period, and then goes",
    "freeze": "no node is taken away while a budget's schedule forbids it",
    "forced": "a force-deleted pod's GPUs are held for its grace period",
    "roles": "no role of a DisaggregatedSet starts a replica while the other has none",
    "submit": "a RayJob's submitter finds room beside its cluster",
    PROMISE: "a job within its quota is never late, and no eviction is wrongful",
}
UNREST = "rest", "the cluster is still changing"
PART_SECONDS = 300.0
"""So long a gang may run in part: for a pod to terminate, the grace period, and victims to make room."""
MOST_EVICTIONS = 3
"""So often a pod's place in a gang may be given and taken again while nothing comes from outside."""


def violations(history: ev.History, waited: Counter | None = None) -> list[ev.Violation]:
    """Return the first violation of each invariant but the promise, in the order of time.

    Waiting time is added to `waited`.
    """
    reader, found = _Reader(Counter() if waited is None else waited), {}
    for (time, kind, _), run in groupby(history, key=_step_of):
        for invariant, text in reader.read(time, kind, [event for _, event in run]):
            found.setdefault(invariant, ev.Violation(invariant, time, text))
    return list(found.values())


def trespasses(event: ev.Event) -> Iterator[tuple[str, str]]:
    if isinstance(event, ev.Trespassed):
        yield "tenant", f"{event.pod} is placed in queue {event.queue}"


def _step_of(entry: tuple[float, ev.Event]) -> tuple[float, type, bool]:
    """Evictions that no job has asked for are a decision of their own, of which the next one of that moment knows."""
    time, event = entry
    return time, type(event), isinstance(event, ev.Evicted) and event.reason in UNASKED


class _Reader:
    def __init__(self, waited: Counter) -> None:
        self._books = Books()
        self._places = Places(self._books)
        self._waits, self._retries = Waits(self._books, waited), LastRetries(self._books)
        self._pauses = Pauses(self._books)
        self._turns = UserTurns(self._books)
        self._launches = Launches(self._books)
        self._maintenance = Maintenance(self._books)
        self._order = VictimOrder(self._books)
        self._removals, self._forced = Removals(self._books), ForcedDeletions(self._books)
        self._cards, self._partners = Cards(), Partners(self._books)
        self._acted_at = self._disturbed_at = 0.0
        self._in_part: dict[Gang, float] = {}
        self._awaits: dict[Gang, float] = {}
        self._returns = Counter[str]()

    def read(self, time: float, kind: type, events: list) -> Iterator[tuple[str, str]]:
        """Take in the events of one kind and moment: a gang is bound, or evicted, by several."""
        books = self._books
        yield from chain(self._waits.until(time), self._partners.faults(time))
        books.now = time
        # Only the time that a gang has really awaited victims is excused.
        self._in_part = {gang: max(since, min(time, self._awaits[gang])) for gang, since in self._in_part.items()}
        yield from chain(self._overdue(), self._removals.overdue())
        if kind is ev.Evicted:
            yield from Evictions(books, events, self._disturbed_at).faults()
            yield from unfair_reclaims(books, events)
            yield from self._places.evicting(events)
            yield from self._repeated(events)
            yield from self._order.evicting(events)
            self._disturbed_at = time
        yield from self._turns.see(events)
        yield from overlong_starts(books, [books.pods[one.pod] for one in events if kind is ev.Bound])
        for event in events:
            yield from chain(trespasses(event), self._cards.see(event))
            yield from node_fault_violations(books, event)
            yield from self._pauses.see(event)
            yield from self._places.see(event)
            yield from self._maintenance.see(event)
            yield from chain(self._removals.see(event), self._forced.see(event))
            yield from self._retries.see(event)
            yield from self._launches.see(event)
            for reader in (self._waits, self._order, self._partners):
                reader.see(event)
            books.add(event)
        if books.machines_left() + books.spare_machines() < 0:
            yield "limit", "the NodePool has more nodes than its limit"
        if kind is ev.Bound:
            bound = [books.pods[one.pod] for one in events]
            yield from bind_faults(books, bound)
            yield from (("reject", f"{one.made.pod} is bound to {one.node}") for one in bound if self._is_doomed(one))
            self._places.bound([one.gang for one in bound])
        elif kind is ev.Acted:
            self._acted(events)
        elif kind is ev.Stopped:
            yield from self._stopped(events[0])
        gangs = dict.fromkeys(one.gang for one in books.pods.values() if one.node)
        self._in_part = {gang: self._in_part.get(gang, time) for gang in gangs if gang.is_in_part}
        self._awaits = {gang: awaits_victims_until(books, gang) for gang in self._in_part}

    def _acted(self, events: list[ev.Acted]) -> None:
        self._disturbed_at = self._books.now
        if any(one.verb not in {ev.CLOSE, ev.OPEN} for one in events):
            self._acted_at = self._books.now
            self._returns.clear()

    def _stopped(self, end: ev.Stopped) -> Iterator[tuple[str, str]]:
        yield from idle_faults(self._books, end.reserved) if end.is_at_rest else [UNREST]
        yield from work_faults(end.work)

    def _is_doomed(self, pod: Member) -> bool:
        """Whether this scheduler has seen the node's device plugin fail the pod's workload again and again."""

        def counts(time: float, other: Member) -> bool:
            is_alike = (other.node, other.made.workload) == (pod.node, pod.made.workload)
            return is_alike and time > max(self._books.down_until, self._books.lost_at.get(pod.node, 0))

        return bool(pod.made.gpus) and not pod.devices and self._books.keeps_rejecting(counts, slack=-1)

    def _overdue(self) -> Iterator[tuple[str, str]]:
        books = self._books
        for gang, since in self._in_part.items():
            # A budget or its own back-off may forbid to evict the rest. Kueue has its own clock.
            braked = books.spared_until.get(gang.workload.workload, 0)
            is_spared = gang.may_stay_in_part
            start = max(since, gang.waits_until, books.down_until, braked)
            if not is_spared and books.now > max(start, self._launches.excuse_until(gang, start)) + PART_SECONDS:
                yield "part", f"{gang.name} has run in part since {since:g}s"

    def _repeated(self, evicted: list[ev.Evicted]) -> Iterator[tuple[str, str]]:
        pods = [self._books.pods[one.pod] for one in evicted]
        for name in dict.fromkeys(one.made.workload for one in pods if one.bound_at > self._acted_at):
            self._returns[name] += 1
            size = len({one.gang for one in self._books.pods.values() if one.made.workload == name})
            if self._returns[name] > MOST_EVICTIONS * size:
                yield "rest", f"{name} is started and evicted {self._returns[name]} times while nothing else happens"
