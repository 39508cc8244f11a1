"""Kueue's ClusterQueues and Cohorts as drafts. Source: `apis/kueue/v1beta2` and `v1beta1` of Kueue."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from math import inf

from dra_cli.commands.import_queues.drafts import ImportLosses, QueueDraft, with_ancestors
from dra_cli.commands.import_queues.kueue_flavors import add_kinds, add_models
from dra_cli.simulation.job_replay.kueue_terms import FlavorQuota, KueueTerms
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.model.base import ClusterScopedObject, ObjectMeta, Value
from dra_scheduling.model.crds.queues import BY_NAMESPACE, HOLD_AND_DRAIN, NO_STOP, FairSharing
from dra_scheduling.queues.amounts import GPU
from kube_cel.quantity import NANO_PER_UNIT, Quantity

_NEVER, _STRICT = "Never", "StrictFIFO"


class _Quota(Value, frozen=True):
    name: str
    nominal_quota: Quantity = Quantity(0)
    borrowing_limit: Quantity | None = None
    lending_limit: Quantity | None = None


class _FlavorQuotas(Value, frozen=True):
    name: str
    resources: tuple[_Quota, ...] = ()


class _ResourceGroup(Value, frozen=True):
    flavors: tuple[_FlavorQuotas, ...] = ()


class _FairSharing(Value, frozen=True):
    weight: Quantity = Quantity(NANO_PER_UNIT)


class _Borrowing(Value, frozen=True):
    policy: str = _NEVER


class _Preemption(Value, frozen=True):
    reclaim_within_cohort: str = _NEVER
    within_cluster_queue: str = _NEVER
    borrow_within_cohort: _Borrowing = _Borrowing()


class _AdmissionScope(Value, frozen=True):
    admission_mode: str = ""


class _Spec(Value, frozen=True):
    # ClusterQueue and Cohort
    cohort_name: str = ""
    cohort: str = ""
    parent_name: str = ""
    resource_groups: tuple[_ResourceGroup, ...] = ()
    fair_sharing: _FairSharing = _FairSharing()
    preemption: _Preemption = _Preemption()
    queueing_strategy: str = ""
    stop_policy: str = NO_STOP
    namespace_selector: object = None
    admission_checks: object = None
    admission_checks_strategy: object = None
    admission_scope: _AdmissionScope | None = None
    # LocalQueue
    cluster_queue: str = ""
    # ResourceFlavor
    node_labels: dict[str, str] | None = None
    node_taints: object = None
    tolerations: object = None
    topology_name: str = ""


_BY_USAGE = _AdmissionScope("UsageBasedAdmissionFairSharing")


class KueueObject(ClusterScopedObject, frozen=True):
    """A ClusterQueue, Cohort, LocalQueue or ResourceFlavor. Each kind has a few of the fields."""

    kind: str = ""
    spec: _Spec = _Spec()

    @property
    def parent(self) -> str:
        """The name of its Cohort."""
        return self.spec.cohort_name or self.spec.cohort or self.spec.parent_name


def kueue_drafts(objects: Sequence[KueueObject], losses: ImportLosses) -> list[QueueDraft]:
    """Return a leaf for each ClusterQueue, and a parent for each Cohort. Raises `UnusableInputError`."""
    leaves = {one.name: one for one in objects if one.kind == "ClusterQueue"}
    cohorts = {one.parent: KueueObject(ObjectMeta(name=one.parent), "Cohort") for one in objects if one.parent}
    cohorts |= {one.name: one for one in objects if one.kind == "Cohort"}
    names = {"": ""}
    for name in cohorts:
        names[name] = name
        while names[name] in leaves or (names[name] != name and names[name] in cohorts):
            names[name] += "-cohort"
            losses.add(f"Cohort {name}", "its name is that of a ClusterQueue, and gets the ending -cohort")
    flavors = {one.name: one.spec.node_labels or {} for one in objects if one.kind == "ResourceFlavor"}
    sources = {names[name]: one for name, one in cohorts.items()} | leaves
    drafts = {name: _draft(one, name, names[one.parent], flavors, losses) for name, one in sources.items()}
    for one in objects:
        for loss in _losses(one):
            losses.add(f"{one.kind} {'/'.join(filter(None, (one.metadata.namespace, one.name)))}", loss)
    if any(GPU in one.quota for one in drafts.values()):
        for name in leaves:
            if GPU not in drafts[name].quota:
                # Kueue admits no request for a resource that the queue does not cover.
                drafts[name].quota[GPU] = drafts[name].limit[GPU] = 0
    elif drafts:
        losses.add("all ClusterQueues", "no quota is one of GPUs, so each queue may use any number of them")
    summed = _summed(drafts)
    has_models = add_models(drafts, flavors, losses)
    has_kinds = add_kinds(drafts, losses)
    for name, draft in drafts.items():
        _note_sums(sources[name], draft.subject, losses, has_models=has_models, has_kinds=has_kinds)
    return summed


def _note_sums(
    source: KueueObject, subject: str, losses: ImportLosses, *, has_models: bool, has_kinds: bool = False
) -> None:
    """Note the quotas that are added up."""
    flavors = (one for group in source.spec.resource_groups for one in group.flavors)
    parts = [
        (losses.resource(subject, one.name), flavor.name, one.name) for flavor in flavors for one in flavor.resources
    ]
    sums = grouped_by(parts, lambda one: (one[0], one[1] if has_models and one[0] == GPU else ""))
    for (resource, model), summed in sums.items():
        is_kept_apart = has_kinds and resource == GPU and not model and len({one[2] for one in summed}) == len(summed)
        if resource and summed[1:] and not is_kept_apart:
            names = " and ".join(f"{name} of {flavor}" for _, flavor, name in summed)
            losses.add(subject, f"the quotas for {names} become one of {model or f'{resource}, for any node'}")
    if sum(bool(model) for _, model in sums) > 1:
        losses.add(subject, "the order of flavors is lost: here a pod takes one with room, within quota if it can")


def _draft(
    source: KueueObject, name: str, parent: str, flavors: Mapping[str, dict[str, str]], losses: ImportLosses
) -> QueueDraft:
    """Return a queue with its own quota, and with what it may borrow in place of its limit."""
    subject, weight = f"{source.kind} {source.name}", source.spec.fair_sharing.weight.nano / NANO_PER_UNIT
    draft = QueueDraft(name=name, subject=subject, parent=parent, weight=weight)
    draft.stop_policy = "" if source.spec.stop_policy == NO_STOP else source.spec.stop_policy
    draft.fair_sharing = FairSharing(BY_NAMESPACE) if source.spec.admission_scope == _BY_USAGE else None
    by_flavor: defaultdict[tuple[str, str], list[_Quota]] = defaultdict(list)
    for flavor in (one for group in source.spec.resource_groups for one in group.flavors):
        if flavor.name not in flavors:
            losses.add(f"ResourceFlavor {flavor.name}", "it is not in the input, so it has all nodes")
        for quota in flavor.resources:
            if resource := losses.resource(subject, quota.name):
                more = inf if quota.borrowing_limit is None else quota.borrowing_limit.nano
                nominal, more = (losses.in_our_units(quota.name, one) for one in (quota.nominal_quota.nano, more))
                draft.quota[resource] = draft.quota.get(resource, 0) + nominal
                draft.limit[resource] = draft.limit.get(resource, 0) + more
                by_flavor[flavor.name, resource].append(quota)
                draft.kinds += (_flavor_quota(flavor.name, quota.name, [quota]),) * (resource == GPU)
            if quota.lending_limit is not None:
                losses.add(subject, "lendingLimit is not exact: here others together may borrow more until reclaimed")
    draft.flavors = tuple(_flavor_quota(*key, quotas, losses.in_our_units) for key, quotas in by_flavor.items())
    draft.annotations = KueueTerms(
        # A replay admits jobs as Kueue does.
        quotas=tuple(_flavor_quota(*key, quotas) for key, quotas in by_flavor.items()),
        node_labels={flavor: flavors[flavor] for flavor, _ in by_flavor if flavors.get(flavor)},
        is_strict=source.spec.queueing_strategy == _STRICT,
    ).annotations()
    return draft


def _flavor_quota(
    flavor: str, resource: str, quotas: Sequence[_Quota], counted: Callable[[str, float], float] = lambda _, one: one
) -> FlavorQuota:
    """Return the sum of the quotas that count for one of our resources, each as it is `counted`."""
    nominal = sum(counted(one.name, one.nominal_quota.nano) for one in quotas) / NANO_PER_UNIT
    borrowed = sum(
        inf if one.borrowing_limit is None else counted(one.name, one.borrowing_limit.nano) for one in quotas
    )
    lent = sum(inf if one.lending_limit is None else counted(one.name, one.lending_limit.nano) for one in quotas)
    return FlavorQuota(
        flavor, resource, nominal, *(None if one == inf else one / NANO_PER_UNIT for one in (borrowed, lent))
    )


def _summed(drafts: dict[str, QueueDraft]) -> list[QueueDraft]:
    """Give each Cohort the quotas below it too. Nothing can be borrowed from outside a tree."""
    tree = with_ancestors(drafts)
    for draft, above in reversed(tree):
        for parent in above[:1]:
            for resource, amount in draft.quota.items():
                parent.quota[resource] = parent.quota.get(resource, 0) + amount
        for cohort in above:
            # It may borrow any amount of a flavor that it does not list.
            listed = {(one.flavor, one.resource) for one in cohort.flavors}
            cohort.limit |= {one.resource: inf for one in draft.flavors if (one.flavor, one.resource) not in listed}
    for draft, above in tree:
        for resource, amount in draft.quota.items():
            limit = amount + (draft.limit.get(resource, inf) if above else 0)
            draft.limit[resource] = limit if all(limit <= one.limit[resource] for one in above) else inf
    return [draft for draft, _ in tree]


def _losses(source: KueueObject) -> Iterator[str]:
    spec, preemption = source.spec, source.spec.preemption
    is_queue = source.kind == "ClusterQueue"
    found = {
        "the tie to namespaces is lost: here any namespace may name any Queue, "
        "by the label kai.scheduler/queue with the name of the ClusterQueue": (
            spec.cluster_queue or spec.namespace_selector
        ),
        "here pods do not get its labels and tolerations, and may also run on nodes of no flavor": (
            spec.node_labels or spec.node_taints or spec.tolerations
        ),
        "topologyName is lost: here jobs name a Topology themselves": spec.topology_name,
        "StrictFIFO is lost: here a job that does not fit blocks no other": spec.queueing_strategy == _STRICT,
        "stopPolicy is lost: here only a whole Queue can be paused": spec.cluster_queue and spec.stop_policy != NO_STOP,
        "HoldAndDrain changes: here pods are evicted, and their Jobs not suspended": (
            is_queue and spec.stop_policy == HOLD_AND_DRAIN
        ),
        "admission checks are lost: here none is made": spec.admission_checks or spec.admission_checks_strategy,
        "admissionScope changes: here namespaces take turns, and not LocalQueues": spec.admission_scope == _BY_USAGE,
        "fairSharing.weight is lost: here only Queues have weights": (
            spec.cluster_queue and spec.fair_sharing != _FairSharing()
        ),
        f"withinClusterQueue {preemption.within_cluster_queue} is lost: "
        "here jobs preempt exactly those of a lower priority": (
            is_queue and preemption.within_cluster_queue != "LowerPriority"
        ),
        f"reclaimWithinCohort {preemption.reclaim_within_cohort} is lost: "
        "here quota is reclaimed from preemptible jobs of any priority": (
            is_queue and source.parent and preemption.reclaim_within_cohort != "Any"
        ),
        "borrowWithinCohort is lost: here only quota and fair share count between Queues, not priorities": (
            preemption.borrow_within_cohort.policy != _NEVER
        ),
    }
    return (loss for loss, applies in found.items() if applies)
