"""How much of the cluster each user of a queue has and lately had. This orders jobs, and gives no right to evict."""

from collections.abc import Container, Mapping, Sequence

from dra_scheduling.basics.mappings import grouped, plus
from dra_scheduling.basics.resources import CPU
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, NO_AMOUNTS, Amounts
from dra_scheduling.queues.users import NO_USER, User, UserSums, dominant_use, user_in
from kube_cel.quantity import NANO_PER_UNIT


class UserShares:
    """The shares of users. They follow an open statement, as of the last `refresh`."""

    def __init__(self, charges: ClusterCharges) -> None:
        self._charges, self._tree = charges, charges.sources.tree
        self._sums, self._total, self._past_revision = UserSums({}), NO_AMOUNTS, 0

    def user_of(self, pod: Pod) -> User | None:
        """Return the pod's user, None in a queue without `fairSharing`."""
        sharing = self._tree.sharing
        return user_in(sharing, self._charges.sources.jobs.job_of(pod).queue, pod) if sharing else None

    def refresh(self) -> Sequence[User]:
        """Follow the cluster, and return the `changes` of `UserSums`."""
        book, tree = self._charges.book(), self._tree
        self._sums = book.by_user if book else UserSums({})
        # Users also take turns at the first nodes of an empty cluster.
        whole = {**dict.fromkeys((GPU, CPU, *tree.device_resources), NANO_PER_UNIT), **self._charges.total()}
        # One GPU of a rare model must not outweigh many of another.
        total = {name: one for name, one in whole.items() if name not in tree.models.by_name}
        if (total, tree.past_revision) != (self._total, self._past_revision):
            self._total, self._past_revision, self._sums.changes = total, tree.past_revision, []
        return self._sums.changes

    def held(self, user: User) -> Amounts:
        """Return what the user's placed and promised pods are charged."""
        return self._sums.held.get(user, NO_AMOUNTS)

    def average(self, user: User) -> Mapping[str, float]:
        """Return what the user lately held, in cores, bytes and devices."""
        queue = self._tree.objects.get(user[0])
        return queue.status.users.average.get(user[1], {}) if queue and queue.status.users else {}

    def dominant(self, user: User, more: Amounts = NO_AMOUNTS) -> tuple[float, str]:
        """Return the user's share if it held so much `more`, and the resource that decides it."""
        return dominant_use(plus(self.held(user), more), self.average(user), self._total)

    def has_more(self, pod: Pod, other: Pod) -> bool:
        """Whether both pods have a user, and that of the first has the larger share."""
        if not ((own := self.user_of(pod)) and (rival := self.user_of(other))):
            return False
        self.refresh()
        return self.dominant(own)[0] > self.dominant(rival)[0]

    def in_turns(self, pods: Sequence[Pod], first: Container[JobKey] = ()) -> Sequence[Pod]:
        """Return sorted pending pods as their users would take turns if each started, behind the jobs that are `first`.

        Only pods of one queue and priority change places, and the members of a gang have one turn.
        """
        if not self._tree.sharing:
            return pods
        self.refresh()
        jobs = {at: self._charges.sources.jobs.job_of(pod) for at, pod in enumerate(pods) if self.user_of(pod)}
        given, shares, started = dict[User, Amounts](), dict[int, float](), set[JobKey]()
        turns = grouped((job.key if job.is_gang else at, at) for at, job in jobs.items())
        for places in sorted(turns.values(), key=lambda one: jobs[one[0]].key not in first):
            user, key = self.user_of(pods[places[0]]) or NO_USER, jobs[places[0]].key
            more = given.get(user, NO_AMOUNTS)
            shares |= dict.fromkeys(
                places, -1.0 if key in first and key not in started else self.dominant(user, more)[0]
            )
            given[user] = plus(more, self._charges.demand(pods[at] for at in places))
            started.add(key)
        found = list(pods)
        for places in grouped(((job.queue, job.priority), at) for at, job in jobs.items()).values():
            for new, old in zip(places, sorted(places, key=shares.__getitem__), strict=True):
                found[new] = pods[old]
        return found

    def sample(self) -> dict[str, dict[str, Amounts]]:
        """Return what each user holds now, for every queue with `fairSharing`."""
        found: dict[str, dict[str, Amounts]] = {queue: {} for queue in self._tree.sharing}
        if found:
            self.refresh()
            for (queue, name), held in self._sums.held.items():
                found[queue][name] = {one: amount for one, amount in held.items() if one in self._total}
        return found
