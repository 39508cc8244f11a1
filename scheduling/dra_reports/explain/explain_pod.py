"""The explanation of one pod: all reasons of every node, and the nearest miss."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from itertools import islice

import msgspec
from msgspec.structs import replace

from dra_reports.explain.domain_rows import TermDomains, term_domains
from dra_reports.explain.held_devices import HeldDevice, held_by
from dra_reports.explain.hold_rows import HoldRow, hold_rows
from dra_reports.explain.job_rows import JobExplanation, explain_job
from dra_reports.explain.node_rows import NodeGroup, NodeView, node_groups, wanted_groups
from dra_reports.explain.node_source import NodeSource, node_source
from dra_reports.explain.position_rows import PositionRow, position_row, with_latest_start
from dra_reports.explain.remedies import POD_REMEDIES, single_changes
from dra_reports.explain.score_rows import ScoreGroup, score_groups
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.listings.instance_type_views import ProvisioningExplanation, explain_provisioning
from dra_reports.listings.job_list.stalled_pods import stall_text
from dra_reports.listings.nodeclaim_progress import setup_remark
from dra_reports.listings.queue_tables import QueueReport, queue_report
from dra_reports.listings.simulation_result import Simulation
from dra_reports.listings.volume_claims import VolumeRow, volume_rows
from dra_reports.status.fault_messages import faults_text
from dra_reports.text.near_names import scheduler_hint
from dra_scheduling.basics.refusals import FoldedReason, Refusal, fold
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.collisions import Collisions
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.holds.lent_holds import passing_reservations, places_for
from dra_scheduling.cycle.nodes.gang_batches import node_holds
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.stand_ins import standing_in
from dra_scheduling.inventory.replacements import CLOSED, is_to_go
from dra_scheduling.model.crds.bindrequests import PENDING, PREPARED
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.nodeclaims.launch_failures import launch_answer
from dra_scheduling.provisioning import Nomination, nominated_nodeclaim
from dra_scheduling.state.assignments import Assignment, Outcome
from dra_scheduling.victims.borrowers import inform_reservations
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings

MOST_TRIED = 8
"""Of so many groups of nodes, the nearest ones, it is found out which single change would help."""
MOST_EQUIVALENT = 4
"""And on so many nodes of a group: what others hold there may differ, though all of them say the same."""
MOST_COMPARED = 8
"""Among so many different pending pods of a workload, one is looked for that no node takes."""


class NearestMiss(msgspec.Struct, frozen=True, kw_only=True):
    """The node that came closest, and the changes each of which alone would make it take the pod."""

    node: str
    reasons: tuple[FoldedReason, ...]
    changes: tuple[str, ...]


class Explanation(msgspec.Struct, frozen=True, kw_only=True):
    """The refusals of a pod as such, and those of every node, at the moment when the pod is decided.

    `outcome` is what became of the pod in the end, in words. There is no nearest miss where a node takes the pod.
    `supply` is what nodes to be say, where one could help. `devices` are those of a pod that is bound.
    """

    pod: Pod
    outcome: str = "pending"
    brief_outcome: str = ""
    """The `outcome` without the state of the pod's NodeClaim, if it has that."""
    reasons: tuple[FoldedReason, ...] = ()
    nodes: tuple[NodeGroup, ...] = ()
    nearest_miss: NearestMiss | None = None
    supply: ProvisioningExplanation | None = None
    devices: tuple[HeldDevice, ...] = ()
    volumes: tuple[VolumeRow, ...] = ()
    domains: tuple[TermDomains, ...] = ()
    scores: tuple[ScoreGroup, ...] = ()
    job: JobExplanation | None = None
    holds: tuple[HoldRow, ...] = ()
    queues: QueueReport = QueueReport()
    lacks_nodes: bool = False
    source: NodeSource | None = None
    line: PositionRow | None = None
    ignored: tuple[str, ...] = ()

    @property
    def remedies(self) -> list[str]:
        """What would lift `reasons`, as far as it is known."""
        return [POD_REMEDIES[one.reason] for one in self.reasons if one.reason in POD_REMEDIES]


class Listener:
    """A listener for one pod while pods are decided; `explanation` is None until it came."""

    __slots__ = ("_eviction", "explanation", "pod")

    def __init__(self, pod: Pod, eviction: EvictionSettings) -> None:
        self._eviction = eviction
        self.pod = pod
        self.explanation: Explanation | None = None

    def in_the_end(self, simulation: Simulation) -> Explanation:
        """Return the explanation once the simulation is over, also of a pod that was never attempted."""
        cluster = simulation.cluster
        found = self.explanation or _with_job(ExplainCache(cluster), self.pod, self._eviction, simulation.start)
        evictions = [
            f"is evicted from node {one.pod.spec.node_name} ({one.reason}"
            + (f" for {one.preemptor})" if one.preemptor else ")")
            for one in simulation.evictions
            if one.pod.key == self.pod.key
        ]
        if not evictions:
            return found
        is_replaced = found.pod.metadata.uid != self.pod.metadata.uid
        later = f"; its replacement: {found.outcome}" if is_replaced else ""
        return replace(found, outcome=evictions[-1] + later, brief_outcome="")

    def before(self, cluster: Cluster, pod: Pod, time: float) -> None:
        """Note what all nodes say to the pod just before it or its gang is decided."""
        own = cluster.pod(self.pod.key)
        if own is None or not cluster.is_pending(own):
            return
        job = cluster.jobs.group_of(own)
        is_attempted = pod.key == own.key or (job is not None and job.is_gang and cluster.jobs.group_of(pod) == job)
        # The attempt that chose the victims says more than the later ones, which only wait for them.
        if is_attempted and not (self.explanation and cluster.placements.promise_of(own.metadata.uid)):
            self.explanation = _with_job(ExplainCache(cluster), own, self._eviction, time)

    def after(self, outcome: Outcome) -> None:
        """Note how it ended."""
        if self.explanation is not None and outcome.pod.key == self.pod.key and isinstance(outcome, Assignment):
            self.explanation = replace(self.explanation, outcome=f"goes to node {outcome.node}", brief_outcome="")

    def planning(self, cluster: Cluster, pods: Sequence[Pod], now: str) -> None:
        """Note what every instance type says to the pod just before nodes are planned."""
        if self.explanation is not None and any(pod.key == self.pod.key for pod in pods):
            self.explanation = replace(self.explanation, supply=explain_provisioning(cluster, self.pod, now))

    def planned(self, nominations: Sequence[Nomination]) -> None:
        """Note which node the pod waits for."""
        own = next((one for one in nominations if one.pod.key == self.pod.key), None)
        if self.explanation is not None and own is not None:
            waits = f"NodeClaim {own.node_claim}" if own.node_claim else f"pods to leave node {own.node}"
            self.explanation = replace(self.explanation, outcome=f"waits for {waits}", brief_outcome="")


def explain_with_supply(
    cluster: Cluster,
    pod: Pod,
    now: str,
    eviction: EvictionSettings = DEFAULT_EVICTION,
    kept: ExplainCache | None = None,
) -> Explanation:
    """Return the explanation of a pod at this time (RFC 3339), nodes to be included. The cluster stays as it is."""
    with as_the_loop_has_it(cluster, pod, seconds_of(now)):
        explanation = _with_job(kept or ExplainCache(cluster), pod, eviction, seconds_of(now))
        reclaims_at = explanation.job.reclaims_at if explanation.job else ""
        line = with_latest_start(position_row(cluster, pod, now), reclaims_at, now)
        return _with_supply(cluster, replace(explanation, line=line), now)


def explain_briefly(kept: ExplainCache, pod: Pod, now: str, eviction: EvictionSettings | None) -> Explanation:
    """Return the same without scores, queues and position; without `eviction` also without gang and victims."""
    cluster = kept.cluster
    with as_the_loop_has_it(cluster, pod, seconds_of(now)):
        return _with_supply(cluster, _in_its_attempt(kept, pod, eviction, seconds_of(now), is_scored=False), now)


def most_telling(kept: ExplainCache, pending: Sequence[Pod]) -> Pod:
    """Return a pod that no node takes, else the first: a launcher that fits says nothing about its workers."""
    kinds: dict[str, Pod] = {}
    for pod in pending:
        spec = pod.spec
        kinds.setdefault(repr((spec.containers, spec.resource_claims, spec.node_selector, spec.affinity)), pod)
    compared = islice(kinds.values(), MOST_COMPARED if len(kinds) > 1 else 0)
    refused = (pod for pod in compared if not any(one.fits for one in _of_nodes(kept, pod, is_scored=False).nodes))
    return next(refused, pending[0])


@contextmanager
def as_the_loop_has_it(cluster: Cluster, pod: Pod, now: float) -> Iterator[None]:
    """Within the block, outdated holds have ended, the pod's stand-ins exist, and new nodes are held for gangs."""
    held_nodes = cluster.gang_nodes.holds
    expired = [one for one in cluster.holds if one.until is not None and one.until <= now]
    cluster.holds.lift(expired)
    inform_reservations(cluster)
    try:
        with cluster.clock.showing(now), standing_in(cluster, filter(cluster.is_pending, [pod])):
            pods = (one for claim in cluster.inventory.claims.values() for one in cluster.nominated_pods(claim))
            cluster.gang_nodes.update(node_holds(cluster, filter(cluster.is_pending, pods), {}, now))
            yield
    finally:
        cluster.gang_nodes.update(held_nodes)
        cluster.holds.put(*expired)


def _with_supply(cluster: Cluster, explanation: Explanation, now: str) -> Explanation:
    pod = explanation.pod
    inventory = cluster.inventory
    is_settled = explanation.reasons or any(group.fits for group in explanation.nodes) or not cluster.is_pending(pod)
    if not is_settled and (inventory.pools or inventory.claims):
        nominated = nominated_nodeclaim(cluster, pod)
        brief = "" if nominated is None else f"waits for NodeClaim {nominated.name}"
        outcome = brief or explanation.outcome
        if nominated is not None and (answer := launch_answer(nominated)):
            outcome += f", which is not launched yet: {answer}"
        elif nominated is not None:
            outcome += setup_remark(nominated, now)
        supply = explain_provisioning(cluster, pod, now)
        explanation = replace(explanation, outcome=outcome, brief_outcome=brief, supply=supply)
    return replace(explanation, source=node_source(cluster, pod, explanation.supply))


def _in_its_attempt(
    kept: ExplainCache, pod: Pod, eviction: EvictionSettings | None, time: float, *, is_scored: bool
) -> Explanation:
    """Return what nodes and job say while all that is held or promised for the pod is free."""
    cluster = kept.cluster
    holds = hold_rows(cluster, pod)
    pods = (pod, *other_members(cluster, pod)) if cluster.holds else (pod,)
    lent = places_for(cluster, pods).values()
    with cluster.statement() if lent and holds else nullcontext(), passing_reservations(cluster, pods, lent):
        if lent and holds:
            cluster.holds.lift(lent)
            cluster.reservations.rank_anew()
        with cluster.without_nomination(pod) if cluster.placements.promise_of(pod.metadata.uid) else nullcontext():
            explanation = _of_nodes(kept, pod, is_scored=is_scored)
        job = None if eviction is None else explain_job(kept, pod, eviction, time)
    return replace(explanation, holds=holds, job=job)


def _with_job(kept: ExplainCache, pod: Pod, eviction: EvictionSettings, time: float) -> Explanation:
    cluster, explanation = kept.cluster, _in_its_attempt(kept, pod, eviction, time, is_scored=True)
    if (job := explanation.job) is None:
        return explanation
    path = {name: name for name in reversed(cluster.queues.path(job.queue))} if job.queue else {}
    # The scores of one pod do not say where its gang goes.
    scores = () if job.gang else explanation.scores
    return replace(explanation, scores=scores, queues=queue_report(cluster, path) if job.queue else QueueReport())


def explain(cluster: Cluster, pod: Pod) -> Explanation:
    """Return the explanation of a pod, as the cluster is now; nothing is changed by asking."""
    return _of_nodes(ExplainCache(cluster), pod, is_scored=True)


def _of_nodes(kept: ExplainCache, pod: Pod, *, is_scored: bool) -> Explanation:
    cluster = kept.cluster
    volumes = tuple(volume_rows(cluster.volumes, pod))
    if not cluster.is_pending(pod):
        held = held_by(cluster, pod) if pod.spec.node_name and not pod.is_finished else ()
        return Explanation(pod=pod, outcome=state_text(cluster, pod), devices=held, volumes=volumes)
    pod_class = class_of(cluster, pod)
    if isinstance(pod_class, Refusal):
        return Explanation(pod=pod, reasons=fold([pod_class]), volumes=volumes)
    groups = node_groups(kept, pod_class)
    return Explanation(
        pod=pod,
        nodes=groups,
        lacks_nodes=not groups,
        nearest_miss=_nearest_miss(cluster, pod_class, groups),
        volumes=volumes,
        domains=tuple(term_domains(cluster, pod_class)),
        scores=score_groups(cluster, pod_class) if is_scored and groups and groups[0].fits else (),
    )


def class_of(cluster: Cluster, pod: Pod) -> PodClass | Refusal:
    """Return what the pod needs of nodes, or why none is asked."""
    pod_class = present_class(cluster, pod)
    # Answers are kept in a class of their own: what is only explained must not save scheduling a search, nor its steps.
    return pod_class if isinstance(pod_class, Refusal) else pod_class.apart(pod)


def state_text(cluster: Cluster, pod: Pod) -> str:
    """Return in words why a pod is not pending."""
    if pod.is_finished:
        return f"has finished ({pod.status.phase})"
    if pod.spec.node_name and pod.metadata.is_deleting:
        return f"is being deleted from node {pod.spec.node_name}"
    if pod.spec.node_name:
        faults = f", and {faults_text(cluster, pod)}" if cluster.faults.of(pod) else ""
        faults += f", and {collision.text_for(pod)}" if (collision := Collisions(cluster).of(pod)) else ""
        faults += f", but {stall}" if (stall := stall_text(cluster, pod)) else ""
        return f"is bound to node {pod.spec.node_name}{_closed_text(cluster, pod.spec.node_name)}{faults}"
    if pod.metadata.is_deleting:
        return "is being deleted"
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        missed = ": its namespace has opted in, but the pod is older, or the policy is missing (see dra doctor)"
        hint = scheduler_hint(pod.spec.scheduler_name, cluster.scheduler_names)
        return f"is left to its scheduler {pod.spec.scheduler_name}{missed if cluster.opt_in.makes_ours(pod) else hint}"
    waits = [one.status.reason for one in cluster.placements.living(pod) if one.phase in {PENDING, PREPARED}]
    return ": ".join(["has a BindRequest that is being carried out", *waits[:1]])


def _closed_text(cluster: Cluster, node: str) -> str:
    state, inventory = cluster.nodes.get(node), cluster.inventory
    claims = (inventory.claims[name] for name in (inventory.claims_of_node(state.node) if state else ()))
    closed = next(filter(None, (record_of(one, CLOSED) for one in claims if not is_to_go(one))), None)
    return "" if closed is None else f", which takes no new pods ({closed.message})"


def _nearest_miss(cluster: Cluster, pod_class: PodClass, groups: tuple[NodeGroup, ...]) -> NearestMiss | None:
    """Return the nearest node that a single change would help, else the nearest of all."""
    if not groups or groups[0].fits:
        return None
    wanted = wanted_groups(groups)
    views = (view for group in wanted[:MOST_TRIED] for view in islice(_equivalent(group), MOST_EQUIVALENT))
    tried = ((view, single_changes(cluster, pod_class, view)) for view in views)
    helped = ((view, changes) for view, changes in tried if changes)
    view, changes = next(helped, (wanted[0].view, ()))
    return NearestMiss(node=view.node, reasons=fold(view.refusals), changes=changes)


def _equivalent(group: NodeGroup) -> Iterator[NodeView]:
    yield group.view
    yield from (replace(group.view, node=name) for name in group.names if name != group.view.node)
