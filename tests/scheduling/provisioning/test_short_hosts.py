"""Unlike pods do not each ask every host of a plan, and get the hosts that they would get by asking."""

from random import Random

import pytest

from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_to
from dra_cases.turns import Play
from dra_scheduling.inventory import Inventory
from dra_scheduling.provisioning import ProvisioningResult, plan
from dra_scheduling.provisioning.hosts.evaluation import known_refusal
from dra_scheduling.provisioning.hosts.short_hosts import ShortHosts
from dra_scheduling.provisioning.planned_node import PlannedNode
from dra_scheduling.provisioning.planner import Planner

SIZES = [(gpus, cpu) for gpus in (1, 2, 4) for cpu in (8, 16, 24)]
PLUGIN = "vendor.example.com/card"
KINDS = ("claim", "name", "plugin")
"""How pods ask for GPUs: by a claim, by the name of a DeviceClass, or of a device plugin."""


def supply(kind: str) -> Json:
    def gpus(count: int) -> Json:
        return {"has": {PLUGIN: count}} if kind == "plugin" else {"devices": {"a": count}}

    types = {
        f"t{count}-{cpu}": {"cpu": cpu, "price": 10 * count + cpu / 8, "zones": ["z1", "z2"], **gpus(count)}
        for count, cpu in SIZES
    }
    return {"pools": {"default": {}}, "types": types}


def unlike_pods(count: int, kind: str, seed: int = 0, stem: str = "p") -> Json:
    dice, name = Random(seed), PLUGIN if kind == "plugin" else "deviceclass.resource.kubernetes.io/a"

    def pod() -> Json:
        gpus = dice.choice((1, 1, 2, 4))
        asked = {"wants": [{"name": "r", "count": gpus}]} if kind == "claim" else {"asks": {name: gpus}}
        zone = {"selector": {"zone": "z1"}} if seed and dice.random() < 0.2 else {}
        return {"cpu": f"{dice.randrange(500, 14_000)}m", "priority": dice.choice((0, 1)), **asked, **zone}

    return {"pods": {f"{stem}{number:03}": pod() for number in range(count)}}


def play_of(kind: str, *worlds: Json) -> Play:
    """Return a cluster in which the pods of the last world wait, and those of the others have NodeClaims."""
    play = Play()
    play.add(supply(kind))
    for world in worlds[:-1]:
        play.add(world)
        play.turn()
    play.add(worlds[-1])
    return play


def planned(play: Play) -> ProvisioningResult:
    return plan(play.cluster, play.cluster.pending())


@pytest.mark.parametrize("kind", KINDS)
def test_a_pod_looks_at_a_few_hosts_however_many_there_are(kind: str) -> None:
    play = play_of(kind, unlike_pods(50, kind))

    [looks] = calls_to(lambda: planned(play), known_refusal)

    assert looks <= 2 * 50


def test_a_pod_looks_at_a_few_of_the_nodeclaims_in_flight() -> None:
    play = play_of("claim", unlike_pods(40, "claim"), unlike_pods(30, "claim", stem="q"))

    plans, looks, readings = calls_to(lambda: planned(play), Planner.__init__, known_refusal, Inventory.instance_type)

    assert readings <= 3 * len(SIZES) * plans
    assert looks <= 4 * 30 * plans


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("seed", [1, 2])
def test_the_plan_is_that_of_pods_which_ask_every_host(kind: str, seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    play = play_of(kind, unlike_pods(12, kind, seed), unlike_pods(25, kind, seed + 10, stem="q"))
    short = planned(play)

    monkeypatch.setattr(ShortHosts, "of", lambda *_: 0)
    monkeypatch.setattr(PlannedNode, "deny", lambda *_: None)
    thorough = planned(play)

    assert (short.created, short.extended) == (thorough.created, thorough.extended)
    assert (len(short.nominations), short.nominations) == (37, thorough.nominations)
    assert short.questions < thorough.questions


def test_a_host_without_devices_left_is_asked_by_a_pod_whose_zone_frees_those_of_a_daemonset() -> None:
    pods = {name: {"cpu": cpu, "wants": ["r"]} for name, cpu in (("first", 3), ("second", 2), ("zonal", 1))}
    pods["zonal"] |= {"selector": {"zone": "z1"}}
    play = Play()
    play.add({"pools": {"default": {}}, "types": {"t": {"devices": {"a": 2}, "zones": ["z1", "z2"]}}, "pods": pods})
    play.add({"daemons": {"agent": {"cpu": "100m", "wants": ["r"], "selector": {"zone": "z2"}}}})

    hosts = {nomination.pod.metadata.name: nomination.node_claim for nomination in planned(play).nominations}

    assert hosts["zonal"] == hosts["first"] != hosts["second"]
