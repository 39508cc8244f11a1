"""The result of a simulation, and the devices that it gives a pod in words."""

from collections.abc import Iterator

import msgspec

from dra_reports.listings.eviction_rows import PodEviction, VictimChoice
from dra_reports.listings.gang_states import GangState, gang_states
from dra_reports.listings.gang_tables import GangRecord, gang_record
from dra_reports.listings.volume_claims import VolumeRow, volume_rows
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.state.assignments import Assignment, Nominated, OutOfBudget, Unschedulable, Waiting
from dra_scheduling.state.node_state import charge_of

Left = Unschedulable | Waiting | OutOfBudget


class Simulation(msgspec.Struct, frozen=True, kw_only=True):
    """What came of it: decisions by pod name, and figures. `cluster` is the cluster with all decisions counted.

    A pod is in one of `assignments`, `nominations` and `pending`. `node_claims` were made, changed or brought up.
    """

    assignments: tuple[Assignment, ...]
    nominations: tuple[Nominated, ...] = ()
    pending: tuple[Left, ...]
    node_claims: tuple[NodeClaim, ...] = ()
    evictions: tuple[PodEviction, ...] = ()
    choices: tuple[VictimChoice, ...] = ()
    start: float = 0.0
    """When it began, in seconds since 1970."""
    cluster: Cluster
    pods: int
    nodes: int
    steps: int
    published: frozenset[DeviceID]
    allocated: frozenset[DeviceID]

    @property
    def gangs(self) -> list[GangRecord]:
        """The `gang_states` as JSON has them."""
        return list(map(gang_record, self.gang_states))

    @property
    def gang_states(self) -> list[GangState]:
        """The PodGroups as they are in the end."""
        waiting: tuple[PodCondition, ...] = (*self.nominations, *self.pending)
        return gang_states(self.cluster, {one.pod.key: one for one in waiting})

    @property
    def volumes(self) -> list[VolumeRow]:
        """The volumes of the placed pods that have a PersistentVolumeClaim."""
        return [row for one in self.assignments for row in volume_rows(self.cluster.volumes, one.pod, one.volumes)]


def devices_text(assignment: Assignment, cluster: Cluster) -> str:
    """Return the devices that a pod gets, by claim or extended resource."""
    return "  ".join(_devices(assignment, cluster))


def _devices(assignment: Assignment, cluster: Cluster) -> Iterator[str]:
    for claim in assignment.claims:
        yield f"{claim.name}={_allocation_text(claim.allocation)}"
    if (extended := assignment.extended) is not None:
        names = sorted({mapping.resource_name for mapping in extended.container_mappings})
        yield f"{','.join(names)}={_allocation_text(extended.allocation)}"
    if (node := cluster.nodes.get(assignment.node)) is not None:
        amounts = charge_of(assignment.pod).amounts
        for name in filter(is_explicit_name, sorted(node.offered & amounts.keys())):
            yield f"{name}={amounts[name]}"


def _allocation_text(allocation: AllocationResult) -> str:
    """Return the devices of an allocation, those of one pool together: `driver/pool/device,device`.

    Every request takes at least one device, so that an allocation without any is of a claim without requests.
    """
    pools = grouped((str(result.device_id.pool_key), result.device) for result in allocation.devices.results)
    return " ".join(f"{pool}/{','.join(devices)}" for pool, devices in pools.items()) or "(no requests)"
