"""Random histories of pods, gangs, queues, failed binds and restarts, through the loop. `HISTORIES` sets how many."""

import os
from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.recount import assert_charges
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest, BindRequestStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.wire import KubernetesObject

CPUS = 4
FLAPPING = {"PodGroup", "Queue", "PodDisruptionBudget", "Node"}


def random_world(random: Random) -> Json:
    pods = {}
    subgroups = {name: {"min": random.randint(1, 2)} for name in "xy"}
    groups = {
        "g": {"min": random.randint(1, 3), "queue": random.choice("pq")},
        "k": {"minGroups": random.randint(1, 2), "subgroups": subgroups, "queue": "q"},
    }
    for number in range(12):
        pod = {"gpus": random.choice([0, 1, 1, 2]), "priority": random.randint(0, number), "queue": random.choice("pq")}
        extras: list[Json] = [{}, {"moves": True}, {"group": "g"}, {"group": "k/x"}, {"group": "k/y"}, {"budget": "b"}]
        pods[f"p{number}"] = pod | random.choice(extras)
    quotas = {name: {"quota": random.randint(0, 3), "limit": random.choice([-1, 3])} for name in "pq"}
    return {
        "nodes": {name: {"gpus": random.randint(2, 3), "cpu": CPUS} for name in "ab"},
        "pods": pods,
        "groups": groups,
        "budgets": {"b": random.randint(0, 1)},
        "quotas": random.choice([{}, quotas]),
    }


def read_of(one: Occupant) -> tuple[object, ...]:
    return one.pod, one.attributes, one.job, one.leaf, one.has_pod_group, one.devices, one.gain, one.works_since


class History:
    """Plays users, the binder and kubelet."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        objects = objects_of(random_world(self.random))
        self.coming = [one for one in objects if isinstance(one, Pod)]
        self.absent: list[KubernetesObject] = []
        self.world = VictimWorld([one for one in objects if not isinstance(one, Pod)])
        self.occupants = Occupants(self.world.scheduler.cluster)

    def all_of[T](self, kind: type[T]) -> list[T]:
        return [one for one in self.world.objects if isinstance(one, kind)]

    def pods(self) -> dict[str, Pod]:
        return {one.metadata.name: one for one in self.all_of(Pod)}

    def decisions(self) -> list[BindRequest]:
        pods = self.pods()
        return [one for name, one in self.world.requests.items() if one.phase != FAILED and name in pods]

    def arrive(self) -> None:
        self.world.put(*self.coming[:2])
        del self.coming[:2]

    def bind(self) -> None:
        for request in self.decisions():
            if request.spec.promise is None:
                self.world.carry_out(request)

    def evict(self) -> None:
        names = {victim.name for one in self.decisions() if one.spec.promise for victim in one.spec.promise.victims}
        for name, pod in self.pods().items():
            if name in names:
                self._terminate(pod)

    def delete(self) -> None:
        if pods := self.all_of(Pod):
            self._terminate(self.random.choice(pods))

    def _terminate(self, pod: Pod) -> None:
        self.world.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=time_of(self.world.now + 30))))
        if pod.metadata.name in self.world.requests:
            self.world.drop(BindRequest, pod.metadata.name)

    def finish(self) -> None:
        self.world.victims.clear()
        self.world.finish_evictions()

    def fail(self) -> None:
        if requests := self.decisions():
            first = self.random.choice(requests)
            for one in requests:
                if one is first or (first.spec.gang and one.spec.gang):
                    status = BindRequestStatus(phase=FAILED, observed_generation=one.metadata.generation)
                    self.world.put(replace(one, status=status))
                    self.world.run()

    def flap(self) -> None:
        if self.absent:
            self.world.put(self.absent.pop())
            return
        self.absent.append(self.random.choice([one for one in self.world.objects if type(one).__name__ in FLAPPING]))
        self.world.remove(self.absent[-1])

    def restart(self) -> None:
        objects, now = self.world.objects, self.world.now
        self.world = VictimWorld(self.random.sample(objects, len(objects)))
        self.world.now = now
        self.occupants = Occupants(self.world.scheduler.cluster)

    def check(self) -> None:
        assert_charges(self.world.scheduler.cluster)
        self.occupants.refresh(self.world.now)
        for kept in (one for one in self.occupants.by_uid.values() if one.hold is None):
            fresh = Occupant(self.occupants.cluster, self.occupants.cluster.pod(kept.pod.key), kept.node)
            assert read_of(kept) == read_of(fresh)
        allocations = filter(None, (one.status.allocation for one in self.all_of(ResourceClaim)))
        devices = [(one.pool, one.device) for allocation in allocations for one in allocation.devices.results]
        assert len(devices) == len(set(devices))
        nodes = Counter(pod.spec.node_name for pod in self.all_of(Pod) if pod.spec.node_name)
        assert max(nodes.values(), default=0) <= CPUS

    def settle(self) -> None:
        for _ in range(12):
            for step in (self.bind, self.evict, self.finish):
                step()
                self.world.run(1)
                self.check()


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(int(os.environ.get("HISTORIES", "25"))))
def test_nothing_is_given_twice_and_a_restart_finds_nothing_left_to_do(seed: int) -> None:
    one = History(seed)
    steps = [*[one.arrive, one.bind] * 3, one.evict, one.finish, one.delete, one.fail, one.flap, one.restart]
    for step in one.random.choices(steps, k=30):
        step()
        one.world.run(one.random.choice([0, 1]))
        one.check()
    one.settle()
    assert not one.decisions(), one.world.says
    one.restart()
    one.world.run(20)
    assert not one.decisions()
