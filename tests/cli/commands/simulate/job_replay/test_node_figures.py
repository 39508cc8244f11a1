"""What a replay says about the nodes of a NodePool."""

import json

import pytest

from dra_cases.command import as_list, dra


def instance_type(name, gpus, price):
    spec = {
        "offerings": [{"zone": "a", "price": price}],
        "capacity": {"cpu": 8, "memory": "64Gi", "nvidia.com/gpu": gpus},
    }
    return {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        "kind": "InstanceType",
        "metadata": {"name": name},
        "spec": spec,
    }


def replayed(tmp_path, budget, *flags):
    """Three jobs get a small node each, and one large node would be cheaper."""
    node_class = {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"}
    spec = {
        "template": {"spec": {"nodeClassRef": node_class, "requirements": []}},
        "disruption": {"consolidateAfter": "1m", "budgets": [{"nodes": budget}]},
    }
    pool = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "gpus"}, "spec": spec}
    rows = "submit,duration,gpus,time_limit\n0h,5h,1,48h\n1h,4h,1,48h\n2h,3h,1,48h\n"
    (table := tmp_path / "jobs.csv").write_text(rows)
    objects = [instance_type("small", 1, "2"), instance_type("large", 4, "5"), pool]
    return dra("simulate", "-", "--jobs", str(table), "-o", "json", *flags, text=as_list(objects))


@pytest.mark.parametrize(("budget", "count"), [("1", 1), ("3", 0)])
def test_a_merge_that_a_budget_forbids_is_noted_once(tmp_path, budget, count):
    page = tmp_path / "report.html"

    ended = replayed(tmp_path, budget, "--report", str(page))

    note = "merging 3 nodes would cost 5 instead of 6 an hour, but the budgets of NodePool gpus"
    assert (ended.code, ended.err.count(note), page.read_text().count(note)) == (0, count, count)


def test_the_cost_is_the_node_hours_times_their_price(tmp_path):
    found = json.loads(replayed(tmp_path, "1", "--launch-time", "10m").out)

    nodes = found["runs"][0]["nodes"]
    assert nodes["cost"] == pytest.approx(2 * nodes["hours"], abs=0.01)
