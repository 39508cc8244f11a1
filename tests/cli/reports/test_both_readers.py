"""What a user of one namespace and an administrator read about the same jobs, in a cluster with two models."""

import pytest

from dra_cases.command import as_list, dra
from dra_outlets.answers import answers
from dra_outlets.users import editor_of, logged_in
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT, MAINTENANCE_UNTIL

NOW, GPU = "2030-01-15T08:00:00Z", "nvidia.com/gpu"
NO_ROOM = "would not free enough"


def manifest(version, kind, name, meta=None, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name} | (meta or {})} | fields


def node(name, model, gpus, **notes):
    room = {"cpu": "64", "memory": "256Gi", "pods": "110", GPU: str(gpus)}
    status = {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    return manifest("v1", "Node", name, {"labels": {"model": model}, "annotations": notes}, status=status)


def queue(name, **h100):
    models = [
        {"name": "h100", "nodeSelector": {"model": "h100"}, "quota": 8} | h100,
        {"name": "l4", "nodeSelector": {"model": "l4"}, "quota": 4},
    ]
    return manifest("scheduling.run.ai/v2", "Queue", name, spec={"deviceResources": models})


def pod(name, gpus, model="", *, on="", hours=0, **more):
    group, team = more.pop("group", ""), more.pop("team", "speech")
    notes = ({RUN_TIME_ANNOTATION: f"{hours}h"} if hours else {}) | ({"pod-group-name": group} if group else {})
    meta = {"namespace": "default", "labels": {"kai.scheduler/queue": team}, "annotations": notes}
    spec = {
        "schedulerName": "dra-scheduler",
        "containers": [{"name": "main", "image": "trainer", "resources": {"limits": {GPU: str(gpus)}}}],
        "nodeSelector": {"model": model} if model else {},
    }
    status = {"status": {"phase": "Running", "startTime": NOW}} if on else {}
    return manifest("v1", "Pod", name, meta, spec=spec | more | ({"nodeName": on} if on else {}), **status)


def gang(name, size):
    spec = {"minMember": size, "queue": "speech"}
    group = manifest("scheduling.run.ai/v2alpha2", "PodGroup", name, {"namespace": "default"}, spec=spec)
    return [group, *(pod(f"{name}-{at}", 1, group=name) for at in range(size))]


def cluster(l4s=4, **notes):
    """The queue `speech` holds all the H100s that its limit allows, for two hours. Eight more are free."""
    nodes = node("h1", "h100", 8), node("h2", "h100", 8), node("l1", "l4", l4s, **notes)
    return [*nodes, queue("speech", limit=8), queue("vision"), pod("hold", 8, on="h1", hours=2)]


def played(folder, objects):
    """By the name of its first pod, what the administrator and the user are shown of each waiting job."""
    (path := folder / "cluster.yaml").write_text(as_list(objects))
    found = answers([path], ["--now", NOW], least_seconds=300).jobs
    return {one.pod["metadata"]["name"]: (one.administrator, one.user) for one in found}


MISTAKES = [
    manifest("v1", "Namespace", "seeing", {"labels": {"dra-scheduler.dev/queue": "vision"}}),
    *(pod(f"typo-{at}", 1, group="trainig") for at in range(2)),
    pod("gated", 1, schedulingGates=[{"name": "example.com/gate"}]),
    pod("other", 1, team="vision"),
]
FULL = [
    *cluster(),
    node("l2", "l4", 4),
    pod("fill", 4, on="l1"),
    pod("theirs", 4, on="l2", team="vision"),
    pod("more", 2, "h100", hours=1),
    pod("eight", 8, hours=1),
    pod("small", 1, "l4"),
    pod("pair", 2, "l4"),
    *gang("training", 4),
    *MISTAKES,
]


@pytest.fixture(scope="module")
def full(tmp_path_factory):
    return played(tmp_path_factory.mktemp("full"), FULL)


@pytest.mark.parametrize(("name", "gpus"), [("more", 2), ("eight", 8)])
def test_a_job_at_its_limit_is_not_said_to_borrow(full, name, gpus):
    text = (
        f"it needs {gpus} h100, and queue speech already holds 8 with a quota of 8, "
        "so it waits: it cannot borrow beyond the h100 limit of queue speech (8)"
    )

    assert [one.wait_summary.above_quota for one in full[name]] == [text, text]


def test_a_gang_that_takes_any_model_needs_all_its_gpus(full):
    for shown in full["training-0"]:
        assert shown.wait_summary.above_quota.startswith(
            "it needs 4 gpu (h100 or l4), and queue speech already holds 8 h100 with a quota of 8 "
            "and 4 l4 with a quota of 4, so it must borrow"
        )


def test_a_missing_group_has_a_remedy_and_the_near_name(full):
    for summary in (one.wait_summary for one in full["typo-0"]):
        assert summary.cause == "PodGroup default/trainig does not exist; did you mean training?"
        assert (summary.start, summary.above_quota) == ("not before that is changed", "")
        assert summary.first_step == "create that PodGroup, or correct its name in the pod's annotation pod-group-name"


def test_the_pods_of_a_missing_group_are_one_job_without_a_position(full):
    for reader in range(2):
        positions = {name: shown[reader].jobs_item["position"] for name, shown in full.items()}
        assert [name for name, one in positions.items() if one is None] == ["other", "typo-0", "typo-1"]
        assert sorted(filter(None, positions.values())) == [1, 2, 3, 4, 5, 6]
        assert " of 6 in queue speech" in full["small"][reader].explain
    table = dra("queues", "-f", "-", "--now", NOW, "-o", "wide", text=as_list(FULL)).out
    assert [line.split()[1:4] for line in table.splitlines() if "typo" in line][-1] == ["-", "default/typo-0", "(+1)"]


def test_the_users_table_of_queues_counts_every_job_that_it_lists(tmp_path):
    (path := tmp_path / "cluster.yaml").write_text(as_list([*cluster(), pod("more", 2, "h100"), *MISTAKES[1:3]]))
    found = answers([path], ["--now", NOW]).played

    with logged_in(found.server, "default", editor_of("default")):
        table = dra("queues", "--now", found.now, "-o", "table").out

    figures, *line = (one.split() for one in table.splitlines() if one.startswith("speech"))
    assert (figures[-1], [one[1] for one in line]) == ("2", ["1", "-"]), table


@pytest.mark.parametrize(("name", "lacks_room"), [("small", True), ("gated", False), ("typo-0", False)])
def test_run_times_are_blamed_only_for_a_lack_of_room(full, name, lacks_room):
    assert [NO_ROOM in one.explain for one in full[name]] == [lacks_room, lacks_room]
    assert [bool(one.wait_summary.above_quota) for one in full[name]] == [lacks_room, lacks_room]


def test_the_user_gets_a_hint_at_the_limit_of_a_model(full):
    administrator, user = full["more"]

    assert user.wait_summary.may_wait
    assert "To start sooner: it may help to ask for another model, or to have an administrator raise the limit" in (
        " ".join(user.explain.split())
    )
    assert not administrator.wait_summary.hint
    assert full["eight"][1].wait_summary.hint == "it may help to have an administrator raise the limit"


def test_the_user_gets_a_hint_before_a_maintenance(tmp_path):
    window = {MAINTENANCE_AT: "2030-01-15T11:00:00Z", MAINTENANCE_UNTIL: "2030-01-15T13:00:00Z"}

    _, user = played(tmp_path, [*cluster(**window), pod("long", 1, "l4", hours=8)])["long"]

    assert user.wait_summary.may_wait
    assert user.wait_summary.hint.startswith("it may help to declare a run time that ends before the maintenance")


@pytest.mark.parametrize("name", ["small", "pair"])
def test_asking_for_less_is_no_hint_in_a_full_quota(full, name):
    _, user = full[name]

    assert user.wait_summary.hint == (
        "it may help to have an administrator raise the quota, if other queues have borrowed what it needs"
    )
    assert "ask for less" not in user.explain


def test_asking_for_less_is_a_hint_where_the_quota_has_room(tmp_path):
    objects = [*cluster(8)[:-1], pod("theirs", 4, on="l1", team="vision"), pod("wide", 6, "l4")]

    _, user = played(tmp_path, objects)["wide"]

    assert user.wait_summary.hint.startswith("it may help to ask for less at once, or")


@pytest.mark.parametrize("name", ["other", "gated"])
def test_the_gpus_of_a_job_that_no_queue_counts_are_listed(full, name):
    assert [one.jobs_item["devices"] for one in full[name]] == [{"gpu": "1"}] * 2


def test_the_user_hears_of_idle_nodes_before_a_maintenance_beside_a_full_limit(tmp_path):
    window = {MAINTENANCE_AT: "2030-01-15T11:00:00Z", MAINTENANCE_UNTIL: "2030-01-15T13:00:00Z"}

    _, user = played(tmp_path, [*cluster(**window), pod("any", 1)])["any"]

    assert user.wait_summary.reason == "OverLimit"
    assert user.wait_summary.hint.startswith("it may help to declare a run time that ends before the maintenance")


def test_a_selector_that_excludes_the_nodes_with_the_devices_is_to_be_changed(tmp_path):
    without_gpus = node("plain", "none", 0)

    _, user = played(tmp_path, [*cluster(), without_gpus, pod("lost", 1, "none")])["lost"]

    assert user.wait_summary.first_step == "select the nodes that have the device, or ask for one that these have"
