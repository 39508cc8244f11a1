"""The index of blocked pods: those that no free room would let start.

A question about one pod is answered from the objects, so it is right in a trial too. Only shares need a verdict on
every pending pod, and a clock. So the index follows pods once a cluster has Queues, and a trial changes no verdict.

The minute of a passing reason begins when a pod that was ready is blocked. For a pod that was blocked at first sight it
begins with the pod's creation, so a restart or a dump gives it no further minute.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from heapq import heappop, heappush
from math import inf

from msgspec import Struct

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count, move_member
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.blocked.absences import Absences, Surroundings
from dra_scheduling.blocked.checks import BlockChecks, BlockSources
from dra_scheduling.blocked.gang_shapes import short_leaves
from dra_scheduling.blocked.reasons import (
    ABSENCES,
    PASSING_SECONDS,
    BlockedNodes,
    BlockedShare,
    Consequences,
    Stale,
    consequences_of,
)
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod

Column = Callable[[Consequences], bool]


@dataclass(slots=True, eq=False)
class _Gang:
    """The unbound members of a gang. `job` is as they see it, and `terms` is what else their checks have read."""

    job: Job
    terms: object
    members: set[ObjectKey] = field(default_factory=set)
    ready: dict[str, int] = field(default_factory=dict)
    """By leaf, the pending members that nothing else blocks."""
    short: Mapping[str, Refusal] = field(default_factory=dict)


class _Entry(Struct):
    """An unbound pod. One that `is_committed` has no `refusals`, but may wait again."""

    pod: Pod
    is_committed: bool
    claims: Collection[ObjectKey] = ()
    refusals: Collection[Refusal] = ()
    gang: _Gang | None = None
    leaf: str = ""


class BlockedPods:
    """Why pods are blocked, and what they keep meanwhile by the table of `REASONS`."""

    def __init__(self, sources: BlockSources, around: Surroundings, journal: Journal) -> None:
        self.checks, self._sources, self._journal = BlockChecks(sources), sources, journal
        self._jobs, self._placements = sources.jobs, sources.placements
        self._around, self._absences = around, Absences(sources, around)
        self.now = -inf
        """The time of the verdicts. Unlike the cluster's clock it never goes back."""
        self.reasons: dict[ObjectKey, tuple[str, ...]] = {}
        """Of each blocked pod, at the last `settle`. Pods that another system admits ask no queue, and are left out."""
        self.without_share, self.without_request = set[ObjectKey](), set[ObjectKey]()
        self.watchers: list[Callable[[set[ObjectKey]], object]] = []
        """Each is called with the pods that have entered or left one of these two sets."""
        self.touched, self.touched_gangs, self.touched_nodes = set[ObjectKey](), set[JobKey](), set[str]()
        """`settle` has nothing to do while these are empty."""
        self._outdated: set[ObjectKey] = set()
        """Those of the `touched` pods that are to be checked again even if they are the same."""
        self._entries: dict[ObjectKey, _Entry] = {}
        self._gangs: dict[JobKey, _Gang] = {}
        self._uncounted: set[_Gang] = set()
        self._by_claim = defaultdict[ObjectKey, set[ObjectKey]](set)
        self._since: dict[ObjectKey, float] = {}
        self._minutes: list[tuple[float, ObjectKey]] = []
        """A heap of when passing reasons cost the share. It may have pods that are ready by now."""
        self._is_following = False

    def refusals(self, pod: Pod) -> list[Refusal]:
        """Return all that blocks a pending pod. This may read the other members of its gang, and all nodes."""
        job, absences = self._jobs.group_of(pod), Absences(self._sources, self._around)

        def own(one: Pod, of: Job | None) -> list[Refusal]:
            return self.checks.of_pod(one, of) or [*filter(None, [absences.refusal(one, of)])]

        found = own(pod, job)
        lack = self.checks.of_gang(pod, job, own) if not found and job is not None and job.is_gang else None
        return found if lack is None else [lack]

    def reason(self, pod: Pod) -> Refusal | None:
        """Return the first refusal of a pending pod that no free room would end."""
        return next(iter(self.refusals(pod)), None)

    def keeps_promise(self, pod: Pod) -> bool:
        """Whether room may stay promised to a pending pod, or be reserved for it."""
        return not self._has(pod, lambda row: not row.keeps_promise)

    def asks_for_nodes(self, pod: Pod) -> bool:
        """Whether the nodes that are on their way for a pending pod stay its own."""
        return not self._has(pod, lambda row: row.nodes is not BlockedNodes.KEPT)

    def delays_staleness(self, pod: Pod) -> bool:
        """Whether a gang that needs this pending pod goes stale later than others."""
        return self._has(pod, lambda row: row.stale is Stale.LATER)

    def prevents_staleness(self, pod: Pod) -> bool:
        """Whether a gang is not evicted for the lack of this pending pod."""
        return self._has(pod, lambda row: row.stale is Stale.NEVER)

    def lacks_share(self, pod: Pod) -> bool:
        """Whether the pod claimed no share at the last `settle`."""
        return pod.key in self.without_share if self.without_share else False

    def absence(self, pod: Pod) -> Refusal | None:
        """Return what the pod needed and no node or other pod had, at the last `settle`."""
        # Verdicts outlast the last Queue. A new process would have none, and must give the same message.
        entry = self._entries.get(pod.key) if pod.key in self.reasons and self._sources.tree else None
        return next((one for one in entry.refusals if one.reason in ABSENCES), None) if entry else None

    def follow(self) -> None:
        """Begin to keep a verdict on every pending pod."""
        if not self._is_following:
            self._is_following = True
            self._placements.pod_watchers.append(self.touched.add)
            self._sources.claims.watchers.append(self._touch_claim)
            self._sources.claims.special_watchers.append(self._touch_owner)
            self._jobs.group_watchers.append(self.touched_gangs.add)
            self._jobs.watchers.append(self._outdate_pods)
            self._jobs.time_watchers.append(self._outdate_pods)
            self.touched.update(self._placements.unbound)

    def outdate(self, keys: Collection[ObjectKey]) -> None:
        """Note that something has changed that the checks of these pods read."""
        if self._is_following:
            self.touched.update(keys)
            self._outdated.update(keys)

    def touch_gang(self, key: JobKey) -> None:
        """Note that a gang needs another minimum of its pending pods, although its job is the same."""
        if key in self._gangs:
            self.touched_gangs.add(key)

    def touch_volumes(self, claim: ObjectKey | None) -> None:
        """Note that a PersistentVolumeClaim or PersistentVolume has changed, or with None a StorageClass."""
        if claim is None:
            self.outdate([key for key, entry in self._entries.items() if entry.pod.spec.volumes and entry.claims])
        elif claim in self._by_claim:
            self.outdate(self._by_claim[claim])

    def touch_node(self, name: str) -> None:
        """Note that a node comes, changes or goes."""
        if self._absences.nodes.known:
            self.touched_nodes.add(name)

    def touch_devices(self, reach: Reach) -> None:
        """Note that the devices of these nodes have changed."""
        if self._absences.nodes.known:
            self.touched_nodes.update(self._around.nodes if reach.is_everywhere else reach.nodes)

    def touch_new_nodes(self) -> None:
        """Note that a NodePool or InstanceType has changed."""
        self.outdate(self._absences.nodes.askers_of_unmet())

    def touch_namespaces(self) -> None:
        """Note that the labels of a namespace have changed."""
        if self._absences.peers.known:
            self.outdate(self._absences.follow(set(), self.touched) | self._absences.follow_namespaces())

    def advance(self, now: float) -> None:
        """Let time pass. What has changed until now has done so at the earlier time."""
        if now <= self.now:
            return
        if self.touched or self.touched_gangs or self.touched_nodes:
            self.settle()
        self.now = now
        while self._minutes and self._minutes[0][0] <= now:
            self.outdate((heappop(self._minutes)[1],))

    def next_time(self) -> float | None:
        """Return when a pod loses its share if nothing changes."""
        minutes = self._minutes
        while minutes and self._since.get(minutes[0][1], inf) + PASSING_SECONDS != minutes[0][0]:
            heappop(minutes)
        return minutes[0][0] if minutes else None

    @property
    def state(self) -> tuple[tuple[ObjectKey, float], ...]:
        """Since when each pod is blocked, which no object shows."""
        self.settle()
        return tuple(sorted(self._since.items()))

    def restore(self, state: Iterable[tuple[ObjectKey, float]]) -> None:
        """Take over the `state` of an earlier index of the same objects."""
        self.settle()
        known = {key: since for key, since in state if key in self._since}
        for key, since in known.items():
            self._start_minute(key, since)
        self.outdate(known)

    def settle(self) -> None:
        """Judge the pods again that something has touched, unless a statement is open."""
        if self._journal.is_open:
            return
        if self.touched_gangs:
            self._follow_gangs()
        absences = self._absences
        if absences.was_asked:
            self.outdate(absences.follow(self.touched_nodes, self.touched))
        self.touched_nodes.clear()
        read = self._read_touched()
        if absences.was_asked:
            absences.sweep()
        while self._uncounted:
            for key in self._recount(self._uncounted.pop()):
                read.setdefault(key, self._entries[key])
        if read:
            self._judge(read)

    def _has(self, pod: Pod, column: Column) -> bool:
        """Whether a reason of the pod itself has such a row.

        Those who ask count its gang anyway, and only once. `ABSENCES` cost nothing but the share.
        """
        # A promise has the pod as it was then.
        known = self._placements.unbound.get(pod.key)
        pod = known if known is not None and known.metadata.uid == pod.metadata.uid else pod
        found = self.checks.of_pod(pod, self._jobs.group_of(pod))
        return any(map(column, map(consequences_of, found))) if found else False

    def _outdate_pods(self, pods: Iterable[Pod]) -> None:
        self.outdate([pod.key for pod in pods if not pod.spec.node_name])

    def _touch_claim(self, key: ObjectKey) -> None:
        if key in self._by_claim:
            self.outdate(self._by_claim[key])

    def _touch_owner(self, special: ResourceClaim) -> None:
        # A pod does not name its special claim.
        if (owner := special.metadata.controller) is not None:
            self.outdate((ObjectKey(special.metadata.namespace, owner.name),))

    def _follow_gangs(self) -> None:
        """Have the touched gangs counted again, and their members checked if they have other terms."""
        unbound = self._placements.unbound
        for gang in [self._gangs[key] for key in self.touched_gangs if key in self._gangs]:
            self._uncounted.add(gang)
            jobs = (self._jobs.group_of(unbound[key]) for key in gang.members if key in unbound)
            job = next((one for one in jobs if one is not None and one.key == gang.job.key), None)
            if job is not None and (job, terms := self._terms_of(job)) != (gang.job, gang.terms):
                gang.job, gang.terms = job, terms
                self.outdate(gang.members)
        self.touched_gangs.clear()

    def _terms_of(self, job: Job) -> object:
        has_begun = self._jobs.tally(job).has_begun if self._sources.tree.run_times else None
        return self._sources.failed_starts.refusal(job), has_begun

    def _read_touched(self) -> dict[ObjectKey, _Entry | None]:
        """Check the pods again that have changed; return them with their earlier entries."""
        # A check may settle the pauses, which touches further pods.
        unbound, entries, keys, outdated = self._placements.unbound, self._entries, {*self.touched}, self._outdated
        self.touched -= keys
        self._outdated = set()
        read: dict[ObjectKey, _Entry | None] = {}
        for key in keys:
            if key not in entries:
                if key in unbound:
                    self._read(key, None)
                if key in entries and (entries[key].refusals or entries[key].gang):
                    read[key] = None
                continue
            entry = entries[key]
            is_same = key in unbound and key not in outdated and entry.pod is unbound[key]
            # A ready pod without a gang is just as ready with a place.
            if is_same and (entry.refusals or entry.gang or entry.is_committed):
                is_same = entry.is_committed == self._placements.is_committed(key)
            if not is_same:
                read[key] = self._read(key, entry)
        return read

    def _read(self, key: ObjectKey, before: _Entry | None) -> _Entry | None:
        """Check a pod again. Return its earlier entry, None if this is the first sight of the pod."""
        if before is not None:
            self._remove(key, before)
        unbound = self._placements.unbound
        if key not in unbound or not self.checks.waits(pod := unbound[key]):
            return before
        if self._placements.is_committed(key):
            self._entries[key] = _Entry(pod, is_committed=True)
        elif (job := self._jobs.group_of(pod)) is None or not job.admitted_by:
            self._add(key, pod, job)
        return before if before is not None and before.pod.metadata.uid == pod.metadata.uid else None

    def _add(self, key: ObjectKey, pod: Pod, job: Job | None) -> None:
        entry = self._entries[key] = _Entry(pod, is_committed=False)
        entry.claims = claims = set[ObjectKey]()
        entry.refusals = self.checks.of_pod(pod, job, claims)
        if not entry.refusals and (absent := self._absences.refusal(pod, job, claims)):
            entry.refusals = (absent,)
        if pod.spec.volumes:
            claims.update(one.key for one in volume_claims(pod))
        if entry.refusals:
            claims.update(one.key for one in self._sources.claims.special_claims_of(pod))
        for claim in claims:
            self._by_claim[claim].add(key)
        if job is not None and job.is_gang:
            entry.gang, entry.leaf = self._gang_of(job), self._jobs.leaf_of(job, pod)
            entry.gang.members.add(key)
            add_count(entry.gang.ready, entry.leaf, not entry.refusals)
            self._uncounted.add(entry.gang)

    def _gang_of(self, job: Job) -> _Gang:
        gang = self._gangs.get(job.key)
        if gang is None:
            gang = self._gangs[job.key] = _Gang(job, self._terms_of(job))
        elif not gang.members:
            gang.job, gang.terms = job, self._terms_of(job)
        return gang

    def _remove(self, key: ObjectKey, entry: _Entry) -> None:
        del self._entries[key]
        self._absences.release(key)
        for claim in entry.claims:
            move_member(self._by_claim, key, claim, None)
        if (gang := entry.gang) is not None:
            gang.members.remove(key)
            add_count(gang.ready, entry.leaf, -(not entry.refusals))
            self._uncounted.add(gang)

    def _recount(self, gang: _Gang) -> Collection[ObjectKey]:
        """Find the leaves that lack pods; return the members whose verdict that may change."""
        job, before = gang.job, gang.short
        if not gang.members:
            del self._gangs[job.key]
        if not gang.members or (not (before or job.root.children) and job.root.is_satisfied(gang.ready)):
            return ()
        gang.short = short_leaves(job, self._jobs.tally(job).counts + Counter(gang.ready))
        return () if gang.short.keys() == before.keys() else gang.members

    def _judge(self, read: Mapping[ObjectKey, _Entry | None]) -> None:
        """Give these pods their verdicts. Each comes with its earlier entry."""
        changed: set[ObjectKey] = set()
        for key, before in read.items():
            entry = self._entries.get(key)
            found = entry.refusals if entry else ()
            if entry and entry.gang and not found and entry.leaf in entry.gang.short:
                found = (entry.gang.short[entry.leaf],)
            if not found and key not in self.reasons:
                continue
            if entry and found:
                self.reasons[key] = tuple([one.reason for one in found])
                share = self._share_of(key, entry.pod, found, is_new=before is None)
            else:
                del self.reasons[key], self._since[key]
                share = BlockedShare.FOR_A_MINUTE
            for keys, least in (
                (self.without_share, BlockedShare.NONE),
                (self.without_request, BlockedShare.NO_REQUEST),
            ):
                if (share >= least) != (key in keys):
                    keys.symmetric_difference_update((key,))
                    changed.add(key)
        for watcher in self.watchers if changed else ():
            watcher(changed)

    def _share_of(self, key: ObjectKey, pod: Pod, found: Iterable[Refusal], *, is_new: bool) -> BlockedShare:
        """Return what a blocked pod asks of its queue by now, and start its minute."""
        if is_new or key not in self._since:
            created = seconds_of(pod.metadata.creation_timestamp)
            self._start_minute(key, created if self.now == -inf else min(created, self.now) if is_new else self.now)
        share = max(consequences_of(one).share for one in found)
        return share if self.now < self._since[key] + PASSING_SECONDS else max(share, BlockedShare.NONE)

    def _start_minute(self, key: ObjectKey, since: float) -> None:
        self._since[key] = since
        if self.now < since + PASSING_SECONDS:
            heappush(self._minutes, (since + PASSING_SECONDS, key))
