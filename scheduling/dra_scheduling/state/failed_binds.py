"""The binds that have failed in a way that may be the node's, by job: a gang, or else a pod of one name.

Failed nodes are tried last, so a job that fails on a node again has no other. If that has gone on for a minute, all its
failed nodes are closed to it for a while. It is then refused like any job, and may get a reservation or a new node.
The other pods of its controller only try these nodes last: the cause may be the one pod.

A failure counts while its pod waits, and for `REMEMBERED_SECONDS` after it. A restart keeps only each pod's last one,
which is in its BindRequest.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, takewhile
from operator import attrgetter, itemgetter

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, grouped_by, remove_member
from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bind_faults import BindFault
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.state.cluster_clock import ClockReader, ClusterClock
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
FIRST_PURCHASE_PAUSE, LONGEST_PURCHASE_PAUSE = 600.0, 3_600.0
"""A job that fails on several nodes may be the cause itself. The pause doubles with each NodePool's node among them."""
_AGE = attrgetter("last", "uid")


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
    is_of_pool: bool = False
    """Whether the node is a NodePool's."""
    is_new: bool = False
    """Whether the node was launched for a pod that still waited."""
    is_over: bool = False
    """Whether the pod has been bound since."""
    is_gone: bool = False
    """Whether the node is gone. The next one of its name has a fresh start, but the job's pause remains."""
    closed_until: float = 0.0
    buys_from: float = 0.0

    @property
    def has_lasted(self) -> bool:
        """Whether it has come again after a while, which closes the job's failed nodes."""
        return self.first + self.patience <= self.last

    def is_repeated_by(self, later: FailedBind) -> bool:
        """Whether the same has failed again. A driver that attaches devices fails each once, to have it replaced."""
        return self.node == later.node and not self.is_gone and set(self.devices) <= set(later.devices)


class FailedBinds(ClockReader):
    """The failed binds. `is_waiting` says whether the pod of a name and UID still waits for a node.

    A webhook that is down fails the binds of all pods, so a change costs only as much as its job has failures.
    """

    def __init__(self, clock: ClusterClock, is_waiting: Callable[[ObjectKey, str], bool]) -> None:
        super().__init__(clock)
        self._is_waiting = is_waiting
        self._by_job: dict[str, list[FailedBind]] = {}
        self._on_nodes: dict[str, dict[str, list[FailedBind]]] = {}
        """By job or controller and by node, oldest first."""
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
            kept = [replace(one, closed_until=until, buys_from=buys_from) for one in kept]
        self._set(failed.job, kept)

    def succeeded(self, job: str, uid: str, node: str) -> list[FailedBind]:
        """Forget the pod's failures on the node to which it is bound after all; return those that were their node's.

        These have closed their node, and the pod is bound where its job has never failed. If it has failed there too,
        something has been mended, such as a webhook that failed all binds.
        """
        known = self._by_job.get(job, ())
        own = [failed for failed in known if failed.uid == uid and not failed.is_over]
        if not own:
            return []
        kept = (failed for failed in known if (failed.uid, failed.node) != (uid, node))
        self._set(job, [replace(failed, is_over=True) if failed.uid == uid else failed for failed in kept])
        if any(failed.node == node and not failed.is_gone for failed in known):
            return []
        return [failed for failed in own if failed.closed_until and not failed.is_gone]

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
        self._by_job, self._on_nodes, self._ends = {}, {}, []
        for job, some in kept.items():
            self._set(job, some)

    def of_job(self, job: str) -> list[FailedBind]:
        """Return the job's failures, oldest first."""
        return list(filter(self._counts, self._by_job.get(job, ())))

    def latest(self, job_or_controller: str) -> list[FailedBind]:
        """Return its last failure on each node that still exists."""
        by_node = self._on_nodes.get(job_or_controller, {}).values()
        return list(filter(None, (next(filter(self._counts, reversed(some)), None) for some in by_node)))

    def is_closed(self, failed: FailedBind) -> bool:
        """Whether its node is closed to its job."""
        return failed.closed_until > self.now and not failed.is_gone

    def gets_no_node(self, job: str) -> bool:
        """Whether the job pauses before the next new node. If its failed nodes are open, they are only full."""
        paused = (one for one in self._by_job.get(job, ()) if one.buys_from > self.now and self._counts(one))
        return any(one.is_gone or self.is_closed(one) for one in paused)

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
        for name, one in _by_names(old - new):
            (some := self._on_nodes[name][one.node]).remove(one)
            if not some:
                remove_member(self._on_nodes, name, one.node)
        for name, one in _by_names(one for one in failures if one not in old):
            insort(self._on_nodes.setdefault(name, {}).setdefault(one.node, []), one, key=_AGE)
        for end in _ends_of(before):
            del self._ends[bisect_left(self._ends, (end, job))]
        for end in _ends_of(failures):
            insort(self._ends, (end, job))


def _by_names(failures: Iterable[FailedBind]) -> Iterator[tuple[str, FailedBind]]:
    """Yield those whose node still exists, with their job and again with their controller."""
    return ((name, one) for one in failures if not one.is_gone for name in (one.job, one.controller) if name)


def _ends_of(failures: Iterable[FailedBind]) -> set[float]:
    return {end for one in failures for end in (one.closed_until, one.buys_from) if end}


def _end_of_pause(failures: list[FailedBind]) -> float:
    """Return from when on a job with these failures may get a new node."""
    # Nodes that are gone may have had one name.
    nodes = {(one.node, one.first if one.is_gone else None): one for one in reversed(failures)}.values()
    if len(nodes) == 1:
        return 0.0
    of_pools = [one.first for one in nodes if one.is_of_pool]
    start = max(of_pools, default=min(one.first for one in nodes))
    return start + doubling_pause(max(len(of_pools), 1), FIRST_PURCHASE_PAUSE, LONGEST_PURCHASE_PAUSE)
