"""Queues of another system on their way to ours: their amounts under our resources, and what is lost of them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from math import inf

from dra_cli.simulation.job_replay.kueue_terms import FlavorQuota
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.devices.mig_profiles import CARD_PARTS, parts_of_resource
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import (
    NO_LIMIT,
    DeviceQuota,
    FairSharing,
    Queue,
    QueueResource,
    QueueResources,
    QueueSpec,
)
from dra_scheduling.queues.amounts import GPU, DeviceResource
from dra_scheduling.queues.queue_spec import SPEC_UNITS
from kube_cel.quantity import NANO_PER_UNIT

SHOWN = 6
CLASS_PREFIX = "deviceclass/"
"""Volcano counts the devices of a DeviceClass under this prefix, and a capacity of theirs under `NAME.deviceclass/`."""
USUAL_PRIORITY = QueueSpec().priority


@dataclass(kw_only=True)
class QueueDraft:
    """One queue. Amounts are billionths by our resource; one that is missing is not restricted."""

    name: str
    subject: str
    """The object that it comes from, for messages."""
    parent: str = ""
    priority: int = USUAL_PRIORITY
    weight: float = 1.0
    quota: dict[str, float] = field(default_factory=dict)
    limit: dict[str, float] = field(default_factory=dict)
    annotations: dict[str, str] = field(default_factory=dict)
    flavors: tuple[FlavorQuota, ...] = ()
    kinds: tuple[FlavorQuota, ...] = ()
    """Like the `flavors` of GPUs, but by the other system's resource, such as `nvidia.com/mig-1g.10gb`."""
    models: list[DeviceQuota] = field(default_factory=list)
    stop_policy: str = ""
    fair_sharing: FairSharing | None = None

    def queue(self) -> Queue:
        """Return the Queue."""
        terms = {name: self._terms(name) for name in (GPU, *self.quota, *self.limit)}
        spec = QueueSpec(
            parent_queue=self.parent,
            priority=self.priority,
            resources=QueueResources(**terms),
            device_resources=tuple(self.models),
            stop_policy=self.stop_policy,
            fair_sharing=self.fair_sharing,
        )
        return Queue(ObjectMeta(name=self.name, annotations=self.annotations), spec)

    def _terms(self, resource: str) -> QueueResource:
        # An unlimited quota of GPUs would let the queue keep what others are guaranteed.
        amounts = self.quota.get(resource, 0 if resource == GPU else inf), self.limit.get(resource, inf)
        unit = SPEC_UNITS.get(resource, NANO_PER_UNIT)
        quota, limit = (NO_LIMIT if one == inf else one / unit for one in amounts)
        return QueueResource(quota, limit, self.weight)


class ImportLosses:
    """What the Queues do not express, each with the objects that have it."""

    def __init__(self, gpu: DeviceResource, counted: DeviceResource = DEFAULT_GPU) -> None:
        """`gpu` is what becomes a quota of GPUs, and `counted` what the scheduler charges as such."""
        self._gpu, self._counted = gpu, counted
        self._subjects: dict[str, dict[str, None]] = {}

    def add(self, subject: str, loss: str) -> None:
        """Note a loss."""
        self._subjects.setdefault(loss, {})[subject] = None

    def resource(self, subject: str, name: str) -> str:
        """Return our resource for one of theirs; empty, with a loss, if there is none."""
        if name in SPEC_UNITS:
            return name
        entry = name.removeprefix(CLASS_PREFIX)
        if _counts(self._gpu, name):
            if not _counts(self._counted, name):
                self.add(subject, f"the amounts of {name} hold only if the scheduler's DRA_GPU lists {entry}, too")
            return GPU
        advice = f"; if these are your GPUs, pass --gpu {entry}" if "/" in name and CLASS_PREFIX not in entry else ""
        self.add(subject, f"the amounts of {name} are left out{advice}")
        return ""

    def in_our_units(self, name: str, amount: float) -> float:
        """Return an amount of one of their resources as ours counts it. They count each MIG partition as 1."""
        parts = parts_of_resource(name) if self._counted.sizes_partitions else CARD_PARTS
        return amount if parts == CARD_PARTS or amount == inf else amount * parts // CARD_PARTS

    def lines(self) -> Iterator[str]:
        """Yield a line for each loss."""
        return (f"{in_short(list(subjects), SHOWN)}: {loss}" for loss, subjects in self._subjects.items())


def _counts(gpu: DeviceResource, name: str) -> bool:
    entry = name.removeprefix(CLASS_PREFIX)
    return counts_for(gpu, name) or (entry != name and gpu.lists_class(entry))


def with_ancestors(drafts: Mapping[str, QueueDraft]) -> list[tuple[QueueDraft, list[QueueDraft]]]:
    """Return each queue with those above it, parents before their children. Raises `UnusableInputError` for a cycle."""
    found = []
    for draft in drafts.values():
        path = [draft]
        while (parent := drafts.get(path[-1].parent)) is not None:
            if len(path) > len(drafts):
                raise UnusableInputError(
                    InputProblem("input", draft.subject, "$.spec", "expected parents without a cycle")
                )
            path.append(parent)
        found.append((draft, path[1:]))
    return sorted(found, key=lambda one: [each.name for each in reversed((one[0], *one[1]))])
