"""Makes a sound tree of any Queues, so that a bad edit takes nothing from running pods.

Where a queue's earlier spec was kept, that stands in for a deleted Queue, an invalid field or an unusable parent. All
other fields take effect, or breaking a Queue would ward off a lower limit. Without an earlier spec, a queue that does
not reach the top becomes a top queue, and keeps its `errors`.
"""

from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, NODE_RESOURCES
from dra_scheduling.queues.omitted_terms import with_omitted_terms
from dra_scheduling.queues.queue_spec import ANNOTATION_PATH, POLICY_FIELDS, QueueProblem, QueueTerms, ResourceTerms

ROOT = ""
"""The parent of the top-level queues."""
DEEPEST = 16
"""The most levels. Every charge walks to the top, so a long chain would slow down everybody."""
PARENT_PATH = "$.spec.parentQueue"
SHOWN_NAMES = 4
_TOO_DEEP = QueueProblem("TooDeep", PARENT_PATH, f"queues may be nested at most {DEEPEST} levels deep")
_DELETED = QueueProblem("Deleted", "$", "it was deleted")
_Terms = Mapping[str, QueueTerms]


class RepairedTree:
    """The `terms` in force, given those that are written and those that were kept from before an edit."""

    def __init__(self, written: _Terms, kept: _Terms) -> None:
        self.detached, cuts = _detached(written)
        """Why queues do not reach the top as they are written."""
        self.terms = {**written, **{name: _mended(written.get(name, old), old) for name, old in kept.items()}}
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
        self.terms = with_omitted_terms(self.terms)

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


def _mended(new: QueueTerms, old: QueueTerms) -> QueueTerms:
    """Return the new terms under the old parent, with the old value of each invalid field and unmatched model."""
    bad = {one.path for one in new.errors}
    has_bad_entry = any(path.startswith((ANNOTATION_PATH, "$.spec.deviceResources")) for path in bad)
    lost = [name for name in old.paths if has_bad_entry and name not in new.paths and name not in BUILT_IN_RESOURCES]
    allowances = {**new.allowances, **{name: old.allowances[name] for name in lost}}
    for name, path in new.paths.items():
        fields = zip(("quota", "limit", "overQuotaWeight"), old.allowance(name), allowances[name], strict=True)
        allowances[name] = ResourceTerms(*(was if f"{path}.{field}" in bad else now for field, was, now in fields))
    earlier = {one.name: one for one in old.defined if one.name in old.unmatched}
    still_omitted = (name for name in old.unweighted if f"{new.paths.get(name)}.overQuotaWeight" in bad)
    return replace(
        new,
        unweighted=(*new.unweighted, *still_omitted),
        parent=old.parent,
        allowances=allowances,
        paths={**new.paths, **{name: old.paths[name] for name in lost}},
        defined=(
            *(earlier.get(one.name, one) for one in new.defined),
            *(one for one in old.defined if one.name in lost),
        ),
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
