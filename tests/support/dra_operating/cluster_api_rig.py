"""A management cluster in memory, with as much of Cluster API's Machine controller as the provider depends on."""

import asyncio
import contextlib
import copy
from collections.abc import AsyncIterator, Iterable
from typing import Any

from dra_kube.api import Json
from dra_operating.machines import Fault, Server
from dra_operating.provider_rigs import ProviderRig
from dra_operator.pacing import timestamp
from dra_operator.providers.launcher import Launcher
from dra_operator.roles.cluster_api.machine_provider import ClusterApiProvider
from dra_operator.settings import Settings

CORE = "/apis/cluster.x-k8s.io/v1beta2/namespaces/fleet"
INFRASTRUCTURE, BOOTSTRAP = "infrastructure.cluster.x-k8s.io", "bootstrap.cluster.x-k8s.io"
CLUSTER, MACHINES, PATTERN = f"{CORE}/clusters/gpu", f"{CORE}/machines", f"{CORE}/machinedeployments/big"
SERVERS = f"/apis/{INFRASTRUCTURE}/v1beta1/namespaces/fleet/metalmachines"
CONFIGS = f"/apis/{BOOTSTRAP}/v1beta2/namespaces/fleet/kubeadmconfigs"
SERVER_TEMPLATES, CONFIG_TEMPLATES = (f"{one.removesuffix('s')}templates" for one in (SERVERS, CONFIGS))
PARTS = (MACHINES, SERVERS, CONFIGS)
COLLECTIONS = (*PARTS, SERVER_TEMPLATES, CONFIG_TEMPLATES, PATTERN.rpartition("/")[0])
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
FINALIZER = "machine.cluster.x-k8s.io"
SETTINGS = {
    "DRA_ROLES": "cluster-api",
    "DRA_CLUSTER_API_NAMESPACE": "fleet",
    "DRA_CLUSTER_API_CLUSTER": "gpu",
    "DRA_CLUSTER_API_KINDS": "MetalMachine,KubeadmConfig",
}


def pattern_objects() -> dict[str, Json]:
    """The Cluster `gpu`, its MachineDeployment `big` and that one's templates, by path."""
    selector = {"cluster.x-k8s.io/cluster-name": "gpu", "cluster.x-k8s.io/deployment-name": "big", "pattern": "big"}
    machine = {
        "clusterName": "gpu",
        "version": "v1.30.0",
        "bootstrap": {"configRef": {"apiGroup": BOOTSTRAP, "kind": "KubeadmConfigTemplate", "name": "workers"}},
        "infrastructureRef": {"apiGroup": INFRASTRUCTURE, "kind": "MetalMachineTemplate", "name": "big"},
    }
    template = {"metadata": {"labels": {**selector, "team": "ml"}, "annotations": {"note": "hi"}}, "spec": machine}
    join = {"joinConfiguration": {"nodeRegistration": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}}}
    deployment = {"clusterName": "gpu", "replicas": 0, "selector": {"matchLabels": selector}, "template": template}
    server = {"metadata": {"labels": {"rack": "7"}}, "spec": {"size": "big"}}
    found = {
        CLUSTER: ("Cluster", {"controlPlaneRef": {"name": "gpu"}}),
        PATTERN: ("MachineDeployment", deployment),
        f"{SERVER_TEMPLATES}/big": ("MetalMachineTemplate", {"template": server}),
        f"{CONFIG_TEMPLATES}/workers": ("KubeadmConfigTemplate", {"template": {"spec": join}}),
    }
    return {
        path: {
            "apiVersion": "/".join(path.split("/")[2:4]),
            "kind": kind,
            "metadata": {"name": path.rpartition("/")[2], "namespace": "fleet"},
            "spec": spec,
        }
        for path, (kind, spec) in found.items()
    }


class ManagementServer(Server):
    """A server that can be watched. While `is_working`, Machines are provisioned and deleted as by Cluster API."""

    def __init__(self) -> None:
        super().__init__()
        self.is_working = True
        self.mute: set[str] = set()
        """The collections whose watches hold their events back."""
        self.drained: list[str] = []
        """The Machines that Cluster API has drained."""
        self._events: list[tuple[str, Json]] = []
        self._news = asyncio.Event()
        for path, body in pattern_objects().items():
            self.put(path, body)
        for name, labels in (
            (f"metalmachinetemplates.{INFRASTRUCTURE}", {"cluster.x-k8s.io/v1beta1": "v1beta1_v1alpha4"}),
            (f"kubeadmconfigtemplates.{BOOTSTRAP}", {f"cluster.x-k8s.io/{v}": v for v in ("v1beta1", "v1beta2")}),
        ):
            self.put(f"{CRDS}/{name}", {"metadata": {"name": name, "labels": labels}})

    async def watch(self, path: str, version: str, *, accept: str = "") -> AsyncIterator[Json]:
        """Yields the changes of a collection for ever."""
        told = 0
        while True:
            if told == len(self._events) or path in self.mute:
                await self._news.wait()
                continue
            (place, event), told = self._events[told], told + 1
            if place.rpartition("/")[0] == path and int(event["object"]["metadata"]["resourceVersion"]) > int(version):
                yield copy.deepcopy(event)

    def speak(self) -> None:
        """All watches catch up."""
        self.mute.clear()
        self._wake()

    def put(self, path: str, body: Json) -> Json:
        metadata = {"creationTimestamp": timestamp(), **body["metadata"]}
        for part in {"labels", "annotations"} & metadata.keys():
            metadata[part] = {key: value for key, value in metadata[part].items() if value is not None}
        if path not in self.objects and path.startswith(f"{MACHINES}/") and self.is_working:
            metadata["finalizers"] = [FINALIZER]
        made = super().put(path, {**body, "metadata": metadata})
        self._tell(path, "MODIFIED", made)
        if path.startswith(f"{MACHINES}/"):
            asyncio.get_running_loop().call_soon(self._reconcile, made["metadata"]["name"])
        return made

    def delete(self, path: str) -> Json:
        return super().delete(path) if self.objects[path]["metadata"].get("finalizers") else self.remove(path)

    def remove(self, path: str) -> Json:
        """An object goes, whatever its finalizers."""
        gone = self.objects.pop(path)
        self._tell(path, "DELETED", {**gone, "metadata": {**gone["metadata"], "resourceVersion": self._now()}})
        return gone

    def _apply(self, method: str, path: str, body: Json) -> Json:
        collection = path.partition("?")[0]
        if method == "GET" and collection in COLLECTIONS:
            items = [self.objects[f"{collection}/{name}"] for name in self.names(collection)]
            return {"metadata": {"resourceVersion": self._now()}, "items": items}
        return super()._apply(method, path, body)

    def _reconcile(self, name: str) -> None:
        path, clones = f"{MACHINES}/{name}", (f"{SERVERS}/{name}", f"{CONFIGS}/{name}")
        machine = self.objects.get(path)
        if machine is None or not self.is_working:
            return
        notes = machine["metadata"].get("annotations", {})
        if "deletionTimestamp" not in machine["metadata"]:
            if "providerID" not in machine["spec"] and all(one in self.objects for one in clones):
                self.patch(path, {"spec": {"providerID": f"metal://{machine['metadata']['uid']}"}})
        elif not any(".delete.hook.machine.cluster.x-k8s.io/" in key for key in notes):
            self.drained += [] if "machine.cluster.x-k8s.io/exclude-node-draining" in notes else [name]
            for one in (*clones, path):
                if one in self.objects:
                    self.remove(one)

    def _now(self) -> str:
        return str(next(self._versions))

    def _tell(self, path: str, kind: str, body: Json) -> None:
        self._events.append((path, {"type": kind, "object": copy.deepcopy(body)}))
        self._wake()

    def _wake(self) -> None:
        self._news.set()
        self._news = asyncio.Event()


class ClusterApiRig(ProviderRig):
    """The provider `cluster-api` with a separate management cluster."""

    def __init__(self) -> None:
        super().__init__()
        self.management = ManagementServer()

    @contextlib.asynccontextmanager
    async def opened(self) -> AsyncIterator[None]:
        self.world.make_role = self._role
        system = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "uid": "our-cluster"}}
        self.world.server.put("/api/v1/namespaces/kube-system", system)
        self.offer({"zone": "a", "machineDeployment": "big"})
        yield

    def offer(self, *offerings: Json) -> None:
        """The one InstanceType has these offerings, the cheapest first."""
        self.world.instance_type(count=0, offerings=[{**one, "price": n} for n, one in enumerate(offerings, 1)])

    def machines(self) -> list[str]:
        return sorted({name for part in PARTS for name in self.management.names(part)})

    def add_strangers(self, name: str) -> None:
        """One of another workload cluster whose settings are the same, a renamed copy of ours, and one by hand."""
        for one, cluster, note in ((name, "other-cluster", name), ("copy", "our-cluster", "n"), ("plain", "", "")):
            labels = {"cluster.x-k8s.io/cluster-name": "gpu", "dra-scheduler.dev/workload-cluster": cluster or None}
            notes = {"dra-scheduler.dev/nodeclaim": f"{note}/uid" if note else None}
            for part in reversed(PARTS):
                metadata = {"name": one, "labels": labels, "annotations": notes}
                self.management.put(f"{part}/{one}", {"metadata": metadata, "spec": {"clusterName": "gpu"}})

    def delete_by_hand(self, name: str) -> None:
        self.management.delete(f"{MACHINES}/{name}")

    def requests(self) -> Iterable[tuple[str, str]]:
        return (*super().requests(), *self.management.requests)

    def disturb(self, before: Fault, after: Fault) -> None:
        super().disturb(before, after)
        self.management.before, self.management.after = before, after

    def _role(self, **parts: Any) -> Launcher:
        settings = Settings.from_environment(SETTINGS)
        self.provider = ClusterApiProvider(settings, management=self.management, workload=self.world.server)
        return Launcher(self.provider, **parts)
