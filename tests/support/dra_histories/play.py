"""Plays a plan, and goes on until the cluster is at rest."""

from collections.abc import Callable
from functools import partial

from dra_histories import namespace_plans
from dra_histories.as_manifests import AsManifests
from dra_histories.autoscaler import Autoscaler
from dra_histories.blocked_plans import BLOCK, blocked_objects
from dra_histories.checker import events as ev
from dra_histories.checker.books import card
from dra_histories.checker.cards import WAYS, in_way
from dra_histories.checker.rest import changed_at, rest_begins
from dra_histories.chores import queue_edits
from dra_histories.chores.fleet import EDIT_POOL, Fleet
from dra_histories.controllers.deployments import Deployment
from dra_histories.controllers.disaggregated_sets import DisaggregatedSet
from dra_histories.controllers.jobs import BatchJob
from dra_histories.controllers.jobset import JobSet
from dra_histories.controllers.lws import LeaderWorkerSet
from dra_histories.controllers.mpi import MpiJob
from dra_histories.controllers.pods import LonePod, Notebook, PodsOfGroup, Stream
from dra_histories.controllers.ray import RayCluster, RayJob, RayService
from dra_histories.controllers.serving_platforms import KnativeService, MultiNodeService
from dra_histories.controllers.spark import SparkApplication
from dra_histories.controllers.stateful_sets import StatefulSet
from dra_histories.controllers.workload import Workload
from dra_histories.idle_plans import VERBS as IDLE_VERBS
from dra_histories.idle_plans import IdleKeeper
from dra_histories.maintenance_plans import ANNOUNCE, REOPEN, maintained
from dra_histories.manifests import START, mig_classes, queue_object
from dra_histories.move_timers import move_timers
from dra_histories.node_fault_plans import CLEAR, REPORT, reported
from dra_histories.plans import Plan, Step
from dra_histories.put_off_plans import as_in_backlog
from dra_histories.stage import settings_of
from dra_histories.two_way_plans import SWITCH
from dra_histories.world import World
from dra_scheduling.wire import read
from dra_soak.cluster_objects import MACHINE, instance_type, node_pool
from dra_soak.late_scheduler import LateScheduler

ENDING_SECONDS = 5
"""So long after its work is done a workload is not scaled: the checker does not count completed members."""
CONTROLLERS = {
    "Pod": LonePod,
    "System": LonePod,
    "Deployment": Deployment,
    "StatefulSet": StatefulSet,
    "KServe": MultiNodeService,
    "Knative": KnativeService,
    "Group": PodsOfGroup,
    "Job": BatchJob,
    "Gang": BatchJob,
    "Ray": RayCluster,
    "RayJob": RayJob,
    "RayService": RayService,
    "MPI": MpiJob,
    "JobSet": JobSet,
    "LWS": LeaderWorkerSet,
    "Disaggregated": DisaggregatedSet,
    "Notebook": Notebook,
    "Spark": SparkApplication,
    "Stream": Stream,
}
REST_SECONDS = 1000.0
"""A cluster is at rest after so long without an event: the longest back-off or min-runtime, and a retry."""
CLOUD_REST_SECONDS = 1500.0
"""Beside an autoscaler, that includes the time limit of a lone leader."""
LONGEST_UNREST = 3 * 3600.0
MOST_EVENTS, MOST_IDLE_TURNS = 800, 5000
"""A loop of evictions, or a scheduler that never sleeps, ends the history early."""
TURNS_A_RENEWAL = 3
"""The proofs of a pod that idles for a month are no events, but the world writes each and the scheduler reads it."""
EVENTS_A_NODE = 60
SLEEP_SECONDS = 300.0
"""A turn of the scheduler after so long a pause is not idle: a history may last for weeks."""
WATCHED_SECONDS = 3700.0
"""A cluster at rest is watched for longer than the longest pause of anything that repeats."""


def play(plan: Plan, watch: Callable[[World], None] = lambda _: None) -> ev.History:
    """Return what happened. `watch` is shown the world before each thing that happens."""
    with as_in_backlog(plan.further_sets), move_timers(START) as moves:
        return _play(plan, watch, moves)


def _play(plan: Plan, watch: Callable[[World], None], moves: set[float]) -> ev.History:
    world = World(settings_of(plan), plan.optional_classes)
    for raw in mig_classes() if any(one.has_mig for one in plan.nodes) else ():
        world.save(raw)
    if plan.machines:
        _add_pool(world, plan)
    if plan.reclaim_delay:
        world.note(ev.DelaySet(plan.reclaim_delay))
    outside = Outside(world, plan)
    if plan.rival:
        LateScheduler(world, AsManifests(world), plan.rival)
    if plan.cloud:
        Autoscaler(world, plan.cloud)
    for step in plan.steps:
        world.after(step.time, partial(outside.act, step))
    last, history, idle = max((one.time for one in plan.steps), default=0), world.history, 0
    rest = plan.rest_seconds or (CLOUD_REST_SECONDS if plan.cloud else REST_SECONDS)
    most = MOST_EVENTS + EVENTS_A_NODE * len(plan.nodes) * plan.is_real_size
    while (
        len(history) < most
        and idle < MOST_IDLE_TURNS + TURNS_A_RENEWAL * outside.idle_keeper.renewals
        and history[-1][0] < last + LONGEST_UNREST
    ):
        end, known, before = max(last, history[-1][0]) + rest, len(history), world.now
        watch(world)
        if not (idle or world.down_until or plan.is_real_size):
            world.stage.check_blocked()
        if not world.advance(end):
            judged, stopped = list(history), ev.Stopped(reserved=world.stage.reserved())
            return [
                *judged,
                (end, stopped._replace(work=() if plan.rest_seconds else _work_at_rest(world, last, moves))),
            ]
        idle = max(idle + (world.now - before < SLEEP_SECONDS), 1) if known == len(history) else 0
    return [*history, (world.now, ev.Stopped(is_at_rest=False))]


def _add_pool(world: World, plan: Plan) -> None:
    world.machine = MACHINE
    world.note(ev.PoolSet(plan.machines, world.machine, tells_orders=plan.is_real_size))
    world.ordered = set() if plan.is_real_size else None
    world.save(instance_type())
    if plan.upkeep:
        world.fleet = Fleet(world, plan.machines, plan.upkeep)
    else:
        world.save(node_pool(plan.machines))


def _work_at_rest(world: World, last_step: float, moves: set[float]) -> tuple[tuple[float, str], ...]:
    """Play on through the first span of rest, and return its work. A timer may bring further changes before it."""
    known, begin = None, 0.0
    for _ in range(MOST_IDLE_TURNS):
        since = max(last_step, world.expired_at, changed_at(world.history))
        if known != (since, len(moves)):
            known, begin = (since, len(moves)), rest_begins(world.history, since, WATCHED_SECONDS, moves)
        if not world.advance(begin + WATCHED_SECONDS):
            return tuple(one for one in world.work if one[0] >= begin)
    return ((world.now, "the scheduler never sleeps"),)


class Outside:
    """Carries out the steps. One that has no target any more does nothing, so any step can be left out of a plan."""

    def __init__(self, world: World, plan: Plan) -> None:
        self._world = world
        self._nodes, self._lost = {one.name: one for one in plan.nodes}, set()
        self._queues: dict[str, ev.QueueSet] = {}
        self._parents = {one.name: one.parent for one in plan.queues}
        self._definitions = {one.name: one.models for one in plan.queues}
        self._wishes = {one.name: one for one in plan.wishes}
        self._workloads: dict[str, Workload] = {}
        self.idle_keeper = IdleKeeper(world)
        for node in plan.nodes:
            world.set_node(node)
        for queue in plan.queues:
            self._set_queue(queue)

    def act(self, step: Step) -> None:
        world, workload = self._world, self._workloads.get(step.target)
        if step.verb == "submit":
            world.note(ev.Acted(step.verb, step.target))
            wish = self._wishes[step.target]
            self._workloads[wish.name] = CONTROLLERS[wish.kind](world, wish)
            self._workloads[wish.name].sync()
            self._workloads[wish.name].wake()
        elif step.verb in {BLOCK, *namespace_plans.VERBS}:
            self._unknown_to_checker(step)
        elif step.verb == "restart":
            world.note(ev.Acted(step.verb))
            world.stop_operator(step.number)
        elif step.verb in {"collide", "reject"}:
            world.failed_starts.arm(step)
        elif step.verb in {"quota", "mistype", "correct", "branch", "edit"}:
            world.note(ev.Acted(step.verb, step.target))
            self._on_queue(step, self._queues[step.target])
        elif step.verb in {EDIT_POOL, "force", *queue_edits.VERBS}:
            self._on_chore(step, workload)
        elif step.target in self._nodes:
            self._on_node(step, self._nodes[step.target])
        elif workload is not None and step.verb in {"take back", "admit"} and not workload.has_ended:
            world.note(ev.Acted(step.verb, workload.name))
            workload.take_back() if step.verb == "take back" else workload.kueue.set_taken_back(is_taken_back=False)
            workload.wake()
        elif workload is not None and not workload.is_stopped:
            self.idle_keeper.act(step.verb, workload) if step.verb in IDLE_VERBS else self._on_workload(step, workload)

    def _unknown_to_checker(self, step: Step) -> None:
        world = self._world
        if step.verb == BLOCK:
            for raw in blocked_objects(step):
                world.stage.api.put(read(raw))
        else:
            namespace_plans.act(world, step)

    def _on_queue(self, step: Step, queue: ev.QueueSet) -> None:
        parent = self._parents[queue.name]
        if step.verb == "quota":
            more = max(step.number, sum(one.quota for one in queue.models)) - queue.quota
            for one in (queue, *filter(None, [self._queues.get(parent)])):
                self._set_queue(one._replace(quota=one.quota + more, limit=one.limit + max(more, 0)))
        elif step.verb == "edit":
            self._set_queue(queue._replace(**dict(step.fields)))
        elif step.verb == "branch":
            self._set_queue(ev.QueueSet(f"{queue.name}-child", 0, parent=queue.name))
        else:
            self._set_queue(queue._replace(parent="mistyped" if step.verb == "mistype" else parent))

    def _on_chore(self, step: Step, workload: Workload | None) -> None:
        if step.verb == EDIT_POOL:
            self._world.fleet.edit(dict(step.fields))
        elif step.verb != "force":
            self._patch(step, self._queues[step.target])
        elif workload is not None:
            self._force(step, workload)

    def _patch(self, step: Step, queue: ev.QueueSet) -> None:
        """Patch a Queue. Only a running scheduler outlasts a mistake, and it keeps a quota only for running pods."""
        world, is_omission = self._world, step.verb == queue_edits.OMIT
        users = (one.owner.wish.queue for one in world.pods.values() if one.node and one.is_active)
        if (step.verb in queue_edits.MISTAKES and world.down_until) or (is_omission and queue.name not in users):
            return
        world.note(ev.Acted(step.verb, queue.name))
        if is_omission:
            world.save(queue_edits.with_omission(queue, step.number))
        else:
            self._set_queue(queue_edits.patched(queue, step, self._definitions[queue.name]))
        if not world.down_until:
            # A restart in this same instant would otherwise lose the old spec, as if no scheduler had run.
            world.stage.end_turn()

    def _set_queue(self, queue: ev.QueueSet) -> None:
        self._queues[queue.name] = queue
        self._world.note(queue)
        self._world.save(queue_object(queue))

    def _on_node(self, step: Step, node: ev.NodeSet) -> None:
        if (node.name in self._lost) != (step.verb == "repair"):
            return
        self._world.note(ev.Acted(step.verb, node.name))
        if step.verb == "lose":
            self._lost.add(node.name)
            self._world.lose_node(node)
        elif step.verb == SWITCH:
            self._nodes[node.name] = in_way(node, WAYS[step.number])
            self._world.set_node(in_way(self._present(node.name), WAYS[step.number]))
        elif step.verb in {REPORT, CLEAR}:
            self._world.set_node(reported(self._present(node.name), step, self._world.now))
        elif step.verb in {ANNOUNCE, REOPEN}:
            self._world.set_node(maintained(self._present(node.name), step, self._world.now))
        else:
            self._lost.discard(node.name)
            is_cordoned = step.verb in {"cordon", "drain", "die"}
            self._world.set_node(node._replace(is_cordoned=is_cordoned, is_dead=step.verb == "die"))
        if step.verb == "drain":
            self._drain(node.name)

    def _present(self, node: str) -> ev.NodeSet:
        return next(one for _, one in reversed(self._world.history) if isinstance(one, ev.NodeSet) and one.name == node)

    def _drain(self, node: str) -> None:
        """Evict the node's pods once, as far as their budgets allow."""
        for pod in [one for one in self._world.pods.values() if one.node == node and one.is_active]:
            if sum(one.is_ready for one in pod.owner.pods if one is not pod) >= pod.owner.wish.budget:
                pod.is_disrupted = True
                self._world.delete(pod)

    def _force(self, step: Step, workload: Workload) -> None:
        """Delete a pod by force. As with users, one that is slow to terminate comes first."""
        bound = [one for one in workload.pods if one.node]
        if pods := [one for one in bound if not one.is_active] or bound:
            self._world.force(pods[step.number % len(pods)])

    def _taint(self, step: Step, workload: Workload) -> None:
        world, running = self._world, {one.made.pod for one in workload.pods if one.is_active}
        bound = [one for _, one in world.history if isinstance(one, ev.Bound) and one.pod in running and one.devices]
        if bound := [one for one in bound if one.node in self._nodes]:
            pod = bound[step.number % len(bound)]
            now = self._present(pod.node)
            tainted = tuple(sorted({*now.tainted, card(pod.devices[0])}))
            self._nodes[pod.node] = self._nodes[pod.node]._replace(tainted=tainted)
            world.note(ev.Acted(step.verb, pod.pod))
            world.set_node(now._replace(tainted=tainted))

    def _on_workload(self, step: Step, workload: Workload) -> None:
        world = self._world
        if step.verb in {"crash", "delete"}:
            if pods := [one for one in workload.pods if one.node and one.is_active]:
                pod = pods[step.number % len(pods)]
                world.note(ev.Acted(step.verb, pod.made.pod))
                workload.crash(pod) if step.verb == "crash" else world.delete(pod)
            return
        if step.verb == "taint":
            self._taint(step, workload)
            return
        if step.verb == "scale" and world.now < workload.finished_at + ENDING_SECONDS:
            return
        world.note(ev.Acted(step.verb, workload.name))
        if step.verb == "scale":
            workload.scale(step.number)
            if workload.is_rolling:
                workload.note_rollout()
            workload.sync()
        elif step.verb in {"roll", "misroll"}:
            workload.roll(is_broken=step.verb == "misroll")
            workload.sync()
        elif step.verb == "raise":
            workload.wish = workload.wish._replace(surplus=0)
            workload.sync()
        elif step.verb == "finish":
            workload.finished_at = world.now
            workload.finish()
        else:
            world.delete_owner(workload.name)
            workload.end()
        workload.wake()
