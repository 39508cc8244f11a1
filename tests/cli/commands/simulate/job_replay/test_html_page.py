"""The page of `--report`."""

import re
import sys
from html.parser import HTMLParser

import pytest

from dra_bench.weeks import Week, objects_of
from dra_cli.commands.simulate.job_replay.html_page import require_page, write_page
from dra_cli.commands.simulate.job_replay.text_output import replay_blocks
from dra_cli.manifests.shipped_files import WEB_VIEW_STYLE
from dra_cli.simulation.job_tables.rows import JobRow, JobTable
from dra_loop.replays import play
from dra_reports.text.problems import UnusableInputError

HOSTILE = '_<script>"$\\x$ & 豺'
ROWS = (
    JobRow(name="long", submit=0, duration=9_000, gpus=8, queue=HOSTILE),
    JobRow(name="urgent", submit=5_000, duration=600, gpus=8, queue="b", priority=1_000),
    JobRow(name=f"{HOSTILE} too large", submit=6_000, duration=600, gpus=64, queue="b"),
)


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.tags, self.attributes, self.texts = [], [], []
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)
        self.attributes += attrs

    def handle_endtag(self, tag):
        self.tags.append("")

    def handle_data(self, data):
        self.texts.append((self.tags[-1] if self.tags else "", data))

    def inside(self, tag):
        return [text for one, text in self.texts if one == tag and text.strip()]


def written(path, rows, **nodes):
    runs = [(label, play(rows, objects_of(Week((), count)))) for label, count in nodes.items()]
    write_page(
        str(path), JobTable(file=f"{HOSTILE}.csv", rows=rows, notes=(f"{HOSTILE}\x1b",)), runs, replay_blocks(runs)
    )
    return Page(path)


@pytest.fixture(scope="module")
def compared(tmp_path_factory):
    return written(tmp_path_factory.mktemp("report") / "page.html", ROWS, **{"today": 1, HOSTILE: 2})


def test_the_conclusion_comes_first_then_plots_then_tables(compared):
    assert list(dict.fromkeys(one for one in compared.tags if one in {"h1", "svg", "table"})) == ["h1", "svg", "table"]
    assert compared.inside("h2")[:7] == [
        "GPUs in use",
        "GPUs that jobs wait for",
        "How long jobs wait",
        "Waits by the GPUs of a job",
        "Waits by queue",
        "Work lost to evictions",
        "Figures",
    ]
    assert compared.tags.count("svg") == compared.inside("text").count("today") == 6


def test_names_stay_text_in_title_notes_tables_and_plots(compared):
    assert "script" not in compared.tags
    assert compared.inside("title") == [f"Replay of {HOSTILE}.csv"]
    assert compared.inside("h1")[0].startswith(f"With {HOSTILE}, compared with the run today, the mean wait falls")
    assert any(one.startswith(f"{HOSTILE}: 1 job could not finish") for one in compared.inside("h2"))
    assert f"{HOSTILE}\\x1b" in compared.inside("p")
    assert HOSTILE in compared.inside("td")
    assert compared.inside("text").count(HOSTILE) == 6


def test_the_page_has_the_style_of_the_web_view_and_uses_only_what_that_defines(compared):
    style, *_ = compared.inside("style")
    classes = {one for name, value in compared.attributes if name == "class" for one in value.split()}
    drawn = " ".join(value for name, value in compared.attributes if name == "style")

    assert style.startswith(WEB_VIEW_STYLE.read_text())
    assert classes <= set(re.findall(r"\.([\w-]+)", style))
    assert set(re.findall(r"var\((--[\w-]+)", drawn)) <= set(re.findall(r"(--[\w-]+): light-dark", style))
    # A fixed white, grey or black is right in one scheme only.
    assert re.findall(r"#(\w\w)\1\1", drawn) == []


def test_the_page_refers_only_to_its_own_parts(compared):
    ids = [value for name, value in compared.attributes if name == "id"]
    targets = {value for name, value in compared.attributes if name in {"src", "href", "xlink:href"}}

    assert len(ids) == len(set(ids))
    assert targets <= {f"#{one}" for one in ids}
    assert not any("//" in value for _, value in compared.attributes)


@pytest.mark.parametrize("rows", [ROWS[2:], (JobRow(name="a", submit=0, duration=0, gpus=0),)], ids=["stuck", "empty"])
def test_a_replay_in_which_nothing_runs_has_one_plot_and_always_the_same(tmp_path, rows):
    first, second = (written(tmp_path / name, rows, today=1) for name in ("a.html", "b.html"))

    assert first.inside("h2")[:2] == ["GPUs in use", "Figures"]
    assert first.attributes == second.attributes


def test_without_matplotlib_the_extra_is_named_before_the_run(monkeypatch, tmp_path):
    monkeypatch.delitem(sys.modules, "dra_cli.commands.simulate.job_replay.html_plots", raising=False)
    monkeypatch.setitem(sys.modules, "matplotlib.style", None)

    with pytest.raises(UnusableInputError, match=r"need matplotlib .* dra-scheduler\[report\]"):
        require_page(str(tmp_path / "page.html"))


@pytest.mark.parametrize(
    ("name", "said"), [("cluster.yaml", "ends in .html"), ("no/page.html", "folder does not exist")]
)
def test_a_page_that_cannot_be_written_is_refused_before_the_run(tmp_path, name, said):
    with pytest.raises(UnusableInputError, match=said):
        require_page(str(tmp_path / name))


def test_the_check_before_the_run_changes_no_file(tmp_path):
    (tmp_path / "old.html").write_text("old")

    require_page(str(tmp_path / "old.html"))
    require_page(str(tmp_path / "new.html"))

    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"old.html": "old"}
