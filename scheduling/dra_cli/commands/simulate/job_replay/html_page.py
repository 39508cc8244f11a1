"""`--report`: the tables and plots of a replay as one web page that loads nothing else."""

import errno
import os
import re
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from importlib import import_module
from pathlib import Path

from dra_cli.simulation.job_replay.result import ReplayResult
from dra_cli.simulation.job_tables.rows import JobTable
from dra_cli.terminal.escaping import escaped
from dra_cli.terminal.output import Block, Paragraph, Table
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling import __version__

FLAG = "--report"
SUFFIXES = (".html", ".htm")
STYLE = """
body { font: 15px/1.5 system-ui, sans-serif; color: #1c1c1c; background: #fff; max-width: 62rem; margin: 2rem auto;
  padding: 0 1rem; overflow-wrap: anywhere }
h1 { font-size: 1.6rem; margin-bottom: 0 }
h2 { font-size: 1.15rem; margin: 2rem 0 0; color: #1c1c1c }
p { white-space: pre-wrap; margin: .4rem 0 }
.note, figcaption { color: #555 }
.table { overflow-x: auto; margin: 1.2rem 0 }
table { border-collapse: collapse; font-variant-numeric: tabular-nums; overflow-wrap: normal }
th, td { padding: .2rem .8rem; text-align: left; vertical-align: top; border-bottom: 1px solid #e6e6e6 }
th { font-size: .8rem; color: #555; border-bottom-color: #555 }
.number { text-align: right }
figure { margin: 0; break-inside: avoid }
svg { width: 100%; height: auto }
"""
_NUMBER = re.compile(r"[-+]?[0-9]|-?$")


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


def write_page(path: str, table: JobTable, runs: Sequence[tuple[str, ReplayResult]], blocks: Sequence[Block]) -> None:
    """Write what a terminal shows of the labelled results, and their plots. Raises `UnusableInputError`."""
    page = "\n".join(_page(table, runs, blocks))
    try:
        Path(path).write_text(page, encoding="utf-8", errors="replace")
    except OSError as error:
        raise _unwritable(path, error) from error


def _unwritable(path: str, error: OSError) -> UnusableInputError:
    reason = "its folder does not exist" if error.errno == errno.ENOENT else error.strerror
    return UnusableInputError(InputProblem(FLAG, path, "", f"expected a file that can be written: {reason}"))


def _page(table: JobTable, runs: Sequence[tuple[str, ReplayResult]], blocks: Sequence[Block]) -> Iterator[str]:
    from dra_cli.commands.simulate.job_replay.html_plots import plots_of  # noqa: PLC0415  an optional extra

    title = _text(f"Replay of {'standard input' if table.file == '-' else Path(table.file).name}")
    yield '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">'
    yield """<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">"""
    yield '<meta name="viewport" content="width=device-width, initial-scale=1">'
    yield f"<title>{title}</title>\n<style>{STYLE}</style>\n</head>\n<body>\n<h1>{title}</h1>"
    yield f'<p class="note">Simulated by dra-scheduler {__version__}.</p>'
    yield from (f'<p class="note">{_text(note)}</p>' for note in table.notes)
    yield from (_block(block) for block in blocks if block != "")
    for plot in plots_of(runs):
        yield f"<figure>\n<figcaption><h2>{plot.title}</h2>{plot.caption}</figcaption>\n{plot.svg}</figure>"
    yield "</body>\n</html>\n"


def _block(block: Block) -> str:
    if not isinstance(block, Table):
        return f"<p>{escape(block) if isinstance(block, Paragraph) else _text(block)}</p>"
    columns = range(len(block.headers))
    numbers = [at > 0 and all(_NUMBER.match(row[at]) for row in block.rows) for at in columns]

    def row_of(tag: str, cells: Iterable[str]) -> str:
        opened = (f'<{tag} class="number">' if is_number else f"<{tag}>" for is_number in numbers)
        return f"<tr>{''.join(f'{start}{_text(cell)}</{tag}>' for start, cell in zip(opened, cells, strict=True))}</tr>"

    rows = "\n".join((row_of("th", block.headers), *(row_of("td", row) for row in block.rows)))
    return f'<div class="table"><table>\n{rows}\n</table></div>'


def _text(text: str) -> str:
    return escape(escaped(text))
