"""Kinds of nodes answer as a look at every node does, and ask far fewer nodes."""

import random
from collections import Counter
from copy import deepcopy

import pytest
from msgspec.structs import replace

from dra_builders import gpu_worlds, manifests
from dra_builders import storage_manifests as storage
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import gpu_resource
from dra_cases.sampling import sample_size
from dra_scheduling.allocation.allocator import allocate, fulfil
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NO_HINTS, NodeHints, decide_pod
from dra_scheduling.cluster.pod_prechecks import nodes_that_may_help, present_class
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.plugins.node_affinity import NodeSelectorRule
from dra_scheduling.fit.pod_class import FEW_CLASSES, FEW_NODES
from dra_scheduling.fit.ranking.signature_ranking import judge_by_signature
from dra_scheduling.fit.scoring.device_waste import SoughtDevices, UsualNeed
from dra_scheduling.fit.scoring.profiles import PACK, Tiers, profile_named
from dra_scheduling.jobs.gang_nodes import NodeHold
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read

DRIVER, RESOURCE, BUDGET = "gpu.example.com", "example.com/gpu", SearchBudget()
IMAGE = "example.com/pulled:1"
SHARED = {"allowMultipleAllocations": True, "capacity": {"milli": {"value": "1000"}}}
PARTITION = SHARED | {"consumesCounters": [{"counterSet": "card", "counters": {"m": {"value": "2"}}}]}
IN_A = {"matchExpressions": [{"key": "zone", "operator": "In", "values": ["a"]}]}
SPECS = (
    *[{}] * 4,
    {"tolerations": [{"key": "t", "operator": "Exists"}]},
    {"nodeSelector": {"zone": "a"}},
    *[{"containers": [manifests.container("main") | {"image": IMAGE}]}] * 2,
    {
        "affinity": {
            "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 5, "preference": IN_A}]}
        }
    },
)
NODE_SPECS = (
    *[{}] * 6,
    {"unschedulable": True},
    *({"taints": [{"key": "t", "effect": effect}]} for effect in ("NoSchedule", "PreferNoSchedule")),
)


def has(attribute, value):
    return f'device.attributes["{DRIVER}"].{attribute} == "{value}"'


def new_cluster(profile=PACK):
    cluster = Cluster(profile=profile)
    cluster.apply(read(manifests.device_class(DRIVER, f'device.driver == "{DRIVER}"', extended=RESOURCE)))
    return cluster


def gpus(name, count, more=SHARED, slices=1, **attributes):
    devices = [manifests.device(f"gpu-{n}", uuid=f"{name}-{n}", **attributes) | more for n in range(count)]
    pool = manifests.pool(name, count=slices)
    counters = {"sharedCounters": [{"name": "card", "counters": {"m": {"value": "2"}}}]} if more is PARTITION else {}
    return read(manifests.resource_slice(name, driver=DRIVER, pool=pool, devices=devices, nodeName=name, **counters))


def add_pod(cluster, name, cpu, *requests, memory=1, limits=None, **spec):
    made = manifests.pod(name, *([manifests.from_template("gpu", "gpu")] if requests else []), limits=limits, **spec)
    made = deepcopy(made)
    made["metadata"] |= {"namespace": "default", "uid": name}
    made["spec"]["containers"][0]["resources"]["requests"] = {"cpu": str(cpu), "memory": f"{memory}Gi"}
    if requests:
        made["status"] = {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": name}]}
        claim = manifests.claim(name, *requests)
        owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name, "controller": True}
        claim["metadata"] |= {"namespace": "default", "uid": f"{name}-gpu", "ownerReferences": [owner]}
        cluster.apply(read(claim))
    cluster.apply(read(made))
    return cluster.pod(ObjectKey("default", name))


def share(milli, *selectors, name="gpu", count=1):
    return manifests.request(name, DRIVER, *selectors, count=count, capacity={"requests": {"milli": str(milli)}})


def by_every_node(cluster, pod):
    """The best node or the summary, from a ranking that has kept nothing."""
    fresh = present_class(cluster, pod).apart(pod)
    evaluate = Evaluator(fresh, cluster.nodes, cluster.node_signatures.devices).evaluate
    fresh.ranking.refresh(cluster.nodes, cluster.changes, evaluate)
    return fresh.ranking.best(cluster.changes, evaluate) or fresh.ranking.summary()


def place(cluster, pod, hints=NO_HINTS):
    outcome, _ = decide_pod(cluster, pod, BUDGET, hints)
    if isinstance(outcome, Assignment):
        cluster.assume(outcome)
    return outcome


class History:
    """A small cluster in which anything may change between two pods."""

    def __init__(self, seed, profile):
        self.chance = chance = random.Random(seed)
        self.cluster, self.names, self.placed = new_cluster(profile_named(profile)), [f"n{n}" for n in range(14)], []
        self.variety = chance.choice([0.1, 0.5])
        for name in self.names:
            self.put_node(name)
            self.put_slice(name)
        self.shapes = [self.shape() for _ in range(10)]

    def pick(self, usual, *others):
        return self.chance.choice(others) if self.chance.random() < self.variety else usual

    def shape(self):
        choice = self.chance.choice
        selectors = choice([(), (), (has("model", "a"),), (has("vendor", "b"),)])
        one = share(choice([300, 500, 1000]), *selectors, count=choice([1, 1, 2]))
        whole = manifests.request("gpu", DRIVER, *selectors)
        requests = choice([(), (one,), (one,), (one,), (whole,), (one, share(400, name="more"))])
        limits = {RESOURCE: 1} if self.chance.random() < 0.2 else None
        return (choice([1, 2, 3, 6]), *requests), {"memory": choice([1, 4, 12]), "limits": limits, **choice(SPECS)}

    def put_node(self, name):
        room = {"cpu": self.pick("8", "4"), "memory": self.pick("16Gi", "8Gi"), **self.pick({}, {RESOURCE: "2"})}
        made = manifests.node(name, labels={"zone": self.pick("a", "b")}, resources=room)
        made["status"]["images"] = self.pick([], [], [{"names": [IMAGE], "sizeBytes": 5_000_000_000}])
        self.cluster.apply(read(made | {"spec": self.pick({}, *NODE_SPECS)}))

    def put_slice(self, name):
        looks = {"model": self.pick("a", "b"), "vendor": self.pick("b", "c"), "slices": self.pick(1, 1, 1, 2)}
        more = self.pick(
            SHARED,
            {},
            PARTITION,
            PARTITION,
            {"capacity": SHARED["capacity"]},
            SHARED | {"capacity": {"milli": {"value": "600"}}},
        )
        self.cluster.apply(gpus(name, self.pick(2, 0, 1, 3), more, **looks))

    def remove_node(self, name):
        self.cluster.remove(Node, ObjectKey("", name))

    def remove_slice(self, name):
        self.cluster.remove(ResourceSlice, ObjectKey("", name))

    def taint_devices(self, name):
        spec = {"deviceSelector": {"pool": name}, "taint": {"key": "broken", "effect": "NoSchedule"}}
        head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceTaintRule", "metadata": {"name": "rule"}}
        self.cluster.apply(read(head | {"spec": spec}))

    def hold(self, name):
        self.cluster.gang_nodes.update({name: NodeHold(JobKey("PodGroup", "default", "gang"), 0, ())})

    def learn(self, _):
        sought = (
            SoughtDevices(expressions=(self.chance.choice([has("model", "a"), has("vendor", "c")]),), pressure=900),
        )
        self.cluster.waste.set_mix((UsualNeed(source=DRIVER, cpu=self.chance.choice([2000, 5000]), sought=sought),))
        self.cluster.changes.everything_changed()

    def end_pod(self, _):
        if self.placed:
            key = self.placed.pop(self.chance.randrange(len(self.placed)))
            self.cluster.remove(Pod, key)
            self.cluster.remove(ResourceClaim, key)

    def change(self):
        rare = [self.remove_node, self.remove_slice, self.taint_devices, self.hold, self.learn]
        if self.chance.random() < 0.5:
            self.chance.choice([*rare, *[self.put_node, self.put_slice, *[self.end_pod] * 3] * 2])(
                self.chance.choice(self.names)
            )


@pytest.mark.parametrize("profile", ["pack", "kube"])
@pytest.mark.parametrize("seed", range(sample_size(8)))
def test_groups_give_the_node_or_the_reasons_that_a_look_at_every_node_gives(seed, profile):
    history = History(seed, profile)
    cluster = history.cluster
    for number in range(100):
        history.change()
        asked, spec = history.chance.choice(history.shapes)
        pod = add_pod(cluster, f"p{number}", *asked, **spec)
        found, _ = judge_by_signature(cluster.node_signatures, present_class(cluster, pod), BUDGET)
        assert found == by_every_node(cluster, pod), number
        if (query := present_class(cluster, pod).needs.requested.query) and cluster.nodes:
            where = history.chance.choice(list(cluster.nodes.values())).place, cluster.pools, cluster.ledger
            assert replace(fulfil(query, *where), steps=0) == replace(allocate(query.claims, *where), steps=0)
        if isinstance(place(cluster, pod), Assignment):
            history.placed.append(pod.key)


class StorageHistory:
    """Nodes in zones and of models with quotas, which attach few or many volumes."""

    DISKS, NAMES = "disks.example.com", tuple(f"n{n}" for n in range(12))
    end_pod = History.end_pod

    def __init__(self, seed):
        self.chance, self.cluster, self.placed = random.Random(seed), Cluster(gpu=gpu_resource()), []
        models = [{"name": one, "quota": 5, "limit": 12, "nodeSelector": {"model": one}} for one in "ab"]
        in_a = [{"matchLabelExpressions": [{"key": storage.ZONE, "values": ["a"]}]}]
        self.put(
            manifests.device_class(gpu_worlds.GPU_CLASS, f'device.driver == "{DRIVER}"'),
            gpu_worlds.queue("limited", {"quota": 10, "spec": {"deviceResources": models}}),
            gpu_worlds.queue("free", {"quota": 10, "spec": {"deviceResources": [{"name": "b", "quota": 4}]}}),
            storage.csi_driver(self.DISKS, preventPodSchedulingIfMissing=True),
            storage.storage_class("anywhere", self.DISKS),
            storage.storage_class("in-a", self.DISKS, allowedTopologies=in_a),
        )
        self.bound("shared")
        for name in self.NAMES:
            self.put_node(name)
            self.put_limit(name)
            self.cluster.apply(gpus(name, 4, {}))

    def put(self, *made):
        for one in made:
            self.cluster.apply(read(one))

    def put_node(self, name):
        labels = {storage.ZONE: self.chance.choice("ab"), "model": self.chance.choice("aabc")}
        self.put(manifests.node(name, labels=labels, resources={"cpu": "8", "memory": "64Gi"}))

    def put_limit(self, name):
        if limit := self.chance.choice([0, 1, 3, 4, 5, 5, 64]):
            self.put(storage.csi_node(name, {self.DISKS: limit}))
        else:
            self.cluster.remove(CSINode, ObjectKey("", name))

    def claim(self, name, storage_class, **spec):
        made = storage.volume_claim(name, storage_class, **spec)
        made["metadata"] |= {"namespace": "default", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        self.put(made)
        return name

    def bound(self, name, zone="", labelled=""):
        where = {"nodeAffinity": storage.accessible_from(storage.ZONE, zone)} if zone else {}
        volume = storage.csi_volume(name, "anywhere", self.DISKS, **where)
        volume["metadata"]["labels"] = {storage.ZONE: labelled} if labelled else {}
        self.put(volume)
        return self.claim(name, "anywhere", volumeName=name)

    def next_pod(self, name):
        choice = self.chance.choice
        choice([self.put_node, self.put_limit, self.end_pod])(choice(self.NAMES))
        ways = (
            lambda _: "shared",
            lambda own: self.claim(own, choice(["anywhere", "in-a"])),
            lambda own: self.bound(own, zone=choice("abc")),
            lambda own: self.bound(own, labelled=choice("ab")),
        )
        volumes = storage.mounts(*(choice(ways)(f"{name}-{n}") for n in range(choice([0, 1, 1, 2, 3]))))
        request = manifests.request("gpu", gpu_worlds.GPU_CLASS, count=choice([1, 1, 4]))
        pod = add_pod(self.cluster, name, choice([1, 3, 7]), request, volumes=volumes)
        labels = {gpu_worlds.LABELS["queue"]: choice(["free", "free", "limited"])}
        self.cluster.apply(replace(pod, metadata=replace(pod.metadata, labels=labels)))
        return self.cluster.pod(pod.key)


@pytest.mark.parametrize("seed", range(sample_size(8)))
def test_groups_judge_pods_with_zonal_volumes_and_quotas_by_model_as_a_look_at_every_node_does(seed):
    history, judged = StorageHistory(seed), 0
    cluster = history.cluster
    for number in range(80):
        pod = history.next_pod(f"p{number}")
        if found := judge_by_signature(cluster.node_signatures, present_class(cluster, pod), BUDGET):
            judged += 1
            assert found[0] == by_every_node(cluster, pod), number
        if isinstance(place(cluster, pod), Assignment):
            history.placed.append(pod.key)
    assert judged > 40


def fleet(nodes, profile=PACK):
    cluster = new_cluster(profile)
    for name in (f"n{number:03}" for number in range(nodes)):
        cluster.apply(read(manifests.node(name, resources={"cpu": "32"})))
        cluster.apply(gpus(name, 2, model="a"))
    for number in range(FEW_CLASSES):
        present_class(cluster, add_pod(cluster, f"other-{number}", 100 + number))
    return cluster


def test_mixed_pods_cost_a_few_scores_each_however_many_nodes_and_classes_there_are():
    scored = []
    counting = Tiers("counting", {**PACK.terms, "count": lambda node: scored.append(node) or 0})
    cluster, chance = fleet(200, counting), random.Random(1)
    pods = [
        add_pod(cluster, f"p{n}", chance.randint(1, 16), share(chance.choice([250, 500, 1000]))) for n in range(900)
    ]
    outcomes = [place(cluster, pod) for pod in pods]
    assert 100 < sum(not isinstance(one, Assignment) for one in outcomes) < 400
    assert len(scored) < 4 * len(pods)
    assert not any(len(present_class(cluster, one.pod).ranking) for one in outcomes if not isinstance(one, Assignment))


def test_a_filter_is_asked_once_for_all_nodes_that_differ_only_in_room(monkeypatch):
    cluster, asked = fleet(FEW_NODES + 1), []
    for number, name in enumerate(cluster.nodes):
        place(cluster, add_pod(cluster, f"p{number}", 1, memory=number + 1), NodeHints(nominated=(name,)))
    monkeypatch.setattr(NodeSelectorRule, "filter", lambda _rule, _prepared, host: asked.append(host))

    place(cluster, add_pod(cluster, "a", 1, share(500), nodeSelector={"zone": "a"}))

    assert len(asked) < 4


def test_a_run_of_pods_with_volumes_keeps_to_the_limit_of_each_node():
    history = StorageHistory(0)
    cluster = history.cluster
    for name, limit in zip(history.NAMES, [64, 64, *[4] * 10], strict=True):
        history.put(storage.csi_node(name, {history.DISKS: limit}))
    disks = storage.mounts(*(history.claim(f"c{number}", "anywhere") for number in range(30)))
    pods = [add_pod(cluster, f"p{number}", 1, volumes=[disk | {"name": "data"}]) for number, disk in enumerate(disks)]

    nodes = Counter(place(cluster, pod).node for pod in pods)

    assert max(count for node, count in nodes.items() if node not in {"n0", "n1"}) == 4


def test_a_class_that_groups_refused_still_knows_which_nodes_could_help():
    cluster = fleet(FEW_NODES + 1)
    cluster.apply(read(manifests.node("large", resources={"cpu": "64"})))
    place(cluster, add_pod(cluster, "first", 40))
    pod = add_pod(cluster, "second", 40)
    assert place(cluster, pod).wake & ClusterEvent.ROOM
    assert list(nodes_that_may_help(cluster, pod, dict.fromkeys(cluster.nodes, ClusterEvent.ROOM))) == ["large"]


def test_only_the_nodes_in_question_are_asked_whether_they_could_help():
    cluster = fleet(FEW_NODES + 1)
    pod = add_pod(cluster, "large", 40)
    assert not isinstance(place(cluster, pod), Assignment)
    helping = nodes_that_may_help(cluster, pod, dict.fromkeys(("n000", "n001"), ClusterEvent.ROOM))

    assert calls_to(lambda: list(helping), Evaluator.evaluate) == [2]


def test_a_nominated_node_comes_before_the_best_kind():
    cluster = fleet(FEW_NODES + 1)
    assert place(cluster, add_pod(cluster, "a", 1, share(500)), NodeHints(nominated=("n007",))).node == "n007"


@pytest.mark.parametrize(
    ("requests", "spec"),
    [
        ((), {"nodeSelector": {manifests.HOSTNAME: "n007"}}),
        ((), {"containers": [manifests.container("main", ports=[{"containerPort": 80, "hostPort": 80}])]}),
        ((manifests.request("gpu", DRIVER, allocationMode="All"),), {}),
        ((share(500, f'device.attributes["{DRIVER}"].exists(name, name == "model")'),), {}),
    ],
    ids=["host name", "host port", "all devices", "any attribute"],
)
def test_pods_that_can_tell_nodes_of_a_kind_apart_are_left_to_the_ranking(requests, spec):
    cluster = fleet(FEW_NODES + 1)
    pod = add_pod(cluster, "a", 1, *requests, **spec)
    assert judge_by_signature(cluster.node_signatures, present_class(cluster, pod), BUDGET) is None
    best = by_every_node(cluster, pod)
    assert place(cluster, pod).node == best


def test_a_trial_leaves_no_trace_in_the_groups():
    cluster = fleet(FEW_NODES + 1)
    pods = [add_pod(cluster, f"p{number}", 20, share(1000)) for number in range(4)]
    assert place(cluster, pods[0]).node == "n000"
    with cluster.statement():
        assert [place(cluster, pod).node for pod in pods[1:3]] == ["n001", "n002"]
    assert place(cluster, pods[3]).node == "n001"


def test_a_selector_that_names_one_device_finds_it():
    cluster = fleet(FEW_NODES + 1)
    assert place(cluster, add_pod(cluster, "any", 1, share(500))).node == "n000"
    assert place(cluster, add_pod(cluster, "one", 1, share(500, has("uuid", "n042-1")))).node == "n042"


def test_of_equal_nodes_the_one_with_the_image_is_chosen():
    cluster, made = fleet(FEW_NODES + 1), manifests.node("n042", resources={"cpu": "32"})
    made["status"]["images"] = [{"names": [IMAGE], "sizeBytes": 50_000_000_000}]
    cluster.apply(read(made))
    pod = add_pod(cluster, "a", 1, containers=[manifests.container("main") | {"image": IMAGE}])
    assert judge_by_signature(cluster.node_signatures, present_class(cluster, pod), BUDGET) == ("n042", 0)


def test_a_lone_request_searches_once_for_all_nodes_on_which_as_many_devices_have_room():
    cluster = fleet(FEW_NODES + 1)
    for number, name in enumerate(cluster.nodes):
        place(cluster, add_pod(cluster, f"p{number}", 1, share(number + 1)), NodeHints(nominated=(name,)))
    assert decide_pod(cluster, add_pod(cluster, "one", 1, share(100)), BUDGET, NodeHints(nominated=("n000",)))[1] == 1


def test_of_two_groups_with_one_score_the_first_name_wins_also_after_a_node_has_changed_groups():
    cluster = fleet(FEW_NODES + 1)
    cluster.apply(read(manifests.node("n000", resources={"cpu": "32", "pods": "7"})))
    pod = add_pod(cluster, "a", 1)
    assert decide_pod(cluster, pod, BUDGET, NO_HINTS)[0].node == "n000"
    cluster.apply(read(manifests.node("a-new-one", resources={"cpu": "32"})))
    cluster.apply(gpus("a-new-one", 2, model="a"))
    assert decide_pod(cluster, pod, BUDGET, NO_HINTS)[0].node == "a-new-one"
