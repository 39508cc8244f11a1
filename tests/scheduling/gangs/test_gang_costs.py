"""What gangs cost, in search steps and calls. A figure that rises is a regression."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import members, racks
from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_of
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of, objects
from dra_loop.decide_pods import decide_pods
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import allocate_job, by_steps
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, PodResourceClaim
from dra_scheduling.state.assignments import Assignment, OutOfBudget, Unschedulable

# On 42 nodes of 8 GPUs, in ten racks of four nodes and one of two.
SEARCHES = load_yaml("""
four in a rack: {g: {min: 4, required: rack}, pods: {p: 4x1}, fits: true, steps: 464}
all devices: {g: {min: 336}, pods: {p: 336x1}, fits: true, steps: 36988}
more pods than recursion could take: {g: {min: 1100}, pods: {p: {count: 1100}}, fits: true, steps: 121020}
one node too many: {g: {min: 43}, pods: {p: 43x5}, steps: 15}
one too many for a rack: {g: {min: 33, required: rack}, pods: {p: 33x1}, steps: 11}
a leader too many for a rack: {g: {min: 33, required: rack}, pods: {a: {are: 1x1, cpu: 2}, b: 32x1}, steps: 966}
two kinds that fit only one at a time: {g: {min: 130}, pods: {a: 50x4, b: 80x2}, steps: 21206}
sizes that do not pack: {g: {min: 6, required: rack}, pods: {a: 3x5, b: 3x4}, steps: 19659}
sizes that pack in one way: {g: {min: 8, required: rack}, pods: {a: 4x3, b: 4x5}, fits: true, steps: 3918}
small pods must leave room for large ones: {g: {min: 82}, pods: {a: 40x3, b: 42x5}, fits: true, steps: 16907}
an easy subgroup must leave a rack to a hard one:
  g: {subgroups: {a: {min: 32}, b: {min: 32}}}
  pods: {a: 32x1 a, b: {are: 32x1 b, selector: {t/rack: r000}}}
  fits: true
  steps: 14434
affinity to one rack:
  {g: {min: 33}, pods: {p: {are: 33x1, labels: {a: b}, affinity: &term [{by: t/rack, of: {a: [b]}}]}}, steps: 5868}
anti-affinity by rack: {g: {min: 12}, pods: {p: {are: 12x1, labels: {a: b}, anti: *term}}, steps: 11}
spread over unequal racks: {g: {min: 33}, pods: {p: {are: 33x8, labels: {a: b}, spread: *term}}, steps: 7056}
""")


def fleet(nodes: int) -> Json:
    return racks(" ".join(f"8:r{number // 4:03}" for number in range(nodes)))


def with_gang(case: Json) -> Cluster:
    pods = {name: members(said) for name, said in case["pods"].items()}
    return cluster_of(fleet(42), {"groups": {"g": case["g"]}, "pods": pods})


def add_gang(cluster: Cluster, name: str, size: str = "4x2") -> None:
    pods = members({"are": size, "group": name})
    for value in objects({"groups": {name: {"min": pods["count"], "required": "rack"}}, "pods": {name: pods}}):
        cluster.apply(value)


def placed_on(cluster: Cluster) -> set[str]:
    return {one.node for one in decide_pods(cluster).outcomes if isinstance(one, Assignment)}


def calls_to_place(cluster: Cluster) -> int:
    pending = cluster.pending()
    calls = calls_of(lambda: allocate_job(cluster, pending, by_steps()))
    assert not cluster.pending()
    return calls


@pytest.mark.parametrize("name", SEARCHES)
def test_a_search_ends_with_an_answer_within_its_committed_steps(name: str) -> None:
    case = SEARCHES[name]
    cluster = with_gang(case)

    result = decide_pods(cluster)

    assert {type(one) for one in result.outcomes} == {Assignment if case.get("fits") else Unschedulable}
    assert result.search_steps <= case["steps"], name


def test_a_search_that_runs_out_of_steps_claims_no_proof_and_leaves_nothing() -> None:
    cluster = with_gang(SEARCHES["sizes that do not pack"])

    (first, *_), steps = allocate_job(cluster, cluster.pending(), SearchBudget(steps=500))

    assert isinstance(first, OutOfBudget)
    assert "found no placement in 500 steps" in first.message
    assert steps < 3_000
    assert (cluster.ledger.taken_count, len(cluster.pending())) == (0, 6)


def test_a_gang_costs_no_more_with_more_nodes_or_after_more_gangs() -> None:
    def calls(nodes: int, earlier: int) -> int:
        cluster = cluster_of(fleet(nodes))
        for number in range(earlier):
            add_gang(cluster, f"g{number}")
        placed_on(cluster)
        add_gang(cluster, "last")
        return calls_to_place(cluster)

    assert calls(400, 42) < 1.05 * calls(8, 2)


@pytest.mark.parametrize("group", [{"min": 2}, {"min": 2, "required": "rack"}, {"subgroups": {"a": {"min": 2}}}])
def test_a_surplus_pod_costs_no_more_in_a_larger_gang(group: Json) -> None:
    def calls(size: int) -> int:
        cluster = with_gang({"g": group, "pods": {"p": f"{size}x0 a"}})
        decide_pods(cluster, cluster.pending()[:-1])
        return calls_to_place(cluster)

    assert calls(100) < 1.05 * calls(5)


def test_a_gang_that_lacks_one_claim_costs_less_than_twice_one_that_lacks_a_pod() -> None:
    def calls(reason: str) -> int:
        cluster = with_gang({"g": {"min": 32}, "pods": {"p": "32x1"}})
        last = cluster.pending()[-1]
        if reason == "ClaimNotCreated":
            entry = PodResourceClaim(name="gpu", resource_claim_template_name="one-gpu")
            cluster.apply(replace(last, spec=replace(last.spec, resource_claims=(entry,))))
        else:
            cluster.remove(type(last), last.key)
        pods = cluster.pending()
        assert allocate_job(cluster, pods, SearchBudget())[0][-1].reasons[0].reason == reason
        return calls_of(lambda: allocate_job(cluster, pods, SearchBudget()))

    assert calls("ClaimNotCreated") < 2 * calls("GangIncomplete")


def test_kept_room_follows_nodes_that_move_or_go() -> None:
    cluster = cluster_of(racks("1:a 1:b 1:c"))
    add_gang(cluster, "g", "2x1")
    assert placed_on(cluster) == set()

    for value in objects(racks("1:a 1:c 1:c 1:a")):
        cluster.apply(value)
    cluster.remove(Node, ObjectKey("", "n0"))

    assert placed_on(cluster) == {"n1", "n2"}


def test_room_that_a_trial_frees_counts_during_the_trial_only() -> None:
    cluster = cluster_of(racks("2:a 2:b"))
    for name in "xyz":
        add_gang(cluster, name, "2x1")
    placed_on(cluster)
    pods = cluster.pending()
    assert required_domains(cluster, cluster.jobs.job_of(pods[0])) == {"a": ["n0"], "b": ["n1"]}

    with cluster.statement() as trial:
        for victim in cluster.placements.pods_on("n1"):
            cluster.forget(victim.metadata.uid)
        assert place_job(cluster, trial, pods, SearchBudget(), ["n0"]).refusal
        assert [one.node for one in place_job(cluster, trial, pods, SearchBudget()).assignments] == ["n1", "n1"]

    assert placed_on(cluster) == set()
