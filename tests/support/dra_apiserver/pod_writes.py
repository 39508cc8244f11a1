"""What only pods have: admission, a Binding and an Eviction."""

from collections.abc import Mapping

from dra_apiserver.object_store import Key, key_of, with_metadata
from dra_apiserver.object_writes import ObjectWrites
from dra_apiserver.selections import selects
from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import StatusError, conflict, invalid
from dra_kube.api import Json

_SYSTEM_CLASSES = {
    "system-cluster-critical": {"value": 2_000_000_000},
    "system-node-critical": {"value": 2_000_001_000},
}
_TOLERATIONS = tuple(
    {"key": f"node.kubernetes.io/{name}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    for name in ("not-ready", "unreachable")
)


class PodWrites:
    """All methods raise `StatusError`."""

    def __init__(self, writes: ObjectWrites, kinds: Mapping[str, ServedKind]) -> None:
        self._writes = writes
        self._pods, self._budgets = kinds["pods"], kinds["poddisruptionbudgets"]
        self._classes = writes.store.objects[kinds["priorityclasses"]]

    def admitted(self, pod: Json) -> Json:
        """Return a new pod with the priority of its class, and five minutes of patience with a node that fails."""
        spec = pod.get("spec") or {}
        if name := spec.get("priorityClassName"):
            found = self._classes.get(("", name)) or _SYSTEM_CLASSES.get(name)
            if found is None:
                raise StatusError(403, "Forbidden", f"no PriorityClass with name {name} was found")
        else:
            defaults = [one for one in self._classes.values() if one.get("globalDefault")]
            found = min(defaults, key=lambda one: one["value"], default={"value": 0})
            spec = {**spec, "priorityClassName": key_of(found)[1]} if defaults else spec
        if spec.get("priority", found["value"]) != found["value"]:
            raise StatusError(403, "Forbidden", "the priority must not be provided in the pod's spec")
        policy = found.get("preemptionPolicy", "PreemptLowerPriority")
        own = spec.get("tolerations") or []
        tolerations = [*own, *(one for one in _TOLERATIONS if not any(_covers(other, one) for other in own))]
        added = {"priority": found["value"], "preemptionPolicy": policy, "tolerations": tolerations}
        return {**pod, "spec": spec | added}

    def bind(self, key: Key, binding: Json, *, is_dry: bool) -> None:
        """Give the pod its node."""
        node, given = (binding.get("target") or {}).get("name"), binding.get("metadata") or {}
        if not node:
            raise invalid("target.name", "Required value")
        pod = self._writes.found(self._pods, key, given)
        if "deletionTimestamp" in pod["metadata"]:
            raise conflict(f"pod {key[1]} is being deleted, cannot be assigned to a host")
        if pod["spec"].get("nodeName"):
            raise conflict(f'pod {key[1]} is already assigned to node "{pod["spec"]["nodeName"]}"')
        if pod["spec"].get("schedulingGates"):
            raise conflict(f"pod {key[1]} has non-empty .spec.schedulingGates")
        if is_dry:
            return
        added = {
            name: pod["metadata"].get(name, {}) | given[name] for name in ("annotations", "labels") if given.get(name)
        }
        status = self._status_with(pod, {"type": "PodScheduled", "status": "True"})
        status.pop("nominatedNodeName", None)
        after = {**with_metadata(pod, **added), "spec": {**pod["spec"], "nodeName": node}, "status": status}
        self._writes.force(self._pods, pod, after)

    def evict(self, key: Key, options: Json, *, is_dry: bool) -> None:
        """Delete the pod if its budget allows that. As on the real server, the budget is charged first."""
        pod = self._writes.found(self._pods, key)
        is_running = pod.get("status", {}).get("phase") not in {"Pending", "Succeeded", "Failed"}
        if is_running and "deletionTimestamp" not in pod["metadata"]:
            self._charge_budget(pod, is_dry=is_dry)
        self._writes.found(self._pods, key, options.get("preconditions"))
        if is_dry:
            return
        said = {"reason": "EvictionByEvictionAPI", "message": "Eviction API: evicting"}
        status = self._status_with(pod, {"type": "DisruptionTarget", "status": "True", **said})
        self._writes.delete(
            self._pods, self._writes.update(self._pods, pod, {**pod, "status": status}, of_status=True), options
        )

    def _charge_budget(self, pod: Json, *, is_dry: bool) -> None:
        namespace, name = key_of(pod)
        budgets = self._writes.store.objects[self._budgets].items()
        found = [one for key, one in budgets if key[0] == namespace and selects(one["spec"].get("selector"), pod)]
        if len(found) > 1:
            raise StatusError(500, "", "This pod has more than one PodDisruptionBudget")
        if not found or _may_go_unready(pod, found[0]):
            return
        budget, status = found[0], found[0].get("status") or {}
        is_current = status.get("observedGeneration", 0) >= budget["metadata"]["generation"]
        if not is_current or status.get("disruptionsAllowed", 0) <= 0:
            cause = {"reason": "DisruptionBudget", "message": f"The disruption budget {key_of(budget)[1]} allows none"}
            raise StatusError(429, "TooManyRequests", "Cannot evict pod as it would violate its budget.", cause)
        if not is_dry:
            disrupted = {**status.get("disruptedPods", {}), name: self._writes.timestamp()}
            status = {**status, "disruptionsAllowed": status["disruptionsAllowed"] - 1, "disruptedPods": disrupted}
            self._writes.force(self._budgets, budget, {**budget, "status": status})

    def _status_with(self, pod: Json, condition: Json) -> Json:
        status = pod.get("status") or {}
        conditions = {one["type"]: one for one in status.get("conditions") or ()}
        old = conditions.get(condition["type"], {})
        since = old.get("lastTransitionTime") if old.get("status") == condition["status"] else self._writes.timestamp()
        conditions[condition["type"]] = {**condition, "lastTransitionTime": since}
        return {**status, "conditions": list(conditions.values())}


def _covers(toleration: Json, default: Json) -> bool:
    return all(toleration.get(name) in {None, "", default[name]} for name in ("key", "effect"))


def _may_go_unready(pod: Json, budget: Json) -> bool:
    conditions = pod.get("status", {}).get("conditions") or ()
    if any(one["type"] == "Ready" and one["status"] == "True" for one in conditions):
        return False
    status = budget.get("status") or {}
    is_healthy: bool = status.get("currentHealthy", 0) >= status.get("desiredHealthy", 0) > 0
    return is_healthy or budget["spec"].get("unhealthyPodEvictionPolicy") == "AlwaysAllow"
