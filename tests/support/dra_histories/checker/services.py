"""Which replicas are ready, and which a quota keeps safe. Where it cannot keep all, few are surely one or the other."""

from collections.abc import Iterable

from dra_histories.checker import events as ev
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, has


def is_up(books: Books, pods: Iterable[Member]) -> bool:
    """Whether these pods of a service include a whole replica that is ready, on sound GPUs."""
    ready = [one for one in pods if one.runs and one.is_ready and not books.is_faulty(one)]
    by_gang = ([one for one in ready if one.gang is gang] for gang in {one.gang for one in ready})
    # Ray's head serves nothing without a worker.
    return any(has(its, its[0].gang.needs.minimum) and {one.made.part for one in its} != {"head"} for its in by_gang)


def is_safe_in_quota(books: Books, job: ev.Submitted) -> bool:
    """Whether it is a service that is safe as far as its quota goes, and borrows the rest."""
    is_by_default = not job.names_priority and job.priority < NON_PREEMPTIBLE and not books.has_only_cpus(job)
    return job.serves and job.queue in books.queues and (job.is_semi or is_by_default)


def may_surge(books: Books, job: ev.Submitted) -> bool:
    """Whether it is a service that may exceed its quota only because it rolls out."""
    return job.workload in books.rollouts and job.serves and job.queue in books.queues and not books.is_preemptible(job)


def safe_pods(books: Books, pods: Iterable[Member]) -> list[Member]:
    """Return the pods that may take up the quota for non-preemptible ones."""
    return [one for one in pods if not books.is_preemptible(one.gang.workload) or may_be_safe(books, one.gang)]


def may_be_safe(books: Books, gang: Gang) -> bool:
    """Whether the gang is not preemptible, or fits the quota beside the pods that surely come before it."""
    job = gang.workload
    if not _depends_on_quota(books, job):
        return not books.is_preemptible(job)
    if not (own := gang.running):
        return True
    own = sorted(own, key=lambda one: one.made.gpus)[: sum(gang.floor.values())]
    before = [one for one in books.pods.values() if one.runs and _comes_before(books, one.gang, gang)]
    if may_surge(books, job) and all(one.made.revision >= own[0].made.revision for one in before):
        # A quota that is lowered does not expose what ran before the rollout.
        return True
    return _fit_quota(books, gang, [*own, *before])


def is_safe(books: Books, gang: Gang, preemptor: Gang, *, as_only_replica: bool = False) -> bool:
    """Whether the gang is not preemptible, or fits the quota beside all pods that might come before it."""
    job = gang.workload
    if not (_depends_on_quota(books, job) or may_cede(books, gang)):
        return not books.is_preemptible(job)
    placed = (one for one in books.pods.values() if one.node or one.is_nominated or one.nomination[0] == books.now)
    rivals = [
        one
        for one in placed
        if (not books.is_preemptible(one.gang.workload) or is_safe_in_quota(books, one.gang.workload))
        and not (one.gang.workload is job and _comes_before(books, gang, one.gang))
        and (one.node or one.gang is not preemptor or _may_take_quota(books, one))
    ]
    if as_only_replica and is_safe_in_quota(books, job):
        rivals = [one for one in rivals if not _surely_cedes(books, one, gang)]
    if as_only_replica:
        own = sorted(gang.running, key=lambda one: -one.made.gpus)[: sum(gang.floor.values())]
        rivals = [one for one in rivals if one.gang.workload is not job or one in own]
    return all(
        gpus(books.below(queue, rivals, account)) + books.held_for_later(queue) + books.held_for_lost(queue)
        <= books.quota(queue, account)
        for queue in books.path(job.queue)
        for account in {"", *books.accounts_of(gang.running)}
    )


def _may_take_quota(books: Books, pod: Member) -> bool:
    """Whether a waiting pod may get quota that a replica has. A lone one, such as a notebook, may not."""
    return pod.gang.workload.serves and pod.made.pod != pod.made.workload and not may_cede(books, pod.gang)


def may_cede(books: Books, gang: Gang) -> bool:
    """Whether it is a replica that is non-preemptible only by default, beside a service that may take its quota."""
    job = gang.workload
    if not job.serves or job.names_priority or job.queue not in books.queues or job.priority <= NON_PREEMPTIBLE:
        return False
    top = books.path(job.queue)[-1]
    return not job.is_semi and any(
        is_safe_in_quota(books, one.gang.workload) for one in books.below(top, books.pods.values())
    )


def _surely_cedes(books: Books, pod: Member, replica: Gang) -> bool:
    """Whether the pod came after the replica, and after a ready one of its own service."""
    own = (one for one in books.pods.values() if one.gang.workload is pod.gang.workload and one.gang is not pod.gang)
    is_later = may_cede(books, pod.gang) and all(one.created_at < pod.created_at for one in replica.members)
    return is_later and is_up(books, (one for one in own if one.created_at + 1 < pod.created_at))


def _depends_on_quota(books: Books, job: ev.Submitted) -> bool:
    return job.serves and (is_safe_in_quota(books, job) or may_surge(books, job))


def _comes_before(books: Books, one: Gang, other: Gang) -> bool:
    """Whether the one is never preemptible, or is a ready replica of the same service while the other is not ready."""
    job = one.workload
    if job is other.workload:
        return is_up(books, one.members) and not any(pod.is_ready for pod in other.members)
    if may_cede(books, one):
        return False
    return not (books.is_preemptible(job) or job.is_semi or may_surge(books, job) or may_surge(books, other.workload))


def _fit_quota(books: Books, gang: Gang, pods: list[Member]) -> bool:
    return all(
        gpus(one for one in books.below(queue, pods) if account in books.accounts_of([one]))
        <= books.quota(queue, account)
        for queue in books.path(gang.workload.queue)
        for account in books.accounts_of(gang.running)
    )
