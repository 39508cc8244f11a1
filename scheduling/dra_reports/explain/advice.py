"""The changes with which a whole job would start. Each has passed a `JobTrial`."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from dra_reports.explain.cluster_changes import (
    Room,
    higher_limits,
    jobs_ending,
    looser_budgets,
    mended_mistakes,
    old_replicas_first,
    repaired,
    uncordoned,
)
from dra_reports.explain.job_trial import JobTrial
from dra_reports.explain.node_rows import NodeGroup
from dra_reports.explain.own_changes import (
    OF_POD_TEMPLATE,
    Proposal,
    RemedyKind,
    as_borrower,
    looser_placement,
    other_devices,
    smaller_job,
    with_new_claims,
    with_run_time,
    without_gates,
)
from dra_reports.explain.recreation import recreation_note
from dra_scheduling.model.base import Value

MOST_REMEDIES = 3
GIVE_RIGHTS = frozenset({RemedyKind.RAISE_LIMIT, RemedyKind.BORROW, RemedyKind.ALLOW_DISRUPTION})
"""After these, a job may evict where it could not before."""


class Remedy(Value, frozen=True):
    """An instruction. `jobs` are all those that have to end, of which the text names a few."""

    kind: RemedyKind
    text: str
    jobs: tuple[str, ...] = ()


class Advice(NamedTuple):
    """Remedies, and a `note` on what has to be recreated for them.

    The `contested` change makes room for the job, but other waiting jobs may take that.
    """

    remedies: tuple[Remedy, ...]
    note: str
    contested: str = ""


def tried_remedies(trial: JobTrial, groups: Sequence[NodeGroup], room: Room | None) -> Advice:
    """Return a few remedies of different kinds, each enough by itself. Those that keep the job as it is come first."""
    found: dict[RemedyKind, Proposal] = {}
    contested: list[Proposal] = []
    for one in _proposals(trial, groups, room):
        # Any change of a template includes new pods, and these may be enough.
        is_needless = one.kind in found or (one.source and RemedyKind.RECREATE_PODS in found)
        if not is_needless and trial.fits(one.change):
            if trial.starts(one.change):
                found[one.kind] = one
            elif not trial.is_spent:
                contested.append(one)
        elif not is_needless and one.kind in GIVE_RIGHTS and trial.evicts(one.change):
            found[one.kind] = one._replace(text=f"{one.text}; other jobs are then evicted for it")
        if len(found) == MOST_REMEDIES or trial.is_spent:
            break
    if not found:
        # It is of no use to name jobs to wait for, if others get their room.
        changes = (one.text for one in contested if not one.jobs)
        return Advice((), "", next(changes, "wait for running jobs to end" if contested else ""))
    sources = sorted({one.source for one in found.values() if one.source})
    note = recreation_note(trial.cluster, trial.lead, sources, changes_pods=not OF_POD_TEMPLATE.isdisjoint(found))
    return Advice(tuple(Remedy(one.kind, one.text, one.jobs) for one in found.values()), note)


def _proposals(trial: JobTrial, groups: Sequence[NodeGroup], room: Room | None) -> Iterator[Proposal]:
    return chain(
        without_gates(trial),
        mended_mistakes(trial, groups),
        with_new_claims(trial),
        old_replicas_first(trial),
        with_run_time(trial),
        [jobs_ending(trial, room)] if room else [],
        looser_budgets(trial),
        higher_limits(trial),
        as_borrower(trial),
        uncordoned(trial, groups),
        repaired(trial),
        looser_placement(trial, groups),
        smaller_job(trial),
        other_devices(trial, groups),
    )
