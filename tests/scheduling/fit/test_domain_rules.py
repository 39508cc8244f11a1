"""Rules across nodes: a placement in one zone changes what others are told."""

from collections import Counter
from collections.abc import Iterable

from msgspec.structs import replace

from dra_builders.values import node
from dra_builders.zone_terms import ZONE, app_pod
from dra_loop.decide_pods import decide_pods
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Unschedulable

ZONES = ("a", "b", "c")


def only_in(zone: str, item: Pod) -> Pod:
    spread = tuple(replace(one, node_affinity_policy="Ignore") for one in item.spec.topology_spread_constraints)
    return replace(item, spec=replace(item.spec, node_selector={ZONE: zone}, topology_spread_constraints=spread))


def zoned(cluster: Cluster, nodes: int, zones: Iterable[str] = ZONES) -> Cluster:
    for zone in zones:
        for number in range(nodes):
            cluster.apply(node(f"{zone}{number}", labels={ZONE: zone}))
    return cluster


def place(cluster: Cluster, *pods: Pod) -> dict[str, str]:
    """Return the zones of those that found a place."""
    for one in pods:
        cluster.apply(one)
    outcomes = decide_pods(cluster, pods).outcomes
    return {one.pod.metadata.name: one.node[0] for one in outcomes if isinstance(one, Assignment)}


def message_of(cluster: Cluster, lost: Pod) -> str:
    cluster.apply(lost)
    (outcome,) = decide_pods(cluster, [lost]).outcomes
    assert isinstance(outcome, Unschedulable)
    return outcome.message


def test_a_zone_that_has_most_is_closed_until_the_others_have_caught_up() -> None:
    cluster = zoned(Cluster(), 2)

    zones = place(cluster, *(app_pod(f"p{number}") for number in range(7)))

    assert sorted(Counter(zones.values()).values()) == [2, 2, 3]


def test_a_pod_that_leaves_a_zone_closes_the_others_again() -> None:
    cluster = zoned(Cluster(), 1)
    for zone in ZONES:
        cluster.apply(app_pod(f"runs-{zone}", on=f"{zone}0"))
    cluster.remove(Pod, ObjectKey("default", "runs-b"))

    assert place(cluster, app_pod("p")) == {"p": "b"}


def test_the_message_says_which_zones_are_closed_and_why() -> None:
    cluster = zoned(Cluster(), 1, zones=("a", "b"))
    cluster.apply(node("far"))
    cluster.apply(node("full", labels={ZONE: "c"}, allocatable={"cpu": "0", "pods": "0"}))
    for zone in ("a", "b"):
        cluster.apply(app_pod(f"runs-{zone}", on=f"{zone}0"))

    text = message_of(cluster, app_pod("p"))

    assert "app=web in namespace default (a has 1, c has 0: make room in c, or raise maxSkew)" in text
    assert "on 1: node(s) didn't match pod topology spread constraints (missing required label)" in text


def test_a_label_that_a_running_pod_loses_lets_others_in() -> None:
    cluster = zoned(Cluster(), 1, zones=("a",))
    cluster.apply(app_pod("loud", "", on="a0", keeps_out="web"))
    assert message_of(cluster, app_pod("p")).endswith(
        f"(pod default/loud keeps pods with app=web in namespace default out of {ZONE}=a)"
    )

    cluster.apply(app_pod("loud", "", on="a0"))

    assert place(cluster, app_pod("p")) == {"p": "a"}


def test_a_node_that_changes_its_zone_takes_its_pods_along() -> None:
    cluster = zoned(Cluster(), 1, zones=("a", "b"))
    cluster.apply(app_pod("loud", "", on="a0", keeps_out="web"))
    cluster.apply(node("a0", labels={ZONE: "b"}))

    assert message_of(cluster, app_pod("p")).startswith("0/2 nodes fit: on 2: node(s) didn't satisfy existing pods")


def test_pods_count_that_were_seen_before_their_node() -> None:
    cluster = Cluster()
    cluster.apply(app_pod("loud", "", on="a0", keeps_out="web"))
    zoned(cluster, 1, zones=("a",))

    assert place(cluster, app_pod("p")) == {}


def test_the_loop_lets_a_pod_in_once_a_decision_about_another_has_opened_its_zone() -> None:
    scheduler = Scheduler()
    scheduler.observe(LeadershipChanged(is_leading=True), 0.0)
    zoned_objects = zoned(Cluster(), 1, zones=("a", "b"))
    for state in zoned_objects.nodes.values():
        scheduler.observe(ObjectChanged(state.node), 0.0)
    scheduler.observe(ObjectChanged(app_pod("runs", on="a0")), 0.0)
    first, second = only_in("a", app_pod("bound-to-a")), only_in("b", app_pod("free"))
    scheduler.observe(ObjectChanged(first), 0.0)
    assert not scheduler.decide(0.0).bind_groups
    scheduler.observe(ObjectChanged(second), 0.0)

    placed = [one.pod.metadata.name for group in _until_quiet(scheduler) for one in group]

    assert placed == ["free", "bound-to-a"]


def _until_quiet(scheduler: Scheduler) -> Iterable[Iterable[Assignment]]:
    for now in range(1, 4):
        for group in scheduler.decide(float(now)).bind_groups:
            yield group.members
