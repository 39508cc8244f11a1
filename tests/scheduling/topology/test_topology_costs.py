"""What affinity and spread cost on fixed worlds, in nodes evaluated, counts touched and entries kept."""

from typing import ClassVar

import pytest

from dra_builders.shorthand import Json
from dra_cases.shorthand_cluster import ShorthandCluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.rules import RULES
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.cluster_topology import KEPT_COUNTS
from dra_scheduling.topology.domain_counts import SPARE_UPDATES

pytestmark = pytest.mark.slow

WEB = {"app": "web"}
BY_HOST, BY_ZONE = {"by": "host", "of": WEB}, {"by": "zone", "of": WEB}
SPREAD: Json = {"labels": WEB, "spread": [BY_ZONE]}


class Evaluations(Rule[str]):
    """Counts the nodes that are evaluated, and passes them all."""

    name: ClassVar[str] = "Evaluations"
    count = 0

    def signature(self, _pod: Pod, _view: RuleView) -> None:
        return None

    def prepare(self, _wanted: Wanted, _view: RuleView) -> str:
        return self.name

    def filter(self, _prepared: str, _host: Host) -> None:
        self.count += 1


class MeteredCluster(ShorthandCluster):
    def __init__(self, nodes: int = 30) -> None:
        self.evaluations = Evaluations()
        super().__init__(rules=(self.evaluations, *RULES))
        self.add(nodes={f"n{one}": {"labels": {"host": f"n{one}", "zone": f"z{one % 3}"}} for one in range(nodes)})

    def cost(self, **pods: Json) -> tuple[int, int]:
        """Place the pods; return the nodes evaluated and the counts touched."""
        evaluated, touched = self.evaluations.count, self.topology.touched
        assert set(self.place(**pods)) <= self.nodes.keys()
        return self.evaluations.count - evaluated, self.topology.touched - touched


def loner(app: str) -> Json:
    labels = {"app": app, "shared": "yes"}
    return {"cpu": None, "labels": labels, "anti": [{"by": "host", "of": labels}]}


@pytest.mark.parametrize("nodes", [30, 300])
@pytest.mark.parametrize(
    ("terms", "touched"),
    [
        ({}, 0),
        ({"anti": [BY_HOST]}, 2),
        ({"affinity": [BY_ZONE]}, 2),
        ({"affinity": [BY_HOST | {"weight": 1}]}, 2),
        ({"anti": [BY_ZONE | {"weight": 1, "namespaceSelector": {}}]}, 2),
        ({"spread": [BY_ZONE]}, 1),
        ({"spread": [BY_ZONE, BY_HOST | {"soft": True}]}, 2),
    ],
    ids=str,
)
def test_a_pod_costs_the_node_of_its_predecessor_and_its_own(terms: Json, touched: int, nodes: int) -> None:
    cluster, pod = MeteredCluster(nodes), {"labels": WEB, **terms}

    assert cluster.cost(first=pod) == (nodes + 1, touched)
    # Without rules across nodes the pods form a run, in which the node is asked once for each.
    assert cluster.cost(more=pod | {"count": 20}) == (20 * 2 if terms else 24, 20 * touched)


def test_a_new_workload_uses_the_verdicts_of_an_earlier_one_with_equal_requests() -> None:
    cluster = MeteredCluster()
    cluster.cost(first=loner("first"))

    assert cluster.cost(second=loner("second")) == (2, 2)


def test_a_trial_that_closed_a_zone_leaves_nothing_to_evaluate() -> None:
    cluster = MeteredCluster()
    cluster.cost(a=SPREAD, b=SPREAD, c=SPREAD)
    with cluster.statement() as trial:
        trial.evict(cluster.named("a"), EvictedAs.GONE)
        assert len(list(trial.evaluate(cluster.class_of("b")))) == 10

    assert cluster.cost(d=SPREAD) == (1, 1)


def test_labels_split_a_class_only_while_a_selector_reads_them() -> None:
    cluster = MeteredCluster()
    cluster.add(pods={name: SPREAD | {"labels": WEB | {"index": name}} for name in "abc"})
    cluster.add(pods={"picky": {"runs": "n0", "anti": [{"by": "host", "of": {"index": "c"}}]}})
    assert cluster.class_of("a") is cluster.class_of("b") is not cluster.class_of("c")

    cluster.remove(Pod, cluster.named("picky").key)

    assert cluster.class_of("a") is cluster.class_of("c")


def test_replicas_hold_their_terms_once() -> None:
    cluster = MeteredCluster()
    cluster.add(pods=dict.fromkeys("ab", SPREAD | {"anti": [BY_HOST]}))
    one, other = cluster.named("a").spec, cluster.named("b").spec

    assert one.affinity is other.affinity
    assert one.topology_spread_constraints is other.topology_spread_constraints


def test_distinct_selectors_of_running_pods_cost_others_nothing_and_are_released() -> None:
    cluster = MeteredCluster()
    cluster.add(pods={f"p{one}": loner(f"app-{one}") | {"runs": f"n{one % 30}"} for one in range(2_000)})
    assert cluster.topology.kept == 2_000
    assert cluster.cost(new=loner("app-7")) == (31, 4)

    for key in list(cluster.placements.pods):
        cluster.remove(Pod, key)

    assert cluster.topology.kept == 1


def test_counts_are_bounded_and_a_dropped_one_is_built_again() -> None:
    cluster = MeteredCluster()
    first = cluster.place(a=SPREAD)
    for one in range(KEPT_COUNTS + 10):
        cluster.place(passing=loner(f"app-{one}"))
        cluster.remove(Pod, cluster.named("passing").key)

    assert cluster.topology.kept == KEPT_COUNTS
    assert {int(node[1:]) % 3 for node in first + cluster.place(b=SPREAD, c=SPREAD)} == {0, 1, 2}


def test_a_count_that_nobody_reads_stops_costing() -> None:
    cluster = MeteredCluster()
    cluster.place(a=SPREAD)

    assert cluster.cost(plain={"labels": WEB, "count": 200}) == (228, SPARE_UPDATES - 1)
    assert cluster.topology.kept == 0
