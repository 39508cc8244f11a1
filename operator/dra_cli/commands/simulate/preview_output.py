"""The preview of a drain or a change, as JSON and as tables."""

from collections.abc import Iterator, Sequence

import msgspec

from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.simulation.preview.drain import BlockedPod
from dra_cli.simulation.preview.play import ForeseenEviction, Preview, ReplacementFate
from dra_cli.simulation.preview.queue_changes import queue_changes
from dra_reports.listings.eviction_rows import eviction_record
from dra_reports.text.blocks import Block, Table, counted, span_text
from dra_reports.text.subjects import ManifestSubject
from dra_scheduling.basics.refusals import in_short

SHOWN = 5
_COLUMNS = ("QUEUE", "NODE", "REASON", "FOR", "AFTER", "ITS REPLACEMENT")


def foreseen_records(preview: Preview) -> list[dict[str, object]]:
    """Return the evictions as JSON has them, by pod."""
    in_order = sorted(preview.evictions, key=lambda one: (one.eviction.pod.key, one.eviction.time))
    return [_record(one, preview.simulation.start) for one in in_order]


def _record(one: ForeseenEviction, start: float) -> dict[str, object]:
    return eviction_record(one.eviction, start) | {
        "queue": one.queue,
        "anyway": one.anyway is not None,
        "replacement": str(one.fate),
        "newNode": one.new_node,
    }


def preview_in_plain_values(preview: Preview, manifests: LoadedManifests) -> dict[str, object]:
    """Return what was changed, for how long it was played, and what holds up the drain."""
    return {
        "seconds": int(preview.seconds),
        "replaced": sorted({str(one.subject) for one in manifests.replaced}),
        "queueChanges": msgspec.to_builtins(list(queue_changes(manifests))),
        "blocked": list(map(_blocked, preview.blocked)),
    }


def _blocked(one: BlockedPod) -> dict[str, str]:
    return {"pod": str(one.pod.key), "message": one.message}


def preview_blocks(preview: Preview, manifests: LoadedManifests) -> Iterator[Block]:
    """Yield what was changed, who would be evicted with and without that, and the verdict."""
    changes = tuple((one.queue, one.field, one.before, one.after) for one in queue_changes(manifests))
    yield Table(headers=("CHANGED QUEUE", "FIELD", "NOW", "THEN"), rows=changes, style="cyan")
    if workloads := _changed_workloads(manifests):
        yield f"Warning: no rollout and no scaling is played for {in_short(workloads, SHOWN)}."
    start = preview.simulation.start
    caused = [one for one in preview.evictions if one.anyway is None]
    anyway = tuple(
        (*_row(one, start), span_text(int(one.anyway - start))) for one in preview.evictions if one.anyway is not None
    )
    yield Table(headers=("EVICTED ANYWAY", *_COLUMNS, "WITHOUT THE CHANGE AFTER"), rows=anyway, style="yellow")
    yield Table(headers=("EVICTED POD", *_COLUMNS), rows=tuple(_row(one, start) for one in caused), style="red")
    blocked = tuple((str(one.pod.key), one.message) for one in preview.blocked)
    yield Table(headers=("NOT DRAINED", "WHY"), rows=blocked, style="yellow")
    yield _verdict(preview, caused)


def _row(one: ForeseenEviction, start: float) -> tuple[str, ...]:
    eviction = one.eviction
    fate = {
        ReplacementFate.RUNS: f"runs on {one.new_node}",
        ReplacementFate.WAITS: "waits",
        ReplacementFate.GONE: "none",
    }[one.fate]
    cause = eviction.reason, str(eviction.preemptor or "-")
    victim = str(eviction.pod.key), one.queue or "-", eviction.pod.spec.node_name
    return *victim, *cause, span_text(int(eviction.time - start)), fate


def _verdict(preview: Preview, caused: Sequence[ForeseenEviction]) -> str:
    pods = counted(len(caused), "pod") if caused else "no pod"
    text = f"The {'drain' if preview.drained else 'change'} would evict {pods}"
    if preview.drained and (others := sum(one.eviction.pod.spec.node_name not in preview.drained for one in caused)):
        text += f", {others} of them on other nodes"
    if anyway := len(preview.evictions) - len(caused):
        text += f"; {counted(anyway, 'pod')} would be evicted anyway"
    return f"{text}. It would not finish." if preview.blocked else f"{text}."


def _changed_workloads(manifests: LoadedManifests) -> list[str]:
    """Return the replaced workloads that a cluster runs already, whose controllers would answer the change."""
    running = {ManifestSubject(one.kind, one.key) for one in manifests.workloads if one.metadata.uid}
    return sorted(map(str, running.intersection(one.subject for one in manifests.replaced)))
