"""A later file replaces an object of the same kind and name, as `kubectl apply` would."""

import pytest

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.command import as_list
from dra_cli.emulation.complete import complete
from dra_cli.emulation.manifest_reader import Kept
from dra_cli.manifests.load import RawManifests, followed_by, load_text
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import read

BORN = "2026-01-01T00:00:00Z"


def queue(version="scheduling.run.ai/v2", **gpu):
    return {"apiVersion": version, "kind": "Queue", "metadata": {"name": "a"}, "spec": {"resources": {"gpu": gpu}}}


def stored(raw, **more):
    return merged(raw, {"metadata": {"uid": f"uid-{raw['kind']}", "creationTimestamp": BORN, "generation": 1}, **more})


def applied(*files, cluster=(), **how):
    loaded = RawManifests(stored=[read(one) for one in cluster])
    for name, objects in zip("abc", files, strict=False):
        loaded = followed_by(loaded, load_text(name, as_list(objects)))
    return complete(loaded, **how)


@pytest.mark.parametrize("is_live", [False, True])
def test_a_queue_gets_the_new_spec_and_keeps_uid_age_and_status(is_live):
    old = stored(queue(quota=1, limit=2), status={"childQueues": ["b"]})
    stale_copy = merged(queue(quota=3), {"metadata": {"uid": "other"}, "status": {"childQueues": ["gone"]}})

    found = applied([stale_copy], cluster=[old]) if is_live else applied([old], [stale_copy])

    assert found.of(Queue) == (read(stored(queue(quota=3), status={"childQueues": ["b"]})),)
    assert [(str(one.subject), one.earlier_file) for one in found.replaced] == [
        ("Queue a", "cluster" if is_live else "a")
    ]


def test_the_last_of_three_files_counts_and_the_edit_is_from_the_first():
    ((former, edited),) = applied([queue(quota=1)], [queue(quota=2)], [queue(quota=3)]).queue_edits()

    assert (former.spec.resources.gpu.quota, edited.spec.resources.gpu.quota) == (1, 3)
    assert former.metadata.uid == edited.metadata.uid


@pytest.mark.parametrize("files", [[[1, 2]], [[1], [2, 3]], [[1, 2], [3]]])
def test_two_definitions_within_one_file_are_refused(files):
    found = applied(*([queue(quota=quota) for quota in file] for file in files))

    assert "expected one definition" in str(found.problems[0])


def test_what_the_server_would_refuse_replaces_nothing():
    found = applied([stored(queue(quota=1))], [stored(queue(quota=-5))])

    assert [(one.file, one.path) for one in found.problems] == [("b", "$.spec.resources.gpu.quota")]
    assert (found.replaced, found.of(Queue)[0].spec.resources.gpu.quota) == ((), 1)


def test_an_unchanged_object_and_another_groups_kind_replace_nothing():
    other = queue("scheduling.volcano.sh/v1beta1", quota=9)

    found = applied([stored(queue(quota=1)), other], [queue(quota=1)], [merged(other, {"spec": {"weight": 2}})])

    assert (found.replaced, found.problems, found.of(Queue)[0].spec.resources.gpu.quota) == ((), (), 1)


def test_a_running_pod_stays_on_its_node_and_a_node_keeps_what_the_cluster_wrote():
    pod, node = manifests.pod("p"), manifests.node("n", labels={"zone": "x"})
    cluster = [
        stored(pod, spec={"nodeName": "n"}, status={"phase": "Running"}),
        stored(node, spec={"unschedulable": True}),
    ]
    label = {"metadata": {"labels": {"new": "yes"}}}

    found = applied(
        cluster, [merged(pod, label), merged({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}}, label)]
    )

    ((pod,), (node,)) = found.of(Pod), found.of(Node)
    assert (pod.spec.node_name, pod.status.phase, pod.metadata.labels) == ("n", "Running", {"new": "yes"})
    assert (node.spec.unschedulable, node.metadata.labels.keys() >= {"zone", "new"}, node.ready.status) == (
        True,
        True,
        "True",
    )


def test_a_changed_budget_is_counted_again():
    def budget(least):
        spec = {"minAvailable": least, "selector": {}}
        return {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "b"}, "spec": spec}

    old = stored(budget(1), status={"observedGeneration": 1, "currentHealthy": 1, "desiredHealthy": 1})

    found = applied([old, manifests.pod("p", nodeName="n")], [budget(0)])

    assert found.of(PodDisruptionBudget)[0].status.disruptions_allowed == 1


def test_a_check_lets_files_replace_only_what_a_cluster_has_stored():
    assert not applied([stored(queue(quota=1))], [queue(quota=2)], kept=Kept.EVERYTHING).problems
    assert [str(one) for one in applied([queue(quota=1)], [queue(quota=2)], kept=Kept.EVERYTHING).problems] == [
        "b: Queue a: $: expected one definition, and a holds another one"
    ]
