"""The learned mix of pods over time: it follows the pods, changes rarely, and never leaves a stale score behind."""

import random
from itertools import count

import pytest

from dra_bench.packing import DRIVER, node_objects, pod_objects, through_loop
from dra_bench.packing_policies import placed_by
from dra_bench.packing_trace import Arrivals, TraceNode, TracePod, drawn
from dra_builders import manifests
from dra_cases.gpu_clusters import objects_of
from dra_cases.sampling import sample_size
from dra_loop.loop import Loop
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_mix import MOST_EXPRESSIONS, MOST_SELECTIONS, mix_of
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.recording.file_format import InvalidRecordingError, header_line, read_header
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.node_host import ClaimDevices
from dra_scheduling.fit.ranking.node_ranking import Fit
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read
from kube_cel import compile_selector

pytestmark = pytest.mark.slow

GPU_CLASS = read(manifests.device_class(DRIVER, f'device.driver == "{DRIVER}"'))
MACHINES = ((48_000, 200_000, 4, "a"), (48_000, 200_000, 4, "b"), (48_000, 200_000, 2, "c"), (16_000, 60_000, 2, "a"))
PODS = (
    TracePod(12_000, 20_000, 0, 0),
    TracePod(3_000, 6_000, 1, 1000),
    TracePod(11_000, 40_000, 1, 1000),
    TracePod(20_000, 60_000, 1, 1000),
    TracePod(6_000, 30_000, 1, 500),
    TracePod(2_000, 8_000, 1, 250),
    TracePod(24_000, 90_000, 2, 1000),
    TracePod(8_000, 20_000, 1, 1000, ("c",)),
    TracePod(8_000, 20_000, 1, 500, ("b", "c")),
)


def fleet(size):
    return [TraceNode(f"n{number:02}", *MACHINES[number % len(MACHINES)]) for number in range(size)]


class Life(Loop):
    """A loop whose pods are bound at once, or deleted."""

    def __init__(self, nodes) -> None:
        self._names = (f"p{number}" for number in count())
        super().__init__((GPU_CLASS, *(value for node in nodes for value in node_objects(node))))

    @property
    def mix(self):
        return self.scheduler.state.mix.mix

    def arrive(self, shape):
        for value in pod_objects(next(self._names), shape):
            self.api.put(value)
        return value

    def settle(self, pod):
        for one in self.decide().assignments:
            self.bind(one)
            return one.node
        self.api.delete(pod)
        return None

    def place(self, shape):
        return self.settle(self.arrive(shape))


def best_of_fresh(objects, mix, pod):
    """Return the best node of a new cluster in which no node shares anything with another."""
    cluster = Cluster()
    for value in objects:
        cluster.apply(value)
    cluster.waste.set_mix(mix)
    pod_class, devices = present_class(cluster, pod), ClaimDevices(cluster.pools, cluster.ledger, cluster.classes)
    verdicts = {node: Evaluator(pod_class, cluster.nodes, devices).evaluate(node) for node in cluster.nodes}
    return min(((one.score, node) for node, one in verdicts.items() if isinstance(one, Fit)), default=(0, None))[1]


def happen(life, chance) -> None:
    """Let some pods end, and now and then a node become another machine."""
    for pod in life.api.of(Pod):
        if chance.random() < 0.03:
            life.api.delete(pod)
    if chance.random() < 0.1:
        for value in node_objects(TraceNode(f"n{chance.randrange(14):02}", *chance.choice(MACHINES))):
            life.api.put(value)


@pytest.mark.parametrize("seed", range(sample_size(3)))
def test_a_long_lived_loop_ranks_as_a_fresh_cluster_with_its_mix(seed) -> None:
    chance, life, mixes = random.Random(seed), Life(fleet(12)), set()
    for step in range(70):
        happen(life, chance)
        pod = life.arrive(chance.choice(PODS[:6] if step < 25 else PODS))
        objects = list(life.api.objects.values())

        assert life.settle(pod) == best_of_fresh(objects, life.mix, pod), step
        mixes.add(life.mix)
    assert len(mixes) > 2


@pytest.mark.parametrize("seed", range(sample_size(3)))
def test_a_loop_that_is_restored_again_and_again_learns_and_decides_the_same(seed) -> None:
    def history(restores):
        chance, life = random.Random(seed), Life(fleet(8))
        for step in range(50):
            happen(life, chance)
            if restores and step % 4 == seed:
                life.resume()
            yield life.place(chance.choice(PODS)), life.scheduler.state.mix

    assert list(history(restores=True)) == list(history(restores=False))


def test_after_a_restart_the_mix_is_learned_from_the_pods_in_whatever_order() -> None:
    life, mixes = Life(fleet(8)), set()
    for shape in PODS * 2:
        life.place(shape)
    for seed in range(3):
        objects, again = list(life.api.objects.values()), Life(())
        for value in random.Random(seed).sample(objects, len(objects)):
            again.api.put(value)
        again.decide()
        mixes.add(again.mix)

    ((need,),) = mixes
    assert 8_000 < need.cpu < 12_000
    assert len(need.sought) == 2


def test_the_mix_follows_the_pods_and_outlasts_an_empty_cluster() -> None:
    life = Life(fleet(8))
    for cpu in (2_000, 10_000):
        for _ in range(40):
            life.place(TracePod(cpu, 0, 1, 1000))
            for pod in life.api.of(Pod)[:-4]:
                life.api.delete(pod)
        for pod in life.api.of(Pod):
            life.api.delete(pod)
        life.place(PODS[0])

        assert [need.cpu for need in life.mix] == [cpu]


def test_pods_that_came_before_their_nodes_are_learned_from_once_these_are_there() -> None:
    life = Life(())
    for _ in range(5):
        life.arrive(TracePod(4_000, 0, 1, 1000))
    life.decide()
    assert not life.mix

    for value in node_objects(fleet(1)[0]):
        life.api.put(value)
    life.decide()

    assert [need.cpu for need in life.mix] == [4_000]


def test_a_steady_mix_outdates_the_scores_once() -> None:
    life = Life(fleet(12))
    before = life.scheduler.cluster.changes.upheavals
    for step in range(100):
        life.place(TracePod(1_000 + step % 2 * 50, 4_000, 1, 250))

    assert life.scheduler.cluster.changes.upheavals == before + 1


def test_equal_pods_are_packed_as_without_the_tier() -> None:
    life = Life([TraceNode(f"n{number}", 76_000, 500_000, 8, "a") for number in range(3)])

    assert [life.place(TracePod(10_000, 1_000, 1, 1000)) for _ in range(15)] == ["n0"] * 7 + ["n1"] * 7 + ["n2"]


def test_a_recording_with_a_selector_that_does_not_compile_is_refused() -> None:
    life = Life(fleet(4))
    life.place(PODS[7])
    line = header_line(DEFAULT_SETTINGS, life.scheduler.state)

    with pytest.raises(InvalidRecordingError, match="sought"):
        read_header(line.replace(b".model in", b".model in in"))


def test_at_full_load_more_gpus_are_handed_out_than_without_the_tier_and_by_best_fit() -> None:
    arrivals = drawn(fleet(48), (*PODS, *PODS[1:3] * 2), seed=1)
    ours, _ = arrivals.allocated(through_loop(arrivals)[0])
    without, _ = arrivals.allocated(through_loop(arrivals, SchedulerSettings(profile="pack,DeviceWaste=0"))[0])

    assert ours > max(without, arrivals.allocated(placed_by("best fit", arrivals))[0]) + 2


@pytest.mark.parametrize(("policy", "expected"), [("best fit", [True, False]), ("FGD", [True, True])])
def test_of_the_reference_policies_only_fgd_leaves_the_cpus_of_a_rare_gpu(policy, expected) -> None:
    nodes = (TraceNode("a", 8_000, 1, 1, "rare"), TraceNode("b", 32_000, 1, 1, "common"))
    pods = (TracePod(8_000, 0, 0, 0), TracePod(8_000, 0, 1, 1000, ("rare",)))

    assert list(placed_by(policy, Arrivals(nodes, pods, pods))) == expected


def test_learning_compiles_few_selectors_however_many_differ() -> None:
    def pod(expression):
        return {"wants": [{"name": "r", "where": [expression]}]}

    pods = {f"p{number}": pod(f"device.driver != 'mix {number}'") for number in range(300)}
    pods["common"] = {"count": 5, **pod("device.driver != 'the longest, and the commonest'")}
    cluster = Cluster()
    for value in objects_of({"nodes": {"n": {"gpus": 8}}, "pods": pods}):
        cluster.apply(value)
    before = compile_selector.cache_info().misses

    _, known = mix_of(cluster, list(cluster.placements.pods.values()))

    assert compile_selector.cache_info().misses - before <= MOST_EXPRESSIONS + 1
    assert known == 5 + MOST_SELECTIONS - 1
