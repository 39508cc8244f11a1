"""What a waiting pod says: the cause, the time and the remedy, in the user's names and in 250 characters."""

from random import Random

import pytest
from msgspec.structs import replace
from structlog.testing import capture_logs

from dra_builders.foreign_jobs import admitted_as, kueue_workload
from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME
from dra_builders.shorthand import merged
from dra_builders.values import node
from dra_builders.worlds import made
from dra_cases.command import as_list, dra
from dra_cases.foreign_site import ForeignSite
from dra_cases.gpu_clusters import cluster_of, objects, objects_of
from dra_cases.stuck_jobs import FLAWS, MINIMUM, NOW, sound_job
from dra_cases.told_waits import says, told_in
from dra_cases.victim_worlds import VictimWorld
from dra_cases.web_sites import site_of_files
from dra_histories.manifests import RACK, RESOURCES, claim_spec, manifest
from dra_operating.planning import World
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_operator.roles.scheduler.role import with_short_messages
from dra_operator.roles.scheduler.samplers.gang_jobs import GangJobSampler
from dra_reports.status.wait_messages import for_people, wait_text
from dra_reports.status.wait_text import LONGEST_MESSAGE, WaitText
from dra_reports.waits.causes import pending_cause
from dra_scheduling.allocation.refusals import gave_up
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import SHOWN_REASONS, UNRECORDED, FoldedReason, fold, one_line
from dra_scheduling.basics.short_texts import Clause, Form, fitted, shortened
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.allocate import allocate
from dra_scheduling.cycle.decisions import decided
from dra_scheduling.cycle.holds.hold_messages import add_remark, worded
from dra_scheduling.cycle.recording.file_format import header_line
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.job_names import job_name
from dra_scheduling.jobs.members.membership import group_key
from dra_scheduling.jobs.remedies import unserved_resource
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.wait_reason import WaitReason
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.state.assignments import RemarkKind, Topic
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.wire import read, write, write_value

UID = "10a9e307-7abb-4571-a575-0ee6bac12b96"
NODES = {"n1": {"gpus": 4}, "n2": {"gpus": 4}}
BUSY = {
    "gpus": 4,
    "metadata": {"annotations": {"dra-scheduler.dev/expected-run-time": "4h"}},
    "runs": {"n1": 1, "n2": 1},
}
ANSWER = "LaunchFailed: creating instance, getting launch template, the image for this zone is not found (image-7)"
IGNORING = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}]}


def gang(name="big", gpus=4, minimum=2, **spec):
    """A Job with two pods and the PodGroup that is derived from it."""
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": UID, "controller": True}
    job = made("batch/v1", "Job", name, spec={"parallelism": 2, **spec}, namespace="default")
    job["metadata"] |= {"uid": UID, "annotations": {"kai.scheduler/batch-min-member": str(minimum)}}
    group = made("scheduling.run.ai/v2alpha2", "PodGroup", f"pg-{name}-{UID}", spec={"minMember": minimum})
    group["metadata"] |= {"namespace": "default", "ownerReferences": [owner]}
    pods = {f"{name}-{one}": {"gpus": gpus, "metadata": {"ownerReferences": [owner]}} for one in range(2)}
    return [read(job), read(group), *objects({"pods": pods})]


@pytest.mark.parametrize("name", ["big", "a-very-long-name-" * 3 + "end"])
def test_a_gang_says_its_shortage_and_then_its_time(name):
    world = VictimWorld([*objects_of({"nodes": NODES, "pods": {"busy": BUSY}}), *gang(name)])

    told = (told_in(world) | told_in(world, 1000) | told_in(world, 1000))[f"{name}-0"]
    message = told.message

    assert "PodGroup default/pg-" in world.says[f"{name}-0"]
    assert message.startswith(f"Job {name} does not fit: 0/2 nodes fit: on 2: ")
    assert len(message) <= 250
    assert message.index("needs 4 matching free") < message.index(" by 20") < message.index("dra explain")
    assert pending_cause(told.reason).title == "Too few free devices"


def test_a_pod_behind_a_gang_names_its_job_however_little_room_is_left():
    name = "a-very-long-name-" * 3 + "end"
    world = VictimWorld([*objects_of({"nodes": NODES, "pods": {"busy": {**BUSY, "gpus": 3}}}), *gang(name)])
    for seconds in (0, 1000, 1000):
        world.run(seconds)
    world.put(*objects({"pods": {"late": {"gpus": 1}}}))

    assert f"on 2: reserved for Job {name}, except for jobs that end by 20" in says(world)["late"]


@pytest.mark.parametrize(("length", "victims"), [(2, 1), (20, 4), (50, 4)])
def test_the_mode_report_names_a_victim_however_long_the_names_are(length, victims):
    low = {f"{'v' * length}-{one}": {"gpus": 4 // victims, "runs": {"n1": 1}} for one in range(victims)}
    every = objects_of({"nodes": {"n1": {"gpus": 4}}, "pods": {**low, "high": {"gpus": 4, "priority": 90}}})
    world = VictimWorld(every, SchedulerSettings(eviction=EvictionSettings(mode=EvictionMode.REPORT)))

    message = says(world)["high"]

    assert "by evicting default/vv" in world.says["high"]
    assert len(message) <= 250
    assert "needs 4 matching free" in message
    assert "default/vv" in message
    assert "DRA_EVICTION" in message
    assert message.count("default/vv") == victims or " and others" in message


def without_victims():
    """A pod that does not fit even without the one pod that it may evict."""
    pods = {"low": {"gpus": 1, "runs": {"n1": 1}}, "top": {"gpus": 3, "priority": 99, "runs": {"n1": 1}}}
    return VictimWorld(objects_of({"nodes": {"n1": {"gpus": 4}}, "pods": {**pods, "p": {"gpus": 4, "priority": 90}}}))


def test_a_condition_does_not_depend_on_the_words_of_the_long_message():
    world = without_victims()
    cluster, outcome = world.scheduler.cluster, next(one for each in world.run() for one in each.conditions)

    other = replace(outcome, message="other", remarks=tuple(replace(one, text="words") for one in outcome.remarks))

    assert "pods that stay on node n1" in wait_text(cluster, other).message == wait_text(cluster, outcome).message


def test_a_recording_has_no_short_forms():
    world = without_victims()
    world.run()

    state, header = str(write_value(world.scheduler.state)), header_line(world.settings, world.scheduler.state).decode()

    assert any(one in state for one in UNRECORDED)
    assert not any(one in header for one in UNRECORDED)


def test_a_search_that_gave_up_names_no_steps():
    cluster = cluster_of({"nodes": {"n": {"gpus": 4}}, "pods": {"old": {"gpus": 4, "runs": "n"}, "p": {"gpus": 4}}})
    outcome, _ = allocate(cluster, *cluster.pending(), SearchBudget())
    query = present_class(cluster, outcome.pod).needs.on(frozenset(), cluster.classes).query

    message = wait_text(cluster, replace(outcome, reasons=fold([gave_up(query.asks[0])]))).message

    assert ": no answer within the search limit; " in message


def test_pods_whose_rarest_reasons_differ_do_not_share_a_message():
    pods = {"old": {"gpus": 4, "runs": "n"}, "a": {"gpus": 4}, "b": {"gpus": 4}}
    world = VictimWorld(objects_of({"nodes": {"n": {"gpus": 4}}, "pods": pods}))
    often = [FoldedReason(reason="UntoleratedTaint", message=f"taint {one}", nodes=9) for one in range(SHOWN_REASONS)]
    refused = []
    for one, name in zip((one for each in world.run() for one in each.conditions), ("cpu", "memory"), strict=True):
        reasons = (*often, FoldedReason(reason="InsufficientResource", message=f"Insufficient {name}", nodes=1))
        refused.append(replace(one, message=one_line(reasons, 99), reasons=reasons, remarks=()))

    first, second = for_people(world.scheduler.cluster, decided(*refused)).conditions

    assert refused[0].message == refused[1].message
    assert "Insufficient cpu" in first.message
    assert "Insufficient memory" in second.message


def test_the_remedy_for_an_unserved_resource_names_the_class_and_starts_the_pod():
    def is_class(one):
        return isinstance(one, DeviceClass) and one.metadata.name == GPU_CLASS

    every = objects_of({"nodes": NODES, "pods": {"p": {"gpus": 1, "by": "name"}}})
    named = next(filter(is_class, every))
    bare = replace(named, spec=replace(named.spec, extended_resource_name=""))
    world = VictimWorld([bare if is_class(one) else one for one in every])

    assert says(world)["p"].endswith(f"it; set spec.extendedResourceName: {GPU_NAME} on DeviceClass {GPU_CLASS}")
    world.put(named)
    world.run(20)
    assert "p" in world.placed


@pytest.mark.parametrize(
    ("asked", "remedy"),
    [
        (f"{GPU_NAME}s", f"request a name that is served, such as {GPU_NAME}"),
        ("amd.com/gpu", "set spec.extendedResourceName: amd.com/gpu on a DeviceClass that has none"),
    ],
)
def test_no_remedy_takes_its_name_from_a_class(asked, remedy):
    containers = [{"name": "main", "resources": {"limits": {asked: 1}, "requests": {asked: 1}}}]
    world = VictimWorld(objects_of({"nodes": NODES, "pods": {"p": {"spec": {"containers": containers}}}}))

    assert says(world)["p"].endswith(remedy)


def test_without_a_class_that_could_be_meant_the_nodes_are_what_is_missing():
    other = DeviceClass(metadata=ObjectMeta(name="nic.example.org"))

    assert str(unserved_resource("amd.com/gpu", ())) == (
        "no node has amd.com/gpu now: add a node that has it, or wait until an autoscaler does"
    )
    assert unserved_resource("amd.com/gpu", [other]).remedy == (
        "add a node that has it, or set spec.extendedResourceName: amd.com/gpu on a DeviceClass that has none"
    )


NEEDS_DEFAULT = SchedulerSettings(quota_remainder=False)


def test_a_missing_default_queue_is_all_that_a_gang_says():
    world = VictimWorld([*objects_of({"nodes": NODES, "quotas": {"a": 4}}), *gang()], NEEDS_DEFAULT)

    assert says(world)["big-0"] == (
        "queue default-queue, which takes the jobs that name no queue, does not exist: "
        "create it, or name another one in the label kai.scheduler/queue"
    )


def test_a_queue_of_another_shard_names_what_to_label():
    every = objects_of({"nodes": NODES, "quotas": {"a": 4}, "pods": {"lone": {"gpus": 1}}})
    queue = next(one for one in every if isinstance(one, Queue))
    other = replace(queue, metadata=replace(queue.metadata, name="default-queue", labels={SHARD_LABEL: "east"}))
    scope = ShardScope(Shard("default"), frozenset(), [other])

    said = says(VictimWorld([*every, *gang()], NEEDS_DEFAULT), other_shard=scope.other_shard_of)

    assert said["big-0"].endswith(f"is in the shard default: label Job big {SHARD_LABEL}=east")
    assert said["lone"].endswith(f"label the pod {SHARD_LABEL}=east")


@pytest.mark.parametrize(("spec", "count"), [({}, 1), ({"podFailurePolicy": IGNORING}, 0), ({"minimum": 1}, 0)])
def test_a_gang_job_that_counts_evictions_is_warned_once(spec, count):
    world, events = VictimWorld([*objects_of({"nodes": NODES}), *gang(gpus=5, **spec)]), []
    sampler = GangJobSampler(world.scheduler.cluster, events.append)

    for decisions in world.run() * 2:
        sampler.decided(decisions)

    assert world.says.keys() == {"big-0", "big-1"}
    assert [(one.regarding.kind, one.regarding.name, one.severity, one.reason) for one in events] == [
        ("Job", "big", "Warning", "EvictionsCountAsFailures")
    ] * count


def test_a_defect_in_the_check_of_a_gang_job_is_logged():
    def broken(event):
        raise KeyError(event)

    world = VictimWorld([*objects_of({"nodes": NODES}), *gang(gpus=5)])

    with capture_logs() as logs:
        GangJobSampler(world.scheduler.cluster, broken).decided(next(one for one in world.run() if one.conditions))

    assert [one["event"] for one in logs] == ["could not check the Jobs of gangs"]


def test_a_defect_in_the_wording_is_logged_and_the_decisions_go_on():
    def broken(queue):
        raise KeyError(queue)

    world = VictimWorld(objects_of({"nodes": NODES, "pods": {"fits": {"gpus": 1}, "large": {"gpus": 5}}}))
    decisions = next(one for one in world.run() if one.conditions)

    with capture_logs() as logs:
        told = with_short_messages(world.scheduler.cluster, decisions, broken)

    assert (told.bind_groups, told.conditions) == (decisions.bind_groups, decisions.conditions)
    assert [one["event"] for one in logs] == ["could not shorten the messages"]


def test_a_defect_in_the_wording_for_one_pod_leaves_that_of_others():
    def broken(queue):
        if queue == "b":
            raise KeyError(queue)

    pods = {name: {"gpus": 5, "queue": name} for name in "ab"}
    world = VictimWorld(objects_of({"nodes": NODES, "quotas": {"a": {"quota": 8}, "b": {"quota": 8}}, "pods": pods}))
    decisions = decided(*(each for one in world.run() for each in one.conditions))

    told = with_short_messages(world.scheduler.cluster, decisions, broken)

    causes = {one.pod.metadata.name: told.waits[one.pod.metadata.uid].reason.cause for one in told.conditions}
    assert causes == {"a": "TooLarge", "b": "NotEnoughDevices"}


@pytest.mark.parametrize(
    ("classes", "meant"),
    [
        (["gpu.amd.com"], ""),
        (["gpu.amd.com", "gpu.nvidia.com"], "gpu.nvidia.com"),
        (["gpu.amd.com", "gpu.resource.nvidia.com", "mig.nvidia.com"], "gpu.resource.nvidia.com"),
    ],
)
def test_the_remedy_for_an_unserved_resource_names_no_class_of_another_vendor(classes, meant):
    found = unserved_resource(
        "nvidia.com/gpu", [read(made("resource.k8s.io/v1", "DeviceClass", one, spec={})) for one in classes]
    )

    assert found.device_class == meant


def test_the_remedy_for_the_nodes_that_kueue_chose_outlasts_long_names():
    name, site = "job-fine-tuning-of-the-large-model-abcde", ForeignSite(1, 1)
    site.save(kueue_workload(name, {"main": {"count": 2, "admitted": {"topologyAssignment": {"levels": [RACK]}}}}))
    for pod in (f"{name}-0", f"{name}-1"):
        site.save(manifest(RESOURCES, "ResourceClaim", pod, spec=claim_spec(1)))
        claims = [{"name": "gpu", "resourceClaimName": pod}]
        site.pods(pod, admitted_as(name), gpus=0, nodeSelector={RACK: "r0"}, resourceClaims=claims)
    site.now += 20

    *_, outcome = (one for decisions in site.due() for one in decisions.conditions)

    assert "use a ResourceFlavor without a topologyName" in wait_text(site.scheduler.cluster, outcome).message


@pytest.mark.parametrize(
    ("gpus", "text"), [(2, f"in the {RACK} that comes closest"), (1, f"not fit in one {RACK}, even an empty one")]
)
def test_a_gang_says_in_which_domain_the_room_is_lacking(gpus, text):
    site = ForeignSite(gpus, 1)
    site.pods("busy", nodeSelector={RACK: "r0"})
    assert site.run() == {"busy": "n0"}
    annotations = {"annotations": {"kueue.x-k8s.io/podset-required-topology": RACK}}
    site.save(kueue_workload("w", {"main": 2}))
    site.pods("a b", merged(admitted_as("w"), annotations))
    site.now += 20

    *_, outcome = (one for decisions in site.due() for one in decisions.conditions)

    assert text in wait_text(site.scheduler.cluster, outcome).message


def reserved_for(job):
    whose = f"node d1 is reserved for Job {job}"
    whole = f"{whose}, except for jobs that end by 2026-12-29T18:19:03Z"
    return worded(RemarkKind.HELD, whose, whole, topic=Topic.RESERVED_NODE)


RESERVED = reserved_for("big")
HELD = worded(RemarkKind.HELD, "room on node b1 is held for the replacement of pod default/other")


def with_a_hold(flaw, remark, tmp_path):
    """The message of a gang with this flaw, where room is held for somebody else."""
    stuck = sound_job(4, 2, 4, is_gang=True)
    FLAWS[flaw](stuck, Random(1))
    if flaw == "rack":
        # An empty rack would take it.
        stuck.job["spec"]["parallelism"], stuck.notes[MINIMUM] = 2, "2"
        stuck.run("n0", range(1))
        stuck.run("n2", range(1))
    (path := tmp_path / "cluster.json").write_text(as_list(stuck.objects))
    world = VictimWorld(site_of_files("-f", path, "--now", NOW).snapshot.objects)
    outcome = next(one for each in world.run() for one in each.conditions)
    return wait_text(world.scheduler.cluster, add_remark(outcome, remark)).message


@pytest.mark.parametrize(
    ("flaw", "remark", "is_named"),
    [
        ("limit", RESERVED, False),
        ("limit", HELD, True),
        ("selector", RESERVED, False),
        ("selector", HELD, False),
        ("busy", RESERVED, True),
        ("busy", HELD, True),
    ],
)
def test_a_hold_is_named_only_if_it_can_keep_the_pod_out(flaw, remark, is_named, tmp_path):
    assert (remark.text[:26] in with_a_hold(flaw, remark, tmp_path)) == is_named


@pytest.mark.parametrize("length", range(3, 60, 8))
def test_a_gang_keeps_its_level_beside_a_reservation_which_is_cut_at_a_comma(length, tmp_path):
    message = with_a_hold("rack", reserved_for("b" * length), tmp_path)

    assert " rack" in message
    assert "is reserved for Job bbb" in message
    assert " ..." not in message


def test_dra_simulate_shows_the_condition_and_with_wide_the_whole_message():
    text = as_list([write(one) for one in (*objects_of({"nodes": NODES}), *gang(gpus=5))])

    table, wide = (dra("simulate", "-", "--explain", "big-0", "-o", form, text=text).out for form in ("table", "wide"))

    assert "   Job big does not fit: 0/2 nodes fit: " in table
    assert "   Job default/big does not fit: pod big-0: " in wide
    assert "steps" not in table
    assert "pg-" not in table + wide


def in_a_pool_of_its_own(machine):
    """A world with a node that is not for the pod, and a NodePool that is."""
    name, world = "accelerated-computing-europe", World()
    wanted = cpu_pod("p")
    wanted = replace(wanted, spec=replace(wanted.spec, node_selector={"karpenter.sh/nodepool": name}))
    world.put(node("other"), node_pool(name), machine, wanted)
    return world


@pytest.mark.parametrize("status", ["Unknown", "False"])
def test_a_pod_says_what_the_provider_answers_about_its_node_claim(status):
    world = in_a_pool_of_its_own(instance_type("a2-ultragpu-8g-with-local-disks"))
    launched, said = Condition("Launched", status, *ANSWER.split(": ", 1)), []

    # The first failure is followed by another NodeClaim at once.
    for _ in range(10):
        decisions = world.decide()
        said += decisions.conditions
        for order in decisions.node_claims:
            claim = world.show(world.settle(order), conditions=(launched,))
            if status == "False":
                world.remove(claim)
        world.now += min(world.pause(), 1)

    outcome = next(one for one in said if ANSWER in one.message)
    assert len(outcome.message) > 250
    assert ANSWER in wait_text(world.scheduler.cluster, outcome).message


@pytest.mark.parametrize("answer", [ANSWER, ""])
def test_a_pod_says_what_the_provider_answered_while_the_offering_is_backed_off(answer):
    raw = write(instance_type())
    raw["spec"]["offerings"] = [{"zone": zone, "price": "1"} for zone in "ab"]
    failed = [{"zone": "a", "capacityType": "on-demand"}]
    raw["status"] = {
        "launchRetryAfter": "2130-01-01T00:00:00Z",
        "launchFailedOfferings": failed,
        "launchFailureMessage": answer,
    }
    world = in_a_pool_of_its_own(read(raw))
    pod = world.find(Pod, "p")
    world.put(
        replace(
            pod, spec=replace(pod.spec, node_selector={**pod.spec.node_selector, "topology.kubernetes.io/zone": "a"})
        )
    )

    message = wait_text(world.scheduler.cluster, world.rest().conditions[-1]).message

    assert (f"no new node: a launch failed: {answer}" if answer else "have failed to launch lately") in message


def test_a_job_goes_by_its_workload_even_when_its_group_is_gone():
    owner = OwnerReference("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "llm", UID)
    key = group_key("a", owner, "group-1")

    assert str(job_name(key, owner)) == "LeaderWorkerSet a/llm (group-1)"
    assert job_name(key, None).short == "job llm (group-1)"
    assert job_name(JobKey("a", "pg-mine"), None).short == "PodGroup pg-mine"


def test_the_least_important_clause_goes_first_and_the_order_stays():
    near = Clause([Form(0, "on 1: near"), Form(3, "on 1: very near")], "no: ")
    clauses = [Clause([Form(2, "on 9: far")], "no: "), near, Clause([Form(1, "soon")])]

    assert ["; ".join(fitted(clauses, room).texts) for room in (99, 31, 20, 14)] == [
        "no: on 9: far; on 1: very near; soon",
        "no: on 9: far; on 1: near; soon",
        "no: on 1: near; soon",
        "no: on 1: near",
    ]


START, FILLER = "expected to start by 2026-05-04T15:00:00Z", "word " * 41


@pytest.mark.parametrize(
    ("clauses", "kept"),
    [
        (("no room",), "no room; see more"),
        (("no room", FILLER), f"no room; {FILLER}"),
        (("no room", FILLER, START), f"no room; {START}"),
        ((f"no room, {FILLER * 2}",), f"no room, {FILLER}..."),
    ],
)
def test_a_message_gives_way_from_its_end_to_a_wait_within_quota_but_keeps_its_cause_and_start(clauses, kept):
    text = WaitText(WaitReason(cause="NotEnoughDevices"), clauses, "see more", (START, START))

    message, reason = text.to_store("MinRuntime")

    assert message == f"{kept}; waits within quota: MinRuntime"
    assert len(message) <= LONGEST_MESSAGE
    assert (reason.within_quota, text.to_store()[1].within_quota) == ("MinRuntime", "")


@pytest.mark.parametrize(
    ("text", "short"),
    [
        ("needs 2 devices (at most 1 free; 3 devices are tainted)", "needs 2 devices (at most 1 free)"),
        ("one two three four five six seven eight nine ten eleven", "one two three four five six seven eight ..."),
        (f"node {'a' * 60}-0123456789x", f"node {'a' * 25}...-0123456789x"),
    ],
)
def test_a_text_is_cut_between_phrases_or_words_or_within_a_long_name(text, short):
    assert shortened(text, 45) == short
