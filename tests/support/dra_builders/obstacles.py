"""One way to block a pod for each row of the product's table of reasons, and a recount of the index of blocked pods."""

from collections.abc import Callable
from typing import Any

Json = dict[str, Any]
RESOURCES, LEAF, FAR = "resource.k8s.io/v1", "workers", "2999-01-01T00:00:00Z"
MISSPELT = "example.com/misspelt"


class Scene:
    """The manifests of a pod and its Queue, which an obstacle edits, and of the `others` that it needs."""

    def __init__(self, pod: Json, queue: Json, group: Json | None = None) -> None:
        self.pod, self.queue, self._group = pod, queue, group
        self.meta, self.spec, self.others = pod["metadata"], pod["spec"], list[Json]()
        self.name = self.meta["name"]

    @property
    def manifests(self) -> list[Json]:
        """All but the Queue, the pod last."""
        return [*filter(None, [self._group]), *self.others, self.pod]

    @property
    def group(self) -> Json:
        """The pod's PodGroup, with one subgroup. A lone pod gets one of its own."""
        if self._group is None:
            self._group = group_of(self.name, self.queue["metadata"]["name"], 1, self.meta["creationTimestamp"])
            join(self.pod, self.name)
        return self._group

    def annotate(self, name: str, value: str) -> None:
        self.meta.setdefault("annotations", {})[name] = value

    def add(self, version: str, kind: str, meta: Json | None = None, **fields) -> None:
        own = {"name": self.name, "namespace": "default", "uid": f"{kind}-{self.name}"}
        self.others.append({"apiVersion": version, "kind": kind, "metadata": own | (meta or {}), **fields})

    def add_claim(self, meta: Json | None = None, **fields) -> None:
        self.add(RESOURCES, "ResourceClaim", meta, spec={"devices": {}}, **fields)

    def asks_for(self, **source: str) -> None:
        self.spec["resourceClaims"] = [*self.spec.get("resourceClaims", ()), {"name": "more", **source}]


def group_of(name: str, queue: str, minimum: int, created: str) -> Json:
    meta = {"name": name, "namespace": "default", "uid": f"group-{name}", "creationTimestamp": created}
    spec = {"queue": queue, "minMember": minimum, "subGroups": [{"name": LEAF, "minMember": minimum}]}
    return {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": meta, "spec": spec}


def join(pod: Json, group: str, leaf: str = LEAF) -> Json:
    pod["metadata"].setdefault("annotations", {})["pod-group-name"] = group
    pod["metadata"].setdefault("labels", {})["kai.scheduler/subgroup-name"] = leaf
    return pod


def _too_long(it: Scene) -> None:
    it.queue["spec"]["maxRunTime"] = "100h"
    it.annotate("dra-scheduler.dev/expected-run-time", "200h")


def _of_another_namespace(it: Scene) -> None:
    it.add("v1", "Namespace", {"name": "owner", "labels": {"dra-scheduler.dev/queue": it.queue["metadata"]["name"]}})
    del it.others[-1]["metadata"]["namespace"]


def _no_group(it: Scene) -> None:
    it.group["metadata"]["name"] = "misspelt"


def _not_admitted(it: Scene) -> None:
    it.annotate("kueue.x-k8s.io/workload", it.name)
    it.meta.setdefault("labels", {})["kueue.x-k8s.io/podset"] = "main"
    it.add("kueue.x-k8s.io/v1beta2", "Workload", spec={"podSets": [{"name": "main", "count": 1}]})


def _backs_off(it: Scene) -> None:
    group = it.group["metadata"]
    gang = {"kind": "PodGroup", "name": group["name"], "uid": group["uid"]}
    readiness = gang | {"failures": 1, "message": "it did not get ready", "retryAt": FAR}
    it.add("dra-scheduler.dev/v1alpha1", "EvictionRecord", spec={"readiness": readiness})


def _one_more_member(it: Scene) -> None:
    spec = it.group["spec"]
    spec["minMember"] = spec["subGroups"][0]["minMember"] = spec["minMember"] + 1


def _with_claim(meta: Json | None = None, **fields) -> Callable[[Scene], None]:
    def block(it: Scene) -> None:
        it.asks_for(resourceClaimName=it.name)
        it.add_claim(meta, **fields)

    return block


def _claim_of_another_pod(it: Scene) -> None:
    it.asks_for(resourceClaimTemplateName="any")
    statuses = it.pod.setdefault("status", {}).setdefault("resourceClaimStatuses", [])
    statuses.append({"name": "more", "resourceClaimName": it.name})
    it.add_claim()


def _leftover(it: Scene) -> None:
    owner = {"apiVersion": "v1", "kind": "Pod", "name": it.name, "uid": it.meta["uid"], "controller": True}
    it.add_claim(
        {"annotations": {"resource.kubernetes.io/extended-resource-claim": "true"}, "ownerReferences": [owner]}
    )


def _with_volume(meta: Json | None) -> Callable[[Scene], None]:
    def block(it: Scene) -> None:
        it.spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": it.name}}]
        if meta is not None:
            it.add("v1", "PersistentVolumeClaim", meta, spec={"storageClassName": "misspelt"})

    return block


def needs_peer(it: Scene, app: str = "misspelt", key: str = "kubernetes.io/hostname", **more) -> None:
    term = {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": key, **more}
    it.spec["affinity"] = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}


def _spread_by_unknown_label(it: Scene) -> None:
    constraint = {"maxSkew": 1, "topologyKey": MISSPELT, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}}
    it.spec["topologySpreadConstraints"] = [constraint]


def _volume_elsewhere(it: Scene) -> None:
    it.spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": it.name}}]
    bound = {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
    it.add("v1", "PersistentVolumeClaim", bound, spec={"volumeName": it.name})
    terms = [{"matchExpressions": [{"key": MISSPELT, "operator": "In", "values": ["x"]}]}]
    it.add("v1", "PersistentVolume", spec={"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}})
    del it.others[-1]["metadata"]["namespace"]


def _port_of_daemons(it: Scene) -> None:
    """Block the pod in a cluster whose only node is `n`."""
    ports = [{"containerPort": 9400, "hostPort": 9400}]
    it.spec["containers"][0]["ports"] = ports
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "exporter", "uid": "exporter", "controller": True}
    spec = {"nodeName": "n", "containers": [{"name": "main", "image": "app", "ports": ports}]}
    it.add("v1", "Pod", {"name": "exporter-n", "ownerReferences": [owner]}, spec=spec, status={"phase": "Running"})


_DELETED = {"deletionTimestamp": "2020-01-01T00:00:00Z", "finalizers": ["example.com/keep"]}
_FULL = {
    "allocation": {"devices": {}},
    "reservedFor": [
        {"apiGroup": "example.com", "resource": "users", "name": f"u{n}", "uid": f"u{n}"} for n in range(256)
    ],
}
OBSTACLES: dict[str, Callable[[Scene], object]] = {
    "SchedulingGated": lambda it: it.spec.update(schedulingGates=[{"name": "example.com/gate"}]),
    "UnknownField": lambda it: it.spec.update(affinity={"model": "future"}),
    "FractionNotSupported": lambda it: it.annotate("gpu-fraction", "0.5"),
    "QueuePaused": lambda it: it.queue["spec"].update(stopPolicy="Hold"),
    "QueueNotAllowed": _of_another_namespace,
    "RunTimeTooLong": _too_long,
    "PodGroupNotCreated": _no_group,
    "PodGroupInvalid": lambda it: it.group["spec"]["subGroups"].append({"name": "orphan", "parent": "misspelt"}),
    "WorkloadNotAdmitted": _not_admitted,
    "ReadyBackoff": _backs_off,
    "TopologyUnknown": lambda it: it.group["spec"].update(
        topologyConstraint={"topology": "misspelt", "requiredTopologyLevel": "rack"}
    ),
    "SubGroupUnknown": lambda it: join(it.pod, it.group["metadata"]["name"], "misspelt"),
    "GangIncomplete": _one_more_member,
    "ClaimNotCreated": lambda it: it.asks_for(resourceClaimTemplateName="misspelt"),
    "ClaimMissing": lambda it: it.asks_for(resourceClaimName="misspelt"),
    "ClaimBeingDeleted": _with_claim(_DELETED),
    "ClaimOfAnotherPod": _claim_of_another_pod,
    "ClaimUnnamed": Scene.asks_for,
    "ClaimConsumersFull": _with_claim(status=_FULL),
    "StaleExtendedResourceClaim": _leftover,
    "VolumeClaimNotFound": _with_volume(None),
    "VolumeClaimUnusable": _with_volume(_DELETED),
    "VolumeClaimUnbound": _with_volume({}),
    "InvalidPodRule": lambda it: needs_peer(it, "not a label value"),
    "PodAffinityMismatch": needs_peer,
    "TopologyLabelMissing": _spread_by_unknown_label,
    "VolumeNodeAffinityConflict": _volume_elsewhere,
    "HostPortTaken": _port_of_daemons,
}
"""By reason, for a pod that asks for its GPUs without claims. A test demands the keys of the product's table."""


def assert_blocked(cluster) -> None:
    """Fail unless the index of blocked pods has what the checks say of each pending pod."""
    if not cluster.queues or cluster.charges.book() is None:
        return
    if cluster.run_limits.next_time() == 0:
        # The next step of the loop, before any decision, tells the index of a Queue's edited run times.
        return
    blocked = cluster.blocked
    pods = (pod for pod in cluster.pending() if not cluster.jobs.job_of(pod).admitted_by)
    found = {pod.key: tuple(one.reason for one in why) for pod in pods if (why := blocked.refusals(pod))}
    assert blocked.reasons == found, f"the index of blocked pods has {blocked.reasons}, and a recount {found}"
    assert {one for some in found.values() for one in some} <= OBSTACLES.keys(), found
    assert blocked.without_request <= blocked.without_share <= found.keys()
