"""The binds that have failed in a way that may be the node's, by job: a gang, or else a pod of one name.

Failed nodes are tried last, so a job that fails on a node again has no other. If that has gone on for a minute, all its
failed nodes are closed to it for a while. It is then refused like any job, and may get a reservation or a new node.
The other pods of its controller only try these nodes last: the cause may be the one pod. For a new node, all of them
try the NodePools and instance types of these nodes last.

A failure counts while its pod waits, and for `REMEMBERED_SECONDS` after it. A restart keeps only each pod's last one,
which is in its BindRequest.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import chain, takewhile
from operator import attrgetter, itemgetter

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, grouped_by, remove_member
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bind_faults import BindFault
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.state.cluster_clock import ClockReader, ClusterClock
from dra_scheduling.state.node_sources import FIRST_PURCHASE_PAUSE, MOST_POOLS_IN_A_ROW, MachineSource, purchase_pause
from dra_scheduling.waits import WaitKind

REMEMBERED_SECONDS = 2_160.0
MOST_REMEMBERED = 64
"""Nodes for each pod."""
PATIENCE_SECONDS = 60.0
"""A shorter trouble closes no node."""
STRANDED_PATIENCE_SECONDS = 10.0
"""The same for a gang whose other members are bound. They are evicted as stale unless it finds room soon."""
SHORTEST_CLOSURE, LONGEST_CLOSURE = 30.0, WaitKind.FAILING_NODES.seconds
"""Nodes are closed for as long as the failures have lasted. That takes the place of the pod's back-off."""


class FailedBind(Value, frozen=True, kw_only=True):
    """The failures of one pod on one node, from the `first` to the `last`."""

    pod: ObjectKey
    uid: str
    job: str
    controller: str
    node: str
    fault: BindFault
    first: float
    last: float
    patience: float = PATIENCE_SECONDS
    decision: str = ""
    """Tells the last failure from another one, however often it is seen. Empty if it is seen only once."""
    gang_id: str = ""
    devices: tuple[DeviceID, ...] = ()
    """Those with binding conditions, if they have failed."""
    is_dry_run: bool = False
    source: MachineSource | None = None
    """None if the node is no NodePool's, or the pod's later Binding has cleared the source."""
    is_new: bool = False
    """Whether the node was launched for a pod that still waited."""
    is_over: bool = False
    """Whether the pod has been bound since."""
    is_gone: bool = False
    """Whether the node is gone. The next one of its name has a fresh start, but the job's pause remains."""
    closed_until: float = 0.0
    buys_from: float = 0.0
    changes_pool_from: float = 0.0
    """The pause ends so early for a NodePool in which nothing has failed."""

    @property
    def has_lasted(self) -> bool:
        """Whether it has come again after a while, which closes the job's failed nodes."""
        return self.first + self.patience <= self.last

    @property
    def given_up_from(self) -> float:
        """From when on its closed node is not worth keeping. A new one is not paid for through a long pause."""
        return min(self.buys_from, self.first + WaitKind.FAILING_MACHINE.seconds) if self.is_new else self.buys_from

    def is_repeated_by(self, later: FailedBind) -> bool:
        """Whether the same has failed again. A driver that attaches devices fails each once, to have it replaced."""
        return self.node == later.node and not self.is_gone and set(self.devices) <= set(later.devices)


class _Index[Place: Hashable]:
    """The failures by job or controller and by place, each list in the order of a `time`. Some have no place."""

    def __init__(self, place_of: Callable[[FailedBind], Place | None], time: str) -> None:
        self._place_of, self._order = place_of, attrgetter(time, "uid")
        self.by_name: dict[str, dict[Place, list[FailedBind]]] = {}

    def change(self, removed: Iterable[FailedBind], added: Iterable[FailedBind]) -> None:
        """Take some failures out, and others in."""
        for name, place, one in self._entries(removed):
            (some := self.by_name[name][place]).remove(one)
            if not some:
                remove_member(self.by_name, name, place)
        for name, place, one in self._entries(added):
            insort(self.by_name.setdefault(name, {}).setdefault(place, []), one, key=self._order)

    def latest(self, name: str, counts: Callable[[FailedBind], bool]) -> list[FailedBind]:
        """Return for each place the last failure that `counts`."""
        by_place = self.by_name.get(name, {}).values()
        return list(filter(None, (next(filter(counts, reversed(some)), None) for some in by_place)))

    def _entries(self, failures: Iterable[FailedBind]) -> Iterator[tuple[str, Place, FailedBind]]:
        for one in failures:
            if (place := self._place_of(one)) is not None:
                yield from ((name, place, one) for name in (one.job, one.controller) if name)


class FailedBinds(ClockReader):
    """The failed binds. `is_waiting` says whether the pod of a name and UID still waits for a node.

    A webhook that is down fails the binds of all pods, so a change costs only as much as its job has failures.
    """

    def __init__(self, clock: ClusterClock, is_waiting: Callable[[ObjectKey, str], bool]) -> None:
        super().__init__(clock)
        self._is_waiting = is_waiting
        self._by_job: dict[str, list[FailedBind]] = {}
        self._on_nodes = _Index(_present_node, "last")
        self._of_sources = _Index(_doubted_source, "first")
        self._ends: list[tuple[float, str]] = []
        """When a closure or a pause ends, with its job; in order."""

    def __bool__(self) -> bool:
        return bool(self._by_job)

    def __iter__(self) -> Iterator[FailedBind]:
        return filter(self._counts, chain.from_iterable(self._by_job.values()))

    def add(self, failed: FailedBind) -> None:
        """Take note of one failure."""
        known = self.of_job(failed.job)
        own = [one for one in known if one.uid == failed.uid]
        if failed.decision and any(one.decision == failed.decision for one in own):
            return
        since = min((one.first for one in known if one.is_repeated_by(failed)), default=failed.first)
        replaced = [one for one in own if one.node == failed.node and not one.is_gone] or own[: 1 - MOST_REMEMBERED]
        failed = replace(failed, first=since)
        kept = [*(one for one in known if one not in replaced), failed]
        # A search for victims does not try failed nodes last. It would return to the others as soon as they open.
        if failed.has_lasted or (failed.is_dry_run and any(one.closed_until for one in known)):
            lasted = failed.last - min(one.first for one in kept)
            until = failed.last + min(max(lasted, SHORTEST_CLOSURE), LONGEST_CLOSURE)
            buys_from = _end_of_pause(kept)
            changes_from = min(buys_from, _end_of_short_pause(kept))
            kept = [
                replace(one, closed_until=until, buys_from=buys_from, changes_pool_from=changes_from) for one in kept
            ]
        self._set(failed.job, kept)

    def succeeded(self, job: str, uid: str, node: str, source: MachineSource | None = None) -> list[FailedBind]:
        """Forget the pod's failures on the node to which it is bound after all; return those that were their node's.

        These have closed their node, and the pod is bound where its job has never failed. If it has failed there too,
        something has been mended, such as a webhook that failed all binds. Its failures then say nothing of their
        NodePools, nor do they of the `source` of its node.
        """
        known = self._by_job.get(job, ())
        own = [failed for failed in known if failed.uid == uid and not failed.is_over]
        if not own:
            return []
        is_mended = any(failed.node == node and not failed.is_gone for failed in known)

        def over(failed: FailedBind) -> FailedBind:
            return replace(failed, is_over=True, source=None if is_mended or failed.source == source else failed.source)

        kept = (failed for failed in known if (failed.uid, failed.node) != (uid, node))
        self._set(job, [over(failed) if failed.uid == uid else failed for failed in kept])
        return [] if is_mended else [failed for failed in own if failed.closed_until and not failed.is_gone]

    def forget_node(self, name: str) -> None:
        """Give the next node of that name a fresh start."""
        for job in {one.job for one in self if one.node == name}:
            self._set(job, [replace(one, is_gone=True) if one.node == name else one for one in self._by_job[job]])

    def keep_closed(self, job: str, until: float) -> None:
        """Let the nodes that are closed to the job stay so."""
        known = self._by_job[job]
        self._set(job, [replace(one, closed_until=until) if self.is_closed(one) else one for one in known])

    def keep_only(self, failures: Iterable[FailedBind]) -> None:
        """Know these failures and no others."""
        kept = grouped_by(failures, attrgetter("job"))
        self._by_job, self._on_nodes.by_name, self._of_sources.by_name, self._ends = {}, {}, {}, []
        for job, some in kept.items():
            self._set(job, some)

    def of_job(self, job: str) -> list[FailedBind]:
        """Return the job's failures, oldest first."""
        return list(filter(self._counts, self._by_job.get(job, ())))

    def latest(self, job_or_controller: str) -> list[FailedBind]:
        """Return its last failure on each node that still exists."""
        return self._on_nodes.latest(job_or_controller, self._counts)

    def sources(self, job_or_controller: str) -> list[tuple[float, MachineSource]]:
        """Return where its failed nodes came from, each with the time at which the last of these began to fail."""
        latest = self._of_sources.latest(job_or_controller, self._counts)
        return [(one.first, one.source) for one in latest if one.source]

    def is_closed(self, failed: FailedBind) -> bool:
        """Whether its node is closed to its job."""
        return failed.closed_until > self.now and not failed.is_gone

    def gets_no_node(self, job: str) -> bool:
        """Whether the job pauses before the next new node. If its failed nodes are open, they are only full."""
        paused = (one for one in self._by_job.get(job, ()) if one.buys_from > self.now and self._counts(one))
        return any(one.is_gone or self.is_closed(one) for one in paused)

    def may_change_pool(self, job: str) -> bool:
        """Whether the job's pause is over for the NodePools in which nothing has failed."""
        return all(one.changes_pool_from <= self.now for one in self.of_job(job))

    def next_end(self) -> float | None:
        """Return when the next node opens, or the next pause ends."""
        return next((end for end, job in self._later_ends() if end in _ends_of(self.of_job(job))), None)

    def opening_by(self, time: float) -> Iterator[FailedBind]:
        """Yield the failures whose node is closed now, and would be open at that time."""
        jobs = dict.fromkeys(job for _, job in takewhile(lambda one: one[0] <= time, self._later_ends()))
        return (one for job in jobs for one in self.of_job(job) if self.is_closed(one) and one.closed_until <= time)

    def _later_ends(self) -> list[tuple[float, str]]:
        return self._ends[bisect_right(self._ends, self.now, key=itemgetter(0)) :]

    def _counts(self, failed: FailedBind) -> bool:
        return failed.last + REMEMBERED_SECONDS > self.now or self._is_waiting(failed.pod, failed.uid)

    def _set(self, job: str, failures: list[FailedBind]) -> None:
        before = exchange(self._by_job, job, failures or None) or []
        old, new = set(before), set(failures)
        removed, added = old - new, [one for one in failures if one not in old]
        self._on_nodes.change(removed, added)
        self._of_sources.change(removed, added)
        for end in _ends_of(before):
            del self._ends[bisect_left(self._ends, (end, job))]
        for end in _ends_of(failures):
            insort(self._ends, (end, job))


def _present_node(failed: FailedBind) -> str | None:
    return None if failed.is_gone else failed.node


def _doubted_source(failed: FailedBind) -> MachineSource | None:
    """A short trouble on an old node is no reason to pass over a NodePool's weight."""
    return failed.source if failed.is_new or failed.closed_until else None


def _ends_of(failures: Iterable[FailedBind]) -> set[float]:
    return {end for one in failures for end in (one.closed_until, one.buys_from, one.changes_pool_from) if end}


def _end_of_pause(failures: list[FailedBind]) -> float:
    """Return from when on a job with these failures may get a new node. It may be the cause itself."""
    # Nodes that are gone may have had one name.
    nodes = {(one.node, one.first if one.is_gone else None): one for one in reversed(failures)}.values()
    if len(nodes) == 1:
        return 0.0
    of_pools = [one.first for one in nodes if one.source]
    start = max(of_pools, default=min(one.first for one in nodes))
    return start + purchase_pause(len(of_pools))


def _end_of_short_pause(failures: list[FailedBind]) -> float:
    """Return from when on a job with these failures may get a node of a NodePool that is not among them.

    Only a job whose new machine has failed goes on at once. Otherwise a webhook that is down for two minutes would buy
    a node for every pod that has room.
    """
    by_age = sorted(failures, key=attrgetter("first"))
    began = {one.source.pool: one.first for one in reversed(by_age) if one.source}
    if len(began) < MOST_POOLS_IN_A_ROW and any(one.is_new for one in failures):
        return 0.0
    return max(began.values(), default=by_age[0].first) + FIRST_PURCHASE_PAUSE
