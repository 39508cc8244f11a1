from math import inf

import pytest

from dra_builders import manifests
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.unstarted_pods import UnstartedPod, UnstartedPods, start_deadline
from dra_scheduling.wire import read

BOUND = 1_767_225_600.0


def bound_pod(sandbox="False", since=0, **status):
    conditions = [{"type": "PodScheduled", "status": "True", "lastTransitionTime": time_of(BOUND)}]
    if sandbox:
        changed = time_of(BOUND + since)
        conditions.append({"type": "PodReadyToStartContainers", "status": sandbox, "lastTransitionTime": changed})
    return read(manifests.pod("p", nodeName="n1") | {"status": {"conditions": conditions, **status}})


@pytest.mark.parametrize(
    ("pod", "seconds"),
    [
        pytest.param(bound_pod(), 1_800, id="no sandbox"),
        pytest.param(bound_pod(""), 1_800, id="kubelet is silent"),
        pytest.param(bound_pod(since=86_400), 88_200, id="after a reboot"),
        pytest.param(bound_pod(since=-86_400), 1_800, id="the node's clock is behind"),
        pytest.param(bound_pod("True"), inf, id="pulls its image"),
        pytest.param(bound_pod("", startTime=time_of(BOUND)), inf, id="the condition is turned off"),
        pytest.param(bound_pod(phase="Running"), inf, id="has run"),
        pytest.param(bound_pod(initContainerStatuses=[{"state": {"terminated": {}}}]), inf, id="has begun"),
    ],
)
def test_only_a_pod_that_is_known_to_lack_a_sandbox_has_a_deadline(pod, seconds):
    assert start_deadline(pod) == BOUND + seconds


def test_a_namespace_whose_pods_hang_on_several_nodes_steers_only_its_own():
    pods = UnstartedPods()
    for namespace, node in (("careless", "n1"), ("careless", "n2"), ("unlucky", "n3")):
        pods.put(UnstartedPod(ObjectKey(namespace, node), node, "", BOUND))

    assert set(pods.tried_last_in("other")) == {"n3"}
    assert set(pods.tried_last_in("careless")) == {"n1", "n2", "n3"}
