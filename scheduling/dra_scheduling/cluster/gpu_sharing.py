"""Why a pod that asks for a fraction of a GPU by annotation has no claim to be served by."""

from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.charges.device_measure import alternatives_of, counts_for
from dra_scheduling.cluster.fraction_templates import SharedGpus
from dra_scheduling.devices import PoolIndex
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import implicit_name
from dra_scheduling.model.claims import DeviceSubRequest, ExactDeviceRequest, ResourceClaimSpec, ResourceClaimTemplate
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import has_fraction_claim, missing_claim_text, share_named
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import DeviceResource

POD_OR_CLAIMS = ClusterEvent.POD | ClusterEvent.CLAIMS
MAY_BRING_SHARES = POD_OR_CLAIMS | ClusterEvent.SLICES | ClusterEvent.CLASSES | ClusterEvent.SUPPLY


class GpuSharing:
    """Reads the published devices only while a pod waits for the template of a fraction."""

    def __init__(
        self, pools: PoolIndex, classes: ClassIndex, instance_types: Mapping[str, InstanceType], gpu: DeviceResource
    ) -> None:
        self._pools, self._classes, self._instance_types, self._gpu = pools, classes, instance_types, gpu
        self._known: tuple[object, SharedGpus | str] | None = None

    def forget(self) -> None:
        """Note that slices have changed."""
        self._known = None

    def refusal(
        self, pod: Pod, claims: ResolvedClaims | Refusal, templates: Mapping[ObjectKey, ResourceClaimTemplate]
    ) -> Refusal | None:
        """Return why an annotated pod would run without a GPU, or why its template cannot be made."""
        if isinstance(claims, ResolvedClaims):
            if has_fraction_claim(pod) or any(gpu_requests((one.claim.spec for one in claims.claims), self._gpu)):
                return None
            return Refusal(reason="FractionNotSupported", message=missing_claim_text(pod), wake=POD_OR_CLAIMS)
        if claims.reason != "ClaimNotCreated":
            return None
        for key in fraction_template_keys(pod):
            if key not in templates:
                if isinstance(found := self.template(key), str):
                    return Refusal(reason="NoSharedDevice", message=found, wake=MAY_BRING_SHARES)
                message = f"waits for the operator to create ResourceClaimTemplate {key}"
                return Refusal(reason=claims.reason, message=message, wake=MAY_BRING_SHARES)
        return None

    def template(self, key: ObjectKey) -> ResourceClaimTemplate | str:
        """Return the template of a fraction that the operator would make, or why it could not."""
        gpus = self._shared()
        return gpus if isinstance(gpus, str) else gpus.template(key)

    def _shared(self) -> SharedGpus | str:
        types = tuple(self._instance_types.values())
        inputs = self._classes.revision, types
        if self._known is None or self._known[0] != inputs:
            self._known = inputs, SharedGpus.of(self._classes.classes.values(), self._pools.slices(), types, self._gpu)
        return self._known[1]


def fraction_template_keys(pod: Pod) -> list[ObjectKey]:
    """Return the templates of the pod whose names stand for fractions."""
    names = (entry.resource_claim_template_name for entry in pod.spec.resource_claims)
    return [ObjectKey(pod.metadata.namespace, name) for name in names if share_named(name) is not None]


def gpu_requests(
    claims: Iterable[ResourceClaimSpec], gpu: DeviceResource
) -> Iterator[ExactDeviceRequest | DeviceSubRequest]:
    """Yield the requests and alternatives of the claims that count as GPUs."""
    ways = (one for claim in claims for request in claim.devices.requests for _, one in alternatives_of(request))
    return (one for one in ways if counts_for(gpu, implicit_name(one.device_class_name)))
