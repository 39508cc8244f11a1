"""A cluster that KAI has served: its older CRDs, its BindRequests, and its scheduler name."""

import pytest

from dra_builders import manifests
from dra_builders.manifests import from_claim
from dra_builders.storage_manifests import NO_PROVISIONER, mounts, storage_class, volume_claim
from dra_cluster.cluster import Cluster
from dra_cluster.job_sets import controller_of, definition
from dra_cluster.kai_schemas import kai_schema
from dra_cluster.mirror import BIND_REQUESTS, Mirror
from dra_cluster.operators import RunningOperator
from dra_cluster.provisioner import Provisioner
from dra_cluster.storage import STORAGE_KINDS, Storage
from dra_cluster.world import World, devices
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.controlplane

GROUPS = "scheduling.run.ai/v2alpha2/podgroups"
NAMES = "dra-scheduler,kai-scheduler,default-scheduler"


@pytest.fixture(autouse=True)
def operator(apart: Cluster) -> RunningOperator:
    running = apart.operators.of_file(
        "successor", roles="scheduler,binder,podgroups", account="dra-scheduler", scheduler_name=NAMES
    )
    running.run()
    return running


@pytest.mark.parametrize("release", ["0.16", "0.17"])
def test_extended_resources_and_unbound_volumes_are_bound_under_kais_crd(
    apart: Cluster, site: World, release: str
) -> None:
    node = site.gpu_node("n", 2)
    site.gpu_class(extended=site.resource)
    with (
        kai_schema(apart.api, "BindRequest", release),
        Mirror(apart.api, STORAGE_KINDS) as volumes,
        Provisioner(apart.api, volumes, f"csi-{site.id}.example.com") as provisioner,
    ):
        storage = Storage(site, volumes, provisioner)
        storage.local_volume("disk", node)
        storage.claim("data", storage.static)

        site.pod("trainer", limits={site.resource: 2}, volumes=mounts("data"))

        assert site.bound("trainer") == node
        assert devices(site.special_claim("trainer")) == ["gpu-0", "gpu-1"]
        assert ("extendedResourceClaimAllocation" in site.request("trainer")["spec"]) is (release == "0.17")
        assert "volumeBindings" not in site.request("trainer")["spec"]


def create_ray_cluster(site: World, workers: int, scheduler: str) -> Json:
    site.api.apply(definition("ray.io/v1", "RayCluster"))
    template = {"spec": manifests.pod("p", schedulerName=scheduler)["spec"]}
    group = {"groupName": "gpu", "replicas": workers, "minReplicas": workers, "maxReplicas": 4, "template": template}
    spec = {"enableInTreeAutoscaling": True, "headGroupSpec": {"template": template}, "workerGroupSpecs": [group]}

    def created() -> Json:
        try:
            return site.create(
                {"apiVersion": "ray.io/v1", "kind": "RayCluster", "metadata": {"name": "ray"}, "spec": spec}
            )
        except ApiError:
            return {}

    return wait_until(created, "RayClusters to be served")


def create_ray_pod(site: World, cluster: Json, name: str) -> None:
    role, group = ("head", "headgroup") if name == "head" else ("worker", "gpu")
    labels = {"ray.io/cluster": "ray", "ray.io/node-type": role, "ray.io/group": group}
    metadata = {"name": name, "labels": labels, "ownerReferences": [controller_of(cluster)]}
    site.create(
        manifests.pod(name) | {"metadata": metadata, "spec": cluster["spec"]["headGroupSpec"]["template"]["spec"]}
    )


def until_the_group_is(site: World, reason: str) -> None:
    def has_reason() -> bool:
        statuses = (group.get("status", {}) for group in site.api.items(GROUPS, namespace=site.namespace))
        return any(one["reason"] == reason for status in statuses for one in status.get("conditions", ()))

    wait_until(has_reason, f"a group with the reason {reason}")


def test_ray_scales_from_zero_under_the_crd_of_kai_0_14(apart: Cluster, site: World) -> None:
    site.node("n")
    with kai_schema(apart.api, "PodGroup", "0.14"):
        cluster = create_ray_cluster(site, 0, "kai-scheduler")
        create_ray_pod(site, cluster, "head")
        site.bound("head")

        (group,) = cluster["spec"]["workerGroupSpecs"]
        path = path_of("ray.io/v1/rayclusters", "ray", namespace=site.namespace)
        site.api.patch(path, {"spec": {"workerGroupSpecs": [group | {"replicas": 2, "minReplicas": 2}]}})
        until_the_group_is(site, "GangIncomplete")
        for name in "ab":
            create_ray_pod(site, cluster, name)

        assert site.bound("a") == site.bound("b")
        assert site.events("ray", "PodGrouperWarning") == ()


@pytest.mark.parametrize("scheduler", ["kai-scheduler", "default-scheduler"])
def test_a_gang_starts_under_the_names_that_grove_and_kuberay_set(site: World, scheduler: str) -> None:
    site.node("n")
    cluster = create_ray_cluster(site, 1, scheduler)
    create_ray_pod(site, cluster, "head")
    site.pending("head", "waits for pods")

    create_ray_pod(site, cluster, "worker")

    assert site.bound("head") == site.bound("worker")


def as_kai_writes(pod: Json, node: str, **spec: object) -> Json:
    name = pod["metadata"]["name"]
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": pod["metadata"]["uid"]}
    return {
        "apiVersion": "scheduling.run.ai/v1alpha2",
        "kind": "BindRequest",
        "metadata": {"name": name, "ownerReferences": [owner]},
        "spec": {"podName": name, "selectedNode": node, "receivedResourceType": "Regular", **spec},
    }


def test_requests_that_need_the_binder_of_another_scheduler_are_left_to_it(
    site: World, operator: RunningOperator
) -> None:
    node, left = site.gpu_node("n", 1), 'dra_scheduler_binds_total{result="foreign"}'
    before = operator.metric(left)
    site.create(storage_class(site.named("slow"), NO_PROVISIONER))
    site.create(volume_claim("data", site.named("slow")))
    site.gpu_claim("card", site.gpu_class())
    fraction = site.pod("fraction", schedulerName="other")
    volume = site.pod("volume", from_claim("gpu", "card"), schedulerName="other", volumes=mounts("data"))
    # Its binder has got this far.
    result = manifests.result("gpu", driver=site.driver, pool_name=node, device_name="gpu-0")
    operator.wait_seen(site.allocate("card", manifests.allocation(node, result), volume))

    groups = [{"id": "a", "computeSharingMode": "time-slicing"}]
    site.create(as_kai_writes(fraction, node, receivedResourceType="Fraction", selectedFractionalGpuGroups=groups))
    site.create(as_kai_writes(volume, node))
    site.create(as_kai_writes(site.pod("plain", schedulerName="other"), node))

    site.ended("plain")
    wait_until(lambda: operator.metric(left) == before + 2, "both to be left")
    stored = {one["metadata"]["name"]: one for one in site.api.items(BIND_REQUESTS, namespace=site.namespace)}
    assert [name for name, one in stored.items() if "status" in one] == ["plain"]
    assert (site.bound_pods(), devices(site.claim("card"))) == (["plain"], ["gpu-0"])
