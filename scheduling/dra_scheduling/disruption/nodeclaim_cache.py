"""Keeps what disruption has read of each NodeClaim from one search to the next, until its inputs change.

No reading may depend on the time, or be made while a statement is open.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from typing import Any

from dra_scheduling.basics.mappings import discard_member
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.claim_users import ClaimUsers
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.replacements import REPLACES
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.nodeclaims.decision_annotations import record_of

Input = tuple[Hashable, Hashable]
"""A kind of input, and its name."""
PODS_ON, SERVICE = "pods on", "service"


class Readings:
    """The results of functions of a NodeClaim that have the same inputs."""

    def __init__(self, claims: Mapping[str, NodeClaim], inputs_of: Callable[[NodeClaim], Iterable[Input]]) -> None:
        self._claims, self._inputs_of = claims, inputs_of
        self.is_followed = False
        self._inputs: dict[str, set[Input]] = {}
        self._readers: dict[Input, set[str]] = {}
        self._tables: dict[Hashable, dict[str, Any]] = {}
        self._answers: dict[Hashable, dict[str, Any]] = {}
        self._common: object = None

    def each[Context, Reading](
        self, read: Callable[[Context, NodeClaim], Reading | None], context: Context
    ) -> Mapping[str, Reading]:
        """Return the results other than None, by the NodeClaims' names and in their order."""
        table = self._tables.setdefault(read, {})
        if read not in self._answers or len(table) < len(self._claims):
            for name in self._claims.keys() - table.keys():
                self._note_inputs(name)
                table[name] = read(context, self._claims[name])
            self._answers[read] = {name: table[name] for name in sorted(table) if table[name] is not None}
        return self._answers[read]

    def touch(self, changed: Input) -> None:
        """Forget the results that have this input."""
        for name in tuple(self._readers.get(changed, ())):
            self._forget(name)

    def set_common(self, inputs: object) -> None:
        """Forget all results if the inputs that they have in common differ from the last ones."""
        if inputs != self._common:
            self._common = inputs
            for name in tuple(self._inputs):
                self._forget(name)

    def _note_inputs(self, name: str) -> None:
        if self.is_followed and name not in self._inputs:
            self._inputs[name] = set(self._inputs_of(self._claims[name]))
            for one in self._inputs[name]:
                self._readers.setdefault(one, set()).add(name)

    def _forget(self, name: str) -> None:
        self._answers.clear()
        for one in self._inputs.pop(name):
            discard_member(self._readers, one, name)
        for table in self._tables.values():
            table.pop(name, None)


class NodeClaimCache:
    """Readings by their inputs. One that `follows` the cluster does so for as long as that exists."""

    def __init__(self, cluster: Cluster, *, follows: bool = False) -> None:
        self._cluster, claims = cluster, cluster.inventory.claims
        self._budgets: dict[ObjectKey, PodDisruptionBudget] = {}
        self.users = ClaimUsers(cluster)
        self.of_node = Readings(claims, _node_inputs)
        """Of the NodeClaim, those that it replaces, the Node that it names, and pools, types and classes."""
        self.of_pods = Readings(claims, self._pod_inputs)
        """Of all that, the nominated pods, and the node's pods with their jobs and PodDisruptionBudgets."""
        self.of_services = Readings(claims, self._service_inputs)
        """Of the NodeClaim, its Node, the pods there, and what `ServiceOutages` says of them."""
        self._all = self.of_node, self.of_pods, self.of_services
        if follows:
            self._follow()

    def refresh(self) -> None:
        """Compare the inputs that no watcher reports."""
        cluster = self._cluster
        for readings in (self.of_node, self.of_pods):
            readings.set_common((cluster.inventory.revision, cluster.classes.revision))
        before, self._budgets = self._budgets, dict(cluster.budgets)
        for key in before.keys() | self._budgets.keys():
            if before.get(key) is not self._budgets.get(key):
                self._touch(PodDisruptionBudget, key.namespace)

    def _follow(self) -> None:
        cluster = self._cluster
        self.users.follow()
        for readings in self._all:
            readings.is_followed = True
        cluster.inventory.claim_watchers.append(lambda name: self._touch(NodeClaim, name))
        cluster.node_watchers.append(lambda name: self._touch(Node, name))
        cluster.placements.node_watchers.append(lambda name: self._touch(PODS_ON, name))
        cluster.placements.pod_watchers.append(self._pod_changed)
        cluster.jobs.watchers.append(self._jobs_changed)
        cluster.jobs.replacement_watchers.append(self._jobs_changed)
        cluster.jobs.services.watchers.append(lambda replica: self._touch(SERVICE, replica.service))

    def _touch(self, kind: Hashable, name: Hashable) -> None:
        for readings in self._all:
            readings.touch((kind, name))

    def _pod_changed(self, key: ObjectKey) -> None:
        cluster = self._cluster
        if not cluster.journal.is_open:
            self._touch(Pod, key)
            # It may have become a victim, or have another owner.
            if (pod := cluster.pod(key)) and (replica := cluster.jobs.services.replica_of(pod)):
                self._touch(SERVICE, replica.service)

    def _jobs_changed(self, pods: Iterable[Pod]) -> None:
        for pod in pods:
            self._pod_changed(pod.key)

    def _pod_inputs(self, claim: NodeClaim) -> Iterator[Input]:
        yield from _node_inputs(claim)
        yield from ((Pod, one.key) for one in nominees_of(claim))
        yield PODS_ON, claim.status.node_name
        for pod in self._cluster.placements.pods_on(claim.status.node_name):
            yield from ((Pod, pod.key), (PodDisruptionBudget, pod.metadata.namespace))

    def _service_inputs(self, claim: NodeClaim) -> Iterator[Input]:
        yield from self._pod_inputs(claim)
        pods = self._cluster.placements.pods_on(claim.status.node_name)
        yield from ((SERVICE, one.service) for one in map(self._cluster.jobs.services.replica_of, pods) if one)


def _node_inputs(claim: NodeClaim) -> Iterator[Input]:
    record = record_of(claim, REPLACES)
    yield from ((NodeClaim, name) for name in (claim.name, *(record.node_claims if record else ())))
    yield Node, claim.status.node_name
