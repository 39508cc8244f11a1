"""A progress bar for a replay that takes long. It is drawn only on a terminal, and leaves nothing behind."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from time import monotonic
from typing import TYPE_CHECKING, TextIO

from dra_cli.simulation.job_replay.player import JobReplay
from dra_reports.text.blocks import span_text
from dra_reports.text.control_characters import escaped

if TYPE_CHECKING:
    from rich.progress import Progress

FIRST_SECONDS, REDRAW_SECONDS = 1.0, 0.2


@contextmanager
def progress_bar(
    name: str, stream: TextIO, clock: Callable[[], float] = monotonic
) -> Iterator[Callable[[JobReplay], None] | None]:
    """Yield what watches a replay and draws the bar, None where the stream is no terminal."""
    if not stream.isatty():
        yield None
        return
    due, bar = clock() + FIRST_SECONDS, None

    def draw(replay: JobReplay) -> None:
        nonlocal due, bar
        if clock() < due:
            return
        due = clock() + REDRAW_SECONDS
        if bar is None:
            bar = stack.enter_context(_bar(stream))
            bar.add_task(escaped(name), total=len(replay.rows), time="")
        bar.update(bar.task_ids[0], completed=replay.finished, time=span_text(replay.time - replay.start), refresh=True)

    with ExitStack() as stack:
        yield draw


def _bar(stream: TextIO) -> Progress:
    from rich import console, progress  # noqa: PLC0415 - short runs need not wait for this import

    return progress.Progress(
        progress.TextColumn("{task.description}", markup=False),
        progress.BarColumn(),
        progress.MofNCompleteColumn(),
        progress.TextColumn("jobs after {task.fields[time]}"),
        progress.TimeRemainingColumn(),
        console=console.Console(file=stream),
        auto_refresh=False,
        transient=True,
        redirect_stdout=False,
        redirect_stderr=False,
    )
