"""Faults that are patched into the operator, one at a time, to show that the soak finds such things."""

import inspect
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from itertools import count
from math import inf
from typing import NamedTuple
from unittest.mock import patch

from msgspec.structs import replace

from dra_binder.outcomes import GiveUp
from dra_binder.plan import Bound
from dra_binder.steps import read_pod
from dra_histories.rival_plans import FIRST_SHARED
from dra_histories.service_plans import FIRST_SERVICES
from dra_histories.two_way_plans import FIRST_TWO_WAYS
from dra_kube.errors import UnclearError
from dra_operator.roles.scheduler.writers.holds import HoldWriter
from dra_operator.roles.scheduler.writers.idle_conditions import IdleConditionWriter
from dra_operator.roles.scheduler.writers.pod_status import PodStatusWriter
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.pending.scheduling_queue import SchedulingQueue
from dra_scheduling.disruption import Close, MarkClosed
from dra_scheduling.disruption.execution import _closed_or_open
from dra_scheduling.jobs.members.remainder_terms import RemainderTerms
from dra_scheduling.jobs.sources.kueue_workloads import _why_stopped
from dra_scheduling.model.crds.holds import COOLDOWN, QUEUE_SPEC, HoldSetSpec
from dra_scheduling.nodeclaims.lifecycle import SetupDeadline
from dra_scheduling.state.stored_holds import StoredHolds
from dra_scheduling.volumes.node_volumes import NodeVolumes
from dra_soak.chores.chore_plans import FIRST_CHORES
from dra_soak.defects.defect_plans import FIRST_BAD_POOLS, FIRST_DEFECTS
from dra_soak.plans import FIRST_AUTOSCALED, FIRST_FULL, FIRST_MEASURED, FIRST_MIXED, FIRST_WITH_GUESTS

_WRITE_HOLDS = HoldWriter._replace
_COUNT_VOLUMES = NodeVolumes._count  # noqa: SLF001  it is replaced
_TAKE_TURNS = PodStatusWriter.take_turns
_END_CALL, _SERIALS = SchedulingQueue.end_call, count(1)
_QUEUE = "dra_scheduling.cycle.pending.scheduling_queue.SchedulingQueue"
_MARKS = "dra_operator.roles.scheduler.writers.node_marks"
_IDLE_WRITER = "dra_operator.roles.scheduler.writers.idle_conditions.IdleConditionWriter"
_TAKE_READING = IdleConditionWriter._take  # noqa: SLF001  it is replaced
_PROTECTION = "dra_scheduling.charges.protected_pods.ProtectedPods"
_REMAINDER = "dra_scheduling.jobs.members.remainder_terms"
_IS_GUEST = RemainderTerms.is_guest
_READ_HOLDS = StoredHolds.set_object
_WRITERS = "dra_operator.roles.scheduler.writers"
_LIFECYCLE = "dra_scheduling.nodeclaims.lifecycle"
_FAILURES = "dra_scheduling.state.node_failures.NodeFailures"
_KUEUE = "dra_scheduling.jobs.sources.kueue_workloads"


class Plant(NamedTuple):
    text: str
    patches: dict[str, object]
    """What takes the place of each name."""
    first_seed: int = 0
    """Earlier seeds lack the invariant that it breaks."""

    @contextmanager
    def patched(self) -> Iterator[None]:
        with ExitStack() as stack:
            for name, faulty in self.patches.items():
                stack.enter_context(patch(name, faulty))
            yield


def _no_guest_for(module: str) -> dict[str, object]:
    """Return the patch by which only this module takes guests for other pods."""

    def is_guest(terms, pod) -> bool:
        return not inspect.currentframe().f_back.f_globals["__name__"].endswith(module) and _IS_GUEST(terms, pod)

    return {f"{_REMAINDER}.RemainderTerms.is_guest": is_guest}


def _unread_holds(kind: str) -> dict[str, object]:
    """Return the patch by which holds of this kind are stored, and no later process takes them up."""

    def set_object(holds, key, value):
        others = value and replace(value, spec=HoldSetSpec(tuple(one for one in value.spec.holds if one.kind != kind)))
        return _READ_HOLDS(holds, key, others)

    return {"dra_scheduling.state.stored_holds.StoredHolds.set_object": set_object}


def _taint_only_with_mark(*arguments):
    steps = [*_closed_or_open(*arguments)]
    is_new = any(isinstance(one, MarkClosed) for one in steps)
    return (one for one in steps if is_new or not isinstance(one, Close))


def _end_call_and_start_nets(queue, tried, now) -> None:
    _END_CALL(queue, tried, now)
    queue.start_nets(now)


def _with_new_end(terms, *_):
    return replace(terms, lent_until=-float(next(_SERIALS)))


def _nothing(*_, **__) -> None:
    return None


async def _confirm_unasked(*_: object) -> bool:
    return True


def _ignore_failed_readings(writer, reading) -> None:
    if reading.problem is None:
        _TAKE_READING(writer, reading)


def _only_begin_turns(writer, asks) -> None:
    _TAKE_TURNS(writer, {uid: True for uid, is_asking in asks.items() if is_asking})


async def _nothing_later(*_, **__) -> int:
    return 0


async def _bind_or_give_up(ports, _, plan):
    try:
        await ports.pods.bind(plan.pod, plan.node, "")
    except UnclearError as error:
        return GiveUp(str(error))
    return Bound(plan.node)


async def _read_as_unbound(pods, key):
    pod = await read_pod(pods, key)
    return pod and replace(pod, spec=replace(pod.spec, node_name=""))


async def _keep_claim(_, claim, __):
    return claim


async def _never_delete_holds(writer, node, wanted) -> None:
    if wanted is not None:
        await _WRITE_HOLDS(writer, node, wanted)


def _has_ended_or_is_leaving(pod) -> bool:
    return pod.status.phase in {"Succeeded", "Failed"} or pod.metadata.is_deleting


def _spare_only_higher(rights, attributes) -> int | str:
    return "of higher priority" if attributes.priority > rights._job.priority else 0  # noqa: SLF001  it is a method


def _exceeds_by_more_than_one(ceiling, amounts) -> bool:
    return amounts.get(ceiling.resource, 0) > max(ceiling.bound - ceiling.used, 0) + 10**9


async def _at_once(*_) -> None:
    return None


def _never_detach(volumes, source, mounts, step) -> None:
    if step > 0 or not mounts.attachables or mounts.attachables[0].handle.startswith("claim "):
        _COUNT_VOLUMES(volumes, source, mounts, step)


def _evicted_for_good(workload) -> str:
    return "was evicted" if any(one.type == "Evicted" for one in workload.status.conditions) else _why_stopped(workload)


PLANTED = {
    "early-release": Plant(
        "the GPUs of a terminating pod count as free",
        {"dra_scheduling.model.pods.Pod.is_finished": property(_has_ended_or_is_leaving)},
    ),
    "lost-answer": Plant(
        "a Binding without an answer counts as failed, and is undone",
        {"dra_binder.steps.bind": _bind_or_give_up, "dra_binder.binder.read_pod": _read_as_unbound},
    ),
    "off-by-one": Plant(
        "a queue may exceed its limit by one GPU",
        {"dra_scheduling.charges.queue_limits.Ceiling.is_exceeded_by": _exceeds_by_more_than_one},
    ),
    "equal-priority": Plant(
        "a job preempts those of its own priority",
        {"dra_scheduling.victims.rights.Preempt._by_priority": _spare_only_higher},
    ),
    "no-barrier": Plant(
        "a member of a gang is bound without waiting for the others",
        {
            "dra_binder.gang_barrier.Member.seconds_to_wait": _nothing,
            "dra_binder.gang_barrier.Member.arrive": lambda _: True,
        },
    ),
    "no-undo": Plant("a failed bind keeps its claims", {"dra_binder.binder.release": _nothing_later}),
    "no-finalizer": Plant(
        "a claim is allocated without its finalizer",
        {"dra_operator.api.binder_ports.KubeClaims.replace_finalizers": _keep_claim},
    ),
    "no-resume": Plant(
        "a new leader does not take up the binds of the last one",
        {"dra_operator.roles.binder.binding.Binding.lead": _nothing},
    ),
    "missed-deletion": Plant(
        "what was deleted while a watch was broken stays in the cache",
        {
            "dra_operator.watch.intake.Intake.listed": _nothing,
            "dra_operator.watch.resync.Audit.reconcile": _nothing_later,
        },
    ),
    "late-request": Plant(
        "the binder carries out a BindRequest that is revoked, or from an earlier term",
        # After a takeover, either of the two is enough to refuse it.
        {
            "dra_binder.plan.is_revoked": _nothing,
            "dra_operator.roles.binder.late_write_fences.SchedulerTerms.is_late": _nothing,
        },
    ),
    "late-machine": Plant(
        "a NodeClaim is launched whatever else is stored",
        {"dra_operator.providers.nodepool_limits.PoolLimitCheck._exceeded": _nothing},
    ),
    "kept-hold": Plant(
        "the last hold of a node stays stored",
        {"dra_operator.roles.scheduler.writers.holds.HoldWriter._replace": _never_delete_holds},
    ),
    "kept-machine": Plant(
        "the node of a deleted machine stays",
        # Either of the two is enough to remove it.
        {
            "dra_operator.roles.kwok.writer.KwokWriter.delete_node": _nothing_later,
            "dra_operator.providers.writer.LaunchWriter.delete_node": _nothing_later,
        },
    ),
    "closed-to-children": Plant(
        "a reservation awaits a driver, and keeps its children out",
        {"dra_scheduling.jobs.job_index.JobIndex.blocking_jobs_if_needed": _nothing},
        FIRST_MIXED,
    ),
    "no-reservation": Plant(
        "no job reserves",
        {"dra_scheduling.cycle.holds.reservations.Reservations.note": _nothing},
        FIRST_MIXED,
    ),
    "no-lending": Plant(
        "reserved room is not lent to possible victims",
        {"dra_scheduling.fit.backfill.ReservedNodes.is_borrower": _nothing},
        FIRST_MIXED,
    ),
    "no-victims": Plant(
        "a job that finds no room does not search for victims",
        {"dra_scheduling.cycle.attempts.job_attempts.JobAttempts._may_evict": _nothing},
        FIRST_MIXED,
    ),
    "quota-only": Plant(
        "a job reclaims only within its quota",
        {"dra_scheduling.queues.fair_shares.ShareTable.fair_share": lambda table, queue: table.deserved(queue)},
        FIRST_MIXED,
    ),
    "last-retry": Plant(
        "a Job is taken to survive every eviction",
        {"dra_scheduling.jobs.families.built_in._backoff_limit": lambda _: inf},
        FIRST_MIXED,
    ),
    "any-zone": Plant(
        "a bound volume is reached from every node",
        {
            "dra_scheduling.volumes.matching.is_accessible": lambda *_: True,
            "dra_binder.volume_steps._unusable_volume": _nothing,
        },
        FIRST_FULL,
    ),
    "no-provisioning": Plant(
        "a bind does not wait for its volumes", {"dra_binder.attempt.volume_readiness": _at_once}, FIRST_FULL
    ),
    "taken-volume": Plant(
        "a volume that is chosen for one claim is still free for another",
        {"dra_scheduling.volumes.book.add_count": _nothing, "dra_binder.volume_steps._unavailable": _nothing},
        FIRST_FULL,
    ),
    "no-attach-limit": Plant(
        "a node attaches any number of volumes",
        {"dra_scheduling.fit.plugins.node_volume_limits.WantedAttachments.refusal": _nothing},
        FIRST_FULL,
    ),
    "kept-attachment": Plant(
        "a volume counts against the attach limit after its pod has gone",
        {"dra_scheduling.volumes.node_volumes.NodeVolumes._count": _never_detach},
        FIRST_FULL,
    ),
    "no-cooldown": Plant(
        "the GPUs of a force-deleted pod are free at once",
        {"dra_scheduling.cycle.holds.forced_deletions.CooldownHolds.replacing": lambda *_: ClusterEvent.NOTHING},
        FIRST_FULL,
    ),
    "no-yielding": Plant(
        "no pod of another scheduler is taken to be on its way",
        {"dra_scheduling.inbound.waiting_pods.WaitingPods.under_way": lambda *_: (0, 0.0)},
        FIRST_SHARED,
    ),
    "no-min-count": Plant(
        "a PodGroup of Kubernetes needs one pod",
        {"dra_scheduling.jobs.sources.kubernetes_podgroups._minimum": lambda _: 1},
        FIRST_FULL,
    ),
    "split-workload": Plant("a Workload of Kueue needs one pod", {f"{_KUEUE}._counts": lambda *_: {"": 1}}, FIRST_FULL),
    "endless-turn": Plant(
        "a pod whose turn has ended still asks for a node",
        {"dra_operator.roles.scheduler.writers.pod_status.PodStatusWriter.take_turns": _only_begin_turns},
        FIRST_AUTOSCALED,
    ),
    "no-marks": Plant("a held node is not marked", {f"{_MARKS}.NodeMarkWriter.submit": _nothing}, FIRST_AUTOSCALED),
    "kept-marks": Plant("a mark outlasts its hold by a day", {f"{_MARKS}.LINGER_SECONDS": 86_400}, FIRST_AUTOSCALED),
    "kueue-victim": Plant("the pods of Kueue are victims like any others", {f"{_KUEUE}.KUEUE": ""}, FIRST_FULL),
    "unadmitted": Plant("an evicted Workload counts as admitted", {f"{_KUEUE}._why_stopped": lambda _: ""}, FIRST_FULL),
    "no-readmission": Plant(
        "a Workload that was evicted once stays so", {f"{_KUEUE}._why_stopped": _evicted_for_good}, FIRST_FULL
    ),
    "faulty-guest": Plant(
        "a guest is evicted from a faulty GPU",
        _no_guest_for("faulty_devices"),
        FIRST_WITH_GUESTS,
    ),
    "drained-guest": Plant(
        "a guest's machine is disrupted",
        _no_guest_for("do_not_disrupt"),
        FIRST_WITH_GUESTS,
    ),
    "consolidated-bare-pod": Plant(
        "every pod is taken to come back", {"dra_scheduling.cluster.restarts.return_risk": _nothing}
    ),
    "unrefused-fraction": Plant(
        "no fraction under Kueue is refused",
        {"dra_scheduling.cluster.admitted_devices.has_uncounted_fraction": _nothing},
        FIRST_WITH_GUESTS,
    ),
    "kept-template": Plant(
        "the template of a fraction outlasts its pods by a day",
        {"dra_operator.roles.scheduler.writers.fraction_templates.KEEP_SECONDS": 86_400},
        FIRST_WITH_GUESTS,
    ),
    "both-ways": Plant(
        "a node's device plugin and its DRA driver are taken to have different GPUs",
        {"dra_scheduling.fit.two_ways.TwoWays.classes_for": lambda *_: {}},
        FIRST_TWO_WAYS,
    ),
    "old-proof": Plant(
        "a proof of idleness outlasts a failed reading",
        {f"{_IDLE_WRITER}._take": _ignore_failed_readings},
        FIRST_MEASURED,
    ),
    "unasked": Plant(
        "the last reading is enough for an eviction", {f"{_IDLE_WRITER}.confirms": _confirm_unasked}, FIRST_MEASURED
    ),
    "unseen-use": Plant("no use counts", {"dra_access.gpu_use.idle_spells.BUSY_PERCENT": inf}, FIRST_MEASURED),
    "never-idle": Plant("no pod is marked idle", {f"{_IDLE_WRITER}._enqueue": _nothing}, FIRST_MEASURED),
    "restless-net": Plant("a refusal starts the safety net", {f"{_QUEUE}.end_call": _end_call_and_start_nets}),
    "restless-holds": Plant(
        "each review changes a reservation",
        {"dra_scheduling.cycle.holds.reservation_holds.lent_until_end_of": _with_new_end},
    ),
    "no-surge": Plant("a rollout borrows nothing", {f"{_PROTECTION}.is_surge": lambda *_: False}, FIRST_SERVICES),
    "unsafe-service": Plant("no quota protects a replica", {f"{_PROTECTION}._fits": lambda *_: False}, FIRST_SERVICES),
    "forgotten-queue": Plant(
        "a restart forgets what a Queue was before a mistaken edit", _unread_holds(QUEUE_SPEC), FIRST_CHORES
    ),
    "forgotten-cooldown": Plant("a restart forgets a forced deletion", _unread_holds(COOLDOWN), FIRST_CHORES),
    "forgotten-cause": Plant(
        "only the leader that evicts a stale gang knows why",
        {f"{_WRITERS}.podgroups.GroupWriter._note_cause": _at_once},
        FIRST_CHORES,
    ),
    "half-closed": Plant(
        "a drifted node stays open after a crash between its mark and its taint",
        {"dra_scheduling.disruption.execution._closed_or_open": _taint_only_with_mark},
        FIRST_CHORES,
    ),
    "false-record": Plant(
        "each victim of a promise is told that it was moved",
        {"dra_scheduling.model.crds.bindrequests.BindPromise.cause_of": lambda *_: "Consolidate"},
    ),
    "no-record": Plant(
        "no eviction is recorded", {f"{_WRITERS}.eviction_history.EvictionHistoryWriter._write": _at_once}
    ),
    "off-the-list": Plant(
        "a job within its quota is reclaimed while nodes are missing",
        {"dra_scheduling.victims.final_check._explained": lambda _, found, __: found},
        FIRST_CHORES,
    ),
    "no-deadline": Plant(
        "a registered node may take for ever to be initialized",
        {f"{_LIFECYCLE}.Deadlines.of_setup": lambda *_: SetupDeadline(4e9, 4e9)},
        FIRST_DEFECTS,
    ),
    "same-node": Plant(
        "a failed bind is not held against its node", {f"{_FAILURES}.add_bind": _nothing}, FIRST_DEFECTS
    ),
    "same-pool": Plant(
        "a failure is not held against its NodePool", {f"{_FAILURES}.failed_sources": lambda *_: ()}, FIRST_BAD_POOLS
    ),
    "restored-taint": Plant(
        "a startup taint is put back in spite of the label", {f"{_LIFECYCLE}.DO_NOT_SYNC_TAINTS": "x"}, FIRST_DEFECTS
    ),
    "false-room": Plant(
        "a node is drained for the room of one on which binds fail", {f"{_FAILURES}._doubt": _nothing}, FIRST_DEFECTS
    ),
    "kept-failure": Plant(
        "a node whose missing devices have come still counts against its type",
        {"dra_scheduling.nodeclaims.launch_failures.taken_back": _nothing},
        FIRST_DEFECTS,
    ),
    "never-started": Plant(
        "a bound pod may take for ever to start", {f"{_FAILURES}.add_unstarted": _nothing}, FIRST_DEFECTS
    ),
    "kept-dead": Plant(
        "a dead node uses up the budget that its removal needs",
        {"dra_scheduling.disruption.candidates.Candidate.is_dead": lambda *_: False},
        FIRST_DEFECTS,
    ),
}
