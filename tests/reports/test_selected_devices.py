"""The stored reason knows the devices of nodes that the loop refuses before it looks at them."""

from random import Random

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.stuck_jobs import CLASS, FLAWS, GPUS, manifest, pod_spec, queue, sound_job
from dra_cases.told_waits import in_a_file, told_in, wait_of
from dra_cases.victim_worlds import VictimWorld
from dra_cases.web_sites import site_of_files
from dra_scheduling.devices.cel_views import device_view
from dra_scheduling.devices.device_criteria import SelectorText, selection
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.gangs import selected_devices
from dra_scheduling.gangs.empty_nodes import may_fit_when_empty
from dra_scheduling.gangs.selected_devices import SelectedDevices

OWN = f'device.attributes["{CLASS}"]'
EVERY_GPU = (1 << GPUS) - 1


def cordon(stuck):
    stuck.nodes[0]["spec"]["unschedulable"] = True


def taint(stuck):
    stuck.nodes[0]["spec"]["taints"] = [{"key": "example.com/own", "effect": "NoSchedule"}]


def maintenance(stuck):
    stuck.nodes[0]["metadata"]["annotations"] = {"dra-scheduler.dev/maintenance-at": "2000-01-01T00:00:00Z"}


def reservation(stuck):
    FLAWS["reserved"](stuck, Random(1))


def full_cpu(stuck):
    stuck.others.append(manifest("v1", "Pod", "hog", spec=pod_spec(16, nodeName="n0"), status={"phase": "Running"}))


def queue_limit(stuck):
    stuck.queues["team"] = queue("team", limit=GPUS)
    stuck.run("n1", range(GPUS))


def asking_for(model, obstacle):
    """Return a Job that may only run on the one node with L4s, which has the obstacle."""
    stuck = sound_job(2, 1, 1, is_gang=False)
    for device in stuck.slices[0]["spec"]["devices"]:
        device["attributes"]["productName"]["string"] = "L4"
    stuck.spec["nodeSelector"] = {"kubernetes.io/hostname": "n0"}
    stuck.request["selectors"] = [{"cel": {"expression": f'{OWN}.productName == "{model}"'}}]
    obstacle(stuck)
    return stuck


def world_of(stuck, folder):
    return VictimWorld(site_of_files(*in_a_file(stuck, folder)).snapshot.objects)


@pytest.mark.parametrize("obstacle", [cordon, taint, maintenance, reservation, full_cpu, queue_limit])
def test_an_obstacle_is_the_cause_only_before_the_right_model(obstacle, tmp_path, monkeypatch):
    # In so small a cluster, the loop may come to evaluate the selector for a score or a move.
    monkeypatch.setattr(IndexedSlice, "ruled_out", lambda *_: 0)

    wrong, right = (wait_of(asking_for(model, obstacle), tmp_path).reason for model in ("H100", "L4"))

    assert (wrong.cause, wrong.needs, wrong.can_wait) == ("NoMatchingDevice", "1 H100", False)
    assert wrong.detail == "no node that it selects has such a device"
    assert right.cause != "NoMatchingDevice"


def test_alternatives_of_the_wrong_models_blame_no_taint(tmp_path):
    stuck = asking_for("H100", taint)
    stuck.claim["requests"] = [{"name": "gpu", "firstAvailable": [{"name": "only", **stuck.request}]}]

    assert wait_of(stuck, tmp_path).reason.cause == "NoMatchingDevice"


def test_decisions_learn_nothing_from_a_report(tmp_path):
    world = world_of(asking_for("H100", taint), tmp_path)
    (text,), cluster = told_in(world).values(), world.scheduler.cluster

    assert text.reason.cause == "NoMatchingDevice"
    assert may_fit_when_empty(cluster, cluster.nodes["n0"], cluster.pending()[0])


def selected_by(expression, folder):
    """Return a function that gives the selected devices on each of three nodes, numbered by `numa`."""
    cluster = world_of(sound_job(3, 1, 1, is_gang=False), folder).scheduler.cluster
    pools = [pool for one in cluster.nodes.values() for pool in cluster.pools.on_node(one.place)]
    selected, asked = SelectedDevices(), selection((SelectorText("selector", expression),))
    return lambda: [selected(one, asked) for one in pools]


@pytest.mark.parametrize(
    ("expression", "devices", "evaluations"),
    [
        (f'device.driver == "{CLASS}"', EVERY_GPU, 0),
        (f'device.driver == "other" && {OWN}.numa == 1', 0, 0),
        (f'{OWN}.productName == "H100"', EVERY_GPU, 1),
        (f"{OWN}.numa == 1", 0b10, GPUS),
        (f"{OWN}.absent == 1", 0, 1),
        (f'{OWN}.exists(name, name == "absent")', 0, 3 * GPUS),
    ],
)
def test_devices_that_look_the_same_are_asked_about_once(expression, devices, evaluations, tmp_path):
    ask = selected_by(expression, tmp_path)

    assert calls_to(lambda: (ask(), ask()), device_view) == [evaluations]
    assert ask() == [devices] * 3


@pytest.mark.parametrize(("limit", "value", "devices"), [("MOST_EVALUATIONS", 2, 0b1100), ("MOST_COST", 0, EVERY_GPU)])
def test_a_device_that_costs_too_much_counts_as_selected(limit, value, devices, tmp_path, monkeypatch):
    monkeypatch.setattr(selected_devices, limit, value)

    assert selected_by(f"{OWN}.numa == 9", tmp_path)() == [devices] * 3


def test_a_selector_whose_estimate_does_not_hold_is_not_put_to_devices(tmp_path):
    assert selected_by(f"9 in [[{OWN}.numa]].flatten()", tmp_path)() == [EVERY_GPU] * 3
