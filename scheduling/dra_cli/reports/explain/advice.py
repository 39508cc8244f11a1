"""The changes with which a whole job would start. Each has passed a `JobTrial`."""

from collections.abc import Iterator, Sequence
from itertools import chain

from dra_cli.reports.explain.cluster_changes import (
    Room,
    higher_limits,
    jobs_ending,
    mended_mistakes,
    uncordoned,
)
from dra_cli.reports.explain.job_trial import JobTrial
from dra_cli.reports.explain.node_rows import NodeGroup
from dra_cli.reports.explain.own_changes import (
    Proposal,
    RemedyKind,
    looser_placement,
    other_devices,
    smaller_job,
    without_gates,
)
from dra_scheduling.model.base import Value

MOST_REMEDIES = 3


class Remedy(Value, frozen=True):
    """An instruction. `jobs` are all those that have to end, of which the text names a few."""

    kind: RemedyKind
    text: str
    jobs: tuple[str, ...] = ()


def tried_remedies(trial: JobTrial, groups: Sequence[NodeGroup], room: Room | None) -> tuple[Remedy, ...]:
    """Return a few remedies of different kinds, each enough by itself. Those that keep the job as it is come first."""
    found: dict[RemedyKind, Remedy] = {}
    for one in _proposals(trial, groups, room):
        if one.kind not in found and trial.fits(one.change) and trial.starts(one.change):
            found[one.kind] = Remedy(one.kind, one.text, one.jobs)
        if len(found) == MOST_REMEDIES or trial.is_spent:
            break
    return tuple(found.values())


def _proposals(trial: JobTrial, groups: Sequence[NodeGroup], room: Room | None) -> Iterator[Proposal]:
    return chain(
        without_gates(trial),
        mended_mistakes(trial, groups),
        [jobs_ending(trial, room)] if room else [],
        higher_limits(trial),
        uncordoned(trial, groups),
        looser_placement(trial, groups),
        smaller_job(trial),
        other_devices(trial, groups),
    )
