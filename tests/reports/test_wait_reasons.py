"""The value that is stored on a waiting pod: its cause, its figures, whether waiting helps, and the remedy."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME
from dra_builders.shorthand import merged
from dra_builders.values import node
from dra_cases.gpu_clusters import cluster_of, objects, objects_of
from dra_cases.stuck_jobs import CLASS, FLAWS, MINIMUM, queue, sound_job
from dra_cases.told_waits import told_in, wait_of
from dra_cases.victim_worlds import VictimWorld
from dra_operating.planning import World
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_reports.status.wait_messages import wait_text
from dra_reports.waits.causes import pending_cause
from dra_reports.waits.phrases import line_of
from dra_reports.waits.unsuited_nodes import unsuited_nodes
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes import nomination_messages as messages
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.metadata.wait_reason import WaitOutlook
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.state.assignments import Refused
from dra_scheduling.wire import read, read_as, write

MAY_START, OTHER_NODES, CHANGE = WaitOutlook.MAY_START, WaitOutlook.NEEDS_OTHER_NODES, WaitOutlook.NEEDS_CHANGE
LESS, CORDONED = "ask for less, or for other hardware", "node(s) were unschedulable (cordoned)"


def facts(reason):
    detail = "; ".join(filter(None, (reason.detail, reason.instead)))
    return reason.cause, reason.needs, reason.nodes, detail, reason.outlook, reason.remedy


def with_a_mistyped_selector(stuck):
    for one in stuck.nodes:
        one["metadata"]["labels"]["pool"] = "training"
    stuck.spec["nodeSelector"] = {"pool": "trainnig"}


def with_more_memory_than_its_rack(stuck):
    stuck.nodes[2]["status"] = {"allocatable": {"cpu": "16", "memory": "512Gi", "pods": "99"}}
    stuck.spec["nodeSelector"] = {"rack": "r0"}
    stuck.spec["containers"][0]["resources"]["requests"]["memory"] = "100Gi"


def with_five_gpus(stuck):
    stuck.request["count"] = 5


def with_a_mistyped_model(stuck):
    stuck.request["selectors"] = [{"cel": {"expression": f'device.attributes["{CLASS}"].productName == "H10O"'}}]


def with_a_minimum_above_its_pods(stuck):
    stuck.job["spec"]["parallelism"], stuck.notes[MINIMUM] = 2, "3"


def with_need_of_a_cordoned_node(stuck):
    stuck.job["spec"]["parallelism"], stuck.notes[MINIMUM], stuck.request["count"] = 3, "3", 4
    stuck.nodes[0]["spec"]["unschedulable"] = True


def with_tainted_gpu_nodes(stuck):
    del stuck.slices[1:]
    stuck.nodes[0]["spec"]["taints"] = [{"key": "example.com/own", "effect": "NoSchedule"}]


def with_a_limit_below_its_size(stuck):
    stuck.queues["team"], stuck.request["count"] = queue("team", limit=2), 3


LASTING = {
    with_a_mistyped_selector: (
        ("NodeSelectorMismatch", "", 0, "no node has the label pool=trainnig; did you mean training?"),
        (OTHER_NODES, "correct or remove the nodeSelector"),
    ),
    with_more_memory_than_its_rack: (
        ("TooLarge", "100Gi memory on one node", 0, "no node that it selects has more than 64Gi"),
        (OTHER_NODES, LESS),
    ),
    with_five_gpus: (
        ("TooLarge", f"5 devices of class {CLASS} on one node", 0, "no node has more than 4"),
        (OTHER_NODES, LESS),
    ),
    with_a_mistyped_model: (
        ("NoMatchingDevice", "1 H10O", 0, "no node has such a device; did you mean H100?"),
        (OTHER_NODES, "ask for a device that the cluster has"),
    ),
    with_a_minimum_above_its_pods: (
        ("GangIncomplete", "", 0, "Job job waits for pods: it needs 3, and fewer are ready to be scheduled"),
        (CHANGE, f"lower {MINIMUM} to 2, or raise the Job's parallelism"),
    ),
    with_need_of_a_cordoned_node: (
        (
            "NodeUnschedulable",
            "",
            0,
            f"on 1 node: {CORDONED}; even empty, the others have room for at most 2 of 3 pods",
        ),
        (OTHER_NODES, "have an administrator uncordon the nodes"),
    ),
    with_tainted_gpu_nodes: (
        ("UntoleratedTaint", "", 1, "node(s) had untolerated taint(s): example.com/own:NoSchedule"),
        (OTHER_NODES, "tolerate the taint, or have it removed"),
    ),
    with_a_limit_below_its_size: (
        ("OverLimit", "", 0, "it needs 3 gpu, but queue team has a limit of 2"),
        (CHANGE, "ask for less, or have an administrator raise the limit"),
    ),
}


@pytest.mark.parametrize("flaw", LASTING)
@pytest.mark.parametrize("is_busy", [False, True])
def test_a_lasting_cause_is_found_on_idle_and_on_full_nodes(flaw, is_busy, tmp_path):
    stuck = sound_job(3, 1, 1, is_gang=False)
    flaw(stuck)
    for one in stuck.slices if is_busy else ():
        stuck.run(one["spec"]["nodeName"], range(4))
    cause, advice = LASTING[flaw]

    assert facts(wait_of(stuck, tmp_path).reason) == (*cause, *advice)


def test_a_job_that_empty_nodes_would_take_may_wait(tmp_path):
    stuck = sound_job(1, 1, 3, is_gang=False)
    stuck.run("n0", range(2))

    found = facts(wait_of(stuck, tmp_path).reason)

    assert found == (
        "NotEnoughDevices",
        f"3 devices of class {CLASS} on one node",
        0,
        "at most 2 are free",
        MAY_START,
        "",
    )


@pytest.mark.parametrize(
    ("gpus", "asked", "cause", "line"),
    [
        (0, {"gpus": 2}, "NoMatchingDevice", "needs 2 devices of class a; no node has such a device"),
        (2, {"asks": {"cpu": 3}}, "InsufficientResource", "needs 3 cpu on one node; at most 2 are free"),
        (2, {"asks": {GPU_NAME: 2}}, "NotEnoughDevices", f"needs 2 {GPU_NAME} on one node; at most 1 is free"),
    ],
)
def test_a_shortage_is_told_with_its_figures(gpus, asked, cause, line):
    pods = {"old": {"asks": {"cpu": 2}, "gpus": gpus // 2, "runs": "n"}, "p": asked}

    found = told_in(VictimWorld(objects_of({"nodes": {"n": {"cpu": 4, "gpus": gpus}}, "pods": pods})))["p"].reason

    assert (found.cause, line_of(found)) == (cause, line)


def test_a_missing_volume_claim_is_a_cause_of_its_own():
    pod = {"spec": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]}}

    found = told_in(VictimWorld(objects_of({"nodes": {"n": {}}, "pods": {"p": pod}})))["p"].reason

    assert (pending_cause(found).title, found.outlook) == ("Its volume claim is missing", CHANGE)


def test_a_nomination_says_what_it_awaits():
    world, ending = World(), cpu_pod("old", "4")
    meta = replace(ending.metadata, deletion_timestamp=time_of(world.now + 600))
    ending = replace(ending, spec=replace(ending.spec, node_name="n"), metadata=meta)
    world.put(node_pool(), instance_type(), node("n", allocatable={"cpu": "4"}), ending, cpu_pod("p", "4"))
    behind = world.rest().conditions[-1]
    claim = read_as(NodeClaim, {"metadata": {"name": "c"}, "spec": write(node_pool())["spec"]["template"]["spec"]})
    pod, cluster = behind.pod, world.scheduler.cluster
    written = (
        behind,
        messages.nominated_behind_others(pod, "n"),
        messages.nominated_to_nodeclaim(pod, claim),
        messages.nominated_with_gang(pod, "n", JobKey("default", "g")),
    )

    titles = [pending_cause(wait_text(cluster, one).reason).title for one in written]

    assert titles == [*["Pods are making room"] * 2, *["A new node is coming"] * 2]


def before_a_launch(*values):
    world = World()
    world.put(*values)
    (refused,) = (one for one in world.rest().conditions if isinstance(one, Refused))
    return wait_text(world.scheduler.cluster, refused).reason


def test_waiting_may_help_while_a_node_pool_is_at_its_limit():
    pool = read(merged(write(node_pool("small")), {"spec": {"limits": {"cpu": "8"}}}))
    pods = cpu_pod("first", "6"), cpu_pod("second", "6")

    found = before_a_launch(pool, instance_type(cpu=8), node("n", allocatable={"cpu": "4"}), *pods)

    assert (found.cause, found.needs, found.detail) == ("TooLarge", "6 cpu on one node", "no node has more than 4")
    assert found.outlook is MAY_START
    assert found.remedy == "if a type of the NodePool would suit it, have an administrator raise the limits"
    assert found.no_new_node == "NodePool small: its limits are reached"


def test_an_instance_type_without_devices_is_named():
    found = before_a_launch(node_pool(), instance_type(), *objects_of({"nodes": {"n": {}}, "pods": {"p": {"gpus": 1}}}))

    assert (found.cause, found.needs, found.outlook) == ("NoMatchingDevice", "1 device of class a", OTHER_NODES)
    assert found.no_new_node.endswith(", since InstanceType large has no spec.devices")
    assert found.remedy == "ask for what an instance type has, or have an administrator add or describe such a type"


def test_a_pod_behind_the_reservation_of_another_namespace_stores_none_of_its_names(tmp_path):
    stuck = sound_job(1, 1, 1, is_gang=False)
    FLAWS["reserved"](stuck, Random(1))
    *rival, holds = stuck.others
    for one in rival:
        one["metadata"]["namespace"] = "hush"
    holds["spec"]["holds"][0] |= {"reason": "for Pod hush/rival", "beneficiary": ["hush", "rival", "Pod"]}

    found = wait_of(stuck, tmp_path)

    assert (found.reason.cause, "reserved for" in found.reason.detail) == ("NodeReserved", True)
    assert [name for name in ("hush", "rival") if name in repr(found)] == []


def test_a_pod_that_awaits_a_victim_of_another_namespace_stores_only_its_uid_and_queue():
    low = {"asks": {"cpu": 4}, "runs": "n", "queue": "q", "namespace": "hush", "metadata": {"uid": "10a9e307"}}
    pods = {"rival": low, "p": {"asks": {"cpu": 4}, "priority": 90, "queue": "q"}}
    world = VictimWorld(objects_of({"nodes": {"n": {"cpu": 4}}, "quotas": {"q": 4}, "pods": pods}))

    found = told_in(world)["p"]

    assert world.victims == ["rival"]
    assert (found.reason.cause, found.reason.victim_queues) == ("WaitingForVictims", {"10a9e307": "q"})
    assert [name for name in ("hush", "rival") if name in repr(found)] == []


def test_empty_nodes_are_counted_again_after_a_node_or_a_slice_has_changed():
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 2}}, "pods": {"p": {"gpus": 8}}}))
    (pod,) = world.scheduler.cluster.pending()

    def after(change, *values):
        change(*values)
        found = unsuited_nodes(world.scheduler.cluster, pod)
        return found.detail if found else "may start"

    def node_b(kind, **said):
        return next(one for one in objects({"nodes": {"b": said}}) if isinstance(one, kind))

    cordoned = node_b(Node, spec={"unschedulable": True})

    assert after(world.put, node_b(Node)) == "no node has more than 2"
    assert after(world.put, node_b(ResourceSlice, gpus=4)) == "no node has more than 4"
    assert after(world.put, node_b(ResourceSlice, gpus=8)) == "may start"
    assert "cordoned" in after(world.put, cordoned)
    assert after(world.remove, cordoned) == "no node has more than 2"
    assert after(world.put, node_b(Node)) == "may start"
    assert after(world.remove, node_b(ResourceSlice, gpus=8)) == "no node has more than 2"


def with_busy_devices(busy):
    return {"nodes": {"n": {"gpus": 4}}, "pods": {"old": {"gpus": busy, "runs": "n"}, "p": {"gpus": 4}}}


def with_busy_cpus(busy):
    pods = {"old": {"asks": {"cpu": busy}, "runs": "n"}, "p": {"asks": {"cpu": 4}}}
    return {"nodes": {"n": {"cpu": 4}}, "pods": pods}


def with_cordoned_nodes(count):
    cordoned, tainted = {"unschedulable": True}, {"taints": [{"key": "own", "effect": "NoSchedule"}]}
    nodes = {"c": {"count": count, "gpus": 4, "spec": cordoned}, "t": {"count": 4 - count, "gpus": 4, "spec": tainted}}
    return merged(with_busy_devices(4), {"nodes": nodes})


def with_a_queue_that_holds(held):
    pods = {"old": {"gpus": held, "runs": "n", "queue": "q"}, "p": {"gpus": 4, "queue": "q"}}
    return {"nodes": {"n": {"gpus": 8}}, "quotas": {"q": {"quota": 4, "limit": 4}}, "pods": pods}


def with_a_gang_beside(busy):
    pods = {"old": {"gpus": busy, "runs": "n"}, "p": {"count": 4, "group": "g", "asks": {GPU_NAME: 1}}}
    return {"nodes": {"n": {"gpus": 4}}, "groups": {"g": {"min": 4}}, "pods": pods}


COUNTED = (with_busy_devices, with_busy_cpus, with_cordoned_nodes, with_a_queue_that_holds, with_a_gang_beside)


def stored_in(world, within_quota=""):
    return next(iter(told_in(VictimWorld(objects_of(world))).values())).to_store(within_quota)


@pytest.mark.parametrize("world", COUNTED)
def test_the_gist_stays_when_only_counts_change(world):
    messages, reasons = zip(*(stored_in(world(count)) for count in (1, 2, 3)), strict=True)

    assert len(set(messages)) == 3, messages
    assert len({one.gist for one in reasons}) == 1, messages


def test_the_gist_changes_with_the_cause():
    too_large = merged(with_busy_devices(1), {"pods": {"p": {"gpus": 5}}})
    found = [stored_in(one) for one in (*(world(1) for world in COUNTED), too_large)]
    found += [stored_in(with_busy_devices(1), cause) for cause in ("MinRuntime", "Budget")]

    assert len({reason.gist for _, reason in found}) == len(found)


def counted_for(world):
    cluster = cluster_of(world)
    return unsuited_nodes(cluster, cluster.pending()[0])


@pytest.mark.parametrize("more", [{}, {"closed": True}, {"gpus": 0}])
def test_a_gang_whose_selected_nodes_are_in_no_rack_is_told_of_the_label(more):
    nodes = {"a": {"gpus": 4, "labels": {"t/rack": "r1"}}, "b": {"gpus": 4, "labels": {"x": "y"}} | more}
    pods = {"p": {"group": "g", "count": 2, "gpus": 1, "spec": {"nodeSelector": {"x": "y"}}}}
    topologies = {"default": {"levels": [{"nodeLabel": "t/rack", "alias": "rack"}]}}
    groups = {"g": {"min": 2, "required": "rack"}}

    found = counted_for({"nodes": nodes, "topologies": topologies, "groups": groups, "pods": pods})

    assert (found.cause, found.detail) == ("TopologyLabelMissing", "no node that it selects has the label t/rack")


@pytest.mark.parametrize(
    ("said", "cause", "outlook"),
    [
        ({"gpus": 4, "taints": ["node.kubernetes.io/not-ready:NoSchedule"]}, "UntoleratedTaint", MAY_START),
        ({"gpus": 4, "taints": ["node.kubernetes.io/disk-pressure:NoSchedule"]}, "UntoleratedTaint", MAY_START),
        ({"gpus": 4, "taints": ["example.com/own:NoSchedule"]}, "UntoleratedTaint", OTHER_NODES),
        ({"labels": {"karpenter.sh/nodepool": "x"}}, "NodeBeingSetUp", MAY_START),
    ],
)
def test_waiting_may_help_while_a_node_recovers_or_is_set_up(said, cause, outlook):
    found = counted_for({"nodes": {"a": said}, "pods": {"p": {"gpus": 1}}})

    assert (found.cause, found.outlook) == (cause, outlook)


@pytest.mark.parametrize(("running", "outlook"), [({"old": {"gpus": 4, "runs": "a"}}, MAY_START), ({}, OTHER_NODES)])
def test_waiting_may_help_while_the_driver_of_devices_in_use_is_away(running, outlook):
    every = objects_of({"nodes": {"a": {"gpus": 4}}, "pods": {"p": {"gpus": 1}} | running})
    cluster = VictimWorld([one for one in every if not isinstance(one, ResourceSlice)]).scheduler.cluster

    assert unsuited_nodes(cluster, cluster.pending()[0]).outlook is outlook


@pytest.mark.parametrize(
    ("reason", "outlook"), [("TriggeredScaleUp", MAY_START), ("NotTriggerScaleUp", OTHER_NODES), ("Other", OTHER_NODES)]
)
def test_waiting_may_help_until_cluster_autoscaler_has_refused_the_pod(reason, outlook):
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 1}}, "pods": {"p": {"gpus": 2}}}))
    cluster, (outcome,) = world.scheduler.cluster, next(one for one in world.run() if one.conditions).conditions
    about = {"involvedObject": {"uid": outcome.pod.metadata.uid}, "lastTimestamp": "2026-01-01T00:00:00Z"}
    cluster.apply(
        read_as(KubernetesEvent, {"metadata": {"name": "e", "namespace": "default"}, "reason": reason} | about)
    )

    assert wait_text(cluster, outcome).reason.outlook is outlook


def test_the_name_of_a_namespace_is_not_suggested_as_a_label():
    pods = {"p": {"spec": {"nodeSelector": {"tenant": "acme"}}}}
    cluster = cluster_of({"nodes": {"a": {"labels": {"tenant": "acme-secret"}}}, "pods": pods})
    cluster.apply(read_as(Namespace, {"metadata": {"name": "acme-secret"}}))

    assert line_of(unsuited_nodes(cluster, cluster.pending()[0])) == "no node has the label tenant=acme"


def test_a_heartbeat_keeps_the_count_of_empty_nodes():
    cluster = cluster_of({"nodes": {"a": {"gpus": 2}}, "pods": {"p": {"gpus": 8}}})
    before = unsuited_nodes(cluster, cluster.pending()[0])

    cluster.apply(cluster.nodes["a"].node)

    assert unsuited_nodes(cluster, cluster.pending()[0]) is before


def test_waiting_may_help_while_a_pool_is_being_updated():
    def in_part(one):
        return replace(one, spec=replace(one.spec, pool=replace(one.spec.pool, resource_slice_count=2)))

    every = objects_of({"nodes": {"a": {"gpus": 4}}, "pods": {"p": {"gpus": 1}}})
    world = VictimWorld([in_part(one) if isinstance(one, ResourceSlice) else one for one in every])
    (outcome,) = next(one for one in world.run() if one.conditions).conditions

    found = wait_text(world.scheduler.cluster, outcome).reason

    assert (found.outlook, "is being updated" in found.detail) == (MAY_START, True)


def test_waiting_may_help_beside_a_node_pool_of_another_program():
    theirs = {"spec": {"template": {"spec": {"nodeClassRef": {"group": "karpenter.example.com"}}}}}
    pool = read(merged(write(node_pool()), theirs))

    found = before_a_launch(pool, node("n", allocatable={"cpu": "4"}), cpu_pod("p", "6"))

    assert (found.cause, found.outlook, found.remedy) == ("TooLarge", MAY_START, "")
