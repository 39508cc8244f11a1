"""The omitted fields of a Queue whose meaning depends on other Queues.

In KAI each is 0. That is kept where it can be meant, so Queues that were written for KAI divide a cluster as they did.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.queues.amounts import GPU, INFINITE
from dra_scheduling.queues.queue_spec import QueueTerms


def with_omitted_terms(terms: Mapping[str, QueueTerms]) -> dict[str, QueueTerms]:
    """Return the terms of all queues, with the limits and weights that follow from the others."""
    models = {one.name for each in terms.values() for one in each.defined if one.is_model and not one.device_classes}
    found = {name: _with_gpu_limit(one, models) for name, one in terms.items()} if models else dict(terms)
    for siblings in grouped((one.parent, one) for one in found.values()).values():
        found.update((one.name, one) for one in _with_zero_weights(siblings))
    return found


def writes_weight(terms: QueueTerms, resource: str) -> bool:
    """Whether the queue has chosen a weight above 0. The default queue does not count: it is shipped with one."""
    is_written = resource in terms.paths and resource not in terms.unweighted
    return is_written and terms.name != DEFAULT_QUEUE and terms.allowance(resource).weight > 0


def _with_zero_weights(siblings: Sequence[QueueTerms]) -> Iterator[QueueTerms]:
    """Yield those of the siblings whose omitted weight is 0, because another one `writes_weight`."""
    omitted = {name for one in siblings for name in one.unweighted}
    weighted = {name for name in omitted if any(writes_weight(one, name) for one in siblings)}
    for one in siblings if weighted else ():
        if zeros := {name: one.allowances[name]._replace(weight=0) for name in one.unweighted if name in weighted}:
            yield replace(one, allowances={**one.allowances, **zeros})


def _with_gpu_limit(terms: QueueTerms, models: Iterable[str]) -> QueueTerms:
    """Return the terms without a limit of GPUs if that is omitted beside a quota of one of these GPU models."""
    if not (GPU in terms.without_limit and any(terms.allowance(name).quota for name in models)):
        return terms
    return replace(terms, allowances={**terms.allowances, GPU: terms.allowance(GPU)._replace(limit=INFINITE)})
