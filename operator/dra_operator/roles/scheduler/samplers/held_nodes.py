"""Finds the nodes that autoscalers are to keep: those with held room, and those on which the rest of its gang runs.

To an autoscaler held room is free. It would drain a leader's node, because the leader fits the place of its worker.
"""

from collections.abc import Callable, Mapping

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.node_marks import needs_node


class HeldNodeSampler:
    """The sampler of held nodes, on the scheduling thread. It reads only the holds and pods that have changed."""

    def __init__(self, cluster: Cluster, deliver: Callable[[Mapping[str, bool]], None]) -> None:
        self._cluster, self._deliver = cluster, deliver
        self._touched_holds, self._touched_pods = {one.key for one in cluster.holds}, set[ObjectKey]()
        self._holds: dict[ObjectKey, Hold] = {}
        self._members: dict[ObjectKey, tuple[JobKey, str]] = {}
        """The pods of gangs for which room is held, each with its gang and node."""
        self._holds_by_job: dict[JobKey, int] = {}
        self._causes_by_node: dict[str, int] = {}
        self._was_held: dict[str, bool] = {}
        cluster.holds.watchers.append(self._touch_hold)
        cluster.placements.pod_watchers.append(self._touch_pod)
        cluster.jobs.group_watchers.append(self._touch_job)
        self._touched_jobs: set[JobKey] = set()

    def run(self) -> None:
        """Deliver by node whether it is to be kept, where that has changed. No statement may be open."""
        if not (self._touched_holds or self._touched_pods or self._touched_jobs):
            return
        self._read_holds()
        jobs, touched = self._cluster.jobs, self._touched_jobs
        if touched:
            # Former members too: a pod leaves its gang without a change of its own when its owner changes or goes.
            self._touched_pods.update(key for key, (gang, _) in self._members.items() if gang in touched)
        for job in filter(None, map(jobs.get, sorted(touched))):
            self._touched_pods.update(pod.key for pod in jobs.members(job))
        for key in sorted(self._touched_pods):
            member = self._gang_and_node(key)
            for one, step in ((exchange(self._members, key, member), -1), (member, 1)):
                if one is not None:
                    self._count(one[1], step)
        if changes := {node: not was for node, was in self._was_held.items() if was != (node in self._causes_by_node)}:
            self._deliver(changes)
        for done in (self._touched_holds, self._touched_jobs, self._touched_pods, self._was_held):
            done.clear()

    def _read_holds(self) -> None:
        for key in sorted(self._touched_holds):
            hold = self._cluster.holds.get(key)
            hold = hold if hold is not None and needs_node(hold) else None
            for one, step in ((hold, 1), (exchange(self._holds, key, hold), -1)):
                if one is not None:
                    self._count(one.node, step)
                    had_any = (job := JobKey(*one.beneficiary)) in self._holds_by_job
                    add_count(self._holds_by_job, job, step)
                    if had_any != (job in self._holds_by_job):
                        self._touched_jobs.add(job)

    def _gang_and_node(self, key: ObjectKey) -> tuple[JobKey, str] | None:
        cluster, pod = self._cluster, self._cluster.pod(key)
        if pod is None or pod.is_finished or (job := cluster.jobs.group_of(pod)) is None:
            return None
        state = cluster.nodes.get(pod.spec.node_name) if job.is_gang and job.key in self._holds_by_job else None
        # A gang may have hundreds of nodes, and autoscalers know only those of a cloud.
        return (job.key, state.node.name) if state is not None and state.node.spec.provider_id else None

    def _count(self, node: str, step: int) -> None:
        self._was_held.setdefault(node, node in self._causes_by_node)
        add_count(self._causes_by_node, node, step)

    def _touch_hold(self, before: Hold | None, now: Hold | None) -> None:
        self._touched_holds.update(one.key for one in (before, now) if one is not None)

    def _touch_pod(self, key: ObjectKey) -> None:
        if self._holds:
            self._touched_pods.add(key)

    def _touch_job(self, key: JobKey) -> None:
        if key in self._holds_by_job:
            self._touched_jobs.add(key)
