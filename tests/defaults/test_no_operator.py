"""A trial from one's own machine touches nobody else's pods."""

import pytest

from dra_cluster.operators import PRELOADED, RunningOperator
from dra_controlplane.installation import await_crds
from dra_defaults.site import new_site
from dra_defaults.story import played_on
from dra_defaults.workloads import KUBE, OURS, pod
from dra_operating.processes import started

pytestmark = [pytest.mark.controlplane, pytest.mark.since("1.36", "MutatingAdmissionPolicy")]


@pytest.fixture
def site():
    with new_site() as site:
        site.admin.run("dra install --no-operator | kubectl apply -f -")
        await_crds(site.api)
        yield site


def test_an_operator_outside_the_cluster_takes_no_guests(site):
    plane = site.plane
    operator = RunningOperator(
        "trial", kubeconfig=plane.kubeconfig, folder=plane.folder, settings={}, command=PRELOADED
    )
    with started(operator), played_on(site) as story:
        story.node(2)
        trier, other = story.stranger("trial", {"dra-scheduler.dev/opt-in": "true"}), story.stranger()
        operator.wait_ready()
        trier.await_scheduler(OURS)
        trier.start(pod("trial", 1, schedulerName=KUBE))

        (theirs,) = other.start(pod("serve", 1, schedulerName=KUBE))

        assert theirs["spec"]["schedulerName"] == KUBE
        assert "annotations" not in theirs["metadata"]
