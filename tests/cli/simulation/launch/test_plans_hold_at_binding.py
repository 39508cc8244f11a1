"""Launches what was planned, as any allowed machine and in any order, and lets the scheduling loop bind."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests, standard_classes
from dra_cases.random_demands import SEEDS, ZONES, random_supply, random_world
from dra_cases.turns import NOW
from dra_cli.simulation.cluster import HORIZON_SECONDS, SimulatedCluster
from dra_cli.simulation.provider import Arrival, Provider
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim, NodeRequirement
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read


class RandomProvider(Provider):
    """Brings up one in-flight NodeClaim, of any type and in any zone that it allows."""

    def __init__(self, cluster: Cluster, random: Random) -> None:
        super().__init__(cluster, Catalogue(cluster), (), NOW)
        self._chosen = random.choice(in_flight(cluster)).name
        self._machines = [
            (only(INSTANCE_TYPE_LABEL, kind), only(ZONE_LABEL, zone))
            for kind in cluster.inventory.instance_types
            for zone in ZONES
        ]
        random.shuffle(self._machines)

    def arrivals(self, claim: NodeClaim) -> tuple[Arrival, ...]:
        for machine in self._machines if claim.name == self._chosen else ():
            spec = replace(claim.spec, requirements=(*claim.spec.requirements, *machine))
            if found := super().arrivals(replace(claim, spec=spec)):
                return found
        return ()


def only(key: str, value: str) -> NodeRequirement:
    return NodeRequirement(key=key, operator="In", values=(value,))


def planned(world: Json, *claims: NodeClaim) -> SimulatedCluster:
    objects = map(read, (*standard_classes(), *manifests(world)))
    loop = SimulatedCluster((*claims, *objects), DEFAULT_SETTINGS, (), NOW)
    loop.plan()
    return loop


def launch_all(loop: SimulatedCluster, random: Random) -> None:
    while in_flight(loop.cluster):
        assert loop.launch(RandomProvider(loop.cluster, random))
        # Some nodes come up together, others so late that waiting pods are planned for again.
        loop.plan(random.choice((0.0, HORIZON_SECONDS)) if in_flight(loop.cluster) else HORIZON_SECONDS)


def strays(loop: SimulatedCluster) -> dict[str, str]:
    """Return what became of the pods that are not bound to the node that was made for them."""
    found = {}
    for claim in loop.node_claims:
        for nominee in nominees_of(claim):
            outcome = loop.outcomes[nominee.key]
            end = outcome.node if isinstance(outcome, Assignment) else outcome.message
            if end != claim.name:
                found[nominee.key.name] = end
    return found


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", SEEDS)
def test_every_planned_pod_is_bound_to_the_node_that_was_made_for_it(seed: int) -> None:
    random = Random(seed)
    world = random_world(random, nodes=seed % 3) | random_supply(random)
    loop = planned(world)
    if not world["nodes"]:
        # A restart: nothing but the NodeClaims is left of the plan.
        loop = planned(world, *loop.node_claims)

    launch_all(loop, random)

    assert strays(loop) == {}


def test_pods_that_were_not_planned_leave_the_places_of_planned_ones_alone() -> None:
    apart = {"count": 3, "cpu": 2, "labels": {"app": "db"}, "anti": [{"by": "zone", "of": {"app": "db"}}]}
    world = {"pools": {"default": {}}, "types": {"t": {"zones": ["z1", "z2"]}}, "pods": {"db": apart}}
    first = planned(world)

    loop = planned(world | {"nodes": {"early": {"labels": {"zone": "z1"}}}}, *first.node_claims)
    launch_all(loop, Random(0))

    assert (len(loop.node_claims), strays(loop)) == (2, {})


def test_a_related_pod_takes_an_existing_node_without_waiting_for_the_planned_ones() -> None:
    apart = {"labels": {"app": "db"}, "anti": [{"by": "host", "of": {"app": "db"}}]}
    world = {"pools": {"default": {}}, "types": {"t": {}}, "pods": {"planned": apart}}
    later = {"nodes": {"free": {"labels": {"host": "free"}}}, "pods": {"planned": apart, "late": apart}}

    loop = planned(world | later, *planned(world).node_claims)

    assert {key.name: one.node for key, one in loop.outcomes.items() if isinstance(one, Assignment)} == {"late": "free"}
