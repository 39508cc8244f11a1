"""The first lines of `dra explain`."""

import json
from copy import deepcopy
from random import Random

import pytest

from dra_cases.command import as_list, dra
from dra_cases.stuck_jobs import FLAWS, MINIMUM, NOW, QUEUE, RESOURCE, manifest, queue, sound_job
from dra_cases.web_sites import site_of_files
from dra_cli.manifests.load import SERVER_VERSION
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_reports.explain.explain_pod import explain_briefly
from dra_reports.explain.shared_cache import explain_cache
from dra_reports.explain.summary.by_trials import NOT_ALL_TRIED
from dra_reports.explain.summary.of_snapshot import summary_in
from dra_reports.listings.running_machines import attribute_text
from dra_scheduling.model.slices import DeviceAttribute
from dra_scheduling.wire import read_as

SHARD = "kai.scheduler/node-pool"
POLICY = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}


def gang(*flaws, pods=2, gpus=4):
    world = sound_job(4, pods, gpus, is_gang=True)
    world.job["spec"]["podFailurePolicy"] = POLICY
    for name in flaws:
        FLAWS[name](world, Random(1))
    return world


def busy_gang():
    """Each node has a pod, and those of the second rack take least."""
    world = gang()
    world.notes.update({"kai.scheduler/topology": "t", "kai.scheduler/topology-required-placement": "rack"})
    for node, taken in {"n0": 4, "n1": 1, "n2": 1, "n3": 2}.items():
        world.run(node, range(taken))
    return world


def said(world, *words, output="table"):
    out = dra(
        *(words or ("explain", "job", "job")), "-f", "-", "-o", output, "--now", NOW, text=as_list(world.objects)
    ).out
    return [" ".join(line.split()) for line in out.splitlines()]


def test_a_gang_gets_its_cause_its_nearest_rack_and_advice_for_all_its_pods():
    title, why, start, *advice = said(busy_gang())

    assert title == "Job default/job: 2 of 2 pods pending"
    assert why == (
        "Why: each pod needs 4 devices of class gpu.nvidia.com on one node; at most 3 are free. "
        "All must be in one rack, and the best candidate is r1"
    )
    assert start.startswith("Start: ")
    # With 3 devices one pod would fit, and in no rack both.
    assert advice == [
        "Would help: wait for the end of Pod on-n2-0, Pod on-n3-0, which makes room in rack r1",
        "Or: ask for 2 instead of 4 devices in ResourceClaimTemplate gpus",
        "Note: to change ResourceClaimTemplate gpus, recreate it and then Job job",
    ]


def test_pods_with_claims_from_a_replaced_template_are_to_be_recreated():
    advice = "recreate Job job or its pods: their claims are from an earlier ResourceClaimTemplate gpus"

    assert said(gang("old claims"))[3:] == [f"Would help: {advice}"]
    assert said(gang("old claims", "affinity"))[3:] == [f"First step: {advice}"]


def test_a_missing_template_is_to_be_created():
    world = gang()
    world.spec["resourceClaims"][0]["resourceClaimTemplateName"] = "nope"

    assert said(world)[1:] == [
        "Why: ResourceClaimTemplate nope does not exist",
        "Start: not before that is changed",
        "First step: create it in namespace default",
    ]


@pytest.mark.parametrize(
    ("flaws", "start"),
    [
        (["rack"], "not on the nodes as they are"),
        (["rack", "busy"], "not on the nodes as they are"),
        (["limit"], "not before that is changed"),
        (["busy"], "unknown; position 1"),
        (["reserved"], "position 2"),
    ],
)
def test_the_start_says_whether_waiting_can_help(flaws, start):
    assert start in said(gang(*flaws))[2]


def test_waiting_does_not_help_a_job_whose_class_is_missing():
    world = gang()
    world.request["deviceClassName"] = "nope"

    assert said(world)[2] == "Start: not before that is changed"


def test_the_nearest_node_is_one_that_the_pod_wants():
    world = gang(pods=1)
    world.spec["nodeSelector"] = {"kubernetes.io/hostname": "n2"}
    world.nodes[2]["spec"]["taints"] = [{"key": "team", "effect": "NoSchedule"}]

    _, why, *rest = said(world, output="wide")

    assert why.endswith(". The nearest node is n2")
    assert "taint" in why
    assert "Note: to change its pods, recreate Job job" in rest
    assert json.loads("".join(said(world, output="json")))["nearestMiss"]["node"] == "n2"


def test_a_wanted_node_without_devices_does_not_speak_for_all_nodes():
    world = gang(pods=1)
    world.spec["nodeSelector"] = {"kubernetes.io/hostname": "n2"}
    del world.slices[2]

    assert said(world)[1].endswith("; no node that it selects has such a device")


def test_a_misspelt_queue_gets_the_near_name_first():
    _, why, _, first, second, _ = said(gang("typo"))

    assert why == "Why: queue taem does not exist, but team does"
    assert (first, second) == ("Would help: name the queue team instead of taem", "Or: create Queue taem")


def test_a_job_behind_a_reservation_is_told_to_declare_a_run_time_unless_it_has_one():
    world = gang("reserved")
    assert [line for line in said(world) if "by 2026-01-01T02:05:00Z, declare its run time (now at most 60m)" in line]

    world.notes["dra-scheduler.dev/expected-run-time"] = "3h"

    assert not [line for line in said(world) if "declare" in line]


def test_the_tables_name_no_derived_group_and_have_no_empty_column():
    world = busy_gang()
    lines = said(world, "explain", "pod", "job-0", output="wide")

    assert lines[0] == "Pod default/job-0: pending, in Job default/job"
    assert "NODES CLAIM REQUEST CLASS WANTED REACHABLE MATCH CLASS FREE MISSING EXCLUDED" in lines
    assert not [line for line in lines if "pg-job" in line or line.startswith("REQUIRED")]
    assert said(world, "gangs")[1].startswith("Job default/job team 2 0 2 ")


def test_the_tables_have_a_verdict_for_each_rack_where_one_pod_fits():
    assert len([line for line in said(gang("rack"), output="wide") if line.startswith(("r0 ", "r1 "))]) == 2


def test_a_change_whose_room_another_job_may_take_is_a_first_step():
    world = sound_job(1, 1, 4, is_gang=False)
    world.nodes[0]["spec"]["unschedulable"] = True
    rival = deepcopy(world.job)
    rival["metadata"] |= {"name": "rival", "labels": {QUEUE: "other"}}
    world.others, world.queues["other"] = [rival], queue("other")

    assert said(world)[3:] == [
        "First step: uncordon node n0; then there is room, but other waiting jobs may come first"
    ]
    world.nodes[0]["spec"]["unschedulable"] = False
    world.run("n0", range(4))
    assert said(world)[3].startswith("First step: wait for running jobs to end; then there is room, but other")


def test_a_gang_without_enough_pods_and_without_a_node_is_told_both():
    world = gang()
    world.notes[MINIMUM] = "3"
    for node in world.nodes:
        node["spec"]["taints"] = [{"key": "maintenance", "effect": "NoSchedule"}]

    _, why, _, step = said(world)

    assert "waits for pods: it needs 3" in why
    assert "maintenance" in why.partition(". Besides, ")[2]
    assert step == f"First step: lower {MINIMUM} to 2, or raise the Job's parallelism"


def with_models(*models):
    """Return a gang that asks for a V100, where the first devices are of these models and the others are H100."""
    world = gang("selector")
    for device, model in zip((one for each in world.slices for one in each["spec"]["devices"]), models, strict=False):
        device["attributes"] = {"gpu.nvidia.com/productName": {"string": model}}
    return world


def test_a_model_that_no_device_has_gets_those_of_its_class_the_most_common_first():
    world = with_models("A100", "T4", "T4", "NIC")
    not_nic = 'device.attributes["gpu.nvidia.com"].productName != "NIC"'
    world.device_class["spec"]["selectors"] = [{"cel": {"expression": not_nic}}]

    assert said(world)[1] == (
        "Why: each pod needs 4 V100; no node has such a device. "
        "Devices of class gpu.nvidia.com have productName 'H100', 'T4', 'A100'"
    )


def test_the_list_of_models_is_short_and_has_no_control_characters():
    why = said(with_models("\x1b[2J\n[b]", *"abcdefghij"))[1]

    assert why.endswith(r"productName 'H100', '\x1b[2J\n[b]', 'a', 'b', 'c', 'd', 'e', 'f' and 4 more")


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"bool": False}, "false"),
        ({"version": "1.2.3"}, "semver('1.2.3')"),
        ({"versions": ["1.2.3"]}, "[semver('1.2.3')]"),
        ({"strings": ["a"]}, "['a']"),
        ({"bools": [True, False]}, "[true, false]"),
    ],
)
def test_values_are_spelt_as_in_a_selector(value, text):
    assert attribute_text(read_as(DeviceAttribute, value)) == text


def test_numbers_and_capacities_are_listed_by_their_size():
    world = gang()
    for number, device in enumerate(one for each in world.slices for one in each["spec"]["devices"]):
        device["attributes"] = {"gpu.nvidia.com/cores": {"int": (16, 8)[number % 2]}}
        device["capacity"] = {"gpu.nvidia.com/memory": {"value": ("24Gi", "8Gi")[number % 2]}}
    cores, memory = 'device.attributes["gpu.nvidia.com"].cores', 'device.capacity["gpu.nvidia.com"].memory'
    world.request["selectors"] = [{"cel": {"expression": f'{cores} > 99 || {memory} == quantity("99Gi")'}}]

    assert said(world)[1].endswith("have cores 8, 16; memory quantity('8Gi'), quantity('24Gi')")


def test_no_values_are_listed_for_a_selector_that_some_device_meets():
    world = with_models("V100")
    assert "Devices of" not in said(world)[1]

    numa = {"cel": {"expression": 'has(device.attributes["gpu.nvidia.com"].numa)'}}
    world.request["selectors"] = [numa, *world.request["selectors"]]
    assert "no node has such a device" in said(world)[1]
    assert "Devices of" not in said(world)[1]


def test_the_lasting_reason_comes_before_the_queues_limit_and_no_half_remedy_is_given():
    _, why, start, step, advice = said(gang("limit", "selector"))

    assert why.startswith(
        "Why: each pod needs 4 V100; no node has such a device. Besides, it needs 8 gpu, but queue team "
    )
    assert start == "Start: not on the nodes as they are"
    assert step == "First step: ask for a device that the cluster has"
    assert advice == "Would help: no single change that was tried lets it start"


@pytest.mark.parametrize(
    ("flaw", "remedy"),
    [
        ("extended resource", "extendedResourceName: nvidia.com/gpu on DeviceClass gpu.nvidia.com"),
        ("no queue", "create"),
    ],
)
def test_a_common_mistake_has_its_remedy_which_is_only_a_first_step_if_more_is_wrong(flaw, remedy):
    alone, with_more = said(gang(flaw))[3], said(gang(flaw, "affinity"))[3]

    assert (alone.split(":")[0], with_more.split(":")[0]) == ("Would help", "First step")
    assert remedy in alone
    assert remedy in with_more


@pytest.mark.parametrize(
    ("key", "is_advised"),
    [
        ("example.com/own", True),
        ("dra-scheduler.dev/drivers-not-ready", False),
        ("node.cloudprovider.kubernetes.io/uninitialized", False),
        ("ToBeDeletedByClusterAutoscaler", False),
        ("node-role.kubernetes.io/control-plane", False),
    ],
)
def test_nobody_is_advised_to_tolerate_a_node_that_starts_goes_or_runs_the_cluster(key, is_advised):
    world = gang()
    for node in world.nodes:
        node.setdefault("spec", {})["taints"] = [{"key": key, "effect": "NoSchedule"}]

    assert (f"Would help: let its pods tolerate the taint {key}" in said(world)) == is_advised


def test_nobody_is_advised_to_remove_a_gate_of_kueue():
    world = gang(pods=1)
    world.spec["schedulingGates"] = [{"name": "kueue.x-k8s.io/admission"}]

    assert not [line for line in said(world) if "remove the scheduling gate" in line]


def test_no_victims_are_searched_for_a_job_without_a_queue():
    world = gang("no queue", "busy", pods=1)

    found = json.loads("".join(said(world, output="json")))

    assert "queue nowhere" in found["wait"]["cause"]
    assert found["job"]["preemption"] == ""


def test_a_queue_of_another_shard_names_the_label_for_the_job():
    world = gang()
    for one in (world.queues["team"], *world.nodes[:2]):
        one["metadata"].setdefault("labels", {})[SHARD] = "east"

    assert f"First step: label Job job {SHARD}=east" in said(world)[:5]


def test_a_gang_job_that_counts_evictions_as_failures_is_warned():
    world = gang()
    assert not [line for line in said(world) if line.startswith("Warning")]

    del world.job["spec"]["podFailurePolicy"]
    # Admission gives no policy to a Job that accepts no retry.
    world.job["spec"]["backoffLimit"] = 0

    assert "podFailurePolicy" in said(world)[-1]


def test_trials_end_with_their_effort_and_leave_the_cluster_as_it_was(tmp_path):
    (path := tmp_path / "cluster.json").write_text(as_list(gang("cordon", "limit", "selector").objects))
    snapshot = site_of_files("-f", path).snapshot
    cluster = snapshot.cluster
    found = explain_briefly(explain_cache(snapshot), cluster.pending()[0], snapshot.now, None)

    def state():
        nodes = [one.node for one in cluster.nodes.values()]
        return cluster.pending(), nodes, list(cluster.claims.values()), list(cluster.jobs), dict(cluster.queues.objects)

    before = state()

    assert summary_in(snapshot, found, effort=5).no_remedy == NOT_ALL_TRIED
    assert summary_in(snapshot, found).no_remedy != NOT_ALL_TRIED
    assert state() == before


def test_a_shard_has_only_the_devices_of_its_nodes():
    world = gang()
    world.nodes[0]["metadata"]["labels"][SHARD] = "east"
    text = as_list(world.objects)

    listed = json.loads(dra("devices", "--shard", "east", "-f", "-", text=text).out)
    dump = dra("dump", "--shard", "east", "-f", "-", text=text).out

    assert [one["node"] for one in listed] == ["n0"] * 4
    assert "1 node, 0 of 4 devices" in dra("simulate", "-", "-o", "table", text=dump).out


def test_a_moved_gang_without_pods_says_where_it_goes():
    world = gang()
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "spec": {"minMember": 2, "queue": "team"}}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "big", "uid": "u"}
    hold = {"kind": "move", "id": "p", "node": "n1", "beneficiary": ["default", "pg-big-u", "PodGroup"]}
    holds = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "HoldSet", "spec": {"holds": [hold]}}
    world.others = [
        group | {"metadata": {"name": "pg-big-u", "ownerReferences": [owner]}},
        holds | {"metadata": {"name": "n1"}},
    ]

    assert "Job default/big moving to n1; waits for its Job to create the pods" in said(world, "gangs")


def test_a_mistake_for_which_every_node_refuses_the_pod_is_said_once():
    world = gang()
    name = f"deviceclass.resource.kubernetes.io/{world.request['deviceClassName']}"
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "resources": {"limits": {name: 33}}}]}
    metadata = {"name": "p", "namespace": "default", "labels": {QUEUE: "team"}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}

    out = dra("explain", "pod", "p", "-f", "-", "-o", "table", text=as_list([*world.objects, pod])).out

    assert out.splitlines()[1].count("too many devices for one ResourceClaim") == 1


def urgent_gang():
    world = gang()
    for node in world.nodes:
        world.run(node["metadata"]["name"], range(4))
    world.queues["team"] = queue("team", quota=4)
    world.others.append(manifest("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=1000))
    world.spec["priorityClassName"] = "urgent"
    return world


def test_an_urgent_gang_above_its_quota_is_told_so_in_a_full_cluster():
    raised, labelled = urgent_gang(), urgent_gang()
    raised.queues["team"] = queue("team", quota=8)
    labelled.job["metadata"]["labels"]["kai.scheduler/preemptibility"] = "preemptible"

    _, why, _, first, second = said(urgent_gang())

    assert "it needs 8 gpu, but queue team has a quota of 4, and a job of priority 100 or more cannot borrow" in why
    assert first.startswith("Would help: raise spec.resources.gpu.quota of Queue team to 8")
    assert second.startswith("Or: label Job job with kai.scheduler/preemptibility=preemptible")
    assert all(said(one)[2].startswith("Start: after the eviction of") for one in (raised, labelled))


def test_the_pods_of_an_urgent_gang_name_the_quota_in_a_full_cluster():
    out = dra("simulate", "-", "--evict", text=as_list(urgent_gang().objects)).out

    assert "queue team would exceed its gpu quota for non-preemptible pods: 8 > 4" in out


def test_without_victims_a_higher_quota_is_only_the_first_step():
    lines = said(urgent_gang(), "explain", "job", "job", "--eviction", "off")

    assert lines[3:] == ["First step: raise spec.resources.gpu.quota of Queue team to 8"]


def test_a_mistyped_node_label_gets_the_values_that_exist():
    world = gang()
    world.spec["nodeSelector"] = {"rack": "R1"}

    _, why, _, advice, _ = said(world)

    assert why.endswith("Nodes have rack r0, r1")
    assert advice == "Would help: select rack=r1 instead of R1 in its nodeSelector"


def test_a_queue_in_an_annotation_is_to_become_a_label():
    world = gang()
    world.notes[QUEUE] = world.job["metadata"]["labels"].pop(QUEUE)
    assert any(f"annotation {QUEUE} of Job job is ignored" in line for line in said(world))

    _, why, _, advice = said(world, "explain", "job", "job", "--quota-remainder=false")

    assert why.endswith(f"The annotation {QUEUE} of Job job is ignored")
    assert advice == f"First step: set the label {QUEUE}=team instead"


@pytest.mark.parametrize("words", [("simulate",), ("explain", "job", "job")])
@pytest.mark.parametrize(("version", "is_named"), [("1.34", True), ("1.36", False)])
def test_on_an_old_server_the_gate_for_extended_resources_is_named(words, version, is_named):
    metadata = {"annotations": {SERVER_VERSION: version}}
    dump = {"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": gang("extended resource").objects}

    out = dra(*words, "-f", "-", "-o", "table", text=json.dumps(dump)).out

    assert "set spec.extendedResourceName" in out
    assert ("feature gate DRAExtendedResource" in out) == is_named


def test_a_node_without_gpus_comes_after_the_shortage_in_the_message_of_a_pod():
    world = gang("extended resource", pods=1)
    world.nodes[0]["status"] = {"allocatable": {"cpu": "16", RESOURCE: "4"}}
    busy = manifest("v1", "Pod", "busy", spec=world.spec | {"nodeName": "n0"})

    out = dra("simulate", "-", "-o", "table", text=as_list([*world.nodes, busy, world.job])).out

    assert f"fit: on 1: Insufficient {RESOURCE}, needs 4 (0 free at most); on 3: the node has no {RESOURCE};" in out


def test_a_job_with_an_expected_start_is_advised_to_wait():
    out = dra("explain", "job", "language/llm-long-context", "-f", str(WEB_VIEW_EXAMPLE), "-o", "table").out

    assert "Would help: wait: it is expected to start without any change To start sooner: ask" in " ".join(out.split())
