"""Which of the GPUs in use are above their queue's quota, for the bill.

No pod is the one that borrows. So all who use a model in a queue share what the queue has borrowed of it, in
proportion to their use.
"""

from collections.abc import Mapping

from dra_scheduling.basics.mappings import add_count
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.metadata.guest_pods import GUEST_QUEUE
from dra_scheduling.queues.amounts import GPU, Amounts
from dra_scheduling.queues.daily_hours import ModelSample
from dra_scheduling.queues.models import Models

QUOTA_SECONDS = 60.0
"""Quotas also follow the size of the cluster. While no use and no Queue changes, they are read again after so long."""


class GpusInUse:
    """Samples the GPUs in use for the bill."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._parts: dict[tuple[str, str], float] = {}
        self._made_of: object = None

    def sample(self, now: float) -> ModelSample:
        """Return the GPUs in use by model, with the parts that are borrowed. No statement may be open."""
        sample, tree = self._cluster.charges.models_in_use(), self._cluster.queues
        if not (tree and sample.in_use):
            return sample
        if self._made_of != (terms := (sample.in_use, tree.revision, now // QUOTA_SECONDS)):
            self._made_of, self._parts = terms, _borrowed_parts(self._cluster, sample)
        return sample._replace(borrowed_parts=self._parts)


def _borrowed_parts(cluster: Cluster, sample: ModelSample) -> dict[tuple[str, str], float]:
    tree = cluster.queues
    by_queue: dict[str, dict[str, int]] = {}
    for (queue, _, model), amount in sample.in_use.items():
        # Another manager's pods, such as Kueue's, have its quotas.
        if not queue.startswith("~") or (queue == GUEST_QUEUE and tree.has_remainder):
            add_count(by_queue.setdefault(queue, {}), model, amount)
    table = cluster.shares.current()
    return {
        (queue, model): part
        for queue, held in by_queue.items()
        for model, part in _parts(tree.models, held, table.deserved(tree.leaf(queue))).items()
        if part
    }


def _parts(models: Models, held: Mapping[str, int], quotas: Amounts) -> dict[str, float]:
    """Return the borrowed part of each model that a queue holds. Where two models overlap, the name is `a+b`."""
    names = {model: [one for one in model.split("+") if one in models.with_quota] for model in held}
    charged: dict[str, int] = {}
    for model, amount in held.items():
        for name in (GPU, *names[model]):
            add_count(charged, name, amount)
    above = {name: max(amount - quotas.get(name, 0), 0) for name, amount in charged.items()}
    parts = {model: max((above[name] / charged[name] for name in names[model]), default=0.0) for model in held}
    # As in `Models.judged`, only the GPUs of no model with quotas are held against that of `gpu`.
    others = [model for model in held if set(names[model]).isdisjoint(models.instead_of_gpu)]
    rest = sum(held[model] for model in others)
    return parts | {model: max(parts[model], min(above[GPU] / rest, 1.0)) for model in others}
