"""The pods that get no new node because of a NodePool's limits, by what they ask of a node."""

from collections.abc import Iterator
from zlib import crc32

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import usable_claims
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.state.assignments import Refused

MOST_SHAPES = 8
"""So many different pods are compared with an empty node in one turn, however many wait."""
_Shape = tuple[bytes, ...]


class PodsAtLimits:
    """An index that follows the refusals of plans."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._shapes: dict[str, _Shape] = {}
        self._pods: dict[_Shape, dict[str, ObjectKey]] = {}
        self._firsts: list[str] | None = None

    def __bool__(self) -> bool:
        return bool(self._shapes)

    def note(self, refused: Refused) -> None:
        """Take note of a plan's last refusal of a pod."""
        pod, uid, shape = refused.pod, refused.pod.metadata.uid, None
        if any(reason.reason == LIMIT_REACHED.reason for reason in refused.reasons):
            claims = usable_claims(self._cluster, pod)
            shape = None if isinstance(claims, Refusal) else self._cluster.pod_classes.lasting_key(pod, claims)
        if shape != self._shapes.get(uid):
            self.drop(uid)
            if shape is not None:
                self._shapes[uid] = shape
                self._pods.setdefault(shape, {})[uid] = pod.key
                self._firsts = None

    def drop(self, uid: str) -> None:
        """Forget a pod."""
        if (shape := self._shapes.pop(uid, None)) is not None:
            del self._pods[shape][uid]
            if not self._pods[shape]:
                del self._pods[shape]
            self._firsts = None

    def waiting(self, uid: str) -> Pod | None:
        """Return the pod, if it is one of these."""
        pod = self._cluster.pod(self._pods[self._shapes[uid]][uid]) if uid in self._shapes else None
        return pod if pod and pod.metadata.uid == uid and self._cluster.is_pending(pod) else None

    def like(self, pod: Pod) -> Iterator[Pod]:
        """Yield one of these pods, and then the others of its shape."""
        yield pod
        others = (uid for uid in self._pods[self._shapes[pod.metadata.uid]] if uid != pod.metadata.uid)
        yield from filter(None, map(self.waiting, others))

    def sample(self, now: str) -> list[Pod]:
        """Return one pod each of a few shapes. The time chooses which, evenly whatever the interval of turns is."""
        if self._firsts is None:
            self._firsts = sorted(next(iter(pods)) for pods in self._pods.values())
        count = len(self._firsts)
        start = crc32(now.encode()) if count > MOST_SHAPES else 0
        uids = (self._firsts[(start + step) % count] for step in range(min(count, MOST_SHAPES)))
        return list(filter(None, map(self.waiting, uids)))
