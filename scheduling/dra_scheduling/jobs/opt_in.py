"""The scheduler that a new pod gets in a namespace that has opted in by its label.

The MutatingAdmissionPolicy of the chart does the same in CEL. Templates are never changed, so whatever predicts a pod
from a template, or from the pod that it replaces, asks here.

Pods of DaemonSets are left alone, because a node needs them whether or not the operator runs.
"""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from dra_scheduling.jobs.system_pods import SYSTEM_NAMESPACE
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Pod
from dra_scheduling.state.node_state import DAEMON_SET

OPTED_IN_ANNOTATION = "dra-scheduler.dev/opted-in"
"""On a pod whose scheduler was set at admission, so that its template is known not to name us."""


def opt_in_name(scheduler_names: Iterable[str]) -> str:
    """Return the name that the policy writes: the first of ours in the alphabet, if possible not kube-scheduler's."""
    return min(scheduler_names, key=lambda name: (name == KUBE_SCHEDULER_NAME, name))


class OptIn:
    """The admission policy. `namespaces` may change, and one that is not among them is taken to be unchanged."""

    def __init__(self, namespaces: Mapping[str, Namespace], scheduler_names: frozenset[str]) -> None:
        self._namespaces, self._names = namespaces, scheduler_names

    def admitted(self, pod: Pod) -> Pod:
        """Return a new pod as the policy leaves it."""
        meta, namespace = pod.metadata, self._namespaces.get(pod.metadata.namespace)
        if namespace is None or not namespace.has_opted_in or not _is_eligible(pod):
            return pod
        metadata = replace(meta, annotations={**meta.annotations, OPTED_IN_ANNOTATION: "true"})
        return replace(pod, metadata=metadata, spec=replace(pod.spec, scheduler_name=opt_in_name(self._names)))

    def recreated(self, pod: Pod) -> Pod:
        """Return the pod without a node, and with the scheduler that it would get if its owner created it now."""
        meta, pod = pod.metadata, replace(pod, spec=replace(pod.spec, node_name=""))
        if not self._has_lost_label(pod):
            return self.admitted(pod)
        annotations = {key: value for key, value in meta.annotations.items() if key != OPTED_IN_ANNOTATION}
        spec = replace(pod.spec, scheduler_name=KUBE_SCHEDULER_NAME)
        return replace(pod, metadata=replace(meta, annotations=annotations), spec=spec)

    def makes_ours(self, pod: Pod) -> bool:
        """Whether a new pod is ours after admission."""
        return self.admitted(pod).spec.scheduler_name in self._names

    def stays_ours(self, pod: Pod) -> bool:
        """Whether the pod is ours, and its replacement will be. Room is kept only for a replacement that we place."""
        return pod.spec.scheduler_name in self._names and not self.is_handed_back(pod)

    def is_handed_back(self, pod: Pod) -> bool:
        """Whether the pod became ours by a label that is gone, so that kube-scheduler gets its replacement."""
        return self._has_lost_label(pod) and KUBE_SCHEDULER_NAME not in self._names

    def _has_lost_label(self, pod: Pod) -> bool:
        meta = pod.metadata
        namespace = self._namespaces.get(meta.namespace) if OPTED_IN_ANNOTATION in meta.annotations else None
        return namespace is not None and not namespace.has_opted_in


def _is_eligible(pod: Pod) -> bool:
    """Whether the pod has chosen neither scheduler nor node, and neither a node nor the operator needs it to start."""
    meta, owner = pod.metadata, pod.metadata.controller
    return (
        pod.spec.scheduler_name in {"", KUBE_SCHEDULER_NAME}
        and not pod.spec.node_name
        and meta.namespace != SYSTEM_NAMESPACE
        and meta.labels.get(PART_OF) != PROJECT
        and (owner is None or owner.kind != DAEMON_SET)
    )
