"""What the users of one namespace may know of their queues, and cannot work out from the objects that they may read."""

from dra_scheduling.model.base import NamespacedObject, Value
from dra_scheduling.model.crds.device_usage import DailyUsageStatus


class ViewedResource(Value, frozen=True, kw_only=True):
    """A queue's figures of one resource, such as a model."""

    name: str
    quota: str = ""
    limit: str = ""
    fair_share: str = ""
    allocated: str = ""


class ViewedQueue(Value, frozen=True, kw_only=True):
    """A queue in which the namespace has devices or waiting jobs. The figures are GPUs, of all namespaces."""

    name: str
    quota: str = ""
    limit: str = ""
    fair_share: str = ""
    allocated: str = ""
    device_resources: tuple[ViewedResource, ...] = ()
    borrowing: str = ""
    """What it holds above a quota, in words; empty if nothing."""
    replicas_borrow: bool = False
    """Whether a service below the same top queue has replicas that no quota protects."""
    reclaim_min_runtime: int = 0
    preempt_min_runtime: int = 0
    max_idle_time: int = 0
    """These three are seconds."""
    waiting: int = 0
    unlisted_from: int = 0
    """The position of the namespace's first job that the view has no room for."""

    @property
    def resources(self) -> tuple[ViewedResource, ...]:
        """The figures of GPUs, and then those of each model or other device resource."""
        own = ViewedResource(
            name="gpu", quota=self.quota, limit=self.limit, fair_share=self.fair_share, allocated=self.allocated
        )
        return own, *self.device_resources


class ViewedJob(Value, frozen=True, kw_only=True):
    """The place of a waiting group or lone pod."""

    kind: str
    name: str
    position: int
    expected_start: str = ""
    reserved_nodes: tuple[str, ...] = ()
    is_beyond_forecast: bool = False
    not_before: str = ""
    """Where the forecast ends, if it has tried this job in vain."""
    above_quota: str = ""
    """The quota that has no room for it, in words."""


class ViewedName(Value, frozen=True):
    """A group or lone pod."""

    kind: str
    name: str


class ViewedMaintenance(Value, frozen=True, kw_only=True):
    """A window, with the namespace's running `jobs` that are not known to end before it, and their `nodes` in it."""

    at: str
    until: str = ""
    nodes: tuple[str, ...] = ()
    jobs: tuple[ViewedName, ...] = ()


class ViewedHours(Value, frozen=True):
    """The namespace's entries of the DailyUsages `since` a time. Days without any are left out, except for the last."""

    since: str = ""
    days: tuple[DailyUsageStatus, ...] = ()


class QueueViewStatus(Value, frozen=True, kw_only=True):
    """Without Queues in the cluster, all jobs wait in one queue without a name."""

    queues: tuple[ViewedQueue, ...] = ()
    jobs: tuple[ViewedJob, ...] = ()
    maintenance: tuple[ViewedMaintenance, ...] = ()
    gpu_resources: tuple[str, ...] = ()
    """The extended resources that count as GPUs only by the DeviceClass that serves them."""
    hours: ViewedHours | None = None
    settings: str = ""
    """The text that the scheduler publishes on its DeviceUsage."""


class QueueView(NamespacedObject, frozen=True):
    """A QueueView (dra-scheduler.dev/v1alpha1), named as its shard's DeviceUsage. No decision reads it."""

    status: QueueViewStatus = QueueViewStatus()
