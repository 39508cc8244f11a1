"""The one table of everything that can hold a GPU or wait for one. A world has two to five of its rows."""

from collections.abc import Callable
from typing import NamedTuple

from dra_guarantee.draft import CLAIM, EDIT, FILL, LAST, TEAM, WAIT, Draft
from dra_histories.checker.events import DEFAULT_QUEUE, HOLD, UNLIMITED, QueueSet
from dra_histories.idle_plans import with_idleness
from dra_histories.maintenance_plans import ANNOUNCE
from dra_histories.plans import GUEST, PLACEHOLDER, RIVAL, TRAIN, Plan, Rival, Wish
from dra_histories.tenant_plans import with_added_members

Make = Callable[[Draft, str, int], Wish]
"""Returns a workload of this queue, with at most so many GPUs if it can."""


class Kind(NamedTuple):
    """`before` changes the cluster, `make` gives work and claims, and `after` has the work that is there by then.

    A kind that is `added` to the finished plan has dice of its own, so that a seed keeps the rest of its world.
    `families` and `holds` name what it covers of the product's workload families and kinds of holds.
    """

    make: Make | None = None
    before: Callable[[Draft], None] = lambda _: None
    after: Callable[[Draft], None] = lambda _: None
    families: tuple[str, ...] = ()
    holds: tuple[str, ...] = ()
    added: Callable[[Plan, int], Plan] | None = None


def _training(draft: Draft, name: str, kind: str, queue: str, **fields) -> Wish:
    dice = draft.dice
    priority = dice.choice(["low", TRAIN, TRAIN, "", "high"])
    return Wish(name, kind, queue, priority, ignores_disruptions=dice.random() < 0.8)._replace(**fields)


def _service(draft: Draft, name: str, kind: str, queue: str, **fields) -> Wish:
    terms = draft.dice.choice([{}, {}, {"is_semi": True}, {"priority": TRAIN}])
    return Wish(name, kind, queue, "")._replace(**terms | fields)


def job(draft: Draft, queue: str, most: int) -> Wish:
    return _training(draft, "job", draft.dice.choice(["Job", "Job", "Pod"]), queue, **draft.shape(most))


def _sweep(draft: Draft, queue: str, most: int) -> Wish:
    return _training(draft, "sweep", "Job", queue, is_sweep=True, **draft.shape(most, (2, 3, 4, 5)))


def _gang(draft: Draft, queue: str, most: int) -> Wish:
    has_pod_group = draft.dice.random() < 0.5
    return _training(draft, "gang", "Gang", queue, has_pod_group=has_pod_group, **draft.shape(most, (2, 2, 3)))


def _elastic(draft: Draft, queue: str, most: int) -> Wish:
    wish = _gang(draft, queue, most)._replace(name="elastic", **draft.shape(most, (2, 3, 4)))
    return wish._replace(surplus=draft.dice.randint(1, wish.size - 1))


def _semi(draft: Draft, queue: str, most: int) -> Wish:
    if draft.quota_left(queue) < 1:
        queue = max(draft.teams, key=draft.quota_left)
    wish = _elastic(draft, queue, most)._replace(name="semi", is_semi=True)
    return wish._replace(gpus=1) if (wish.size - wish.surplus) * wish.gpus > draft.quota_left(queue) else wish


def _raised_minimum(draft: Draft) -> None:
    draft.act(EDIT, "raise", draft.add(_semi(draft, draft.lender(), draft.free)).name)


def _member_ends(draft: Draft) -> None:
    wish = _semi(draft, draft.lender(), draft.free - 1)
    wish = draft.add(wish._replace(kind="Group", head_gpus=1, surplus=wish.size - 1))
    draft.count(wish, -wish.gpus)
    draft.act(EDIT, "finish", wish.name)


def _non_preemptible(draft: Draft, queue: str, most: int) -> Wish:
    return job(draft, queue, min(most, draft.quota_left(queue)))._replace(name="fixed", priority="build")


def _replicas(name: str, kind: str) -> Make:
    return lambda draft, queue, most: _service(draft, name, kind, queue, **draft.shape(most, (1, 1, 2, 3, 4)))


def _leaders(draft: Draft, queue: str, most: int) -> Wish:
    copies, is_staged = draft.dice.choice([1, 2]) if most >= 4 else 1, draft.dice.random() < 0.4
    return _service(draft, "lws", "LWS", queue, copies=copies, is_staged=is_staged, **draft.shape(most // copies, (2,)))


def _rollout(draft: Draft) -> None:
    dice, queue = draft.dice, max(draft.teams[1:], key=draft.quota_left)
    shape = draft.shape(min(draft.quota_left(queue), draft.free - 1), (1, 2))
    wish = draft.add(Wish("rolling", "Deployment", queue, dice.choice(["", "build"]), surge=1, warm_up=4, **shape))
    draft.count(wish, wish.gpus)
    draft.act(dice.choice([EDIT, LAST]), dice.choice(["roll", "misroll", "misroll"]), wish.name)


def _waking(draft: Draft) -> None:
    queue = max(draft.teams[1:], key=draft.quota_left)
    older = draft.add(Wish("older", "Deployment", queue, "", size=0))
    draft.add(Wish("set", "StatefulSet", queue, "", **draft.shape(min(draft.quota_left(queue), draft.free - 1))))
    draft.count(older, 1)
    draft.act(EDIT, "scale", older.name, 1)


def _of_operator(name: str, kind: str) -> Make:
    def make(draft: Draft, queue: str, most: int) -> Wish:
        wish = _training(draft, name, kind, queue, restarts=3, **draft.shape(most, (1, 2, 2, 3)))
        return wish._replace(surplus=draft.dice.randrange(wish.size)) if kind == "Ray" else wish

    return make


def _without_quota(draft: Draft, **fields) -> None:
    for _ in range(draft.dice.choice([1, 1, 2])):
        make = draft.dice.choice([job, job, _sweep, _replicas("web", "Deployment")])
        wish = make(draft, DEFAULT_QUEUE, draft.free)._replace(is_semi=False, **fields)
        draft.add(wish._replace(priority="build") if draft.dice.random() < 0.1 else wish)


def _guests(draft: Draft) -> None:
    _without_quota(draft, name="guest", source=GUEST)


def _default_queue(draft: Draft) -> None:
    draft.queues[DEFAULT_QUEUE] = QueueSet(DEFAULT_QUEUE, UNLIMITED)
    _without_quota(draft)


def _placeholders(draft: Draft) -> None:
    queue, source = draft.dice.choice([(TEAM, ""), (draft.lender(), ""), (DEFAULT_QUEUE, ""), (DEFAULT_QUEUE, GUEST)])
    wish = Wish("spare", "Deployment", queue, PLACEHOLDER, source=source, **draft.shape(draft.free, (1, 2)))
    draft.add(wish)
    draft.used[queue] -= wish.gpus * wish.size


def _left_launcher(draft: Draft) -> None:
    draft.rival = Rival((0.03,))
    draft.add(_of_operator("mpi", "MPI")(draft, draft.lender(), draft.free)._replace(leaves_launcher=True))


def _other_scheduler(draft: Draft) -> None:
    draft.rival = Rival((0.03,))
    draft.add(Wish("other", "Pod", source=RIVAL, **draft.shape(min(draft.free, 2))))


def _overruns(draft: Draft) -> None:
    draft.edit(draft.lender(), max_run_time=600)
    draft.least_age = 700


def _tree(draft: Draft) -> None:
    dice, spare = draft.dice, draft.free - sum(one.quota for one in draft.queues.values())
    children = dice.sample(draft.teams, dice.randint(1, 2))
    quota = sum(draft.queues[one].quota for one in children)
    draft.queues["dept"] = QueueSet("dept", quota + dice.randint(0, max(spare, 0)))
    for name in children:
        draft.edit(name, parent="dept")
    if dice.random() < 0.4:
        draft.add(job(draft, "dept", draft.free))
    if dice.random() < 0.4:
        draft.act(EDIT, "edit", "dept", limit=quota)


def _any_work(draft: Draft) -> Wish:
    ours = [one for one in draft.wishes if one.source != RIVAL and one.size]
    return draft.dice.choice(ours) if ours else draft.add(job(draft, draft.lender(), 1))


def _terminating(draft: Draft) -> None:
    draft.change(wish := _any_work(draft), linger=draft.dice.choice([60, 250]))
    draft.act(LAST, draft.dice.choice(["delete", "cancel"]), wish.name)


def _budget(draft: Draft) -> None:
    if (wish := _any_work(draft)).kind in {"Deployment", "StatefulSet", "Job", "Gang"}:
        draft.change(wish, budget=draft.dice.randint(1, wish.size))


def _lost_member(draft: Draft) -> None:
    draft.act(LAST, "crash", draft.add(_gang(draft, draft.lender(), draft.free)).name)


def _scattered(draft: Draft) -> None:
    """Leave gaps between small pods, which makes moves worth it."""
    for _ in draft.nodes:
        draft.add(job(draft, draft.lender(), 1)._replace(kind="Job", priority="low", ignores_disruptions=True))
        gap = draft.add(Wish("gap", "Pod", draft.lender(), gpus=draft.nodes[0].gpus // 2))
        draft.act(EDIT, "finish", gap.name)
        draft.used[gap.queue] -= gap.gpus


def _above_quota(draft: Draft) -> None:
    queue = draft.dice.choice([TEAM, *draft.teams])
    gpus, wanted = min(one.gpus for one in draft.nodes), max(draft.quota_left(queue), 0) + 1
    gpus = draft.dice.choice([gpus, min(gpus, wanted)])
    draft.add(_training(draft, "large", "Gang", queue, gpus=gpus, size=-(-wanted // gpus), has_pod_group=True), WAIT)


def _never_evicts(draft: Draft) -> None:
    queue = draft.dice.choice(draft.teams)
    draft.add(job(draft, queue, 4)._replace(name="meek", may_evict=False), WAIT)


def _without_gpus(draft: Draft) -> None:
    dice = draft.dice
    for _ in draft.nodes:
        kind, priority = dice.choice([("Job", TRAIN), ("Job", "low"), ("StatefulSet", ""), ("Deployment", TRAIN)])
        draft.add(
            Wish("cpu", kind, draft.lender(), priority, gpus=0, cpus=dice.choice([40, 60]), size=dice.randint(1, 2))
        )


def _with_dra(draft: Draft) -> None:
    share = draft.dice.choice([1, 1, 0.5])
    draft.nodes = [one._replace(has_dra=draft.dice.random() < share) for one in draft.nodes]


def _lowered_quota(draft: Draft) -> None:
    queue = draft.dice.choice(draft.teams[1:])
    draft.act(EDIT, "edit", queue, quota=draft.dice.randint(0, draft.queues[queue].quota))


def _limit(draft: Draft) -> None:
    queue = draft.dice.choice(draft.teams)
    draft.edit(queue, limit=max(draft.queues[queue].quota + draft.dice.randint(-1, 2), 1))


def _minimum_runtime(draft: Draft) -> None:
    draft.edit(draft.lender(), reclaim_after=draft.dice.choice([200, 3000]))


KINDS = {
    "plain Jobs": Kind(job, families=("BuiltIn",)),
    "sweeps": Kind(_sweep),
    "gangs": Kind(_gang),
    "elastic gangs": Kind(_elastic),
    "semi-preemptible gangs": Kind(_semi),
    "a raised minimum": Kind(before=_raised_minimum),
    "a member's end": Kind(before=_member_ends),
    "a lost member": Kind(before=_lost_member, holds=("replacement",)),
    "non-preemptible jobs": Kind(_non_preemptible),
    "Deployments": Kind(_replicas("web", "Deployment")),
    "StatefulSets": Kind(_replicas("set", "StatefulSet")),
    "LeaderWorkerSets": Kind(_leaders, families=("LeaderWorkerSets",), holds=("leader",)),
    "RayServices": Kind(_replicas("serve", "RayService")),
    "a rollout": Kind(before=_rollout),
    "an older service that wakes up": Kind(before=_waking),
    "JobSets": Kind(_of_operator("jobset", "JobSet"), families=("JobSets",)),
    "RayClusters": Kind(_of_operator("ray", "Ray"), families=("Ray",)),
    "MPIJobs": Kind(_of_operator("mpi", "MPI"), families=("Kubeflow",)),
    "Spark": Kind(_of_operator("spark", "Spark"), families=("Spark",)),
    "guests": Kind(before=_guests),
    "the default queue as shipped": Kind(before=_default_queue),
    "pods without a queue": Kind(before=_without_quota),
    "placeholders": Kind(before=_placeholders),
    "a launcher left with kube-scheduler": Kind(before=_left_launcher),
    "another scheduler's pod": Kind(before=_other_scheduler),
    "pods without GPUs": Kind(before=_without_gpus),
    "scattered pods": Kind(before=_scattered, holds=("move",)),
    "overruns": Kind(before=_overruns),
    "a queue tree": Kind(before=_tree),
    "a lowered quota": Kind(before=_lowered_quota),
    "a limit": Kind(before=_limit),
    "a minimum runtime": Kind(before=_minimum_runtime),
    "a pause": Kind(before=lambda it: it.act(EDIT, "edit", it.lender(), stop_policy=HOLD), holds=("paused-size",)),
    "a maintenance": Kind(before=lambda it: it.act(LAST, ANNOUNCE, it.dice.choice(it.nodes).name, 3000)),
    "DRA": Kind(before=_with_dra),
    "a terminating pod": Kind(after=_terminating),
    "a long grace period": Kind(after=lambda it: it.change(_any_work(it), linger=it.dice.choice([250, 5000]))),
    "a budget": Kind(after=_budget),
    "a reservation above quota": Kind(after=_above_quota, holds=("reservation", "quota")),
    "a reservation that may not evict": Kind(after=_never_evicts),
    "a restart": Kind(after=lambda it: it.act(it.dice.choice([FILL, LAST, CLAIM, CLAIM]), "restart")),
    "idle GPUs": Kind(added=with_idleness),
    "a tenant's added members": Kind(added=with_added_members),
}
NOT_DRAWN = {
    "Argo": "its pods are lone pods that do not come back, like those among the plain Jobs",
    "Serving": "its replicas are like those of a Deployment or a LeaderWorkerSet; the histories play them",
    "Grove": "no controller plays it; its replicas are gangs that serve, like those of a LeaderWorkerSet",
    "DisaggregatedSets": "no controller plays it; its first replicas are one such gang, and tests/workloads has it",
    "cooldown": "it keeps the devices of a force-deleted pod on purpose, for a bounded time",
    "gang-node": "it keeps a node that was launched for the gang, and these worlds buy none",
    "fresh-node": "the same for an autoscaler's node",
    "queue-spec": "it keeps no room, and follows only edits that make a queue invalid",
}
"""The product's workload families and kinds of holds that no row covers, each with the reason."""
