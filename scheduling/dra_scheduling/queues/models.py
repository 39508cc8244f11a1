"""What the models of a tree mean for its quotas. A model is a device resource that selects nodes or devices."""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from msgspec.structs import replace

from dra_scheduling.basics.mappings import plus
from dra_scheduling.queues.amounts import GPU, INFINITE, Amounts, DeviceResource
from dra_scheduling.queues.queue_spec import QueueTerms


class ModelGap(StrEnum):
    """Why a model may miss devices, as the reason of a Queue's condition."""

    ABSENT = "ModelNotFound"
    PLUGIN = "DevicePluginNotCharged"


class Models:
    """The models that queues define; false if there are none."""

    def __init__(self, resources: Iterable[DeviceResource], terms: Mapping[str, QueueTerms]) -> None:
        self.by_name = {one.name: one for one in resources if one.is_model}
        self.with_quota = [name for name in self.by_name if any(one.allowance(name).quota for one in terms.values())]
        self.only_limited = self.by_name.keys() - self.with_quota
        """Nobody has a quota of these, so one queue's limit takes no guarantee from the others."""
        self.of_gpu = [name for name, one in self.by_name.items() if not one.device_classes]
        self.instead_of_gpu = [name for name in self.of_gpu if name in self.with_quota]

    def __bool__(self) -> bool:
        return bool(self.by_name)

    def judged(self, amounts: Amounts) -> Amounts:
        """Return what is held against quotas and fair shares: a GPU counts as its model, if that has quotas."""
        if not self.by_name or self.by_name.keys().isdisjoint(amounts):
            return amounts
        covered = min(sum(amounts.get(name, 0) for name in self.instead_of_gpu), amounts.get(GPU, 0))
        return {name: one for name, one in plus(amounts, {GPU: covered}, -1).items() if name not in self.only_limited}

    def completed(self, terms: QueueTerms, children: Iterable[QueueTerms]) -> QueueTerms:
        """Return a queue's terms with the quotas that follow from its models, and from its completed children."""
        quotas = dict.fromkeys(self.only_limited, INFINITE)
        below = list(children)
        for name in self.with_quota:
            quotas[name] = terms.allowance(name).quota or sum(one.allowance(name).quota for one in below)
        quotas[GPU] = terms.allowance(GPU).quota or sum(quotas[name] for name in self.instead_of_gpu)
        implied = {name: terms.allowance(name)._replace(quota=min(one, INFINITE)) for name, one in quotas.items()}
        return replace(terms, allowances={**terms.allowances, **implied})
