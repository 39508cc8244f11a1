"""Fair shares in GPUs: each queue gets its quota as far as it asks for it, and its weighted part of the rest."""

from collections import Counter
from collections.abc import Collection, Container, Iterator
from math import floor, inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, is_new_replica
from dra_histories.checker.books import Books, Gang, Member, gpus, loads
from dra_histories.checker.packing import model_room
from dra_histories.checker.room import serves
from dra_histories.checker.services import may_be_safe


class Parts(NamedTuple):
    """Each queue's fair part of some nodes, at least and at most. Pods that could go elsewhere leave it open."""

    nodes: frozenset[str]
    least: dict[str, float]
    most: dict[str, float]
    matched: list[Member]
    """Pods of the job's queue on other nodes that do not count against it, since its rivals have as much there."""


def fair_parts(books: Books, ask: Ask, pods: Collection[Member]) -> Parts:
    """Return how the GPUs that the job could use are to be divided, if these pods run or wait."""
    account = ask.account or ""
    bound = [one for one in pods if one.node]
    usable = _usable(books, ask.gang, max(ask.sizes), bound)
    nodes = frozenset(one for one in usable if books.account_of(books.nodes[one].model) == account)
    there = [one for one in pods if one.node in nodes]
    # What its own queue holds elsewhere counts against it.
    own = [one for one in pods if one.node and one.node not in nodes and one.gang.workload.queue == ask.job.queue]
    reach = {one: _usable(books, one.gang, one.made.gpus) for one in pods if not one.node}
    # A share is one figure. If a third queue waits for those other GPUs, they count whatever the rivals hold.
    rivals = {ask.job.queue, *(one.gang.workload.queue for one in there)}
    wanted = {node for one, its in reach.items() if one.gang.workload.queue not in rivals for node in its}
    matched = _matched(books, [one for one in own if one.node not in wanted], bound, nodes, account)
    own = [one for one in own if one not in matched]
    possible = [one for one, its in reach.items() if its & nodes]
    certain = [
        one for one in possible if one.gang is ask.gang or _usable(books, one.gang, one.made.gpus, bound) == nodes
    ]
    least, most = (fair_shares(books, [*there, *more], nodes, account) for more in ([*own, *possible], certain))
    return Parts(nodes, least, {name: max(share, least[name]) for name, share in most.items()}, matched)


def _matched(books: Books, own: list[Member], bound: list[Member], nodes: Container[str], account: str) -> list[Member]:
    """Return as many of a top queue's `own` pods as each queue on the nodes has elsewhere, by their weights."""
    queue = books.queues.get(own[0].gang.workload.queue) if own else None
    if queue is None or queue.parent or books.quota(queue, account):
        return []
    there, elsewhere = ([one for one in bound if (one.node in nodes) == side] for side in (True, False))
    rivals = (one for one in books.children("") if one is not queue and gpus(books.below(one, there)))
    most = min((gpus(books.below(one, elsewhere)) * queue.weight / one.weight for one in rivals), default=0)
    return [one for count, one in enumerate(own, 1) if gpus(own[:count]) <= most]


def unfair_reclaims(books: Books, evicted: list[ev.Evicted]) -> Iterator[tuple[str, str]]:
    """Yield where a borrower reclaims from a queue that is within its fair part, however much the others want.

    Or where the queues lose as much of those parts as all waiting pods together ask for.
    """
    lost, fallen = Counter[tuple[Gang, str, str]](), dict[Gang, dict[tuple[str, str], float]]()
    victims = [books.pods[one.pod] for one in evicted]
    # A pod that starts at this moment may have borrowed after the decision.
    staying = [one for one in books.pods.values() if one.runs and one not in victims and one.bound_at < books.now]
    for pod, eviction in zip(victims, evicted, strict=True):
        if eviction.reason != "Reclaim" or not pod.made.gpus or pod.gang.workload.priority < 0:
            continue
        by = books.known[eviction.preemptor]
        theirs, ours = (books.path(one.gang.workload.queue) for one in (pod, by))
        losers, winners = [one for one in theirs if one not in ours], [one for one in ours if one not in theirs]
        account, *more = books.accounts_of(pod.gang.running)
        if more or not losers or not winners:
            continue
        loser = losers[-1]
        if _is_within_quota(books, winners, staying, by, account):
            continue
        both = _usable(books, pod.gang, pod.made.gpus) & _usable(books, by.gang, by.made.gpus)
        nodes = {one for one in both if books.account_of(books.nodes[one].model) == account}
        nodes -= {one.node for one in books.colliding}
        # What a limit keeps idle is not there to be divided.
        nodes = {
            one for one in nodes if all(its.terms(books.nodes[one].model).limit == inf for its in (*ours, *theirs))
        }
        wishes = (Member(one.made._replace(gpus=1000), one.gang) for one in books.pods.values() if one.made.gpus)
        admitted = (
            Member(one.made, one.gang, one.nomination[1]) for one in books.promised if one.gang.workload.is_kueues
        )
        # Nobody gets the GPUs that a pod leaves on a cordoned node, or that are tainted.
        cordoned = {one for one in nodes if books.nodes[one].is_cordoned}
        gone = [one for one in books.pods.values() if one.is_leaving and (one.node in cordoned or books.is_faulty(one))]
        present = (one for one in books.pods.values() if one not in gone)
        share = fair_shares(books, [*present, *wishes, *admitted], nodes, account)[loser.name]
        held = books.charged(loser, account) + books.held_for_later(loser) + books.held_for_lost(loser)
        if held <= floor(share):
            yield "fair", f"{pod.made.pod} goes for {by.made.pod}, though queue {loser.name} is within its fair share"
        else:
            lost[by.gang, loser.name, account] += pod.made.gpus
            fall = floor(share) - held + lost[by.gang, loser.name, account]
            fallen.setdefault(by.gang, {})[loser.name, account] = max(fall, 0)
    for gang, falls in fallen.items():
        losers = [books.queues[name] for (name, _), fall in falls.items() if fall]
        if losers and (loss := sum(falls.values())) >= (gain := _most_gain(books, gang, losers)):
            yield "even", f"queues lose {loss:g} GPUs of their fair shares for {gang.name}, and others gain {gain:g}"


def _most_gain(books: Books, gang: Gang, losers: list[ev.QueueSet]) -> float:
    """Return the GPUs of the gang's waiting pods, and of those in other branches that are no larger."""
    waiting = [one for one in books.pods.values() if not one.node and not one.is_leaving]
    own = [one.made.gpus for one in waiting if one.gang is gang]
    if not own or any(one.gang.needs.later for one in waiting):
        return inf
    others = [one for one in waiting if one.made.gpus <= max(own)]
    return gpus(one for one in others if not any(books.below(queue, [one]) for queue in losers))


def _is_within_quota(books: Books, branch: list[ev.QueueSet], staying: list[Member], pod: Member, account: str) -> bool:
    """Whether the pod is within the quota of its branch, or within its queue's while each parent covers that."""
    # A gang that starts is within a quota only with all of its minimum.
    promised = sorted(one.made.gpus for one in pod.gang.members if one.is_nominated and not one.node)
    amount = max(pod.made.gpus, 0 if pod.gang.running or account else sum(promised[: sum(pod.gang.floor.values())]))
    # Placeholders use up no quota.
    staying = [one for one in staying if one.gang.workload.priority >= min(pod.gang.workload.priority, 0)]
    fits = [gpus(books.below(one, staying, account)) + amount <= books.quota(one, account) for one in branch]
    given = {one: sum(books.quota(child, account) for child in books.children(one.name)) for one in branch[1:]}
    return fits[-1] or (fits[0] and all(amount <= books.quota(one, account) for one, amount in given.items()))


def without_excess(books: Books, pods: Collection[Member]) -> list[Member]:
    """Return the pods, less the non-preemptible ones that wait behind others which fill their quota."""
    found, asked = [], Counter[str]()
    for pod in sorted(pods, key=lambda one: not one.node):
        job = pod.gang.workload
        if job.queue in books.queues and not books.is_preemptible(job):
            if not pod.node and asked[job.queue] + pod.made.gpus > books.queues[job.queue].quota:
                continue
            asked[job.queue] += pod.made.gpus
        found.append(pod)
    return found


def fair_shares(
    books: Books, pods: Collection[Member], nodes: Collection[str] | None = None, account: str = ""
) -> dict[str, float]:
    """Return the share that each queue has of these nodes or of all, not rounded, if these pods run or wait."""
    shared = {name: one for name, one in books.nodes.items() if nodes is None or name in nodes}
    total = sum(one.gpus - len(one.uncounted) for one in shared.values() if one.gpus and not one.is_cordoned)
    for pod in (one for one in pods if one.node in shared):
        node = shared[pod.node]
        tainted = sum(loads([pod], pod.node)[one] for one in node.uncounted)
        uncounted = pod.made.gpus if node.is_cordoned else tainted
        total += uncounted if pod.gang.workload.queue in books.queues else uncounted - pod.made.gpus
    return _Division(books, pods, {one.model for one in shared.values()}, account).below("", total)


def _usable(books: Books, gang: Gang, size: float, bound: Collection[Member] = ()) -> set[str]:
    """Return the nodes that have GPUs for such a pod, of a model that its queues allow it beside these."""
    nodes = (one for one in books.nodes.values() if one.gpus and serves(one, gang, [size]))
    return {one.name for one in nodes if model_room(books, gang.workload, one.model, bound) >= size}


def _is_surplus(pod: Member) -> bool:
    """Whether it is above the minimum of a semi-preemptible gang, whose largest members count as that.

    A minimum that was raised while the gang ran protects no further pods.
    """
    gang = pod.gang
    largest = sorted(gang.running, key=lambda one: -one.made.gpus) if gang.workload.is_semi else []
    return pod in largest[sum(gang.floor.values()) :]


class _Division(NamedTuple):
    books: Books
    pods: Collection[Member]
    models: set[str]
    account: str

    def below(self, parent: str, total: float) -> dict[str, float]:
        books = self.books
        asked = {one: self._request(one) for one in books.children(parent)}
        safe = [one for one in self.pods if one.node and not books.is_preemptible(one.gang.workload)]
        safe = [one for one in safe if may_be_safe(books, one.gang) and not _is_surplus(one)]
        # What comes with a rollout is safe only within the quota.
        safe = [one for one in safe if not is_new_replica(books, one.gang)]
        # A quota may have been lowered beneath pods that nobody can evict. They are a floor, and no head start.
        kept, floors = {one: gpus(books.below(one, safe, self.account)) for one in asked}, {}
        children = list(asked)
        if parent and children and (own := [one for one in self.pods if one.gang.workload.queue == parent]):
            child = self._own_pods(books.queues[parent])
            asked[child] = gpus(own)
            kept[child] = gpus(one for one in books.below(books.queues[parent], safe, self.account) if one in own)
        while True:
            others = {one: amount for one, amount in asked.items() if one not in floors}
            parts = self._by_weight(others, total - sum(floors.values()))
            if not (short := {one: kept[one] for one in parts if parts[one] < kept[one]}):
                break
            floors |= short
        shares = {}
        for queue, share in (parts | floors).items():
            if queue in children:
                shares[queue.name] = round(share, 6)
                shares |= self.below(queue.name, shares[queue.name])
        return shares

    def _own_pods(self, parent: ev.QueueSet) -> ev.QueueSet:
        """Return the child that a parent's own pods count as. It has weight 1, and the quota that the others leave."""
        given = sum(self.books.quota(one, self.account) for one in self.books.children(parent.name))
        left = max(self.books.quota(parent, self.account) - given, 0)
        return ev.QueueSet(f"{parent.name} (own pods)", left, models=(ev.ModelTerms(self.account, left),))

    def _by_weight(self, asked: dict[ev.QueueSet, float], total: float) -> dict[ev.QueueSet, float]:
        parts = {one: min(self.books.quota(one, self.account), amount) for one, amount in asked.items()}
        left, weights = max(total - sum(parts.values()), 0), sum(one.weight for one in asked)
        for queue in sorted(asked, key=lambda one: (asked[one] - parts[one]) / one.weight):
            more = min(asked[queue] - parts[queue], left * queue.weight / weights)
            left, weights, parts[queue] = left - more, weights - queue.weight, parts[queue] + more
        return parts

    def _request(self, queue: ev.QueueSet) -> float:
        of_children = sum(map(self._request, self.books.children(queue.name)))
        own = gpus(one for one in self.pods if one.gang.workload.queue == queue.name)
        limit = min(queue.limit, sum(queue.terms(one).limit for one in self.models))
        # What runs within the quota keeps its share under a lowered limit.
        running = gpus(self.books.below(queue, [one for one in self.pods if one.node]))
        return min(max(limit, min(running, self.books.quota(queue, self.account))), of_children + own)
