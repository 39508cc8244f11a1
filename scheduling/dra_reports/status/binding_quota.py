"""The quota that a waiting job is above, in the words that an administrator and the job's owner both get."""

from collections.abc import Sequence

from dra_reports.status.jobs_within_quota import without_kept_answers
from dra_scheduling.charges.queue_limits import OVER_LIMIT, Ceiling
from dra_scheduling.charges.quota_position import QuotaPosition, ShareRank, quota_position
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, Amounts, figure
from dra_scheduling.victims.preemptor import waiting_preemptor

_WAITS = "it waits: it cannot borrow"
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
    models = sorted(cluster.charges.optional_models(pods).keys() & tree.models.of_gpu)
    if name in models and models[1:]:
        # The position has spread the pods over these models, but the job asks for none of them.
        needs, demand = (
            f"{figure(GPU, position.demand[GPU])} {GPU} ({' or '.join(models)})",
            cluster.charges.demand(pods),
        )
        has = "already holds " + " and ".join(_held_text(position, one) for one in models)
    else:
        needs, demand, models = f"{figure(name, position.demand[name])} {name}", position.demand, []
        held = position.held.get(name, 0)
        has = (f"already holds {figure(name, held)} with" if held else "has") + f" a quota of {figure(name, quota)}"
    if not cluster.charges.is_preemptible(pod, job):
        rights = _WAITS
    elif limits := _limits_in_the_way(cluster, pod, demand, models):
        texts = (f"the {one.resource} limit of queue {one.queue} ({figure(one.resource, one.bound)})" for one in limits)
        rights = f"{_WAITS} beyond {' and '.join(texts)}"
    else:
        rights = _RIGHTS[position.rank]
    return f"it needs {needs}, and queue {job.queue} {has}, so {rights}"


def _held_text(position: QuotaPosition, name: str) -> str:
    held, quota = (figure(name, amounts.get(name, 0)) for amounts in (position.held, position.quota))
    return f"{held} {name} with a quota of {quota}"


def _limits_in_the_way(cluster: Cluster, pod: Pod, demand: Amounts, models: Sequence[str]) -> list[Ceiling]:
    """Return a limit that the demand exceeds, or those of all `models` if together they leave too few GPUs."""
    found = [
        one for one in cluster.limits.ceilings(pod, {**demand, **dict.fromkeys(models, 1)}) if one.reason == OVER_LIMIT
    ]
    if exceeded := [one for one in found if one.is_exceeded_by(demand)]:
        return exceeded[:1]
    tightest = {one.resource: one for one in sorted(found, key=_room, reverse=True) if one.resource in models}
    is_short = len(tightest) == len(models) and sum(map(_room, tightest.values())) < demand.get(GPU, 0)
    return [tightest[name] for name in models] if is_short else []


def _room(limit: Ceiling) -> int:
    return max(limit.bound - limit.used, 0)


def _needed_with(cluster: Cluster, pod: Pod) -> Sequence[Pod]:
    with without_kept_answers(cluster):
        waiting = waiting_preemptor(cluster, (pod, *other_members(cluster, pod)))
        return waiting.needed_pods if waiting else ()
