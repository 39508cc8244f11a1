"""The ResourceClaims that are reserved for each pod, and those that would keep their devices if a node went away."""

from collections.abc import Iterable, Iterator

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey


class ClaimUsers:
    """An index of `status.reservedFor`, which trials leave as it is."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._claims: dict[ObjectKey, ResourceClaim] = {}
        self._by_user: dict[str | ObjectKey, set[ObjectKey]] = {}
        """By the user's UID, and by its name."""
        self.held: dict[ObjectKey, ResourceClaim] = {}
        """The claims of which `is_held_by_others` is true."""
        for claim in cluster.claims.values():
            self._read(claim.key)

    def follow(self) -> None:
        """Stay up to date from now on."""
        self._cluster.claims.watchers.append(self._read)
        self._cluster.placements.pod_watchers.append(self._pod_changed)

    def claims_of(self, uids: Iterable[str]) -> list[ResourceClaim]:
        """Return the claims that are reserved for any of these users, by name."""
        return [self._claims[key] for key in sorted({key for uid in uids for key in self._by_user.get(uid, ())})]

    def _read(self, key: ObjectKey) -> None:
        claim = self._cluster.claims.get(key)
        for user in _users(exchange(self._claims, key, claim)):
            move_member(self._by_user, key, user, None)
        for user in _users(claim):
            move_member(self._by_user, key, None, user)
        self._settle(key)

    def _pod_changed(self, pod: ObjectKey) -> None:
        for key in () if self._cluster.journal.is_open else self._by_user.get(pod, ()):
            self._settle(key)

    def _settle(self, key: ObjectKey) -> None:
        claim = self._claims.get(key)
        exchange(self.held, key, claim if claim and is_held_by_others(self._cluster, claim) else None)


def is_held_by_others(cluster: Cluster, claim: ResourceClaim) -> bool:
    """Whether anybody but pods of one node may use the claim's devices.

    That is pods elsewhere or without a node, what is no pod, or nobody so far.
    """
    if claim.status.allocation is None:
        return False
    homes = set(_homes(cluster, claim))
    # The claim of pods that have all ended is about to be free.
    return "" in homes or len(homes) > 1 or not claim.status.reserved_for


def _users(claim: ResourceClaim | None) -> set[str | ObjectKey]:
    if claim is None:
        return set()
    users = claim.status.reserved_for
    return {*(one.uid for one in users), *(ObjectKey(claim.metadata.namespace, one.name) for one in users)}


def _homes(cluster: Cluster, claim: ResourceClaim) -> Iterator[str]:
    """Yield the nodes of the consumers, empty for one that has none or is no pod."""
    for user in claim.status.reserved_for:
        pod = None
        if user.resource == "pods" and not user.api_group:
            pod = cluster.pod(ObjectKey(claim.key.namespace, user.name))
        if pod is None or pod.metadata.uid != user.uid:
            yield ""
        elif not pod.is_finished:
            yield pod.spec.node_name
