"""What makes machines for NodeClaims: the port that a provider implements, and the one launcher that calls it."""

from dra_operator.providers.machine_port import (
    InsufficientCapacityError,
    LaunchFailedError,
    MachineDrift,
    MachineOrder,
    MachineProvider,
    ProviderError,
    ProviderMachine,
)
from dra_scheduling.model.crds.instancetypes import InstanceOffering, InstanceType

__all__ = [
    "InstanceOffering",
    "InstanceType",
    "InsufficientCapacityError",
    "LaunchFailedError",
    "MachineDrift",
    "MachineOrder",
    "MachineProvider",
    "ProviderError",
    "ProviderMachine",
]
