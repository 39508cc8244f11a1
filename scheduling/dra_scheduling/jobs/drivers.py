"""Drivers and heads, and the pods that they ask for once they run. The two need not be in one job."""

from collections.abc import Callable, Collection, Mapping

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.owners.owner_kinds import Application, application_of, is_vital
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.guest_pods import is_unqueued_guest
from dra_scheduling.model.pods import Pod


class DriverIndex:
    """The drivers and the executors of each application, without those that have finished."""

    def __init__(self, pods: Mapping[ObjectKey, Pod]) -> None:
        self._pods = pods
        self._roles: dict[ObjectKey, tuple[Application, bool]] = {}
        self.drivers: dict[Application, set[ObjectKey]] = {}
        self.executors: dict[Application, set[ObjectKey]] = {}
        self.blocking_jobs: Callable[[Pod, Pod], tuple[JobKey, ...]] = lambda _pod, _driver: ()
        """Returns the jobs whose reservations a pod has to respect although its driver runs."""

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> Collection[ObjectKey]:
        """Take over a pod before the placements do, or with None forget it; return the executors of a new driver."""
        application = pod and application_of(pod.metadata)
        if application is None and not self._roles:
            return ()
        has_role = pod and not (pod.is_finished or is_unqueued_guest(pod))
        role = (application, is_vital(pod)) if pod and application and has_role else None
        if before := exchange(self._roles, key, role):
            move_member(self.drivers if before[1] else self.executors, key, before[0], None)
        if pod is None or role is None:
            return ()
        move_member(self.drivers if role[1] else self.executors, key, None, role[0])
        was_bound = key in self._pods and self._pods[key].spec.node_name
        return self.executors.get(role[0], ()) if role[1] and pod.spec.node_name and not was_bound else ()

    def is_driver(self, pod: Pod) -> bool:
        """Whether the pod is a driver or a head."""
        return bool(self.drivers) and pod.key in self._roles and self._roles[pod.key][1]

    def executors_of(self, driver: Pod) -> Collection[ObjectKey]:
        """Return the executors of a pod that `is_driver`, placed or not."""
        return self.executors.get(self._roles[driver.key][0], ())

    def possible_drivers(self, pod: Pod) -> list[ObjectKey]:
        """Return the drivers of the pod's application and the pods that own it, whether they run or not."""
        keys: list[ObjectKey] = []
        if self.drivers and (role := self._roles.get(pod.key)) and not role[1]:
            keys += sorted(self.drivers.get(role[0], ()))
        for owner in pod.metadata.owner_references:
            if owner.kind == "Pod" and owner.api_version == "v1":
                keys += (ObjectKey(pod.metadata.namespace, owner.name),)
        return keys

    def driver_of(self, pod: Pod) -> Pod | None:
        """Return the running pod that has asked for this one."""
        for one in filter(None, map(self._pods.get, self.possible_drivers(pod))):
            if one.spec.node_name and not (one.is_finished or one.metadata.is_deleting):
                return one
        return None
