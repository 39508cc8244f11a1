"""What would make a node take a pod. Each text completes a sentence after "if".

For most refusals the remedy follows from the reason. For devices, single changes are tried, and named if they help.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import chain, islice
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.explain.node_rows import NodeView
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import Alternative, ParsedClaim, ParsedRequest
from dra_scheduling.allocation.claims.validation import subject
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.allocation.prioritized_list import choose
from dra_scheduling.allocation.refusals import SHOWN_SELECTOR
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.mappings import grouped_by, largest_of
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.devices.ledger import Holder, Source, holder_of, special_holder
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING, REJECTS_PODS

REMEDIES = {
    "NodeBeingSetUp": "the node is initialized",
    "NodeAvoided": "the time is over, or the EvictionRecord of the gang is deleted",
    BINDS_KEEP_FAILING: "the time is over; the pod's Events BindFailed say what has failed",
    REJECTS_PODS: "the time is over; the status of its failed pods says what kubelet lacks",
    "YieldingToScheduler": "the other scheduler has bound or refused its pods",
    "NodeHeldForGang": "the gang has started or the pod has a higher priority; or the replaced node is deleted",
    "NodeReserved": "the reserving job has started, or the pod ends in time or has a higher priority in its queue",
    "NodeFaulty": "the node is repaired, so that its monitor clears the condition",
    "NodeUnschedulable": "the node is uncordoned",
    "MaintenanceAhead": "the pod has a run time that ends before the maintenance, or the maintenance is over",
    "NodeInMaintenance": "the maintenance is over, or its annotations are removed from the node",
    "NodeNameMismatch": "the pod does not name another node in spec.nodeName",
    "UntoleratedTaint": "the pod tolerates the taints of the node",
    "NodeSelectorMismatch": "the node gets the labels of the pod's node selector",
    "NodeAffinityMismatch": "the node meets the pod's required node affinity",
    "HostPortTaken": "the host ports of the pod become free on the node",
    "AnnouncedTwice": "the pods that got GPUs from the other of the two end, or the node's devices are separate",
    "TooManyPods": "another pod leaves the node",
    "InsufficientResource": "that much becomes free on it, or it gets larger",
    "FeatureNotDeclared": "its kubelet has the feature, by an upgrade or a feature gate",
    "PodAffinityMismatch": "a pod that matches all required terms runs in its domain, or the terms are only preferred",
    "PodAntiAffinityMismatch": "the matching pods leave its domain, or the term is only preferred",
    "ExistingPodsAntiAffinity": "the pods with that term leave its domain, or the term does not select this pod",
    "TopologySpreadSkew": "the other domains catch up, maxSkew is raised, or the constraint is ScheduleAnyway",
    "TopologyLabelMissing": "it gets the label, with the value of an open domain",
    "VolumeNotFound": "the claim is created again, with a volume that exists",
    "VolumeNodeAffinityConflict": "the data is copied to a volume that the node can access",
    "VolumeZoneConflict": "the data is copied to a volume in the node's zone",
    "VolumeBindConflict": "a matching PersistentVolume is created for it, or the StorageClass can provision there",
    "InsufficientStorage": "storage is freed or added there, or the claim is smaller",
    "VolumeLimitExceeded": "enough volumes of the driver are detached from it",
    "CSIDriverMissing": "the CSI driver runs on it",
    "OverLimit": "the queue's limit is raised, or other pods of the queue end",
    "NonPreemptibleOverQuota": "the queue's quota is raised, or the pod is preemptible",
    "DiskConflict": "the other pod that uses the disk leaves",
}
"""For the refusals of one node."""
POD_REMEDIES = {
    "SchedulingGated": "the scheduling gates are removed",
    "OverLimit": REMEDIES["OverLimit"],
    "NonPreemptibleOverQuota": REMEDIES["NonPreemptibleOverQuota"],
    "QueueDoesNotExist": "the pod's scheduler has that Queue, or the pod names another one",
    "TooManyDrivers": "other drivers get an executor or end, or the pod has a higher priority",
    "FirstReplicasPending": "the gang that the message names has started",
    "QueuePaused": "an administrator sets the stopPolicy of that Queue to None",
    "QueueNotAllowed": "the pod names a queue that its namespace may use, or an administrator shares that Queue",
    "QueueInvalid": "the field of the Queue that the message names is corrected",
    "ClaimOfAnotherQueue": "the pod is in the claim's queue, or has a claim of its own",
    "RunTimeTooLong": "the job declares a shorter run time, or the Queue's maxRunTime is raised",
    "InvalidPodRule": "the pod is created again with that field corrected",
    "VolumeClaimNotFound": "the PersistentVolumeClaim is created in the pod's namespace",
    "VolumeClaimUnusable": "the claim or StorageClass that the message names is replaced",
    "VolumeClaimUnbound": (
        "the claim gets a volume, or a class with WaitForFirstConsumer (dra simulate --launch simulates provisioners)"
    ),
    "VolumeClaimInUse": "the other pod is gone, or each pod has its own claim",
}
"""For the refusals that hold whatever the node."""
BUDGET = 10_000
"""Search steps for one trial; where they do not suffice, the change is not named."""
MOST_HOLDERS = 32
EVERY_TAINT = Toleration(operator="Exists")


class ChangeTrial(NamedTuple):
    """The node's devices, and how to find out whether claims can be served from them as they are now."""

    cluster: Cluster
    pools: tuple[PoolOnNode, ...]
    claims: tuple[ParsedClaim, ...]

    def serves(self, claims: Sequence[ParsedClaim]) -> bool:
        """Whether devices can be found."""
        return isinstance(choose(ClaimQuery(claims), SearchSpace(self.pools, self.cluster.ledger), BUDGET), Chosen)


Change = Callable[[ChangeTrial], Iterator[str]]
"""Yields the changes of one kind that help, the smallest first."""


def single_changes(cluster: Cluster, pod_class: PodClass, view: NodeView) -> tuple[str, ...]:
    """Return one change of each kind, as half a sentence, that alone would make the node take the pod."""
    if view.shortage is None:
        remedies = [remedy for refusal in view.obstacles if (remedy := _remedy(refusal))]
        return tuple(remedies) if len(view.obstacles) == 1 else ()
    state = cluster.nodes[view.node]
    need = pod_class.needs.on(state.offered, cluster.classes)
    if view.obstacles or isinstance(need, Refusal) or need.query is None:
        return ()
    trial = ChangeTrial(cluster, cluster.pools.on_node(state.place), need.query.claims)
    if trial.serves(trial.claims):
        # There are devices, and what they take of the node is too much.
        return tuple(filter(None, (_remedy(view.shortage),)))
    kinds: tuple[Change, ...] = (_releases, _tolerations, _selectors, _constraints, _counts)
    return tuple(chain.from_iterable(islice(kind(trial), 1) for kind in kinds)) or tuple(_all_released(trial))


def _remedy(refusal: Refusal) -> str:
    remedy = REMEDIES.get(refusal.reason, "")
    return f"{remedy} ({refusal.message})" if remedy else ""


def _releases(trial: ChangeTrial) -> Iterator[str]:
    for holder, sources in islice(_holders(trial).items(), MOST_HOLDERS):
        if _serves_without(trial, sources):
            yield f"{_claim_called(trial.cluster, holder)} gives back its devices"


def _all_released(trial: ChangeTrial) -> Iterator[str]:
    held = _holders(trial).values()
    if _serves_without(trial, [source for sources in held for source in sources]):
        yield f"all {len(held)} claims that have devices there give them back"


def _holders(trial: ChangeTrial) -> dict[str, list[Source]]:
    """Return what holds devices of these pools, by holder. Those with the fewest devices come first."""
    keys = {pool.key for pool in trial.pools}
    ledger = trial.cluster.ledger
    found = set[Source]()
    for pool in filter(None, map(ledger.taken, keys)):
        found.update(*pool.dedicated.values(), *pool.shared.values())
    sources = grouped_by(sorted(found), lambda source: ledger.held[source].holder)
    held = (ledger.held[source] for source in found)
    devices = largest_of((one.holder, sum(device.pool_key in keys for device in one.everything)) for one in held)
    return {holder: sources[holder] for holder in sorted(sources, key=lambda holder: (devices[holder], holder))}


def _serves_without(trial: ChangeTrial, sources: Sequence[Source]) -> bool:
    """Whether devices can be found once these sources hold none; the cluster is left as it was."""
    with trial.cluster.statement() as statement:
        for source in sources:
            statement.release(source)
        return trial.serves(trial.claims)


def _claim_called(cluster: Cluster, holder: Holder) -> str:
    for claim in cluster.claims.values():
        if holder_of(claim) == holder:
            return f"ResourceClaim {claim.key}"
    owners = (pod.key for pod in cluster.placements.pods.values() if special_holder(pod.metadata.uid) == holder)
    owner = next(owners, None)
    return holder if owner is None else f"the claim for extended resources of Pod {owner}"


def _tolerations(trial: ChangeTrial) -> Iterator[str]:
    search_space = SearchSpace(trial.pools, trial.cluster.ledger)
    for place in _places(trial.claims):
        looks_for = place.alternative.criteria
        if search_space.verdict(looks_for).tainted:
            everything = device_criteria(looks_for.selection, (*looks_for.tolerations, EVERY_TAINT), looks_for.capacity)
            if trial.serves(place.changed(criteria=everything)):
                yield f"{place.called} tolerates the taints of the devices"


def _selectors(trial: ChangeTrial) -> Iterator[str]:
    for place in _places(trial.claims):
        looks_for, chosen = place.alternative.criteria, place.alternative.criteria.selection
        of_class = len(chosen.programs) - len(place.alternative.selectors)
        texts = list(map(SelectorText, chosen.origins, (program.source for program in chosen.programs), strict=False))
        for number in range(of_class, len(texts)):
            rest = selection((*texts[:number], *texts[number + 1 :]))
            if trial.serves(place.changed(criteria=device_criteria(rest, looks_for.tolerations, looks_for.capacity))):
                yield f"{place.called} drops its selector {shortened_selector(texts[number].expression)}"


def shortened_selector(expression: str) -> str:
    """Return a selector in one line, cut if it is long."""
    text = " ".join(expression.split())
    return text if len(text) <= SHOWN_SELECTOR else f"{text[:SHOWN_SELECTOR]}..."


def _constraints(trial: ChangeTrial) -> Iterator[str]:
    for index, claim in enumerate(trial.claims):
        for number, rule in enumerate(claim.rules):
            rules = (*claim.rules[:number], *claim.rules[number + 1 :])
            if trial.serves(_with(trial.claims, index, replace(claim, rules=rules))):
                yield f"{subject(claim.title)} drops {rule.kind.value} {rule.attribute}"


def _counts(trial: ChangeTrial) -> Iterator[str]:
    for place in _places(trial.claims):
        wanted = place.alternative.wanted
        fewer = (count for count in range(wanted - 1, 0, -1) if trial.serves(place.changed(wanted=count)))
        if most := next(fewer, 0):
            yield f"{place.called} asks for {most} instead of {wanted}"


class _Place(NamedTuple):
    """One alternative of one request in the claims of a trial."""

    claims: tuple[ParsedClaim, ...]
    claim: int
    request: int
    position: int

    @property
    def asked(self) -> ParsedRequest:
        return self.claims[self.claim].requests[self.request]

    @property
    def alternative(self) -> Alternative:
        return self.asked.alternatives[self.position]

    @property
    def called(self) -> str:
        return subject(self.claims[self.claim].title, self.alternative.name)

    def changed(self, **fields: object) -> tuple[ParsedClaim, ...]:
        """Return all claims with these fields of the alternative changed."""
        claim = self.claims[self.claim]
        alternatives = _with(self.asked.alternatives, self.position, replace(self.alternative, **fields))
        requests = _with(claim.requests, self.request, replace(self.asked, alternatives=alternatives))
        return _with(self.claims, self.claim, replace(claim, requests=requests))


def _places(claims: tuple[ParsedClaim, ...]) -> Iterator[_Place]:
    for index, claim in enumerate(claims):
        for number, request in enumerate(claim.requests):
            for position in range(len(request.alternatives)):
                yield _Place(claims, index, number, position)


def _with[T](items: Sequence[T], index: int, item: T) -> tuple[T, ...]:
    return (*items[:index], item, *items[index + 1 :])
