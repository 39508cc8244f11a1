"""`dra queues --usage`."""

import csv
import json
import re

import pytest
import yaml

from dra_cases.command import as_list, dra


def usage(*words, rows=(("a", "x", 3600), ("a", "y", 900), ("deleted", "x", 7200))):
    entries = [{"queue": q, "namespace": n, "resource": "gpu", "deviceSeconds": seconds} for q, n, seconds in rows]
    record = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue"}
    objects = [
        {**record, "status": {"entries": entries}},
        {**queue, "metadata": {"name": "top"}},
        {**queue, "metadata": {"name": "a", "labels": {"k": "v"}}, "spec": {"parentQueue": "top"}},
    ]
    return dra("queues", "--usage", "-f", "-", *words, text=as_list(objects))


@pytest.mark.parametrize(
    ("words", "hours"),
    [
        ("", [1, 0.25, 2]),
        ("top", [1, 0.25]),
        ("deleted", [2]),
        ("-l k=v", [1, 0.25]),
        ("-n x", [1, 2]),
        ("--by queue", [1.25, 2]),
        ("--by namespace", [3, 0.25]),
    ],
)
def test_all_formats_have_the_selected_hours(words, hours):
    for form, parse in (("json", json.loads), ("yaml", yaml.safe_load), ("csv", lambda t: csv.DictReader(t.split()))):
        assert [float(one["deviceHours"]) for one in parse(usage(*words.split(), "-o", form).out)] == hours


@pytest.mark.parametrize(
    "name", ["=1+1", "+1", "-1", "@A1", "\t=1", "\r=1", " =1", "a;=1", 'a",=1', "a\n=1", "\uff1d1"]
)
def test_no_name_becomes_a_formula_wherever_cells_are_split(name):
    out = usage("-o", "csv", rows=[(name, name, 1)]).out

    assert [len(row) for row in csv.reader(out.splitlines())] == [8, 8]
    assert not re.search(r'[\s,;"][-=+@\uff1d]', out)
    assert json.loads(usage(rows=[(name, "n", 1)]).out)[0]["queue"] == name


def test_valid_names_and_small_numbers_stay_as_they_are():
    assert usage("-o", "csv", rows=[("a--b.c", "n-1", 0.036)]).out.split()[1] == "a--b.c,n-1,gpu,0.00001,0,,,"


def test_what_cannot_be_answered_says_why():
    assert 'queue "typo" not found' in usage("typo").err
    assert "deviceSeconds" in usage("-o", "csv", rows=[("a", "x", "many")]).err
    assert "expected --usage with -o csv" in dra("queues", "-o", "csv").err
    assert "No device hours are recorded" in usage("-o", "table", rows=[]).out


def test_totals_are_apart_from_their_parts_by_model():
    hours = {"gpu": 3, "h100": 2, "nic": 5, "removed": 1}
    entries = [{"queue": "a", "namespace": "x", "resource": r, "deviceSeconds": 3600 * h} for r, h in hours.items()]
    record = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    resources = [{"name": "h100", "nodeSelector": {"model": "h100"}}, {"name": "nic", "deviceClasses": ["nic"]}]
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "a"}}
    text = as_list([record | {"status": {"entries": entries}}, queue | {"spec": {"deviceResources": resources}}])

    table, rows = (dra("queues", "--usage", "-f", "-", "-o", form, text=text).out for form in ("table", "csv"))

    above, below = (re.findall(r"^a +x +(\w+)", part, re.MULTILINE) for part in table.split("already in the rows"))
    assert (above, below) == (["gpu"], ["h100", "nic", "removed"])
    assert [one["partOf"] for one in csv.DictReader(rows.split())] == ["", "gpu", "", ""]
