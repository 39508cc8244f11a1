"""Kueue's flavors of GPUs as models, each with the quota and the limit that follow from the whole tree of Cohorts."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from math import inf
from typing import NamedTuple

from dra_cli.commands.import_queues.drafts import ImportLosses, QueueDraft, with_ancestors
from dra_cli.commands.import_queues.gpu_kinds import kind_entry, kinds_apart
from dra_cli.simulation.job_replay.kueue_terms import FlavorQuota
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.model.crds.queues import NO_LIMIT, DeviceQuota
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU
from dra_scheduling.queues.queue_spec import MOST_DEVICE_RESOURCES
from kube_cel.quantity import NANO_PER_UNIT


class _Bounds(NamedTuple):
    """The GPUs of one flavor that a queue is guaranteed, and the most that it gets while all others are idle."""

    quota: float
    most: float


def add_models(drafts: Mapping[str, QueueDraft], labels: Mapping[str, dict[str, str]], losses: ImportLosses) -> bool:
    """Give each draft an entry for each flavor with node labels; return whether the flavors are kept apart.

    A GPU is charged to each model whose labels its node has. So a model includes the quotas of the flavors with
    further labels, and its limit leaves room for those with fewer.
    """
    flavors = sorted({one.flavor for draft in drafts.values() for one in draft.flavors if one.resource == GPU})
    bounds = {flavor: _bounds(drafts, flavor) for flavor in flavors}
    pairs = {flavor: frozenset(labels.get(flavor, {}).items()) for flavor in flavors}
    models = grouped_by(filter(pairs.get, flavors), pairs.__getitem__)
    if not models or len(models) > MOST_DEVICE_RESOURCES or not labels.keys() >= set(flavors):
        for draft in drafts.values() if len(flavors) == 1 else ():
            if (limit := _limit(draft, list(bounds.values()))) != NO_LIMIT:
                draft.limit[GPU] = limit * NANO_PER_UNIT
        return False
    for own, (first, *_) in models.items():
        name = first
        while name in BUILT_IN_RESOURCES or (name != first and name in flavors):
            name += "-flavor"
        narrower = [bounds[one] for one in flavors if pairs[one] >= own]
        overlapping = [bounds[one] for one in flavors if pairs[one] >= own or pairs[one] < own]
        for other in (one for one in flavors if one != first and pairs[one] <= own):
            losses.add(
                f"ResourceFlavor {other}", f"its labels also select the nodes of {first}, where both limits add up"
            )
        for draft in drafts.values():
            quota, limit = sum(one[draft.name].quota for one in narrower), _limit(draft, overlapping)
            entry = DeviceQuota(
                name, node_selector=labels[first], quota=quota, limit=limit, over_quota_weight=draft.weight
            )
            draft.models.append(entry)
    return True


def add_kinds(drafts: Mapping[str, QueueDraft], losses: ImportLosses) -> bool:
    """Give each draft an entry for each of Kueue's resources of GPUs; return whether they are kept apart."""
    listed = {(one.flavor, one.resource) for draft in drafts.values() for one in draft.kinds}
    kinds = kinds_apart({kind for _, kind in listed}, drafts.values(), losses)
    for kind in kinds:
        bounds = [_bounds(drafts, flavor, kind) for flavor, name in sorted(listed) if name == kind]
        for draft in drafts.values():
            quota = sum(one[draft.name].quota for one in bounds)
            draft.models.append(kind_entry(kind, quota, _limit(draft, bounds), draft.weight))
    return bool(kinds)


def _limit(draft: QueueDraft, flavors: Sequence[Mapping[str, _Bounds]]) -> float:
    """Return the limit in these flavors together; none where that of the parent is enough."""
    most = sum(one[draft.name].most for one in flavors)
    is_inherited = most and draft.parent and most >= sum(one[draft.parent].most for one in flavors)
    return NO_LIMIT if is_inherited else most


def _bounds(drafts: Mapping[str, QueueDraft], flavor: str, resource: str = GPU) -> dict[str, _Bounds]:
    """Return the bounds by queue. What a `lendingLimit` keeps back is missing from the limits of all others."""
    tree, parents = [draft for draft, _ in with_ancestors(drafts)], {one.parent for one in drafts.values()}
    # Kueue gives a ClusterQueue nothing of a flavor that it does not list.
    terms = {name: FlavorQuota(flavor, resource, 0, None if name in parents else 0) for name in drafts}
    listed = ((draft.name, one) for draft in tree for one in (*draft.flavors, *draft.kinds))
    terms |= {name: one for name, one in listed if (one.flavor, one.resource) == (flavor, resource)}
    quotas, kept, kept_below = (defaultdict[str, float](float) for _ in range(3))
    for draft in reversed(tree):
        name, lent = draft.name, terms[draft.name].lending_limit
        quotas[name] += terms[name].nominal_quota
        kept[name] = max(kept_below[name], 0 if lent is None else quotas[name] - lent)
        quotas[draft.parent] += quotas[name]
        kept_below[draft.parent] += kept[name]
    found: dict[str, _Bounds] = {}
    for draft in tree:
        name, parent, borrowed = draft.name, draft.parent, terms[draft.name].borrowing_limit
        left = found[parent].most - kept_below[parent] + kept[name] if parent else quotas[name]
        found[name] = _Bounds(quotas[name], min(left, inf if borrowed is None else quotas[name] + borrowed))
    return found
