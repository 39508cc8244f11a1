"""The recorder and its file, fed with changes by hand."""

import csv
import gc
from contextlib import contextmanager

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import VOLCANO_API, in_group, kueue_workload, other_group
from dra_cli.commands.record.recorder import JobRecorder
from dra_cli.commands.record.table_file import recorded_table
from dra_cli.simulation.job_tables.job_parts import JOB_KINDS, read_part
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.wire import key_of

T = 1_800_000_000
ONE_GPU = {"containers": [manifests.container("main", limits={"nvidia.com/gpu": 1})]}


def change(value, **meta):
    own = {"namespace": "a", "uid": value["metadata"]["name"], "creationTimestamp": time_of(T)}
    found = read_part(value | {"metadata": value["metadata"] | own | meta})
    return next(kind for kind in JOB_KINDS if isinstance(found, kind)), key_of(found), found


def gone(one):
    return *one[:2], None


def job(name, *, suspend=False, end=0, spec=ONE_GPU, **meta):
    value = manifests.workload("Job", name, 2, **spec)
    ends = [{"type": "Complete", "status": "True", "lastTransitionTime": time_of(T + end)}] if end else []
    return change(value | {"spec": value["spec"] | {"suspend": suspend}, "status": {"conditions": ends}}, **meta)


def owned_by(name):
    return {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name}]}


def pod(name, start, **meta):
    return change(manifests.pod(name, **ONE_GPU) | {"status": {"startTime": time_of(T + start)}}, **meta)


@pytest.fixture
def table(tmp_path):
    return tmp_path / "jobs.csv"


@contextmanager
def recording(table, *listed, now=0):
    with recorded_table(str(table)) as file:
        recorder = JobRecorder(file, DEFAULT_GPU, lambda _: None)
        recorder.resume(listed, T + now)
        yield recorder


def runs(table):
    return {one.name: (one.start and one.start - T, one.duration) for one in read_job_table(str(table)).rows}


def test_a_job_keeps_its_start_when_its_pods_are_gone(table):
    first = pod("train-0", 10, **owned_by("train"))
    with recording(table, job("train", suspend=True)) as recorder:
        recorder.take([job("train"), first], T + 10)
        recorder.take([gone(first), pod("train-1", 20, **owned_by("train"))], T + 20)
        recorder.take([job("train", end=25), gone(job("train"))], T + 28)

    states = [one["state"] for one in csv.DictReader(table.read_text().splitlines())]
    assert states == ["queued", "running", "running", "finished"]
    assert runs(table) == {"a/train": (10, 15)}


def in_job_set(name, created=0, attempt=0, **more):
    owner = {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet", "name": "set", "uid": "s", "controller": True}
    labels = {"jobset.sigs.k8s.io/restart-attempt": str(attempt)}
    return job(name, ownerReferences=[owner], creationTimestamp=time_of(T + created), labels=labels, **more)


def played(table, steps):
    """Record each change by itself, and return name, start, duration and GPUs of each row."""
    with recording(table) as recorder:
        for time, changes in steps.items():
            recorder.confirm(T + time)
            for one in changes:
                recorder.take([one], T + time)
    return [(one.name, one.start - T, one.duration, one.gpus) for one in read_job_table(str(table)).rows]


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_job_set_is_one_job_from_its_first_stage_with_gpus_and_as_large_as_its_largest(table, is_deleted):
    plain = {"containers": [manifests.container("main")]}
    fetches = change(manifests.pod("fetch-0", **plain) | {"status": {"startTime": time_of(T)}}, **owned_by("fetch"))
    steps = {
        0: [in_job_set("fetch", spec=plain), fetches],
        100: [in_job_set("fetch", spec=plain, end=100), in_job_set("a", 100), in_job_set("b", 100)],
        110: [pod("a-0", 110, **owned_by("a"))],
        120: [pod("b-0", 120, **owned_by("b"))],
        200: [in_job_set("a", 100, end=200), in_job_set("b", 100, end=200), in_job_set("c", 200)],
        210: [pod("c-0", 210, **owned_by("c"))],
        300: [gone(job("c")) if is_deleted else in_job_set("c", 200, end=300)],
        400: [gone(job(name)) for name in ("a", "c", "b", "fetch")],
    }

    # The last stage waits for 10 seconds.
    assert played(table, steps) == [("a/set", 130, 170, 4)]


def test_each_run_of_a_job_set_is_a_job(table):
    steps = {
        0: [in_job_set("a"), pod("a-0", 0, **owned_by("a"))],
        50: [gone(pod("a-0", 0)), gone(job("a")), in_job_set("a", 50, 1), pod("a-1", 50, **owned_by("a"))],
        70: [in_job_set("a", 50, 1, end=70)],
    }

    assert [one[1:] for one in played(table, steps)] == [(0, 50, 2), (50, 20, 2)]


def test_the_jobs_and_pods_of_a_podgroup_stay_one_job_while_they_are_deleted(table):
    marks, group = in_group(VOLCANO_API, "ring"), change(other_group(VOLCANO_API, "ring", minMember=5))
    pods = [*(pod(f"{name}-0", 10, **marks, **owned_by(name)) for name in "ab"), pod("bare", 10, **marks)]
    steps = {0: [job("a"), job("b"), group], 10: pods, 90: map(gone, [group, job("a"), *pods, job("b")])}

    assert played(table, steps) == [("a/ring", 10, 80, 5)]


def test_a_restart_mends_the_last_line_and_ends_what_ended_meanwhile(table):
    stays, member = pod("stays", 1), pod("train-0", 2, **owned_by("train"))
    with recording(table, stays, member, job("train"), pod("vanishes", 3), job("old", end=1), now=5) as recorder:
        recorder.confirm(T + 400)
    table.write_bytes(table.read_bytes() + b"stays,a/stays,,fini")

    for _ in range(2):
        with recording(table, stays, job("train", end=500), now=1_000):
            assert len(table.read_text().splitlines()) == 7

    assert runs(table) == {"a/stays": (1, 999), "a/train": (2, 498), "a/vanishes": (3, 397)}
    assert any("1 job vanished during a gap" in note for note in read_job_table(str(table)).notes)


def test_a_deletion_that_is_seen_after_a_gap_ends_the_job_before_the_gap(table):
    with recording(table, pod("early", 0), pod("late", 0)) as recorder:
        recorder.take([gone(pod("early", 0))], T + 5)
        recorder.confirm(T + 8)
        recorder.take([gone(pod("late", 0))], T + 900)

    assert runs(table) == {"a/early": (0, 5), "a/late": (0, 8)}


def test_a_new_job_of_the_same_name_is_another_job(table):
    with recording(table, pod("notebook", 0)) as recorder:
        recorder.take([pod("notebook", 7, uid="second")], T + 7)

    assert [one.start - T for one in read_job_table(str(table)).rows] == [0, 7]


def test_a_job_and_its_workload_are_one_job_with_all_pod_sets(table):
    sets = {"launcher": {"count": 1}, "worker": {"count": 2, "template": {"spec": ONE_GPU}}}
    workload = change(kueue_workload("job-train", sets, since=time_of(T + 4)), **owned_by("train"))
    with recording(table, job("train", suspend=True)) as recorder:
        recorder.take([workload], T + 9)

    (row,) = read_job_table(str(table)).rows
    assert (row.queue, row.start - T, [(one.pods, one.gpus) for one in row.pod_sets]) == ("all", 4, [(1, 0), (2, 1)])


def test_the_flavors_and_the_selector_of_the_pods_with_gpus_outlast_the_workload(table):
    term = {"matchExpressions": [{"key": "model", "operator": "In", "values": ["a100", "h100"]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
    spec = ONE_GPU | {"nodeSelector": {"zone": "a", "no key": "x"}, "affinity": affinity}
    sets = {
        "launcher": {"count": 1, "admitted": {"flavors": {"cpu": "small"}}},
        "worker": {"count": 2, "template": {"spec": spec}, "admitted": {"flavors": {"cpu": "any", "gpu": "h100"}}},
    }
    workload = change(kueue_workload("job-train", sets, since=time_of(T + 4)), **owned_by("train"))
    others = job("train"), pod("train-0", 5, **owned_by("train"))
    with recording(table, workload, *others, now=5):
        pass
    with recording(table, job("train", end=8), others[1], now=9):
        (row,) = read_job_table(str(table)).rows

    assert (row.flavors, row.node_selector) == (("any", "h100"), "zone=a,model in (a100,h100)")


def test_a_job_without_a_workload_keeps_its_own_selector_and_a_note_names_what_is_lost(table):
    apart = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "rack"}]}}
    spec = ONE_GPU | {"nodeSelector": {"room": "lab"}}
    admitted = {"labels": {"kueue.x-k8s.io/podset": "main", "kueue.x-k8s.io/queue-name": "q"}}
    listed = [
        job("plain", suspend=True, spec=spec | {"affinity": apart}),
        change(manifests.pod("lone", **spec)),
        job("kueue", **admitted),
        change(manifests.pod("kueue-0", **spec), **admitted, **owned_by("kueue")),
    ]
    notes = []
    with recorded_table(str(table)) as opened:
        JobRecorder(opened, DEFAULT_GPU, notes.append).resume(listed, T)

    rows = read_job_table(str(table), backlog=60).rows
    assert {one.name: one.node_selector for one in rows} == {"a/plain": "room=lab", "a/lone": "room=lab", "a/kueue": ""}
    assert notes == ["note: jobs with a podAntiAffinity, which a table cannot keep, such as Job a/plain"]


def test_a_job_is_recorded_once_its_claim_template_arrives(table):
    spec = {"resourceClaims": [manifests.from_template("gpu", "four")]}
    with recording(table, job("train", suspend=True, spec=spec)) as recorder:
        recorder.take([change(manifests.template("four", manifests.request("gpu", "gpu.nvidia.com", count=4)))], T)

    assert [one.gpus for one in read_job_table(str(table), backlog=60).rows] == [8]


def test_a_pod_that_names_two_groups_is_in_the_one_that_schedules_it(table):
    ours = other_group("scheduling.run.ai/v2alpha2", "ours", queue="vision")
    notes = in_group(VOLCANO_API, "ring")["annotations"] | {"pod-group-name": "ours"}
    groups = (change(one) for one in (ours, *(other_group(VOLCANO_API, one, queue="x") for one in ("ring", "ours"))))
    with recording(table, *groups, pod("ring-0", 0, annotations=notes)):
        assert [(one.name, one.queue) for one in read_job_table(str(table)).rows] == [("a/ours", "vision")]


def test_a_shared_claim_counts_once_while_its_users_overlap(table):
    spec = {"resourceClaims": [{"name": "gpu", "resourceClaimName": "four"}]}
    claim = change(manifests.claim("four", manifests.request("gpu", "gpu.nvidia.com", count=4)))

    def user(name, start, **meta):
        return change(manifests.pod(name, **spec) | {"status": {"startTime": time_of(T + start)}}, **meta)

    first = [job("train", spec=spec), *(user(f"train-{at}", 0, **owned_by("train")) for at in range(2))]
    with recording(table, claim, *first) as recorder:
        recorder.take([user("guest", 2)], T + 2)
        recorder.take([*map(gone, first), user("guest", 2)], T + 4)
        recorder.take([gone(user("guest", 2)), user("later", 6)], T + 6)

    rows = read_job_table(str(table)).rows
    assert [(one.name, one.nodes, one.gpus) for one in rows] == [
        ("a/train", 2, 4),
        ("a/guest", 1, 0),
        ("a/later", 1, 4),
    ]


def test_a_users_text_is_no_formula(table):
    group = change(other_group(VOLCANO_API, "ring", queue="=1+1\n"))
    with recording(table, group, pod("ring-0", 0, **in_group(VOLCANO_API, "ring"))):
        assert [one["queue"] for one in csv.DictReader(table.read_text().splitlines())] == ["'=1+1\\n"]


def test_jobs_that_are_gone_are_forgotten_also_by_a_restart(table):
    def kept():
        return sum(isinstance(one, ObservedJob) and one.name.startswith("a/many") for one in gc.get_objects())

    with recording(table) as recorder:
        many = [one for at in range(20) for one in (job(f"many{at}"), pod(f"p{at}", 0, **owned_by(f"many{at}")))]
        recorder.take(many, T)
        assert kept() == 20
        recorder.take(map(gone, many), T + 1)
        assert kept() == 0
    with recording(table, now=2):
        assert kept() == 0


def test_another_file_is_left_as_it_is(table):
    table.write_text("my notes")

    with pytest.raises(UnusableInputError, match="name a new file"), recording(table):
        pass
    assert table.read_text() == "my notes"


def test_two_recorders_do_not_share_a_table(table):
    with recording(table), pytest.raises(UnusableInputError, match="another dra record"), recording(table):
        pass


def member(name, start, **status):
    value = manifests.pod(name, **ONE_GPU) | {"status": {"startTime": time_of(T + start), **status}}
    return change(value, **owned_by("train"))


@pytest.mark.parametrize(
    "stop", [gone(member("old", 10)), member("old", 10, phase="Failed"), job("train", suspend=True)], ids=range(3)
)
@pytest.mark.parametrize("restarts", [False, True])
def test_the_time_between_two_runs_is_a_wait(table, stop, restarts):
    def finish(recorder):
        recorder.take([gone(member("old", 10)), job("train"), member("new", 335)], T + 336)
        recorder.take([job("train", end=341)], T + 342)

    with recording(table, job("train"), member("old", 10), now=10) as recorder:
        recorder.take([stop], T + 15)
        recorder.confirm(T + 330)
        assert runs(table) == {"a/train": (10, 5)}
        assert "1 job had not ended: the run time so far is used" in read_job_table(str(table)).notes
        if not restarts:
            finish(recorder)
    if restarts:
        with recording(table, job("train"), now=331) as recorder:
            finish(recorder)

    assert runs(table) == {"a/train": (330, 11)}


@pytest.mark.parametrize("end", [gone(job("train")), job("train", end=300)], ids=["deleted", "ended"])
def test_an_evicted_job_that_never_returns_ran_until_its_eviction(table, end):
    steps = {10: [job("train"), member("old", 10)], 15: [gone(member("old", 10))], 300: [end]}

    assert played(table, steps) == [("a/train", 10, 5, 2)]


def test_the_runs_of_a_podgroup_add_up(table):
    old, new = (pod(f"at-{at}", at, **in_group(VOLCANO_API, "ring")) for at in (10, 100))
    steps = {10: [change(other_group(VOLCANO_API, "ring")), old], 15: [gone(old)], 100: [new], 106: [gone(new)]}

    assert played(table, steps) == [("a/ring", 95, 11, 1)]


def test_the_runs_of_a_workload_add_up(table):
    def at(time, *true):
        sets = {"main": {"count": 1, "template": {"spec": ONE_GPU}}}
        return change(kueue_workload("w", sets, true=true, since=time_of(T + time)))

    steps = {10: [at(10, "Admitted", "PodsReady")], 15: [at(15, "Evicted")], 100: [at(100, "Admitted", "PodsReady")]}

    assert played(table, steps | {106: [gone(at(0))]}) == [("a/w", 95, 11, 1)]


def below(kind, name, version="apps/v1"):
    return {"ownerReferences": [{"apiVersion": version, "kind": kind, "name": name, "uid": name, "controller": True}]}


def of_cluster(version, kind, name, **rest):
    return change({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **rest}, namespace="")


def terms(table):
    return [(one.queue, one.priority, one.preemptibility) for one in read_job_table(str(table)).rows]


INFERENCE = of_cluster("scheduling.k8s.io/v1", "PriorityClass", "inference", value=125)


@pytest.mark.parametrize(
    ("labels", "scheduler", "wanted"),
    [
        ({"kai.scheduler/queue": "serving"}, "dra-scheduler", ("serving", 125, "")),
        ({}, "dra-scheduler", ("", 125, "")),
        ({}, "default-scheduler", ("", 0, "preemptible")),
    ],
)
@pytest.mark.parametrize("order", [1, -1])
def test_a_replica_has_the_terms_of_its_deployment_until_it_is_gone(table, labels, scheduler, wanted, order):
    replica = manifests.pod("chat-0", schedulerName=scheduler, **ONE_GPU) | {"status": {"startTime": time_of(T)}}
    chain = [
        change(manifests.workload("Deployment", "chat", 1), labels=labels),
        change(manifests.workload("ReplicaSet", "chat-x", 1), **below("Deployment", "chat")),
        change(replica, **below("ReplicaSet", "chat-x")),
    ]
    queue = of_cluster("scheduling.run.ai/v2", "Queue", "default-queue", spec={})

    played(table, {0: [INFERENCE, queue, *chain[::order]], 9: [*map(gone, chain[:2]), chain[2], gone(chain[2])]})

    assert terms(table) == [wanted]


def test_a_gang_has_the_terms_of_the_podgroup_that_is_derived_from_its_owner(table):
    spec = {"queue": "vision", "priorityClassName": "inference", "preemptibility": "preemptible"}
    group = change(other_group("scheduling.run.ai/v2alpha2", "pg-ring-ring", **spec))
    with recording(table, INFERENCE, group, pod("ring-0", 0, **below("PyTorchJob", "ring", "kubeflow.org/v1"))):
        assert terms(table) == [("vision", 125, "preemptible")]
