"""Stands in for the controller of a LeaderWorkerSet with `LeaderReady`, whose two pods have 2 GPUs each.

As there, Kubernetes makes the pods `NAME-0` and `NAME-0-1` from two StatefulSets.
"""

from dra_builders import manifests
from dra_builders.staged_workloads import LWS
from dra_cluster.job_sets import controller_of
from dra_cluster.mirror import PODS
from dra_controlplane.client import Json
from dra_machines.site import Site
from dra_workloads.ground import GPU, LIFE, QUEUE

API, KIND = "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet"


def create_leader(site: Site, name: str) -> None:
    group = {"size": 2, "workerTemplate": {"spec": _pod_spec(site)}}
    spec = {"replicas": 1, "startupPolicy": "LeaderReady", "leaderWorkerTemplate": group}
    body = {"apiVersion": API, "kind": KIND, "metadata": {"name": name, "labels": {QUEUE: site.name}}, "spec": spec}
    _create_member(site, name, 0, site.api.create(body, namespace=site.name))


def create_worker(site: Site, name: str) -> None:
    _create_member(site, name, 1, site.api.get(PODS, f"{name}-0", namespace=site.name))


def delete_set(site: Site, name: str) -> None:
    site.api.delete(f"{API}/leaderworkersets", name, namespace=site.name)


def _create_member(site: Site, name: str, index: int, owner: Json) -> None:
    labels = {f"{LWS}name": name, f"{LWS}group-index": "0", f"{LWS}worker-index": str(index)}
    template = {"metadata": {"labels": labels, "annotations": {f"{LWS}size": "2"}}, "spec": _pod_spec(site)}
    spec = {"selector": {"matchLabels": labels}, "ordinals": {"start": index}, "template": template}
    meta = {
        "name": owner["metadata"]["name"],
        "labels": {f"{LWS}name": name},
        "ownerReferences": [controller_of(owner)],
    }
    site.api.create(
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": meta, "spec": spec}, namespace=site.name
    )


def _pod_spec(site: Site) -> Json:
    return manifests.pod("any", limits={"cpu": "1", GPU: "2"}, nodeSelector={LIFE: site.name}, restartPolicy="Always")[
        "spec"
    ]
