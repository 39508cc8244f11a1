"""What `dra simulate` shows for the examples of the manual, and what its help says about time."""

import json
from pathlib import Path

import pytest
import yaml

from dra_cases.command import as_list, dra
from dra_cli.commands.simulate.flags import LONGEST_SECONDS

EXAMPLES = Path(__file__).parents[4] / "docs/examples"


@pytest.mark.parametrize("was_refused", [True, False])
def test_once_render_has_ended_only_a_gang_that_was_refused_keeps_out_the_long_pod(was_refused):
    everything = yaml.safe_load_all((EXAMPLES / "waiting-cluster.yaml").read_text())
    found = [one for one in everything if one["metadata"]["name"] != "render"]
    refusal = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
    for one in found:
        if one["kind"] == "Pod" and "nodeName" not in one["spec"]:
            one["status"] = {"phase": "Pending", "conditions": [refusal] * was_refused}
    words = "-f", "-", "-o", "json", "--now", "2026-05-04T13:00:00Z"

    pending = json.loads(dra("simulate", *words, text=as_list(found)).out)["pending"]
    wait = json.loads(dra("explain", "pod", "sweep", *words, text=as_list(found)).out)["wait"]

    assert any(one["pod"] == "default/sweep" for one in pending) == was_refused
    assert ("(in 8h)" if was_refused else "next attempt") in wait["start"]


def test_the_pods_that_stay_are_counted_once_for_a_job_with_several_searches():
    lines = dra("simulate", str(EXAMPLES / "serving"), "--evict", "-o", "table").out.splitlines()

    reasons = [line.split(maxsplit=3)[3] for line in lines if line.startswith("Job default/train ")]

    assert reasons
    assert len(reasons) == len(set(reasons))


def test_the_help_names_the_longest_simulated_time():
    assert f"(at most {LONGEST_SECONDS // 3_600}h)" in " ".join(dra("simulate", "--help").out.split())
