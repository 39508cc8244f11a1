"""Compares a pod's devices with those that Kueue has admitted. Anybody can put its marks on a larger pod.

Only device resources are compared: webhooks add sidecars and network devices to pods, and not to their templates.
"""

from collections import Counter
from collections.abc import Iterable, Sequence

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.jobs.remedies import UNCOUNTED_FRACTION, has_uncounted_fraction
from dra_scheduling.jobs.sources.kueue_workloads import NOT_ADMITTED
from dra_scheduling.model.claims import EXACT_COUNT, MAX_DEVICES_PER_CLAIM, DeviceRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import FractionRequest, fraction_request, with_fraction_claim
from dra_scheduling.model.pods import Pod, PodResourceClaim, claim_names


def beyond_admission(cluster: Cluster, pod: Pod) -> Refusal | None:
    """Return why the pod waits, if it asks for more devices than the template of its pod set."""
    if pod.spec.resource_claims and cluster.jobs.kueue.refuses_fractions and has_uncounted_fraction(cluster.jobs, pod):
        return Refusal(reason="FractionNotSupported", message=UNCOUNTED_FRACTION, wake=ClusterEvent.POD)
    template = cluster.jobs.admitted_template(pod)
    if template is None:
        return None
    # Kueue copies no annotations from the template of a StatefulSet.
    owner = pod.metadata.controller
    asking = pod if owner is not None and owner.kind == "StatefulSet" else template
    if isinstance(fraction := fraction_request(asking), FractionRequest):
        template = with_fraction_claim(template, fraction)
    own, admitted = pod.spec.resource_claims, template.spec.resource_claims
    # Equal entries cancel out, even if their ResourceClaimTemplate is gone.
    added = (_requests(cluster, pod, one, claim_names(pod).get(one.name)) for one in own if one not in admitted)
    unused = (_requests(cluster, pod, one, one.resource_claim_name) for one in admitted if one not in own)
    more = _devices(cluster, pod, added) - _devices(cluster, template, unused)
    if not more:
        return None
    message = (
        f"the pod asks for {more[min(more)]} {min(more)} more than Kueue has admitted for a pod of its set; "
        "ask for them in the job's template, or submit the pod to a LocalQueue without Kueue's labels for admitted pods"
    )
    return Refusal(reason=NOT_ADMITTED, message=message, wake=ClusterEvent.POD | ClusterEvent.CLAIMS)


def _requests(cluster: Cluster, pod: Pod, entry: PodResourceClaim, claim_name: str | None) -> Sequence[DeviceRequest]:
    namespace = pod.metadata.namespace
    if claim_name and (claim := cluster.claims.get(ObjectKey(namespace, claim_name))):
        return claim.spec.devices.requests
    template = cluster.inventory.claim_templates.get(ObjectKey(namespace, entry.resource_claim_template_name))
    return template.spec.spec.devices.requests if template else ()


def _devices(cluster: Cluster, pod: Pod, claims: Iterable[Sequence[DeviceRequest]]) -> Counter[str]:
    """Return, by device resource, the most devices that the pod's containers and these claims can get."""
    measure, found = cluster.charges.measure(), Counter[str]()
    for name, amount in pod_requests(pod).items():
        serving = cluster.classes.serving(name)
        found.update({one.name: amount for one in measure.counting(serving.metadata.name if serving else "", name)})
    for request in (one for requests in claims for one in requests):
        most = Counter[str]()
        for _, way in alternatives_of(request):
            count = way.wanted if way.mode == EXACT_COUNT else MAX_DEVICES_PER_CLAIM
            most |= Counter({one.name: count for one in measure.counting(way.device_class_name)})
        found += most
    return found
