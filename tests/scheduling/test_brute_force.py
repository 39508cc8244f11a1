"""Tiny worlds with devices, volumes, affinity and spread at once, against a model that recounts everything."""

from collections import Counter
from random import Random

import pytest

from dra_builders.shorthand import Json
from dra_cases.random_demands import SEEDS, ZONES, random_supply, random_world
from dra_cases.turns import Play
from dra_loop.decide_pods import decide_pods
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.provisioning import plan
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.state.assignments import Assignment


class Model:
    """Reads the shorthand itself and shares no code with the scheduler."""

    def __init__(self, world: Json) -> None:
        self.world = world
        devices = {one["node"]: len(one["devices"]) for one in world["slices"]}
        self.nodes = {
            name: {**node["labels"], "cpu": node["cpu"], "devices": devices.get(name, 0)}
            for name, node in world["nodes"].items()
        }
        self.placed = [(pod, self.nodes[pod["runs"]]) for pod in world["pods"].values() if "runs" in pod]

    def feasible(self, pod: Json) -> set[str]:
        return {name for name, node in self.nodes.items() if self.fits(pod, node)}

    def fits(self, pod: Json, node: Json) -> bool:
        together = [pod, *(other for other, host in self.placed if host is node)]
        return (
            sum(one["cpu"] for one in together) <= node["cpu"]
            and sum(request["count"] for one in together for request in one.get("wants", ())) <= node["devices"]
            and node["zone"] in zones_of(pod)
            and all(self.has_volume(claim, node["zone"]) for claim in pod.get("volumes", ()))
            and all(self.is_near(term, pod, node) for term in pod.get("affinity", ()))
            and all(self.is_even(term, pod, node) for term in pod.get("spread", ()))
            and not any(
                term["of"] == target["labels"] and host[term["by"]] == node[term["by"]]
                for other, host in self.placed
                for owner, target in ((pod, other), (other, pod))
                for term in owner.get("anti", ())
            )
        )

    def has_volume(self, claim: str, zone: str) -> bool:
        claims, volumes = self.world["pvcs"], self.world["pvs"]
        if "pv" in claims[claim]:
            return bool(volumes[claim]["at"]["zone"] == zone)
        if claims[claim]["class"] == "std":
            return zone in self.world["storageClasses"]["std"]["at"]["zone"]
        used = [claims[name] for pod, host in self.placed if host["zone"] == zone for name in pod.get("volumes", ())]
        return used.count(claims[claim]) < list(volumes.values()).count({"class": "static", "at": {"zone": zone}})

    def is_near(self, term: Json, pod: Json, node: Json) -> bool:
        values = {host[term["by"]] for other, host in self.placed if other["labels"] == term["of"]}
        return bool(node[term["by"]] in values if values else pod["labels"] == term["of"])

    def is_even(self, term: Json, pod: Json, node: Json) -> bool:
        key = term["by"]
        domains = {one[key] for one in (node, *self.nodes.values()) if one["zone"] in zones_of(pod)}
        counts = Counter(host[key] for other, host in self.placed if other["labels"] == term["of"])
        least = min(counts[one] for one in domains) if len(domains) >= term["minDomains"] else 0
        return bool(counts[node[key]] + 1 - least <= term["maxSkew"])


def zones_of(pod: Json) -> tuple[str, ...]:
    return tuple(pod.get("needs", {}).get("zone", ZONES))


def new_nodes(world: Json) -> list[Json]:
    return [
        {"host": "new", "zone": zone, "cpu": kind["cpu"], "devices": kind.get("devices", {}).get("a", 0)}
        for kind in world["types"].values()
        for zone in kind["zones"]
    ]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", SEEDS)
def test_feasible_nodes_and_planned_nodes_are_those_of_the_model(seed: int) -> None:
    random = Random(seed)
    world = random_world(random, nodes=4) | random_supply(random) | {"daemons": {}}
    play, model = Play(order=random), Model(world)
    play.add(world)
    cluster = play.cluster

    for pod in cluster.pending():
        said, asked = world["pods"][pod.metadata.name], ask(cluster, pod)
        assert isinstance(asked, PendingPod)
        with cluster.statement() as statement:
            assert set(statement.evaluate(asked.pod_class)) == model.feasible(said), pod.key
        (outcome,) = decide_pods(cluster, [pod]).outcomes
        if isinstance(outcome, Assignment):
            assert outcome.node in model.feasible(said), pod.key
            model.placed.append((said, model.nodes[outcome.node]))
        else:
            assert not model.feasible(said), pod.key
            helps = any(model.fits(said, node) for node in new_nodes(world))
            assert bool(plan(cluster, [pod]).created) == helps, pod.key


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", SEEDS)
def test_what_if_moves_pods_only_where_the_model_lets_them(seed: int) -> None:
    world = random_world(Random(seed), nodes=4)
    for name, said in world["pods"].items():
        # A running pod has bound volumes, and here it has no devices.
        if "wants" not in said and "class" not in world["pvcs"].get(name, {}):
            said.setdefault("runs", "n0")
    play, model = Play(), Model(world)
    play.add(world)
    gone = model.nodes.pop("n0")
    model.placed = [(pod, host) for pod, host in model.placed if host is not gone]

    for move in simulate_without(play.cluster, ["n0"]).moves:
        said = world["pods"][move.pod.metadata.name]
        assert move.node in model.feasible(said), move.pod.key
        model.placed.append((said, model.nodes[move.node]))
