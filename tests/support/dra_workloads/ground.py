"""What one life has for itself in a shared cluster: a namespace, nodes, a tree of queues, and Kueue's queues."""

from dra_builders import manifests
from dra_controlplane.client import JSON_PATCH, ApiClient, Json, path_of
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL, OPT_IN_LABEL
from dra_workloads import kueue_objects
from dra_workloads.life import KINDS, Kueue, Life, PodTemplate, Stranger, Submitted, Workload

DRIVER = "gpu.nvidia.com"
GPU = "nvidia.com/gpu"
LIFE = "example.com/life"
RACK = "example.com/rack"
PART = "example.com/part"
LOADING = "example.com/loading-seconds"
BROKEN = "example.com/broken"
QUEUE = "kai.scheduler/queue"
CLAIMS = "resource.k8s.io/v1/resourceclaims"
SLICES = "resource.k8s.io/v1/resourceslices"


class Ground:
    """Writes the objects of a life. Names without a namespace begin with that of the life."""

    def __init__(self, api: ApiClient, name: str, life: Life) -> None:
        self.name = name
        self._api = api
        self._life = life
        self.workloads: dict[str, str] = {}
        """The resource of each workload that was created and not removed."""

    def prepare(self, *, with_queues: bool) -> None:
        """Creates all that is there before the first step."""
        namespace = manifests.namespace(self.name)
        namespace["metadata"]["labels"] = {OPT_IN_LABEL: "true"} if self._life.opted_in else {}
        if with_queues and self._has_one_queue():
            namespace["metadata"]["labels"][NAMESPACE_QUEUE_LABEL] = f"{self.name}-team"
        self._api.create(namespace)
        if self._life.devices == "claims":
            for count in (1, 2):
                request = manifests.request("gpu", DRIVER, count=count)
                self._api.create(manifests.template(f"gpus-{count}", request), namespace=self.name)
        for node, gpus in self._life.nodes.items():
            self.add_node(node, gpus)
        if with_queues:
            self._create_queues()
        if self._life.kueue:
            self._create_kueues_queues(self._life.kueue)

    def add_node(self, short_name: str, gpus: int) -> None:
        """A node in the rack of its first letter."""
        name, is_plugin = f"{self.name}-{short_name}", self._life.devices == "plugin"
        labels = {LIFE: self.name, RACK: f"{self.name}-{short_name[0]}"}
        room = ({GPU: str(gpus)} if is_plugin else {}) | ({"cpu": str(self._life.cpus)} if self._life.cpus else {})
        self._api.create(manifests.node(name, labels=labels, resources=room))
        if gpus and not is_plugin:
            pool, devices = manifests.pool(name), manifests.numbered(gpus)
            self._api.create(manifests.resource_slice(name, driver=DRIVER, pool=pool, devices=devices, nodeName=name))

    def cordon(self, short_name: str) -> None:
        self._api.patch(path_of("v1/nodes", f"{self.name}-{short_name}"), {"spec": {"unschedulable": True}})

    def remove_node(self, short_name: str) -> None:
        """Deletes a node, and leaves its pods to Kubernetes' garbage collector."""
        name = f"{self.name}-{short_name}"
        self._api.delete("v1/nodes", name)
        if self._api.find(SLICES, name):
            self._api.delete(SLICES, name)

    def taint_gpu(self, pod: Json) -> None:
        """Marks the first GPU of a pod's claim as its driver would after a fault."""
        name = pod["status"]["resourceClaimStatuses"][0]["resourceClaimName"]
        given = self._api.get(CLAIMS, name, namespace=self.name)["status"]["allocation"]["devices"]["results"][0]
        names = [one["name"] for one in self._api.get(SLICES, given["pool"])["spec"]["devices"]]
        path = f"/spec/devices/{names.index(given['device'])}/taints"
        patch = [{"op": "add", "path": path, "value": [{"key": BROKEN, "effect": "NoSchedule"}]}]
        self._api.patch(path_of(SLICES, given["pool"]), patch, content_type=JSON_PATCH)

    def create_pod(self, name: str, stranger: Stranger) -> None:
        template = PodTemplate(part=stranger.part or name, gpus=stranger.gpus, priorityClassName=stranger.priority)
        pod = self._template(PodTemplate(template | stranger.spec, node=stranger.node))
        pod["metadata"] = self._metadata(name, stranger, pod["metadata"]["labels"])
        self._api.create({"apiVersion": "v1", "kind": "Pod", **pod}, namespace=self.name)

    def create_workload(self, name: str, workload: Workload) -> None:
        """Only the workload names its queue, and outside a tenant's namespace pods that lose the label never start."""
        resource = self.workloads[name] = KINDS[workload.kind]
        metadata = self._metadata(name, workload, {})
        body = {"apiVersion": resource.rpartition("/")[0], "kind": workload.kind, "metadata": metadata}
        path = f"{path_of(resource, namespace=self.name)}?fieldValidation=Strict"
        self._api.request("POST", path, body | {"spec": self._expand(workload.spec)})

    def edit_workload(self, name: str, values: Json) -> None:
        """Sets fields of the spec, by paths with dots. A path that ends with `-` appends to a list."""
        patch = [
            {"op": "add", "path": f"/spec/{path.replace('.', '/')}", "value": self._expand(value)}
            for path, value in values.items()
        ]
        self._api.patch(path_of(self.workloads[name], name, namespace=self.name), patch, content_type=JSON_PATCH)

    def scale_workload(self, name: str, replicas: int) -> None:
        """Writes what an autoscaler would. That of Ray edits the RayService's active cluster."""
        resource = self.workloads[name]
        path, field = path_of(resource, name, namespace=self.name, subresource="scale"), "/spec/replicas"
        if resource == KINDS["RayService"]:
            active = self._api.get(resource, name, namespace=self.name)["status"]["activeServiceStatus"]
            path = path_of(KINDS["RayCluster"], active["rayClusterName"], namespace=self.name)
            field = "/spec/workerGroupSpecs/0/replicas"
        self._api.patch(path, [{"op": "add", "path": field, "value": replicas}], content_type=JSON_PATCH)

    def remove_workload(self, name: str) -> None:
        # By default, a Job leaves its pods behind.
        options = {"propagationPolicy": "Background"}
        self._api.delete(self.workloads.pop(name), name, namespace=self.name, options=options)

    def _metadata(self, name: str, submitted: Submitted, labels: Json) -> Json:
        queues = {kueue_objects.QUEUE_NAME: submitted.local_queue} if submitted.local_queue else {}
        if submitted.queue or not queues:
            queues[QUEUE] = f"{self.name}-{submitted.queue or 'team'}"
        return {"name": name, "labels": labels | queues | submitted.labels, "annotations": submitted.annotations}

    def _has_one_queue(self) -> bool:
        """Whether its namespace can be a tenant: all that it submits is in the queue `team`."""
        submitted = [one for step in self._life.steps for one in (*step.create.values(), *step.pods.values())]
        return all(one.queue in {"", "team"} and not one.local_queue for one in submitted)

    def _all_gpus(self) -> int:
        return sum(self._life.nodes.values()) + sum(sum(step.add.values()) for step in self._life.steps)

    def _create_kueues_queues(self, kueue: Kueue) -> None:
        objects = [*kueue_objects.flavor(self.name, {LIFE: self.name}, kueue.levels), kueue_objects.cohort(self.name)]
        for name, terms in ({"team": {"quota": self._all_gpus()}, "other": {}} | kueue.queues).items():
            full_name = f"{self.name}-{name}"
            objects.append(kueue_objects.cluster_queue(full_name, self.name, GPU, cohortName=self.name, **terms))
            objects.append(kueue_objects.local_queue(name, full_name))
        for one in objects:
            self._api.apply(one, namespace=self.name)

    def _create_queues(self) -> None:
        # The parent is guaranteed all GPUs that the life ever has and gets no surplus, so lives do not share shares.
        total = self._all_gpus()
        self._create_queue(self.name, quota=total, weight=0)
        for name, terms in ({"team": {"quota": total}, "other": {}} | self._life.queues).items():
            self._create_queue(f"{self.name}-{name}", parentQueue=self.name, **terms)

    def _create_queue(
        self, name: str, *, quota: int = 0, limit: int = -1, weight: int = 1, cpus: int = 0, **spec: object
    ) -> None:
        spec["resources"] = {"gpu": {"quota": quota, "limit": limit, "overQuotaWeight": weight}}
        if cpus:
            spec["resources"]["cpu"] = {"quota": 1000 * cpus, "limit": 1000 * cpus}
        self._api.create(
            {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}
        )

    def _expand(self, value: object) -> object:
        if isinstance(value, PodTemplate):
            return self._template(value)
        if isinstance(value, dict):
            return {key: self._expand(one) for key, one in value.items()}
        return [self._expand(one) for one in value] if isinstance(value, list) else value

    def _template(self, template: PodTemplate) -> Json:
        scheduler = {} if self._life.opted_in else {"schedulerName": manifests.SCHEDULER}
        spec = {**scheduler, "nodeSelector": {LIFE: self.name}, **template}
        metadata = {"labels": {PART: spec.pop("part")}, "annotations": spec.pop("annotations", {})}
        if node := spec.pop("node", ""):
            spec["nodeSelector"][manifests.HOSTNAME] = f"{self.name}-{node}"
        if seconds := spec.pop("loads", 0):
            metadata["annotations"] = {**metadata["annotations"], LOADING: str(seconds)}
        gpus, limits = spec.pop("gpus", 1), {"cpu": str(spec.pop("cpus", "100m"))}
        if gpus and self._life.devices == "claims":
            spec["resourceClaims"] = [manifests.from_template("gpu", f"gpus-{gpus}")]
            container = manifests.container("main", "gpu", limits=limits)
        else:
            container = manifests.container("main", limits=limits | ({GPU: gpus} if gpus else {}))
        return {"metadata": metadata, "spec": spec | {"containers": [container]}}
