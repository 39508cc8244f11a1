"""`dra usage --jobs` counts what pods held, from a dump and from a table of `dra record`."""

import json
from contextlib import contextmanager

import pytest

from dra_builders import manifests
from dra_cases.command import as_list, dra
from dra_cli.commands.record.recorder import JobRecorder
from dra_cli.commands.record.table_file import recorded_table
from dra_cli.manifests.load import DUMPED_AT
from dra_cli.simulation.job_tables.job_parts import JOB_KINDS, read_part
from dra_cli.simulation.job_tables.pod_holdings import DEVICE_KINDS
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.wire import key_of

MARCH = seconds_of("2026-03-01T00:00:00Z")
DRA, DRIVER = "resource.k8s.io/v1", "gpu.nvidia.com"
OF_JOB = {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "train"}]}
OF_POD = {"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "p", "controller": True}


def at(hour):
    return time_of(MARCH + 3600 * hour)


def made(version, kind, name, meta=None, **rest):
    own = {"name": name, "uid": name, "creationTimestamp": at(-100), **(meta or {})}
    return {"apiVersion": version, "kind": kind, "metadata": own, **rest}


def pod(name, start, end=None, gpus=2, claim="", resource="nvidia.com/gpu", **meta):
    spec = {"containers": [manifests.container("main", limits={} if claim else {resource: gpus})], "nodeName": "n"}
    spec |= {"resourceClaims": [{"name": "gpu", "resourceClaimName": claim}]} if claim else {}
    ready = [{"type": "Ready", "status": "False", "lastTransitionTime": at(end)}] if end is not None else []
    status = {"phase": "Failed" if ready else "Running", "startTime": at(start), "conditions": ready}
    return made("v1", "Pod", name, {"namespace": "a", **meta}, spec=spec, status=status)


def claim(name, memory="20Gi"):
    result = {"request": "r", "driver": DRIVER, "pool": "n", "device": "d", "consumedCapacity": {"memory": memory}}
    spec = {"devices": {"requests": [manifests.request("r", DRIVER)]}}
    status = {"allocation": {"devices": {"results": [result]}}} if memory else {}
    return made(DRA, "ResourceClaim", name, {"namespace": "a"}, spec=spec, status=status)


JOB = made("batch/v1", "Job", "train", {"namespace": "a"}, spec={"parallelism": 3, "completions": 9})
NODE = made("v1", "Node", "n", {"labels": {"nvidia.com/gpu.product": "-L4 ~+=x"}})
CARD = {"name": "d", "attributes": {"productName": {"string": "H100"}}, "capacity": {"memory": {"value": "80Gi"}}}
POOL = {"name": "n", "generation": 1, "resourceSliceCount": 1}
SLICE = made(DRA, "ResourceSlice", "n", spec={"driver": DRIVER, "nodeName": "n", "pool": POOL, "devices": [CARD]})


def change(raw):
    value = read_part(raw)
    return next(kind for kind in (*JOB_KINDS, *DEVICE_KINDS) if isinstance(value, kind)), key_of(value), value


def gone(raw):
    return *change(raw)[:2], None


@pytest.fixture
def table(tmp_path):
    return tmp_path / "jobs.csv"


@contextmanager
def recording(table, hour, *listed, warn=lambda _: None):
    """Yield a function that shows the recorder some changes at an hour."""

    def see(hour, *changes):
        recorder.confirm(seconds_of(at(hour)))
        recorder.take([change(one) if isinstance(one, dict) else one for one in changes], seconds_of(at(hour)))

    with recorded_table(str(table)) as file:
        recorder = JobRecorder(file, DEFAULT_GPU, warn)
        recorder.resume(map(change, listed), seconds_of(at(hour)))
        yield see


def bill(table, by="job", since="2026-02-01", until="2026-03-31"):
    ended = dra("usage", "--jobs", str(table), "--since", since, "--until", until, "--by", by, "-o", "json")
    assert ended.code == 0, ended.err
    return {one[by]: one["gpuHours"] for one in json.loads(ended.out)}, ended.err


def dumped(table, hour, *objects):
    notes = {"annotations": {DUMPED_AT: at(hour)}}
    table.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "metadata": notes, "items": objects}))
    return table


@pytest.mark.parametrize("is_dump", [False, True])
def test_each_run_counts_in_its_month_and_each_pod_for_its_own_time(table, is_dump):
    runs = {"old": (-30, -20), "new": (5, 15), "late": (12, 15)}
    if is_dump:
        dumped(table, 20, JOB, *(pod(name, *times, **OF_JOB) for name, times in runs.items()))
    else:
        events = [(start, pod(name, start, **OF_JOB)) for name, (start, _) in runs.items()]
        events += [(end, gone(pod(name, 0))) for name, (_, end) in runs.items()]
        with recording(table, -40, JOB) as see:
            for hour, one in sorted(events, key=lambda one: one[0]):
                see(hour, one)

    assert bill(table, until="2026-02-28")[0] == {"a/train": 20}
    assert bill(table, since="2026-03-01")[0] == {"a/train": 26}


def test_a_gang_that_never_starts_whole_pays_for_its_bound_pods(table):
    owner = {"apiVersion": "kubeflow.org/v1", "kind": "PyTorchJob", "name": "ring", "uid": "r", "controller": True}
    waiting = pod("w", 0, ownerReferences=[owner]) | {"status": {}}
    del waiting["spec"]["nodeName"]

    assert bill(dumped(table, 10, pod("p", 0, ownerReferences=[owner]), waiting))[0] == {"a/ring": 20}


@pytest.mark.parametrize(
    ("objects", "hours", "note"),
    [
        ([claim("c"), SLICE], {"H100": 2}, ""),
        ([claim("c")], {DRIVER: 8}, "ResourceSlices were not known: a/p."),
        ([claim("c", memory=""), SLICE], {DRIVER: 8}, "as it asked, under its DeviceClass: a/p."),
    ],
)
def test_a_share_counts_as_its_part_of_the_model_that_it_got_or_a_note_says_why_not(table, objects, hours, note):
    found, notes = bill(dumped(table, 10, pod("p", 0, 8, claim="c"), *objects), "model")

    assert found == hours
    assert note in notes if note else "a/p" not in notes


def test_a_shared_claim_passes_to_its_next_user_and_counts_once(table):
    first, second = pod("z-first", 0, claim="c"), pod("second", 0, claim="c")
    with recording(table, 0, SLICE, claim("c", "40Gi"), first) as see:
        see(0, second)
        see(4, gone(first))
    with recording(table, 4, SLICE, claim("c", "40Gi"), second) as see:
        see(10, gone(second))

    assert bill(table)[0] == {"a/z-first": 2, "a/second": 3}


@pytest.mark.parametrize("is_dump", [False, True])
@pytest.mark.parametrize(("owners", "payer"), [([], "shared"), ([OF_POD], "own")], ids=["shared", "made for the pod"])
def test_a_claim_is_billed_to_the_queue_in_its_label_unless_it_was_made_for_its_pod(table, is_dump, owners, payer):
    labelled, user = claim("c", "40Gi"), pod("p", 0, claim="c", labels={QUEUE_LABEL: "own"})
    labelled["metadata"] |= {"labels": {QUEUE_LABEL: "shared"}, "ownerReferences": owners}
    if is_dump:
        dumped(table, 10, SLICE, labelled, user)
    else:
        with recording(table, 0, SLICE, labelled, user) as see:
            see(10, gone(user))

    assert bill(table, "queue")[0] == {payer: 5}


def test_pods_count_after_their_job_is_deleted_under_the_label_of_their_node(table):
    with recording(table, 0, NODE, JOB, member := pod("p", 0, **OF_JOB)) as see:
        see(1, gone(JOB))
        see(2)
        assert bill(table, "model")[0] == {"-L4 ~+=x": 4}
        see(3, gone(member))

    assert bill(table)[0] == {"a/train": 6}
    assert "'" not in table.read_text()


def test_a_gap_in_the_recording_is_named_and_costs_only_the_pods_that_are_gone(table):
    with recording(table, 0, pod("stays", 0), pod("ends", 0), pod("vanishes", 0), pod("done", 0)) as see:
        see(1, pod("done", 0, 1))
    later = pod("stays", 0), pod("ends", 0, 3), pod("between", 2, 4), pod("done", 0, 1)
    with recording(table, 5, *later):
        hours, notes = bill(table)

    assert hours == {"a/stays": 10, "a/ends": 6, "a/between": 4, "a/vanishes": 2, "a/done": 2}
    assert f"Nothing was recorded from {at(0)} until {at(1)}, from {at(1)} until {at(5)}." in notes
    assert "may be wrong: a/vanishes." in notes
    assert f"The recording begins at {at(0)}." in notes


def test_a_large_gang_is_spread_over_rows_whose_order_and_repetition_do_not_matter(table):
    members = [pod(f"p{number}", 0, **OF_JOB) for number in range(120)]
    with recording(table, 0, JOB, *members) as see:
        see(1, *map(gone, members))
    header, *rows = table.read_text().splitlines(keepends=True)
    table.write_text("".join([header, *reversed(rows), *rows]))

    assert max(row.count("pod=") for row in rows) == 50
    assert bill(table)[0] == {"a/train": 240}


def edited(table, old, new):
    """Record a pod of three hours, and much later another job; then edit the row of the pod's beginning."""
    with recording(table, 0, JOB, member := pod("p", 0, **OF_JOB)) as see:
        see(3, gone(member), gone(JOB))
        see(400, pod("late", 400))
    header, first, *rest = table.read_text().splitlines(keepends=True)
    assert old in first
    table.write_text("".join([header, first.replace(old, new, 1), *rest]))
    return table


@pytest.mark.parametrize(("old", "new"), [("train,", "other,"), ("model=nvidia.com/gpu", "model=H100")])
def test_an_end_finds_its_beginning_in_an_edited_row(table, old, new):
    assert bill(edited(table, old, new))[0]["a/train"] == 6


def test_a_pod_without_an_end_in_a_job_that_has_stopped_is_named(table):
    assert "may be wrong: a/train." in bill(edited(table, "pod=p", "pod=q"))[1]


def test_a_table_of_an_earlier_release_goes_on_in_its_columns_and_its_bill_says_what_may_be_wrong(table):
    table.write_text(
        "job_uid,name,queue,state,submit,start,end,duration_s,time_limit_s,priority,preemptibility,device_class,"
        "pod_sets,flavors,node_selector,as_of\n"
        f"p,a/p,,running,{at(-100)},{at(0)},,,,0,preemptible,,pods=1 gpus=2 cpu=0m memory=0,,,{at(0)}\n"
    )
    warnings = []
    with recording(table, 1, pod("p", 0), warn=warnings.append) as see:
        see(3, gone(pod("p", 0)))
    hours, notes = bill(table)

    assert {line.count(",") for line in table.read_text().splitlines()} == {15}
    assert hours == {"a/p": 6}
    assert "lacks the column gpus_held" in notes
    assert "name a new one" in warnings[0]


@pytest.mark.parametrize("cell", ["pod=p gpus=1", f"from={at(1)} until={at(0)} gpus=1", f"from={at(0)} gpus=nan"])
def test_a_holding_that_cannot_be_read_stops_the_bill(table, cell):
    table.write_text(f"submit,duration,gpus,gpus_held\n{at(0)},1h,1,{cell}\n")

    ended = dra("usage", "--jobs", str(table))

    assert (ended.code, "line 2" in ended.err, "gpus_held" in ended.err) == (2, True, True)


def test_every_reader_of_a_dump_counts_the_gpus_that_its_queues_name(table):
    spec, status = {"resources": {"gpu": {"quota": 1, "limit": 1}}}, {"gpus": {"setting": "example.com/gpu"}}
    queue = made("scheduling.run.ai/v2", "Queue", "q", spec=spec, status=status)
    node = NODE | {"status": {"allocatable": {"cpu": "8", "pods": "9", "example.com/gpu": "8"}}}
    running, waiting = (pod(name, 0, resource="example.com/gpu", labels={"kai.scheduler/queue": "q"}) for name in "pw")
    for one in (running, waiting):
        one["spec"]["schedulerName"] = "dra-scheduler"
    del waiting["spec"]["nodeName"], waiting["status"]
    file = str(dumped(table, 5, queue, node, running, waiting))

    assert bill(table)[0] == {"a/p": 10}
    assert [one["devices"] for one in json.loads(dra("jobs", "-A", "-f", file).out)] == [{"gpu": "2"}] * 2
    assert "gpu limit" in dra("simulate", file, "-o", "table").out
    assert "gpu limit" in dra("check", file, "-o", "table").out
    assert "gpu limit" not in dra("simulate", file, "--gpu", "nvidia.com/gpu", "-o", "table").out


def test_a_recorded_partition_is_replayed_within_the_quota_of_partitions(table):
    mig = "nvidia.com/mig-1g.10gb"
    flavors = [{"name": "f", "resources": [{"name": mig, "nominalQuota": 7}]}]
    students = made(
        "kueue.x-k8s.io/v1beta2", "ClusterQueue", "students", spec={"resourceGroups": [{"flavors": flavors}]}
    )
    (queues := table.with_name("q.yaml")).write_text(dra("import", "queues", "-f", "-", text=as_list([students])).out)
    node = NODE | {
        "status": {"allocatable": {"cpu": "8", "memory": "1Ti", "pods": "9", "nvidia.com/gpu": "4", mig: "7"}}
    }
    dumped(table, 5, pod("p", 0, 1, resource=mig, labels={"kai.scheduler/queue": "students"}))

    ended = dra("simulate", "-", str(queues), "--jobs", str(table), "-o", "table", text=as_list([node]))

    assert ended.code == 0, ended.out + ended.err


def written(table, *rows):
    table.write_text("\n".join(("name,submit,duration,gpus,gpu_type", *rows)))
    return table


@pytest.mark.parametrize(("second", "is_noted"), [("a", True), ("b", False)])
def test_a_repeated_row_counts_and_is_named(table, second, is_noted):
    hours, notes = bill(written(table, *(f"{name},2026-03-01 08:00,1h,8,h100" for name in ("a", second))))

    assert (sum(hours.values()), "copies: line 3." in notes) == (16, is_noted)


@pytest.mark.parametrize(
    ("flags", "is_noted"), [((), True), (("--since", "2026-03-14"), False), (("--since", "30d"), False)]
)
def test_the_last_days_say_what_they_leave_out(table, flags, is_noted):
    written(table, "a,2026-03-01 08:00,1h,8,", "b,2026-03-13 22:00,4h,1,", "c,2026-03-20 08:00,1h,1,")

    said = dra("usage", "--jobs", str(table), "-o", "table", *flags).out

    note = "Left out: 10.000 GPU hours before 2026-03-14. To count the whole table, pass --since 2026-03-01."
    assert (note in " ".join(said.split()), "Left out" in said) == (is_noted, is_noted)


@pytest.mark.parametrize(
    ("model", "gpus", "is_noted"), [("h100", 7, False), ("H100-MIG-1g.10gb", 1, False), ("h100-mig", 7, True)]
)
def test_a_row_counts_a_partition_by_its_profile_or_says_that_it_cannot(table, model, gpus, is_noted):
    hours, notes = bill(written(table, f"a,2026-03-01 08:00,1h,7,{model}"))

    assert (sum(hours.values()), "MIG" in notes) == (gpus, is_noted)


def test_a_pod_is_billed_for_the_size_of_its_partition(table):
    def hours(resource):
        dumped(table, 20, pod("a", 1, 15, resource=resource))
        return sum(bill(table)[0].values())

    assert hours("nvidia.com/mig-1g.10gb") == pytest.approx(hours("nvidia.com/gpu") / 7, abs=0.001)
