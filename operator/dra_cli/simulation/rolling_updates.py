"""Plays the rolling updates that are under way, by the rules of Kubernetes' `pkg/controller/deployment`.

New pods are copies of one of the newest ReplicaSet, which has passed admission. Each is ready as soon as it is bound.
"""

from collections.abc import Sequence
from itertools import count

from msgspec.structs import replace

from dra_cli.emulation.pod_disruption_budgets import scaled_amount
from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.evictions import SimulatedEvictions
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.families.built_in import revision_number
from dra_scheduling.jobs.members.readiness import is_available
from dra_scheduling.model.base import NamespacedObject
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import Deployment, ReplicaSet


class RollingUpdate:
    """The controllers of one Deployment and of its ReplicaSets. An evicted pod comes back under its name."""

    def __init__(self, api: SimulatedApi, deployment: Deployment, old: Sequence[Pod], new: Sequence[Pod]) -> None:
        self._api, spec = api, deployment.spec
        self._old, self._new = [pod.key for pod in old], [pod.key for pod in new]
        self._wanted, steps = spec.wanted, spec.strategy.rolling_update
        surge = scaled_amount(steps.max_surge, self._wanted)
        unavailable = scaled_amount(steps.max_unavailable, self._wanted, rounds_up=False)
        self._most, self._least = self._wanted + surge, self._wanted - (unavailable or int(not surge))

    def has(self, key: ObjectKey) -> bool:
        """Whether this is one of its pods."""
        return key in self._old or key in self._new

    def advance(self, evictions: SimulatedEvictions) -> list[Pod]:
        """Delete the old pods that may go, create new ones, and return the deleted."""
        old, new = ([pod for key in keys if (pod := self._api.get(Pod, key))] for keys in (self._old, self._new))
        surplus = max(len(old) + sum(map(is_available, new)) - self._least, 0)
        deleted = sorted(old, key=lambda pod: (bool(pod.spec.node_name), is_available(pod)))[:surplus]
        for pod in deleted:
            self._old.remove(pod.key)
            self._scale(pod, -1)
            evictions.scale_down(pod)
        for _ in range(min(self._most - len(old) + len(deleted), self._wanted) - len(self._new) if new else 0):
            namespace, prefix = _controller(new[0])[1]
            keys = (ObjectKey(namespace, f"{prefix}-{number}") for number in count(len(self._new)))
            self._new.append(next(key for key in keys if self._api.get(Pod, key) is None))
            self._scale(new[0], 1)
            for value in self._api.copy_of(new[0], self._new[-1].name):
                self._api.put(value)
        return deleted

    def _scale(self, pod: Pod, step: int) -> None:
        if (owner := self._api.get(ReplicaSet, _controller(pod)[1])) and owner.spec.replicas is not None:
            self._api.put(replace(owner, spec=replace(owner.spec, replicas=max(owner.spec.replicas + step, 0))))


def rolling_updates(api: SimulatedApi) -> list[RollingUpdate]:
    """Return the updates of the Deployments that have pods of their newest ReplicaSet and of others."""
    found, sets = list[RollingUpdate](), grouped_by(api.of(ReplicaSet), _controller)
    living = (pod for pod in (api.of(Pod) if sets else ()) if not (pod.is_finished or pod.metadata.is_deleting))
    pods = grouped_by(living, _controller)
    for one in api.of(Deployment) if sets else ():
        own = sorted(sets.get(("Deployment", one.key), ()), key=lambda each: revision_number(each.metadata))
        *older, new = [pods.get(("ReplicaSet", each.key), []) for each in own] or [[]]
        if new and any(older) and not one.spec.paused and one.spec.strategy.type != "Recreate":
            found.append(RollingUpdate(api, one, [pod for some in older for pod in some], new))
    return found


def _controller(value: Pod | NamespacedObject) -> tuple[str, ObjectKey]:
    owner = value.metadata.controller
    return owner.kind if owner else "", ObjectKey(value.metadata.namespace, owner.name if owner else "")
