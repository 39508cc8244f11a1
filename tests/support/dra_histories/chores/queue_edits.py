"""The merge patches of a Queue that an administrator makes. Such a patch replaces the whole list of models."""

from math import inf

from dra_histories.checker.events import BY_TYPO, ModelTerms, QueueSet
from dra_histories.manifests import queue_object
from dra_histories.plans import Step

CUT, RAISE, CAP = "cut", "raise quota", "cap"
"""They change the quota by the step's number of GPUs, or set the limit so far above it."""
UNDEFINE, MISLABEL, REDEFINE = "undefine", "mislabel", "redefine"
"""A patch of the models' quotas forgets their definitions, or mistypes them. The third verb mends any mistake."""
OMIT = "omit"
"""The patch names only one model, or no quota at all. Nothing is meant to change, so the checker is not told."""
VERBS = frozenset({CUT, RAISE, CAP, UNDEFINE, MISLABEL, REDEFINE, OMIT})
MISTAKES = frozenset({UNDEFINE, MISLABEL, OMIT})


def patched(queue: QueueSet, step: Step, first: tuple[ModelTerms, ...]) -> QueueSet:
    """Return the queue after the step. `first` are its entries for models before any edit."""
    if step.verb == CAP:
        return queue._replace(limit=queue.quota + step.number)
    if step.verb in {CUT, RAISE}:
        return _with_more(queue, step.number * (1 if step.verb == RAISE else -1))
    ways = {one.name: one.defined_by for one in first}
    if step.verb != REDEFINE:
        ways = {name: BY_TYPO if way and step.verb == MISLABEL else "" for name, way in ways.items()}
    queue = queue._replace(models=tuple(one._replace(defined_by=ways[one.name]) for one in queue.models))
    return _with_more(queue, step.number) if step.verb == UNDEFINE else queue


def with_omission(queue: QueueSet, number: int) -> dict:
    """Return the Queue after a patch that lists just one of its models, or that has emptied `resources`."""
    raw = queue_object(queue)
    if entries := raw["spec"].get("deviceResources"):
        kept = entries[number % len(entries)]
        raw["spec"]["deviceResources"] = [{name: kept[name] for name in ("name", "quota") if name in kept}]
    else:
        del raw["spec"]["resources"]
    return raw


def _with_more(queue: QueueSet, gpus: int) -> QueueSet:
    """Return the queue with so many more GPUs, of the model of which it has most. It keeps one of that."""
    most = max(queue.models, key=lambda one: one.quota, default=None)
    gpus = max(gpus, min(1 - most.quota, 0) if most else -queue.quota)
    models = (one._replace(quota=one.quota + gpus) if one is most else one for one in queue.models)
    limit = queue.limit + max(gpus, 0) if queue.limit < inf else inf
    return queue._replace(quota=queue.quota + gpus, limit=limit, models=tuple(models))
