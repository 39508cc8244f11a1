"""The facts of a refusal have the values that release 0.12.9 gave them."""

import pytest

from dra_cases.gpu_clusters import cluster_of
from dra_cli.reports.explain.explain_pod import Explanation
from dra_cli.reports.explain.node_rows import NodeGroup, NodeView
from dra_cli.reports.instance_type_views import HostView, ProvisioningExplanation
from dra_scheduling.allocation.refusals import gave_up, not_in_time
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.allocate import allocate, by_steps
from dra_scheduling.cycle.nodes.nomination_messages import nominated_to_nodeclaim, not_launched
from dra_scheduling.fit.plugins.reservation import reserved_refusal
from dra_scheduling.model.crds.holds import RESERVATION, Hold, ReservationTerms, ReservedRoom
from dra_scheduling.model.crds.instancetypes import Failure
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Pod
from dra_scheduling.provisioning.offering_backoff import TypeBackoff, refusal_of
from dra_scheduling.wire import read_as

POD = read_as(Pod, {"metadata": {"name": "p"}})
CLAIM = read_as(
    NodeClaim,
    {
        "metadata": {"name": "c", "labels": {NODE_POOL_LABEL: "gpu"}},
        "spec": {"requirements": [], "nodeClassRef": {"group": "g", "kind": "K", "name": "n"}},
        "status": {"conditions": [{"type": "Launched", "status": "False", "reason": "NoQuota"}]},
    },
)


def reason_for(**spec):
    cluster = cluster_of({"nodes": {"n": {}}})
    cluster.apply(pod := read_as(Pod, {"metadata": {"name": "p", "namespace": "default"}, "spec": spec}))
    return allocate(cluster, pod, by_steps())[0].reasons[0]


def test_the_terms_of_a_pod_are_optional():
    assert reason_for(nodeSelector={"a": "b"}).facts.optional == ": nodeSelector a=b"


def test_the_whole_message_about_a_template_is_optional():
    reason = reason_for(resourceClaims=[{"name": "gpu", "resourceClaimTemplateName": "t"}])

    assert reason.facts.optional == reason.message


def test_the_pool_of_a_node_claim_is_optional():
    assert nominated_to_nodeclaim(POD, CLAIM).reasons[0].facts.optional == " (NodePool gpu)"


def test_the_exception_to_a_reservation_is_optional():
    hold = Hold(kind=RESERVATION, id="r", node="n", reason="for Pod a/b")
    room = ReservedRoom(terms=ReservationTerms(lent_until=60))

    facts = reserved_refusal(hold, room, ClusterEvent.ROOM).facts

    assert facts.optional == ", except for jobs that end by 1970-01-01T00:01:00Z"


def test_a_failed_launch_has_the_answer_of_the_provider():
    backoff = TypeBackoff(machine=1, name="m", failure=Failure.LAUNCH, until="", answer="NoQuota")

    assert refusal_of([backoff], "they").facts.answer == not_launched(POD, CLAIM).reasons[0].facts.answer == "NoQuota"


def test_an_explanation_lists_the_searches_that_ran_out_of_steps():
    cluster = cluster_of({"nodes": {"n": {"gpus": 1}}, "pods": {"p": {"gpus": 1}}})
    asks = present_class(cluster, *cluster.pending()).needs.on(frozenset(), cluster.classes).query.asks[0]
    nodes = (NodeGroup(names=("n",), view=NodeView(node="n", obstacles=(), shortage=gave_up(asks, 7))),)
    supply = ProvisioningExplanation(hosts=(HostView("c", None),), refusals=(not_in_time(asks), gave_up(asks, 9)))

    with pytest.warns(DeprecationWarning, match="unfinished"):
        unfinished = Explanation(pod=POD, nodes=nodes, supply=supply).unfinished

    assert [one.facts.steps for one in unfinished] == ["after 7 search steps", "after 9 search steps"]
