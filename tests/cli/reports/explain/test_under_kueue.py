"""What `dra explain` and `dra gangs` say of a Workload of Kueue, whichever scheduler has its pods."""

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import admitted_as, kueue_workload
from dra_cases.command import as_list, dra

GPU = {"nvidia.com/gpu": "1"}
NODES = [manifests.node(one, labels={"room": one, "disk": one}, resources=GPU) for one in ("lab", "team")]


def admitted(*specs, own=None):
    template = {"spec": manifests.pod("", limits=GPU, nodeSelector=own or {})["spec"]}
    pod_set = {"count": len(specs), "template": template, "admitted": {"flavors": {"nvidia.com/gpu": "small"}}}
    pods = [manifests.pod(f"p{number}", limits=GPU, **spec) for number, spec in enumerate(specs)]
    marked = (one | {"metadata": one["metadata"] | admitted_as("w")} for one in pods)
    return [*NODES, kueue_workload("w", {"main": pod_set}), *marked]


def said(words, objects):
    ended = dra(*words.split(), "-f", "-", "-o", "table", text=as_list(objects))
    return " ".join((ended.out + ended.err).split())


def test_a_selector_from_the_flavor_is_named_as_the_cause_and_is_not_the_owners_to_remove():
    text = said("explain workload w", admitted(*[{"nodeSelector": {"room": "team"}}] * 2))

    assert "Kueue has admitted it to ResourceFlavor small, on nodes with room=team" in text
    assert "nodeSelector" not in text


def test_the_jobs_own_selector_may_be_removed_and_the_flavor_is_not_blamed_for_it():
    text = said("explain workload w", admitted({"nodeSelector": {"room": "team", "disk": "x"}}, own={"disk": "x"}))

    assert "remove disk from its nodeSelector, unless ResourceFlavor small sets it too" in text
    assert "Kueue has admitted" not in text


@pytest.mark.parametrize(("node", "pending"), [("team", 0), ("", 1)])
def test_both_commands_name_another_scheduler_and_agree_on_its_pending_pods(node, pending):
    objects = admitted(*({"schedulerName": "default-scheduler", "nodeName": one} for one in ("lab", node)))

    gangs, explained = said("gangs", objects), said("explain workload w", objects)

    assert f"{pending} of 2 pods pending; its pods are left to default-scheduler" in explained
    assert ("set schedulerName: dra-scheduler" in explained) == bool(pending)
    assert f" 2 {2 - pending} {pending} OtherScheduler" in gangs
    assert "its pods are left to default-scheduler" in gangs
    assert "not decided" not in gangs
    assert ("Ignored 1 pending pod of default-scheduler" in gangs) == bool(pending)
    assert "Ignored" not in said("gangs -n other", objects)


def test_a_gang_that_waits_only_for_a_pod_of_another_scheduler_says_so():
    objects = admitted({"nodeName": "lab"}, {"schedulerName": "default-scheduler"})

    assert "1 of its pods is left to default-scheduler" in said("gangs", objects)
