"""The plots of a report, as SVG for a web page. This is the only module that needs matplotlib."""

import io
import re
import warnings
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from typing import Literal, NamedTuple

import matplotlib.style
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.ticker import MaxNLocator, NullLocator

from dra_cli.commands.simulate.job_replay.time_units import DAY, HOUR, MINUTE, TimeUnit, unit_for
from dra_cli.simulation.job_replay.result import ReplayResult, WaitTimes
from dra_reports.text.blocks import counted
from dra_reports.text.control_characters import escaped

LabelledResults = Sequence[tuple[str, ReplayResult]]
WIDTH = 10
MOST_BARS = 16
LONGEST_LABEL = 48
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000")
"""Okabe and Ito's, which people with colour blindness can tell apart."""
ALLOCATED, STRANDED, GREY = "#9db8cc", "#b2182b", "#555555"
_GRID = "#e6e6e6"
_OF_THE_PAGE = {
    "#000000": "var(--text)",
    GREY: "var(--muted)",
    _GRID: "var(--line)",
    ALLOCATED: "color-mix(in srgb, var(--used) 55%, var(--card))",
    STRANDED: "var(--bad)",
    COLOURS[0]: "var(--used)",
}
"""Matplotlib takes only fixed colours. In the page, these stand for those of its light or dark scheme."""
STYLE = {
    "figure.facecolor": "none",
    "axes.facecolor": "none",
    "axes.edgecolor": GREY,
    "svg.fonttype": "none",
    "text.parse_math": False,
    "font.size": 10,
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.grid": True,
    "axes.axisbelow": True,
    "axes.titlelocation": "left",
    "axes.titlesize": 10,
    "axes.formatter.useoffset": False,
    "grid.color": _GRID,
    "legend.frameon": False,
}
WAIT_TICKS = {
    **{count * MINUTE: f"{count} min" for count in (1, 5, 15)},
    **{count * HOUR: f"{count} h" for count in (1, 3, 8, 24)},
    **{count * DAY: f"{count} days" for count in (3, 7, 30)},
}
_NOT_FOR_HTML = re.compile(r'(?<=<g) id="[^"]*"')
_TAG, _COLOUR = re.compile(r"<[^>]*>"), re.compile(r"(?<=: )#[0-9a-f]{6}")


class ReportPlot(NamedTuple):
    """One plot with the words around it."""

    title: str
    caption: str
    svg: str


def plots_of(runs: LabelledResults) -> list[ReportPlot]:
    """Return the plots that have something to show. The same results give the same text."""
    shown = [(_label(label), result) for label, result in runs]
    with matplotlib.style.context(["default", STYLE]), warnings.catch_warnings():
        # The browser sets the text, in its own fonts.
        warnings.filterwarnings("ignore", "Glyph .* missing|Matplotlib currently does not support")
        return [ReportPlot(title, caption, _svg(figure, title)) for title, caption, figure in _figures(shown)]


def _figures(runs: LabelledResults) -> Iterator[tuple[str, str, Figure]]:
    results = [result for _, result in runs]
    stranded = "Stranded GPUs are free while a job waits, on a node with too little left for any waiting pod."
    stranded += " The table does not tell which were." * any(one.is_observed for one in results)
    yield "GPUs in use", stranded, _use(runs)
    if any(one.waits.longest for one in results):
        yield "GPUs that jobs wait for", "The sum over all waiting jobs.", _over_time(runs, "waiting", "GPUs")
        longer = "The part of the finished jobs that waited longer than each time."
        yield "How long jobs wait", longer, _wait_curves(runs)
        marks = "Of the jobs that finished. A wait includes the time after each eviction."
        yield "Waits by the GPUs of a job", marks, _wait_bars(runs, [one.waits_by_size for one in results])
        by_queue = [one.waits_by_queue for one in results]
        if (queues := len({name for one in by_queue for name in one})) > 1:
            caption = f"The {MOST_BARS} of {queues} queues with the longest waits." if queues > MOST_BARS else marks
            yield "Waits by queue", caption, _wait_bars(runs, by_queue)
    if any(one.evictions for one in results):
        lost = "Lost work was done after the last checkpoint. Without checkpoints, all interrupted work would be lost."
        yield "Work lost to evictions", lost, _sums(runs, "evictions", ("lost", "interrupted"))
    if any(one.failure_costs.stops for one in results):
        idle = "Lost work was done after the last checkpoint. Idle GPUs were allocated to a job that had stopped."
        yield "The cost of GPU failures", idle, _sums(runs, "failures", ("lost", "idle"))
    if any(one.nodes.launched or one.nodes.removed for one in results):
        yield "Nodes", "As they are launched and removed.", _over_time(runs, "nodes", "nodes")


def _use(runs: LabelledResults) -> Figure:
    figure = Figure(figsize=(WIDTH, 1 + 2 * len(runs)), layout="constrained")
    panels = figure.subplots(len(runs), sharex=True, sharey=True, squeeze=False)[:, 0]
    for axes, (label, result) in zip(panels, runs, strict=True):
        times, allocated = _series(runs, result, "allocated")
        above = list(map(sum, zip(allocated, _series(runs, result, "stranded")[1], strict=True)))
        axes.fill_between(times, allocated, above, step="post", color=STRANDED, linewidth=0)
        axes.fill_between(times, allocated, step="post", color=ALLOCATED, linewidth=0)
        if result.gpus.present:
            axes.step(*_series(runs, result, "present"), where="post", color="black", linewidth=1)
        last = max((one.submit for one in result.jobs), default=0)
        axes.axvline(last / _time_unit(runs).seconds, color=GREY, linestyle="--", linewidth=1)
        axes.set(title=label if len(runs) > 1 else "", ylabel="GPUs")
    _time_axis(panels[-1], runs)
    allocated = [point.allocated for _, result in runs for point in result.timeline]
    panels[-1].set_ylim(0, 1.05 * max(1, *allocated, *(result.gpus.most_gpus for _, result in runs)))
    keys = {
        "allocated": Patch(color=ALLOCATED),
        "stranded": Patch(color=STRANDED),
        "in the cluster": Line2D([], [], color="black", linewidth=1),
        "last arrival": Line2D([], [], color=GREY, linestyle="--", linewidth=1),
    }
    _legend(figure, (), keys)
    return figure


def _over_time(runs: LabelledResults, field: str, unit: str) -> Figure:
    figure, axes = _panel(2.8)
    for number, (_, result) in enumerate(runs):
        if not (result.is_observed and field == "nodes"):
            axes.step(*_series(runs, result, field), where="post", color=_colour(number), linewidth=1.3)
    axes.set(ylabel=unit, ylim=(0, max(axes.get_ylim()[1], 1)))
    _time_axis(axes, runs)
    _legend(figure, runs, {})
    return figure


def _wait_curves(runs: LabelledResults) -> Figure:
    figure, axes = _panel(3)
    least, most = MINUTE / 2, max(HOUR, *(result.waits.longest for _, result in runs)) * 1.3
    for number, (_, result) in enumerate(runs):
        waits = sorted(one.wait for one in result.jobs if one.end is not None)
        longer = [wait for wait in waits if wait > least]
        parts = [(len(longer) - done) / max(len(waits), 1) for done in range(len(longer) + 1)]
        axes.step([least, *longer, most], [*parts, 0], where="post", color=_colour(number))
    ticks = {seconds: name for seconds, name in WAIT_TICKS.items() if seconds <= most}
    axes.set(xscale="log", xlim=(least, most), ylim=(0, max(axes.get_ylim()[1], 0.01)), xlabel="wait", ylabel="jobs")
    axes.set_xticks(list(ticks), list(ticks.values()))
    axes.xaxis.set_minor_locator(NullLocator())
    axes.yaxis.set_major_formatter(lambda part, _: f"{100 * part:g} %")
    _legend(figure, runs, {})
    return figure


def _wait_bars(runs: LabelledResults, waits: Sequence[Mapping[str, WaitTimes]]) -> Figure:
    names = list(dict.fromkeys(name for one in waits for name in one))
    longest = {name: max(one.get(name, WaitTimes()).longest for one in waits) for name in names}
    if len(names) > MOST_BARS:
        names = sorted(names, key=lambda name: -longest[name])[:MOST_BARS]
    figure, axes = _panel(1.1 + len(names) * (0.16 + 0.2 * len(runs)))
    unit, height = unit_for(max(longest.values())), 0.75 / len(runs)
    for number, of_run in enumerate(waits):
        found = [of_run.get(name, WaitTimes()) for name in names]
        places = [row + (number - (len(runs) - 1) / 2) * height for row in range(len(names))]
        p99, most = ([getattr(one, field) / unit.seconds for one in found] for field in ("p99", "longest"))
        bars = axes.barh(places, most, height * 0.9, color=_colour(number), alpha=0.25)
        axes.barh(places, p99, height * 0.9, color=_colour(number), alpha=0.6)
        values = [f"{one.longest / unit.seconds:.1f}" if one.jobs else "none finished" for one in found]
        axes.bar_label(bars, values, padding=5, fontsize=9, color=GREY)
        axes.plot([one.p50 / unit.seconds for one in found], places, "o", color="black", markersize=4, clip_on=False)
    counts = (max(one.get(name, WaitTimes()).jobs for one in waits) for name in names)
    labels = [f"{_label(name)} ({counted(n, 'job')})" for name, n in zip(names, counts, strict=True)]
    axes.set_yticks(range(len(names)), labels)
    axes.set(xlabel=unit.name, xlim=(0, None), ylim=(len(names) - 0.5, -0.5))
    axes.grid(axis="y", visible=False)
    colour = _colour(0) if len(runs) == 1 else GREY
    keys = {
        "median": Line2D([], [], marker="o", color="black", markersize=4, linewidth=0),
        "99 % of the jobs": Patch(color=colour, alpha=0.7),
        "longest": Patch(color=colour, alpha=0.25),
    }
    _legend(figure, runs, keys)
    return figure


def _sums(runs: LabelledResults, kind: str, fields: tuple[str, str]) -> Figure:
    """Return two running sums of GPU hours over the evictions or the failures."""
    figure, axes = _panel(2.8)
    unit = _time_unit(runs)
    styles: dict[str, Literal["-", ":"]] = {fields[0]: "-", fields[1]: ":"}
    for number, (_, result) in enumerate(runs):
        if result.is_observed:
            continue
        events = getattr(result, kind)
        times = [seconds / unit.seconds for seconds in (0, *(one.time for one in events), result.seconds)]
        for field, style in styles.items():
            sums = list(accumulate((getattr(one, field) / HOUR for one in events), initial=0.0))
            axes.step(times, [*sums, sums[-1]], where="post", color=_colour(number), linestyle=style)
    axes.set(ylabel="GPU hours so far", ylim=(0, max(axes.get_ylim()[1], 1)))
    _time_axis(axes, runs)
    colour = _colour(0) if len(runs) == 1 else GREY
    keys = {field: Line2D([], [], color=colour, linestyle=style) for field, style in styles.items()}
    _legend(figure, runs, keys)
    return figure


def _panel(height: float) -> tuple[Figure, Axes]:
    figure = Figure(figsize=(WIDTH, height), layout="constrained")
    return figure, figure.subplots()


def _time_axis(axes: Axes, runs: LabelledResults) -> None:
    unit = _time_unit(runs)
    end = max(1.0, *(result.seconds for _, result in runs)) / unit.seconds
    axes.set(xlabel=f"{unit.name} since the first arrival", xlim=(0, end))
    axes.yaxis.set_major_locator(MaxNLocator(5, integer=True, steps=[1, 2, 4, 5, 10]))


def _legend(figure: Figure, runs: LabelledResults, keys: Mapping[str, Artist]) -> None:
    """Put the runs, if there are several, above the plot, and the keys below it."""
    if len(runs) > 1:
        labels = [label for label, _ in runs]
        columns = max(110 // (max(map(len, labels)) + 8), 1)
        patches = [Patch(color=_colour(number)) for number in range(len(runs))]
        figure.legend(patches, labels, loc="outside upper left", ncols=columns)
        figure.set_figheight(figure.get_figheight() + 0.25 * -(-len(runs) // columns))
    if keys:
        figure.legend(list(keys.values()), list(keys), loc="outside lower left", ncols=len(keys))
        figure.set_figheight(figure.get_figheight() + 0.25)


def _series(runs: LabelledResults, result: ReplayResult, field: str) -> tuple[list[float], list[float]]:
    """Return the times and values of a field of the timeline; the last value holds until the end."""
    unit, values = _time_unit(runs), [getattr(one, field) for one in result.timeline]
    times = [seconds / unit.seconds for seconds in (*(one.time for one in result.timeline), result.seconds)]
    return times, values + (values[-1:] or [0.0])


def _time_unit(runs: LabelledResults) -> TimeUnit:
    return unit_for(max(result.seconds for _, result in runs))


def _colour(number: int) -> str:
    return COLOURS[number % len(COLOURS)]


def _label(name: str) -> str:
    text = escaped(name.encode(errors="replace").decode())
    half = LONGEST_LABEL // 2
    return text if len(text) <= LONGEST_LABEL else f"{text[:half]}…{text[1 - half :]}"


def _svg(figure: Figure, title: str) -> str:
    stream = io.StringIO()
    # Clip paths and markers get their ids from the salt, and all plots share one page.
    with matplotlib.rc_context({"svg.hashsalt": title}):
        figure.savefig(stream, format="svg", metadata=dict.fromkeys(("Creator", "Date", "Format", "Type")))
    opening, _, rest = stream.getvalue().partition("<svg")[2].partition(">")
    box = opening.partition('viewBox="')[2].partition('"')[0]
    rest = _TAG.sub(lambda tag: _COLOUR.sub(lambda one: _OF_THE_PAGE.get(one[0], one[0]), tag[0]), rest)
    # Matplotlib writes no colour for what is filled in black.
    return (
        f'<svg role="img" aria-label="{title}" viewBox="{box}" style="fill: var(--text)">{_NOT_FOR_HTML.sub("", rest)}'
    )
