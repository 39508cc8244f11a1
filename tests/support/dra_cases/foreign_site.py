"""A loop on nodes with DRA GPUs, for the jobs that other systems describe."""

from msgspec.structs import replace

from dra_builders.shorthand import merged
from dra_cli.emulation.gang_labels import add_workload
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import GPU, classes, manifest, node_objects, queue_object
from dra_loop.loop import Loop
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read


class ForeignSite(Loop):
    """Each node is a rack. With `restarts`, a new scheduler takes over before each `run`."""

    def __init__(self, *gpus, queues=(), restarts=False, unread=()):
        nodes = (NodeSet(f"n{index}", count, has_dra=True, rack=2 * index) for index, count in enumerate(gpus))
        settings = SchedulerSettings(unread_kinds=frozenset(unread))
        super().__init__(map(read, (*classes(), *(raw for one in nodes for raw in node_objects(one)))), settings)
        self.put(*(read(queue_object(one)) for one in queues))
        self.restarts, self.reasons, self.victims = restarts, {}, set()

    def save(self, raw, **metadata):
        own = {"namespace": "default", "uid": f"uid-{raw['metadata']['name']}", "creationTimestamp": time_of(self.now)}
        self.put(read(merged(raw, {"metadata": own | metadata})))

    def pods(self, names, metadata=None, gpus=1, owner="", **spec):
        """Create pods. Their `owner` is as in `StatefulSet/web`."""
        kind, _, name = owner.partition("/")
        api = "batch/v1" if kind == "Job" else "apps/v1"
        owners = [{"apiVersion": api, "kind": kind, "name": name, "uid": f"uid-{name}", "controller": True}]
        amounts = {GPU: str(gpus)}
        container = {"name": "main", "resources": {"limits": amounts, "requests": amounts}}
        spec = {"schedulerName": "dra-scheduler", "containers": [container], **spec}
        for one in names.split():
            self.save(manifest("v1", "Pod", one, metadata, spec=spec), ownerReferences=owners if owner else [])

    def derive_groups(self, *workloads):
        """Write the PodGroups of the present pods, as the role does. `workloads` are the custom ones."""
        grouper = PodGrouper(frozenset({"dra-scheduler"}))
        for raw in workloads:
            add_workload(grouper, raw)
        for one in self.objects:
            grouper.apply(one)
        self.put(*filter(None, map(grouper.group, grouper.groups)))

    def run(self, seconds=20):
        """Carry out the binds of these seconds, and return the node of each pod that runs."""
        if self.restarts:
            self.restart([*self.hold_sets(), *self.objects])
        for decisions in self.due(seconds):
            self.reasons |= {one.pod.metadata.name: one.message for one in decisions.conditions}
            self.victims |= {one.key.name for one in decisions.victims}
            self.victims |= {pod.metadata.name for one in decisions.stale for pod in one.pods}
            for one in decisions.assignments:
                self.bind(one)
        running = (one for one in self.api.of(Pod) if one.spec.node_name and not one.is_finished)
        return {one.metadata.name: one.spec.node_name for one in running}

    def end(self, names):
        for name in names.split():
            self.api.delete(self.find(Pod, name))
            # After a restart the simulated API no longer knows whose they are.
            for claim in self.api.of(ResourceClaim):
                if claim.key.name.startswith(f"{name}-"):
                    self.remove(claim)

    def edit(self, name, **status):
        pod = self.find(Pod, name)
        self.put(replace(pod, status=replace(pod.status, **status)))
