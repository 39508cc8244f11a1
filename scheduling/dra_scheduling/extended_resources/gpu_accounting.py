"""How many GPUs a pod is charged for."""

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.extended_resources.resource_names import implicit_name
from dra_scheduling.model.crds.bindrequests import ReceivedGPU
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import DeviceResource

WHOLE = "1.00"


def received_gpu(pod: Pod, gpu: DeviceResource) -> ReceivedGPU | None:
    """Return the whole GPUs of the pod's container requests, or None if it requests none.

    What serves them makes no difference: a special claim stands for the same request and is never counted beside it.
    """
    requests = pod_requests(pod)
    count = sum(requests.get(name) for name in {*gpu.resource_names, *map(implicit_name, gpu.device_classes)})
    return ReceivedGPU(count=count, portion=WHOLE) if count else None
