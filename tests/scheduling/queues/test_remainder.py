"""Work without a written quota has what the written quotas leave, and borrows the rest."""

import json
from collections import Counter

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_builders.worlds import copies
from dra_cases.gpu_clusters import cluster_of, gpus, objects, objects_of
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_cases.victim_worlds import ReplacingWorld, VictimWorld
from dra_operator.api.binder_ports import binding_of
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.protection import Protection
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.scheduler_state import SchedulerState
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import REMAINDER_SINCE, DeviceUsage
from dra_scheduling.model.metadata.grant import GRANT, with_grant
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION, GUEST_QUEUE
from dra_scheduling.wire import read

GUEST = {"metadata": {"annotations": {GUEST_ANNOTATION: "true"}}}
FIRM = {"is": "non-preemptible"}
FIRM_GUEST = merged(GUEST, {"metadata": {"annotations": {GRANT: "non-preemptible"}}})
UNLIMITED = {"default-queue": -1}
KINDS = pytest.mark.parametrize(
    ("kind", "default"),
    [(GUEST, {}), (GUEST, UNLIMITED), ({}, UNLIMITED), ({}, {})],
    ids=["guest", "guest beside default", "default", "missing default"],
)
SETTINGS = SchedulerSettings(gpu=cluster_of({}).charges.gpu)


def running(count, kind, **said):
    return merged({"gpus": 1, "runs": {"n": count}, **said}, kind)


def waiting(count, kind, **said):
    return merged({"gpus": 1, "count": count, **said}, kind)


def world_of(quotas, pods, size=8, **more):
    return {"nodes": {"n": {"gpus": size, "cpu": 64}}, "quotas": quotas, "pods": pods, "measure": {}, **more}


def answer(quotas, pods, size=8, **more):
    """Return `evicted > placed`. No replacement of a victim may evict in turn."""
    pods = {name: one | {"count": 0} for key, said in pods.items() for name, one in copies(key, said).items()}
    world = ReplacingWorld(world_of(quotas, pods, size, **more))
    found, victims = world.first_answer(), set(world.victims)
    world.settle()
    assert set(world.victims) == victims
    return found


def began(seconds_ago):
    return DeviceUsage(ObjectMeta(name="default", annotations={REMAINDER_SINCE: time_of(NOW - seconds_ago)}))


def stepped(quotas, pods, settings=SETTINGS, restart="never", since=None, **more):
    world = RestartedWorld(world_of(quotas, pods, **more), settings, restart)
    if since is not None:
        world.put(began(since))
    world.step(5)
    return world


@KINDS
def test_a_team_gets_its_quota_back_and_no_more(kind, default):
    pods = {"old": running(8, kind), "new": waiting(5, {"queue": "a"})}

    assert answer({"a": 3, "idle": 3, **default}, pods) == "old*3 > new*3"


@KINDS
def test_what_runs_within_the_remainder_stays(kind, default):
    pods = {
        "old": running(4, kind),
        "firm": running(4, {"queue": "b", "priority": 125}),
        "new": waiting(1, {"queue": "a"}),
    }

    assert answer({"a": 4, "b": 0, **default}, pods) == "- > -"


def test_guests_and_the_default_queue_have_one_remainder():
    firm = running(2, {"queue": "b", "priority": 125})
    pods = {"guest": running(3, GUEST), "plain": running(3, {}), "firm": firm, "new": waiting(4, {"queue": "a"})}

    assert answer({"a": 4, "b": 0, **UNLIMITED}, pods).endswith("> new*2")


@pytest.mark.parametrize(("old", "new"), [(GUEST, {}), ({}, GUEST)], ids=["from guests", "by guests"])
def test_they_take_nothing_from_each_other(old, new):
    assert answer({"a": 4, **UNLIMITED}, {"old": running(8, old), "new": waiting(1, new, priority=50)}) == "- > -"


@pytest.mark.parametrize(("guests", "expected"), [(1, "old > new"), (2, "- > -")])
def test_the_default_queue_is_within_quota_only_within_the_remainder(guests, expected):
    quotas = {"a": 6, "b": 0, "default-queue": {"quota": -1, "weight": 0}}
    pods = {"guest": running(guests, GUEST), "old": running(8 - guests, {"queue": "b"}), "new": waiting(1, {})}

    assert answer(quotas, pods) == expected


@KINDS
@pytest.mark.parametrize("borrowed", [1, 2, 3])
def test_other_borrowers_go_first(kind, default, borrowed):
    pods = {
        "old": running(8 - borrowed, kind, started=10),
        "b": running(borrowed, {"queue": "b"}),
        "new": waiting(1, {"queue": "a"}),
    }

    assert answer({"a": 4, "b": 0, **default}, pods) == "b > new"


@KINDS
def test_it_goes_before_the_own_work_of_a_team(kind, default):
    pods = {
        "old": running(6, kind),
        "own": running(2, {"queue": "a"}, started=10),
        "new": waiting(2, {"queue": "a", "priority": 75}),
    }

    assert answer({"a": 4, **default}, pods) == "old*2 > new*2"


@KINDS
def test_a_quota_of_no_cpu_voids_no_quota_of_gpus(kind, default):
    quota = {"quota": 4, "resources": {"cpu": {"quota": 0, "limit": -1, "overQuotaWeight": 1}}}
    pods = {"old": running(8, kind), "new": waiting(1, {"queue": "a", "cpu": 1})}

    assert answer({"a": quota, **default}, pods) == "old > new"


@KINDS
def test_a_team_gets_the_cpus_that_come_with_its_gpus(kind, default):
    pods = {"old": running(8, kind, cpu=8), "new": waiting(1, {"queue": "a", "cpu": 16})}

    assert answer({"a": 4, **default}, pods) == "old*2 > new"


@KINDS
def test_each_model_with_quotas_has_a_remainder(kind, default):
    model = {"name": "h100", "nodeSelector": {"model": "h100"}, "quota": 3}
    nodes = {"n": {"gpus": 4, "labels": {"model": "h100"}}, "cheap": {"gpus": 8}}
    only = {"spec": {"nodeSelector": {"model": "h100"}}}
    pods = {"old": running(4, merged(kind, only)), "new": waiting(4, {"queue": "a", **only})}

    assert answer({"a": {"spec": {"deviceResources": [model]}}, **default}, pods, nodes=nodes) == "old*3 > new*3"


@pytest.mark.parametrize("default", [{}, UNLIMITED], ids=str)
@pytest.mark.parametrize("kind", [GUEST | FIRM, FIRM, {"priority": 100}], ids=["guest", "label", "priority"])
def test_what_asks_not_to_be_preemptible_starts_only_within_the_remainder(kind, default):
    world = stepped({"a": 6, **default}, {"p": waiting(3, kind)})
    assert len(world.placed) == 2
    assert "only what the quotas of other queues leave" in world.says["p-02"]

    world.put(*objects({"nodes": {"more": {"gpus": 1}}}))
    world.step(15)
    assert len(world.placed) == 3


@pytest.mark.parametrize(("old", "new"), [(FIRM_GUEST, {}), ({}, GUEST)], ids=["after guests", "guests after it"])
def test_non_preemptible_pods_of_both_kinds_share_the_remainder(old, new):
    world = stepped({"a": 5, **UNLIMITED}, {"old": running(2, old | FIRM), "new": waiting(2, new | FIRM)})

    assert len(world.placed) == 1


def test_a_guest_of_any_priority_borrows():
    assert len(stepped({"a": 8}, {"p": waiting(8, GUEST, priority=1000)}).placed) == 8
    assert answer({"a": 8}, {"p": running(8, GUEST, priority=1000), "new": waiting(1, {"queue": "a"})}) == "p > new"


@pytest.mark.parametrize(("kind", "grant"), [(GUEST, "preemptible"), (GUEST | FIRM, "non-preemptible")])
def test_a_guest_is_bound_with_a_grant(kind, grant):
    cluster = cluster_of(world_of({"a": 4}, {"p": waiting(1, kind)}))
    (pod,) = cluster.pending()

    assert binding_of(with_grant(pod, cluster.charges.grant_for(pod)), "n")["metadata"]["annotations"] == {GRANT: grant}


@pytest.mark.parametrize(
    ("grant", "label", "expected"),
    [
        ("preemptible", "non-preemptible", "old > new"),
        ("", "non-preemptible", "old > new"),
        ("non-preemptible", "preemptible", "- > -"),
    ],
)
def test_a_running_guest_has_its_grant_whatever_its_label_says(grant, label, expected):
    kind = merged(GUEST, {"is": label, "metadata": {"annotations": {GRANT: grant}}})

    assert answer({"a": 8}, {"old": running(8, kind), "new": waiting(1, {"queue": "a"})}) == expected


@pytest.mark.parametrize("quotas", [{"a": 0}, {"a": -1}], ids=str)
def test_without_a_written_quota_the_remainder_is_unlimited(quotas):
    assert len(stepped(quotas, {"p": waiting(8, {"priority": 125})}).placed) == 8


def test_another_unlimited_quota_keeps_its_meaning():
    assert answer({"a": 4, "b": -1}, {"old": running(8, {"queue": "b"}), "new": waiting(1, {"queue": "a"})}) == "- > -"


def deployment(world):
    """Return the world, whose pod `web` belongs to a Deployment that names nothing."""
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "uid-web", "controller": True}
    return merged(
        world, {"pods": {"web": {"metadata": {"ownerReferences": [owner]}}}, "priorities": {"inference": 125}}
    )


@pytest.mark.parametrize("default", [{}, UNLIMITED], ids=str)
def test_a_deployment_that_names_nothing_borrows_beyond_the_remainder(default):
    world = RestartedWorld(deployment(world_of({"a": 6, **default}, {"web": waiting(8, {})})), SETTINGS)
    world.step(5)
    for request in list(world.requests.values()):
        world.carry_out(request)
    cluster = world.cluster
    assert {cluster.jobs.job_of(pod).priority for pod in world.pods} == {125}
    assert (gpus(cluster.charges.staying("default-queue")), gpus(cluster.charges.non_preemptible("default-queue"))) == (
        8,
        2,
    )

    world.put(*objects({"pods": {"new": waiting(8, {"queue": "a"})}}))
    world.step(5)
    assert len(world.victims) == 6


@pytest.mark.parametrize(("kind", "default"), [(GUEST, {}), (GUEST, UNLIMITED), ({}, UNLIMITED)], ids=str)
@pytest.mark.parametrize("restart", RESTARTS)
def test_pods_from_before_the_stored_time_stay(kind, default, restart):
    pods = {
        "older": running(7, kind, started=501),
        "newer": running(1, kind, started=500),
        "new": waiting(2, {"queue": "a"}),
    }

    world = stepped({"a": 8, **default}, pods, restart=restart, since=500)

    assert [name.partition("-")[0] for name in world.victims] == ["newer"], world.says


def test_an_old_replica_is_not_preempted_in_the_default_queue():
    pods = {"web": running(8, {}), "urgent": waiting(1, {"priority": 500, "is": "preemptible"})}
    said = deployment(world_of({"a": 8}, pods))

    assert [len(stepped(**{**said, "since": since}).victims) for since in (None, 500)] == [1, 0]


def owned_by(kind, name="web", version="apps/v1"):
    owner = {"apiVersion": version, "kind": kind, "name": name, "uid": f"uid-{name}", "controller": True}
    return {"metadata": {"ownerReferences": [owner]}}


BELOW_A_PARENT = {"top": 8, "a": {"quota": 8, "parent": "top"}, "default-queue": {"quota": -1, "parent": "top"}}


@pytest.mark.parametrize("quotas", [{"a": 8, **UNLIMITED}, BELOW_A_PARENT], ids=["top", "below a parent"])
@pytest.mark.parametrize("kind", ["StatefulSet", "Deployment"])
@pytest.mark.parametrize("restart", RESTARTS)
def test_an_old_replica_keeps_the_unlimited_quota(quotas, kind, restart):
    pods = {"web": running(8, owned_by(kind), started=1000), "urgent": waiting(1, {"priority": 75})}

    assert [len(stepped(quotas, pods, restart=restart, since=since).victims) for since in (5000, 500)] == [1, 0]


def test_old_replicas_use_up_the_remainder():
    pods = {
        "old": running(3, owned_by("StatefulSet", "old"), started=1000),
        "new": running(3, owned_by("StatefulSet", "new"), started=100),
    }
    cluster = cluster_of(world_of({"a": 4, **UNLIMITED}, pods))
    cluster.apply(began(500))

    assert gpus(cluster.charges.non_preemptible("default-queue")) == 4


@pytest.mark.parametrize("least", [1, 8])
def test_an_old_group_keeps_its_default_class(least):
    pods = {
        "old": running(8, {"group": "g", **owned_by("Notebook", version="kubeflow.org/v1")}, started=1000),
        "urgent": waiting(1, {"priority": 500, "is": "preemptible"}),
    }
    more = {"groups": {"g": {"min": least}}, "priorities": {"build": 100}}

    found = [bool(stepped({"a": 8, **UNLIMITED}, pods, since=since, **more).victims) for since in (5000, 500)]

    assert found == [True, False]


@pytest.mark.parametrize(
    ("quotas", "victims"),
    [
        ({"a": 8, "top": 4, "default-queue": {"quota": -1, "parent": "top"}}, 4),
        ({"a": 8, "default-queue": {"quota": -1, "limit": 5}}, 3),
        ({"a": 6}, 6),
        (BELOW_A_PARENT, 0),
    ],
    ids=["parent", "limit", "missing", "sibling"],
)
def test_old_pods_are_reclaimed_as_far_as_they_could_be_before(quotas, victims):
    pods = {"old": running(8, {}, started=1000), "new": waiting(8, {"queue": "a"})}

    assert len(stepped(quotas, pods, since=500).victims) == victims


@pytest.mark.parametrize(
    ("kind", "started", "expected"),
    [
        ({}, 1000, Protection.FROM_RECLAIM),
        (GUEST, 1000, Protection.FROM_RECLAIM),
        (FIRM_GUEST, 100, Protection.FROM_RECLAIM),
        ({}, 100, Protection.NONE),
        (GUEST, 100, Protection.NONE),
    ],
    ids=str,
)
def test_why_a_pod_without_a_quota_is_protected(kind, started, expected):
    cluster = cluster_of(world_of({"a": 8, **UNLIMITED}, {"p": running(1, kind, started=started)}))
    cluster.apply(began(500))

    assert [cluster.charges.why_protected(pod) for pod in cluster.placements.pods.values()] == [expected]


def test_an_old_pod_is_still_preempted_in_its_queue():
    pods = {"old": running(8, {}, started=1000), "urgent": waiting(1, {"priority": 75})}

    assert len(stepped({"a": 8, **UNLIMITED}, pods, since=500).victims) == 1


@KINDS
@pytest.mark.parametrize(("most", "nodes"), [(8, 0), (16, 1)])
def test_what_a_nodepool_can_launch_counts_for_non_preemptible_pods(kind, default, most, nodes):
    # The quota takes the present node, and all of the next one.
    supply = {
        "pools": {"default": {"limits": {"cpu": most}}},
        "types": {"t": {"cpu": 8, "devices": [{"driver": "a", "count": 4}]}},
    }
    pods = {"own": running(8, {"queue": "a"}), "p": waiting(1, kind | FIRM)}
    world = VictimWorld(
        objects_of(world_of({"a": 12, **default}, pods, **supply)), replace(SETTINGS, plan=PlanSettings())
    )

    assert sum(len(made.node_claims) for seconds in (0, 15) for made in world.run(seconds)) == nodes


def test_the_own_pods_of_a_parent_can_be_reclaimed_beside_those_of_its_child():
    quotas = {"a": 4, "department": 4, "team": {"quota": 2, "parent": "department"}}
    pods = {
        "own": running(6, {"queue": "department"}),
        "t": running(2, {"queue": "team"}),
        "new": waiting(4, {"queue": "a"}),
    }

    assert answer(quotas, pods) == "own*4 > new*4"


@pytest.mark.parametrize("kind", [GUEST, {}], ids=["guest", "default"])
def test_the_setting_restores_the_old_terms(kind):
    off = replace(SETTINGS, quota_remainder=False)

    assert not stepped({"a": 8, **UNLIMITED}, {"old": running(8, kind), "new": waiting(1, {"queue": "a"})}, off).victims
    assert stepped({"a": 8, **UNLIMITED}, {"p": waiting(1, kind, priority=125)}, off).placed
    assert bool(stepped({"a": 8}, {"p": waiting(1, kind)}, off).placed) == (kind is GUEST)


def test_a_recording_from_before_the_setting_has_the_old_terms():
    header = json.loads(header_line(SETTINGS, SchedulerState()))
    assert read_header(json.dumps(header).encode()).settings.quota_remainder

    del header["settings"]["quotaRemainder"]
    assert not read_header(json.dumps(header).encode()).settings.quota_remainder


@pytest.mark.parametrize(
    ("quotas", "more", "expected"),
    [
        ({"a": 3, "b": 2}, {}, 3),
        ({"a": 9}, {}, 0),
        ({"a": 3, "default-queue": {"quota": -1, "limit": 2}}, {}, 2),
        ({"a": {"quota": -1, "limit": 3}}, {}, 5),
        ({"top": -1, "a": {"quota": 3, "parent": "top"}}, {}, 5),
        ({"top": 6, "a": {"quota": 2, "parent": "top"}, "default-queue": {"quota": -1, "parent": "top"}}, {}, 4),
        ({"a": 3, "default-queue": -1, "child": {"quota": 1, "parent": "default-queue"}}, {}, 4),
        ({"a": 3, "default-queue": 1}, {"pods": {"guest": running(8, GUEST)}}, 1),
        ({"a": 3}, {"pods": {"guest": running(2, GUEST)}}, 3),
        ({"a": 3}, {"pods": {"other": running(2, {"spec": {"schedulerName": "other"}})}}, 3),
        ({"a": 3}, {"nodes": {"n": {"gpus": 8}, "closed": {"gpus": 8, "spec": {"unschedulable": True}}}}, 5),
    ],
    ids=str,
)
def test_the_quota_of_the_default_queue(quotas, more, expected):
    cluster = cluster_of(world_of(quotas, {}) | more)

    assert gpus(cluster.shares.current().deserved(cluster.queues.leaf("default-queue"))) == expected


def test_replicas_follow_the_remainder_and_are_read_again_only_if_their_size_matters(monkeypatch):
    pods = {"web": running(4, owned_by("StatefulSet"), gpus=2), "late": waiting(8, {})}
    cluster, read_all = cluster_of(world_of({"a": 8}, pods)), []
    protection = cluster.charges.protection
    touch_all, found = protection.touch_all, []
    cluster.shares.current()
    monkeypatch.setattr(protection, "touch_all", lambda: (read_all.append(size), touch_all()))

    for size in (1, 2, 5, 8, 4, 1):
        for value in objects({"nodes": {"more": {"gpus": size}}}):
            cluster.apply(value)
        found.append(gpus(cluster.charges.non_preemptible("default-queue")))
        assert gpus(cluster.shares.current().deserved("default-queue")) == size

    assert (found, read_all) == ([0, 2, 4, 8, 4, 0], [2, 1])


TAINTED = {"gpus": 8, "spec": {"taints": [{"key": "set-apart", "effect": "NoSchedule"}]}}
USUAL = {"gpus": 8, "spec": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule"}]}}
TOLERANT = {"spec": {"tolerations": [{"key": "set-apart", "operator": "Exists"}]}}


@KINDS
def test_idle_gpus_behind_a_taint_that_nobody_passes_are_no_remainder(kind, default):
    pods = {"old": running(8, kind), "new": waiting(2, {"queue": "a"})}

    assert answer({"a": 8, **default}, pods, nodes={"n": {"gpus": 8}, "t": TAINTED}) == "old*2 > new*2"


@KINDS
@pytest.mark.parametrize("more", [{}, {"open": {"gpus": 1}}], ids=["all tainted", "beside an open node"])
def test_nor_are_they_while_another_tainted_pool_is_in_use(kind, default, more):
    passes = {"spec": {"tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}]}}
    pods = {"old": running(8, kind | passes), "new": waiting(1, {"queue": "a", "gpus": 2, **passes})}

    assert answer({"a": 8, **default}, pods, nodes={"n": USUAL, "t": TAINTED, **more}) == "old*2 > new"


@pytest.mark.parametrize(
    ("nodes", "pods", "expected"),
    [
        ({"n": TAINTED, "t": TAINTED}, {}, 10),
        ({"n": TAINTED, "t": {"gpus": 8}}, {"p": running(1, {})}, 10),
        ({"n": TAINTED, "t": {"gpus": 8}}, {}, 2),
        ({"n": TAINTED, "t": {"gpus": 8}}, {"p": waiting(8, TOLERANT)}, 2),
    ],
    ids=["all tainted", "in use", "idle", "asked for"],
)
def test_the_remainder_beside_tainted_nodes(nodes, pods, expected):
    cluster = cluster_of(world_of({"a": 6}, pods, nodes=nodes))

    assert gpus(cluster.shares.current().deserved("default-queue")) == expected


@KINDS
@pytest.mark.parametrize(("said", "started"), [({}, 0), (TOLERANT, 1)], ids=["other", "tolerant"])
def test_a_non_preemptible_pod_counts_the_tainted_nodes_that_it_may_use(kind, default, said, started):
    pods = {"p": waiting(1, kind | FIRM | said)}

    assert len(stepped({"a": 9, **default}, pods, nodes={"n": {"gpus": 8}, "t": TAINTED}).placed) == started


@KINDS
def test_no_fair_share_takes_the_quota_of_a_team(kind, default):
    cluster = cluster_of(world_of({"a": 6, **default}, {"old": running(8, kind), "new": waiting(8, {"queue": "a"})}))
    table = cluster.shares.current()

    assert (gpus(table.fair_share("a")), gpus(table.fair_share("default-queue"))) == (6, 0 if kind else 2)


@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize(("queue", "charged"), [("a", "a"), ("missing", GUEST_QUEUE)])
@pytest.mark.parametrize("is_on_owner", [False, True])
def test_a_pod_that_names_a_queue_is_no_guest(direction, queue, charged, is_on_owner):
    labels = {"kai.scheduler/queue": queue}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "uid-j", "controller": True}
    meta = {"name": "j", "namespace": "default", "uid": "uid-j", "labels": labels if is_on_owner else {}}
    pod = running(2, merged(GUEST, {"labels": {} if is_on_owner else labels, "metadata": {"ownerReferences": [owner]}}))
    cluster = cluster_of({})

    for value in [
        *objects_of(world_of({"b": 4, "a": 4}, {"p": pod})),
        read({"apiVersion": "batch/v1", "kind": "Job", "metadata": meta}),
    ][::direction]:
        cluster.apply(value)

    assert gpus(cluster.charges.staying(charged)) == 2


@pytest.mark.parametrize("limited", ["top", "department"])
def test_a_child_reclaims_from_the_own_pods_of_a_parent_with_a_lowered_limit(limited):
    quotas = {
        "top": {"quota": 8},
        "department": {"quota": 8, "parent": "top"},
        "team": {"quota": 2, "parent": "department"},
    }
    pods = {"old": running(4, {"queue": "department"}), "new": waiting(3, {"queue": "team"})}

    assert answer(merged(quotas, {limited: {"limit": 4}}), pods) == "old*2 > new*2"


H100 = {"name": "h100", "nodeSelector": {"model": "h100"}}
ON_H100 = {"spec": {"nodeSelector": {"model": "h100"}}}
SELECTING = pytest.mark.parametrize("where", [{}, ON_H100], ids=["anywhere", "selected"])


def of_h100(quota, **said):
    return {"quota": quota, "spec": {"deviceResources": [H100 | {"quota": quota}]}, **said}


def h100s(size=8):
    return {"n": {"gpus": size, "cpu": 64, "labels": {"model": "h100"}}}


def started(world):
    return Counter(name.partition("-")[0] for name in world.placed)


@SELECTING
@pytest.mark.parametrize(
    ("quotas", "queue", "expected"),
    [
        ({"b": 3}, "b", 3),
        ({"b": 6}, "b", 4),
        ({"b": -1}, "b", 4),
        ({"b": 0}, "b", 0),
        ({"default-queue": 6}, "default-queue", 4),
        ({"b": of_h100(1) | {"quota": 6}}, "b", 1),
        ({"b": of_h100(0) | {"quota": 6}}, "b", 0),
        ({"top": 12, "a": of_h100(4, parent="top"), "b": {"quota": 6, "parent": "top"}}, "b", 4),
        (
            {"top": of_h100(6) | {"quota": 12}, "a": of_h100(4, parent="top"), "b": {"quota": 6, "parent": "top"}},
            "b",
            2,
        ),
        (
            {"top": 12, "a": of_h100(4, parent="top"), "default-queue": {"quota": -1, "parent": "top"}},
            "default-queue",
            4,
        ),
    ],
    ids=str,
)
def test_non_preemptible_pods_get_what_the_quotas_leave_of_a_model(quotas, queue, expected, where):
    world = stepped({"a": of_h100(4), **quotas}, {"p": waiting(8, FIRM | where, queue=queue)}, nodes=h100s())

    assert len(world.placed) == expected, world.says


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("other", [{"queue": "c"}, {}, FIRM_GUEST], ids=["queue", "default", "guest"])
@pytest.mark.parametrize("is_first", [False, True])
def test_all_share_what_is_left_of_a_model(other, is_first, restart):
    old, new = (other, {"queue": "b"}) if is_first else ({"queue": "b"}, other)
    pods = {"old": running(3, FIRM | old), "new": waiting(2, FIRM | new | ON_H100)}
    nodes = h100s() | {"cheap": {"gpus": 32, "labels": {"model": "l4"}}}
    world = stepped({"a": of_h100(4), "b": 6, "c": 6}, pods, restart=restart, nodes=nodes)
    assert started(world)["new"] == 1

    world.ends(next(pod.key.name for pod in world.pods if pod.key.name.startswith("old")))
    world.finish_releases()
    world.step(15)
    assert started(world)["new"] == 2


def test_pods_that_come_together_share_it_too():
    pods = {name: waiting(4, FIRM, queue=name) for name in "bc"}

    assert len(stepped({"a": of_h100(4), "b": 4, "c": 4}, pods, nodes=h100s()).placed) == 4


@SELECTING
@pytest.mark.parametrize("parent", [{}, {"parent": "top"}], ids=["flat", "siblings"])
def test_a_non_preemptible_pod_reclaims_what_is_left_of_a_model(where, parent):
    quotas = {"top": 10, "a": of_h100(4, **parent), "b": {"quota": 6, **parent}}
    pods = {"old": running(8, {"queue": "a"}), "new": waiting(6, FIRM | where, queue="b")}

    assert answer(quotas, pods, nodes=h100s()) == "old*4 > new*4"


def test_a_sibling_without_a_quota_of_a_model_leaves_a_team_its_own():
    quotas = {"top": 8, "a": of_h100(4, parent="top"), "b": {"quota": 4, "parent": "top"}}
    pods = {"old": running(4, FIRM, queue="b"), "new": waiting(4, FIRM, queue="a")}

    assert started(stepped(quotas, pods, nodes=h100s()))["new"] == 4


@KINDS
def test_what_other_queues_keep_of_a_model_is_no_remainder(kind, default):
    pods = {"firm": running(3, FIRM, queue="b"), "old": running(5, kind), "new": waiting(4, {"queue": "a"})}

    assert answer({"a": of_h100(4), "b": 3, **default}, pods, nodes=h100s()) == "old*4 > new*4"


def test_the_setting_keeps_other_queues_off_a_model():
    off, pods = replace(SETTINGS, quota_remainder=False), {"p": waiting(1, FIRM, queue="b")}

    assert not stepped({"a": of_h100(4), "b": 4}, pods, off, nodes=h100s()).placed


@SELECTING
@pytest.mark.parametrize("queue", ["b", "default-queue"])
@pytest.mark.parametrize(("model", "nodes"), [("h100", 1), ("l4", 0)])
def test_a_nodepool_enlarges_the_remainder_of_its_model(where, queue, model, nodes):
    supply = {
        "pools": {"default": {"labels": {"model": model}}},
        "types": {"t": {"cpu": 8, "devices": [{"driver": "a", "count": 4}]}},
    }
    pods = {"own": running(8, {"queue": "a"}), "p": waiting(1, FIRM | where, queue=queue)}
    said = world_of({"a": of_h100(8), "b": 4}, pods, nodes=h100s(), **supply)
    world = VictimWorld(objects_of(said), replace(SETTINGS, plan=PlanSettings()))

    assert sum(len(made.node_claims) for seconds in (0, 15) for made in world.run(seconds)) == (nodes or not where)


MIG = "nvidia.com/mig-1g.10gb"
WITH_MIG = replace(SETTINGS, gpu=replace(SETTINGS.gpu, resource_names=(*SETTINGS.gpu.resource_names, MIG)))
PARTITION = {"gpus": 0, "asks": {MIG: 1}}


def on_partitions(count, kind):
    return merged(kind, PARTITION | {"runs": {"m": count}})


def beside_partitions(quotas, pods, restart="never"):
    """Return a world of eight whole GPUs and two partitions, and how many pods each job has lost there."""
    world = stepped(quotas, pods, WITH_MIG, restart, nodes={"n": {"gpus": 8, "cpu": 64}, "m": {"has": {MIG: 2}}})
    return world, Counter(name.partition("-")[0] for name in world.victims)


@pytest.mark.sampled(every=5)
@KINDS
@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("owner", [{}, owned_by("StatefulSet")], ids=["pods", "service"])
@pytest.mark.parametrize(("quota", "lost"), [(4, 8), (3, 7)])
def test_partitions_keep_no_whole_gpus_from_a_team(kind, default, restart, owner, quota, lost):
    pods = {"old": running(8, merged(kind, owner)), "a": waiting(4, {"queue": "a"}), "b": waiting(4, {"queue": "b"})}

    assert beside_partitions({"a": 4, "b": quota, **default}, pods, restart)[1] == {"old": lost}


@KINDS
@pytest.mark.parametrize("owner", [{}, owned_by("StatefulSet")], ids=["pods", "service"])
@pytest.mark.parametrize("holder", [None, GUEST, {"queue": "b"}], ids=["its own", "a guest's", "a team's"])
def test_nor_do_they_while_they_are_in_use(kind, default, owner, holder):
    pods = {
        "old": running(2, merged(kind, owner)),
        "part": on_partitions(2, holder or kind),
        "firm": running(6, FIRM, queue="a"),
        "new": waiting(2, {"queue": "a"}),
    }

    assert beside_partitions({"a": 8, "b": 0, **default}, pods)[1] == {"old": 2}


@pytest.mark.parametrize(("quota", "whole"), [(8, 0), (7, 1)])
def test_replicas_are_safe_within_the_remainder_of_their_kind(quota, whole):
    pods = {
        "older": running(3, owned_by("StatefulSet", "older"), started=2000),
        "part": on_partitions(2, owned_by("StatefulSet", "part")),
    }
    cluster = beside_partitions({"a": quota}, pods)[0].cluster
    safe = (pod for pod in cluster.placements.pods.values() if cluster.charges.why_protected(pod))

    assert Counter(pod.spec.node_name for pod in safe) == Counter(n=whole, m=2)


@KINDS
def test_partitions_within_the_remainder_stay(kind, default):
    pods = {"part": on_partitions(2, kind), "new": waiting(1, PARTITION, queue="a")}

    assert not beside_partitions({"a": 8, **default}, pods)[1]


@KINDS
def test_another_borrower_of_whole_gpus_still_goes_first(kind, default):
    pods = {"old": running(2, kind, started=10), "b": running(6, {"queue": "b"}), "new": waiting(2, {"queue": "a"})}

    assert beside_partitions({"a": 4, "b": 4, **default}, pods)[1] == {"b": 2}


@KINDS
@pytest.mark.parametrize("busy", [0, 1])
@pytest.mark.parametrize(("asked", "expected"), [({}, (1, 1)), (PARTITION, (2, 1))], ids=["whole", "partition"])
def test_a_non_preemptible_pod_counts_partitions_only_if_it_takes_one(kind, default, busy, asked, expected):
    pods = {"part": on_partitions(busy, kind)} if busy else {}
    world, _ = beside_partitions({"a": 7, **default}, pods | {"p": waiting(3, kind | FIRM | asked)})

    assert started(world)["p"] == expected[busy]
