"""Deprecated methods of `DisruptionView`, which only old programs call."""

from collections.abc import Iterable, Iterator
from functools import reduce
from operator import or_
from typing import Any

from dra_deprecated.old_members import warn
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.devices import NO_NODE, Reach
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.template_devices import Replanning


class OldOutlook:
    """Deprecated methods of `DisruptionView`, from when it was `Outlook`."""

    def without(self: Any, nodes: frozenset[str], moved: Iterable[Pod]) -> PendingChanges:
        """Return how a plan sees the cluster if these nodes go and these pods are placed anew."""
        warn("DisruptionView", "without", "take_away")
        with self.cluster.statement() as statement:
            changes: PendingChanges = self.take_away(statement, nodes & self.cluster.nodes.keys(), tuple(moved))
        return changes

    def order_of(self: Any, shape: PodClass, budget: SearchBudget) -> tuple[str, ...]:
        """Return the nodes that take pods of the class as things stand, the best first."""
        warn("DisruptionView", "order_of", "Statement.evaluate")
        with self.cluster.statement() as statement:
            return tuple(statement.evaluate(shape, budget))

    def loosened(self: Any, pods: Iterable[Pod], replanning: Replanning) -> Reach:
        """Return the nodes that may reach devices which the pods would leave behind."""
        warn("DisruptionView", "loosened", "take_away")
        claims = self.cache.users.claims_of(pod.metadata.uid for pod in pods)
        reaches = map(self.cluster.pools.reach_of_device, _devices(filter(replanning.concerns, claims)))
        return reduce(or_, reaches, NO_NODE)

    def reached(self: Any, reach: Reach, besides: Iterable[str]) -> list[str]:
        """Return the initialized nodes among those that something concerns, by name, without some."""
        warn("DisruptionView", "reached", "Statement.evaluate")
        return sorted((self._ready if reach.is_everywhere else reach.nodes & self._ready).difference(besides))


def _devices(claims: Iterable[ResourceClaim]) -> Iterator[DeviceID]:
    allocations = filter(None, (claim.status.allocation for claim in claims))
    return (result.device_id for allocation in allocations for result in allocation.devices.results)
