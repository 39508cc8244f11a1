"""`--report`: the conclusion, plots, tables and inputs of a replay as one web page that loads nothing else."""

import errno
import os
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from importlib import import_module
from pathlib import Path

from dra_cli.commands.simulate.job_replay.inputs import CLUSTER, ReplayInputs, file_name
from dra_cli.commands.simulate.job_replay.text_output import TitledTable
from dra_cli.manifests.shipped_files import WEB_VIEW_STYLE
from dra_cli.simulation.job_replay.result import ReplayResult
from dra_cli.simulation.job_tables.rows import JobTable
from dra_reports.text.blocks import Block, Paragraph, Table, counted
from dra_reports.text.control_characters import escaped
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling import __version__

FLAG = "--report"
SUFFIXES = (".html", ".htm")
STYLE = """
.top, main { padding-inline: max(var(--gap), (100% - 64rem) / 2) }
.brand { font-size: 1rem }
h1 { margin-block: 0.3rem; font-size: clamp(1.15rem, 3vw, 1.5rem); line-height: 1.35 }
figure { margin: 0; break-inside: avoid }
figure svg { display: block; width: 100%; min-width: 40rem; padding-inline: 1rem }
tbody th { white-space: pre-wrap }
.facts dd { grid-column: 2 }
.facts dd + dd { color: var(--muted) }
@media (max-width: 40rem) {
  thead th, .num { white-space: normal }
  .scroll tr > * { padding-inline: 0.3rem; font-size: 0.75rem }
  .scroll tr > :first-child {
    position: sticky; left: 0; min-width: 6.5rem; padding-left: 1.25rem; background: var(--card)
  }
  .scroll tr > .prose { position: static; min-width: 9rem }
}
@media print { figure svg { min-width: 0 } }
"""
"""What a report needs beyond the style sheet of the web view."""
_LONGEST_NAME = 40


def require_page(path: str) -> None:
    """Raise `UnusableInputError` now if the page could not be written after a long run."""
    try:
        import_module("dra_cli.commands.simulate.job_replay.html_plots")
    except ImportError as error:
        message = f"the plots need matplotlib ({error}): install the extra dra-scheduler[report], or matplotlib itself"
        raise UnusableInputError(InputProblem(FLAG, "", "", message)) from error
    # A forgotten name must not make the next argument, such as the cluster's file, the one to overwrite.
    if not path.lower().endswith(SUFFIXES):
        raise UnusableInputError(InputProblem(FLAG, "", "", f"expected a name that ends in .html, got {path!r}"))
    try:
        existed = os.path.lexists(path)
        Path(path).open("a", encoding="utf-8").close()
        if not existed:
            Path(path).unlink()
    except OSError as error:
        raise _unwritable(path, error) from error


def write_page(
    path: str,
    table: JobTable,
    runs: Sequence[tuple[str, ReplayResult]],
    blocks: Sequence[Block],
    inputs: ReplayInputs | None = None,
) -> None:
    """Write what a terminal shows of the labelled results, and their plots. Raises `UnusableInputError`.

    The first of the blocks, if it is text, is the page's heading.
    """
    page = "\n".join(_page(table, runs, blocks, inputs))
    try:
        Path(path).write_text(page, encoding="utf-8", errors="replace")
    except OSError as error:
        raise _unwritable(path, error) from error


def _unwritable(path: str, error: OSError) -> UnusableInputError:
    reason = "its folder does not exist" if error.errno == errno.ENOENT else error.strerror
    return UnusableInputError(InputProblem(FLAG, path, "", f"expected a file that can be written: {reason}"))


def _page(
    table: JobTable, runs: Sequence[tuple[str, ReplayResult]], blocks: Sequence[Block], inputs: ReplayInputs | None
) -> Iterator[str]:
    from dra_cli.commands.simulate.job_replay.html_plots import plots_of  # noqa: PLC0415  an optional extra

    title = f"Replay of {file_name(Path(table.file).name)}"
    heading, rest = (blocks[0], blocks[1:]) if blocks and isinstance(blocks[0], str) else (title, blocks)
    yield '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">'
    yield """<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">"""
    yield '<meta name="viewport" content="width=device-width, initial-scale=1">'
    yield f"<title>{_text(title)}</title>\n<style>{WEB_VIEW_STYLE.read_text(encoding='utf-8')}{STYLE}</style>\n</head>"
    yield f'<body>\n<header class="top"><span class="brand">dra-scheduler</span><span class="hint">{__version__}</span>'
    yield f'</header>\n<main>\n<header>\n<p class="muted">{_text(title)}</p>\n<h1>{_text(heading)}</h1>'
    yield f'<p class="lead">{_summary(table, inputs)}</p>\n</header>'
    for plot in plots_of(runs):
        yield f'<figure class="card">\n<figcaption><h2>{plot.title}</h2><p class="hint">{plot.caption}</p></figcaption>'
        yield f'<div class="scroll" tabindex="0">{plot.svg}</div>\n</figure>'
    titles = {"", *(block.title for block in rest if isinstance(block, TitledTable))}
    yield from (_block(block) for block in rest if block not in titles)
    yield from _inputs(table, inputs)
    yield "</main>\n</body>\n</html>\n"


def _summary(table: JobTable, inputs: ReplayInputs | None) -> str:
    cluster = f" on {_text(inputs.files)}: {_text(dict(inputs.topics())[CLUSTER][0])}" if inputs else "."
    notes = f", with {counted(len(table.notes), 'note')}" if table.notes else ""
    link = f'<a href="#inputs">Command and assumptions{notes}</a>'
    return f"A simulation of {counted(len(table.rows), 'job')}{cluster} {link}"


def _inputs(table: JobTable, inputs: ReplayInputs | None) -> Iterator[str]:
    yield '<section class="card" id="inputs">\n<h2>Command and assumptions</h2>'
    if inputs:
        yield f'<pre>{_text(inputs.command)}</pre>\n<dl class="facts">'
        for topic, facts in (("Files", [inputs.files]), *inputs.topics()):
            yield f"<dt>{topic}</dt>{''.join(f'<dd>{_text(one)}</dd>' for one in facts)}"
        yield "</dl>"
    yield from (f'<p class="note info">{_text(note)}</p>' for note in table.notes)
    yield "</section>"


def _block(block: Block) -> str:
    if not isinstance(block, Table):
        return f'<p class="note plain">{escape(block) if isinstance(block, Paragraph) else _text(block)}</p>'
    title, labels = (block.title, block.labels) if isinstance(block, TitledTable) else ("", 1)

    def row_of(cells: Iterable[str], *, is_head: bool = False) -> Iterator[str]:
        for at, cell in enumerate(cells):
            tag = "th" if is_head or not at else "td"
            kind = ' class="num"' if at >= labels else ' class="prose"' * (len(cell) > _LONGEST_NAME)
            yield f"<{tag}{kind}>{_text(cell)}</{tag}>"

    head = f"<thead><tr>{''.join(row_of(block.headers, is_head=True))}</tr></thead>"
    rows = "\n".join(f"<tr>{''.join(row_of(row))}</tr>" for row in block.rows)
    heading = f"<h2>{_text(title)}</h2>" if title else ""
    table = f"<table>\n{head}\n<tbody>\n{rows}\n</tbody></table>"
    return f'<section class="card">{heading}\n<div class="scroll" tabindex="0">{table}</div></section>'


def _text(text: str) -> str:
    return escape(escaped(text))
