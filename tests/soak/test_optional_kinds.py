"""The whole operator in a cluster where an optional kind is missing, or cannot be listed."""

import asyncio

import pytest

from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.statuses import StatusError
from dra_builders.foreign_jobs import KUEUE_API, admitted_as, kueue_workload
from dra_builders.gpu_worlds import queue
from dra_builders.shorthand import merged
from dra_histories.manifests import NAMESPACE
from dra_operator.api_resources import BY_KIND, POD_GROUPS, PODS
from dra_operator.metrics import QUEUE_QUOTA, ROLE_IDLE
from dra_operator.roles.scheduler.role import SchedulerRole
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_soak.small_site import SmallSite

WORKLOADS = BY_KIND[KueueWorkload]


class KueueSite(SmallSite):
    """Kueue has admitted one pod. While `is_down`, its conversion webhook fails each list and watch of Workloads."""

    def __init__(self):
        super().__init__()
        self.is_down, self.scheduler = False, self.replicas[0]
        del self.replicas[1]
        self.server.serve(custom_kind(KUEUE_API, "Workload"))
        self.server.put(merged(kueue_workload("w", {"main": 1}), {"metadata": {"namespace": NAMESPACE}}))
        handle, watch = self.server.handle, self.network.watch
        error = StatusError(500, "InternalError", "conversion webhook failed")

        def fails(path):
            return self.is_down and path.startswith(WORKLOADS.path)

        def watched(path, *rest):
            if fails(path):
                raise ConnectionResetError
            return watch(path, *rest)

        self.network.watch = watched
        self.server.handle = lambda verb, path, *rest: (500, error.status) if fails(path) else handle(verb, path, *rest)

    def add_pods(self):
        self.put_pod("admitted", 1, 0, admitted_as("w"), {})
        self.add_pod("other")

    async def restart(self, reason):
        """Wait for the process to end by itself, and start it again as its Deployment would."""
        await asyncio.sleep(90)
        assert reason in self.scheduler.failures.pop()
        self.scheduler.start()
        await asyncio.sleep(30)


@pytest.mark.parametrize("after_the_check", [False, True])
def test_a_scheduler_starts_without_a_kind_that_cannot_be_listed_and_takes_it_up_later(after_the_check):
    site = KueueSite()
    site.is_down = not after_the_check
    site.network.tap = lambda _, path, *__: path.startswith(WORKLOADS.path) and setattr(site, "is_down", True)
    site.add_pods()

    async def story(_):
        if after_the_check:
            await site.restart("gone: workloads in kueue.x-k8s.io")
        await asyncio.sleep(60)
        assert site.bound() == {"other"}
        (problem,) = site.scheduler.problems()
        assert problem.startswith("workloads.kueue.x-k8s.io: cannot be listed")
        assert "conversion webhook failed" in problem

        site.is_down, site.network.tap = False, None
        await site.restart("new: workloads in kueue.x-k8s.io")
        assert (site.bound(), site.scheduler.problems()) == ({"admitted", "other"}, ())

    site.run(story)


def test_a_kind_is_left_out_if_only_a_later_object_needs_the_webhook():
    site = KueueSite()
    site.is_down, handle = True, site.server.handle

    def first_is_readable(verb, path, *rest):
        site.is_down = path != f"{WORKLOADS.path}?limit=1"
        try:
            return handle(verb, path, *rest)
        finally:
            site.is_down = True

    site.server.handle = first_is_readable
    site.add_pods()

    async def story(_):
        await asyncio.sleep(30)
        assert site.bound() == {"other"}

    site.run(story)


def test_a_leader_that_loses_a_kind_goes_on_with_what_it_has_seen():
    site = KueueSite()

    async def story(_):
        site.is_down = True
        site.scheduler.expire(1)
        await asyncio.sleep(180)
        site.add_pods()
        await asyncio.sleep(10)
        assert site.bound() == {"admitted", "other"}
        assert {line.partition(":")[0] for line in site.scheduler.problems()} == {WORKLOADS.name}

        site.is_down = False
        await asyncio.sleep(70)
        assert site.scheduler.problems() == ()

    site.run(story)


def test_a_role_without_its_crd_reports_that_it_needs_no_leader():
    site = SmallSite(DRA_ROLES="scheduler,binder,podgroups")
    site.server.withdraw(POD_GROUPS.name)
    ROLE_IDLE.clear()

    async def story(_):
        assert site.replicas[0].leads == {"scheduler", "binder"}
        assert [(one.labels, one.value) for one in ROLE_IDLE.collect()[0].samples] == [({"role": "podgroups"}, 1)]

    site.run(story)


def test_queues_are_measured_only_once_every_kind_is_listed():
    site = SmallSite()
    site.server.put(queue("half-listed", {"quota": 1}))
    handle, closed = site.server.handle, {PODS.path}
    error = StatusError(500, "InternalError", "etcd is slow")
    site.server.handle = lambda verb, path, *rest: (
        (500, error.status) if path.partition("?")[0] in closed else handle(verb, path, *rest)
    )

    def is_measured():
        return any(one.labels["queue"] == "half-listed" for metric in QUEUE_QUOTA.collect() for one in metric.samples)

    async def story(_):
        await asyncio.sleep(20)
        assert not is_measured()
        closed.clear()
        await asyncio.sleep(60)
        assert is_measured()

    site.run(story)


def test_a_leader_measures_queues_although_events_never_pause(monkeypatch):
    site = SmallSite()
    site.server.put(queue("never-quiet", {"quota": 1}))
    # Under load, the next event has always arrived by the end of a turn.
    sample = SchedulerRole._sample  # noqa: SLF001

    def under_load(role, now):
        with monkeypatch.context() as patch:
            patch.setattr(role._thread.inbox, "empty", lambda: False)  # noqa: SLF001
            return sample(role, now)

    monkeypatch.setattr(SchedulerRole, "_sample", under_load)

    async def story(_):
        site.add_pod("p")
        await asyncio.sleep(60)
        assert any(one.labels["queue"] == "never-quiet" for metric in QUEUE_QUOTA.collect() for one in metric.samples)

    site.run(story)
