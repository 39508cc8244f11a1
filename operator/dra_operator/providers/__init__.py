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

__all__ = [
    "InsufficientCapacityError",
    "LaunchFailedError",
    "MachineDrift",
    "MachineOrder",
    "MachineProvider",
    "ProviderError",
    "ProviderMachine",
]
