"""Workloads with the shapes and sizes of Kubernetes' scheduler_perf (1.37), as manifests.

A node has 4 CPUs, 32Gi and room for 110 pods; a pod requests 100m and 500Mi. Sizes are given for `FULL_SIZE` nodes and
shrink together.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Literal

import msgspec

from dra_builders import manifests
from dra_builders.manifests import HOSTNAME
from dra_kube.api import Json

FULL_SIZE = 5_000
ZONE = "topology.kubernetes.io/zone"
MEASURED = "measured"
"""The namespace of the pods that are measured."""
DRIVER = "disk.example.com"
APP = {"app": "web"}
TEAM = {"team": "shop"}
BY_NAME: Json = {"namespaces": ["running-0", MEASURED]}
BY_LABEL: Json = {"namespaceSelector": {"matchLabels": TEAM}}
STORAGE = "storage.k8s.io/v1"

PodTemplate = Callable[[str, str], list[Json]]
"""Returns, for a namespace and a name, the objects that a pod needs and then the pod."""
Affinity = Literal["podAffinity", "podAntiAffinity"]


def _object(api_version: str, kind: str, name: str, namespace: str = "", **rest: object) -> Json:
    metadata = {"name": name, "uid": f"{kind}-{name}", **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **rest}


def _pods(labels: Json, **spec: object) -> PodTemplate:
    container = manifests.container("main", resources={"requests": {"cpu": "100m", "memory": "500Mi"}})
    whole = {"schedulerName": manifests.SCHEDULER, "containers": [container], **spec}

    def make(namespace: str, name: str) -> list[Json]:
        pod = _object("v1", "Pod", name, namespace, spec=dict(whole))
        pod["metadata"] |= {"labels": labels, "creationTimestamp": "2026-01-01T00:00:00Z"}
        return [pod]

    return make


def _term(key: str, **rest: object) -> Json:
    return {"labelSelector": {"matchLabels": APP}, "topologyKey": key, **rest}


def _required(kind: Affinity, key: str, namespaces: Json) -> PodTemplate:
    return _pods(APP, affinity={kind: {"requiredDuringSchedulingIgnoredDuringExecution": [_term(key, **namespaces)]}})


def _preferred(kind: Affinity, namespaces: Json) -> PodTemplate:
    term = {"weight": 1, "podAffinityTerm": _term(HOSTNAME, **namespaces)}
    return _pods(APP, affinity={kind: {"preferredDuringSchedulingIgnoredDuringExecution": [term]}})


def _spread(when: str) -> PodTemplate:
    return _pods(APP, topologySpreadConstraints=[_term(ZONE, maxSkew=5, whenUnsatisfiable=when)])


def _unbound_volume(namespace: str, name: str) -> list[Json]:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": "disk"}
    claim = _object("v1", "PersistentVolumeClaim", name, namespace, spec=spec, status={"phase": "Pending"})
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": name}}
    return [claim, *_pods({}, volumes=[volume])(namespace, name)]


def _bound_volume(namespace: str, name: str) -> list[Json]:
    claim, pod = _unbound_volume(namespace, name)
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Gi"},
        "storageClassName": "disk",
        "csi": {"driver": DRIVER, "volumeHandle": name},
        "claimRef": dict(claim["metadata"]),
    }
    claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
    claim["spec"]["volumeName"] = name
    claim["status"]["phase"] = "Bound"
    return [_object("v1", "PersistentVolume", name, spec=spec, status={"phase": "Bound"}), claim, pod]


def _storage(nodes: Iterable[str]) -> Iterator[Json]:
    yield _object(STORAGE, "StorageClass", "disk", provisioner=DRIVER, volumeBindingMode="WaitForFirstConsumer")
    for node in nodes:
        driver = {"name": DRIVER, "nodeID": node, "allocatable": {"count": 39}}
        yield _object(STORAGE, "CSINode", node, spec={"drivers": [driver]})


def _service(_nodes: Iterable[str]) -> Iterator[Json]:
    yield _object("v1", "Service", "web", MEASURED, spec={"selector": APP, "ports": [{"port": 80}]})


class Workload(msgspec.Struct, frozen=True):
    """Pods to place beside pods that run, one on a node. `threshold` (kube-scheduler's) is in pods/s."""

    name: str
    threshold: int | None
    template: PodTemplate
    nodes: int = FULL_SIZE
    zones: int = 1
    pods: int = 5_000
    running: int = 5_000
    running_template: PodTemplate | None = None
    """Without one, the running pods are like the measured ones."""
    namespaces: int = 1
    """How many namespaces the running pods are in."""
    extras: Callable[[Iterable[str]], Iterable[Json]] | None = None

    def scaled(self, size: int) -> Workload:
        """Return the workload for `size` nodes in the place of `FULL_SIZE`."""
        nodes, pods, running = (max(1, count * size // FULL_SIZE) for count in (self.nodes, self.pods, self.running))
        return msgspec.structs.replace(self, nodes=nodes, pods=pods, running=running)

    def cluster(self) -> Iterator[Json]:
        """Yield all that exists before the measured pods come."""
        names = [f"node-{number:05}" for number in range(self.nodes)]
        for number, name in enumerate(names):
            labels = {ZONE: f"zone-{number % self.zones}"}
            yield manifests.node(name, labels=labels, resources={"cpu": "4", "memory": "32Gi"})
        for name in (MEASURED, *(f"running-{number}" for number in range(self.namespaces))):
            yield manifests.namespace(name) | {"metadata": {"name": name, "labels": TEAM}}
        yield from self.extras(names) if self.extras else ()
        template = self.running_template or self.template
        for number in range(self.running):
            objects = template(f"running-{number % self.namespaces}", f"running-{number:05}")
            objects[-1]["spec"]["nodeName"] = names[number]
            yield from objects

    def measured(self) -> Iterator[Json]:
        """Yield the pods to place, each after its volume objects."""
        for number in range(self.pods):
            yield from self.template(MEASURED, f"pod-{number:05}")


PLAIN = _pods({})
APART = _required("podAntiAffinity", HOSTNAME, BY_NAME)
WORKLOADS = (
    Workload("anti-affinity", 180, APART, running=1_000, pods=2_000),
    Workload("matching-anti-affinity", 540, _pods(APP), running=1_000, running_template=APART),
    Workload("affinity", 70, _required("podAffinity", ZONE, BY_NAME)),
    Workload("preferred-affinity", 160, _preferred("podAffinity", BY_NAME)),
    Workload("preferred-anti-affinity", 190, _preferred("podAntiAffinity", BY_NAME)),
    Workload(
        "ns-anti-affinity",
        140,
        _required("podAntiAffinity", HOSTNAME, BY_LABEL),
        nodes=6_000,
        running=4_000,
        pods=2_000,
        namespaces=100,
    ),
    Workload("ns-affinity", 180, _required("podAffinity", ZONE, BY_LABEL), pods=2_000, namespaces=100),
    Workload("ns-preferred-affinity", 190, _preferred("podAffinity", BY_LABEL), namespaces=100),
    Workload(
        "ns-preferred-anti-affinity",
        180,
        _preferred("podAntiAffinity", BY_LABEL),
        running=4_000,
        pods=2_000,
        namespaces=100,
    ),
    Workload("spread-hard", 460, _spread("DoNotSchedule"), zones=3, running_template=PLAIN),
    Workload("spread-soft", 340, _spread("ScheduleAnyway"), zones=3, running_template=PLAIN),
    Workload("spread-default", 160, _pods(APP), zones=3, pods=50_000, running_template=PLAIN, extras=_service),
    Workload("volumes-bound", 100, _bound_volume, extras=_storage),
    Workload("volumes-unbound", None, _unbound_volume, zones=3, running_template=_bound_volume, extras=_storage),
    Workload("plain", 680, PLAIN, running=1_000, pods=10_000),
)
