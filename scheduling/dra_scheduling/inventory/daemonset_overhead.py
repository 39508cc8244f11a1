"""Which DaemonSets will run on a node that does not exist yet, and what they will take of it."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import filterfalse

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, largest_of, summed
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.requirements import Requirement, Requirements, merged, on_new_nodes, under_present_name
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.plugins.taint_toleration import is_tolerated
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint, Toleration
from dra_scheduling.model.pods import INITIALIZED_LABEL, REGISTERED_LABEL, Pod
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.state.host_ports import HostPort, host_ports
from dra_scheduling.state.node_state import DAEMON_SET

MADE_NODE = Requirements.of_labels({REGISTERED_LABEL: "true", INITIALIZED_LABEL: "true"})
"""What every made node is labelled with, of which no NodePool speaks; pods are not promised these labels."""

Term = tuple[Requirement, ...]


class DaemonSetOverhead(msgspec.Struct, frozen=True, kw_only=True):
    """What a pod of a DaemonSet takes of every node that meets one of the `terms` and whose taints it tolerates."""

    key: ObjectKey
    terms: tuple[Term, ...]
    tolerations: tuple[Toleration, ...] = ()
    requests: Mapping[str, int] = {}
    ports: tuple[HostPort, ...] = ()

    def tolerates(self, taints: Iterable[Taint]) -> bool:
        """Whether none of the taints keeps its pods away."""
        return all(is_tolerated(taint, self.tolerations) for taint in taints if taint.effect in REFUSING_EFFECTS)

    def may_run(self, requirements: Requirements) -> bool:
        """Whether some node with these requirements has a pod of it."""
        return any(requirements.conflict(term) is None for term in self.terms)

    def given(self, labels: Mapping[str, str]) -> DaemonSetOverhead:
        """Return it without the requirements that these labels meet, which a node gets after it has joined."""
        if not labels:
            return self

        def is_met(wanted: Requirement) -> bool:
            return wanted.key in labels and wanted.has(labels[wanted.key])

        return replace(self, terms=tuple(tuple(filterfalse(is_met, term)) for term in self.terms))


def overhead_of(daemon: DaemonSet, living: Pod | None) -> DaemonSetOverhead:
    """Return what pods of the DaemonSet take of nodes to come: as much as its template says, or a `living` one has.

    Admission adds to what the template says: defaults of a LimitRange, sidecars of a webhook. What has been taken out
    of the template since is counted until the last such pod has gone.
    """
    pod = daemon.pod
    requests, ports = pod_requests(pod).amounts, host_ports(pod)
    if living is not None:
        requests = largest_of((*requests.items(), *pod_requests(living).items()))
        ports = tuple(dict.fromkeys((*ports, *host_ports(living))))
    return DaemonSetOverhead(
        key=daemon.key,
        terms=tuple(_terms_of(pod)),
        tolerations=pod.spec.tolerations,
        requests=requests,
        ports=ports,
    )


def requested_by(daemons: Iterable[DaemonSetOverhead]) -> Mapping[str, int]:
    """Return what a pod of each of these requests together, in base units."""
    return summed(daemon.requests for daemon in daemons)


def takes_devices(daemon: DaemonSet, allocatable: Mapping[str, int]) -> bool:
    """Whether its pods ask for devices where no device plugin serves more than what is in `allocatable`."""
    pod = daemon.pod
    wanted = extended_names(pod_requests(pod))
    return bool(pod.spec.resource_claims) or any(allocatable.get(name, 0) <= 0 for name in wanted)


def _terms_of(pod: Pod) -> Iterator[Term]:
    """Yield what nodes must be like, one way after the other, beyond what every made node is like."""
    own = tuple(map(under_present_name, Requirements.of_labels(pod.spec.node_selector).by_key.values()))
    selector = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    # The DaemonSet controller pins its pods by name, which its template does not.
    terms = [()] if selector is None else [on_new_nodes(term) for term in selector.node_selector_terms]
    for term in terms:
        wanted = merged((*own, *term)) if term is not None else ()
        if term is not None and MADE_NODE.conflict(one for one in wanted if one.key in MADE_NODE.by_key) is None:
            yield tuple(one for one in wanted if one.key not in MADE_NODE.by_key)


class DaemonSetPods:
    """Living pods by DaemonSet. What changes something returns the DaemonSets that may have another newest pod now."""

    __slots__ = ("_daemon_of", "_living", "_newest")

    def __init__(self) -> None:
        self._living: dict[ObjectKey, dict[ObjectKey, Pod]] = {}
        self._daemon_of: dict[ObjectKey, ObjectKey] = {}
        self._newest: dict[ObjectKey, Pod] = {}

    def newest(self, daemon: ObjectKey) -> Pod | None:
        """Return the youngest pod of the DaemonSet that runs, or is going to."""
        return self._newest.get(daemon)

    def apply(self, pod: Pod) -> tuple[ObjectKey, ...]:
        """Take over a pod's state."""
        key, owner = pod.key, pod.metadata.controller
        if owner is None or owner.kind != DAEMON_SET or pod.is_finished or pod.metadata.is_deleting:
            return self.remove(key) if key in self._daemon_of else ()
        daemon = ObjectKey(pod.metadata.namespace, owner.name)
        before = () if self._daemon_of.get(key) == daemon else self.remove(key)
        self._daemon_of[key] = daemon
        self._living.setdefault(daemon, {})[key] = pod
        newest = self._newest.get(daemon)
        if newest is None or newest.key == key or _age(newest) <= _age(pod):
            self._newest[daemon] = pod
            return (*before, daemon)
        return before

    def remove(self, key: ObjectKey) -> tuple[ObjectKey, ...]:
        """Forget a pod."""
        daemon = self._daemon_of.pop(key, None)
        if daemon is None:
            return ()
        left = self._living[daemon]
        del left[key]
        if self._newest[daemon].key != key:
            return ()
        del self._newest[daemon]
        if left:
            self._newest[daemon] = max(left.values(), key=_age)
        else:
            del self._living[daemon]
        return (daemon,)


def _age(pod: Pod) -> tuple[str, str]:
    return pod.metadata.creation_timestamp, pod.metadata.name


class DaemonSets:
    """DaemonSets by name. What changes something answers whether nodes to come have another overhead now."""

    __slots__ = ("_overheads", "_pods", "_selected", "by_key")

    def __init__(self) -> None:
        self.by_key: dict[ObjectKey, DaemonSet] = {}
        self._pods = DaemonSetPods()
        self._overheads: dict[ObjectKey, DaemonSetOverhead] = {}
        self._selected: frozenset[str] | None = None

    def apply(self, value: DaemonSet) -> bool:
        """Add a DaemonSet or take over its new state."""
        before = exchange(self.by_key, value.key, value)
        if before is not None and before.spec == value.spec:
            return False
        self._overheads[value.key] = overhead_of(value, self._pods.newest(value.key))
        self._selected = None
        return True

    def remove(self, key: ObjectKey) -> bool:
        """Forget a DaemonSet."""
        self._overheads.pop(key, None)
        self._selected = None
        return self.by_key.pop(key, None) is not None

    def apply_pod(self, pod: Pod) -> bool:
        """Take over the state of a pod, whoever owns it."""
        return bool(changed := self._pods.apply(pod)) and self._update_overheads(changed)

    def remove_pod(self, key: ObjectKey) -> bool:
        """Forget a pod, whoever owned it."""
        return self._update_overheads(self._pods.remove(key))

    def overhead(self, key: ObjectKey) -> DaemonSetOverhead:
        """Return what the pods of a DaemonSet that is there will take."""
        return self._overheads[key]

    def expected_pod(self, key: ObjectKey) -> Pod:
        """Return what the next pod of a DaemonSet that is there will be like: its newest one, unless that has less."""
        pod, living = self.by_key[key].pod, self._pods.newest(key)
        if living is None or pod_requests(living).amounts != self._overheads[key].requests:
            return pod
        seen = living.spec
        spec = replace(
            pod.spec,
            containers=seen.containers,
            init_containers=seen.init_containers,
            overhead=seen.overhead,
            resources=seen.resources,
        )
        return replace(pod, spec=spec)

    @property
    def selected_labels(self) -> frozenset[str]:
        """The keys of the labels that any of them asks of its nodes."""
        if self._selected is None:
            terms = (term for one in self._overheads.values() for term in one.terms)
            self._selected = frozenset(one.key for term in terms for one in term if not one.may_be_absent)
        return self._selected

    def running_on(
        self, requirements: Requirements, taints: Iterable[Taint], late_labels: Mapping[str, str]
    ) -> tuple[DaemonSetOverhead, ...]:
        """Return those that may run on a node with these requirements and taints, once it has the labels; by name."""
        refusing = tuple(taints)
        overheads = (self._overheads[key].given(late_labels) for key in sorted(self._overheads))
        return tuple(one for one in overheads if one.tolerates(refusing) and one.may_run(requirements))

    def _update_overheads(self, keys: Iterable[ObjectKey]) -> bool:
        is_new = False
        for key in keys:
            daemon = self.by_key.get(key)
            if daemon is not None:
                found = overhead_of(daemon, self._pods.newest(key))
                is_new |= found != self._overheads[key]
                self._overheads[key] = found
        return is_new
