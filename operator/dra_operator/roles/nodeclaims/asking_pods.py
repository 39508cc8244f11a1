"""The pods of ours for which Karpenter may count on a NodeClaim. It does not write them down."""

from collections.abc import Collection
from typing import NamedTuple

from dra_operator.watch.cache import Cache
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.who_provisions import asks_for_node, would_take


class _Followed(NamedTuple):
    claim: NodeClaim
    pods: dict[ObjectKey, Pod]


class AskingPods:
    """Looks at all pods when it is first asked about a NodeClaim, and from then on only at those that change."""

    def __init__(self, cache: Cache, schedulers: Collection[str]) -> None:
        self._cache = cache
        self._schedulers = schedulers
        self._followed: dict[str, _Followed] = {}

    def taken_by(self, claim: NodeClaim) -> Collection[Pod]:
        """Return the pods that ask for a node, and that a sound machine of this NodeClaim would take."""
        known = self._followed.get(claim.name)
        if known is None or _machine(known.claim) != _machine(claim):
            pods = {pod.key: pod for pod in self._cache.of_kind(Pod) if self._asks(pod) and would_take(claim, pod)}
            known = self._followed[claim.name] = _Followed(claim, pods)
        return known.pods.values()

    def note(self, pod: Pod, *, is_gone: bool) -> None:
        """Take note of a pod's event."""
        for claim, pods in self._followed.values():
            if not is_gone and self._asks(pod) and would_take(claim, pod):
                pods[pod.key] = pod
            else:
                pods.pop(pod.key, None)

    def forget(self, claim: NodeClaim) -> None:
        """Stop following a NodeClaim."""
        self._followed.pop(claim.name, None)

    def _asks(self, pod: Pod) -> bool:
        return is_pending(pod) and pod.spec.scheduler_name in self._schedulers and asks_for_node(pod)


def is_pending(pod: Pod) -> bool:
    """Whether the pod still needs a node."""
    return not (pod.spec.node_name or pod.is_finished or pod.metadata.is_deleting)


def _machine(claim: NodeClaim) -> object:
    """Return all that `would_take` reads: the rest of the status changes with the pods on the node."""
    return claim.metadata.labels, claim.metadata.annotations, claim.spec, claim.status.allocatable
