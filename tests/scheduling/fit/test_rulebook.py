"""A rule that is added to the rulebook has its say wherever pods and nodes meet, and nothing else is changed for it."""

from collections.abc import Sequence
from typing import ClassVar

import pytest

from dra_builders.values import container, node, pod
from dra_cases.turns import NOW, Play
from dra_loop.decide_pods import decide_pods
from dra_loop.node_views import view_of
from dra_reports.explain.explain_pod import explain_with_supply
from dra_reports.listings.instance_type_tables import types_of
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.fit.host import Host, ResourceHost
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rule import ResourceRule, Rule, RuleView, Wanted, refused
from dra_scheduling.fit.rules import RULES
from dra_scheduling.fit.scoring.profiles import PROFILES, RuleScore
from dra_scheduling.model.node_selectors import NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.planner import plan
from dra_scheduling.state.assignments import Assignment, Unschedulable

TENANT = "example.com/namespace"
EXPERIMENT = "example.com/experiment"


class NamespaceNodes(Rule[str]):
    """Keeps pods off nodes that are labelled for another namespace than theirs, or for none."""

    name: ClassVar[str] = "NamespaceNodes"

    def signature(self, pod: Pod, _view: RuleView) -> object:
        return pod.metadata.namespace

    def prepare(self, wanted: Wanted, _: RuleView) -> str:
        return wanted.pod.metadata.namespace

    def narrow(self, prepared: str) -> tuple[NodeSelectorTerm, ...]:
        namespace = NodeSelectorRequirement(key=TENANT, operator="In", values=(prepared,))
        return (NodeSelectorTerm(match_expressions=(namespace,)),)

    def filter(self, prepared: str, host: Host) -> Refusal | None:
        if host.node.metadata.labels.get(TENANT) == prepared:
            return None
        return refused("OtherNamespace", f"not for namespace {prepared}")


class NoExperiments(Rule[str]):
    """Keeps pods of other namespaces than `lab` off hosts with an experimental taint, even if they tolerate it."""

    name: ClassVar[str] = "NoExperiments"
    minds_plain_hosts: ClassVar[bool] = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        return pod.metadata.namespace == "lab"

    def prepare(self, wanted: Wanted, _: RuleView) -> str | None:
        return None if wanted.pod.metadata.namespace == "lab" else EXPERIMENT

    def filter(self, prepared: str, host: Host) -> Refusal | None:
        if any(taint.key == prepared for taint in host.node.spec.taints):
            return refused("Experiment", "part of an experiment")
        return None


class Headroom(ResourceRule[Resources]):
    """Requires 6 free cpus, whatever the pod requests, except on hosts labelled as experiments."""

    name: ClassVar[str] = "Headroom"

    def signature(self, pod: Pod, _view: RuleView) -> object:
        return None

    def prepare(self, wanted: Wanted, _: RuleView) -> Resources:
        return Resources({"cpu": 6000})

    def fit(self, prepared: Resources, host: ResourceHost) -> Sequence[Refusal]:
        passes = EXPERIMENT in host.place.node.metadata.labels or host.require_room(prepared)
        return () if passes else (refused("NoHeadroom", "no headroom"),)


class PreferExperiments(Rule[None]):
    """Prefers nodes labelled as experiments, and refuses all pods while `refusal` is set."""

    name: ClassVar[str] = "PreferExperiments"
    refusal: Refusal | None = None

    def signature(self, pod: Pod, _view: RuleView) -> object:
        return None

    def prepare(self, wanted: Wanted, _: RuleView) -> Refusal | None:
        return self.refusal

    def score(self, wanted: Wanted, _: RuleView) -> RuleScore:
        return RuleScore(count=lambda one: EXPERIMENT in one.state.node.metadata.labels, weight=1)


def outcome_of(cluster: Cluster, item: Pod) -> str:
    cluster.apply(item)
    (outcome,) = decide_pods(cluster, [item]).outcomes
    return outcome.node if isinstance(outcome, Assignment) else outcome.message


def tenants() -> Cluster:
    cluster = Cluster(rules=(*RULES, NamespaceNodes()))
    for name, namespace in (("n1", "red"), ("n2", "blue")):
        cluster.apply(node(name, labels={TENANT: namespace}))
    return cluster


def pod_class(cluster: Cluster, item: Pod) -> PodClass:
    found = cluster.pod_classes.class_of(item, ResolvedClaims(), cluster.classes)
    assert isinstance(found, PodClass)
    return found


def test_pods_go_where_an_added_rule_lets_them() -> None:
    cluster = tenants()
    pods = [pod("p", namespace="blue"), pod("q", namespace="red")]
    for item in pods:
        cluster.apply(item)
    placed = [one for one in decide_pods(cluster, pods).outcomes if isinstance(one, Assignment)]
    assert {one.pod.metadata.name: one.node for one in placed} == {"p": "n2", "q": "n1"}


def test_the_message_on_the_pod_names_what_an_added_rule_says() -> None:
    cluster = tenants()
    lost = pod("p", namespace="green")
    cluster.apply(lost)
    (outcome,) = decide_pods(cluster, [lost]).outcomes
    assert isinstance(outcome, Unschedulable)
    assert outcome.message == "0/2 nodes fit: on 2: not for namespace green"


def test_explain_tells_an_added_rule_besides_what_others_say() -> None:
    cluster = tenants()
    wanted = pod("p", namespace="red", node_name="n1")
    view = view_of(cluster, pod_class(cluster, wanted), cluster.nodes["n2"], SearchBudget())
    assert [one.reason for one in view.obstacles] == ["NodeNameMismatch", "OtherNamespace"]


def test_what_an_added_rule_reads_tells_classes_of_pods_apart() -> None:
    red, blue = pod("p", namespace="red"), pod("p", namespace="blue")
    assert pod_class(Cluster(), red).plain_checks == ()
    plain = Cluster()
    assert pod_class(plain, red) is pod_class(plain, blue)
    cluster = tenants()
    assert pod_class(cluster, red) is not pod_class(cluster, blue)


def test_a_plan_makes_the_node_that_an_added_rule_demands_and_says_where_none_can_be() -> None:
    play = Play()
    play.cluster = tenants()
    pools = {name: {"needs": {TENANT: name}} for name in ("red", "green")}
    play.add({"pools": pools, "types": {"t": {}}})
    for name, namespace in (("p", "green"), ("q", "grey")):
        play.cluster.apply(pod(name, namespace=namespace))
    turn = play.turn()
    assert [one["pool"] for one in turn.makes] == ["green"]
    assert f"requires {TENANT} grey" in turn.refuses["q"]


def test_a_plan_asks_an_added_rule_that_is_not_about_labels() -> None:
    play = Play()
    play.cluster = Cluster(rules=(*RULES, NoExperiments()))
    play.add({"pools": {"trial": {"taints": [f"{EXPERIMENT}:PreferNoSchedule"]}}, "types": {"t": {}}})
    play.cluster.apply(pod("p"))
    play.cluster.apply(pod("q", namespace="lab"))
    turn = play.turn()
    assert [one["pods"] for one in turn.makes] == [["q"]]
    assert "NodePool trial: part of an experiment" in turn.refuses["p"]


def test_what_if_a_node_goes_an_added_rule_says_where_its_pods_can_be() -> None:
    cluster = tenants()
    cluster.apply(node("n3", labels={TENANT: "red"}))
    cluster.apply(pod("p", namespace="red", node_name="n1"))
    cluster.apply(pod("q", namespace="blue", node_name="n2"))
    moved = simulate_without(cluster, ["n1"])
    assert [(one.pod.metadata.name, one.node) for one in moved.moves] == [("p", "n3")]
    (stuck,) = simulate_without(cluster, ["n2"]).stuck
    assert stuck.pod.metadata.name == "q"


def test_explain_tells_an_added_rule_of_nodes_and_of_instance_types() -> None:
    play = Play()
    play.cluster = Cluster(rules=(*RULES, NamespaceNodes(), NoExperiments()))
    play.cluster.apply(node("n1", labels={TENANT: "red"}))
    pools = {"blue": {"needs": {TENANT: "blue"}, "taints": [f"{EXPERIMENT}:NoSchedule"]}}
    play.add({"pools": pools, "types": {"t": {}}})
    lost = pod("p", namespace="green")
    play.cluster.apply(lost)
    story = explain_with_supply(play.cluster, lost, NOW)
    (group,) = story.nodes
    assert [one.reason for one in group.reasons] == ["OtherNamespace"]
    assert story.supply is not None
    (types,) = story.supply.groups
    assert [one.reason for one in types.view.refusals] == ["UntoleratedTaint", "Experiment", "RequirementsConflict"]


def test_an_added_resource_rule_tells_nodes_with_equal_room_apart() -> None:
    cluster = Cluster(rules=(*RULES, Headroom()))
    cluster.apply(node("n1", allocatable={"cpu": "4"}))
    assert outcome_of(cluster, pod("p")) == "0/1 nodes fit: on 1: no headroom"
    cluster.apply(node("n2", allocatable={"cpu": "4"}, labels={EXPERIMENT: "yes"}))
    cluster.forget_answers()
    assert outcome_of(cluster, pod("p")) == "n2"


def test_an_added_resource_rule_narrows_the_instance_types_of_a_plan() -> None:
    play = Play()
    play.cluster = Cluster(rules=(*RULES, Headroom()))
    play.add({"pools": {"default": {}}, "types": {"small": {"cpu": 4}, "large": {"cpu": 8}}, "pods": {"p": {}}})
    (claim,) = plan(play.cluster, play.cluster.pending()).created
    assert types_of(claim) == ("large",)


def test_explain_continues_to_an_added_resource_rule_on_nodes_and_instance_types() -> None:
    play = Play()
    play.cluster = Cluster(rules=(*RULES, Headroom()))
    play.add({"pools": {"default": {}}, "types": {"small": {"cpu": 4}}})
    large = pod("p", container(requests={"cpu": "5"}))
    play.cluster.apply(node("n1", allocatable={"cpu": "4"}))
    play.cluster.apply(large)
    found = explain_with_supply(play.cluster, large, NOW)
    assert found.supply is not None
    for refusals in (found.nodes[0].view.refusals, found.supply.groups[0].view.refusals):
        assert [one.reason for one in refusals] == ["InsufficientResource", "NoHeadroom"]


@pytest.mark.parametrize("profile", PROFILES)
def test_the_score_of_an_added_rule_counts_in_every_profile(profile: str) -> None:
    cluster = Cluster(rules=(*RULES, PreferExperiments()), profile=PROFILES[profile])
    cluster.apply(node("n1"))
    cluster.apply(node("n2", labels={EXPERIMENT: "yes"}))
    assert outcome_of(cluster, pod("p")) == "n2"


def test_a_refusal_from_prepare_holds_for_all_hosts_and_is_not_cached() -> None:
    rule, play = PreferExperiments(), Play()
    rule.refusal = refused("Frozen", "scheduling is frozen")
    cluster = play.cluster = Cluster(rules=(*RULES, rule))
    play.add({"pools": {"default": {}}, "types": {"t": {}}})
    cluster.apply(node("n1"))
    assert outcome_of(cluster, pod("p")) == "scheduling is frozen"
    assert [one.message for one in plan(cluster, cluster.pending()).refused] == ["no new node: scheduling is frozen"]
    assert [one.reason for one in explain_with_supply(cluster, pod("p"), NOW).reasons] == ["Frozen"]
    rule.refusal = None
    assert outcome_of(cluster, pod("p")) == "n1"
