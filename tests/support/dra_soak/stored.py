"""The API server as the world and the checker use it: no faults, no lag, and kinds by their names in manifests."""

import json
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping

from dra_apiserver.object_store import StoredChange, key_of, with_metadata
from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.server import MemoryServer
from dra_soak.cluster_objects import POOL
from dra_soak.kubelet import claim_names, is_finished

JSON, MERGE_PATCH = "application/json", "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
POOL_LABEL = "karpenter.sh/nodepool"
SPECIAL = "resource.kubernetes.io/extended-resource-claim"
CLAIM, VOLUME = "PersistentVolumeClaim", "PersistentVolume"
WORKLOAD_KINDS = {
    "JobSet": "jobset.x-k8s.io/v1alpha2",
    "LeaderWorkerSet": "leaderworkerset.x-k8s.io/v1",
    "RayCluster": "ray.io/v1",
    "MPIJob": "kubeflow.org/v2beta1",
}
Listener = Callable[[dict | None, dict | None], None]


class Stored:
    """`is_ours` tells a listener that the change is the world's, and not the operator's."""

    def __init__(self, server: MemoryServer, clock: Callable[[], float]) -> None:
        self.server, self.clock = server, clock
        self.is_ours = False
        for kind, api_version in WORKLOAD_KINDS.items():
            server.serve(custom_kind(api_version, kind, has_status=True))
        # Of two kinds with one name, the first counts: PodGroup is KAI's.
        self._objects = {one.kind: server.objects(name) for name, one in reversed(server.kinds.items())}
        self._listeners: dict[str, list[Listener]] = defaultdict(list)
        server.store.listeners.append(self._changed)

    def listen(self, kind: str, listener: Listener) -> None:
        """Call the listener with the object before and after each change."""
        self._listeners[kind].append(listener)

    def timestamp(self) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.clock()))

    def of(self, kind: str) -> Mapping[tuple[str, str], dict]:
        return self._objects[kind]

    def get(self, kind: str, namespace: str, name: str) -> dict | None:
        return self._objects[kind].get((namespace, name))

    def find(self, raw: dict) -> dict | None:
        """Return the object of that name as it is stored, of any kind."""
        return self.server.store.objects[self.server.kind_of(raw)].get(key_of(raw))

    def running_pods(self) -> Iterator[dict]:
        """Yield the pods whose containers may run."""
        return (one for one in self.of("Pod").values() if one["spec"].get("nodeName") and not is_finished(one))

    def claims_of(self, pod: dict) -> list[dict | None]:
        return [self.get("ResourceClaim", pod["metadata"]["namespace"], name) for name in claim_names(pod)]

    def current(self, raw: dict) -> dict | None:
        """Return the object as it is now, unless it is gone or another one has its name."""
        found = self.find(raw)
        return found if found and found["metadata"]["uid"] == raw["metadata"]["uid"] else None

    def create(self, raw: dict) -> dict:
        return self._call("POST", self.server.path_of(raw).rpartition("/")[0], raw)

    def put(self, raw: dict) -> dict:
        """Create or replace an object, with its status if it has one."""
        path, stored = self.server.path_of(raw), self.find(raw)
        if stored is None:
            stored = self.create(raw)
        else:
            own = {name: stored["metadata"][name] for name in ("uid", "resourceVersion")}
            stored = self._call("PUT", path, {**raw, "metadata": stored["metadata"] | raw["metadata"] | own})
        if "status" in raw and stored.get("status") != raw["status"]:
            stored = self._call("PUT", f"{path}/status", with_metadata(raw, **stored["metadata"]))
        return stored

    def patch(self, raw: dict, patch: dict, subresource: str = "") -> None:
        self._call("PATCH", f"{self.server.path_of(raw)}/{subresource}".rstrip("/"), patch, MERGE_PATCH)

    def report(self, pod: dict, status: dict) -> None:
        """Write a status as kubelet does."""
        self._call("PATCH", f"{self.server.path_of(pod)}/status", {"status": status}, STRATEGIC_PATCH)

    def bind(self, pod: dict, node: str) -> None:
        binding = {"metadata": {"name": pod["metadata"]["name"]}, "target": {"name": node}}
        self._call("POST", f"{self.server.path_of(pod)}/binding", binding)

    def evict(self, pod: dict) -> None:
        self._call("POST", f"{self.server.path_of(pod)}/eviction", {"metadata": {"name": pod["metadata"]["name"]}})

    def delete(self, raw: dict, grace: int | None = None) -> None:
        if self.find(raw):
            self._call("DELETE", self.server.path_of(raw), None if grace is None else {"gracePeriodSeconds": grace})

    def _call(self, method: str, path: str, body: dict | None, content_type: str = JSON) -> dict:
        self.is_ours = True
        try:
            return self.server.call(method, path, body, content_type)
        finally:
            self.is_ours = False

    def _changed(self, change: StoredChange) -> None:
        for listener in self._listeners[change.kind.kind]:
            listener(change.before, change.after)


def is_binding(old: dict | None, new: dict | None) -> bool:
    """Whether this change gives a pod its node."""
    return bool(
        old and new and new["spec"].get("nodeName") and not old["spec"].get("nodeName") and not is_finished(new)
    )


def is_being_deleted(old: dict | None, new: dict | None) -> bool:
    """Whether this change begins an object's deletion."""
    return bool(
        old and "deletionTimestamp" not in old["metadata"] and (not new or "deletionTimestamp" in new["metadata"])
    )


def decision_of(claim: dict, annotation: str = "disruption") -> dict:
    """Return why a NodeClaim is to go, or with `replaces` why it has come; empty if it does not say."""
    return json.loads(claim["metadata"].get("annotations", {}).get(f"dra-scheduler.dev/{annotation}") or "{}")


def live_machines(stored: Stored) -> dict[str, dict]:
    """Return the NodeClaims that are not being deleted, by name."""
    return {key[1]: one for key, one in stored.of("NodeClaim").items() if "deletionTimestamp" not in one["metadata"]}


def is_launched(claim: dict) -> bool:
    """Whether a provider has taken the NodeClaim, and so makes a machine."""
    return "dra-scheduler.dev/instance" in claim["metadata"].get("finalizers", ())


def pool_limits(stored: Stored) -> dict[str, int]:
    return {name: int(one["spec"]["limits"]["nodes"]) for (_, name), one in stored.of("NodePool").items()}


def machine_limit(stored: Stored) -> int:
    return sum(pool_limits(stored).values())


def exceeds_a_limit(stored: Stored, claims: Iterable[dict]) -> bool:
    """Whether some NodePool has more of these NodeClaims than it may."""
    limits = pool_limits(stored)
    counts = Counter(one["metadata"].get("labels", {}).get(POOL_LABEL, POOL) for one in claims)
    return any(count > limits.get(pool, 0) for pool, count in counts.items())


def devices_of(claim: dict) -> list[tuple[str, str, str]]:
    results = claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())
    return [(one["driver"], one["pool"], one["device"]) for one in results]


def volume_claim_keys(pod: dict) -> list[tuple[str, str]]:
    namespace, name = key_of(pod)
    return [
        (namespace, f"{name}-{one['name']}" if "ephemeral" in one else one["persistentVolumeClaim"]["claimName"])
        for one in pod["spec"].get("volumes", ())
    ]
