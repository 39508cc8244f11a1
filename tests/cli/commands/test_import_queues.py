"""`dra import queues` on files."""

import json

import pytest
import yaml

from dra_builders import manifests
from dra_builders.foreign_jobs import VOLCANO_API, kueue_queue
from dra_cases.command import as_list, dra, findings
from dra_cases.published import settings_record
from dra_cases.replays import team

GPU = "nvidia.com/gpu"


def groups(**flavors):
    listed = [{"name": name, "resources": [{"name": GPU, **terms}]} for name, terms in flavors.items()]
    return [{"flavors": listed}]


def volcano(name, **spec):
    return {"apiVersion": VOLCANO_API, "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def imported(*objects, flags=()):
    return dra("import", "queues", "-f", "-", *flags, text=as_list(objects))


def gpu_terms(ended):
    specs = {one["metadata"]["name"]: one["spec"] for one in yaml.safe_load_all(ended.out)}
    return {name: (one.get("parentQueue"), *one["resources"]["gpu"].values()) for name, one in specs.items()}


KUEUE = (
    kueue_queue("Cohort", "lab", parentName="all", resourceGroups=groups(a100={"nominalQuota": 1})),
    kueue_queue(
        "ClusterQueue",
        "speech",
        cohortName="lab",
        resourceGroups=groups(a100={"nominalQuota": 2, "borrowingLimit": 1, "lendingLimit": 1}),
        queueingStrategy="StrictFIFO",
    ),
    kueue_queue(
        "ClusterQueue",
        "lab",
        cohortName="all",
        resourceGroups=groups(a100={"nominalQuota": 1}, h100={"nominalQuota": 3}),
        fairSharing={"weight": "500m"},
    ),
    kueue_queue("ClusterQueue", "alone", resourceGroups=groups(a100={"nominalQuota": 2})),
    kueue_queue("ClusterQueue", "no-gpus"),
    kueue_queue("ResourceFlavor", "a100", nodeLabels={"model": "a100"}),
)


def test_cohorts_become_parents_that_hold_the_quotas_below_them():
    ended = imported(*KUEUE)

    assert gpu_terms(ended) == {
        "all": (None, 7, 7, 1),
        "lab": ("all", 4, -1, 0.5),
        "lab-cohort": ("all", 3, -1, 1),
        "speech": ("lab-cohort", 2, 3, 1),
        "alone": (None, 2, 2, 1),
        "no-gpus": (None, 0, 0, 1),
        "default-queue": (None, 0, -1, 1),
    }
    assert findings(ended.out) == []
    for loss in (
        "speech: lendingLimit",
        "speech: StrictFIFO",
        "of h100 become one",
        "ResourceFlavor a100",
        "Cohort lab",
    ):
        assert loss in ended.err


def test_volcanos_queues_keep_their_tree_and_units():
    ended = imported(
        volcano("root"),
        volcano("lab", parent="root", capability={GPU: 8}),
        volcano("speech", parent="lab", weight=3, deserved={GPU: 2, "cpu": "4", "memory": "1G"}, reclaimable=False),
        volcano("vision", parent="lab", guarantee={"resource": {GPU: 1}}, capability={GPU: 4}),
    )

    terms = gpu_terms(ended)
    assert [terms[name] for name in ("lab", "speech", "vision")] == [
        (None, 3, 8, 1),
        ("lab", 2, -1, 3),
        ("lab", 1, 4, 1),
    ]
    assert "cpu: {quota: 4000," in ended.out
    assert "memory: {quota: 1000," in ended.out
    assert "speech: reclaimable" in ended.err
    assert "vision: guarantee" in ended.err
    assert findings(ended.out) == []


def test_stopped_queues_stay_paused_and_admission_fair_sharing_goes_by_namespace():
    ended = imported(
        kueue_queue("ClusterQueue", "a", stopPolicy="HoldAndDrain"),
        kueue_queue("ClusterQueue", "b", admissionScope={"admissionMode": "UsageBasedAdmissionFairSharing"}),
        kueue_queue("ClusterQueue", "c", stopPolicy="None", admissionScope={"admissionMode": "NoAdmissionFairSharing"}),
        volcano("d") | {"status": {"state": "Closed"}},
    )

    specs = [one["spec"] for one in yaml.safe_load_all(ended.out)][:4]
    assert [one.get("stopPolicy") for one in specs] == ["HoldAndDrain", None, None, "Hold"]
    assert [one.get("fairSharing") for one in specs] == [None, {"by": "Namespace"}, None, None]


def test_volcanos_device_classes_are_read_and_the_advised_flags_add_up():
    others = volcano("b", deserved={"deviceclass/x.example.com": 1, "example.com/y": 2})
    ended = imported(volcano("a", deserved={"deviceclass/gpu.nvidia.com": 4}), others)
    advised = [word for line in ended.err.splitlines() for word in line.partition(", pass ")[2].split()]

    assert (gpu_terms(ended)["a"][1], gpu_terms(imported(others, flags=advised))["b"][1]) == (4, 3)


def test_a_quota_under_another_name_is_a_loss_until_it_is_named():
    flavors = [{"name": "any", "resources": [{"name": "example.com/h100", "nominalQuota": 2}]}]
    queue = kueue_queue("ClusterQueue", "team", resourceGroups=[{"flavors": flavors}])

    assert "pass --gpu example.com/h100" in imported(queue).err
    assert gpu_terms(imported(queue))["team"] == (None, 0, -1, 1)
    assert gpu_terms(imported(queue, flags=("--gpu", "example.com/h100")))["team"] == (None, 2, 2, 1)


@pytest.mark.parametrize(
    ("name", "entry", "is_named"),
    [
        ("example.com/npu", "example.com/npu", True),
        ("deviceclass/npu.example.com", "npu.example.com", True),
        ("google.com/tpu", "google.com/tpu", False),
        ("nvidia.com/gpu", "nvidia.com/gpu", False),
    ],
)
def test_a_quota_that_the_scheduler_would_not_count_by_default_names_its_setting(name, entry, is_named):
    flavors = [{"name": "any", "resources": [{"name": name, "nominalQuota": 2}]}]
    queue = kueue_queue("ClusterQueue", "team", resourceGroups=[{"flavors": flavors}])

    assert (f"DRA_GPU lists {entry}" in imported(queue, flags=("--gpu", entry)).err) == is_named


@pytest.mark.parametrize(("name", "is_named"), [("google.com/tpu", False), ("nvidia.com/gpu", True)])
def test_an_import_knows_what_the_scheduler_counts(name, is_named):
    flavors = [{"name": "any", "resources": [{"name": name, "nominalQuota": 2}]}]
    queue = kueue_queue("ClusterQueue", "team", resourceGroups=[{"flavors": flavors}])

    ended = imported(queue, settings_record(DRA_GPU="google.com/tpu"))

    assert gpu_terms(ended)["team"] == (None, 2, 2, 1)
    assert ("DRA_GPU lists" in ended.err) == is_named


def test_an_existing_default_queue_is_not_printed_and_another_clash_is_named():
    ended = imported(volcano("speech"), volcano("vision"), team("default-queue", 2), team("vision", 1))

    assert list(gpu_terms(ended)) == ["speech", "vision"]
    assert "differs: Queue vision: a Queue of that name exists" in ended.err


def test_a_preemptible_job_of_a_high_priority_borrows_in_a_replay(tmp_path):
    (tmp_path / "jobs.csv").write_text(
        "submit_s,duration_s,gpus,queue,priority,preemptibility\n0,60,3,speech,1000,preemptible\n0,60,3,speech,1000,\n"
    )
    cluster = json.dumps(manifests.node("n1", labels={"model": "a100"}, resources={GPU: "8"}))

    ended = dra("simulate", "-", "--jobs", str(tmp_path / "jobs.csv"), text=f"{imported(*KUEUE).out}---\n{cluster}")

    assert [one["end"] for one in json.loads(ended.out)["runs"][0]["jobs"]] == [60, None]


@pytest.mark.parametrize(
    ("objects", "said"),
    [
        ([manifests.node("n1")], "expected ClusterQueues of Kueue or Queues of Volcano"),
        ([kueue_queue("Cohort", "a", parentName="b"), kueue_queue("Cohort", "b", parentName="a")], "without a cycle"),
        ([volcano("a", deserved={GPU: "many"})], "Queue a: $.spec.deserved"),
        ([volcano("a", weight=-2)], "Queue a: as a Queue"),
        ([volcano("a"), kueue_queue("ClusterQueue", "a")], "Kueue and Volcano both have it"),
    ],
)
def test_unusable_queues_are_refused_and_nothing_is_printed(objects, said):
    ended = imported(*objects)

    assert (ended.code, ended.out) == (2, "")
    assert said in ended.err


MIG = "nvidia.com/mig-1g.10gb"


def of_kueue(name, resource, quota, **terms):
    flavors = [{"name": "any", "resources": [{"name": resource, "nominalQuota": quota, **terms}]}]
    return kueue_queue("ClusterQueue", name, cohortName="all", resourceGroups=[{"flavors": flavors}])


def kinds_of(ended, queue):
    (spec,) = (one["spec"] for one in yaml.safe_load_all(ended.out) if one["metadata"]["name"] == queue)
    return {one["name"]: (one["quota"], one["limit"]) for one in spec.get("deviceResources", ())}


@pytest.mark.parametrize(
    ("queues", "kinds"),
    [
        ([of_kueue("students", MIG, 14)], {GPU: (0, 0), MIG: (14, -1)}),
        ([of_kueue("students", MIG, 7, borrowingLimit=1), of_kueue("b", MIG, 7)], {GPU: (0, 0), MIG: (7, 8)}),
        ([of_kueue("students", "amd.com/gpu", 2), of_kueue("b", GPU, 7)], {GPU: (0, 0), "amd.com/gpu": (2, -1)}),
        ([of_kueue("students", GPU, 2), of_kueue("b", GPU, 7)], {}),
        ([volcano("students", deserved={MIG: 7}, capability={MIG: 14})], {GPU: (0, -1), MIG: (7, 14)}),
        (
            [volcano("students"), volcano("b", parent="students", deserved={"deviceclass/mig.nvidia.com": 7})],
            {"gpu.nvidia.com": (0, -1), "mig.nvidia.com": (7, -1)},
        ),
    ],
)
def test_each_kind_of_gpus_keeps_its_own_quota_and_limit(queues, kinds):
    ended = imported(*queues)

    assert kinds_of(ended, "students") == kinds
    assert ("a partition counts 1" in ended.err) == bool(kinds)


@pytest.mark.parametrize(
    "queue", [of_kueue("students", MIG, 14), volcano("students", deserved={MIG: 14})], ids=["kueue", "volcano"]
)
def test_a_quota_of_partitions_becomes_one_of_their_cards(queue):
    assert gpu_terms(imported(queue))["students"][1] == 2


@pytest.mark.parametrize(
    "queues",
    [
        [of_kueue("students", MIG, 14), of_kueue("research", GPU, 8)],
        [volcano("students", deserved={MIG: 14}), volcano("research", deserved={GPU: 8})],
    ],
    ids=["kueue", "volcano"],
)
def test_a_quota_of_partitions_keeps_no_whole_card_from_its_owner(tmp_path, queues):
    def pod(name, **spec):
        value = manifests.pod(name, containers=[manifests.container("main", limits={GPU: 8})], **spec)
        return value | {"metadata": {"name": name, "labels": {"kai.scheduler/queue": name}}}

    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}}
    node["status"] = {"allocatable": {"cpu": "8", "pods": "9", GPU: "8", MIG: "14"}}
    (file := tmp_path / "queues.yaml").write_text(imported(*queues).out)
    pods = [
        pod("students", nodeName="n", schedulerName="dra-scheduler"),
        pod("research", schedulerName="dra-scheduler"),
    ]

    ended = dra("simulate", str(file), "-", "--for", "45m", "-o", "table", text=as_list([node, *pods]))

    assert ["default/students", "n", "Reclaim"] in [line.split()[:3] for line in ended.out.splitlines()]
