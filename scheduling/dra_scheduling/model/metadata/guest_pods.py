"""Guests: the pods that are ours only so that one scheduler gives out all devices.

Their namespace has not opted in, so they are treated as kube-scheduler would treat them. The mark is on the pod, since
its terms must not change when the namespace's label or the admission policy does.
"""

from dra_scheduling.model.pods import Pod

GUEST_ANNOTATION = "dra-scheduler.dev/guest"


def is_guest(pod: Pod) -> bool:
    """Whether the pod has the mark."""
    return pod.metadata.annotations.get(GUEST_ANNOTATION) == "true"


def is_lone_guest(pod: Pod) -> bool:
    """Whether it is a guest and a job by itself. kube-scheduler knows no groups but those of Kubernetes."""
    return is_guest(pod) and not pod.spec.scheduling_group.pod_group_name
