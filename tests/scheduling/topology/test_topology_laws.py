"""A cluster with a history answers like a fresh one, and both like the definitions; also in trials and after them."""

from copy import deepcopy
from random import Random

from hypothesis import given
from hypothesis import strategies as st

from dra_builders.shorthand import Json
from dra_cases.naive_topology import NaiveTopology
from dra_cases.shorthand_cluster import ShorthandCluster
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster.plugin_results import node_scores
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.fit.scoring.profiles import KUBE_SCHEDULER, PACK
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.assignments import Assignment

NODES, NAMESPACES, ASKING = "abcdef", ("default", "lab"), ("ask-0", "ask-1", "ask-2")
SELECTORS = (
    *({"app": wanted} for wanted in ("x", "x", "y", ["x", "y"], ["!x"], {"operator": "Exists"})),
    {"app": "x", "tier": {"operator": "DoesNotExist"}},
    {},
)
WEIGHTS: tuple[Json, ...] = ({}, {"weight": 3}, {"weight": 20})
SCOPES: tuple[Json, ...] = (
    {},
    {},
    {"namespaces": list(NAMESPACES)},
    {"namespaceSelector": {"matchLabels": {"team": "x"}}},
)


class RandomHistory:
    """A cluster, and the same world in shorthand."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.profile = self.random.choice((PACK, KUBE_SCHEDULER))
        self.world: Json = {
            "namespaces": {name: {"labels": self.labels("team")} for name in NAMESPACES},
            "nodes": {name: self.node(name) for name in NODES[:-1]},
            "pods": {name: self.pod() for name in (*ASKING, "spare-0", "spare-1")}
            | {f"first-{number}": self.running() for number in range(4)},
        }
        self.cluster = ShorthandCluster(profile=self.profile)
        self.cluster.add(**self.world)

    def labels(self, *keys: str) -> Json:
        return {key: self.random.choice("xxyz") for key in keys if self.random.random() < 0.85}

    def node(self, name: str) -> Json:
        choice = self.random.choice
        taints = choice(
            ([], [], [], ["hard:NoSchedule"], ["p:PreferNoSchedule"], ["p:PreferNoSchedule", "q:PreferNoSchedule"])
        )
        return {"labels": {"host": name, **self.labels("zone", "rack")}, "taints": taints, "cpu": choice((32, 64))}

    def terms(self) -> list[Json]:
        choice = self.random.choice
        return [{"by": choice(("host", "zone", "rack")), "of": choice(SELECTORS)} for _ in range(choice((0, 0, 1, 2)))]

    def pod(self) -> Json:
        choice, policies = self.random.choice, ("Honor", "Ignore")
        return {
            "namespace": choice(("default", "default", *NAMESPACES)),
            "labels": self.labels("app", "tier"),
            "selector": choice(({}, {}, {"rack": "x"})),
            "affinity": [term | choice(SCOPES) | choice(WEIGHTS) for term in self.terms()],
            "anti": [term | choice(SCOPES) | choice(WEIGHTS) for term in self.terms()],
            "spread": [
                term
                | {"soft": choice((True, False)), "maxSkew": choice((1, 1, 2)), "minDomains": choice((1, 1, 3))}
                | {"nodeAffinityPolicy": choice(policies), "nodeTaintsPolicy": choice(policies)}
                for term in self.terms()
            ],
        }

    def running(self) -> Json:
        return self.pod() | {"runs": self.random.choice(NODES)}

    def put(self, word: str, name: str, said: Json) -> ClusterEvent:
        self.world[word][name] = said
        return self.cluster.add(**{word: {name: said}})

    def change(self, step: int) -> ClusterEvent:
        choice, pods = self.random.choice, self.world["pods"]
        node, pod = choice(NODES), choice([name for name in pods if "runs" in pods[name]] or [""])
        match self.random.randrange(8):
            case 0:
                return self.put("nodes", node, self.node(node))
            case 1:
                self.world["nodes"].pop(node, None)
                return self.cluster.remove(Node, ObjectKey("", node))
            case 2:
                return self.put("namespaces", choice(NAMESPACES), {"labels": self.labels("team")})
            case 3 if pod:
                return self.cluster.remove(Pod, ObjectKey(pods.pop(pod)["namespace"], pod))
            case 4 if pod:
                return self.put("pods", pod, pods[pod] | choice(({"labels": self.labels("app")}, {"deleting": True})))
            case _:
                return self.put("pods", f"later-{step}", self.running())

    def try_something(self, trial: Statement) -> None:
        choice, pods, nodes = self.random.choice, self.world["pods"], self.world["nodes"]
        name, node = choice([one for one in pods if one not in ASKING] or [""]), choice(NODES)
        if not name or node not in nodes:
            return
        pod = self.cluster.named(name)
        match self.random.randrange(5), "runs" in pods[name]:
            case 0, _:
                trial.close(node)
                del nodes[node]
            case 1, True if not pods[name].get("deleting"):
                trial.evict(pod, EvictedAs.GONE)
                trial.restore(pod)
            case 2, True:
                trial.evict(pod, EvictedAs.TERMINATING)
                pods[name]["deleting"] = True
            case _, True:
                trial.evict(pod, EvictedAs.GONE)
                del pods[name]
            case 1 | 2, _:
                trial.promise(Assignment(pod=pod, node=node), ())
                pods[name]["nominated"] = node
            case _:
                trial.assume(Assignment(pod=pod, node=node))
                pods[name]["runs"] = node

    def check(self, trial: Statement) -> dict[str, list[str]]:
        """Compare with the definitions; return the feasible nodes of each asking pod, the best first."""
        nodes, pods = self.world["nodes"], self.world["pods"]
        placed, with_nominated = (
            NaiveTopology(nodes, self.world["namespaces"], [one for one in layer if one.get("runs") in nodes])
            for layer in (pods.values(), ({"runs": one.get("nominated"), **one} for one in pods.values()))
        )
        found = {}
        for name in ASKING:
            pod, pod_class = pods[name], self.cluster.class_of(name)
            feasible = found[name] = list(trial.evaluate(pod_class))
            assert set(feasible) == {
                node
                for node, said in nodes.items()
                if "hard:NoSchedule" not in said["taints"] and pod["selector"].items() <= said["labels"].items()
                if placed.admits(pod, node) and with_nominated.admits(pod, node)
            }
            assert feasible == list(node_scores(self.cluster, pod_class))
            scores = {rule: score.of_nodes(feasible) for rule, score in pod_class.domain_scores.items()}
            zeros = dict.fromkeys(feasible, 0)
            assert scores.get("InterPodAffinity", zeros) == placed.affinity_scores(pod, feasible)
            assert scores.get("PodTopologySpread", zeros) == placed.spread_scores(pod, feasible)
        return found

    def check_with_trial(self) -> dict[str, list[str]]:
        with self.cluster.statement() as trial:
            world, point = deepcopy(self.world), trial.checkpoint()
            for _ in range(self.random.choice((0, 0, 1, 4))):
                self.try_something(trial)
                self.check(trial)
            trial.rollback(point)
            self.world = world
            return self.check(trial)


@given(st.integers(0, 2**32))
def test_warm_and_cold_answers_are_the_naive_ones_and_no_opening_is_missed(seed: int) -> None:
    history = RandomHistory(seed)
    before = history.check_with_trial()
    for step in range(8):
        change = history.change(step)
        now = history.check_with_trial()
        if any(set(now[name]) - set(before[name]) for name in ASKING):
            assert change & (ClusterEvent.NODE | ClusterEvent.DOMAINS)
        before = now
    cold = ShorthandCluster(profile=history.profile)
    cold.add(**history.world)

    assert history.cluster.place() == cold.place()


def test_the_order_of_hundreds_of_nodes_survives_many_placements_and_replaced_nodes() -> None:
    random, cluster = Random(1), ShorthandCluster(profile=KUBE_SCHEDULER)
    web = {"labels": {"app": "web"}, "spread": [{"by": "zone", "of": {"app": "web"}, "soft": True}]}
    for turn in range(8):
        for name in random.sample(sorted(cluster.nodes), len(cluster.nodes) // 2):
            cluster.remove(Node, ObjectKey("", name))
        cluster.add(
            nodes={f"n{turn}-{one}": {"cpu": 4 + one % 9, "labels": {"zone": f"z{one % 5}"}} for one in range(150)}
        )
        cluster.place(**{f"web-{turn}-{one}": web for one in range(60)})
        pod_class = cluster.class_of("web-0-0")
        with cluster.statement() as trial:
            assert list(trial.evaluate(pod_class)) == list(node_scores(cluster, pod_class))
