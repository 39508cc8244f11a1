"""Manifests of services, and a simulated cluster that plays them with or without restarts of the scheduler."""

from dra_cli.emulation.complete import complete
from dra_cli.emulation.loaded_manifests import FILE_SETTINGS
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.rolling_updates import rolling_updates
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_NAME, LWS_SIZE, LWS_WORKER, REVISION
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from kube_cel.quantity import NANO_PER_UNIT

NOW, GPU = "2026-03-01T10:00:00Z", "nvidia.com/gpu"
SAFE = {"kai.scheduler/preemptibility": "non-preemptible"}


def manifest(kind, name, owner=None, metadata=None, **fields):
    version, kind = kind.split()
    metadata = {"name": name, "uid": f"{kind}-{name}", "creationTimestamp": "2026-03-01T00:00:00Z", **(metadata or {})}
    if owner:
        known = owner | owner["metadata"] | {"controller": True}
        metadata["ownerReferences"] = [{key: known[key] for key in ("apiVersion", "kind", "name", "uid", "controller")}]
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def queue(name, quota, limit=-1):
    return manifest("scheduling.run.ai/v2 Queue", name, spec={"resources": {"gpu": {"quota": quota, "limit": limit}}})


def cluster(gpus=8, quota=2, limit=-1, other=0):
    node = manifest("v1 Node", "n", status={"allocatable": {"cpu": 9, "pods": 99, GPU: gpus}})
    return [node, queue("web", quota, limit), queue("lab", other)]


def template(gpus=1, labels=None, **spec):
    containers = [{"name": "main", "image": "i", "resources": {"limits": {GPU: gpus}}}]
    spec = {"schedulerName": "dra-scheduler", "containers": containers, **spec}
    return {"metadata": {"labels": {QUEUE_LABEL: "web", **(labels or {})}}, "spec": spec}


def pod(name, state, pattern, owner=None, hour=9):
    """The state is R for ready, U for unready, or P for pending."""
    metadata = pattern["metadata"] | {"creationTimestamp": f"2026-03-01T0{hour}:00:00Z"}
    made = manifest("v1 Pod", name, owner, metadata, spec=pattern["spec"])
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(state == "R")}]}
    return made if state == "P" else made | {"spec": made["spec"] | {"nodeName": "n"}, "status": status}


def training(name, state, gpus=1, of="lab"):
    return pod(name, state, template(gpus, {QUEUE_LABEL: of}))


def deployment(*revisions, name="chat", gpus=1, to="web", steps=None, is_named=True, **spec):
    """Each revision has the states of its pods. The last has so many `gpus`, in the queue `to`."""
    spec = {"replicas": 2, "strategy": {"rollingUpdate": steps or {}}, **spec}
    found = [top := manifest("apps/v1 Deployment", name, spec=spec)]
    for number, states in enumerate(revisions, 1):
        size, of = (gpus, to) if number == len(revisions) else (1, "web")
        labels = {QUEUE_LABEL: of, "pod-template-hash": f"v{number}"}
        pattern = template(size, SAFE | labels, priority=90) if is_named else template(size, labels)
        notes = {"annotations": {"deployment.kubernetes.io/revision": str(number)}}
        found.append(owner := manifest("apps/v1 ReplicaSet", f"{name}-v{number}", top, notes))
        found += (pod(f"{name}-v{number}-{index}", one, pattern, owner, number) for index, one in enumerate(states))
    return found


def leader_worker_set(*groups, replicas=2):
    """Each group of two pods has a state, a revision, and the hour of its creation."""
    spec = {"replicas": replicas, "leaderWorkerTemplate": {"size": 2, "workerTemplate": template(labels=SAFE)}}
    top = manifest("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet", "llm", spec=spec)
    found = [top, owner := manifest("apps/v1 StatefulSet", "llm", top, spec={"template": template()})]
    for index, (state, revision, hour) in enumerate(groups):
        for worker in "01":
            labels = {LWS_NAME: "llm", LWS_GROUP: str(index), LWS_WORKER: worker, REVISION: revision}
            pattern = template(labels=SAFE | labels)
            pattern["metadata"]["annotations"] = {LWS_SIZE: "2"}
            found.append(pod(f"llm-{index}-{worker}", state, pattern, owner, hour))
    return found


def objects_of(manifests):
    found = complete(RawManifests(manifests=tuple(Manifest(file="-", raw=one) for one in manifests)), now=NOW)
    assert not found.problems
    return found.objects


class ServiceWorld:
    def __init__(self, manifests, restarts, rolls):
        self.played = SimulatedCluster(objects_of(manifests), FILE_SETTINGS, (), NOW)
        self._restarts, self._rolls, self.evicted, self.most_protected = restarts, rolls, [], 0
        self.run(8 if rolls else 2)

    def run(self, turns=2):
        for _ in range(turns):
            if self._restarts:
                api = self.played.api
                self.played = SimulatedCluster(reversed(api.objects.values()), FILE_SETTINGS, (), time_of(api.time))
            self.played.updates = rolling_updates(self.played.api) if self._rolls else ()
            self.played.run_for(20)
            self.evicted += (one.pod.key.name for one in self.played.evictions.done)
            self.played.evictions.done.clear()
            protected = self.played.cluster.charges.non_preemptible("web").get("gpu", 0) // NANO_PER_UNIT
            self.most_protected = max(self.most_protected, protected)

    def put(self, *manifests):
        for one in objects_of(manifests):
            self.played.api.put(one)
        self.run()

    @property
    def running(self):
        return [one.key.name for one in self.played.api.of(Pod) if one.spec.node_name]

    def message(self, name):
        return wait_text(self.played.cluster, self.played.outcomes[ObjectKey("default", name)]).message
