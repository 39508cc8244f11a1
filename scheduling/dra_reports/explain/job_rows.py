"""What concerns a pod's whole job: its queues, its gang with the domains that it may be in, and its victims."""

from collections.abc import Collection, Sequence
from itertools import islice

from msgspec.structs import replace

from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.listings.eviction_rows import SHOWN, VictimChoice, choice_of, choice_text, job_title, spared_table
from dra_reports.text.blocks import Block, Table
from dra_scheduling.basics.refusals import Wording, in_short, in_words, one_line
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import no_hints
from dra_scheduling.cycle.allocate import TO_THE_END, by_steps, other_members
from dra_scheduling.cycle.evictions.outranked_reclaims import OutrankedReclaims
from dra_scheduling.gangs.job_placement import JobPlacement, place_job
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Refused, Topic
from dra_scheduling.victims.actions import SearchResult, find_victims
from dra_scheduling.victims.final_check import ForJob, permitted_victims
from dra_scheduling.victims.preemptor import preemptor_of, refused_among
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

MOST_DOMAINS = 20
"""So many domains are searched one by one; the verdict on the gang covers all."""


class GangVerdict(Value, frozen=True, kw_only=True):
    """A gang's members, and whether its next step fits without victims: anywhere, and in each required domain."""

    minimum: str
    placed: int
    pending: int
    verdict: str
    level: str
    domains: dict[str, str]
    domains_not_shown: int


class JobExplanation(Value, frozen=True, kw_only=True):
    """The job of a pod. `preemption` says whom it evicts or waits for, or why nobody."""

    name: str
    queue: str | None
    priority: int
    preemptible: bool
    gang: GangVerdict | None
    preemption: str
    victims: VictimChoice | None
    guest: bool = False
    reclaims_at: str = ""
    """The end of its delay, if it spares costly victims."""
    unmoved: str = ""
    """Why a replica that could make room is not moved."""


def explain_job(kept: ExplainCache, pod: Pod, settings: EvictionSettings, now: float) -> JobExplanation | None:
    """Return the job's state at a time in seconds since 1970; None if no queue, group or victim concerns the pod."""
    cluster = kept.cluster
    placements, job = cluster.placements, cluster.jobs.job_of(pod)
    is_ranked = cluster.queues or cluster.jobs.group_of(pod) or job.priority > placements.lowest_priority
    if not (is_ranked or job.is_guest) or pod.spec.scheduler_name not in cluster.scheduler_names:
        return None
    pods = (pod, *other_members(cluster, pod)) if cluster.is_pending(pod) else ()
    tried = _tried(cluster, pods) if pods else JobPlacement()
    awaited = promise_text(cluster, pod)
    is_kept_out = bool(pods) and cluster.jobs.access_refusal(pod) is not None
    has_no_queue = is_kept_out or (not job.manager and cluster.queues.refusal(job.queue) is not None)
    search = SearchResult(message=awaited) if awaited or has_no_queue else _search(kept, tried, settings, now)
    victims = None if search.victims is None else choice_of(cluster, search.victims)
    return JobExplanation(
        name=job_title(cluster, pod),
        queue=job.queue if cluster.queues and not job.manager else None,
        priority=job.priority,
        guest=job.is_guest,
        preemptible=not cluster.charges.why_protected(pod, job),
        gang=_gang(cluster, job, pods, tried) if job.is_gang else None,
        preemption=cluster.jobs.named(search.message) if victims is None else choice_text(victims),
        victims=victims,
        unmoved=next((one.forms[0] for one in search.parts if one.topic is Topic.REPLICAS), ""),
        reclaims_at=time_of(search.delay.until) if search.delay and search.delay.spared_work else "",
    )


def has_victims(kept: ExplainCache, settings: EvictionSettings, now: float, refused: JobPlacement) -> bool:
    """Whether the scheduler would evict for a job after this refusal."""
    return victims_after(kept, settings, now, refused) is not None


def victims_after(
    kept: ExplainCache, settings: EvictionSettings, now: float, refused: JobPlacement
) -> list[Pod] | None:
    """Return the pods that the scheduler would evict or await after this refusal; None if it finds no room."""
    found = _search(kept, refused, settings, now).victims if settings.mode is EvictionMode.ON else None
    return None if found is None else [one.pod for one in found.pods]


def _tried(cluster: Cluster, pods: Sequence[Pod], nodes: Collection[str] | None = None) -> JobPlacement:
    with cluster.statement() as trial:
        if nodes is None:
            return TO_THE_END.place_job(cluster, trial, pods, by_steps(), no_hints)
        return place_job(cluster, trial, pods, by_steps(), nodes)


def _search(kept: ExplainCache, tried: JobPlacement, settings: EvictionSettings, now: float) -> SearchResult:
    cluster = kept.cluster
    refused = refused_among(cluster, tried.refusals)
    preemptor = preemptor_of(cluster, refused) if refused and settings.mode is not EvictionMode.OFF else None
    if preemptor is None:
        return SearchResult()
    cluster.run_limits.update(now)
    cluster.idle_jobs.update(now)
    result, pending = find_victims(kept.occupants, preemptor, settings, now), kept.cluster.pending
    if result.delay and (work := result.delay.spared_work):
        then = "It takes room that comes free until then, and otherwise evicts (DRA_RECLAIM_DELAY_SECONDS)"
        return replace(result, message=f"{result.delay}: {work / 3_600:,.1f} device hours. {then}")
    rivals = OutrankedReclaims(
        kept.cluster, lambda time: (one for one in pending() if seconds_of(one.metadata.creation_timestamp) <= time)
    )
    if result.victims is None:
        return result
    if why := rivals.objection(kept.occupants, preemptor, result.victims, settings, now):
        return SearchResult(message=why)
    # Only the final check knows the victims' causes.
    permitted = permitted_victims(cluster, ForJob(kept.occupants, preemptor, result.victims), settings, now)
    return result if isinstance(permitted, str) else replace(result, victims=permitted)


def replica_safety(cluster: Cluster, pod: Pod) -> str:
    """Return whether a running pod of a service is safe or preemptible; empty unless Queues decide that."""
    is_running = pod.spec.node_name and not (pod.is_finished or pod.metadata.is_deleting)
    is_ours = cluster.queues and pod.spec.scheduler_name in cluster.scheduler_names
    if not (is_running and is_ours and cluster.jobs.serves(pod)) or cluster.jobs.job_of(pod).manager:
        return ""
    return "safe" if cluster.charges.why_protected(pod) else "preemptible"


def promise_text(cluster: Cluster, pod: Pod) -> str:
    """Return in words the promise that the pod has or is a victim of; empty if there is none."""
    placements = cluster.placements
    for assignment in (one.assignment for one in placements.plans.awaiting(pod.metadata.uid)):
        if (promise := assignment.promise) and placements.is_victim(pod.metadata.uid):
            causes = (promise.cause_of(one) for one in promise.victims if one.uid == pod.metadata.uid)
            return f"It is evicted for pod {assignment.pod.key} ({next(causes, promise.cause)})"
    own = placements.promise_of(pod.metadata.uid)
    if own is None or own.assignment.promise is None:
        return ""
    held = filter(None, (placements.promise_of(one.metadata.uid) for one in (pod, *other_members(cluster, pod))))
    victims = (victim for one in held if one.assignment.promise for victim in one.assignment.promise.victims)
    left = in_short(sorted(str(one.key) for one in victims if placements.takes_room(one.uid)), SHOWN)
    node, terms = own.assignment.node, own.assignment.promise
    rest = "volumes to be detached" if placements.awaits_detach(pod.key) else "resources to be released"
    awaited = f"the eviction of {left}" if left else rest
    return f"Node {node} keeps room for it until {terms.expires}; it waits for {awaited} ({terms.cause})"


def _gang(cluster: Cluster, job: Job, pods: Sequence[Pod], tried: JobPlacement) -> GangVerdict:
    domains = (required_domains(cluster, job) or {}) if pods else {}
    shown = islice(sorted(domains.items()), MOST_DOMAINS)
    return GangVerdict(
        minimum=_minimum(job.root),
        placed=len(cluster.jobs.placed(job)),
        pending=sum(cluster.is_pending(one) and not is_stand_in(one) for one in cluster.jobs.members(job)),
        verdict=cluster.jobs.named(_verdict(tried)) if pods else "",
        level=job.root.constraint.required_topology_level,
        domains={name: _verdict(_tried(cluster, pods, nodes), name) for name, nodes in shown},
        domains_not_shown=max(len(domains) - MOST_DOMAINS, 0),
    )


def _minimum(group: MemberGroup) -> str:
    below = in_short([f"{child.name}: {_minimum(child)}" for child in group.children], SHOWN)
    if group.total:
        return f"{group.total} pods, among them ({below})"
    return f"{group.minimum} of ({below})" if below else str(group.minimum)


def _verdict(tried: JobPlacement, domain: str = "") -> str:
    """Return the result of a search without what the reader has before it: job, domain, classes and selectors."""
    refusal = tried.refusal
    if refusal is not None:
        gang = refusal.gang if isinstance(refusal, Refused) else None
        if gang and (said := [replace(one, message=in_words(one, Wording.NO_CLASS)) for one in refusal.reasons[1:]]):
            detail = one_line(tuple(replace(one, asides=()) for one in said), sum(one.nodes for one in said))
            gang = replace(gang, obstacle=replace(gang.obstacle, detail=detail))
        return gang.without_steps().text(domain, is_job_known=True) if gang else refusal.message
    return f"fits on {in_short(sorted({one.node for one in tried.assignments}), SHOWN)}"


def job_blocks(job: JobExplanation, *, has_verdicts: bool = True) -> list[Block]:
    """Return the job for people. The verdicts on a gang say nothing new where no node takes even one pod."""
    line = "a guest, since its namespace has not opted in" if job.guest else job.queue and f"queue {job.queue}"
    terms = (line, f"priority {job.priority}", not job.preemptible and "not preemptible")
    blocks: list[Block] = [f"{job.name}: {', '.join(one for one in terms if isinstance(one, str))}"]
    if (gang := job.gang) is not None:
        members = f"Gang with a minimum of {gang.minimum}, {gang.placed} placed and {gang.pending} pending"
        rest = [(f"{gang.domains_not_shown} more", "")] if gang.domains_not_shown else []
        domains = Table(headers=(f"REQUIRED {gang.level}", "WITHOUT EVICTIONS"), rows=(*gang.domains.items(), *rest))
        blocks += [": ".join(filter(None, (members, gang.verdict))), domains] if has_verdicts else [members]
    return [*blocks, *filter(None, [job.preemption]), spared_table([job.victims] if job.victims else [])]
