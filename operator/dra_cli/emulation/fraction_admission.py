"""Plays the admission policy for GPU fractions, and the operator that makes their templates.

A pod that already has a claim for a share is taken as admitted. The policy cannot read claims and would add a second
share, so `dra check` warns of such a pod.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from dra_scheduling.cluster.gpu_fractions import SharedGpus, fraction_template_keys, gpu_requests
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import FractionRequest, fraction_request, with_fraction_claim
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import KubernetesObject, WireFault, key_of

ANNOTATIONS = "$.metadata.annotations"


class FractionAdmission:
    """The admission policy for GPU fractions, applied to one input."""

    def __init__(
        self, objects: Sequence[KubernetesObject], gpu: DeviceResource, scheduler_names: frozenset[str]
    ) -> None:
        self._objects, self._gpu, self._scheduler_names = objects, gpu, scheduler_names
        self._templates = {key_of(one): one.spec.spec for one in objects if isinstance(one, ResourceClaimTemplate)}
        self._shared: SharedGpus | str | None = None

    def admit(self, pod: Pod) -> tuple[Pod, tuple[WireFault, ...]]:
        """Return the pod with its claim, and why the policy would refuse it; one with a UID was admitted before."""
        is_new = not (pod.metadata.uid or pod.spec.node_name) and self.is_ours(pod)
        request = fraction_request(pod) if is_new else None
        if isinstance(request, FractionRequest):
            return pod if self.has_own_share(pod) else with_fraction_claim(pod, request), ()
        return pod, () if request is None else (WireFault(ANNOTATIONS, request),)

    def is_ours(self, pod: Pod) -> bool:
        """Whether the policy applies to the pod's scheduler."""
        return pod.spec.scheduler_name in self._scheduler_names

    def has_own_share(self, pod: Pod) -> bool:
        """Whether a claim of the pod asks for a share of a GPU: then it is written as after admission."""
        return any(one.capacity and one.capacity.requests for one in gpu_requests(self._specs_of(pod), self._gpu))

    def templates_for(self, pods: Iterable[Pod]) -> Iterator[ResourceClaimTemplate]:
        """Yield the templates that the pods name and the input lacks, as far as a device can be shared."""
        keys = {key for pod in pods if not pod.is_finished for key in fraction_template_keys(pod)}
        made = map(self.template, sorted(keys - self._templates.keys()))
        return (one for one in made if not isinstance(one, str))

    def template(self, key: ObjectKey) -> ResourceClaimTemplate | str:
        """Return the template that the operator would make, or why it could not."""
        if self._shared is None:
            self._shared = SharedGpus.of(
                (one for one in self._objects if isinstance(one, DeviceClass)),
                (one for one in self._objects if isinstance(one, ResourceSlice)),
                (one for one in self._objects if isinstance(one, InstanceType)),
                self._gpu,
            )
        return self._shared if isinstance(self._shared, str) else self._shared.template(key)

    @cached_property
    def _claims(self) -> dict[ObjectKey, ResourceClaimSpec]:
        return {one.key: one.spec for one in self._objects if isinstance(one, ResourceClaim)}

    def _specs_of(self, pod: Pod) -> Iterator[ResourceClaimSpec]:
        for entry in pod.spec.resource_claims:
            known = self._claims if entry.resource_claim_name else self._templates
            key = ObjectKey(pod.metadata.namespace, entry.resource_claim_name or entry.resource_claim_template_name)
            if key in known:
                yield known[key]
