"""The real Cluster API in a management cluster of its own, and the role `cluster-api` with the rights of the chart."""

import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from dra_builders import manifests
from dra_cluster.machines import NODE_CLAIMS, TYPES, UNREGISTERED
from dra_cluster.mirror import PODS, Mirror
from dra_cluster.operators import RunningOperator
from dra_cluster.world import NODES
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE, RIGHTS
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_machines.cluster_api_cloud import (
    CORE,
    FAILURE_DOMAINS,
    INSTANCES,
    MACHINES,
    NAMESPACE,
    SECRETS,
    Cloud,
    install_cloud,
)
from dra_machines.cluster_api_managers import start_managers
from dra_machines.cluster_api_objects import BOOTSTRAP, CLUSTER, cluster_of, pattern, stranger
from dra_machines.cluster_api_requests import ACCOUNT, ProviderRequests
from dra_machines.expectations import DO_NOT_DISRUPT, condition
from dra_machines.site import ZONE, Site
from dra_machines.way import Way
from dra_manifests.chart import WITHOUT_CRDS, render
from dra_workloads.cluster import PROFILE

ROLE = "cluster-api"
KINDS = ("StandInMachine", "KubeadmConfig")
CONFIGS = f"{BOOTSTRAP}/v1beta2/kubeadmconfigs"
PARTS = (MACHINES, INSTANCES, CONFIGS, SECRETS)
MANAGEMENT = replace(PROFILE, controllers="garbage-collector-controller,serviceaccount-controller")
WORKLOAD_LABEL = "dra-scheduler.dev/workload-cluster"
CLAIM_ANNOTATION = "dra-scheduler.dev/nodeclaim"


@contextmanager
def running_cluster_api(workload: ControlPlane, logs: Path) -> Iterator[ClusterApi]:
    """A management cluster for this one. The logs of its programs are left in a folder below `logs`."""
    with ExitStack() as stack:
        management = stack.enter_context(ControlPlane(profile=MANAGEMENT))
        stack.callback(_keep_logs, management, logs / "management")
        api = management.client()
        api.create(manifests.namespace(NAMESPACE))
        install_cloud(api)
        start_managers(management)
        management.restart_controller_manager()
        _grant_rights(workload, management)
        for one in cluster_of(workload):
            api.create(one)

        def is_connected() -> bool:
            cluster = api.get(f"{CORE}/v1beta2/clusters", CLUSTER, namespace=NAMESPACE)
            return all(
                condition(cluster, one)[:4] == "True" for one in ("ControlPlaneInitialized", "RemoteConnectionProbe")
            )

        wait_until(is_connected, "Cluster API to reach the workload cluster", seconds=180)
        # Cluster API would copy them from an infrastructure cluster, and leaves them alone without one.
        status = path_of(f"{CORE}/v1beta2/clusters", CLUSTER, namespace=NAMESPACE, subresource="status")
        api.patch(status, {"status": {"failureDomains": [{"name": one} for one in FAILURE_DOMAINS]}})
        mirror = stack.enter_context(Mirror(api, PARTS))
        yield ClusterApi(workload, management, mirror, ProviderRequests(stack, workload, management))


class ClusterApi(Way):
    """Each InstanceType has one MachineDeployment, of its own name."""

    roles = (*Way.roles, ROLE)

    def __init__(
        self, plane: ControlPlane, management: ControlPlane, mirror: Mirror, requests: ProviderRequests
    ) -> None:
        super().__init__(plane)
        self._management, self._api, self._mirror, self._requests = management, management.client(), mirror, requests
        self._clouds: dict[Site, Cloud] = {}
        self._strangers: list[str] = []

    def operator(self, role: str, settings: Mapping[str, str]) -> RunningOperator:
        if role != ROLE:
            return super().operator(role, settings)
        own = {
            "DRA_ROLES": ROLE,
            "DRA_CLUSTER_API_NAMESPACE": NAMESPACE,
            "DRA_CLUSTER_API_CLUSTER": CLUSTER,
            "DRA_CLUSTER_API_KINDS": ",".join(KINDS),
            "DRA_CLUSTER_API_KUBECONFIG": str(self._requests.login(self._management, NAMESPACE)),
        }
        login = self._requests.login(self.plane, OPERATOR_NAMESPACE)
        self._role = RunningOperator(ROLE, kubeconfig=login, folder=self.plane.folder, settings={**settings, **own})
        return self._role

    def begin(self, sites: Sequence[Site], settings: Mapping[str, str]) -> None:
        self._requests.begin()
        self._clouds = {site: Cloud(self._api, self._mirror, site) for site in sites}

    def offering(self, site: Site, type_name: str, zone: str) -> Json:
        for one in pattern(type_name, type_name):
            self._api.apply(one)
        return {"machineDeployment": type_name}

    def sync(self, site: Site) -> None:
        self._requests.sync(self._role)
        self._clouds[site].sync()

    def check(self, site: Site, kind: str, value: Json) -> None:
        """No pod may slip onto a node before it is registered, and nothing changes the zone that the cloud has set."""
        if kind == NODES:
            name, labels, spec = value["metadata"]["name"], value["metadata"]["labels"], value["spec"]
            is_closed = UNREGISTERED["key"] in {one["key"] for one in spec.get("taints", ())}
            assert is_closed or "karpenter.sh/registered" in labels, f"{name} is open before it is registered"
            assert f"/{labels[ZONE]}/" in spec["providerID"], f"{name} was relabelled to {labels[ZONE]}"

    def do(self, site: Site, action: str, value: object) -> None:
        """Each action is the method of its name."""
        getattr(self, f"_{action.replace('-', '_')}")(site, value)

    def differences(self, site: Site) -> list[str]:
        """Each NodeClaim has one of each part, and nothing else is there.

        Of `expect`, `held` is the number of deleted Machines that wait for our hook, and `images` are those of all
        machines. `kills` is the least number of kills so far, `requests` the most that the role has made for each
        machine, and `strangers` says that it has written to none of them.
        """
        cloud, expect = self._clouds[site], site.step.expect
        found = {kind: cloud.objects(kind) for kind in PARTS}
        machines, claims = found[MACHINES], sorted(site.seen[NODE_CLAIMS])
        wrong = [f"{kind}: {names}" for kind, some in found.items() if (names := _names(some)) != claims]
        if wrong:
            wrong += [f"Machine {one['metadata']['name']} is {condition(one, 'Ready')!r}" for one in machines[:3]]
        if (held := sum("Hook:" in condition(one, "Deleting") for one in machines)) != expect.get("held", 0):
            wrong.append(f"Machines that our hook holds: {held}")
        if (images := sorted(one["spec"]["image"] for one in found[INSTANCES])) != expect.get("images", images):
            wrong.append(f"images: {images}")
        if self._requests.kills < expect.get("kills", 0):
            wrong.append(f"kills: {self._requests.kills}")
        if "requests" in expect and not wrong:
            counts = self._requests.by_kind()
            (self.plane.folder / f"{site.name}-requests.log").write_text(f"{counts.total()}: {dict(counts)}\n")
            assert counts.total() <= expect["requests"] * len(cloud.launched), f"{counts.total()} requests: {counts}"
        if expect.get("strangers"):
            wrong += [f"{name} is gone" for name in self._strangers if not self._mirror.find(MACHINES, NAMESPACE, name)]
            writes = [line for line in self._requests.lines if not line.startswith("GET")]
            wrong += [line for line in writes if any(name in line for name in self._strangers)]
        return wrong

    def _delete_machines(self, site: Site, _: object) -> None:
        """As a user would."""
        for name in _names(self._clouds[site].objects(MACHINES)):
            self._api.delete(MACHINES, name, namespace=NAMESPACE)

    def _time_out(self, site: Site, machine_type: str) -> None:
        """Ends a pending launch. A short timeout from the start would race with Cluster API's controllers."""
        site.api.patch(path_of(TYPES, f"{site.name}-{machine_type}"), {"spec": {"launchTimeout": "1s"}})

    def _allow_disruption(self, site: Site, pod: str) -> None:
        site.api.patch(path_of(PODS, pod, namespace=site.name), {"metadata": {"annotations": {DO_NOT_DISRUPT: None}}})

    def _lose_nodeclaims(self, site: Site, _: object) -> None:
        """Removes them without waiting for their finalizers."""
        for name in list(site.seen[NODE_CLAIMS]):
            site.api.delete(NODE_CLAIMS, name)
            with suppress(ApiError):
                site.api.patch(path_of(NODE_CLAIMS, name), {"metadata": {"finalizers": None}})

    def _add_strangers(self, site: Site, _: object) -> None:
        """A Machine without our marks, a copy of one of ours, and one that the role of another cluster has made."""
        metadata = self._clouds[site].objects(MACHINES)[0]["metadata"]
        labels, notes = metadata["labels"], {CLAIM_ANNOTATION: metadata["annotations"][CLAIM_ANNOTATION]}
        plain, copy, other = names = [f"{one}-of-{site.name}" for one in ("plain", "copy", "other")]
        self._strangers += names
        for one in (
            *stranger(plain, {}, {}),
            *stranger(copy, labels, notes),
            *stranger(other, labels | {WORKLOAD_LABEL: "another"}, {CLAIM_ANNOTATION: f"{other}/1234"}),
        ):
            self._api.create(one)

    def _change_image(self, site: Site, image: str) -> None:
        """Points the MachineDeployments to new templates."""
        for name in site.types:
            for one in pattern(name, name, image):
                self._api.apply(one)

    def _misplace(self, site: Site, zones: Mapping[str, str]) -> None:
        self._clouds[site].zones = zones

    def _count_requests(self, *_: object) -> None:
        self._requests.begin()

    def _kill_at_writes(self, *_: object) -> None:
        self._requests.kill_at_writes()


def _grant_rights(workload: ControlPlane, management: ControlPlane) -> None:
    """As docs/nodes/cluster-api.md says: the chart in one cluster, and one file of it in the other."""
    values = {"namespace": NAMESPACE, "cluster": CLUSTER, "kinds": KINDS}
    chart = WITHOUT_CRDS | {"roles": {ROLE: {"enabled": True}}}
    for one in render(chart | {"clusterApi": values | {"kubeconfigSecret": "management"}}):
        if one.body["kind"] in RIGHTS:
            workload.client().apply(one.body)
    api = management.client()
    api.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT}}, namespace=NAMESPACE)
    for one in render(chart | {"clusterApi": values}, NAMESPACE):
        if one.template == ROLE:
            api.create(one.body)


def _keep_logs(plane: ControlPlane, folder: Path) -> None:
    folder.mkdir()
    for log in plane.folder.glob("*.log"):
        shutil.copy(log, folder)


def _names(objects: Sequence[Json]) -> list[str]:
    return [one["metadata"]["name"] for one in objects]
