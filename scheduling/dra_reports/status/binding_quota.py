"""The quota that a waiting job is above, in the words that an administrator and the job's owner both get."""

from collections.abc import Sequence

from dra_reports.status.jobs_within_quota import without_kept_answers
from dra_scheduling.charges.quota_position import ShareRank, quota_position
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import figure
from dra_scheduling.victims.preemptor import waiting_preemptor

_RIGHTS = {
    ShareRank.WITHIN_SHARE: "it must borrow, and reclaims only from queues above their fair share",
    ShareRank.ABOVE_SHARE: "it must borrow, and reclaims nothing beyond its queue's fair share",
}


def above_quota_text(cluster: Cluster, pod: Pod) -> str:
    """Return which quota has no room for the next start of a pending pod's job, and what follows, else nothing.

    A quota that covers the whole cluster keeps no job from anything.
    """
    job, tree = cluster.jobs.job_of(pod), cluster.queues
    if job.charged_queue not in tree.objects or tree.refusal(job.queue) or cluster.jobs.access_refusal(pod):
        return ""
    pods = _needed_with(cluster, pod) if job.is_gang else (pod,)
    position = quota_position(cluster, job, pods)
    name = position.resource
    if not name or (quota := position.quota.get(name, 0)) >= cluster.shares.current().total.get(name, 0):
        return ""
    needed, held = tree.models.judged(position.demand)[name], position.held.get(name, 0)
    has = f"already holds {figure(name, held)} with" if held else "has"
    rights = _RIGHTS[position.rank] if cluster.charges.is_preemptible(pod, job) else "it waits: it cannot borrow"
    text = f"it needs {figure(name, needed)} {name}, and queue {job.queue} {has} a quota of {figure(name, quota)}"
    return f"{text}, so {rights}"


def _needed_with(cluster: Cluster, pod: Pod) -> Sequence[Pod]:
    with without_kept_answers(cluster):
        waiting = waiting_preemptor(cluster, (pod, *other_members(cluster, pod)))
        return waiting.needed_pods if waiting else ()
