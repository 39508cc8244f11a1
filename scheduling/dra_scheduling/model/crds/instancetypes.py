"""InstanceTypes (dra-scheduler.dev/v1alpha1): a kind of machine, with the devices that its drivers will publish."""

from enum import Enum, auto
from typing import Annotated

from msgspec import Meta

from dra_scheduling.model import slices
from dra_scheduling.model.base import ClusterScopedObject, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import LabelRequirement, NodeClaim
from dra_scheduling.model.node_selectors import PromisedTaint
from kube_cel.quantity import Quantity

INSTANCE_TYPE_LABEL = "node.kubernetes.io/instance-type"
NODE_CLASS_LABEL = "dra-scheduler.dev/node-class"
"""On an InstanceType: the name of the only node class that it belongs to. Without it, it belongs to all of them."""


class InstanceOffering(Value, frozen=True):
    """One way to get the machine. Prices are per hour, in one currency for all types.

    `capacity` is how many machines there are, as of a reservation; None where nobody knows of an end.
    `machine_deployment` names the MachineDeployment that Cluster API's Machines are cloned from.
    """

    zone: str
    price: Quantity
    capacity_type: str = "on-demand"
    available: bool = True
    capacity: int | None = None
    machine_deployment: str = ""


class DeviceGroup(Value, frozen=True):
    """`count` devices of one driver. `{index}` counts from 0 in the name, in strings and in counter sets' names."""

    driver: str
    name: str
    count: int = 1
    attributes: dict[str, slices.DeviceAttribute] = {}
    attributes_by_index: dict[str, tuple[slices.DeviceAttribute, ...]] = {}
    capacity: dict[str, slices.DeviceCapacity] = {}
    consumes_counters: tuple[slices.DeviceCounterConsumption, ...] = ()
    allow_multiple_allocations: bool = False
    taints: tuple[PromisedTaint, ...] = ()
    binds_to_node: bool = False
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    node_allocatable_resources: dict[str, slices.NodeAllocatableResource] = {}


class CounterSetGroup(Value, frozen=True):
    """`count` counter sets of one driver; `{index}` counts from 0 in the name."""

    driver: str
    name: str
    count: int = 1
    counters: dict[str, slices.Counter] = {}


class BoundDevices(Value, frozen=True):
    """Devices of one driver: the one of that name, or those of a name with `{index}` and these indexes."""

    driver: str
    name: str
    indexes: tuple[int, ...] = ()


class AttributeBinding(Value, frozen=True):
    """Devices that will have one value of the attribute, whatever it is.

    `published_value` is what a simulated driver publishes; planning does not look at it.
    """

    attribute: str
    devices: tuple[BoundDevices, ...] = ()
    published_value: slices.DeviceAttribute | None = None


class InstanceDevices(Value, frozen=True):
    """The devices of a machine. All devices of a driver are one pool."""

    groups: tuple[DeviceGroup, ...] = ()
    shared_counters: tuple[CounterSetGroup, ...] = ()
    bindings: tuple[AttributeBinding, ...] = ()


class InstanceTypeSpec(Value, frozen=True):
    """What the machine is, has and costs. What pods may have is `capacity` without `overhead`.

    `volume_attach_limits` has, by CSI driver, the count that the CSINode of such a node will have.
    `launch_timeout` is Go text (`45m`), empty where the operator's setting holds.
    """

    offerings: tuple[InstanceOffering, ...]
    capacity: dict[str, Quantity]
    declared_features: tuple[str, ...] = ()
    requirements: tuple[LabelRequirement, ...] = ()
    overhead: dict[str, Quantity] = {}
    devices: InstanceDevices = InstanceDevices()
    volume_attach_limits: dict[str, Annotated[int, Meta(ge=0)]] = {}
    launch_timeout: str = ""


class Failure(Enum):
    """What machines may fail at: to become a usable node, to provide usable devices there, or to be launched at all."""

    REGISTRATION = auto()
    DEVICES = auto()
    LAUNCH = auto()


class DriverDevices(Value, frozen=True):
    """How many devices a driver has on the machine."""

    driver: str
    devices: int = 0


class FailedOffering(Value, frozen=True):
    """Where, and as what, a machine was launched that failed."""

    zone: str
    capacity_type: str

    def __str__(self) -> str:
        return f"{self.zone} ({self.capacity_type})"


class ObservedNode(Value, frozen=True, kw_only=True):
    """How a node differs from its type. `created` is of its NodeClaim, and `since` when this was noted (RFC 3339).

    `labels` are those that came after it had joined, and that DaemonSets ask for.
    """

    node_pool: str = ""
    node_claim: str = ""
    created: str = ""
    since: str = ""
    allocatable: dict[str, Quantity] = {}
    labels: dict[str, str] = {}
    is_doubted: bool = False

    def is_of(self, claim: NodeClaim | None) -> bool:
        """Whether this is that NodeClaim's node. The next NodeClaim for the same pod may have the same name."""
        return claim is not None and (claim.name, claim.metadata.creation_timestamp) == (self.node_claim, self.created)


class ObservedRoom(Value, frozen=True):
    """The newest nodes of a type under one spec, and the most that they offer where that is less than it promises."""

    generation: int = 0
    allocatable: dict[str, Quantity] = {}
    nodes: tuple[ObservedNode, ...] = ()


class InstanceTypeStatus(Value, frozen=True):
    """What the operator makes of it. `devices` is the text of `drivers` for a table, `cheapest_price` a decimal."""

    conditions: tuple[Condition, ...] = ()
    device_count: int = 0
    drivers: tuple[DriverDevices, ...] = ()
    devices: str = ""
    cheapest_price: str = ""
    device_failures: int = 0
    """How often in a row a node of the type did not provide usable devices."""
    retry_after: str = ""
    """Until when no node of the type is made for pods with devices (RFC 3339, UTC)."""
    registration_failures: int = 0
    """How often in a row a machine of the type did not become a usable node."""
    registration_retry_after: str = ""
    """Until when no node of the type is made at all (RFC 3339, UTC)."""
    device_failed_offerings: tuple[FailedOffering, ...] = ()
    """The offerings that `retry_after` is limited to; none means the whole type."""
    registration_failed_offerings: tuple[FailedOffering, ...] = ()
    """The offerings that `registration_retry_after` is limited to; none means the whole type."""
    launch_failures: int = 0
    """How often in a row launches failed or timed out; offerings that are tried one after the other count once."""
    launch_retry_after: str = ""
    """Until when nothing is launched under `launch_failed_offerings` (RFC 3339, UTC)."""
    launch_failed_offerings: tuple[FailedOffering, ...] = ()
    launch_failure_message: str = ""
    """Why the last launch failed, in the provider's words."""
    last_node_failure: str = ""
    """When a device or registration failure was counted last (RFC 3339, UTC). It outlasts the back-off."""
    observed: ObservedRoom = ObservedRoom()

    def failed_offerings(self, failure: Failure) -> tuple[FailedOffering, ...]:
        """Return the offerings that the back-off after such a failure is limited to; none means the whole type."""
        if failure is Failure.LAUNCH:
            return self.launch_failed_offerings
        return self.registration_failed_offerings if failure is Failure.REGISTRATION else self.device_failed_offerings

    def row(self, failure: Failure) -> tuple[int, str]:
        """Return how often in a row machines have failed at that, and when the back-off of the type ends."""
        if failure is Failure.LAUNCH:
            return self.launch_failures, self.launch_retry_after
        if failure is Failure.REGISTRATION:
            return self.registration_failures, self.registration_retry_after
        return self.device_failures, self.retry_after

    def backoff_ends(self) -> tuple[str, ...]:
        """Return when the last back-off of each kind ends; empty where there was none."""
        return self.registration_retry_after, self.retry_after, self.launch_retry_after


class InstanceType(ClusterScopedObject, frozen=True):
    """A kind of machine."""

    spec: InstanceTypeSpec
    status: InstanceTypeStatus = InstanceTypeStatus()

    @property
    def instance_type(self) -> str:
        """What its nodes have as `node.kubernetes.io/instance-type`: its name, unless a requirement says otherwise.

        Names of objects have neither capitals nor underscores, which names of machines may have.
        """
        written = (one for one in self.spec.requirements if one.key == INSTANCE_TYPE_LABEL and one.operator == "In")
        return next((one.values[0] for one in written if len(one.values) == 1), self.name)

    @property
    def observed(self) -> ObservedRoom:
        """What its nodes have shown; nothing if the spec has changed since."""
        observed = self.status.observed
        return observed if observed.generation == self.metadata.generation else ObservedRoom()

    def shares_class_with(self, other: InstanceType) -> bool:
        """Whether node pools of some node class may use both."""
        own, others = self.metadata.labels.get(NODE_CLASS_LABEL), other.metadata.labels.get(NODE_CLASS_LABEL)
        return own is None or others is None or own == others

    def belongs_to(self, node_class: str) -> bool:
        """Whether node pools of that node class may use it."""
        return self.metadata.labels.get(NODE_CLASS_LABEL, node_class) == node_class
