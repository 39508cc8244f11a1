"""After any history of storage events, decisions and trials, a cluster decides as a freshly started one does."""

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.storage_worlds import decide, place, using, why_not, with_objects, zoned_nodes
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.volumes.class_supply import FEW_SEGMENTS
from dra_scheduling.wire import KubernetesObject, key_of, read

pytestmark = pytest.mark.slow

NODES = zoned_nodes(6)
CLAIMS = [f"c{number}" for number in range(7)]
VOLUMES = [f"v{number}" for number in range(6)]
STEPS = 8


def random_objects(random: Random) -> Json:
    """Return one object of each kind."""
    pick = random.choice
    node, size = pick(list(NODES)), pick(["1Gi", "2Gi", "3Gi"])
    at = pick([{"host": node}, {"zone": "z0"}, {"zone": "z1"}])
    states: list[Json] = [{}, {"size": size}, {"node": node}, {"pv": pick(VOLUMES)}, {"modes": ["ReadWriteOncePod"]}]
    states.append({"modes": ["ReadWriteMany"]})
    volume = {"size": size, "modes": ["ReadWriteOnce", "ReadWriteMany"]}
    return {
        "nodes": {node: {"labels": {"host": node, "zone": pick(["z0", "z1"])}}},
        "storageClasses": {"std": pick([{"static": False}, {"static": True}, {"at": at}])},
        "csiDrivers": {"csi": {"capacity": random.random() < 0.7}},
        "csiNodes": {node: {"limits": {"csi": pick([1, 2])}}},
        "capacities": {pick("abc"): {"size": size, "at": at}},
        "pvs": {pick(VOLUMES): volume | pick([{"at": at}, {"at": at}, {"labels": at}, {"claim": pick(CLAIMS)}])},
        "pvcs": {pick(CLAIMS): pick(states)},
        "attachments": {pick(VOLUMES): {"node": node}},
    }


class History:
    """A cluster, and the objects that it has been shown."""

    def __init__(self, random: Random) -> None:
        self.random, self.cluster = random, Cluster()
        self.objects: dict[tuple[type[KubernetesObject], ObjectKey], KubernetesObject] = {}
        pods = {f"p{number}": using(*random.sample(CLAIMS, random.choice([1, 1, 2]))) for number in range(7)}
        # Segments that no node is in, so that histories have few of them, many, or cross the border.
        spare = range(random.choice([0, FEW_SEGMENTS - 1, FEW_SEGMENTS + 1]))
        far = {f"far{number}": {"at": {"zone": f"far{number}"}} for number in spare}
        self.show({"nodes": NODES, "pvcs": {name: {} for name in CLAIMS}, "pods": pods, "pvs": far})
        for _ in range(4):
            self.show(random_objects(random))

    def show(self, world: Json) -> None:
        for value in map(read, manifests(world)):
            self.objects[type(value), key_of(value)] = value
            self.cluster.apply(value)

    def change(self) -> None:
        self.show(dict(self.random.sample(list(random_objects(self.random).items()), 2)))

    def remove(self) -> None:
        key = self.random.choice(list(self.objects))
        del self.objects[key]
        self.cluster.remove(*key)

    def schedule(self) -> None:
        taken = {
            (one.volume_name, one.claim_name) for made in self.cluster.placements.assumed() for one in made.volumes
        }
        unbound = {key.name for key, claim in self.cluster.volumes.claims.items() if not claim.is_bound}
        for pod in self.one_of(self.cluster.pending()):
            outcome = decide(self.cluster, pod.metadata.name)
            for new in outcome.volumes if isinstance(outcome, Assignment) else ():
                owners = {claim for volume, claim in taken if volume and volume == new.volume_name} & unbound
                assert not owners or new.claim_name in owners

    def forget(self) -> None:
        for pod in self.one_of(self.placed()):
            self.cluster.forget(pod.metadata.uid)

    def trial(self) -> None:
        with self.cluster.statement() as statement:
            for pod in self.one_of(self.placed()):
                statement.evict(pod, EvictedAs.GONE)
            point = statement.checkpoint()
            self.schedule()
            self.schedule()
            statement.rollback(point)
            self.compare()
            self.schedule()

    def compare(self) -> None:
        known = (value for value in self.objects.values() if not isinstance(value, Pod) or self.cluster.pod(value.key))
        values = [*known, *map(bind_request, self.cluster.placements.assumed())]
        self.random.shuffle(values)
        fresh = Cluster()
        for value in values:
            fresh.apply(value)
        assert self.cluster.volumes.unbound_users == fresh.volumes.unbound_users
        for pod in self.cluster.pending():
            fresh.forget_answers()
            assert decide(self.cluster, pod.metadata.name) == decide(fresh, pod.metadata.name)
            self.cluster.forget(pod.metadata.uid)
            fresh.forget(pod.metadata.uid)

    def placed(self) -> tuple[Pod, ...]:
        return tuple(one.pod for one in self.cluster.placements.assumed())

    def one_of(self, pods: tuple[Pod, ...]) -> list[Pod]:
        return self.random.sample(pods, min(len(pods), 1))


@given(st.integers(0, 2**32))
def test_a_lived_in_cluster_decides_like_a_fresh_one_and_gives_no_volume_twice(seed: int) -> None:
    history = History(Random(seed))
    steps = (history.change, history.schedule, history.remove, history.forget, history.trial)

    for step in history.random.choices(steps, weights=(3, 3, 1, 1, 1), k=STEPS):
        step()
        history.compare()


def test_verdicts_are_not_reused_after_a_time_in_which_changes_were_not_logged() -> None:
    local = {"local": {"at": {"host": "gone"}}}
    world: Json = {"storageClasses": {"std": {"static": True}}, "pvcs": {"c": {}}, "pods": {"p": using("c")}}
    cluster = with_objects(Cluster(), nodes=NODES, pvs=local, **world)
    why_not(cluster, "p")

    with_objects(cluster, pvs={"local": {"claim": "other"}, "zonal": {"at": {"zone": "z1"}}})
    with_objects(cluster, pvs=local)

    assert place(cluster, "p").node == "n1"
