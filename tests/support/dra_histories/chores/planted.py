"""One fault for each rule about chores, to show that the checker finds it. Each names a week that shows it."""

from dra_histories.chores.week_plans import FIRST_WEEK
from dra_scheduling.model.crds.bindrequests import BindPromise
from dra_soak.planted import Plant


def _everywhere(name: str, modules: str, faulty: object) -> dict[str, object]:
    return {f"dra_scheduling.{module}.{name}": faulty for module in modules.split()}


CHORE_FAULTS = {
    "false-record": Plant(
        "a claim for missing nodes is recorded as a reclaim of borrowed GPUs",
        {"dra_scheduling.model.crds.bindrequests.BindPromise.cause_of": BindPromise.reason_for},
        FIRST_WEEK + 26,
    ),
    "gang-for-a-service": Plant(
        "while nodes are missing, a service stops gangs and takes bare pods",
        {"dra_scheduling.victims.reclaim.why_quota_is_kept": lambda *_, **__: ""},
        FIRST_WEEK + 26,
    ),
    "edit-at-its-word": Plant(
        "nothing is kept of a Queue that is edited by mistake",
        {
            "dra_scheduling.cycle.holds.queue_edits.QueueEdits._keep": lambda *_: None,
            "dra_scheduling.queues.queue_tree.QueueTree.doubted": {},
        },
        FIRST_WEEK + 236,
    ),
    "queue-not-asked": Plant(
        "nodes are drained without asking whether queues admit the replacements",
        _everywhere("is_bounded_by_queue", "cluster.restarts disruption.view", lambda *_: False),
        FIRST_WEEK + 50,
    ),
    "saving-for-a-day": Plant(
        "the saving counts for a day although a job's end is unknown",
        {"dra_scheduling.disruption.savings.UNKNOWN_SAVING_SECONDS": 86_400.0},
        FIRST_WEEK + 46,
    ),
    "jobs-not-awaited": Plant(
        "an expired or drifted node does not wait for its jobs",
        {"dra_scheduling.disruption.awaited_jobs.jobs_on": lambda *_: iter(())},
        FIRST_WEEK + 56,
    ),
    "expired-for-ever": Plant(
        "an expired node stays when its jobs have ended",
        {"dra_scheduling.disruption.closed_nodes.has_jobs": lambda *_: True},
        FIRST_WEEK + 10,
    ),
    "short-cooldown": Plant(
        "a force-deleted pod's GPUs are held only for the cool-down",
        {"dra_scheduling.cycle.holds.forced_deletions.LONGEST_SECONDS": 0},
        FIRST_WEEK + 41,
    ),
    "schedule-ignored": Plant(
        "a budget with a schedule never counts",
        {"dra_scheduling.disruption.nodepool_budgets._is_active": lambda budget, _: not budget.schedule},
        FIRST_WEEK + 35,
    ),
}
