"""What the administrator of a management cluster has written: the Cluster, patterns, and Machines that are not ours."""

import base64
from urllib.parse import urlsplit

from dra_controlplane.client import Json
from dra_controlplane.server import ControlPlane
from dra_machines.cluster_api_cloud import CONTROL_PLANE, CORE, INFRASTRUCTURE, NAMESPACE, VERSION

CLUSTER = "workload"
BOOTSTRAP = f"bootstrap.{CORE}"
CLUSTER_LABEL = f"{CORE}/cluster-name"
KUBERNETES = "v1.37.0"


def cluster_of(workload: ControlPlane) -> list[Json]:
    """A Cluster whose control plane is hosted elsewhere, and the Secrets by which Cluster API reaches it."""
    status = {"initialization": {"controlPlaneInitialized": True}, "externalManagedControlPlane": True}
    control_plane = _object(f"{CONTROL_PLANE}/{VERSION}", "StandInControlPlane", CLUSTER, spec={}, status=status)
    spec = {
        "controlPlaneRef": _reference(control_plane),
        "controlPlaneEndpoint": {"host": "127.0.0.1", "port": urlsplit(workload.url).port},
    }
    return [
        _secret("kubeconfig", {"value": workload.kubeconfig.read_bytes()}),
        # To join, only the certificate is read, but there has to be a key.
        _secret("ca", {"tls.crt": workload.ca.read_bytes(), "tls.key": b"unused"}),
        control_plane,
        _object(f"{CORE}/v1beta2", "Cluster", CLUSTER, spec=spec),
    ]


def pattern(name: str, instance_type: str, image: str = "old") -> list[Json]:
    """Both templates, and a MachineDeployment without replicas. Another image takes another template."""
    machine = {"template": {"spec": {"instanceType": instance_type, "image": image}}}
    infrastructure = _object(f"{INFRASTRUCTURE}/{VERSION}", "StandInMachineTemplate", f"{name}-{image}", spec=machine)
    join = {"joinConfiguration": {"nodeRegistration": {"criSocket": "unix:///run/containerd/containerd.sock"}}}
    bootstrap = _object(f"{BOOTSTRAP}/v1beta2", "KubeadmConfigTemplate", name, spec={"template": {"spec": join}})
    template = {"spec": _machine_spec(infrastructure, {"configRef": _reference(bootstrap)})}
    spec = {"clusterName": CLUSTER, "replicas": 0, "selector": {"matchLabels": {"pattern": name}}}
    template["metadata"] = {"labels": {"pattern": name}}
    deployment = _object(f"{CORE}/v1beta2", "MachineDeployment", name, spec=spec | {"template": template})
    return [infrastructure, bootstrap, deployment]


def stranger(name: str, labels: Json, annotations: Json) -> list[Json]:
    """A standalone Machine and its StandInMachine."""
    instance = _object(f"{INFRASTRUCTURE}/{VERSION}", "StandInMachine", name, spec={})
    machine = _object(f"{CORE}/v1beta2", "Machine", name, spec=_machine_spec(instance, {"dataSecretName": "theirs"}))
    for one in (instance, machine):
        one["metadata"] |= {"labels": labels, "annotations": annotations}
    return [instance, machine]


def _machine_spec(infrastructure: Json, bootstrap: Json) -> Json:
    reference = _reference(infrastructure)
    return {"clusterName": CLUSTER, "version": KUBERNETES, "bootstrap": bootstrap, "infrastructureRef": reference}


def _secret(purpose: str, data: dict[str, bytes]) -> Json:
    encoded = {key: base64.b64encode(value).decode() for key, value in data.items()}
    secret = _object("v1", "Secret", f"{CLUSTER}-{purpose}", type=f"{CORE}/secret", data=encoded)
    secret["metadata"]["labels"] = {CLUSTER_LABEL: CLUSTER}
    return secret


def _reference(one: Json) -> Json:
    return {"apiGroup": one["apiVersion"].partition("/")[0], "kind": one["kind"], "name": one["metadata"]["name"]}


def _object(version: str, kind: str, name: str, **fields: object) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, **fields}
