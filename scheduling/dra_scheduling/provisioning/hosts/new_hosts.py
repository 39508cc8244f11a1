"""The NodeClaims that NodePools could add to a plan, within their limits, reservations and back-offs."""

from collections.abc import Iterable
from itertools import product
from math import inf

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.plugins.reservation import MAY_START
from dra_scheduling.inventory import PoolTemplate
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.evaluation import evaluate_host, evaluate_new_host, unsuited
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts
from dra_scheduling.provisioning.hosts.labels import HostLabels, pinned
from dra_scheduling.provisioning.hosts.refusals import NOT_FOR_THE_POD
from dra_scheduling.provisioning.hosts.spec import HostSpec, Origin
from dra_scheduling.provisioning.nodeclaim_builder import claim_name
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.offering_backoff import REASONS, TypeBackoffs, last_answer
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlannedNode
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.provisioning.reserved_capacity import LeftOffers, ReservedCapacity
from dra_scheduling.provisioning.reserved_limits import ReservedLimits
from dra_scheduling.provisioning.who_provisions import may_plan_in
from dra_scheduling.state.node_state import has_separate_devices

NO_INSTANCE_TYPE = Refusal(
    reason="NoInstanceType", message="it has no instance types", wake=ClusterEvent.SUPPLY | ClusterEvent.NODE
)
FOR_KARPENTER = Refusal(
    reason="PlannedByKarpenter",
    message="Karpenter plans its nodes for pods without DRA or gang",
    wake=ClusterEvent.SUPPLY | ClusterEvent.CLASSES,
)
LIMIT_REACHED = Refusal(
    reason="LimitReached", message="its limits are reached", wake=ClusterEvent.SUPPLY | ClusterEvent.NODE
)


class NewHosts:
    """The source of new hosts. It only proposes them; the planner adds them."""

    def __init__(self, cluster: Cluster, hosts: Hosts, limits: Limits) -> None:
        self._cluster = cluster
        self._hosts = hosts
        self._limits = limits
        self._reserved = ReservedCapacity(cluster)
        self.reserved_limits = ReservedLimits(cluster, limits)
        self._node_failures: dict[str, str] = {}
        """By NodePool, when a machine of one of its types has failed last."""

    def left(self, template: PoolTemplate, pods: Iterable[Pod] = ()) -> LeftOffers:
        """Return what a new node of the pool may be for the pods, besides what is planned or on its way."""
        return self._reserved.left(template, self._hosts.all, pods)

    def propose(
        self, template: PoolTemplate, asked: PendingPod, variant: Variant
    ) -> tuple[PlannedNode, HostPlacement] | Refusal:
        """Return a new host of the NodePool and the pod's placement on it, or why there is none."""
        journal = self._hosts.context.journal
        point, host = len(journal), self._new_host(template, asked, variant)
        if isinstance(host, Refusal):
            return host
        placement = self._open(host, asked, variant)
        if isinstance(placement, HostPlacement):
            return host, placement
        refusal = self._with_backoffs(host, asked, variant, self._beyond_limits(host, asked, variant, placement))
        # What its DaemonSets were given is free again: the host is not to be.
        journal.rollback(point)
        return refusal

    def price_alone(self, asked: PendingPod) -> float:
        """Return the price of the new node that the pod would get by itself, infinity without one."""
        context = self._hosts.local_context
        point, context.effort.of_pod = len(context.journal), 0
        for variant, template in product(asked.variants, self._cluster.inventory.templates()):
            host = self._new_host(template, asked, variant)
            found = evaluate_new_host(host, asked, variant, context) if isinstance(host, PlannedNode) else host
            context.journal.rollback(point)
            if isinstance(host, PlannedNode) and isinstance(found, HostPlacement):
                return HostLabels(host.spec, found.requirements, found.types).price
        return inf

    def reachable(self, asked: PendingPod, key: str) -> set[str]:
        """Return the values of a label under which the pod could get a new node, if affinity and spread allowed it."""
        context, found = self._hosts.local_context, set[str]()
        point, context.effort.of_pod = len(context.journal), 0
        required = [one for one in asked.variants if not one.avoids]
        for template, variant in product(self._cluster.inventory.templates(), required):
            host = self._new_host(template, asked, variant)
            if isinstance(host, PlannedNode):
                for value in host.labels.values(key):
                    answer = evaluate_host(host, asked, variant.within((pinned(key, value),)), context)
                    if isinstance(answer, HostPlacement):
                        found.add(value)
            context.journal.rollback(point)
        return found

    def _open(self, host: PlannedNode, asked: PendingPod, variant: Variant) -> HostPlacement | Refusal:
        """Return a placement on a NodeClaim that is not written yet, without devices where the pod needs none."""
        every, plain = host.types, host.types & host.spec.table.plain
        if plain and plain != every and not asked.pod_class.has_devices:
            host.types = plain
            found = evaluate_new_host(host, asked, variant, self._hosts.context)
            if isinstance(found, HostPlacement):
                return found
            host.types = every
        return evaluate_new_host(host, asked, variant, self._hosts.context)

    def _beyond_limits(self, host: PlannedNode, asked: PendingPod, variant: Variant, refusal: Refusal) -> Refusal:
        """Return that the limits of the NodePool are reached, where a type beyond them would serve the pod."""
        within, everything = host.types, host.spec.table.everything
        if within == everything or refusal.reason in NOT_FOR_THE_POD:
            return refusal
        host.types = everything & ~within
        placement = evaluate_new_host(host, asked, variant, self._hosts.context)
        host.types = within
        return refusal if isinstance(placement, Refusal) else self._limit_reached(host.spec.node_pool, asked.pod)

    def _limit_reached(self, pool: str, pod: Pod) -> Refusal:
        if pool not in self.reserved_limits.closed_to(pod):
            return LIMIT_REACHED
        message = self.reserved_limits.message(pool)
        return replace(LIMIT_REACHED, message=message, wake=LIMIT_REACHED.wake | MAY_START)

    def _with_backoffs(self, host: PlannedNode, asked: PendingPod, variant: Variant, refusal: Refusal) -> Refusal:
        """Return the refusal with the types that would serve the pod if they had not failed lately."""
        backoffs, has_devices = host.spec.backoffs, asked.pod_class.has_devices
        if refusal.reason in REASONS.values() or not backoffs.among(host.types, has_devices=has_devices):
            return refusal
        host.spec = replace(host.spec, backoffs=TypeBackoffs())
        placement = evaluate_new_host(host, asked, variant, self._hosts.context)
        if isinstance(placement, Refusal) or not backoffs.among(placement.types, has_devices=has_devices):
            return refusal
        backed_off = backoffs.describe(placement.types, has_devices=has_devices)
        answer = last_answer(backoffs.among(placement.types, has_devices=has_devices))
        facts = replace(refusal.facts, cause="", subject="", answer=answer)
        return framed(replace(refusal, facts=facts), after=f", and {backed_off}")

    def _new_host(self, template: PoolTemplate, asked: PendingPod, variant: Variant) -> PlannedNode | Refusal:
        if not may_plan_in(self._cluster, template, asked.pod):
            return FOR_KARPENTER
        if asked.failures.closes(template.name):
            return asked.failures.refusal
        table, used_up, places = self.left(template, (asked.pod,))
        spec = HostSpec(
            name=self._free_name(template, asked.pod),
            origin=Origin.NEW,
            table=table,
            node_pool=template.name,
            taints=template.taints,
            min_values=template.min_values,
            backoffs=self._hosts.backoffs.of(self._cluster.inventory.table(template)),
            used_up=used_up,
            has_separate_devices=has_separate_devices(template.pool.spec.template.metadata.annotations),
        )
        kept = self.reserved_limits.kept_from(asked.pod, template)
        types = self._limits.within(template, table, kept) if table.everything else 0
        is_left = bool(places) and template.requirements.conflict(places) is None
        requirements = template.requirements.narrowed(places) if is_left else template.requirements
        host = PlannedNode(spec, requirements, types, {})
        if types:
            return host
        nothing = self._limit_reached(template.name, asked.pod) if table.everything else NO_INSTANCE_TYPE
        return unsuited(host, asked, variant, self._hosts.context) or nothing

    def _free_name(self, template: PoolTemplate, pod: Pod) -> str:
        number, failures = 0, self._failures_since(template, pod)
        while (name := claim_name(template.name, pod, number, failures)) in self._cluster.inventory.claims:
            number += 1
        return name

    def _failures_since(self, template: PoolTemplate, pod: Pod) -> list[str]:
        """Return what stands for the last failed binds of the pod's job, and the pool's last bad machine in its life.

        Only the last ones are stored, so that a restart and another replica find the same.
        """
        failures = self._cluster.failures
        binds = failures.binds.of_job(failures.job_of(pod)) if failures.has_any else ()
        found = sorted({failed.uid: failed.decision or str(failed.last) for failed in binds}.values())
        last = self._last_node_failure(template)
        return [*found, last] if last and seconds_of(last) >= seconds_of(pod.metadata.creation_timestamp) else found

    def _last_node_failure(self, template: PoolTemplate) -> str:
        if template.name not in self._node_failures:
            inventory = self._cluster.inventory
            kinds = (inventory.instance_type(machine.instance_type) for machine in inventory.table(template).machines)
            times = filter(None, (kind.status.last_node_failure for kind in kinds if kind is not None))
            self._node_failures[template.name] = max(times, key=seconds_of, default="")
        return self._node_failures[template.name]
