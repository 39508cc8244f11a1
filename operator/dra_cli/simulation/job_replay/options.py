"""What a replay assumes where neither the table nor the cluster says it."""

from typing import NamedTuple

import msgspec

from dra_cli.emulation.simulated_settings import FOR_JOBS, LAUNCH_SECONDS


class ReplayOptions(msgspec.Struct, frozen=True, kw_only=True):
    """The flags of `dra simulate --jobs`."""

    checkpoint_seconds: float = 3_600.0
    """A job saves its work at this interval from its start; 0 is never."""
    annotates_checkpoints: bool = False
    """Whether jobs report their checkpoints to the scheduler."""
    launch_seconds: float = LAUNCH_SECONDS
    disruption_seconds: float = FOR_JOBS.disruption_interval_seconds
    """How often nodes to remove are looked for, where the settings do not say it."""
    keeps_settings: bool = False
    """Otherwise nodes are planned and removed wherever there are NodePools, even if the settings do not say so."""
    gpus_per_pod: int = 0
    """For jobs without a number of nodes; 0 is as many as the largest node has."""
    device_classes: tuple[tuple[str, str], ...] = ()
    """What the table calls a class, and its DeviceClass or extended resource. The empty name is the default."""
    node_price: float | None = None
    """By the hour, for nodes that no InstanceType has a price for."""
    failure_rate: float = 0.0
    """How many GPUs fail in 1,000 GPU days."""
    failure_seed: int = 0
    mend_seconds: float = 86_400.0
    """How long a failed GPU keeps its taint."""
    hang_seconds: float = 600.0
    """How long a pod runs on with a failed GPU, unless it is evicted. PyTorch's NCCL watchdog waits this long."""
    ignores_queues: bool = False
    """Whether the Queues only say which nodes each flavor has."""
    admits_by_quota: bool = False
    """Whether a job gets its pods only once its queue has quota, as under Kueue. The scheduler then has no Queues."""
    now: float = 0.0
    """The earliest time of the first arrival, in seconds since 1970."""


DEFAULT_OPTIONS = ReplayOptions()


class AmountChange(NamedTuple):
    """A number that is set, or with `is_relative` added, for the queue or the nodes of that `name`."""

    name: str
    amount: float
    is_relative: bool

    def applied_to(self, before: float) -> float:
        """Return the new number."""
        return before + self.amount if self.is_relative else self.amount
