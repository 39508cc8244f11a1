"""What admission does to a new pod: it becomes ours by its namespace or what it asks for, and is sent to our own nodes.

The MutatingAdmissionPolicies of the chart do the same in CEL. Templates are never changed, so whatever predicts a pod
from a template, or from the pod that it replaces, asks here.

Pods of DaemonSets are left alone, because a node needs them whether or not the operator runs.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.extended_resources.resource_names import DeviceRank, device_rank, is_device_name
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES, SYSTEM_NAMESPACE
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.metadata.fractions import GPU_FRACTION, GPU_MEMORY
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION, is_guest
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.model.namespaces import EXEMPT_LABEL, Namespace
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Pod
from dra_scheduling.state.node_state import DAEMON_SET

OPTED_IN_ANNOTATION = "dra-scheduler.dev/opted-in"
"""On a pod whose scheduler was set at admission, so that its template is known not to name us."""

HAMI_RESOURCES = frozenset({"nvidia.com/gpumem", "nvidia.com/gpumem-percentage", "nvidia.com/gpucores"})
"""Only HAMi serves these, and its webhook skips a pod that has a scheduler."""


def opt_in_name(scheduler_names: Iterable[str]) -> str:
    """Return the name that the policy writes: the first of ours in the alphabet, if possible not kube-scheduler's."""
    return min(scheduler_names, key=lambda name: (name == KUBE_SCHEDULER_NAME, name))


class OptIn:
    """The admission policy. `namespaces` may change, and one that is not among them is taken to be unchanged."""

    def __init__(
        self, namespaces: Mapping[str, Namespace], scheduler_names: frozenset[str], terms: OptInTerms = DEFAULT_OPT_IN
    ) -> None:
        self._namespaces, self._names, self.terms = namespaces, scheduler_names, terms
        self.is_guest: Callable[[Pod], bool] = is_guest
        """Whether a pod is scheduled as a guest, which depends on its owners too."""

    def admitted(self, pod: Pod) -> Pod:
        """Return a new pod as the policy leaves it."""
        if not _is_eligible(pod, self.terms):
            return pod
        if pod.spec.scheduler_name not in {"", KUBE_SCHEDULER_NAME}:
            return self._on_own_nodes(pod) if pod.spec.scheduler_name in self._names else pod
        if not (mark := self._mark_for(pod)):
            return pod
        metadata = replace(pod.metadata, annotations={**pod.metadata.annotations, mark: "true"})
        spec = replace(pod.spec, scheduler_name=opt_in_name(self._names))
        return self._on_own_nodes(replace(pod, metadata=metadata, spec=spec))

    def recreated(self, pod: Pod) -> Pod:
        """Return the pod without a node, and with the scheduler that it would get if its owner created it now."""
        pod = replace(pod, spec=replace(pod.spec, node_name=""))
        is_outdated = self._has_lost_label(pod) or (is_guest(pod) and self._mark_for(pod) == OPTED_IN_ANNOTATION)
        return self.admitted(self._as_written(pod) if is_outdated else pod)

    def makes_ours(self, pod: Pod) -> bool:
        """Whether a new pod is ours after admission, and no guest."""
        return self._is_ours(self.admitted(pod))

    def stays_ours(self, pod: Pod) -> bool:
        """Whether the pod is ours, and its replacement will be. Room is kept only for a replacement that we place."""
        return self._is_ours(pod) and not self.is_handed_back(pod)

    def is_handed_back(self, pod: Pod) -> bool:
        """Whether the pod became ours by a label that is gone: its replacement is kube-scheduler's, or a guest."""
        return self._has_lost_label(pod) and not self._is_ours(self.recreated(pod))

    def _is_ours(self, pod: Pod) -> bool:
        return pod.spec.scheduler_name in self._names and not self.is_guest(pod)

    def _mark_for(self, pod: Pod) -> str:
        """Return the annotation with which a pod of kube-scheduler becomes ours, empty if it does not."""
        namespace, spec, terms = self._namespaces.get(pod.metadata.namespace), pod.spec, self.terms
        if namespace is not None and namespace.is_exempt:
            return ""
        is_tenant = namespace is not None and terms.tenant_label in namespace.metadata.labels
        # A tenant cannot leave its quota by a label or a resource of its own.
        if not is_tenant and (pod.metadata.labels.get(EXEMPT_LABEL) == "true" or _needs_hami(pod)):
            return ""
        if (namespace is not None and namespace.has_opted_in) or (terms.fractions and _needs_fraction(pod)):
            return OPTED_IN_ANNOTATION
        may_come = (is_tenant and terms.tenants) or (
            terms.all_devices and (is_tenant or spec.priority_class_name not in BUILT_IN_PRIORITIES)
        )
        # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
        if not (may_come and (_names_devices(pod, terms) or spec.scheduling_group.pod_group_name)):
            return ""
        return OPTED_IN_ANNOTATION if is_tenant or pod.metadata.labels.get(QUEUE_LABEL) else GUEST_ANNOTATION

    def _on_own_nodes(self, pod: Pod) -> Pod:
        """Return the pod with our tolerations and selector. A guest keeps all nodes that it had with kube-scheduler."""
        spec, terms = pod.spec, self.terms
        if not (terms.node_selector or terms.tolerations):
            return pod
        selector = spec.node_selector if is_guest(pod) else terms.node_selector | spec.node_selector
        tolerations = (*spec.tolerations, *(one for one in terms.tolerations if one not in spec.tolerations))
        return replace(pod, spec=replace(spec, node_selector=selector, tolerations=tolerations))

    def _as_written(self, pod: Pod) -> Pod:
        """Return the pod without what the policy adds."""
        meta, terms, marks = pod.metadata, self.terms, {OPTED_IN_ANNOTATION, GUEST_ANNOTATION}
        spec = replace(
            pod.spec,
            scheduler_name=KUBE_SCHEDULER_NAME,
            node_selector=dict(one for one in pod.spec.node_selector.items() if one not in terms.node_selector.items()),
            tolerations=tuple(one for one in pod.spec.tolerations if one not in terms.tolerations),
        )
        annotations = {key: value for key, value in meta.annotations.items() if key not in marks}
        return replace(pod, metadata=replace(meta, annotations=annotations), spec=spec)

    def _has_lost_label(self, pod: Pod) -> bool:
        meta = pod.metadata
        namespace = self._namespaces.get(meta.namespace) if OPTED_IN_ANNOTATION in meta.annotations else None
        return namespace is not None and not namespace.has_opted_in


def asks_for_devices(pod: Pod, terms: OptInTerms) -> bool:
    """Whether the pod has a claim, or asks for more than 0 of a resource that counts as a device."""
    return device_rank(pod, terms.resources) is DeviceRank.KNOWN_DEVICE


def _names_devices(pod: Pod, terms: OptInTerms) -> bool:
    """Whether the policy takes it for a pod with devices. It also counts a limit beside a request of 0."""
    return asks_for_devices(pod, terms) or any(is_device_name(name, terms.resources) for name in _resource_names(pod))


def _resource_names(pod: Pod) -> Iterator[str]:
    resources = (container.resources for container in (*pod.spec.init_containers, *pod.spec.containers))
    amounts = (asked for own in resources for asked in (own.limits, own.requests))
    return (name for asked in amounts for name, amount in asked.items() if amount.nano)


def _needs_hami(pod: Pod) -> bool:
    return not HAMI_RESOURCES.isdisjoint(_resource_names(pod))


def _needs_fraction(pod: Pod) -> bool:
    """Whether only an annotation asks for the pod's GPU. Beside a request for one, it may be just a note."""
    annotations = pod.metadata.annotations
    if not (annotations.get(GPU_FRACTION) or annotations.get(GPU_MEMORY)):
        return False
    return not any("gpu" in name or "/mig-" in name for name in _resource_names(pod))


def _is_eligible(pod: Pod, terms: OptInTerms) -> bool:
    """Whether the pod has chosen no node, and neither a node nor the operator needs it to start.

    Anybody can write the operator's label, but no pod of the operator has devices.
    """
    meta, owner = pod.metadata, pod.metadata.controller
    return (
        not pod.spec.node_name
        and meta.namespace != SYSTEM_NAMESPACE
        and (meta.labels.get(PART_OF) != PROJECT or _names_devices(pod, terms))
        and (owner is None or owner.kind != DAEMON_SET)
    )
