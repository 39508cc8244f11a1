"""The changes that a job's owner could make to it. They are only proposed here; `advice` tries them."""

from collections.abc import Callable, Collection, Iterator, Sequence
from enum import StrEnum
from functools import partial
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.explain.attribute_values import label_values
from dra_reports.explain.job_trial import Edit, JobTrial, TrialChange
from dra_reports.explain.node_rows import NodeGroup
from dra_reports.explain.recreation import TEMPLATE, workload_to_recreate
from dra_reports.explain.remedies import shortened_selector
from dra_reports.text.near_names import near_keys
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.pod_requests import container_requests
from dra_scheduling.basics.resources import CPU, amount_text, in_base_units
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.maintenance import STEP_SECONDS
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.fit.plugins.taint_toleration import untolerated
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.members.membership import GroupSource
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.jobs.run_times import UNDECLARED, declared_run_time, queue_run_times
from dra_scheduling.model.claims import EXACT_COUNT, DeviceClaim, ExactDeviceRequest, ResourceClaim, ResourceClaimSpec
from dra_scheduling.model.crds.podgroups import (
    DEFAULT_QUEUE,
    PREEMPTIBILITY_LABEL,
    PREEMPTIBLE,
    QUEUE_LABEL,
    SEMI_PREEMPTIBLE,
    PodGroup,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import share_named
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL
from dra_scheduling.model.node_faults import CONDITION_TAINT
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pod_topology import NO_POD_AFFINITY
from dra_scheduling.model.pods import Container, NodeAffinity, Pod, PodSpec, claim_keys
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.nodeclaims.conditions import DRIVERS_TAINT
from dra_scheduling.nodeclaims.initialization import EPHEMERAL, READINESS_PREFIX
from kube_cel.quantity import NANO_PER_MILLI, NANO_PER_UNIT, Quantity

MOST_OF_A_KIND = 3
NOT_TO_TOLERATE = (
    *("node.kubernetes.io/", "karpenter.sh/", "ToBeDeletedByClusterAutoscaler", READINESS_PREFIX, DRIVERS_TAINT),
    *(key for key, _ in EPHEMERAL),
    *("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master", "CriticalAddonsOnly"),
)
"""How the taints begin of nodes that are starting, broken, cordoned, about to go, or kept for the cluster itself."""
KUEUE_GATES = "kueue.x-k8s.io/"
MINUTE = 60
GIBIBYTE, MEBIBYTE = 1 << 30, 1 << 20


class RemedyKind(StrEnum):
    """What a remedy changes."""

    REMOVE_GATES = "RemoveGates"
    RECREATE_PODS = "RecreatePods"
    CORRECT_NAMESPACE = "CorrectNamespace"
    CORRECT_QUEUE = "CorrectQueue"
    CREATE_QUEUE = "CreateQueue"
    SERVE_RESOURCE = "ServeResource"
    ALLOW_UNAVAILABLE = "AllowUnavailable"
    ALLOW_DISRUPTION = "AllowDisruption"
    JOBS_END = "JobsEnd"
    DECLARE_RUN_TIME = "DeclareRunTime"
    RAISE_LIMIT = "RaiseLimit"
    BORROW = "Borrow"
    REPAIR_NODE = "RepairNode"
    UNCORDON = "Uncordon"
    TOLERATE_TAINT = "TolerateTaint"
    DROP_NODE_SELECTOR = "DropNodeSelector"
    DROP_POD_RULE = "DropPodRule"
    PREFER_TOPOLOGY = "PreferTopology"
    FEWER_DEVICES = "FewerDevices"
    SMALLER_REQUEST = "SmallerRequest"
    SMALLER_GANG = "SmallerGang"
    DROP_SELECTOR = "DropSelector"
    DROP_CONSTRAINT = "DropConstraint"
    TOLERATE_DEVICE_TAINT = "TolerateDeviceTaint"


OF_POD_TEMPLATE = frozenset(
    {
        *(RemedyKind.CORRECT_QUEUE, RemedyKind.TOLERATE_TAINT, RemedyKind.DROP_NODE_SELECTOR),
        *(RemedyKind.DROP_POD_RULE, RemedyKind.SMALLER_REQUEST),
    }
)


class Proposal(NamedTuple):
    """A change, and the instruction for it. `jobs` are all those that have to end; the text names only some.

    `source` is the claim or template that is changed.
    """

    kind: RemedyKind
    text: str
    change: TrialChange
    jobs: tuple[str, ...] = ()
    source: str = ""


def without_gates(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the removal of the scheduling gates. Not of Kueue's: the job would run without quota."""
    gates = sorted({gate.name for pod in trial.pods for gate in pod.spec.scheduling_gates})
    if gates and not any(name.startswith(KUEUE_GATES) for name in gates):
        text = f"remove the scheduling gate{'s' if gates[1:] else ''} {', '.join(gates)}"
        yield Proposal(RemedyKind.REMOVE_GATES, text, _of_specs(trial, partial(replace, scheduling_gates=())))


def with_new_claims(trial: JobTrial) -> Iterator[Proposal]:
    """Yield new pods, if a template was replaced after their claims were made."""
    if old := [one for one in _sources(trial) if any(each.spec.devices != one.devices for each in one.claims)]:
        workload = workload_to_recreate(trial.cluster, trial.lead)
        names = " and ".join(one.called for one in old)
        text = f"recreate {workload}{' or ' if workload else ''}its pods: their claims are from an earlier {names}"
        edits = [edit for one in old for edit in one.changed().edits]
        yield Proposal(RemedyKind.RECREATE_PODS, text, TrialChange(edits))


def near_queue(cluster: Cluster, missing: str) -> str:
    """Return the usable queue that a missing one may be a misspelling of, else nothing."""
    tree = cluster.queues
    usable = [ObjectKey("", name) for name in tree.objects if not (tree.refusal(name) or tree.children(name))]
    near = near_keys(ObjectKey("", missing), usable) if missing != DEFAULT_QUEUE else []
    return near[0].name if near else ""


def in_near_queue(trial: JobTrial, missing: str) -> Iterator[Proposal]:
    """Yield the queue with a similar name in place of a missing one."""
    name, jobs = near_queue(trial.cluster, missing), trial.cluster.jobs
    if name and jobs.has_namespace_queue(trial.lead):
        old = trial.cluster.namespaces[trial.lead.metadata.namespace]
        new = replace(old, metadata=replace(old.metadata, labels={**old.metadata.labels, NAMESPACE_QUEUE_LABEL: name}))
        group = jobs.groups.get(jobs.job_of(trial.lead).key)
        edits = _of_group(group, queue=name).edits if isinstance(group, PodGroup) else ()
        text = f"correct the label {NAMESPACE_QUEUE_LABEL} of namespace {old.name} to {name}"
        yield Proposal(RemedyKind.CORRECT_NAMESPACE, text, TrialChange([Edit(old, new), *edits]))
    elif name:
        change = _with_label(trial, QUEUE_LABEL, "queue", name)
        yield Proposal(RemedyKind.CORRECT_QUEUE, f"name the queue {name} instead of {missing}", change)


def as_borrower(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the label with which a job or service may exceed its quota, unless its owner has chosen another value."""
    jobs = trial.cluster.jobs
    job, replica = jobs.job_of(trial.lead), jobs.services.replica_of(trial.lead)
    if not trial.cluster.queues or job.may_borrow_whole or job.preemptibility or job.manager:
        return
    if replica:
        text = f"label {replica.service.kind} {replica.service.name} with {PREEMPTIBILITY_LABEL}={SEMI_PREEMPTIBLE}"
        change = _with_label(trial, PREEMPTIBILITY_LABEL, "preemptibility", SEMI_PREEMPTIBLE)
        yield Proposal(RemedyKind.BORROW, f"{text}: replicas above the quota then borrow, and can be evicted", change)
    else:
        whose = jobs.labelled_for(trial.lead)
        text = f"label {whose} with {PREEMPTIBILITY_LABEL}={PREEMPTIBLE}"
        member = jobs.membership(trial.lead)
        if member is not None and member.source is GroupSource.USER and isinstance(jobs.groups.get(job.key), PodGroup):
            text = f"set spec.preemptibility of {whose} to {PREEMPTIBLE}"
        change = _with_label(trial, PREEMPTIBILITY_LABEL, "preemptibility", PREEMPTIBLE)
        yield Proposal(RemedyKind.BORROW, f"{text}, so that it can borrow and be evicted", change)


def _with_label(trial: JobTrial, key: str, field: str, value: str) -> TrialChange:
    """Return the change of a label, and of the PodGroup's field that is derived from it."""
    jobs = trial.cluster.jobs
    labelled: list[BatchJob | Pod | None] = [jobs.batch_job_of(trial.lead), *trial.pods]
    edits = [
        Edit(one, replace(one, metadata=replace(one.metadata, labels={**one.metadata.labels, key: value})))
        for one in labelled
        if one is not None
    ]
    if isinstance(group := jobs.groups.get(jobs.job_of(trial.lead).key), PodGroup):
        edits += _of_group(group, **{field: value}).edits
    return TrialChange(edits)


def with_run_time(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the run times that open nodes before a maintenance, or reserved room if it has none; longest first."""
    if trial.cluster.jobs.lifetime(trial.lead) is Lifetime.SERVICE:
        return
    reserved, windows = trial.cluster.reservations, trial.cluster.maintenance.closed_to(trial.lead)
    ends = {one.start - STEP_SECONDS for one in windows}
    if reserved.terms and declared_run_time(trial.cluster.jobs, trial.lead) == UNDECLARED:
        ends |= {reserved.terms[key].lent_until or 0.0 for key in reserved.closed_among(trial.lead, reserved.terms)}
    ends = {min(one, reserved.now + queue_run_times(trial.cluster.jobs, trial.lead).longest) for one in ends}
    for end in sorted((one for one in ends if one >= reserved.now + MINUTE), reverse=True)[:MOST_OF_A_KIND]:
        longest = f"{(end - reserved.now) // MINUTE:.0f}m"
        text = f"if it ends by {time_of(end)}, declare its run time (now at most {longest})"
        notes = ((pod, {**pod.metadata.annotations, RUN_TIME_ANNOTATION: longest}) for pod in trial.pods)
        edits = [Edit(pod, replace(pod, metadata=replace(pod.metadata, annotations=one))) for pod, one in notes]
        text += f" in the annotation {RUN_TIME_ANNOTATION}"
        yield Proposal(RemedyKind.DECLARE_RUN_TIME, text, TrialChange(edits))


def looser_placement(trial: JobTrial, groups: Sequence[NodeGroup]) -> Iterator[Proposal]:
    """Yield tolerations, and the removal of each rule that ties the pods to some nodes."""
    pod, nodes = trial.lead, trial.cluster.nodes
    taints = (untolerated(nodes[group.view.node].node.spec.taints, pod) for group in groups)
    keys = dict.fromkeys(tuple(sorted({one.key for one in some})) for some in taints)
    faults = {CONDITION_TAINT, *trial.cluster.faults.marks.taints}
    harmless = (some for some in keys if some and faults.isdisjoint(some))
    usable = (some for some in harmless if not any(key.startswith(NOT_TO_TOLERATE) for key in some))
    for some in islice(usable, MOST_OF_A_KIND):
        text = f"let its pods tolerate the taint{'s' if some[1:] else ''} {', '.join(some)}"
        yield Proposal(RemedyKind.TOLERATE_TAINT, text, _of_specs(trial, partial(_tolerating, some)))
    added, flavors = _added_by_kueue(trial).union(_added_by_policy(trial)), _flavors_text(trial)
    for key in islice((one for one in pod.spec.node_selector if one not in added), MOST_OF_A_KIND):
        own, values = pod.spec.node_selector[key], label_values(trial.cluster, key)
        for meant in [one for one in values if own not in values and own.casefold() in one.casefold()][:MOST_OF_A_KIND]:
            text = f"select {key}={meant} instead of {own} in its nodeSelector"
            yield Proposal(RemedyKind.DROP_NODE_SELECTOR, text, _of_specs(trial, partial(_reselected, key, meant)))
        # ResourceFlavors are not read, and a label that both have looks like the job's own.
        text = f"remove {key} from its nodeSelector" + (f", unless {flavors} sets it too" if flavors else "")
        yield Proposal(RemedyKind.DROP_NODE_SELECTOR, text, _of_specs(trial, partial(_unselected, {key})))
    rules: dict[str, Callable[[PodSpec], PodSpec]] = {
        "nodeAffinity": lambda spec: replace(spec, affinity=replace(spec.affinity, node_affinity=NodeAffinity())),
        "podAffinity": lambda spec: replace(spec, affinity=replace(spec.affinity, pod_affinity=NO_POD_AFFINITY)),
        "podAntiAffinity": lambda spec: replace(
            spec, affinity=replace(spec.affinity, pod_anti_affinity=NO_POD_AFFINITY)
        ),
        "topologySpreadConstraints": partial(replace, topology_spread_constraints=()),
    }
    for name, edit in rules.items():
        if (change := _of_specs(trial, edit)).edits:
            yield Proposal(RemedyKind.DROP_POD_RULE, f"remove its {name}", change)
    if (group := _plain_group(trial)) and (level := group.spec.topology_constraint.required_topology_level):
        loose = replace(group.spec.topology_constraint, required_topology_level="", preferred_topology_level=level)
        text = f"make the topology level {level} preferred instead of required"
        yield Proposal(RemedyKind.PREFER_TOPOLOGY, text, _of_group(group, topology_constraint=loose))


def flavor_cause(trial: JobTrial) -> str:
    """Return a sentence on the labels that Kueue has added, if the job would have room without them."""
    added, flavors = _added_by_kueue(trial).difference(_added_by_policy(trial)), _flavors_text(trial)
    labels = [f"{key}={value}" for key, value in trial.lead.spec.node_selector.items() if key in added]
    if not (labels and flavors and trial.fits(_of_specs(trial, partial(_unselected, added)))):
        return ""
    return f"Other nodes have room, but Kueue has admitted it to {flavors}, on nodes with {', '.join(labels)}"


def own_nodes_step(trial: JobTrial) -> str:
    """Return the advice to label nodes, if the job would have room without the selector for our own nodes."""
    added = _added_by_policy(trial)
    if not (added and trial.fits(_of_specs(trial, partial(_unselected, set(added))))):
        return ""
    labels = ", ".join(f"{key}={value}" for key, value in added.items())
    return f"ask an administrator to label and taint nodes for this scheduler: admission keeps its pods to {labels}"


def _added_by_policy(trial: JobTrial) -> dict[str, str]:
    """Return the part of the node selector that admission would add again."""
    pod = trial.lead
    again = trial.cluster.opt_in.admitted(replace(pod, spec=replace(pod.spec, node_selector={}))).spec.node_selector
    return {key: value for key, value in again.items() if pod.spec.node_selector.get(key) == value}


def _added_by_kueue(trial: JobTrial) -> set[str]:
    """Return the keys of node selectors that the Workload does not ask for. Each admission adds them again."""
    kueue, added = trial.cluster.jobs.kueue, set[str]()
    for pod in (one for one in trial.pods if kueue.has(one.key)):
        asked = kueue.template_of(pod.key)
        added |= pod.spec.node_selector.keys() - (asked.spec.node_selector.keys() if asked else set())
    return added


def _flavors_text(trial: JobTrial) -> str:
    flavors = trial.cluster.jobs.kueue.flavors_of(trial.lead.key)
    return f"ResourceFlavor {', '.join(flavors)}" if flavors else ""


def smaller_job(trial: JobTrial) -> Iterator[Proposal]:
    """Yield for each amount that the job asks for the largest smaller one that has room."""
    each = " per pod" if len(trial.pods) > 1 else ""
    for request in _requests(trial):
        wanted = request.exactly.wanted if request.exactly.mode == EXACT_COUNT else 1
        if count := _largest(trial, range(1, wanted), request.with_count):
            text = f"ask for {count} instead of {wanted} devices in {request.called}"
            yield Proposal(RemedyKind.FEWER_DEVICES, text, request.with_count(count), source=request.source.called)
    amounts = in_base_units(item for one in trial.lead.spec.containers for item in container_requests(one).items())
    for name, wanted in amounts.items():
        unit, change = _unit_of(name, wanted), partial(_with_request, trial, name)
        if _only_container(trial.lead.spec, name) and (amount := _largest(trial, range(unit, wanted, unit), change)):
            text = f"request {amount_text(name, amount)} instead of {amount_text(name, wanted)} {name}{each}"
            yield Proposal(RemedyKind.SMALLER_REQUEST, text, change(amount))
    # Under Kueue the admission sets the minimum.
    is_own = not trial.cluster.jobs.job_of(trial.lead).admitted_by
    if is_own and (group := _plain_group(trial)) and (minimum := group.spec.min_member or 1) > 1:
        lowered = partial(_with_minimum, trial, group)
        if size := _largest(trial, range(1, minimum), lowered):
            where = f" (annotation {MIN_MEMBER_ANNOTATION})" if _annotated(trial) else ""
            text = f"lower the gang's minimum from {minimum} pods to {size}{where}"
            yield Proposal(RemedyKind.SMALLER_GANG, text, lowered(size))


def other_devices(trial: JobTrial, groups: Sequence[NodeGroup]) -> Iterator[Proposal]:
    """Yield the removal of each selector and constraint, and tolerations for the taints of devices."""
    for request in _requests(trial):
        every = request.exactly.selectors
        for one in every[:MOST_OF_A_KIND]:
            expression = one.cel.expression if one.cel else ""
            text = f"remove the selector {shortened_selector(expression)} from {request.called}"
            change = request.changed(selectors=tuple(other for other in every if other != one))
            yield Proposal(RemedyKind.DROP_SELECTOR, text, change, source=request.source.called)
    for source in _sources(trial):
        rules = source.devices.constraints
        for rule in rules[:MOST_OF_A_KIND]:
            text = f"remove the constraint on {rule.match_attribute or rule.distinct_attribute} from {source.called}"
            change = source.changed(constraints=tuple(other for other in rules if other != rule))
            yield Proposal(RemedyKind.DROP_CONSTRAINT, text, change, source=source.called)
    faults = trial.cluster.faults.marks.taints
    for key in [one for one in _device_taints(trial, groups) if one not in faults][:MOST_OF_A_KIND]:
        for request in _requests(trial):
            change = request.changed(tolerations=(*request.exactly.tolerations, Toleration(key, "Exists")))
            text = f"tolerate the taint {key} in {request.called}, unless it marks a fault"
            yield Proposal(RemedyKind.TOLERATE_DEVICE_TAINT, text, change, source=request.source.called)


class _ClaimSource(NamedTuple):
    """What the user has written, a template or a claim, with the job's claims that come from it."""

    called: str
    claims: Sequence[ResourceClaim]
    devices: DeviceClaim

    def changed(self, **fields: object) -> TrialChange:
        spec = ResourceClaimSpec(replace(self.devices, **fields))
        return TrialChange([Edit(one, replace(one, spec=spec)) for one in self.claims])


class _Request(NamedTuple):
    """A request without alternatives."""

    source: _ClaimSource
    name: str
    exactly: ExactDeviceRequest

    @property
    def called(self) -> str:
        return (
            f"request {self.name} of {self.source.called}" if self.source.devices.requests[1:] else self.source.called
        )

    def changed(self, **fields: object) -> TrialChange:
        exactly, every = replace(self.exactly, **fields), self.source.devices.requests
        requests = tuple(replace(one, exactly=exactly) if one.name == self.name else one for one in every)
        return self.source.changed(requests=requests)

    def with_count(self, count: int) -> TrialChange:
        return self.changed(count=count)


def _sources(trial: JobTrial) -> list[_ClaimSource]:
    found: dict[str, dict[str, ResourceClaim]] = {}
    asked: dict[str, DeviceClaim] = {}
    for pod in trial.pods:
        keys = claim_keys(pod)
        for entry in pod.spec.resource_claims:
            claim = trial.cluster.claims.get(keys[entry.name]) if entry.name in keys else None
            template = entry.resource_claim_template_name
            # The template of a fraction is the operator's.
            if claim is not None and claim.status.allocation is None and not share_named(template):
                called = f"{TEMPLATE} {template}" if template else f"ResourceClaim {claim.key.name}"
                found.setdefault(called, {})[claim.key.name] = claim
                asked.setdefault(called, _asked_now(trial.cluster, claim, template))
    return [_ClaimSource(one, list(found[one].values()), asked[one]) for one in islice(found, MOST_OF_A_KIND)]


def _asked_now(cluster: Cluster, claim: ResourceClaim, template: str) -> DeviceClaim:
    """Return what a new pod would ask for. A claim that is younger than its template differs only by admission."""
    known = cluster.inventory.claim_templates.get(ObjectKey(claim.key.namespace, template))
    if known is None or "" < known.metadata.creation_timestamp < claim.metadata.creation_timestamp:
        return claim.spec.devices
    return known.spec.spec.devices


def _requests(trial: JobTrial) -> Iterator[_Request]:
    for source in _sources(trial):
        for one in source.devices.requests[:MOST_OF_A_KIND]:
            if one.exactly is not None:
                yield _Request(source, one.name, one.exactly)


def _device_taints(trial: JobTrial, groups: Sequence[NodeGroup]) -> list[str]:
    """Return the keys of the taints that keep matching devices from the job, those of the nearest nodes first."""
    cluster, pod_class = trial.cluster, present_class(trial.cluster, trial.lead)
    claims = pod_class.claims if isinstance(pod_class, PodClass) else ()
    criteria = [one.criteria for claim in claims for request in claim.requests for one in request.alternatives]
    nodes = (cluster.nodes[one.view.node] for one in groups if any(count.tainted for count in one.view.requests))
    spaces = (SearchSpace(cluster.pools.on_node(one.place), cluster.ledger) for one in islice(nodes, MOST_OF_A_KIND))
    taints = (taint for space in spaces for one in criteria for taint in space.verdict(one).taints)
    return list(dict.fromkeys(taint.partition(":")[0].partition("=")[0] for taint in taints))


def _largest(trial: JobTrial, amounts: range, change: Callable[[int], TrialChange]) -> int:
    """Return the largest amount that was found to have room, 0 if not even the smallest has."""
    if not amounts or not trial.fits(change(amounts[0])):
        return 0
    while amounts[1:] and not trial.is_spent:
        # An amount may be too large for `len`.
        middle = ((amounts[-1] - amounts[0]) // amounts.step + 1) // 2
        amounts = amounts[middle:] if trial.fits(change(amounts[middle])) else amounts[:middle]
    return amounts[0]


def _unit_of(name: str, wanted: int) -> int:
    """Return the steps in which people write such an amount."""
    if name == CPU:
        return 1_000 if wanted > 2_000 else 100  # noqa: PLR2004 - two cores
    return GIBIBYTE if wanted > 2 * GIBIBYTE else 64 * MEBIBYTE if wanted > MEBIBYTE else 1


def _only_container(spec: PodSpec, name: str) -> Container | None:
    asking = [one for one in spec.containers if name in container_requests(one)]
    return asking[0] if len(asking) == 1 else None


def _with_request(trial: JobTrial, name: str, amount: int) -> TrialChange:
    """Return the change of those pods that ask for as much as the explained one."""
    quantity, lead = Quantity(amount * (NANO_PER_MILLI if name == CPU else NANO_PER_UNIT)), trial.lead.spec

    def asked(spec: PodSpec) -> Quantity | None:
        return container_requests(one)[name] if (one := _only_container(spec, name)) else None

    def lowered(one: Container) -> Container:
        requests, limits = one.resources.requests | {name: quantity}, one.resources.limits
        limits = limits | {name: quantity} if name in limits else limits
        return replace(one, resources=replace(one.resources, requests=requests, limits=limits))

    def edit(spec: PodSpec) -> PodSpec:
        containers = tuple(lowered(one) if name in container_requests(one) else one for one in spec.containers)
        return replace(spec, containers=containers) if asked(spec) == asked(lead) else spec

    return _of_specs(trial, edit)


def _of_specs(trial: JobTrial, edit: Callable[[PodSpec], PodSpec]) -> TrialChange:
    edited: Iterator[tuple[Pod, PodSpec]] = ((pod, edit(pod.spec)) for pod in trial.pods)
    return TrialChange([Edit(pod, replace(pod, spec=spec)) for pod, spec in edited if spec != pod.spec])


def _tolerating(keys: Sequence[str], spec: PodSpec) -> PodSpec:
    return replace(spec, tolerations=(*spec.tolerations, *(Toleration(key, "Exists") for key in keys)))


def _reselected(key: str, value: str, spec: PodSpec) -> PodSpec:
    return replace(spec, node_selector={**spec.node_selector, key: value}) if key in spec.node_selector else spec


def _unselected(keys: Collection[str], spec: PodSpec) -> PodSpec:
    return replace(spec, node_selector={key: value for key, value in spec.node_selector.items() if key not in keys})


def _plain_group(trial: JobTrial) -> PodGroup | None:
    """Return the job's PodGroup, if it has no subgroups and nothing of it runs."""
    jobs = trial.cluster.jobs
    job = jobs.job_of(trial.lead)
    group = jobs.groups.get(job.key)
    return group if isinstance(group, PodGroup) and not (group.spec.sub_groups or jobs.places(job)) else None


def _with_minimum(trial: JobTrial, group: PodGroup, size: int) -> TrialChange:
    """Return the change of the group, and of the annotation that it was derived from."""
    edits = list(_of_group(group, min_member=size).edits)
    for one in _annotated(trial):
        notes = {**one.metadata.annotations, MIN_MEMBER_ANNOTATION: str(size)}
        edits.append(Edit(one, replace(one, metadata=replace(one.metadata, annotations=notes))))
    return TrialChange(edits)


def _annotated(trial: JobTrial) -> list[BatchJob | Pod]:
    """Return the Job and the pods that state the gang's minimum."""
    every: list[BatchJob | Pod | None] = [trial.cluster.jobs.batch_job_of(trial.lead), *trial.pods]
    return [one for one in every if one is not None and MIN_MEMBER_ANNOTATION in one.metadata.annotations]


def _of_group(group: PodGroup, **fields: object) -> TrialChange:
    return TrialChange([Edit(group, replace(group, spec=replace(group.spec, **fields)))])
