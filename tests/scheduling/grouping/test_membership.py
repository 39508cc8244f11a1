"""Which job a pod is in, by its owners or by a PodGroup of Kubernetes."""

from itertools import permutations
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders.groups import member_of, pod_group
from dra_builders.shorthand import Json
from dra_cases.case_files import load_yaml
from dra_scheduling.cluster import Cluster
from dra_scheduling.grouping.pod_grouper import PodGrouper, WorkloadKey, is_empty_relay
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_NAME
from dra_scheduling.jobs.job import POD_GROUP, DisruptionMode, Job
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.jobs.owners.owner_kinds import OWNER_KINDS, watched_owners
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import MANAGED_BY, PodGroup, PodGroupSpec, PriorityClass
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import KINDS, InvalidObjectError, KubernetesObject, key_of, read, write_value

CASES = load_yaml(Path(__file__).with_name("owners.yaml").read_text())
VERSIONS = {one.kind: f"{one.group}/v1" for one in OWNER_KINDS} | {
    kind: api for api, kind in KINDS if "x-k8s.io" not in api and "volcano" not in api
}
WATCHED = {one.kind: one for one in watched_owners(["Step=example.com/v2/steps", "Flow=example.com/v2/flows"])}
CLASSES = [
    PriorityClass(ObjectMeta(name=name), value)
    for name, value in {"train": 50, "build": 100, "inference": 125, "system-node-critical": 10**9}.items()
]
QUEUE = Queue(ObjectMeta(name="q"))
IN_GROUP = {"schedulingGroup": {"podGroupName": "g"}}


def owned(kind: str, owner: str = "", spec: Json | None = None, **metadata: object) -> KubernetesObject:
    names = {"name": "x", "uid": "u"}
    owners = [{"apiVersion": VERSIONS.get(owner, "example.com/v1"), "kind": owner, "controller": True, **names}]
    whole = {**names, "namespace": "default", "ownerReferences": owners if owner else [], **metadata}
    return read({"apiVersion": VERSIONS[kind], "kind": kind, "metadata": whole, "spec": spec or {}})


def cluster_with(*values: KubernetesObject, grouping: Grouping = Grouping.WATCHED) -> Cluster:
    cluster = Cluster(grouping=grouping)
    for value in values:
        cluster.apply(value)
    return cluster


def job_in(cluster: Cluster) -> Job:
    (pod,) = cluster.placements.pods.values()
    return cluster.jobs.job_of(pod)


def fault_in(cluster: Cluster) -> str:
    fault = job_in(cluster).fault
    return fault.message if fault else ""


def kubernetes_group(version: str, **spec: object) -> KubernetesObject:
    metadata, spec = {"name": "g", "namespace": "default"}, {"schedulingPolicy": {"gang": {"minCount": 3}}, **spec}
    return read({"apiVersion": f"scheduling.k8s.io/{version}", "kind": "PodGroup", "metadata": metadata, "spec": spec})


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_owners_decide_the_job_in_any_order_of_arrival(case: Json) -> None:
    kinds = list(case["chain"])
    chain = [
        owned(kind, owner, case.get("spec"), labels=case["chain"][kind])
        for kind, owner in zip(kinds, [*kinds[1:], ""], strict=True)
        if (VERSIONS.get(kind), kind) in KINDS and kind not in WATCHED
    ]
    for order in permutations([*chain, *relays_of(case["chain"]), QUEUE]):
        cluster = cluster_with(*order[:2], *CLASSES, *order[2:])
        job = job_in(cluster)
        assert (
            f"{job.key.name} {job.queue} {job.priority} {job.fault.reason if job.fault else ''}".strip() == case["job"]
        )
        for value in order:
            cluster.remove(type(value), key_of(value))
        assert list(cluster.jobs) == []


def relays_of(chain: dict[str, Json], uid: str = "u") -> list[PodGroup]:
    """Returns what the role podgroups writes for the custom kinds of a chain."""
    grouper = PodGrouper(frozenset(), WATCHED.values())
    for kind, owner in zip(chain, [*list(chain)[1:], ""], strict=True):
        if kind in WATCHED:
            metadata = write_value(owned("Pod", owner, labels=chain[kind], uid=uid).metadata)
            raw = {"apiVersion": f"{WATCHED[kind].group}/v2", "kind": kind, "metadata": metadata}
            grouper.set_workload(WorkloadKey(WATCHED[kind], ObjectKey("default", "x")), raw)
            uid += "-owner"
    return [one for one in map(grouper.group, grouper.groups) if isinstance(one, PodGroup) and not is_empty_relay(one)]


def test_the_relay_of_an_earlier_owner_of_the_same_name_changes_nothing() -> None:
    (old,), (new,) = (relays_of({"Workflow": {"project": uid}}, uid) for uid in ("earlier", "u"))
    cluster, queues = cluster_with(owned("Pod", "Workflow"), new, old), []

    for relay in (old, new):
        queues.append(job_in(cluster).queue)
        cluster.remove(PodGroup, relay.key)

    assert (*queues, job_in(cluster).queue) == ("u", "u", "default-queue")


def test_without_queues_a_pod_keeps_its_own_priority() -> None:
    assert job_in(cluster_with(*CLASSES, owned("Pod", labels={"priorityClassName": "build"}))).priority == 0


@pytest.mark.parametrize("kind", ["Job", "ReplicaSet", "StatefulSet"])
def test_a_pod_waits_for_its_owner_and_is_woken_by_it(kind: str) -> None:
    pod, woken = owned("Pod", kind), list[object]()
    cluster = cluster_with(pod, owned(kind, uid="an-earlier-one"))
    cluster.jobs.watchers.append(woken.extend)
    assert "has not been seen" in fault_in(cluster)

    cluster.apply(owned(kind))

    assert (fault_in(cluster), woken) == ("", [pod])


@pytest.mark.parametrize(("owner", "grouping"), [("Job", Grouping.SNAPSHOT), ("PyTorchJob", Grouping.OFF)])
def test_a_pod_does_not_wait_for_what_cannot_come(owner: str, grouping: Grouping) -> None:
    assert fault_in(cluster_with(owned("Pod", owner), grouping=grouping)) == ""


@pytest.mark.parametrize(("labels", "minimum"), [(MANAGED_BY, 1), ({}, 3)], ids=["ours", "foreign"])
def test_our_group_ends_when_its_owner_no_longer_asks_for_a_gang(labels: Json, minimum: int) -> None:
    queue = {"kai.scheduler/queue": "q"}
    group = PodGroup(ObjectMeta(name="pg-x-u", namespace="default", labels=labels), PodGroupSpec(min_member=3))
    gang = owned("Job", labels=queue, annotations={"kai.scheduler/batch-min-member": "3"})
    cluster = cluster_with(group, gang, owned("Pod", "Job", creationTimestamp="2030-01-01T00:00:00Z"))

    cluster.apply(owned("Job", labels=queue))
    assert job_in(cluster).root.minimum == minimum
    cluster.apply(gang)
    assert job_in(cluster).root.minimum == 3


def test_owners_in_a_cycle_do_no_harm() -> None:
    assert fault_in(cluster_with(owned("Pod", "Job"), owned("Job", "CronJob"), owned("CronJob", "Job"))) == ""


def test_a_worker_finds_its_leader_worker_set_without_its_leader_pod() -> None:
    workers = owned("StatefulSet", "Pod", labels={LWS_NAME: "leaders"})
    leaders = owned("StatefulSet", "LeaderWorkerSet", name="leaders")

    cluster = cluster_with(owned("Pod", "StatefulSet", labels={LWS_GROUP: "3"}), workers, leaders)

    assert "pg-x-u-group-3 does not exist" in fault_in(cluster)


@pytest.mark.parametrize(
    ("version", "mode", "expected"),
    [
        ("v1alpha2", "Pod", DisruptionMode.SINGLE),
        ("v1alpha2", "PodGroup", DisruptionMode.ALL),
        ("v1beta1", {"single": {}}, DisruptionMode.SINGLE),
        ("v1beta1", {"all": {}}, DisruptionMode.ALL),
    ],
)
def test_both_versions_of_kubernetes_give_one_form(version: str, mode: object, expected: DisruptionMode) -> None:
    group = kubernetes_group(
        version, disruptionMode=mode, priority=9, schedulingConstraints={"topology": [{"key": "r"}]}
    )

    job = job_in(cluster_with(group, owned("Pod", spec=IN_GROUP, labels={"kai.scheduler/queue": "q"})))

    assert (job.root.minimum, job.root.constraint.required_topology_level) == (3, "r")
    assert (job.disruption, job.priority, job.queue) == (expected, 9, "q")


@pytest.mark.parametrize(
    ("policy", "text"),
    [({}, "is invalid"), ({"gang": {}}, "is invalid"), ({"future": {}}, "unknown field spec.schedulingPolicy.future")],
)
def test_a_group_of_kubernetes_that_cannot_be_honoured_holds_its_pods(policy: Json, text: str) -> None:
    group = kubernetes_group("v1beta1", schedulingPolicy=policy)

    assert text in fault_in(cluster_with(group, owned("Pod", spec=IN_GROUP)))


@pytest.mark.parametrize(
    ("version", "spec"),
    [
        ("v1beta1", {"workloadRef": {"workloadName": "x"}}),
        ("v1alpha2", {"podGroupTemplateRef": {"workload": {"workloadName": "x"}}}),
    ],
)
def test_a_group_is_in_the_queue_of_its_workload(version: str, spec: Json) -> None:
    workload = owned("Workload", labels={"kai.scheduler/queue": "q"})
    for order in permutations([workload, kubernetes_group(version, **spec), owned("Pod", spec=IN_GROUP)]):
        cluster = cluster_with(*order)
        assert job_in(cluster).queue == "q"
        cluster.remove(type(workload), key_of(workload))
        assert job_in(cluster).queue == "default-queue"


@pytest.mark.parametrize("top", ["", "b"], ids=["tree", "cycle"])
def test_a_tree_depends_on_its_groups_and_not_on_their_history(top: str) -> None:
    basic: Json = {"schedulingPolicy": {"basic": {}}}
    pod, groups = owned("Pod", spec=IN_GROUP), [kubernetes_group("v1beta1", parentCompositePodGroupName="b")]
    for name, parent in (("a", top), ("b", "a")):
        groups.append(owned("CompositePodGroup", name=name, spec=basic | {"parentCompositePodGroupName": parent}))
    for order in permutations(groups):
        cluster = cluster_with(pod, *order)
        assert job_in(cluster).key.name == "a"
        for index, gone in enumerate(order, 1):
            cluster.remove(type(gone), key_of(gone))
            fresh = cluster_with(*order[index:], pod)
            assert (job_in(cluster), set(cluster.jobs)) == (job_in(fresh), set(fresh.jobs))


def test_an_unknown_version_is_refused_by_name() -> None:
    with pytest.raises(InvalidObjectError, match="v9 is not supported"):
        kubernetes_group("v9")


def test_our_group_wins_over_that_of_kubernetes() -> None:
    pod = owned("Pod", spec=IN_GROUP, **member_of("g"))

    assert job_in(cluster_with(kubernetes_group("v1beta1"), read(pod_group("g", {})), pod)).key.kind == POD_GROUP


def test_a_group_of_another_namespace_cannot_be_joined() -> None:
    cluster = cluster_with(read(pod_group("g", {"namespace": "other"})), owned("Pod", **member_of("g")))

    assert fault_in(cluster) == "PodGroup default/g does not exist"


def test_a_relay_that_loses_its_owner_is_an_ordinary_group() -> None:
    (relay,) = relays_of({"Workflow": {"project": "q"}}, "u")
    orphan = PodGroup(replace(relay.metadata, owner_references=()))
    cluster = cluster_with(owned("Pod", "Workflow"), relay, orphan)
    assert (job_in(cluster).queue, len(cluster.jobs.groups)) == ("default-queue", 1)

    cluster.apply(relay)
    assert (job_in(cluster).queue, len(cluster.jobs.groups)) == ("q", 0)


@pytest.mark.parametrize(("spec", "grace"), [({}, -1), ({"stalenessGracePeriod": "9s"}, 9)])
def test_a_group_that_grove_has_written_is_left_to_grove_by_default(spec, grace):
    group = owned("Pod", "PodGang", name="g").metadata
    raw = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": write_value(group), "spec": spec}

    assert job_in(cluster_with(read(raw), owned("Pod", **member_of("g")))).staleness_grace == grace


@pytest.mark.parametrize(("queue", "priority", "jobs"), [("q", 5, 1), ("", 0, 1), ("", 5, 2)])
def test_a_spark_driver_shares_its_job_unless_that_would_lend_its_priority_outside_a_queue(queue, priority, jobs):
    labels = {"spark-app-selector": "app", "kai.scheduler/queue": queue}
    driver = owned(
        "Pod", "SparkApplication", {"priority": priority}, name="d", labels=labels | {"spark-role": "driver"}
    )
    executor = owned("Pod", "Pod", labels=labels | {"spark-role": "executor"})

    index = cluster_with(driver, executor).jobs

    assert len({index.job_of(driver).key, index.job_of(executor).key}) == jobs
    assert (index.is_replaced(driver), index.comes_back(executor)) == (False, True)


def test_a_new_worker_finds_its_segment_in_a_group_of_kai():
    segments = [{"name": f"worker-{index}", "parent": "worker", "minMember": 2} for index in range(2)]
    metadata = write_value(owned("Pod", "PyTorchJob", name="pg-x-u").metadata)
    raw = {"metadata": metadata, "spec": {"subGroups": [{"name": "worker"}, *segments]}}
    labels = {"training.kubeflow.org/replica-type": "worker", "training.kubeflow.org/replica-index": "3"}
    pod = owned("Pod", "PyTorchJob", labels=labels)

    cluster = cluster_with(read({"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", **raw}), pod)

    assert cluster.jobs.leaf_of(job_in(cluster), pod) == "worker-1"
