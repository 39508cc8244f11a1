"""Which node is the best: terms as kube-scheduler has them, and orders that follow what changes."""

import random
import re
from collections.abc import Iterable
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders.values import container, node, pod
from dra_cases.catalogue import entries
from dra_cases.command import dra
from dra_loop.decide_pods import decide_pods
from dra_operator.settings import Settings
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.scoring import SCORED_RULES
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.plugin_results import node_scores
from dra_scheduling.cluster.pod_prechecks import class_of
from dra_scheduling.fit.plugins.node_affinity import preferred_weight
from dra_scheduling.fit.plugins.taint_toleration import avoided_taints
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.scoring.profiles import KUBE_SCHEDULER, PACK, PROFILES, Profile, Tiers, Weights
from dra_scheduling.fit.scoring.terms import FeasibleNode, balanced_allocation, least_allocated
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import (
    NodeSelectorRequirement,
    NodeSelectorTerm,
    PreferredSchedulingTerm,
    Taint,
)
from dra_scheduling.model.pods import Affinity, NodeAffinity, Pod
from dra_scheduling.settings.setting import SettingsError
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read

PAGE = (Path(__file__).parents[4] / "docs/reference/placement.md").read_text()


def asking(name: str, cpu: str, memory: str = "0", *, on: str = "") -> Pod:
    return pod(name, container(requests={"cpu": cpu, "memory": memory}), node_name=on)


def scored(offered: tuple[str, str], used: tuple[str, str], asked: tuple[str, str]) -> FeasibleNode:
    cluster = Cluster()
    cluster.apply(node("n", allocatable={"cpu": offered[0], "memory": offered[1]}))
    cluster.apply(asking("runs", *used, on="n"))
    wanted = asking("p", *asked)
    return FeasibleNode(wanted, cluster.nodes["n"], pod_requests(wanted), None, cluster.pools)


# The cases are kube-scheduler's own (least_allocated_test.go, balanced_allocation_test.go), cpu in milli.
@pytest.mark.parametrize(
    ("offered", "used", "asked", "least"),
    [
        (("4", "10000"), ("0", "0"), ("0", "0"), 100),
        (("4", "10000"), ("0", "0"), ("3", "5000"), 37),
        (("6", "10000"), ("0", "0"), ("3", "5000"), 50),
        (("10", "20000"), ("6", "0"), ("0", "0"), 70),
        (("10", "20000"), ("6", "5000"), ("0", "0"), 57),
        (("10", "20000"), ("3", "0"), ("3", "5000"), 57),
        (("10", "20000"), ("3", "5000"), ("3", "5000"), 45),
        (("10", "50000"), ("3", "5000"), ("3", "5000"), 60),
        (("0", "0"), ("0", "0"), ("0", "0"), 0),
        (("4", "10000"), ("3", "0"), ("3", "0"), 50),
    ],
)
def test_the_least_allocated_node_scores_as_in_kube_scheduler(
    offered: tuple[str, str], used: tuple[str, str], asked: tuple[str, str], least: int
) -> None:
    assert least_allocated(scored(offered, used, asked)) == least


@pytest.mark.parametrize(
    ("offered", "used", "asked", "balanced"),
    [
        (("4", "10000"), ("0", "0"), ("3", "5000"), 68),
        (("6", "10000"), ("0", "0"), ("3", "5000"), 75),
        (("4", "10000"), ("0", "0"), ("0", "0"), 0),
        (("10", "20000"), ("3", "0"), ("3", "5000"), 73),
    ],
)
def test_balance_scores_as_in_kube_scheduler(
    offered: tuple[str, str], used: tuple[str, str], asked: tuple[str, str], balanced: int
) -> None:
    assert balanced_allocation(scored(offered, used, asked)) == balanced


def test_pack_fills_a_node_and_kube_scheduler_spreads() -> None:
    placed = {}
    for profile in PROFILES.values():
        cluster = Cluster(profile=profile)
        for name in ("n1", "n2"):
            cluster.apply(node(name))
        pods = [asking(f"p{number}", "1") for number in range(4)]
        for one in pods:
            cluster.apply(one)
        placed[profile.name] = [one.node for one in _assigned(cluster, pods)]

    assert placed == {"pack": ["n1", "n1", "n1", "n1"], "kube": ["n1", "n2", "n1", "n2"]}


def test_a_preference_outweighs_room_and_an_avoided_taint_outweighs_a_preference() -> None:
    cluster = Cluster(profile=KUBE_SCHEDULER)
    cluster.apply(node("empty"))
    cluster.apply(node("liked", labels={"zone": "a"}, allocatable={"cpu": "4"}))
    cluster.apply(node("tainted", labels={"zone": "a"}, taints=[Taint(key="t", effect="PreferNoSchedule")]))
    wanted = _preferring("p", 10)
    cluster.apply(wanted)

    assert [one.node for one in _assigned(cluster, [wanted])] == ["liked"]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(40))
def test_the_node_with_the_largest_sum_is_chosen_whatever_happened_before(seed: int) -> None:
    world = random.Random(seed)
    cluster = Cluster(profile=KUBE_SCHEDULER)
    for step in range(30):
        _happen(world, cluster, step)
        wanted = _preferring(f"p{step}", world.choice((1, 50)), cpu=world.choice(("1", "2")))
        cluster.apply(wanted)
        before = _sums(cluster, wanted)
        best = sorted(before, key=lambda name: (-before[name], name))[:1]

        assert [one.node for one in _assigned(cluster, [wanted])] == best, before
        assert best or step, "the first pod finds an empty node"


def _happen(world: random.Random, cluster: Cluster, step: int) -> None:
    if step < 3 or world.random() < 0.3:
        taints = [Taint(key=f"t{number}", effect="PreferNoSchedule") for number in range(world.randrange(3))]
        labels = {"zone": world.choice("ab"), "disk": world.choice("xy")}
        room = {"cpu": world.choice(("8", "16")), "memory": world.choice(("16Gi", "64Gi"))}
        cluster.apply(node(f"n{world.randrange(6)}", labels=labels, taints=taints, allocatable=room))
    elif world.random() < 0.3 and len(cluster.nodes) > 1:
        name = world.choice(sorted(cluster.nodes))
        cluster.remove(type(cluster.nodes[name].node), ObjectKey("", name))
    placed = cluster.placements.assumed()
    if placed and world.random() < 0.3:
        cluster.forget(world.choice(sorted(one.pod.metadata.uid for one in placed)))


def _sums(cluster: Cluster, wanted: Pod) -> dict[str, int]:
    """The weighted sums by name, straight from what kube-scheduler's documents say."""
    need = pod_requests(wanted)
    fits = {name: state for name, state in cluster.nodes.items() if need.has_room_in(state.free)}
    taints = {name: avoided_taints(wanted.spec.tolerations, state.node) for name, state in fits.items()}
    weights = {name: preferred_weight(wanted, state.node) for name, state in fits.items()}
    most_taints, most_weight = max(taints.values(), default=0), max(weights.values(), default=0)
    found = {}
    for name, state in fits.items():
        place = FeasibleNode(wanted, state, need, None, cluster.pools)
        taint = 100 - (taints[name] * 100 // most_taints if most_taints else 0)
        affinity = weights[name] * 100 // most_weight if most_weight else 0
        found[name] = 3 * taint + 2 * affinity + least_allocated(place) + balanced_allocation(place)
    return found


def _preferring(name: str, weight: int, cpu: str = "1") -> Pod:
    terms = tuple(
        PreferredSchedulingTerm(
            weight=each,
            preference=NodeSelectorTerm(
                match_expressions=(NodeSelectorRequirement(key=key, operator="In", values=(value,)),)
            ),
        )
        for each, key, value in ((weight, "zone", "a"), (20, "disk", "x"))
    )
    affinity = Affinity(node_affinity=NodeAffinity(preferred_during_scheduling_ignored_during_execution=terms))
    made = asking(name, cpu, "1Gi")
    return replace(made, spec=replace(made.spec, affinity=affinity))


def _assigned(cluster: Cluster, pods: Iterable[Pod]) -> list[Assignment]:
    return [one for one in decide_pods(cluster, pods).outcomes if isinstance(one, Assignment)]


def _with_every_score(profile: Profile) -> tuple[Cluster, PodClass]:
    (entry,) = (one for one in entries() if one.name == "all scores at once")
    cluster = Cluster(profile=profile)
    for raw in entry.steps[0].objects:
        cluster.apply(read(raw))
    pod_class = class_of(cluster, cluster.pending()[0], ResolvedClaims())
    assert isinstance(pod_class, PodClass)
    return cluster, pod_class


def test_the_page_and_the_setting_know_every_weight() -> None:
    _, pod_class = _with_every_score(KUBE_SCHEDULER)
    assert isinstance(pod_class.profile, Weights)
    weights = {one.plugin: one.weight for one in pod_class.profile.terms}
    weights |= {name: one.weight for name, one in pod_class.domain_scores.items()}
    rows = re.findall(r"^\| (\d) \| (.*) \|$", PAGE, re.MULTILINE)

    assert {name: int(weight) for weight, names in rows for name in re.findall(r"\w+", names)} == weights
    assert set(SCORED_RULES["kube"]) == set(weights)


def test_the_page_and_the_setting_know_every_tier() -> None:
    cluster, pod_class = _with_every_score(PACK)
    assert isinstance(pod_class.profile, Tiers)
    rows = re.findall(r"^(\d+)\. `(\w+)`:", PAGE, re.MULTILINE)

    assert rows == [(str(at), name) for at, name in enumerate(node_scores(cluster, pod_class)["a"].by_plugin, 1)]
    assert set(SCORED_RULES["pack"]) == {*pod_class.profile.terms, *pod_class.domain_scores}


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("spread", "expected pack or kube"),
        ("kube,FreeDevices=1", "unknown rule FreeDevices"),
        ("kube,NodeAffinity=-1", "from 0 to 100"),
        ("kube,NodeAffinity=101", "from 0 to 100"),
        ("pack,NodeAffinity=2", "pack has tiers"),
    ],
)
def test_operator_and_simulator_refuse_a_scoring_that_cannot_be(text: str, problem: str) -> None:
    with pytest.raises(SettingsError, match=problem):
        Settings.from_environment({"DRA_SCORING": text})
    assert problem in dra("simulate", "-", "--scoring", text).err
