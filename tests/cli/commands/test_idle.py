"""`dra idle` and the check of `dra doctor`, with six hours of history in a real Prometheus."""

import csv
import json
import time
from dataclasses import replace
from types import SimpleNamespace
from urllib.parse import parse_qs, unquote_plus

import pytest

from dra_access.gpu_use.prometheus import PrometheusServer
from dra_apiserver.http_front import HttpFront
from dra_cases.command import as_list, dra
from dra_cli.commands.doctor.gpu_use_checks import check_gpu_use
from dra_cli.manifests.load import DUMPED_AT
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, OperatorDeployment
from dra_docs import blocks
from dra_operator.settings import Settings
from dra_prometheus.canned import Canned, answering
from dra_prometheus.exporter import DECODER, ENCODER, ENGINE, RATIOS, UTIL, Gpu
from dra_prometheus.gpu_pods import gpu_pod
from dra_prometheus.server import Past, Prometheus
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.model.pods import GPU_IDLE
from dra_scheduling.wire import read

pytestmark = pytest.mark.prometheus

HOUR, NOW = 3_600, 1_790_000_040
BEGIN, MIG, DRIVER = NOW - 6 * HOUR, "nvidia.com/mig-1g.10gb", "gpu.nvidia.com"
RESOURCE = {"apiVersion": "resource.k8s.io/v1"}
FORMULA = "=cmd()\x1b[2J"


def past(name, *changes, card="", honor_labels=False, **gpu):
    """Return a card of the pod `name`. It shows 0, and from each change's hours before now its percent."""
    times = [BEGIN, *(NOW - HOUR * hours for hours, _ in changes), NOW]
    percents = [0, *(percent for _, percent in changes)]
    return [
        # Scrapes do not fall on steps.
        Past(Gpu(f"GPU-{card or name}", name and f"team/{name}", percent, **gpu), since + 7, until, honor_labels)
        for percent, since, until in zip(percents, times, times[1:], strict=False)
    ]


def pod(name, gpus=1, *resource, **metadata):
    return gpu_pod(name, BEGIN, gpus, *resource, **metadata)


def claiming(name, *devices, device_class="h100", **result):
    body = pod(name, 0)
    body["spec"]["resourceClaims"] = [{"name": "gpu", "resourceClaimName": name}]
    results = [{"request": "gpu", "driver": DRIVER, "pool": "node-1", "device": one, **result} for one in devices]
    spec = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": device_class}}]}}
    claim = {"kind": "ResourceClaim", "metadata": {"name": name, "namespace": "team"}, "spec": spec}
    return [body, {**RESOURCE, **claim, "status": {"allocation": {"devices": {"results": results}}}}]


def gang(name, *phases):
    group = {"kind": "PodGroup", "metadata": {"name": name, "namespace": "team"}}
    members = [pod(f"{name}-{n}", annotations={"pod-group-name": name}) for n in range(len(phases))]
    for one, phase in zip(members, phases, strict=True):
        one["status"]["phase"] = phase
    spec = {"minMember": len(phases), "queue": "research"}
    return [{"apiVersion": "scheduling.run.ai/v2alpha2", **group, "spec": spec}, *members]


CARDS = ("dra", "dra-dark", "card", "busy-card")
DEVICES = [{"name": one, "attributes": {"uuid": {"string": f"GPU-{one}"}}} for one in CARDS]
DEVICES.append({"name": "part", "attributes": {"parentUUID": {"string": "GPU-parted"}}})
POOL = {"name": "node-1", "generation": 1, "resourceSliceCount": 1}
SLICE = {"driver": DRIVER, "nodeName": "node-1", "pool": POOL, "devices": DEVICES}
OWNED = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "web", "controller": True}
OBJECTS = [
    {**RESOURCE, "kind": "ResourceSlice", "metadata": {"name": "node-1"}, "spec": SLICE},
    pod("notebook", 2, labels={"kueue.x-k8s.io/queue-name": "research"}),
    *map(pod, ("busy", "honored", "gap", "vanished", "unseen", "video", "old-card", "light", "blip", "other-uid")),
    pod("half-seen", 2),
    pod("long-gap"),
    pod("gaps", 2),
    pod("half-busy", 2),
    pod("formula", annotations={"scheduling.volcano.sh/queue-name": FORMULA}),
    pod("web", ownerReferences=[OWNED]),
    pod("no-gpu", 0),
    gpu_pod("db-0", NOW - HOUR),
    gpu_pod("moved-0", NOW - 600),
    gpu_pod("new", NOW - 60),
    *(pod(name, 1, MIG) for name in ("mig", "mig-busy", "mig-blind")),
    *claiming("dra", "dra"),
    *claiming("dra-dark", "dra-dark"),
    *claiming("dra-mig", "part"),
    *claiming("share-a", "card"),
    *claiming("share-b", "card"),
    *claiming("quiet-share", "busy-card"),
    *claiming("monitor", "dra", adminAccess=True),
    *gang("gang", "Running", "Running"),
    *gang("working", "Running", "Running"),
    *gang("pulling", "Running", "Pending"),
]
HISTORY = [
    *past("notebook", (5, 90), (4, 0)),
    *past("notebook", (5, 90), (3, 0), card="notebook-2"),
    *past("busy", (1, 70)),
    *past("honored", honor_labels=True),
    *past("gap", (2.1, None), (2, 0)),
    *past("long-gap", (3, None), (2, 0)),
    *past("gaps", (5, 50), (4, 0), (3, None), (2.8, 0), (1, None), (0.8, 0)),
    *past("gaps", (5.5, None), (5.3, 0), (2.9, None), (2.7, 0), card="gaps-2"),
    *past("vanished", (0.1, None)),
    *past("video", video_percent=30),
    *past("old-card", metrics=(UTIL, ENCODER, DECODER)),
    *past("light", (5, 0.5)),
    *past("blip", (1 + 1 / 120, 1), (1, 0), metrics=(UTIL,)),
    *past("other-uid", more_labels={"pod_uid": "earlier"}),
    *past("half-busy", (1, 70), card="half-busy-2"),
    *(one for name in ("half-seen", "half-busy", "formula", "web", "db-0", "new") for one in past(name)),
    # Its predecessor's card keeps the name for a moment, and its own is not reported.
    *past("moved-0", (570 / HOUR, None)),
    *past("", card="moved-0"),
    *past("mig", card="mig", instance="1", metrics=(UTIL, ENGINE)),
    *past("mig-busy", (1, 60), card="mig", instance="2"),
    *past("mig-blind", instance="1", metrics=(UTIL, ENCODER, DECODER)),
    *past("", card="dra"),
    *past("", card="parted", instance="3", more_labels={"dra_pool_name": "node-1", "dra_device_name": "part"}),
    *past("share-a", card="card"),
    *past("quiet-share", card="busy-card"),
    *past("neighbour", (1, 50), card="busy-card"),
    *past("gang-1", (3, 50), (2, 0)),
    *past("working-1", (1, 50)),
    *(one for name in ("gang-0", "working-0", "pulling-0") for one in past(name)),
]
WITHOUT_DATA = {
    "dra-dark": ["node-1/dra-dark"],
    "half-seen": ["1 of 2 on node-1"],
    "mig-blind": ["1 of 1 on node-1"],
    "moved-0": ["1 of 1 on node-1"],
    "other-uid": ["1 of 1 on node-1"],
    "unseen": ["1 of 1 on node-1"],
    "vanished": ["GPU-vanished"],
}


def with_exporters(is_old):
    return [one._replace(gpu=replace(one.gpu, version=(4, 8))) if is_old(one) else one for one in HISTORY]


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    """Half of the nodes still have dcgm-exporter 4.8, and the others had it until they changed their ways."""
    history = with_exporters(lambda one: len(one.gpu.uuid) % 2 or one.until < NOW)
    with Prometheus(tmp_path_factory.mktemp("prometheus"), history=history) as server:
        yield server.url


def idle(url, *words):
    return dra("idle", "--prometheus", url, "--now", time_of(NOW), "-f", "-", *words, text=as_list(OBJECTS))


@pytest.fixture(scope="module")
def report(url):
    ended = idle(url, "--min-idle", "0")
    assert ended.code == 0, ended.err
    return json.loads(ended.out)


def test_only_jobs_whose_gpus_all_report_and_rest_are_idle(report) -> None:
    always = ("honored", "old-card", "formula", "web", "mig", "dra", "dra-mig", "share-a", "share-b")
    hours = {"notebook": 3, "long-gap": 2, "blip": 1, "db-0": 1, "gang": 2} | dict.fromkeys(always, 6)
    hours |= {"gap": 5.9, "gaps": 3.5}

    found = {one["name"]: one["idleSeconds"] for one in report["jobs"]}

    assert found.keys() == hours.keys()
    assert {name for name in hours if not -120 * ("gap" in name) <= hours[name] * HOUR - found[name] <= 120} == set()


@pytest.mark.parametrize("is_old", [True, False], ids=["4.8", "4.9"])
def test_either_exporter_alone_gives_the_same_report(report, tmp_path, is_old) -> None:
    with Prometheus(tmp_path, history=with_exporters(lambda _: is_old)) as server:
        assert json.loads(idle(server.url, "--min-idle", "0").out) == report


def test_short_gaps_are_bridged_and_named_and_after_a_long_one_the_time_is_a_lower_bound(report, url) -> None:
    found = {one["name"]: (one["gapSeconds"] // 60, one["mayBeLonger"]) for one in report["jobs"]}
    said = idle(url, "-o", "table").out

    # A window covers the first minute of a gap. Those of two cards count once where they overlap.
    assert {name: one for name, one in found.items() if any(one)} == {
        "gap": (5, False),
        "gaps": (17 + 11, False),
        "long-gap": (0, True),
    }
    assert "with at least" in said
    assert "before the idleness begins: pod/long-gap." in said
    assert "not counted (pod/gaps 28m, pod/gap 5m)" in said


def test_shares_and_partitions_count_as_parts_and_services_are_marked(report) -> None:
    parts = {"notebook": 2, "gaps": 2, "gang": 2, "mig": 0.143, "dra-mig": 0.143, "share-a": 0.5, "share-b": 0.5}

    assert {one["name"]: one["gpus"] for one in report["jobs"] if one["gpus"] != 1} == parts
    assert [one["name"] for one in report["jobs"] if one["service"]] == ["web"]


def test_the_gpus_without_data_are_named(report) -> None:
    assert {one["pod"]: one["gpus"] for one in report["withoutData"]} == WITHOUT_DATA


def test_the_report_on_the_page_is_a_part_of_the_real_one(url) -> None:
    shown, *_ = blocks("docs/use/idle-gpus.md", "text")

    printed = [line.split() for line in idle(url, "-o", "table").out.splitlines()]

    assert [line for line in shown.splitlines() if line.split() not in printed] == []


def test_hours_are_summed_by_queue_and_namespace(report) -> None:
    (research,) = (one for one in report["sums"] if one["queue"] == "research")

    assert research == {"queue": "research", "namespace": "team", "jobs": 2, "gpus": 4, "idleGpuHours": 9.867}


def test_the_workers_of_another_schedulers_training_are_one_job(url) -> None:
    owner = {"apiVersion": "kubeflow.org/v1", "kind": "PyTorchJob", "name": "train", "uid": "train", "controller": True}
    labels = {"training.kubeflow.org/job-name": "train", "training.kubeflow.org/replica-type": "worker"}

    def listed(*names):
        pods = as_list(pod(name, ownerReferences=[owner], labels=labels) for name in names)
        ended = dra("idle", "--prometheus", url, "--now", time_of(NOW), "-f", "-", text=pods)
        return [(one["kind"], one["name"], one["gpus"]) for one in json.loads(ended.out)["jobs"]]

    assert listed("gang-0", "gang-1") == [("PyTorchJob", "train", 2)]
    assert listed("working-0", "working-1") == listed("gang-0", "unseen") == []


def jobs_among(url, *pods):
    ended = dra("idle", "--prometheus", url, "--now", time_of(NOW), "-f", "-", text=as_list(pods))
    return json.loads(ended.out)["jobs"]


def owned_by(api, kind):
    return {"ownerReferences": [{"apiVersion": api, "kind": kind, "name": "own", "uid": "own", "controller": True}]}


def test_only_a_dump_is_judged_as_of_its_own_time(url) -> None:
    pods = [pod("honored", creationTimestamp=time_of(NOW - HOUR))]
    dump = {"apiVersion": "v1", "kind": "List", "metadata": {"annotations": {DUMPED_AT: time_of(NOW)}}, "items": pods}
    before = int(time.time())

    with answering(Canned()) as (other, requests):
        dra("idle", "--prometheus", other, "-f", "-", text=as_list(pods))
    dumped = dra("idle", "--prometheus", url, "-f", "-", "-o", "table", text=json.dumps(dump)).out

    assert before <= int(parse_qs(requests[0].path)["end"][0]) <= time.time() + 60
    assert f"As of {time_of(NOW)}: 1 job idle" in dumped


@pytest.mark.parametrize(
    "marks",
    [
        {"labels": {"kueue.x-k8s.io/pod-group-name": "g"}},
        {"labels": {"kueue.x-k8s.io/pod-group-name": "g", "kueue.x-k8s.io/podset": "main"}},
        {"annotations": {"scheduling.k8s.io/group-name": "g"}, **owned_by("batch.volcano.sh/v1alpha1", "Job")},
        {"labels": {"scheduling.x-k8s.io/pod-group": "g"}, **owned_by("batch/v1", "Job")},
    ],
)
def test_a_pod_belongs_to_the_group_that_it_names_without_its_object(url, marks) -> None:
    idle_gang = jobs_among(url, pod("gang-0", **marks), pod("gang-1", **marks))

    assert [(one["name"], one["gpus"]) for one in idle_gang] == [("g", 2)]
    assert jobs_among(url, pod("working-0", **marks), pod("working-1", **marks)) == []


def test_the_row_of_one_pod_of_a_job_names_the_job(url) -> None:
    pods = [pod(name, **owned_by("batch/v1", "Job")) for name in ("working-0", "working-1")]
    table = dra("idle", "--prometheus", url, "--now", time_of(NOW), "-f", "-", "-o", "table", text=as_list(pods)).out

    assert [(one["kind"], one["name"], one["pods"]) for one in jobs_among(url, *pods)] == [
        ("Job", "own", ["working-0"])
    ]
    assert "job/own (working-0)" in table


@pytest.mark.parametrize("scheduler", ["default-scheduler", "dra-scheduler"])
@pytest.mark.parametrize(
    ("labels", "is_exempt"),
    [
        ({}, True),
        ({"dra-scheduler.dev/serves": "false"}, False),
        ({"notebook-name": "own"}, False),
        ({"component": "singleuser-server"}, False),
        ({"notebook-name": "own", "dra-scheduler.dev/serves": "true"}, True),
    ],
)
def test_only_what_is_exempt_is_marked_as_a_service(url, scheduler, labels, is_exempt) -> None:
    one = pod("web", labels=labels, **owned_by("apps/v1", "StatefulSet"))
    one["spec"]["schedulerName"] = scheduler

    assert [job["service"] for job in jobs_among(url, one)] == [is_exempt]


def test_a_users_text_stays_text(url) -> None:
    table, jobs, sums = (
        idle(url, "-o", *words).out for words in (["table"], ["csv"], ["csv", "--by", "queue", "--min-idle", "5h"])
    )

    assert "\x1b" not in table + jobs + sums
    assert [row["queue"][:4] for row in csv.DictReader(sums.splitlines())] == ["", "'=cm"]
    assert [row["queue"][:4] for row in csv.DictReader(jobs.splitlines()) if row["name"] == "formula"] == ["'=cm"]


def test_a_spell_beyond_the_look_back_is_marked(url) -> None:
    lines = [one.split() for one in idle(url, "--look-back", "4h", "-o", "table").out.splitlines()]

    assert ["team", "pod/honored", "-", "1", ">4.0h", "4.0"] in lines
    assert ["team", "pod/notebook", "research", "2", "3.0h", "5.9"] in lines


def test_the_query_can_be_replaced_and_a_wrong_one_is_named(url, monkeypatch) -> None:
    monkeypatch.setenv("DRA_PROMETHEUS_QUERY", f'max_over_time({UTIL}{{exported_pod="gap"}}[$window])')
    own, wrong = idle(url), idle(url, "--query", "max(")

    assert [one["name"] for one in json.loads(own.out)["jobs"]] == ["gap"]
    assert (wrong.code, wrong.out, "HTTP 400" in wrong.err, "parse error" in wrong.err) == (2, "", True, True)


def test_nothing_of_the_cluster_or_of_the_filters_enters_a_query() -> None:
    with answering(Canned()) as (url, requests):
        ended = idle(url, "-n", "team")

    assert ended.code == 2
    assert [[word in unquote_plus(one.path) for word in ("team", "notebook")] for one in requests] == [[False, False]]


def test_no_series_at_all_is_an_error_that_names_what_was_sought(url) -> None:
    def asked(*pods, now=NOW + HOUR, words=()):
        return dra("idle", "--prometheus", url, "--now", time_of(now), "-f", "-", *words, text=as_list(pods))

    late, unlabelled = asked(pod("busy")), asked(pod("busy"), now=NOW, words=("--query", "vector(0)"))

    assert (late.code, late.out, unlabelled.code) == (2, "", 2)
    assert [name for name in (UTIL, RATIOS[UTIL], ENGINE, RATIOS[ENGINE]) if name not in late.err] == []
    assert "for the query that was given with the label UUID" in unlabelled.err
    assert asked(pod("no-gpu", 0), gpu_pod("new", NOW + HOUR - 60)).code == 0


def test_older_history_that_fails_is_named_after_what_is_known() -> None:
    values = [[at, "0"] for at in range(NOW - 900, NOW + 1, 60)]
    result = [{"metric": {"UUID": "GPU-1", "namespace": "team", "pod": "gap"}, "values": values}]
    newest = Canned(json.dumps({"status": "success", "data": {"result": result}}).encode())
    with answering(lambda path: newest if f"end={NOW}" in path else Canned(b"", 503)) as (url, _):
        ended = idle(url, "--min-idle", "10m")

    assert [(one["name"], one["mayBeLonger"]) for one in json.loads(ended.out)["jobs"]] == [("gap", True)]
    assert (ended.code, "older history is missing" in ended.err) == (2, True)


@pytest.mark.parametrize("words", [("--header", "s3cret"), ("--prometheus", "me:s3cret@host"), ("--prometheus", "")])
def test_a_wrong_flag_is_refused_without_being_quoted(url, words) -> None:
    ended = idle(url, *words)

    assert (ended.code, f"{words[0]}: expected" in ended.err, "s3cret" in ended.err) == (2, True, False)


@pytest.fixture
def plain_cluster(tmp_path, monkeypatch):
    """A cluster without any CRD."""
    custom = {one.plural: 404 for one in REGISTRY if "." in one.group and not one.group.endswith(".k8s.io")}
    with HttpFront([one for one in OBJECTS if one["kind"] != "PodGroup"], custom) as front:
        monkeypatch.setenv("KUBECONFIG", str(front.kubeconfig(tmp_path)))
        yield front


def test_it_only_reads_and_needs_no_crd(url, plain_cluster) -> None:
    ended = dra("idle", "--prometheus", url, "--now", time_of(NOW), "--min-idle", "2h30m")

    assert (ended.code, ended.err) == (0, "")
    assert {"notebook", "dra"} <= {one["name"] for one in json.loads(ended.out)["jobs"]}
    assert {method for method, _ in plain_cluster.asked} == {"GET"}


def test_a_pod_whose_claim_may_not_be_read_is_not_idle(url, plain_cluster) -> None:
    plain_cluster.refusals["resourceclaims"] = 403

    report = json.loads(dra("idle", "--prometheus", url, "--now", time_of(NOW)).out)

    assert "share-a" in {one["pod"] for one in report["withoutData"]} - {one["name"] for one in report["jobs"]}


def test_doctor_names_the_gpus_without_data_and_those_that_may_hide_short_use(url, plain_cluster, monkeypatch) -> None:
    monkeypatch.setattr(time, "time", lambda: NOW)

    every = json.loads(dra("doctor", "--pre", "--prometheus", url).out)
    found, sampled = (one for one in every if one["check"] == "gpu-use")

    assert (sampled["status"], sampled["details"]) == ("note", ["team/blip (GPU-blip)", "team/old-card (GPU-old-card)"])
    assert found["status"] == "warning"
    assert found["details"] == [f"team/{name} ({gpus})" for name, (gpus,) in WITHOUT_DATA.items()]


async def test_doctor_asks_the_schedulers_prometheus_without_the_users_headers(monkeypatch) -> None:
    monkeypatch.setenv("DRA_PROMETHEUS_HEADERS", "X-Own: 1")
    cluster = ExaminedCluster(SimpleNamespace(objects=lambda _: ()))

    async def check(**settings):
        return await check_gpu_use(
            None, cluster, Installation(deployments=(), local=Settings(**settings), is_expected=True)
        )

    with answering(Canned(b"", 401)) as (url, requests):
        (found,) = await check(prometheus_url=url)

    assert (found.status, "--prometheus" in found.remedy, requests[0].headers["X-Own"]) == ("unknown", True, None)
    assert await check() == []


def examined(*objects):
    values = [read(one) for one in objects]
    return ExaminedCluster(SimpleNamespace(objects=lambda kind: [one for one in values if type(one) is kind]))


QUEUE = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "lab"}}
LIMITED = QUEUE | {"spec": {"maxIdleTime": "2h"}}


@pytest.mark.parametrize(
    ("queue", "is_installed", "reason", "found"),
    [
        (QUEUE, True, "", []),
        (LIMITED, True, "", [("warning", "has no Prometheus")]),
        (LIMITED, False, "", [("unknown", "Prometheus is not known")]),
        (LIMITED, False, "NoUse", []),
        (LIMITED, False, "NoReading", [("warning", "cannot measure whether 1 pod is idle: team/p (why)")]),
    ],
)
async def test_doctor_says_when_the_scheduler_cannot_measure_idleness(queue, is_installed, reason, found) -> None:
    one, status = pod("p"), "True" if reason == "NoUse" else "Unknown"
    one["status"]["conditions"] = [{"type": GPU_IDLE, "status": status, "message": "why"}] * bool(reason)
    deployment = OperatorDeployment(namespace="", name="", account="", image="", wanted=1, ready=1, settings=Settings())
    installation = Installation(deployments=(deployment,) * is_installed, local=Settings(), is_expected=True)

    said = await check_gpu_use(None, examined(queue, one), installation)

    assert [(one.status, words) for one, (_, words) in zip(said, found, strict=True) if words in one.message] == found


async def test_cards_that_may_hide_short_use_are_a_warning_where_idle_jobs_are_evicted(url, monkeypatch) -> None:
    monkeypatch.setattr(time, "time", lambda: NOW)
    installation = Installation(deployments=(), local=Settings(), is_expected=True)

    said = await check_gpu_use(PrometheusServer(url=url), examined(LIMITED, pod("old-card"), pod("busy")), installation)

    assert [(one.status, one.details) for one in said] == [("ok", ()), ("warning", ("team/old-card (GPU-old-card)",))]
