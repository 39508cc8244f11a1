"""Runs of equal pods give the nodes and devices that single attempts give, and ask far less."""

import cProfile
import random
from typing import ClassVar

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.sampling import sample_size
from dra_loop.loop import Loop
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster.pod_placement import NO_HINTS, decide_pod
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.pod_class import FEW_CLASSES, FEW_NODES
from dra_scheduling.fit.ranking.best_node import best_node
from dra_scheduling.fit.ranking.runs import Runs
from dra_scheduling.fit.rule import Rule, refused
from dra_scheduling.fit.rules import RULES
from dra_scheduling.fit.scoring.device_waste import UsualNeed
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.jobs.gang_nodes import NodeHold
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.wire import read

ROOT = "resource.kubernetes.io/pcieRoot"
SHARED = {"shared": True, "has": {"milli": 1000}}
IN_A = 'device.attributes["a"].model == "a"'
OF_APP = {"labels": {"app": "x"}}
DEVICES = (
    *[{"gpus": 1, "by": "name"}, {"gpus": 1}] * 3,
    {"gpus": 2},
    {},
    {"wants": [{"name": "r", "where": [IN_A]}]},
    {"wants": [{"name": "r", "takes": {"milli": 300}}]},
    {"wants": [{"name": "r", "first": [{"name": "two", "count": 2}, {"name": "one"}]}]},
    {"wants": {"requests": ["r", "s"], "match": [[ROOT, []]]}},
)
RULES_OF_PODS = (
    *[{}] * 12,
    {"selector": {"zone": "z1"}},
    {"prefers": [{"zone": ["z2"]}]},
    {"tolerates": ["t"]},
    {"ports": [80]},
    {"priority": 10},
    OF_APP | {"spread": [{"by": "zone", "of": {"app": ["x"]}}]},
    OF_APP | {"anti": [{"by": "host", "of": {"app": ["x"]}, "weight": 10}]},
)


class FewNeighbours(Rule[int]):
    """Reads what no rule of ours does: a node's name says how many pods it takes, and their number gives a score."""

    name: ClassVar[str] = "FewNeighbours"

    def signature(self, pod, _view):
        return None

    def prepare(self, wanted, _):
        return 2

    def filter(self, prepared, host):
        return refused("Crowded", "crowded") if len(host.charges) >= prepared + int(host.node.name[1:]) % 4 else None

    def score(self, wanted, _):
        return RuleScore(count=lambda one: len(one.state.charges) % 3 > 0, weight=1)


class CountedRuns(Runs):
    followers = 0

    def follow(self, pod_class, budget):
        found = super().follow(pod_class, budget)
        self.followers += found is not None and found.placement is not None
        return found


class SingleAttempts(Loop):
    """No attempt knows of the one before it."""

    def allocating(self, pod):
        self.cluster.runs = Runs(self.cluster.node_signatures)


def objects_of(world):
    return [read(raw) for raw in gpu_manifests(world)]


class World:
    """Bursts of equal pods on nodes of a few makes. Between any two calls of `decide`, something may happen."""

    def __init__(self, seed, make):
        self.chance = chance = random.Random(seed)
        self.variety, self.log, self.running = chance.choice([0.03, 0.15]), [], []
        settings = SchedulerSettings(
            profile=chance.choice(["pack"] * 4 + ["kube"]),
            cooldown_seconds=chance.choice([0, 100]),
            reservation_seconds=30,
        )
        rules = (*RULES, FewNeighbours()) if chance.random() < 0.15 else RULES
        self.loop = make(map(read, gpu_classes()), settings, NOW, rules=rules)
        self.loop.cluster.runs = self.runs = CountedRuns(self.loop.cluster.node_signatures)
        self.queues = chance.choice([{}, {"q": 8, "r": 8}, {"q": {"quota": 4, "limit": 9}, "r": 40}])
        self.loop.put(*objects_of({"quotas": self.queues}))
        self.usual, self.names = chance.choice([{}, {}, SHARED]), [f"n{number}" for number in range(12)]
        for name in self.names:
            self.put_node(name)

    def pick(self, usual, *others):
        return self.chance.choice(others) if self.chance.random() < self.variety else usual

    def put_node(self, name):
        node = {"cpu": self.pick(16, 7), "labels": {"zone": self.pick("z1", "z2")}, "taints": self.pick([], ["t"])}
        node["taints"] = [f"{key}:NoSchedule" for key in node["taints"]]
        roots, models, more = (
            self.chance.choice(["0101", "0101", "0001"]),
            self.pick("abaa", "aaab"),
            self.pick(self.usual, {}),
        )
        devices = [{"name": f"g{n}", "is": {ROOT: f"pci{roots[n]}", "model": models[n]}, **more} for n in range(4)]
        reach = "all" if self.chance.random() < self.variety / 20 else name
        pool = {"name": name, "pool": name, "node": reach, "devices": devices}
        self.loop.put(*objects_of({"nodes": {name: node}, "slices": [pool]}))

    def end_pod(self, _):
        if self.running:
            self.loop.api.delete(self.running.pop(self.chance.randrange(len(self.running))))

    def hold(self, name):
        self.loop.cluster.gang_nodes.update({name: NodeHold(JobKey("default", "gang", "PodGroup"), 0, ())})

    def wait(self, _):
        self.loop.now += 40

    def burst(self, number):
        choice = self.chance.choice
        pod = {"cpu": choice([1, 1, 2, 3]), **choice(DEVICES), **choice(RULES_OF_PODS)}
        pod |= {"queue": choice(list(self.queues))} if self.queues else {}
        large = {f"large{number}": pod | {"cpu": 15}} if self.chance.random() < 0.3 else {}
        self.loop.put(*objects_of({"pods": {f"p{number}": pod | {"count": self.chance.randint(8, 22)}, **large}}))
        for _ in range(6):
            decisions = self.loop.decide(choice([75, 250, 1000]))
            self.log.append(decisions)
            for one in decisions.assignments:
                self.running.append(one.pod)
                # Mostly the writes lag behind.
                self.loop.bind(one) if self.chance.random() < 0.3 else self.loop.answer(one.pod)
            if self.chance.random() < 0.4:
                choice([self.put_node, self.hold, self.wait, *[self.end_pod] * 4])(choice(self.names))

    def play(self):
        for number in range(3):
            self.burst(number)
        return self


def test_runs_give_the_nodes_and_devices_of_single_attempts():
    followers, seeds = 0, sample_size(12)
    for seed in range(seeds):
        in_runs, single = World(seed, Loop).play(), World(seed, SingleAttempts).play()
        assert in_runs.log == single.log, seed
        assert not single.runs.followers
        followers += in_runs.runs.followers
    assert followers >= 5 * seeds


def fleet(nodes, pods, make=Loop, **ports):
    world = {"nodes": {f"n{number:02}": {"gpus": 8, "cpu": 64} for number in range(nodes)}, "pods": pods}
    return make([*map(read, gpu_classes()), *objects_of(world)], now=NOW, **ports)


def first_device(assignment):
    return assignment.claims[0].allocation.devices.results[0].device


def calls_in_decide(loop, *functions):
    with cProfile.Profile() as profile:
        decisions = loop.decide()
    counts = {entry.code: entry.callcount for entry in profile.getstats()}
    return decisions, [counts.get(function.__code__, 0) for function in functions]


def test_equal_pods_take_one_ranking_a_node_and_only_the_first_nodes_are_asked_for_each():
    loop = fleet(10, {"p": {"count": 80, "gpus": 1}})
    decisions, (rankings, evaluations) = calls_in_decide(loop, best_node, Evaluator.evaluate)
    assert len(decisions.assignments) == 80
    assert rankings == 10 + 2
    assert evaluations < 10 + 3 * 8


def test_a_run_also_spares_the_ranking_by_signatures():
    others = {f"large{number}": {"cpu": 100 + number, "priority": 1} for number in range(FEW_CLASSES)}
    loop = fleet(FEW_NODES + 1, {**others, "p": {"count": 16, "gpus": 1}})
    decisions, (rankings,) = calls_in_decide(loop, best_node)
    assert sorted(one.node for one in decisions.assignments) == ["n00"] * 8 + ["n01"] * 8
    assert rankings == FEW_CLASSES + 4


def test_an_added_rule_is_asked_for_each_pod_on_each_node():
    loop = fleet(4, {"p": {"count": 20, "gpus": 1}}, rules=(*RULES, FewNeighbours()))
    nodes = [one.node for one in loop.decide().assignments]
    assert [nodes.count(name) for name in loop.cluster.nodes] == [2, 3, 4, 5]


def differently_laid_out(loop):
    for number, roots in enumerate(["0011", "0011", "0011", "0010"]):
        devices = [{"name": f"g{n}", "is": {ROOT: f"pci{root}"}} for n, root in enumerate(roots)]
        name = f"n{number:02}"
        loop.put(*objects_of({"slices": [{"name": name, "pool": name, "node": name, "devices": devices}]}))


def differently_tainted(loop):
    for name, device in (("n00", "g7"), ("n01", "g7"), ("n02", "g7"), ("n03", "g0")):
        loop.put(*objects_of({"devicetaints": {name: {"taint": "broken:NoSchedule", "pool": name, "device": device}}}))


def in_cooldown(loop):
    *others, pod = objects_of({"pods": {"gone": {"gpus": 1, "runs": "n03"}}})
    loop.put(*others, pod)
    for value in (pod, *others):
        loop.remove(value)


@pytest.mark.parametrize("change", [differently_laid_out, differently_tainted, in_cooldown])
def test_a_node_with_the_same_verdicts_may_still_give_other_devices(change):
    found = []
    for make in (Loop, SingleAttempts):
        loop = fleet(4, {}, make, settings=SchedulerSettings(cooldown_seconds=100))
        change(loop)
        loop.put(*objects_of({"pods": {"p": {"count": 32, "gpus": 1}}}))
        found.append(loop.decide())
    assert found[0] == found[1]
    usual, other = ([first_device(one) for one in found[0].assignments if one.node == node] for node in ("n02", "n03"))
    assert usual != other


def decided(cluster, pod):
    return decide_pod(cluster, pod, SearchBudget(), NO_HINTS)[0]


def placed(cluster, pod):
    cluster.assume(assignment := decided(cluster, pod))
    return assignment


def test_a_new_mix_of_pods_ends_what_earlier_nodes_have_said():
    cluster = fleet(5, {"p": {"count": 14, "gpus": 1, "cpu": 12}}).cluster
    pods = cluster.pending()
    assert [placed(cluster, pod).node for pod in pods[:10]] == ["n00"] * 5 + ["n01"] * 5
    # A third pod on a node would leave less than 6 cpus for each free device.
    cluster.waste.set_mix((UsualNeed(source="a", cpu=6000),))
    cluster.changes.everything_changed()
    assert [placed(cluster, pod).node for pod in pods[10:]] == ["n02", "n02", "n03", "n03"]


def test_an_answer_that_is_not_assumed_or_only_tried_does_not_move_a_run_on():
    cluster = fleet(3, {"p": {"count": 24, "gpus": 1}}).cluster
    pods = cluster.pending()
    for pod in pods[:16]:
        placed(cluster, pod)
    assert [first_device(placed(cluster, pod)) for pod in pods[16:19]] == ["g0", "g1", "g2"]
    decided(cluster, pods[19])
    assert first_device(placed(cluster, pods[20])) == "g3"
    tried = decided(cluster, pods[21])
    with cluster.statement():
        cluster.assume(tried)
    assert first_device(placed(cluster, pods[22])) == "g4"
