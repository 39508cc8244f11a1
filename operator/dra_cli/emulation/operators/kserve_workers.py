"""How KServe divides the GPUs of a predictor with a `workerSpec` between its head and its workers.

Source: `pkg/controller/v1beta1/inferenceservice/components/predictor.go`.
"""

from typing import NamedTuple

from dra_cli.emulation.operators.child_manifests import Raw, overlaid
from dra_cli.manifests.names_and_uids import mapping_of

GPU_RESOURCES = ("nvidia.com/gpu", "amd.com/gpu", "intel.com/gpu", "habana.ai/gaudi")
_MOST_DIGITS = 9


class ModelLayout(NamedTuple):
    """The GPUs of the head, the number of workers, and the GPUs of each."""

    head: int
    workers: int
    each: int


def ray_layout(total: int, head: int, each: int) -> ModelLayout:
    """Return the layout for `total` GPUs, given what head and worker request; 0 stands for no request."""
    if not each:
        return ModelLayout(head or 1, max(total - (head or 1), 0), 1)
    workers = 0 if head >= total else (total - 1) // each
    return ModelLayout((workers and head) or total - workers * each, workers, each)


def requested_gpus(pod: Raw, container: str) -> int:
    """Return the GPUs in a container's requests. KServe does not read its limits for the layout."""
    requests = _amounts(pod, container, "requests")
    text = next((str(requests[name]) for name in GPU_RESOURCES if name in requests), "")
    return int(text) if text.isdecimal() and len(text) <= _MOST_DIGITS else 0


def with_gpus(pod: Raw, container: str, count: int) -> Raw:
    """Return the pod's spec with so many GPUs in that container, of the resource that it names or else NVIDIA's."""
    named = {**_amounts(pod, container, "requests"), **_amounts(pod, container, "limits")}
    amount = {next((name for name in GPU_RESOURCES if name in named), GPU_RESOURCES[0]): count}
    return overlaid(pod, {"containers": [{"name": container, "resources": {"requests": amount, "limits": amount}}]})


def _amounts(pod: Raw, container: str, part: str) -> Raw:
    found = next((one for one in pod["containers"] if one.get("name") == container), None)
    return mapping_of(mapping_of(mapping_of(found).get("resources")).get(part))
