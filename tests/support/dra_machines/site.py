"""What one life has for itself in a shared cluster: a namespace, a queue, a NodePool and InstanceTypes."""

from dra_builders import manifests
from dra_cluster.machines import NODE_CLAIMS, OWN, POOLS, TYPE_LABEL, TYPES
from dra_cluster.mirror import BIND_REQUESTS, CLAIMS, EVENTS, PODS
from dra_cluster.world import NODES, SLICES
from dra_controlplane.client import ApiClient, Json, path_of
from dra_machines.life import Life, MachineType, Pod, Service, Step
from dra_workloads.ground import DRIVER, GPU, LIFE, QUEUE

ZONE = "topology.kubernetes.io/zone"
EFA = "vpc.amazonaws.com/efa"
SERVICE = "example.com/service"
WATCHED = (PODS, CLAIMS, BIND_REQUESTS, NODE_CLAIMS, NODES, SLICES, EVENTS)
# As eager as can be, so that a node goes as soon as nothing keeps it.
DISRUPTION = {
    "consolidationPolicy": "WhenEmptyOrUnderutilized",
    "consolidateAfter": "0s",
    "budgets": [{"nodes": "100%"}],
}


class Site:
    """Writes the objects of a life, and knows them as last seen. Names without a namespace begin with its own."""

    def __init__(self, api: ApiClient, name: str, life: Life) -> None:
        self.api, self.name, self.life = api, name, life
        self.step = Step(launches=0, boots=0, publishes=0)
        """The step that is being played."""
        declared = [life.types, *(step.types for step in life.steps)]
        self.types = {f"{name}-{short}": one for types in declared for short, one in types.items()}
        """All that the cloud sells, by full name, also before a step creates its InstanceType."""
        self.seen: dict[str, dict[str, Json]] = {kind: {} for kind in WATCHED}
        """By kind and name."""
        self.powered_off: set[str] = set()
        """Nodes whose kubelet does nothing any more."""
        self.daemons: dict[str, Json] = {}
        """By name, the pod specs of DaemonSets that must run on a node before its driver publishes."""
        self._replicas: dict[str, list[str]] = {}
        """By service, the names of all pods that it has had."""
        self._written: list[tuple[str, str]] = []

    def has(self, kind: str, value: Json) -> bool:
        """Whether an object of a watched kind belongs to this life."""
        labels = value["metadata"].get("labels", {})
        if kind == NODES:
            return labels.get(TYPE_LABEL) in self.types
        if kind == NODE_CLAIMS:
            return labels.get(LIFE) == self.name
        if kind == EVENTS and value["involvedObject"].get("kind") == "NodeClaim":
            return value["involvedObject"].get("name", "").rpartition("-")[0] == self.name
        return self.name in {value["metadata"].get("namespace"), labels.get(LIFE)}

    def name_of(self, value: Json) -> str:
        """The name of an object in the steps. The pods of a service are numbered as they appear."""
        name, service = value["metadata"]["name"], value["metadata"].get("labels", {}).get(SERVICE)
        if service is None or value["kind"] != "Pod":
            return name
        if name not in (names := self._replicas[service]):
            names.append(name)
        return f"{service}-{names.index(name)}"

    def prepare(self) -> None:
        """Creates the namespace and the queue."""
        self.api.create(manifests.namespace(self.name))
        spec = {"resources": {"gpu": {"quota": self.life.limit, "limit": self.life.limit, "overQuotaWeight": 1}}}
        self.api.create(_object("scheduling.run.ai/v2", "Queue", self.name, spec))

    def create_pool(self, name: str, node_class: Json) -> None:
        """A NodePool of the life's types: of the simulated ones if it has the name for these."""
        is_simulated = name == self.simulated_pool
        types = [full for full, one in self.types.items() if one.simulated == is_simulated]
        spec = {"nodeClassRef": node_class, "requirements": [{"key": TYPE_LABEL, "operator": "In", "values": types}]}
        template = {"metadata": {"labels": {LIFE: self.name}}, "spec": spec}
        body = _object("karpenter.sh/v1", "NodePool", name, {"template": template, "disruption": DISRUPTION})
        self.api.create(body)
        self._written.append((POOLS, name))

    @property
    def simulated_pool(self) -> str:
        """The name of the NodePool, and of its node class, that the role `kwok` serves."""
        return f"{self.name}-simulated"

    def edit_pool(self, spec: Json) -> None:
        """Merges fields into the spec of the NodePool."""
        self.api.patch(path_of(POOLS, self.name), {"spec": spec})

    def create_type(self, name: str, offerings: list[Json]) -> None:
        """The InstanceType of a full name."""
        one = self.types[name]
        spec = {"offerings": offerings, "capacity": capacity_of(one), **one.spec}
        if one.labels:
            spec["requirements"] = [
                {"key": key, "operator": "In", "values": [text]} for key, text in one.labels.items()
            ]
        if one.plugin:
            spec["capacity"] |= {GPU: str(one.gpus)}
        elif one.gpus:
            spec["devices"] = {"groups": [{"driver": DRIVER, "name": "gpu-{index}", "count": one.gpus}]}
        body = _object(f"{OWN}/v1alpha1", "InstanceType", name, spec)
        body["metadata"]["labels"] = {f"{OWN}/node-class": self.simulated_pool if one.simulated else self.name}
        self.api.apply(body)
        self._written.append((TYPES, name))

    def publish(self, node: Json, resource_slice: Json) -> None:
        """Creates a ResourceSlice that goes with its node."""
        name, uid = node["metadata"]["name"], node["metadata"]["uid"]
        owner = {"apiVersion": "v1", "kind": "Node", "name": name, "uid": uid, "controller": True}
        resource_slice["metadata"] |= {"labels": {LIFE: self.name}, "ownerReferences": [owner]}
        self.api.create(resource_slice)

    def create_gang(self, name: str, spec: Json) -> None:
        body = _object("scheduling.run.ai/v2alpha2", "PodGroup", name, {"queue": self.name, **spec})
        self.api.create(body, namespace=self.name)

    def create_pod(self, name: str, pod: Pod) -> None:
        self.api.create(self._pod(name, pod), namespace=self.name)

    def apply_service(self, name: str, service: Service) -> None:
        self._replicas.setdefault(name, [])
        labels = {SERVICE: name, QUEUE: self.name}
        meta = {"labels": labels, "annotations": service.annotations}
        template = {"metadata": meta, "spec": self._pod(name, service)["spec"]}
        spec = {"replicas": service.replicas, "selector": {"matchLabels": labels}, "template": template}
        self.api.apply(_object("apps/v1", "Deployment", name, spec), namespace=self.name)

    def _pod(self, name: str, pod: Pod) -> Json:
        """The pod's manifest. Writes the template of its claim."""
        claims = [manifests.from_template("gpu", name)] if pod.claim else []
        if claims:
            request = manifests.request("gpu", DRIVER, count=pod.claim)
            self.api.apply(manifests.template(name, request), namespace=self.name)
        limits = {"cpu": pod.cpu} | ({GPU: pod.extended} if pod.extended else {}) | ({EFA: pod.efa} if pod.efa else {})
        body = manifests.pod(name, *claims, limits=limits, **pod.spec)
        body["spec"]["nodeSelector"] = {LIFE: self.name, **pod.spec.get("nodeSelector", {})}
        body["spec"]["nodeSelector"] |= {TYPE_LABEL: f"{self.name}-{pod.type}"} if pod.type else {}
        annotations = pod.annotations | ({"pod-group-name": pod.gang} if pod.gang else {})
        body["metadata"] |= {"labels": {QUEUE: self.name}, "annotations": annotations}
        return body

    def apply_daemon(self, name: str, pod: Json) -> None:
        """A DaemonSet for the life's nodes. No controller makes its pods."""
        self.daemons[name] = pod = {**pod, "nodeSelector": {LIFE: self.name, **pod.get("nodeSelector", {})}}
        spec = {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": pod},
        }
        self.api.apply(_object("apps/v1", "DaemonSet", name, spec), namespace=self.name)

    def leave(self) -> None:
        """Deletes what could disturb other lives, without waiting."""
        for name in self._replicas:
            self.api.delete("apps/v1/deployments", name, namespace=self.name)
        self.api.delete_each(PODS, namespace=self.name, options={"gracePeriodSeconds": 0})
        for name in self.daemons:
            self.api.delete("apps/v1/daemonsets", name, namespace=self.name)
        for resource, name in dict.fromkeys(self._written):
            if self.api.find(resource, name):
                self.api.delete(resource, name)


def capacity_of(machine: MachineType) -> dict[str, str]:
    """What the kubelet of a machine reports. GPUs are not in it."""
    return {"cpu": str(machine.cpu), "memory": "64Gi", "pods": "110"} | ({EFA: str(machine.efa)} if machine.efa else {})


def own_node_class(name: str) -> Json:
    """The reference by which a NodePool is ours."""
    return {"group": OWN, "kind": "InstanceType", "name": name}


def _object(version: str, kind: str, name: str, spec: Json) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}
