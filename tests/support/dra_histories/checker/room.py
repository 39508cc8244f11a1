"""Judges binds against nodes, devices, limits and minimums, and finds gangs that wait beside room that is theirs."""

from collections import Counter
from collections.abc import Callable, Collection, Container, Iterator, Sequence
from math import ceil

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus, halves, has, loads
from dra_histories.checker.cards import BOTH
from dra_histories.checker.events import IN_QUEUES, NODE_CPUS
from dra_histories.checker.packing import model_room, usable_room
from dra_histories.checker.promise.quotas import REMAINDER, Quotas
from dra_histories.checker.reclaim_delays import may_spare
from dra_histories.checker.rivals import collision_fault, collisions
from dra_histories.checker.services import safe_pods

CanMount = Callable[[Gang, int, dict[str, int]], bool]
"""Whether so many waiting pods of a gang find their volumes where they fit, given the free GPUs of each node."""


def bind_faults(books: Books, bound: list[Member]) -> Iterator[tuple[str, str]]:
    """Yield what is wrong with the binds of one moment, which are in the books."""
    for pod in bound:
        name, node, workload = pod.made.pod, books.nodes[pod.node], pod.gang.workload
        is_share = pod.made.gpus < 1 and not workload.needs_mig
        peers = books.peers(pod)
        users = Counter(device for one in peers for device in one.devices)
        is_twice = not is_share and any(users[one] > 1 for one in pod.devices)
        is_overdrawn = max(loads(peers, pod.node).values(), default=0) > 1
        if gpus(peers) > node.gpus or is_twice or is_overdrawn:
            yield "device", f"{name} gets a GPU of {pod.node} that another pod has"
        yield from (
            collision_fault(pod) for why in collisions(books, pod, None if node.has_dra else node.gpus) if not why
        )
        if books.is_faulty(pod) and not workload.is_rivals:
            yield "device", f"{name} gets a tainted GPU of {pod.node}"
        if len(pod.devices) != ceil(pod.made.gpus) * (workload.needs_dra if node.way == BOTH else node.has_dra):
            yield "device", f"{name} asks for {pod.made.gpus} GPUs, and gets {len(pod.devices)} devices"
        yield from excess_faults(books, pod)
    for gang in dict.fromkeys(one.gang for one in bound):
        pods = gang.running
        begun = {one.made.part for one in bound if one.gang is gang}
        due = {part: count for part, count in gang.floor.items() if part in begun or part not in gang.needs.later}
        if not has(pods, due) or {*halves(pods)} & {*bound}:
            yield "part", f"{gang.name} is bound in part"
        if gang.workload.in_one_rack and len({books.nodes[one.node].rack for one in pods}) > 1:
            yield "part", f"{gang.name} is split over racks"


def excess_faults(books: Books, pod: Member) -> Iterator[tuple[str, str]]:
    """Yield what a pod that was just bound must not have: another model, or more than its queues or its node allow."""
    name, job, model = pod.made.pod, pod.gang.workload, books.nodes[pod.node].model
    if pod.made.gpus and job.model not in {"", model}:
        yield "device", f"{name} asks for {job.model}, and gets {model}"
    if sum(one.gang.workload.cpus for one in books.peers(pod)) > NODE_CPUS:
        yield "device", f"{name} gets CPUs of {pod.node} that other pods have"
    for queue in books.path(job.queue) if pod.made.gpus else ():
        if books.used(queue) > queue.limit:
            yield "limit", f"{name} takes queue {queue.name} over its limit"
        if books.used(queue, model) > queue.terms(model).limit:
            yield "limit", f"{name} takes queue {queue.name} over its limit of {model}"


def contested_nodes(
    books: Books, gang: Gang, amount: float, other: Gang, more: float, staying: Collection[Member]
) -> set[str]:
    """Return the nodes of the models of which common queues do not allow both gangs these amounts."""
    jobs = gang.workload, other.workload
    nodes = (
        one
        for one in books.all_nodes()
        if one.model and books.share_a_queue(*jobs) and jobs[1].model in {"", one.model}
    )
    return {
        one.name for one in nodes if any(model_room(books, job, one.model, staying) < amount + more for job in jobs)
    }


def idle_faults(
    books: Books, reserved: Sequence[tuple[str, Sequence[str]]] = (), can_mount: CanMount = lambda *_: True
) -> Iterator[tuple[str, str]]:
    """Yield the gangs that do not run at rest, though free GPUs and their queues would let them."""
    for node, pods in reserved:
        if not any(name in books.pods and not books.pods[name].node for name in pods):
            yield "leak", f"{node} is reserved for a job without pending pods"
    names = (name for node, pods in reserved if node.startswith(IN_QUEUES) for name in pods)
    in_queues = {books.pods[name].gang for name in names if name in books.pods and not books.pods[name].node}
    # At rest, places are rightly held only for pods that are still not created.
    keeping = (one.is_stuck or (one.running and books.lacks_submitter(one.workload)) for one in books.gangs.values())
    held = books.held.places if any(keeping) else ()
    for gang in (one for one in books.gangs.values() if not one.workload.is_rivals and books.is_owed_start(one)):
        own = {one.made.pod for one in gang.members}
        closed = {node for node, pods in reserved if own.isdisjoint(pods)} | {one.node for one in held}
        ahead = {one for one in in_queues if one is not gang}
        sizes = _replacements(gang) if gang.running else sizes_of(gang)
        for other in ahead:
            running = [one for one in books.pods.values() if one.runs]
            closed |= contested_nodes(books, gang, sum(sizes), other, sum(sizes_of(other)), running)
        amount = sum(sizes) + sum(one.gpus for one in held)
        if sizes and _fits(books, gang, sizes, closed, can_mount) and _may(books, gang, amount, ahead):
            yield "start", f"{gang.name} stays pending, though it has room"


def lacks_remainder(books: Books, job: ev.Submitted, amount: float, staying: Collection[Member]) -> bool:
    """Whether it is non-preemptible, has no written quota, and may not fit what those leave."""
    if not (books.queues and amount) or books.is_preemptible(job) or job.queue in books.queues:
        return False
    quotas = Quotas(books)
    used = quotas.used(REMAINDER, safe_pods(books, staying))
    return quotas.pools(job) == (REMAINDER,) and used + amount > quotas.least[REMAINDER]


def serves(node, gang: Gang, sizes: list[float]) -> bool:
    """Whether the node has the kind of GPUs that the pods ask for."""
    if gang.workload.model not in {"", node.model}:
        return False
    if gang.workload.needs_mig:
        return node.has_mig
    if node.has_mig and node.is_split and any(sizes):
        return False
    return node.has_shares if any(0 < one < 1 for one in sizes) else node.has_dra or not gang.workload.needs_dra


def sizes_of(gang: Gang) -> list[int]:
    """Return the GPUs of each pod of the minimum; nothing if the pods that are to exist do not."""
    pending = [one for one in gang.members if not one.is_leaving]
    sizes = []
    for part, count in gang.needs.minimum.items():
        found = [one.made.gpus for one in pending if one.made.part == part]
        # A stage whose pod is still terminating has begun, so the others do not start without its replacement.
        is_later = part in gang.needs.later and not any(
            one.is_leaving and one.made.part == part for one in gang.members
        )
        found += [gang.needs.later[part]] * count if is_later else []
        if len(found) < count:
            return []
        sizes += found[:count]
    # A driver is of no use without room for a child.
    return sizes + [gang.workload.child_gpus] * bool(gang.workload.child_gpus) if pending else []


def _replacements(gang: Gang) -> list[float]:
    """Return the GPUs of each pod that a gang lacks which nobody will evict; nothing unless all of them exist."""
    if not gang.workload.is_never_stale or gang.needs.later:
        return []
    sizes = []
    for part, count in (Counter(gang.needs.minimum) - Counter(one.made.part for one in gang.running)).items():
        found = [one.made.gpus for one in gang.members if one.made.part == part and not one.node]
        if len(found) < count:
            return []
        sizes += found[:count]
    return sizes


def _fits(books: Books, gang: Gang, sizes: list[int], reserved: Container[str], can_mount: CanMount) -> bool:
    nodes = [one for one in books.nodes.values() if one.gpus and not one.is_cordoned and one.name not in reserved]
    nodes = [one for one in nodes if serves(one, gang, sizes)]
    rivals = [one for one in books.pods.values() if one.node and one.gang.workload.is_lws and gang.workload.is_lws]
    closed = {
        books.nodes[one.node].rack for one in rivals if one.gang.workload.in_one_rack or gang.workload.in_one_rack
    }
    nodes = [one for one in nodes if one.rack not in closed]
    racks = {books.nodes[one.node].rack for one in gang.running} or {one.rack for one in nodes}
    domains = [[one for one in nodes if one.rack == rack] for rack in racks] if gang.workload.in_one_rack else [nodes]
    bound = [one for one in books.pods.values() if one.node]
    rooms = (usable_room(books, gang.workload, sizes, {one: books.free(one) for one in its}, bound) for its in domains)
    return any(one and can_mount(gang, len(sizes), one) for one in rooms)


def packs(sizes: list[int], free: list[int]) -> bool:
    for size in sorted(sizes, reverse=True):
        if not free or max(free) < size:
            return False
        free[free.index(max(free))] -= size
    return True


def _may(books: Books, gang: Gang, amount: float, ahead: set[Gang]) -> bool:
    """Whether its queues have room, beside what they reserve for the gangs `ahead`."""
    safe = safe_pods(books, (one for one in books.pods.values() if one.runs))
    for queue in books.path(gang.workload.queue):
        rivals = [one for one in ahead if queue in books.path(one.workload.queue)]
        if books.used(queue) + amount + sum(sum(sizes_of(one)) for one in rivals) > queue.limit:
            return False
        keeping = [one for one in rivals if one.was_passed or may_spare(books, one, sum(sizes_of(one)))]
        passed = [one for one in keeping if one.workload.queue == gang.workload.queue == queue.name]
        if any(0 <= queue.quota - sum(sizes_of(one)) < books.used(queue) + amount for one in passed):
            return False
        reserved = sum(sum(sizes_of(one)) for one in rivals if not books.is_preemptible(one.workload))
        if not books.is_preemptible(gang.workload) and gpus(books.below(queue, safe)) + amount + reserved > queue.quota:
            return False
    if lacks_remainder(books, gang.workload, amount, safe):
        return False
    return not books.is_detached(gang.workload) and not books.is_too_long(gang)
