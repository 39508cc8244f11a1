"""Whether a queue would surely refuse the replacement of a pod that is evicted only to run elsewhere."""

from collections.abc import Collection

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.services import may_cede, may_surge


def refusal(books: Books, pod: Member, moved: Collection[Member], gone: Collection[Member] = ()) -> str:
    """Return why not all `moved` pods of this one's queue would be admitted again; empty if they might be.

    The pods that are `gone` leave at the same moment.
    """
    job = pod.gang.workload
    if not pod.made.gpus:
        return ""
    staying = [one for one in books.pods.values() if one.runs and one not in moved and one not in gone]
    for queue in books.path(job.queue):
        held, coming = books.below(queue, staying), books.below(queue, moved)
        if gpus(held) + gpus(coming) > queue.limit:
            return f"queue {queue.name} is over its limit"
        if job.model and gpus(books.below(queue, held, job.model)) + pod.made.gpus > queue.terms(job.model).limit:
            return f"queue {queue.name} is over its limit of {job.model}"
        if _needs_quota(books, pod) and queue.quota != ev.UNLIMITED:
            safe = [one for one in held if _needs_quota(books, one)]
            left = (books.quota(queue, one) - gpus(books.below(queue, safe, one)) for one in books.accounts())
            if gpus(one for one in coming if _needs_quota(books, one)) > sum(max(one, 0) for one in left):
                return f"queue {queue.name} has more non-preemptible pods than its quota"
    return ""


def may_be_refused(books: Books, pod: Member) -> bool:
    """Whether any limit or quota that its replacement might need is exceeded."""
    job = pod.gang.workload
    return any(
        books.charged(queue) > queue.limit
        or any(books.charged(queue, one.name) > one.limit for one in queue.models)
        or (not books.is_preemptible(job) and not books.is_within_quota(job))
        for queue in books.path(job.queue)
    )


def _needs_quota(books: Books, pod: Member) -> bool:
    job = pod.gang.workload
    return not (books.is_preemptible(job) or job.is_semi or may_surge(books, job) or may_cede(books, pod.gang))
