"""A waiting pod's condition names the true cause first, and a start where the scheduler has committed to one."""

from copy import deepcopy
from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.timed_worlds import maintenance
from dra_builders.values import node
from dra_builders.worlds import made
from dra_cases.call_counts import calls_to
from dra_cases.command import dra
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.stuck_jobs import CLASS, FLAWS, MINIMUM, NOW, RUN_TIME, manifest, sound_job
from dra_cases.told_waits import in_a_file, says, told_in, wait_of
from dra_cases.victim_worlds import VictimWorld
from dra_cases.web_sites import site_of_files
from dra_operating.planning import World
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_operator.api_resources import POD_GROUPS
from dra_reports.status.wait_messages import for_people, wait_text
from dra_reports.waits.causes import pending_cause
from dra_reports.waits.phrases import line_of
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.decisions import NO_DECISIONS
from dra_scheduling.gangs.empty_nodes import _pods_on, too_large
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.wire import read

EVERY_RETRY_SECONDS = 400
FIVE_GPUS = f"needs 5 devices of class {CLASS} on one node; no node has more than 4"


def condition_of(stuck, tmp_path):
    return wait_of(stuck, tmp_path).message


def template(name):
    spec = {"spec": {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "a"}}]}}}
    return read(made("resource.k8s.io/v1", "ResourceClaimTemplate", name, spec=spec, namespace="default"))


def test_a_pod_without_its_claims_says_whether_a_template_is_missing():
    claims = [{"name": one, "resourceClaimTemplateName": one} for one in ("first", "second")]
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "c"}], "resourceClaims": claims}
    pod = read(made("v1", "Pod", "p", spec=spec, namespace="default"))
    world = VictimWorld([*objects_of({"nodes": {"n": {"gpus": 2}}}), template("first"), pod])

    assert says(world)["p"] == "ResourceClaimTemplate second does not exist: create it in namespace default"
    world.put(template("second"))
    assert says(world, EVERY_RETRY_SECONDS)["p"].startswith("ResourceClaimTemplate first exists, but its claim is not")


def beside_a_reservation(pods, gpus, nodes=4):
    """A gang that wants one rack of two nodes, where the first node is reserved."""
    stuck = sound_job(nodes, 2, 4, is_gang=True)
    FLAWS["reserved"](stuck, Random(1))
    FLAWS["rack"](stuck, Random(1))
    del stuck.spec["nodeSelector"]
    stuck.job["spec"]["parallelism"], stuck.notes[MINIMUM], stuck.request["count"] = pods, str(pods), gpus
    return stuck


def test_a_gang_that_is_larger_than_every_rack_blames_no_reservation(tmp_path):
    stuck, cause = (
        beside_a_reservation(3, 4),
        "not fit in one rack, even an empty one: there is room for at most 2 of 3",
    )

    condition = condition_of(stuck, tmp_path)

    assert condition.startswith(f"Job job: it does {cause}")
    assert "reserved" not in condition
    assert f"it does {cause}" in " ".join(dra("explain", "job", "job", *in_a_file(stuck, tmp_path)).out.split())


def test_a_rack_with_enough_devices_of_another_model_does_not_count(tmp_path):
    stuck = beside_a_reservation(3, 4, nodes=5)
    stuck.nodes[4]["metadata"]["labels"]["rack"] = "r1"
    for device in stuck.slices[4]["spec"]["devices"]:
        device["attributes"]["productName"]["string"] = "T4"
    stuck.request["selectors"] = [{"cel": {"expression": f'device.attributes["{CLASS}"].productName == "H100"'}}]

    assert "even an empty one" in condition_of(stuck, tmp_path)


def test_a_gang_that_an_empty_rack_would_take_names_the_reservation(tmp_path):
    assert "reserved for Pod default/rival" in condition_of(beside_a_reservation(2, 4, nodes=2), tmp_path)


def test_a_pod_that_is_larger_than_every_node_blames_no_reservation(tmp_path):
    stuck = sound_job(2, 1, 1, is_gang=False)
    FLAWS["reserved"](stuck, Random(1))
    del stuck.spec["nodeSelector"]
    stuck.request["count"] = 5

    condition = condition_of(stuck, tmp_path)

    assert condition.startswith(f"{FIVE_GPUS}; waiting for other jobs does not help; ")
    assert "reserved" not in condition


def test_pods_of_different_sizes_before_one_reserved_node_do_not_share_a_message(tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    FLAWS["reserved"](stuck, Random(1))
    pod, claim = deepcopy(stuck.others[:2])
    pod["metadata"]["name"] = claim["metadata"]["name"] = pod["spec"]["resourceClaims"][0]["resourceClaimName"] = "huge"
    claim["spec"]["devices"]["requests"][0]["exactly"]["count"] = 5
    stuck.others += [pod, claim]

    said = says(VictimWorld(site_of_files(*in_a_file(stuck, tmp_path)).snapshot.objects))

    assert said["huge"].startswith(FIVE_GPUS)
    assert "on 1: reserved for" in next(text for name, text in said.items() if name.startswith("job"))


def test_surplus_members_of_different_sizes_do_not_share_a_message(tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    FLAWS["reserved"](stuck, Random(1))
    stuck.others.append(manifest(POD_GROUPS.api_version, "PodGroup", "g", spec={"minMember": 2, "queue": "team"}))
    for name, count in (("huge", 5), ("modest", 1), ("small", 1), ("vast", 5)):
        pod, claim = deepcopy(stuck.others[:2])
        pod["metadata"]["name"] = claim["metadata"]["name"] = name
        pod["spec"]["resourceClaims"][0]["resourceClaimName"] = name
        pod["metadata"] |= {"annotations": {POD_GROUP_ANNOTATION: "g"}, "creationTimestamp": NOW}
        claim["spec"]["devices"]["requests"][0]["exactly"]["count"] = count
        stuck.others += [pod, claim]
    stuck.run("n0", range(1, 2))
    for pod, *_ in stuck.running.values():
        pod["metadata"]["annotations"] = {POD_GROUP_ANNOTATION: "g", RUN_TIME: "1h"}

    said = says(VictimWorld(site_of_files(*in_a_file(stuck, tmp_path)).snapshot.objects))

    assert all("on 1: reserved for" in said[one] for one in ("modest", "small"))
    assert all(said[one].startswith(f"PodGroup g: {FIVE_GPUS}") for one in ("huge", "vast"))


def test_large_nodes_outside_of_every_rack_are_not_said_to_be_missing(tmp_path):
    stuck = beside_a_reservation(2, 4)
    for one in stuck.nodes[2:]:
        del one["metadata"]["labels"]["rack"]
    for one in stuck.slices[2:]:
        one["spec"]["devices"].append(one["spec"]["devices"][0] | {"name": "fifth"})
    stuck.request["count"] = 5

    assert condition_of(stuck, tmp_path).startswith("Job job: no node in any rack has what it needs")


def test_the_nodes_are_counted_once_for_equal_pods_of_many_namespaces(tmp_path):
    stuck = sound_job(3, 1, 1, is_gang=False)
    FLAWS["reserved"](stuck, Random(1))
    for number in range(5):
        pod, claim = deepcopy(stuck.others[:2])
        pod["metadata"]["namespace"] = claim["metadata"]["namespace"] = f"team-{number}"
        claim["spec"]["devices"]["requests"][0]["exactly"]["count"] = 5
        stuck.others += [pod, claim]
    world = VictimWorld(site_of_files(*in_a_file(stuck, tmp_path)).snapshot.objects)
    huge = tuple(one for each in world.run(0) for one in each.conditions if one.pod.key.namespace != "default")

    def counts(conditions):
        decisions = replace(NO_DECISIONS, conditions=conditions)
        world.scheduler.cluster.of_empty_nodes.clear()
        return calls_to(lambda: for_people(world.scheduler.cluster, decisions), _pods_on)

    assert len(huge) == 5
    assert counts(huge) == counts(huge[:1]) != [0]
    assert calls_to(lambda: wait_text(world.scheduler.cluster, huge[-1]), _pods_on) == [0]


def test_a_simulation_counts_a_gang_once_and_not_for_each_member(tmp_path):
    def counts(pods):
        arguments = in_a_file(beside_a_reservation(pods, 4), tmp_path)
        return calls_to(lambda: dra("simulate", *arguments), too_large)

    assert counts(20) == counts(3) != [0]


def test_a_lasting_reason_comes_first_and_unwanted_nodes_last(tmp_path):
    stuck = sound_job(10, 1, 4, is_gang=False)
    stuck.spec["nodeSelector"] = {"pool": "mine"}
    for one in stuck.nodes[:6]:
        one["metadata"]["labels"]["pool"] = "mine"
    stuck.nodes[0]["spec"]["unschedulable"] = True
    for name in ("n1", "n2"):
        stuck.run(name, range(1))
    del stuck.slices[3:6]

    condition = condition_of(stuck, tmp_path)

    assert condition.startswith("0/10 nodes fit: on 1: node(s) were unschedulable (cordoned); on 2: ")
    assert condition.index("needs 4 matching free") < condition.index("no device matches")


def test_unwanted_nodes_are_counted_even_if_the_pods_terms_are_too_long_to_repeat(tmp_path):
    stuck = sound_job(3, 1, 4, is_gang=False)
    terms = {f"example.com/{letter * 50}": "mine" for letter in "abc"}
    stuck.spec["nodeSelector"] = terms
    stuck.nodes[0]["metadata"]["labels"] |= terms
    stuck.nodes[0]["spec"]["unschedulable"] = True

    assert "on 2: node(s) didn't match Pod's node affinity/selector;" in condition_of(stuck, tmp_path)


def test_a_pod_that_waits_for_its_victims_says_one_time_throughout():
    low = {"gpus": 4, "runs": {"n": 1}}
    world = VictimWorld(
        objects_of({"nodes": {"n": {"gpus": 4}}, "pods": {"low": low, "high": {"gpus": 4, "priority": 90}}})
    )

    first = says(world)["high"]
    world.put(*objects({"nodes": {"other": {"gpus": 1}}}))
    again = says(world, 20)["high"]

    assert first == again
    assert first.endswith(f"(Preempt); expected to start by {world.requests['high'].spec.promise.expires}")


def test_a_pod_that_waits_for_a_terminating_one_says_when_that_ends():
    world, old, end = World(), cpu_pod("old", "4"), "2130-01-01T00:10:00Z"
    world.now = seconds_of(end) - 600
    old = replace(old, spec=replace(old.spec, node_name="n"), metadata=replace(old.metadata, deletion_timestamp=end))
    world.put(node_pool(), instance_type(), node("n", allocatable={"cpu": "4"}), old, cpu_pod("p", "4"))

    last = for_people(world.scheduler.cluster, world.rest()).conditions[-1]

    assert last.message == f"waits for the pods that are being deleted on node n; expected to start by {end}"


def with_a_failing_selector(stuck):
    stuck.request["selectors"] = [{"cel": {"expression": f'device.attributes["{CLASS}"].architecture == "Hopper"'}}]


def with_incomplete_pools(stuck):
    for one in stuck.slices:
        one["spec"]["pool"] |= {
            "name": f"gke-production-europe-west4-a3-highgpu-8g-5f2c9d1e-{one['spec']['nodeName']}",
            "resourceSliceCount": 2,
        }


def with_all_of_incomplete_pools(stuck):
    with_incomplete_pools(stuck)
    stuck.request["allocationMode"] = "All"
    del stuck.request["count"]


def with_tainted_devices(stuck):
    for device in (each for one in stuck.slices for each in one["spec"]["devices"]):
        device["taints"] = [{"key": "example.com/overheated", "effect": "NoSchedule"}]


DEVICE_CAUSES = [
    (with_a_failing_selector, "no such key: architecture"),
    (with_incomplete_pools, "is being updated"),
    (with_all_of_incomplete_pools, "is being updated"),
    (with_tainted_devices, "example.com/overheated"),
]


@pytest.mark.parametrize(("flaw", "cause"), DEVICE_CAUSES)
@pytest.mark.parametrize("is_gang", [False, True])
@pytest.mark.parametrize("others", ["none", "without devices", "without cpu"])
def test_a_short_message_keeps_why_devices_are_left_out(flaw, cause, is_gang, others, tmp_path):
    stuck = sound_job(2 if others == "none" else 5, 2, 1, is_gang=is_gang)
    del stuck.slices[2:]
    if others == "without cpu":
        stuck.nodes[-1]["status"] = {"allocatable": {"cpu": "1", "pods": "9"}}
    flaw(stuck)

    condition = condition_of(stuck, tmp_path)

    assert cause in condition
    assert len(condition) <= 250


@pytest.mark.parametrize(("flaw", "cause"), DEVICE_CAUSES[:3])
def test_a_list_of_jobs_keeps_why_devices_are_left_out(flaw, cause, tmp_path):
    stuck = sound_job(5, 1, 1, is_gang=False)
    del stuck.slices[2:]
    flaw(stuck)

    assert cause in line_of(wait_of(stuck, tmp_path).reason)


@pytest.mark.parametrize(("flaw", "cause"), DEVICE_CAUSES[:3])
def test_the_summary_of_dra_explain_keeps_why_devices_are_left_out(flaw, cause, tmp_path):
    stuck = sound_job(5, 1, 1, is_gang=False)
    del stuck.slices[:3]
    flaw(stuck)

    summary = dra("explain", "job", "job", *in_a_file(stuck, tmp_path)).out.partition("\n\n")[0]

    assert cause in " ".join(summary.split())


def test_a_tainted_device_is_not_the_cause_where_the_others_are_only_busy(tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    stuck.slices[0]["spec"]["devices"][3]["taints"] = [{"key": f"{'a' * 38}/{'b' * 38}", "effect": "NoSchedule"}]
    stuck.job["metadata"]["name"] += "-long" * 7
    stuck.job["spec"]["parallelism"], stuck.notes[MINIMUM] = 2, "2"
    stuck.run("n0", range(3))

    assert "needs 1 matching free device (at most 0 free" in condition_of(stuck, tmp_path)


def test_alternatives_with_one_selector_are_both_named(tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    stuck.request["selectors"] = [{"cel": {"expression": f'device.attributes["{CLASS}"].productName == "H100"'}}]
    alternatives = [stuck.request | {"name": f"x{count}", "count": count} for count in (8, 6)]
    stuck.claim["requests"] = [{"name": "gpu", "firstAvailable": alternatives}]

    condition = condition_of(stuck, tmp_path)

    assert condition.index("needs 8 matching") < condition.index("needs 6 matching")


@pytest.mark.parametrize("counts", [(8,), (8, 6)])
def test_dra_explain_quotes_a_selector_only_where_it_lists_the_requests(counts, tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    selectors = [[{"cel": {"expression": f'{count} > 0 ? (true): device.driver == "unusual"'}}] for count in counts]
    alternatives = [
        stuck.request | {"name": f"x{count}", "count": count, "selectors": own}
        for count, own in zip(counts, selectors, strict=True)
    ]
    stuck.claim["requests"] = [{"name": "gpu", "firstAvailable": alternatives}]

    out = dra("explain", "job", "job", "-o", "wide", *in_a_file(stuck, tmp_path)).out

    verdicts = " ".join(next(block for block in out.split("\n\n") if "REASON" in block).split())
    assert all(f"needs {count} matching" in verdicts for count in counts)
    assert "unusual" not in verdicts


@pytest.mark.parametrize("requests", [1, 2])
def test_a_cause_that_is_cut_keeps_whose_devices_it_is_about(requests, tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    for device in stuck.slices[0]["spec"]["devices"][requests - 1 :]:
        device["taints"] = [{"key": f"{letter * 30}/{letter * 30}", "effect": "NoSchedule"} for letter in "abc"]
    stuck.claim["requests"] = [{"name": f"r{number}", "exactly": stuck.request} for number in range(requests)]

    subject, _, cause = condition_of(stuck, tmp_path).removeprefix("0/1 nodes fit: on 1: ").partition(": ")

    assert subject.startswith(CLASS if requests == 1 else "claim ")
    assert cause.startswith(f"{5 - requests} matching devices left out for taints that are not tolerated: aaa")


def test_the_verdicts_on_a_gang_do_not_repeat_the_selector_of_a_member_that_fits_nowhere(tmp_path):
    stuck = sound_job(4, 1, 1, is_gang=False)
    group = {"minMember": 2, "queue": "team", "topologyConstraint": {"topology": "t", "requiredTopologyLevel": "rack"}}
    stuck.others.append(manifest(POD_GROUPS.api_version, "PodGroup", "g", spec=group))
    for name, count in (("leader", 1), ("worker", 5)):
        request = stuck.request | {"count": count, "selectors": [{"cel": {"expression": 'device.driver != "unusual"'}}]}
        claim = {"devices": {"requests": [{"name": "gpu", "exactly": request}]}}
        spec = stuck.spec | {"resourceClaims": [{"name": "gpu", "resourceClaimName": name}]}
        pod = manifest("v1", "Pod", name, spec=spec)
        pod["metadata"]["annotations"] = {POD_GROUP_ANNOTATION: "g"}
        stuck.others += [pod, manifest("resource.k8s.io/v1", "ResourceClaim", name, spec=claim)]

    out = dra("explain", "pod", "leader", "-o", "wide", *in_a_file(stuck, tmp_path)).out

    verdict = 'pod worker: 0/4 nodes fit: on 4: claim "worker" request "gpu": needs 5 matching free devices'
    assert " ".join(out.split()).count(verdict) == 3, out


LONG_KEY = "_".join(["architecture"] * 3)
LONG_FAILURE = f'device.attributes["{CLASS}"]["{LONG_KEY} {LONG_KEY} {LONG_KEY} {LONG_KEY}"] == 1'


def with_a_long_failure(stuck):
    stuck.request["selectors"] = [{"cel": {"expression": LONG_FAILURE}}]


def with_long_pool_names(stuck):
    for one in stuck.slices:
        one["spec"]["pool"] |= {"name": "/".join([*["a" * 35] * 4, one["spec"]["nodeName"]]), "resourceSliceCount": 2}


def with_long_taints(stuck):
    for device in (each for one in stuck.slices for each in one["spec"]["devices"]):
        device["taints"] = [{"key": f"{letter * 30}/{letter * 30}", "effect": "NoSchedule"} for letter in "abc"]


@pytest.mark.parametrize(
    ("flaw", "title", "cause"),
    [
        (with_a_long_failure, "No device matches", "no such key"),
        (with_long_pool_names, "No device matches", "pool "),
        (with_long_taints, "Too few free devices", "left out for taints"),
    ],
)
@pytest.mark.parametrize("nodes", [2, 5])
def test_a_list_of_jobs_keeps_a_cause_that_is_too_long_for_the_message(flaw, title, cause, nodes, tmp_path):
    stuck = sound_job(nodes, 2, 1, is_gang=True)
    del stuck.slices[2:]
    flaw(stuck)

    reason = wait_of(stuck, tmp_path).reason

    assert pending_cause(reason).title == title, reason
    assert cause in line_of(reason)


@pytest.mark.parametrize("flaw", [with_a_long_failure, with_long_taints])
def test_a_cause_that_is_cut_keeps_its_gist_on_any_number_of_nodes(flaw, tmp_path):
    def stored(with_devices):
        stuck = sound_job(5, 2, 1, is_gang=True)
        stuck.job["metadata"]["name"] += "-long" * 10
        del stuck.slices[with_devices:]
        flaw(stuck)
        return wait_of(stuck, tmp_path).to_store()

    (first, one), (second, other) = stored(3), stored(4)

    assert first != second
    assert one.gist == other.gist, (first, second)


@pytest.mark.parametrize("flaw", [with_a_failing_selector, with_a_long_failure])
def test_a_cause_that_is_cut_keeps_its_node_pool(flaw, tmp_path):
    stuck, world = sound_job(1, 1, 1, is_gang=False), World()
    stuck.nodes[0]["spec"]["unschedulable"] = True
    flaw(stuck)
    world.put(node_pool("gpus"), instance_type(gpus=4), *site_of_files(*in_a_file(stuck, tmp_path)).snapshot.objects)

    message = for_people(world.scheduler.cluster, world.rest()).conditions[-1].message

    assert "no such key" in message.partition("no new node: NodePool gpus: ")[2], message


@pytest.mark.parametrize("taints", ["", "abcde"])
def test_a_maintenance_is_named_beside_full_nodes_and_any_number_of_others(taints):
    nodes = {key: {"count": 2, "spec": {"taints": [{"key": key, "effect": "NoSchedule"}]}} for key in taints}
    nodes |= {"idle": maintenance(2, 3) | {"gpus": 2}, "full": {"gpus": 2}}
    pods = {"old": {"runs": "full", "gpus": 2}, "new": {"gpus": 2}}

    told = told_in(VictimWorld(objects_of({"nodes": nodes, "pods": pods})))["new"]

    assert "on 1: not known to end before the maintenance at " in told.message
    assert line_of(told.reason).startswith("needs 2 devices of class a on one node; none is free")
    assert "; on 1 other node: not known to end before the maintenance at " in told.reason.detail
