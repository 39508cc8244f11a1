"""The steps for NodeClaims that Karpenter launches, and which of them an event concerns."""

from collections.abc import Collection, Iterable, Iterator
from functools import partial

from dra_operator.roles.nodeclaims.asking_pods import AskingPods, is_pending
from dra_operator.roles.nodeclaims.claim_index import ClaimIndex
from dra_operator.watch.cache import Cache
from dra_operator.watch.inverted_index import InvertedIndex
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.karpenter_initialization import awaited_resources
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.delegation import GANGS, is_delegated, listed_in
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.nodeclaims import NodeClaimSituation, Step, Wait, gate_step, is_own
from dra_scheduling.nodeclaims.conditions import REGISTERED
from dra_scheduling.nodeclaims.karpenter_nodeclaims import delegated_step, finishing_step, stuck_step
from dra_scheduling.nodeclaims.karpenter_protection import keeps_node, protection_step
from dra_scheduling.nodeclaims.setup_history import SetupHistory
from dra_scheduling.provisioning.karpenter_faults import FaultyNodes
from dra_scheduling.settings.table import NodeClaimsMode
from dra_scheduling.wire import KubernetesObject, key_of


class ForeignClaims:
    """An index of Karpenter's NodeClaims, with their steps. Nodes are protected only in the mode `karpenter`."""

    def __init__(self, cache: Cache, index: ClaimIndex, mode: NodeClaimsMode, schedulers: Collection[str]) -> None:
        self._cache = cache
        self._index = index
        self._mode = mode
        self._by_nominee: InvertedIndex[ObjectKey] = InvertedIndex()
        self._by_gang: InvertedIndex[str] = InvertedIndex()
        self._unlaunched_by_type: InvertedIndex[str] = InvertedIndex()
        self._used: set[str] = set()
        """The NodeClaims on whose node a pod has had a resource that Karpenter still waits for."""
        self._history = SetupHistory()
        self._faulty = FaultyNodes()
        self._asking = AskingPods(cache, schedulers)

    def concerned(self, value: KubernetesObject, *, is_gone: bool) -> Iterable[str]:
        """Take note of an event; return the NodeClaims that it concerns, besides those that the index names."""
        if is_gone and isinstance(value, NodeClaim):
            self._used.discard(value.name)
            self._history.forget(value)
            self._faulty.forget(value)
            self._asking.forget(value)
        if isinstance(value, DeviceClass | DeviceTaintRule):
            return self._serving_changed(value, is_gone=is_gone)
        unsettled = (
            self._pod_changed(value, is_gone=is_gone) if isinstance(value, Pod) and self._index.has_machines else ()
        )
        if self._mode is not NodeClaimsMode.KARPENTER:
            return unsettled
        match value:
            case NodeClaim() if not is_own(value):
                return self._claim_changed(value, is_gone=is_gone)
            case Pod():
                nominated = [key.name for key in self._by_nominee.keys_with(value.key)]
                on_node = (claim for claim in self._index.claims_on(value.spec.node_name) if not is_own(claim))
                kept = (claim.name for claim in on_node if value.has_claims or GANGS in claim.metadata.annotations)
                return (*unsettled, *nominated, *kept)
            case InstanceType():
                return [key.name for key in self._unlaunched_by_type.keys_with(value.instance_type)]
            case _:
                return ()

    def is_ours_to_end(self, claim: NodeClaim) -> bool:
        """Whether a failure of the NodeClaim is counted, and ends it."""
        return self._mode.creates and is_delegated(claim) and not is_own(claim)

    def step(self, at: NodeClaimSituation) -> Step:
        """Return what is to be done for a NodeClaim whose life is not ours. Protection precedes the gate."""
        claim = at.claim
        step = delegated_step(at, self._allowed(claim)) if self.is_ours_to_end(claim) else gate_step(at)
        if claim.metadata.is_deleting or len(at.nodes) != 1:
            return step
        if step == Wait():
            step = finishing_step(at, was_used=claim.name in self._used) or step
        if isinstance(step, Wait) and self._mode.creates and not is_delegated(claim) and claim.holds(REGISTERED):
            step = step.then(self._blocking_step(at))
        protects = self._mode is NodeClaimsMode.KARPENTER and not is_own(claim)
        until = self._awaited_until(at) if protects else 0.0
        is_awaited = not at.is_over(until)
        is_needed = is_awaited or (protects and keeps_node(claim, at.pods()))
        if is_awaited:
            step = Wait(until=time_of(until)).then(step)
        return protection_step(claim, at.nodes[0], is_needed=is_needed) or step

    def is_needed(self, claim: NodeClaim) -> bool:
        """Whether a pod of ours waits for the NodeClaim, whoever planned it. Karpenter does not name its pods."""
        if is_own(claim) or is_delegated(claim):
            return self._has_pending_nominee(claim)
        return bool(self._asking.taken_by(claim))

    def _blocking_step(self, at: NodeClaimSituation) -> Step:
        """Return what is to be done if a node that Karpenter planned keeps a pod from getting another."""
        if is_to_go(at.claim):
            return Wait()
        claim, of_setup = at.claim, stuck_step(at, self._history)
        step = self._faulty.step(at, self._index.pool_of(claim), partial(self._asking.taken_by, claim)) or of_setup
        if step == Wait():
            self._asking.forget(claim)
        return step

    def _serving_changed(self, value: DeviceClass | DeviceTaintRule, *, is_gone: bool) -> list[str]:
        """Take note of what selects devices on any node; return Karpenter's NodeClaims, unless nothing is new."""
        slices, name = self._index.slices, value.metadata.name
        if isinstance(value, DeviceTaintRule):
            if not slices.apply_rule(value, is_gone=is_gone):
                return []
        elif is_gone:
            slices.classes.remove(name)
        else:
            slices.classes.apply(value)
        return [claim.name for claim in self._cache.of_kind(NodeClaim) if not is_own(claim)]

    def _pod_changed(self, pod: Pod, *, is_gone: bool) -> list[str]:
        """Take note of a pod; return the NodeClaims of its node that wait for it to be empty."""
        self._asking.note(pod, is_gone=is_gone)
        on_node = self._index.claims_on(pod.spec.node_name) if self._faulty.names else ()
        return [*self._unfinished_under(pod), *(claim.name for claim in on_node if claim.name in self._faulty.names)]

    def _has_pending_nominee(self, claim: NodeClaim) -> bool:
        named = ((one.uid, self._cache.get(Pod, one.key)) for one in nominees_of(claim))
        return any(pod and pod.metadata.uid == uid and is_pending(pod) for uid, pod in named)

    def _unfinished_under(self, pod: Pod) -> list[str]:
        """Return the NodeClaims of the pod's node, if Karpenter waits for a resource there."""
        node = self._cache.get(Node, ObjectKey("", pod.spec.node_name))
        if node is None or not node.is_being_set_up:
            return []
        awaited = {claim.name: awaited_resources(claim, node) for claim in self._index.claims_on(node.name)}
        if pod.has_claims:
            self._used.update(name for name, some in awaited.items() if any(map(pod_requests(pod).get, some)))
        return [name for name, some in awaited.items() if some]

    def _awaited_until(self, at: NodeClaimSituation) -> float:
        """Return until when pending pods keep the node: as long as their gang's newest NodeClaim may take."""
        if not self._has_pending_nominee(at.claim):
            return 0.0
        others = (self._cache.get(NodeClaim, key) for key in self._of_gangs(at.claim))
        newest = max(one.metadata.creation_timestamp for one in (at.claim, *others) if one is not None)
        return seconds_of(newest) + at.deadlines.launch + at.deadlines.registration + at.deadlines.gate

    def _allowed(self, claim: NodeClaim) -> Iterator[InstanceType]:
        """Yield the types that the next plan in the pool must avoid if the NodeClaim is not launched."""
        pool = self._index.pool_of(claim)
        # Otherwise the pool or its node class is to blame, and no plan uses it meanwhile.
        if pool is not None and pool.is_ready and not pool.metadata.is_deleting:
            node_class = pool.spec.template.spec.node_class_ref.name
            yield from filter(None, (self._index.type_named(name, node_class) for name in _type_names(claim)))

    def _claim_changed(self, claim: NodeClaim, *, is_gone: bool) -> list[str]:
        key = key_of(claim)
        self._by_nominee.set(key, () if is_gone else (one.key for one in nominees_of(claim)))
        is_unlaunched = is_delegated(claim) and not is_gone and not claim.status.provider_id
        self._unlaunched_by_type.set(key, _type_names(claim) if is_unlaunched else ())
        is_news = self._by_gang.set(key, () if is_gone else listed_in(claim, GANGS))
        return [one.name for one in self._of_gangs(claim)] if is_news and not is_gone else []

    def _of_gangs(self, claim: NodeClaim) -> Iterator[ObjectKey]:
        return (key for gang in listed_in(claim, GANGS) for key in self._by_gang.keys_with(gang))


def _type_names(claim: NodeClaim) -> Iterator[str]:
    return (name for one in claim.spec.requirements if one.key == INSTANCE_TYPE_LABEL for name in one.values)
