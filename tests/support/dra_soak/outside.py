"""What users and hardware do in a soak: the steps of a history, and those that concern drivers and machines."""

from collections.abc import Mapping
from functools import partial

from dra_histories.checker import events as ev
from dra_histories.checker.books import card
from dra_histories.controllers.pods import LonePod
from dra_histories.controllers.workload import Workload
from dra_histories.manifests import mig_classes
from dra_histories.namespace_plans import STRANGER
from dra_histories.plans import TRAIN, Step, Wish
from dra_histories.play import Outside
from dra_soak.chores.administrator import empty_node, patch_queue
from dra_soak.chores.chore_plans import CHEAPEN, EDIT_POOL, EMPTY_NODE, PATCHES
from dra_soak.cluster_objects import MACHINE_GPUS, cloud_type, instance_type, node_pool, preferred_pool
from dra_soak.kueue_jobs import KueueJobs
from dra_soak.plans import SoakPlan
from dra_soak.storage.soak_storage import SoakStorage
from dra_soak.storage.storage_plans import PROVISIONER_VERBS
from dra_soak.stored import machine_limit
from dra_soak.world import SoakWorld

NEVER = "kwok.dra-scheduler.dev/never"
RUSH_PRIORITY = "high"


class SoakOutside(Outside):
    def __init__(self, world: SoakWorld, plan: SoakPlan) -> None:
        for raw in mig_classes() if any(one.has_mig for one in plan.nodes) else ():
            world.save(raw)
        self._storage = SoakStorage(world, plan.storage, plan.nodes) if plan.storage else None
        self._kueue, self._impatient = KueueJobs(world), plan.impatient
        super().__init__(world, plan)
        self._machines, self._edition, self._duds_until = plan.machines, 0, 0.0
        self._pool_terms: dict[str, int] = {}
        self._planned = [one.name for one in plan.wishes]
        if plan.machines and (defects := plan.defects):
            world.machine = world.machine._replace(has_dra=defects.has_dra)
            world.save(cloud_type(has_dra=defects.has_dra, has_conditions=defects.machines_have_conditions))
            world.save(pool := node_pool(plan.machines, has_startup_taint=defects.agent_seconds is not None))
            if bad := defects.bad_pool:
                world.save(preferred_pool(pool, bad.machines, bad.consolidate_after))
        elif plan.machines:
            world.save(instance_type(plan.storage and plan.storage.limits))
            world.save(node_pool(plan.machines))
            world.stored.listen("NodeClaim", self._node_claim_changed)
        world.stored.listen("Pod", self._pod_changed)

    @property
    def workloads(self) -> Mapping[str, Workload]:
        """Those that have been submitted, now and later."""
        return self._workloads

    def act(self, step: Step) -> None:
        world = self._world
        if step.verb in {"driver", "drift", "dud", "terminate", CHEAPEN, EDIT_POOL, *PATCHES, *PROVISIONER_VERBS}:
            world.note(ev.Acted(step.verb, step.target))
        match step.verb:
            case "driver":
                world.restart_driver(step.target, step.number)
            case verb if verb in {"drift", EDIT_POOL}:
                self._edition += verb == "drift"
                self._pool_terms |= dict(step.fields)
                world.save(node_pool(self._machines, self._edition, **self._pool_terms))
            case "dud":
                self._duds_until = world.now + step.number
            case "terminate":
                if claims := list(world.stored.of("NodeClaim").values()):
                    world.stored.delete(claims[step.number % len(claims)])
            case verb if verb in PROVISIONER_VERBS:
                self._storage.disturb(step)
            case verb if verb in {EMPTY_NODE, CHEAPEN, *PATCHES}:
                self._do_chore(step)
            case _:
                self._on_work(step, self._workloads.get(step.target))

    def _do_chore(self, step: Step) -> None:
        if step.verb == EMPTY_NODE:
            used = [one.node for one in self._world.pods.values() if one.made.workload == step.target]
            node = max(self._nodes, key=used.count)
            self.act(Step(0, "cordon", node))
            empty_node(self._world, node)
            self._world.after(step.number, self.act, Step(0, "uncordon", node))
        elif step.verb == CHEAPEN:
            self._world.save(instance_type(name="cheaper", price=2))
        else:
            patch_queue(self._world, step)

    def _on_work(self, step: Step, workload: Workload | None) -> None:
        world, is_live = self._world, workload is not None and not workload.has_ended
        match step.verb:
            case "cancel":
                # Also one that Kueue has taken back.
                workload.end() if is_live and workload.is_stopped else super().act(step)
                world.after(1, world.drop_workload, step.target)
            case "force":
                bound = [one for one in world.pods.values() if one.node]
                if pods := [one for one in bound if one.owner is workload] or bound:
                    world.force(pods[step.number % len(pods)])
            case "take back" if is_live:
                self._kueue.evict(workload, step.number, partial(super().act, step))
            case "admit" if is_live:
                super().act(step)
                self._kueue.resume(workload)
            case _:
                super().act(step)

    def clear(self) -> None:
        """Delete all workloads, also the jobs of streams, and let the dead nodes come back to end their pods."""
        world = self._world
        world.drop_workload(STRANGER)
        for name in self._planned:
            self.act(Step(0, "cancel", name))
        for name in [one for one in world.books.workloads if one not in self._wishes]:
            for pod in [one for one in world.pods.values() if one.made.workload == name]:
                pod.owner.end()
            world.after(1, world.drop_workload, name)
        for node in [one for one in world.books.nodes.values() if one.is_dead]:
            self.act(Step(0, "uncordon", node.name))

    def rush(self, seconds: float) -> None:
        """For so long, ask for all GPUs ahead of a pod that waits: the next leader then gives its room to another."""
        world, name = self._world, f"rush{len(self._wishes)}"
        waiting = [one.owner.wish for one in world.pods.values() if one.is_active and not one.node and one.made.gpus]
        queue = next((one.queue for one in reversed(waiting) if one.queue), next(reversed(self._queues), ""))
        self._wishes[name] = Wish(name, "Deployment", queue, RUSH_PRIORITY, gpus=2, size=self._gpus // 2)
        self.act(Step(0, "submit", name))
        world.after(seconds, self.act, Step(0, "cancel", name))

    @property
    def _gpus(self) -> int:
        return sum(one.gpus for one in self._nodes.values()) + machine_limit(self._world.stored) * MACHINE_GPUS

    def fill(self) -> None:
        """Ask for every GPU. One that is taken only in the operator's memory leaves a pod waiting beside room."""
        self._world.note(ev.Acted("fill", "the cluster"))
        gpus, queue = self._gpus, "fillers" if self._queues else ""
        if queue:
            self._set_queue(ev.QueueSet(queue, quota=gpus))
        priority = TRAIN if TRAIN in self._world.optional_classes else ""
        for index in range(gpus):
            LonePod(self._world, Wish(f"filler{index}", "Pod", queue, priority)).sync()

    def _taint(self, step: Step, workload) -> None:
        # The slices of machines are those of the role `kwok`.
        if all(one.node in self._nodes for one in workload.pods if one.node):
            pods = [one for one in self._world.books.pods.values() if one.made.workload == workload.name]
            if faulty := [one for one in pods if one.runs and one.devices]:
                pod = faulty[step.number % len(faulty)]
                now = self._world.books.nodes[pod.node]
                tainted = tuple(sorted({*now.tainted, card(pod.devices[0])}))
                self._nodes[pod.node] = self._nodes[pod.node]._replace(tainted=tainted)
                if pod.node not in self._lost:
                    self._world.note(ev.Acted(step.verb, pod.made.pod))
                    self._world.set_node(now._replace(tainted=tainted))

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        if old and new and "deletionTimestamp" in new["metadata"].keys() - old["metadata"]:
            pod = self._world.pods.get(new["metadata"]["name"])
            if pod and pod.node and pod.made.workload in self._impatient:
                self._world.soon(self._world.force, pod)

    def _node_claim_changed(self, old: dict | None, new: dict | None) -> None:
        if old is None and self._world.now < self._duds_until:
            self._world.after(0, self._spoil, new)

    def _spoil(self, claim: dict) -> None:
        if self._world.stored.get("NodeClaim", "", claim["metadata"]["name"]):
            self._world.stored.patch(claim, {"metadata": {"annotations": {NEVER: "register"}}})
