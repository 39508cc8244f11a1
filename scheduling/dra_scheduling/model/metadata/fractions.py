"""KAI's annotations for a fraction of a GPU, and the claim that a pod gets for them at admission.

The MutatingAdmissionPolicy of the chart does the same in CEL. A template's name holds all that is needed to make it.
"""

import re
from fractions import Fraction
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.claims import MAX_DEVICES_PER_CLAIM
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.pods import Container, ContainerResourceClaim, Pod, PodResourceClaim

GPU_FRACTION, GPU_MEMORY, NUM_DEVICES = "gpu-fraction", "gpu-memory", "gpu-fraction-num-devices"
CONTAINER_NAME = "gpu-fraction-container-name"
FRACTION_ANNOTATIONS = (GPU_FRACTION, GPU_MEMORY, NUM_DEVICES)
FRACTION_CLAIM = "gpu-fraction"
"""The name of the entry in `spec.resourceClaims`."""
SIZE_ALTERNATIVE = "gpu-size-"
"""Begins the names of the alternatives in a template, which has one for each size of GPU."""
WHOLE_GPU = "nvidia.com/gpu"
FRACTION_TYPES = frozenset({"Fraction", "MigInstance"})
INSTEAD = (
    "ask for a part of a device by a ResourceClaim instead: for a share with capacity.requests (consumable capacity), "
    "or for a partition that the driver publishes"
)
_VALUES = {
    GPU_FRACTION: (r"0?\.(?=0*[1-9])[0-9]{1,18}", "a decimal number above 0 and below 1, such as 0.5"),
    GPU_MEMORY: (r"[1-9][0-9]{0,8}", "a whole number of MiB above 0, such as 2000"),
    NUM_DEVICES: (r"[1-9]|[12][0-9]|3[0-2]", f"a whole number from 1 to {MAX_DEVICES_PER_CLAIM}"),
}
_UNSUPPORTED = re.compile(
    r"(?:nvidia\.com|kai\.scheduler)/container\..+\.gpu-memory\.(?:portion\.)?(?:request|limit)|nvidia\.com/mig-[0-9]g\..+"
)
"""KAI's other annotations that ask for a GPU: those of its mode NvFractions, and its old ones for MIG."""
_MAY_ASK = re.compile("|".join((*FRACTION_ANNOTATIONS, _UNSUPPORTED.pattern)))
_TEMPLATE_NAME = re.compile(rf"({GPU_FRACTION}|{GPU_MEMORY})-([0-9][0-9.]*)(?:-x([0-9]+))?")


class GpuShare(NamedTuple):
    """A `fraction`, or else `mebibytes` of memory, of each of so many `devices`."""

    fraction: Fraction | None
    mebibytes: int
    devices: int


class FractionRequest(NamedTuple):
    """The ResourceClaimTemplate that a pod's annotations stand for, and the container that gets the share."""

    template_name: str
    container: str


def asks_for_fraction(pod: Pod) -> bool:
    """Whether an annotation of the pod asks for a part of a GPU. As in KAI, an empty value is none.

    Those of a guest do not, since kube-scheduler ignores them.
    """
    annotations = pod.metadata.annotations
    may_ask = annotations and any(map(_MAY_ASK.fullmatch, annotations))
    asks = may_ask and (any(map(annotations.get, FRACTION_ANNOTATIONS)) or unsupported_annotation(pod))
    return bool(asks) and not is_guest(pod)


def is_gpu_request(key: str) -> bool:
    """Whether an annotation of this name asks for a GPU."""
    return key in {GPU_FRACTION, GPU_MEMORY} or _UNSUPPORTED.fullmatch(key) is not None


def unserved_annotation(pod: Pod) -> str:
    """Return an annotation that asks for a GPU and gets no claim."""
    annotations = pod.metadata.annotations
    found = min((key for key in filter(_UNSUPPORTED.fullmatch, annotations) if annotations[key]), default="")
    return "" if found and is_guest(pod) else found


def unsupported_annotation(pod: Pod) -> str:
    """Return the `unserved_annotation`, unless the pod asks in another way too."""
    annotations, found = pod.metadata.annotations, unserved_annotation(pod)
    if not found or any(map(annotations.get, FRACTION_ANNOTATIONS)):
        return ""
    containers = (*pod.spec.containers, *pod.spec.init_containers)
    asked = (item for one in containers for item in (*one.resources.limits.items(), *one.resources.requests.items()))
    names = (name for name, amount in asked if amount.nano > 0)
    return "" if any(name.startswith((WHOLE_GPU, "nvidia.com/mig-")) for name in names) else found


def has_fraction_claim(pod: Pod) -> bool:
    """Whether the pod has the claim that admission adds."""
    return any(entry.name == FRACTION_CLAIM for entry in pod.spec.resource_claims)


def fraction_request(pod: Pod) -> FractionRequest | str | None:
    """Return what the annotations ask for, or why admission refuses them, or None if there are none."""
    given = {name: value for name in FRACTION_ANNOTATIONS if (value := pod.metadata.annotations.get(name))}
    if not given or is_guest(pod):
        return None
    for name, value in given.items():
        if not _is_valid(name, value):
            return f"annotation {name}: expected {_VALUES[name][1]}, got {value[:63]!r}"
    count = given.pop(NUM_DEVICES, "1")
    if len(given) != 1:
        got = "both" if given else f"only {NUM_DEVICES}"
        return f"expected the annotation {GPU_FRACTION} or {GPU_MEMORY}, got {got}"
    [(name, value)] = given.items()
    containers = (*pod.spec.containers, *pod.spec.init_containers)
    if any(WHOLE_GPU in one.resources.limits or WHOLE_GPU in one.resources.requests for one in containers):
        return f"expected the annotation {name} or a request for {WHOLE_GPU}, got both"
    names = [one.name for one in containers]
    container = pod.metadata.annotations.get(CONTAINER_NAME) or next(iter(names), "")
    if container not in names:
        return f"annotation {CONTAINER_NAME}: expected a container of the pod, got {container[:63]!r}"
    number = f"0{value}" if value.startswith(".") else value
    return FractionRequest(f"{name}-{number}" + ("" if count == "1" else f"-x{count}"), container)


def share_named(template_name: str) -> GpuShare | None:
    """Return the share that the name of a template stands for, None if no annotations give that name."""
    found = _TEMPLATE_NAME.fullmatch(template_name)
    if found is None or found[3] == "1":
        return None
    name, value, count = found.groups("1")
    if not (_is_valid(name, value) and _is_valid(NUM_DEVICES, count)):
        return None
    return GpuShare(Fraction(value), 0, int(count)) if name == GPU_FRACTION else GpuShare(None, int(value), int(count))


def with_fraction_claim(pod: Pod, request: FractionRequest) -> Pod:
    """Return the pod as the admission policy leaves it."""
    if has_fraction_claim(pod):
        return pod

    def served(container: Container) -> Container:
        if container.name != request.container:
            return container
        claims = (*container.resources.claims, ContainerResourceClaim(FRACTION_CLAIM))
        return replace(container, resources=replace(container.resources, claims=claims))

    entry = PodResourceClaim(FRACTION_CLAIM, resource_claim_template_name=request.template_name)
    spec = replace(
        pod.spec,
        resource_claims=(*pod.spec.resource_claims, entry),
        containers=tuple(map(served, pod.spec.containers)),
        init_containers=tuple(map(served, pod.spec.init_containers)),
    )
    return replace(pod, spec=spec)


def missing_claim_text(pod: Pod) -> str:
    """Return why an annotated pod has no claim for its GPU, and what to do."""
    if name := unsupported_annotation(pod):
        return f"unsupported: annotation {name} asks for a GPU; use the annotation {GPU_MEMORY} (in MiB), or {INSTEAD}"
    request = fraction_request(pod)
    if isinstance(request, str):
        return request
    name = next(filter(pod.metadata.annotations.get, FRACTION_ANNOTATIONS))
    return (
        f"the pod has the annotation {name} but no claim for a GPU: the MutatingAdmissionPolicy for GPU fractions "
        "was missing when it was created; install the policy and create the pod again, or ask for a share "
        "(consumable capacity) or a partition in a claim of your own"
    )


def fraction_problem(pod: Pod) -> str | None:
    """Return why the pod cannot be served if it asks for a fraction of a GPU and has no claim at all, or None."""
    return missing_claim_text(pod) if not pod.spec.resource_claims and asks_for_fraction(pod) else None


def _is_valid(name: str, value: str) -> bool:
    return re.fullmatch(_VALUES[name][0], value) is not None
