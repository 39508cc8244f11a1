"""Replays with Queues that are imported from Kueue. Each start in a table is worked out from Kueue's rules."""

import json

import pytest
import yaml

from dra_builders import manifests
from dra_builders.foreign_jobs import kueue_queue
from dra_cases.command import as_list, dra
from dra_cases.replays import table, team

GPU = "nvidia.com/gpu"
FLAVORS = [kueue_queue("ResourceFlavor", one, nodeLabels={"model": one}) for one in ("a100", "h100")]
NODES = [manifests.node(one, labels={"model": one}, resources={GPU: "16"}) for one in ("a100", "h100")]
COLUMNS = "queue,start_s,priority,flavors,node_selector"


def queue(name, nominal, kind="ClusterQueue", h100=0, terms=(), **spec):
    quotas = {"a100": {"nominalQuota": nominal, **dict(terms)}} | ({"h100": {"nominalQuota": h100}} if h100 else {})
    flavors = [{"name": flavor, "resources": [{"name": GPU, **one}]} for flavor, one in quotas.items()]
    return kueue_queue(kind, name, resourceGroups=[{"flavors": flavors}], **spec)


def imported(*queues):
    return list(yaml.safe_load_all(dra("import", "queues", "-f", "-", text=as_list([*queues, *FLAVORS])).out))


def simulate(write, queues, rows, *flags):
    jobs = write("jobs.csv", table(*(row + "," * (8 - row.count(",")) for row in rows), more=COLUMNS))
    return dra("simulate", "-", "--jobs", jobs, *flags, text=as_list([*NODES, *queues]))


def starts(run):
    return [one["start"] for one in run["jobs"]]


# Rows have name, submit, duration, GPUs, and the COLUMNS. The nodes have room for every job at once.
WAITS = {
    "nominal quota, and a small job passes": (
        [queue("a", 4)],
        ["j,0,100,3,a,0", "k,10,100,4,a,120", "l,20,100,1,a,20"],
    ),
    "StrictFIFO": (
        [queue("a", 4, queueingStrategy="StrictFIFO")],
        ["j,0,100,3,a,0", "k,10,100,4,a,100", "l,20,100,1,a,200"],
    ),
    "priority": ([queue("a", 4)], ["j,0,100,4,a,0", "k,10,100,4,a,200", "l,20,100,4,a,100,1000"]),
    "a borrower stays, and the owner then goes before the next one": (
        [queue("a", 4, cohortName="all"), queue("b", 4, cohortName="all")],
        ["j,0,100,8,a,0", "k,10,100,8,a,200,50", "l,20,100,4,b,100"],
    ),
    "borrowingLimit": (
        [queue("a", 4, cohortName="all", terms={"borrowingLimit": 2}), queue("b", 4, cohortName="all")],
        ["j,0,100,6,a,0", "k,10,100,1,a,100", "l,20,100,2,b,20"],
    ),
    "lendingLimit": (
        [queue("a", 4, cohortName="all"), queue("b", 4, cohortName="all", terms={"lendingLimit": 1})],
        ["j,0,100,5,a,0", "k,10,100,1,a,100", "l,20,100,3,b,20"],
    ),
    "a tree of Cohorts": (
        [
            queue("lab", 2, "Cohort", parentName="all", terms={"borrowingLimit": 1}),
            queue("a", 1, cohortName="lab"),
            queue("b", 4, cohortName="all"),
        ],
        ["j,0,100,4,a,0", "k,10,100,1,a,100", "l,20,100,3,b,20"],
    ),
    "each flavor has its own quota": (
        [queue("a", 4, h100=4)],
        ["j,0,100,4,a,0,0,h100", "k,10,100,4,a,100,0,h100", "l,20,50,4,a,200,0,,model=h100", "m,30,100,4,a,30"],
    ),
    "the next flavor takes what the first cannot": (
        [queue("a", 4, h100=4)],
        ["j,0,100,3,a,0", "k,10,100,3,a,10", "l,20,100,2,a,100"],
    ),
}


@pytest.mark.parametrize(("queues", "rows"), WAITS.values(), ids=WAITS)
def test_waits_for_quota_alone_are_replayed_without_an_error(write, queues, rows):
    baseline = json.loads(simulate(write, imported(*queues), rows).out)["baseline"]

    assert starts(baseline["kubeLike"]) == [int(row.split(",")[5]) for row in rows]
    assert (baseline["error"]["jobs"], baseline["error"]["perJobSeconds"]) == (len(rows), 0)


def test_the_limit_of_any_other_queue_holds_jobs_back(write):
    found = json.loads(simulate(write, [team("a", 2, 4)], ["j,0,100,4,a,0", "k,10,100,4,a,100"]).out)

    assert starts(found["baseline"]["kubeLike"]) == [0, 100]


def test_every_replay_keeps_a_job_on_the_nodes_of_its_flavor(write):
    rows = ["j,0,100,16,a,0,0,h100", "k,10,100,16,a,100,0,h100", "l,20,100,16,a,200,0,,model notin (a100)"]

    found = json.loads(simulate(write, imported(queue("a", 48, h100=48)), rows, "--compare", "no-queues").out)

    assert [starts(one) for one in (*found["runs"], found["baseline"]["kubeLike"])] == [[0, 100, 200]] * 3


@pytest.mark.parametrize("queues", [[], [queue("a", 48, h100=48)]], ids=["no flavors", "flavors"])
def test_every_replay_keeps_a_job_on_the_nodes_that_it_selects(write, queues):
    selectors = ("kubernetes.io/hostname=h100", "kubernetes.io/hostname!=a100", "!model", "model")
    rows = [f"j{number},{number},100,16,a,0,0,h100,{one}" for number, one in enumerate(selectors)]

    found = json.loads(simulate(write, queues and imported(*queues), rows).out)

    expected = [0, 100, None, 200 if queues else 3]
    assert [starts(one) for one in (*found["runs"], found["baseline"]["kubeLike"])] == [expected] * 2


def test_a_job_that_is_never_admitted_says_why(write):
    rows = ["j,0,100,1,a,0,0,,model=t4", "k,0,100,5,b,0", "l,10,100,1,b,10"]
    queues = imported(queue("a", 4), queue("b", 4, queueingStrategy="StrictFIFO"))

    found = json.loads(simulate(write, queues, rows).out)

    assert [one["reason"] for one in found["baseline"]["kubeLike"]["jobs"]] == [
        "its node selector allows no flavor of queue a",
        "it was not admitted: queue b may use gpu 4 in flavor a100, and has too little of that for it",
        "an earlier job blocks queue b, which is StrictFIFO",
    ]
    assert starts(found["runs"][0]) == [None, None, 10]


def test_a_flavor_that_no_queue_has_gets_a_note(write):
    assert "the flavors of 1 job (h100)" in simulate(write, [], ["j,0,100,1,a,0,0,h100"]).err


def test_a_wrong_selector_or_annotation_is_refused(write):
    edited = team("a", 1) | {"metadata": {"name": "a", "annotations": {"dra-scheduler.dev/kueue-terms": "[]"}}}

    assert "line 2: column 9 (node_selector)" in simulate(write, [], ["j,0,100,1,a,0,0,,a b"]).err
    assert "Queue a: $.metadata.annotations" in simulate(write, [edited], ["j,0,100,1,a,0"]).err


@pytest.mark.parametrize(("h100", "change"), [(0, "quota=a=+4"), (0, "limit=a=8"), (2, "quota=a/a100=8")])
def test_a_comparison_changes_the_model_with_the_queue(write, h100, change):
    rows = ["j,0,100,4,a,,0,a100", "k,0,100,4,a,,0,a100"]

    found = json.loads(simulate(write, imported(queue("a", 4, h100=h100)), rows, "--compare", change).out)

    assert [starts(run) for run in found["runs"]] == [[0, 100], [0, 0]]


def test_a_change_of_quota_has_to_name_one_of_several_models(write):
    ended = simulate(write, imported(queue("a", 4, h100=2)), ["j,0,100,4,a"], "--quota", "a=8")

    assert (ended.code, "expected a model of queue a (a/a100, a/h100)" in ended.err) == (2, True)
