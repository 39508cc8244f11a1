"""Keeps a plan valid while its nodes come up, for pods that affinity or spread ties to each other.

Until then the cluster lacks some domains and pods, so the rules would allow placements that lock a planned pod out of
its node. A tied pod is therefore bound only to the node that a plan chose, since a plan sees all of them.
Pods that compete for the static volumes of one StorageClass are tied in the same way.
"""

from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import ProvisioningResult, nominated_nodeclaim
from dra_scheduling.state.node_state import DAEMON_SET
from dra_scheduling.topology.pod_selectors import PodSelector, SelectorIndex
from dra_scheduling.topology.pod_terms import terms_of
from dra_scheduling.volumes.pod_volumes import PodVolumes, pod_volumes

Tie = PodSelector | str
"""The selector of a required term, or the name of a StorageClass without a provisioner."""


class PlannedPods:
    """The pending pods that have a planned host, by UID, and what ties them to others.

    `chosen` has the existing node that the last plan chose for a pod, or an empty name if it refused the pod.
    Everything else follows from the NodeClaims, and so survives a restart.
    """

    def __init__(self, cluster: Cluster, chosen: Mapping[str, str]) -> None:
        self.chosen = dict(chosen)
        self._cluster = cluster
        self._pods: dict[str, tuple[Pod, frozenset[Tie]]] = {}
        self._owners: dict[Tie, dict[str, Pod]] = {}
        self._index = SelectorIndex[PodSelector]()
        self._maybe_ready = set(cluster.inventory.claims)
        """The NodeClaims that may have a ready node and a pod without one. They are checked when they are read."""
        for pod in cluster.pending():
            self.observe(pod.key)

    def with_ready_nodes(self) -> list[Pod]:
        """Return the pods without a node whose NodeClaim has become a ready one."""
        waiting = {name: pods for name in sorted(self._maybe_ready) if (pods := self._awaited_by_node(name))}
        self._maybe_ready = set(waiting)
        return [pod for pods in waiting.values() for pod in pods]

    def observe_nodes(self, claims: Iterable[str]) -> None:
        """Take note that these NodeClaims, or their nodes, have changed."""
        self._maybe_ready.update(claims)

    def may_cause(self, wake: ClusterEvent) -> bool:
        """Whether planned pods may have the domains or volumes that a refusal with these events is about."""
        return bool(self._pods and wake & (ClusterEvent.DOMAINS | ClusterEvent.VOLUMES))

    def observe(self, key: ObjectKey) -> None:
        """Take over a pod, if it has a planned host."""
        cluster = self._cluster
        pod = cluster.pod(key) if cluster.inventory.claims else None
        if pod is None:
            return
        claims = [claim.name for claim in cluster.inventory.nominated_to(pod)]
        self.observe_nodes(claims)
        if not cluster.is_pending(pod):
            return
        uid = pod.metadata.uid
        self._remove(uid)
        if self.chosen.get(uid) or claims:
            self._pods[uid] = pod, (ties := frozenset(self._ties_of(pod)))
            for tie in ties:
                if isinstance(tie, PodSelector) and tie not in self._owners:
                    self._index.add(tie, tie)
                self._owners.setdefault(tie, {})[uid] = pod

    def observe_claim(self, claim: NodeClaim) -> None:
        """Take over the pods that a NodeClaim names."""
        for nominee in nominees_of(claim):
            if nominee.uid not in self._pods:
                self.observe(nominee.key)

    def follow(self, result: ProvisioningResult) -> None:
        """Take over the result of a plan."""
        for refused in result.refused:
            if refused.pod.metadata.uid in self._pods:
                self.chosen[refused.pod.metadata.uid] = ""
        for one in result.nominations:
            self.chosen.pop(one.pod.metadata.uid, None)
            if one.node:
                self.chosen[one.pod.metadata.uid] = one.node
            self.observe(one.pod.key)

    def forget(self, uid: str) -> None:
        """Forget a pod that is placed, or gone."""
        self.chosen.pop(uid, None)
        self._remove(uid)

    def only_node(self, pod: Pod) -> str | None:
        """Return the one node that the pod may be bound to now: empty for none, None if it is free to take any."""
        if not self._pods or not self._cluster.inventory.pools or not self._is_tied(pod):
            return None
        return self._node_of(pod)

    def on_nodes(self) -> Iterator[str]:
        """Yield the tied pods whose planned node is ready. Every plan includes them, as nothing else counts them."""
        for uid in sorted(self._pods) if self._owners else ():
            if self.only_node(self._pods[uid][0]):
                yield uid

    def _awaited_by_node(self, name: str) -> list[Pod]:
        cluster = self._cluster
        claim = cluster.inventory.claims.get(name)
        if claim is None or (state := cluster.node_of(claim)) is None or state.node.is_being_set_up:
            return []
        pods = ((cluster.pod(nominee.key), nominee.uid) for nominee in nominees_of(claim))
        return [pod for pod, uid in pods if pod and pod.metadata.uid == uid and not pod.spec.node_name]

    def _node_of(self, pod: Pod) -> str:
        if nominated_nodeclaim(self._cluster, pod) is not None:
            return ""
        made = [(one.metadata.creation_timestamp, state.node.name) for one, state in self._cluster.nodes_made_for(pod)]
        return self.chosen.get(pod.metadata.uid, max(made)[1] if made else "")

    def _is_tied(self, pod: Pod) -> bool:
        owner = pod.metadata.controller
        if owner is not None and owner.kind == DAEMON_SET:
            return False
        related = (one for one in self._related(pod) if nominated_nodeclaim(self._cluster, one) or self._node_of(one))
        # A planned pod keeps to its own place. A new one does not wait for less important pods: they are planned again.
        is_planned, job_of = pod.metadata.uid in self._pods, self._cluster.jobs.job_of
        return any(is_planned or job_of(one).priority >= job_of(pod).priority for one in related)

    def _related(self, pod: Pod) -> Iterator[Pod]:
        """Yield the planned pods that depend on where this one goes, itself included if it has terms."""
        namespaces = self._cluster.topology.namespaces
        if (known := self._pods.get(pod.metadata.uid)) is not None and known[1]:
            yield pod
        for selector in self._index.candidates(pod):
            if selector.matches(pod, namespaces):
                yield from self._owners[selector].values()
        for name in self._static_classes(pod):
            yield from self._owners.get(name, {}).values()
        for term in terms_of(pod).anti_affinity:
            yield from (other for other, _ in self._pods.values() if term.selector.matches(other, namespaces))

    def _ties_of(self, pod: Pod) -> Iterator[Tie]:
        own = terms_of(pod)
        yield from (term.selector for term in own.affinity + own.anti_affinity)
        yield from (term.selector for term in self._cluster.topology.spread_of(pod).hard_spread)
        yield from self._static_classes(pod)

    def _static_classes(self, pod: Pod) -> Iterator[str]:
        if pod.has_storage and isinstance(claims := pod_volumes(self._cluster.volumes, pod), PodVolumes):
            yield from (one.storage_class for one in claims.delayed if one.provisionable == ())

    def _remove(self, uid: str) -> None:
        for tie in self._pods.pop(uid)[1] if uid in self._pods else ():
            del self._owners[tie][uid]
            if not self._owners[tie]:
                del self._owners[tie]
                if isinstance(tie, PodSelector):
                    self._index.remove(tie)
