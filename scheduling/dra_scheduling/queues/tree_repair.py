"""Makes a sound tree of any Queues, so that a bad edit takes nothing from running pods.

Where a queue's earlier spec was kept, that stands in for a deleted Queue, an invalid field, an unusable parent, or an
amount that has `slipped`. All other fields take effect, or breaking a Queue would ward off a lower limit. Without an
earlier spec, a queue that does not reach the top becomes a top queue, and keeps its `errors`.

A kept definition of a device resource belongs to no queue. It counts for all that name the resource.

A quota of a name without any known definition may be meant for any device of which the queue has no quota. So the queue
keeps that many from other queues and its replicas stay protected, but it reclaims nothing by that quota.
"""

from collections.abc import Collection, Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.crds.queues import DEFINITION
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, NODE_RESOURCES, DeviceResource
from dra_scheduling.queues.omitted_terms import with_omitted_terms
from dra_scheduling.queues.queue_spec import (
    ANNOTATION_PATH,
    POLICY_FIELDS,
    SPEC_UNITS,
    QueueProblem,
    QueueTerms,
    ResourceTerms,
)

ROOT = ""
"""The parent of the top-level queues."""
DEEPEST = 16
"""The most levels. Every charge walks to the top, so a long chain would slow down everybody."""
PARENT_PATH = "$.spec.parentQueue"
SHOWN_NAMES = 4
_TOO_DEEP = QueueProblem("TooDeep", PARENT_PATH, f"queues may be nested at most {DEEPEST} levels deep")
_DELETED = QueueProblem("Deleted", "$", "it was deleted")
_Terms = Mapping[str, QueueTerms]
_Definitions = Mapping[str, DeviceResource]
Slip = tuple[str, str]
"""A resource, and its field `quota` or `limit`."""


class RepairedTree:
    """The `terms` in force, given those that are written and those that were kept from before an edit."""

    def __init__(self, written: _Terms, kept: _Terms) -> None:
        self.detached, cuts = _detached(written)
        """Why queues do not reach the top as they are written."""
        earlier = {one.name: one for old in kept.values() for one in old.defined if one.name in old.unmatched}
        kept = {name: old for name, old in kept.items() if not name.startswith(DEFINITION)}
        defined = _definitions(written) if earlier or kept else {}
        written = _with_definitions(written, earlier)
        self.slips = _slips(written, kept, {**_definitions(kept), **defined, **earlier}) if kept else {}
        """By queue, the amounts whose earlier value stays in force."""
        mended = {name: _mended(written.get(name, old), old, self.slips.get(name, ())) for name, old in kept.items()}
        self.terms = {**written, **mended}
        self.delayed_moves: set[str] = set()
        """The queues whose new parent lacks the quota for them."""
        moving = [written[name] for name in sorted(kept.keys() & written) if written[name].parent != kept[name].parent]
        # One move may make room for another.
        while len(left := [one for one in moving if not self._move(one)]) < len(moving):
            moving = left
        self.kept = {name for name in kept if self.terms[name] != written.get(name)}
        """The queues whose earlier spec is needed."""
        for name in kept.keys() - written.keys() - {one.parent for one in self.terms.values()}:
            self.terms[name] = replace(kept[name], errors=(_DELETED,))
        problems, cuts = _detached(self.terms) if kept else (self.detached, cuts)
        self.terms.update({name: _at_top(self.terms[name], problems[name]) for name in cuts})
        self.overruled = {
            name: defined.get(name)
            for name, one in earlier.items()
            if defined.get(name) != one and any(name in terms.paths for terms in self.terms.values())
        }
        """The device resources whose earlier definition is needed, each with the written one, if there is any."""
        self.renamed = {
            one.name: name
            for name, replacement in self.overruled.items()
            for one in defined.values()
            if replacement is None and _has_same_devices(one, earlier[name])
        }
        """By new name, the old one that is still in use. With both, each quota would be void under the other name."""
        self.terms = with_omitted_terms(_with_definitions(self.terms, earlier, without=self.renamed))

    def _move(self, queue: QueueTerms) -> bool:
        """Give a queue its written parent if that does no harm; return whether it was done."""
        name, before = queue.name, self.terms
        after = {**before, name: replace(before[name], parent=queue.parent)}
        self.delayed_moves.discard(name)
        if _detached(after)[0].keys() - _detached(before)[0].keys():
            return False
        if set(_uncovered(after, name)).difference(_uncovered(before, name)):
            self.delayed_moves.add(name)
            return False
        self.terms = after
        return True


def _uncovered(terms: _Terms, queue: str) -> Iterator[str]:
    """Yield the resources of the queue's quota in which its parent has less than all its children."""
    if (parent := terms.get(terms[queue].parent)) is not None:
        models = {one.name for each in terms.values() for one in each.defined if one.is_model}
        # Without a quota of a model, a parent has that of its children.
        for resource in [one for one in parent.paths if one not in models or parent.allowance(one).quota] or [GPU]:
            quotas = (one.allowance(resource).quota for one in terms.values() if one.parent == parent.name)
            promised = sum(quota for quota in quotas if quota < INFINITE)
            if terms[queue].allowance(resource).quota and promised > min(parent.allowance(resource)[:2]):
                yield resource


def _definitions(terms: _Terms) -> dict[str, DeviceResource]:
    """Return the definitions by name. Of two, the older queue's counts."""
    youngest_first = sorted(terms.values(), key=lambda one: (one.created, one.name), reverse=True)
    return {one.name: one for queue in youngest_first for one in queue.defined}


def _has_same_devices(one: DeviceResource, other: DeviceResource) -> bool:
    return replace(one, name=other.name) == other


def _with_definitions(terms: _Terms, definitions: _Definitions, without: Collection[str] = ()) -> _Terms:
    """Return the terms as if each queue that names one of these resources defined it so, and none those `without`."""

    def redefined(queue: QueueTerms) -> QueueTerms:
        defined = {one.name: one for one in queue.defined}
        defined.update((name, one) for name, one in definitions.items() if name in queue.paths)
        return replace(queue, defined=tuple(one for name, one in defined.items() if name not in without))

    return {name: redefined(queue) for name, queue in terms.items()} if definitions else terms


def slipped(new: QueueTerms, old: QueueTerms) -> Iterator[Slip]:
    """Yield the quotas that an edit has left out, and the amounts of cpu and memory that it gave in a wrong unit.

    A merge patch replaces a whole list, and an applied manifest removes what it omits. So only a written 0 is a cut.
    """
    for resource in old.paths:
        quota = old.allowance(resource).quota
        if quota and not new.writes_quota(resource) and new.allowance(resource).quota != quota:
            yield resource, "quota"
    for resource, unit in SPEC_UNITS.items():
        for field, now, was in zip(("quota", "limit"), new.allowance(resource), old.allowance(resource), strict=False):
            if 0 < now < 1000 * unit and 100 * now <= was:
                yield resource, field


def _slips(written: _Terms, kept: _Terms, definitions: _Definitions) -> dict[str, list[Slip]]:
    """Return what has `slipped`, without the quotas that other ones have replaced."""
    found = {name: list(slipped(written[name], old)) for name, old in kept.items() if name in written}
    of_gpu = [name for name, one in definitions.items() if one.is_model and not one.device_classes]

    def has_other_quota(queue: QueueTerms, model: str) -> bool:
        same = (name for name in of_gpu if _has_same_devices(definitions[name], definitions[model]))
        return any(queue.allowance(name).quota for name in (GPU, *same))

    def is_replaced(queue: str, resource: str) -> bool:
        quota = kept[queue].allowance(resource).quota
        if resource == GPU:
            return sum(_implied_quota(written, queue, name) for name in of_gpu) >= quota
        if resource not in definitions:
            return resource not in NODE_RESOURCES
        if any(one.allowance(resource).quota for one in written.values()):
            return definitions[resource].is_model and _implied_quota(written, queue, resource) >= quota
        if resource not in of_gpu:
            return not any(resource in one.paths for one in written.values())
        # While one queue keeps its quota of a model, no other quota protects pods on these GPUs.
        losers = [name for name, old in kept.items() if name not in written and old.allowance(resource).quota]
        losers += (name for name, slips in found.items() if (resource, "quota") in slips)
        return all(name in written and has_other_quota(written[name], resource) for name in losers)

    left = {name: [one for one in slips if not is_replaced(name, one[0])] for name, slips in found.items()}
    return {name: slips for name, slips in left.items() if slips}


def _implied_quota(terms: _Terms, queue: str, model: str, depth: int = DEEPEST) -> int:
    """Return the queue's quota of a model, or else that of its children."""
    children = (name for name, one in terms.items() if depth and one.parent == queue != name)
    return terms[queue].allowance(model).quota or sum(_implied_quota(terms, one, model, depth - 1) for one in children)


def _mended(new: QueueTerms, old: QueueTerms, slips: Collection[Slip]) -> QueueTerms:
    """Return the new terms under the old parent, with the old value of each field that is invalid or has slipped."""
    bad = {one.path for one in new.errors}
    has_bad_entry = any(path.startswith((ANNOTATION_PATH, "$.spec.deviceResources")) for path in bad)
    unread = [name for name in old.paths if has_bad_entry and name not in new.paths and name not in BUILT_IN_RESOURCES]
    lost = [*unread, *(name for name, _ in slips if name not in new.paths)]
    bad.update(f"{new.paths[name]}.{field}" for name, field in slips if name in new.paths)
    # What an omitted limit means depends on the quota, and an unlimited quota is as large as its limit.
    relimited = [
        name
        for name in new.without_quota
        if (name, "quota") in slips
        and (name in new.without_limit or min(old.allowance(name).quota, new.allowance(name).limit) >= INFINITE)
    ]
    bad.update(f"{new.paths[name]}.limit" for name in relimited)
    allowances = {**new.allowances, **{name: old.allowances[name] for name in lost}}
    for name, path in new.paths.items():
        fields = zip(("quota", "limit", "overQuotaWeight"), old.allowance(name), allowances[name], strict=True)
        allowances[name] = ResourceTerms(*(was if f"{path}.{field}" in bad else now for field, was, now in fields))
    still_omitted = (name for name in old.unweighted if name in lost or f"{new.paths.get(name)}.overQuotaWeight" in bad)
    return replace(
        new,
        unweighted=(*new.unweighted, *still_omitted),
        without_limit=tuple(name for name in new.without_limit if name not in relimited or name in old.without_limit),
        parent=old.parent,
        allowances=allowances,
        paths={**new.paths, **{name: old.paths[name] for name in lost}},
        defined=(*new.defined, *(one for one in old.defined if one.name in unread)),
        errors=(),
        **{name: getattr(old, name) for field, name in POLICY_FIELDS.items() if f"$.spec.{field}" in bad},
    )


def _at_top(queue: QueueTerms, problem: QueueProblem) -> QueueTerms:
    """Return the terms without a parent. An unlimited quota of devices meant the parent's, and not the cluster."""
    allowances = {
        name: one if one.quota < INFINITE or name in NODE_RESOURCES else one._replace(quota=0)
        for name, one in queue.allowances.items()
    }
    return replace(queue, parent=ROOT, allowances=allowances, errors=(problem, *queue.errors))


def _detached(terms: _Terms) -> tuple[dict[str, QueueProblem], list[str]]:
    """Return why queues do not reach the top, and those of them to cut from their parents so that all do."""
    children = grouped((one.parent, one.name) for one in terms.values())
    found: dict[str, QueueProblem | None] = {}
    cuts: list[str] = []

    def descend(level: list[str], problem: QueueProblem | None) -> None:
        depth = 0
        while level:
            problem = problem or (_TOO_DEEP if depth == DEEPEST else None)
            if problem and depth % DEEPEST == 0:
                cuts.extend(level)
            found.update(dict.fromkeys(level, problem))
            level, depth = [one for name in level for one in children.get(name, ()) if one not in found], depth + 1

    descend(list(children.get(ROOT, ())), None)
    for name in terms:
        if name not in found:
            top, problem = _broken_link(terms, name)
            descend([top], problem)
    return {name: problem for name, problem in found.items() if problem}, cuts


def _broken_link(terms: _Terms, name: str) -> tuple[str, QueueProblem]:
    """Return the ancestor whose parent is missing, or that queue of a cycle which was most likely the top one."""
    walked: dict[str, int] = {}
    while name in terms and name not in walked:
        walked[name] = len(walked)
        name = terms[name].parent
    if name not in walked:
        top = list(walked)[-1]
        return top, QueueProblem("ParentNotFound", PARENT_PATH, f"the parent of {top}, queue {name}, does not exist")
    cycle = sorted(list(walked)[walked[name] :])
    top = min(cycle, key=lambda one: (-terms[one].allowance(GPU).quota, terms[one].created))
    return top, QueueProblem("ParentCycle", PARENT_PATH, f"the parents form a cycle: {in_short(cycle, SHOWN_NAMES)}")
