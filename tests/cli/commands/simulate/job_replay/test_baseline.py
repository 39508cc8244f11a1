"""What was observed, a kube-like replay and ours, side by side."""

import json
from html import escape
from pathlib import Path

import pytest

from dra_cases.command import as_list, dra
from dra_cases.replays import gpu_class, machine, node_pool, nodes, table, team

pytestmark = pytest.mark.slow

# Only the quota of queue b lets its job evict the first. In reality it waited until 400 seconds after that had ended.
JOBS = table("a,0,3600,8,a,0", "b,600,3600,8,b,4000", more="queue,start_s")
CLUSTER = nodes(1, team("a", 0), team("b", 8))


def simulate(write, *flags, jobs=JOBS, cluster=CLUSTER):
    ended = dra("simulate", "-", "--jobs", write("jobs.csv", jobs), *flags, text=as_list(cluster))
    assert ended.code == 0, ended.err
    return ended.out


def test_the_error_is_the_gap_between_the_kube_like_replay_and_the_table(write):
    found = json.loads(simulate(write))

    (ours,), baseline = found["runs"], found["baseline"]
    observed = baseline["observed"]
    assert [run["jobs"][1]["waitSeconds"] for run in (observed, baseline["kubeLike"], ours)] == [3_400, 3_000, 30]
    assert (observed["use"]["overall"], observed["gpuHours"]) == (round(7_200 / 7_600, 4), {"allocated": 16})
    assert baseline["error"] == {
        "jobs": 2,
        "use": round(400 / 7_600, 4),
        "meanWaitSeconds": -200,
        "p50WaitSeconds": 0,
        "p99WaitSeconds": -400,
        "perJobSeconds": 200,
    }


def test_text_and_page_show_the_same_and_no_figure_that_the_table_lacks(write):
    text = simulate(write, "-o", "table", "--report", "page.html")

    lines, page = [" ".join(line.split()) for line in text.splitlines()], Path("page.html").read_text()
    assert lines[0] == (
        "With this scheduler in place of kube-like, the mean wait rises from 25m to 30m (a change beyond the replay's"
        " error of 3m), and lost work rises from 0.0 to 1.3 GPU hours; the observed mean wait was 28m."
    )
    assert f"<h1>{escape(lines[0])}</h1>" in page
    assert lines[2] == "FIGURE observed kube-like as given vs kube-like in %"
    assert {"evictions - 0 1 +1 -", "mean wait (min) -3.3", "use (points) +5.3"} <= set(lines)
    assert all(one in text and one in page for one in ("-3.3", "+5.3", "is not kube-scheduler"))


def test_a_change_is_subtracted_from_the_run_that_the_conclusion_names(write):
    text = simulate(write, "-o", "table", "--compare", "nodes=+1")

    lines = [" ".join(line.split()) for line in text.splitlines()]
    assert lines[0].startswith("With nodes=+1, compared with kube-like,")
    assert lines[2] == "FIGURE observed kube-like as given vs kube-like in % nodes=+1 vs kube-like in %"
    assert "evictions - 0 1 +1 - 0 0 -" in lines


def test_there_is_no_baseline_without_starts_or_if_it_is_not_wanted(write):
    assert json.loads(simulate(write, "--no-baseline"))["baseline"] is None
    assert json.loads(simulate(write, "--column", "start="))["baseline"] is None


def test_another_cluster_and_jobs_without_a_start_are_pointed_out(write):
    jobs = table("a,0,60,8,0", "b,0,60,8,0", "c,0,60,8,", more="start_s")

    baseline = json.loads(simulate(write, jobs=jobs, cluster=nodes(1)))["baseline"]

    assert (baseline["error"]["jobs"], baseline["error"]["use"]) == (2, None)
    assert "the 1 job without a start" in baseline["about"]
    assert "16 GPUs in use at once, and the files only 8" in baseline["about"]


def test_the_observed_use_is_unknown_where_nodes_come_and_go(write):
    cluster = [gpu_class(), machine("large", 8, 10), node_pool()]

    baseline = json.loads(simulate(write, jobs=table("a,0,60,8,100", more="start_s"), cluster=cluster))["baseline"]

    assert (baseline["observed"]["use"]["overall"], baseline["error"]["use"]) == (None, None)
