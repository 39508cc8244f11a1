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
    """Whether any limit or quota that its replacement might need is exceeded, counting pods that ask before it."""
    job = pod.gang.workload
    waiting = [one for one in books.pods.values() if not (one.node or one.is_nominated) and _may_go_first(one, pod)]
    for queue in books.path(job.queue):
        ahead = books.below(queue, waiting)
        limits = ("", queue.limit), *((one.name, one.limit) for one in queue.models)
        if any(books.charged(queue, model) + gpus(ahead) > limit for model, limit in limits):
            return True
        safe = gpus(one for one in ahead if not books.is_preemptible(one.gang.workload))
        if not (books.is_preemptible(job) or books.is_within_quota(job, safe)):
            return True
    return False


def _may_go_first(waiting: Member, pod: Member) -> bool:
    """Whether it may be in line before the pod's replacement. An equal replica may take that turn."""
    its, job = waiting.gang.workload, pod.gang.workload
    return its is not job and (its.queue != job.queue or its.priority >= job.priority)


def _needs_quota(books: Books, pod: Member) -> bool:
    job = pod.gang.workload
    return not (books.is_preemptible(job) or job.is_semi or may_surge(books, job) or may_cede(books, pod.gang))
