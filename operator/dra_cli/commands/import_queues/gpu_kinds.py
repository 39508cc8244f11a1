"""Resources of another system that all count as `gpu`, such as partitions and cards, each with its own terms."""

from collections.abc import Collection

from dra_cli.commands.import_queues.drafts import CLASS_PREFIX, ImportLosses, QueueDraft
from dra_scheduling.model.crds.queues import DeviceQuota
from dra_scheduling.queues.queue_spec import MOST_DEVICE_RESOURCES

_WHOLE = {"nvidia.com/": "nvidia.com/gpu", f"{CLASS_PREFIX}mig.nvidia.com": f"{CLASS_PREFIX}gpu.nvidia.com"}
_PARTS = ("nvidia.com/mig-", "nvidia.com/gpu.shared", f"{CLASS_PREFIX}mig.nvidia.com")


def kinds_apart(names: Collection[str], drafts: Collection[QueueDraft], losses: ImportLosses) -> list[str]:
    """Return the resources that need an entry each: none if `gpu` says it all, or if a Queue has no room for them."""
    # A quota of partitions is none of cards, also where no queue has one of those.
    whole = {
        one for start, one in _WHOLE.items() for name in names if name.startswith(start) and name.startswith(_PARTS)
    }
    kinds = sorted({*names, *whole})
    # A class and its extended resource are the same cards.
    if len(set(map(_class_of, kinds))) < len(kinds):
        kinds_text = " and ".join(kinds)
        losses.add("all queues", f"the amounts of {kinds_text} are added up, and hold for GPUs of any kind and size")
        return []
    if not kinds[1:]:
        return []
    if any(len(one.models) + len(kinds) > MOST_DEVICE_RESOURCES for one in drafts):
        losses.add("all queues", f"{len(kinds)} kinds of GPUs are too many: their sum holds for any kind and size")
        return []
    losses.add(
        " and ".join(kinds),
        "each has an entry in deviceResources, in which a partition counts 1, and gpu is their sum in cards; "
        "other resources, and claims for classes that no entry lists, are bound only by that sum",
    )
    return kinds


def kind_entry(kind: str, quota: float, limit: float, weight: float) -> DeviceQuota:
    """Return the entry that counts the requests for one of their resources."""
    name = kind.removeprefix(CLASS_PREFIX)
    return DeviceQuota(name, (_class_of(kind),), quota=quota, limit=limit, over_quota_weight=weight)


def _class_of(kind: str) -> str:
    """Return the class that an entry has to list: gpu.nvidia.com for nvidia.com/gpu. It need not exist."""
    domain, _, name = kind.partition("/")
    return name if kind.startswith(CLASS_PREFIX) else f"{name}.{domain}".lower().replace("_", "-")
