"""A Queue's `stopPolicy`: what still starts, what is given up, and what is evicted."""

import pytest
from msgspec.structs import replace

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.holds import PAUSED_SIZE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

HOLD, DRAIN = "Hold", "HoldAndDrain"
PAUSED = "queue lab is paused by its stopPolicy Hold"
POD = {"queue": "team", "gpus": 1}
RIVAL, WEB, MEMBER = POD | {"queue": "rival"}, POD | {"replicaOf": "web"}, POD | {"group": "g"}


class Site(VictimWorld):
    """A node with 8 GPUs. The queue `team` is below `lab`, which gets paused."""

    @classmethod
    def of(cls, pods: dict, mode: EvictionMode = EvictionMode.ON, **more) -> Site:
        quotas = {"lab": 4, "team": {"quota": 4, "parent": "lab"}, "rival": 4}
        world = {"nodes": {"n": {"cpu": 64, "gpus": 8}}, "groups": {"g": {"min": 2, "queue": "team"}}}
        settings = replace(DEFAULT_SETTINGS, eviction=EvictionSettings(mode=mode, reclaim_delay_seconds=0))
        return cls(objects_of(world | {"quotas": quotas, "pods": pods} | more), settings)

    def stop(self, policy: str) -> Site:
        return self.add(quotas={"lab": {"quota": 4, "spec": {"stopPolicy": policy}}})

    def add(self, **world) -> Site:
        self.put(*objects(world))
        self.run()
        self.run(5)
        return self


def test_nothing_new_starts_below_a_held_queue_or_claims_a_share_until_it_is_resumed() -> None:
    pods = {"lone": POD, "cpu": {"queue": "team"}, "g": MEMBER | {"count": 2}, "other": RIVAL}
    site = Site.of(pods).stop(HOLD)

    assert site.says == dict.fromkeys(("lone", "cpu", "g-00", "g-01"), PAUSED)
    assert (set(site.placed), site.scheduler.cluster.charges.claimed("lab")) == ({"other"}, {})
    assert len(site.stop("None").placed) == 5


def test_what_runs_keeps_its_quota_and_what_it_borrowed_is_reclaimed() -> None:
    site = Site.of({"old": POD | {"runs": {"n": 6}}}).stop(HOLD).add(pods={"other": RIVAL | {"count": 8}})

    assert (len(site.victims), site.scheduler.cluster.charges.staying("team")[GPU]) == (2, 4 * 10**9)


@pytest.mark.parametrize("limit", [0, 2])
@pytest.mark.parametrize("edited", ["lab", "team"])
def test_a_limit_below_the_quota_costs_only_what_was_borrowed(edited: str, limit: int) -> None:
    terms = {"quota": 4, "limit": limit, "parent": "lab" if edited == "team" else ""}
    site = Site.of({"old": POD | {"runs": {"n": 6}}}).add(quotas={edited: terms})

    site.add(pods={"other": RIVAL | {"count": 8}, "new": POD})

    assert (len(site.victims), site.scheduler.cluster.shares.current().fair_share("rival")[GPU]) == (2, 4 * 10**9)
    assert "would exceed its gpu limit" in site.says["new"]


@pytest.mark.parametrize(("quota", "limit", "victims"), [(4, 0, 0), (-1, 0, 0), (4, 4, 1)])
def test_a_quota_that_a_limit_keeps_idle_does_not_overbook_the_parent(quota: int, limit: int, victims: int) -> None:
    children = {"team": {"quota": 4}, "guest": {"quota": 0}, "idle": {"quota": quota, "limit": limit}}
    quotas = {"lab": 4, "rival": 4} | {name: one | {"parent": "lab"} for name, one in children.items()}
    pods = {"old": POD | {"runs": {"n": 4}}, "kept": POD | {"queue": "guest", "priority": 1000, "runs": {"n": 4}}}

    assert len(Site.of(pods, quotas=quotas).add(pods={"other": RIVAL}).victims) == victims


@pytest.mark.parametrize("edited", ["lab", "team"])
def test_a_pod_that_is_lost_above_the_limit_frees_its_share_of_scarce_devices(edited: str) -> None:
    nodes = {name: {"cpu": 64, "gpus": 8, "labels": {"rack": name}} for name in "nm"}
    here = {"spec": {"nodeSelector": {"rack": "n"}}}
    site = Site.of({"old": POD | here | {"runs": {"n": 4}}, "other": RIVAL | here | {"count": 8}}, nodes=nodes)
    cluster = site.add(quotas={edited: {"quota": 4, "limit": 1, "parent": "lab" if edited == "team" else ""}}).cluster
    assert cluster.shares.current().fair_share("rival")[GPU] == 4 * 10**9

    site.ends("old-n-0")
    site.put(*objects({"pods": {"new": POD | here}}))

    assert cluster.shares.current().fair_share("rival")[GPU] == 5 * 10**9


def test_the_own_pods_of_a_parent_keep_their_quota_under_a_limit_of_0() -> None:
    site = Site.of({}).add(quotas={"lab": {"quota": 6, "limit": 0}})
    cluster = site.scheduler.cluster

    assert cluster.shares.current().deserved(cluster.queues.leaf("lab"))[GPU] == 2 * 10**9


@pytest.mark.parametrize("quota", [8, -1])
def test_a_gang_within_its_quota_outlives_a_limit_of_0_and_its_share_ends_with_it(quota: int) -> None:
    site = Site.of({"g": MEMBER | {"gpus": 4, "runs": {"n": 2}}}, quotas={"team": quota, "rival": 4})

    site.add(quotas={"team": {"quota": quota, "limit": 0}}, pods={"other": RIVAL | {"count": 8}, "new": POD})
    assert not site.victims

    site.ends("g-n-0")
    site.ends("g-n-1")
    assert site.add().scheduler.cluster.shares.current().fair_share("rival")[GPU] == 8 * 10**9


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("size", [1, 3])
def test_a_service_gets_a_pod_for_a_lost_one_and_does_not_grow(size: int, *, restarts: bool) -> None:
    site = Site.of({f"old{n}": WEB | {"runs": "n"} for n in range(size)}).stop(HOLD)
    site.ends("old0")
    site.run(60)
    if restarts:
        site = Site([*site.objects, site.scheduler.cluster.stored_holds.hold_set("n")])

    site.add(pods={"new": WEB | {"count": 3}})

    assert (len(site.placed), [*site.says.values()]) == (1, [PAUSED] * 2)
    assert not site.stop("None").scheduler.cluster.holds.count_of(PAUSED_SIZE)


@pytest.mark.parametrize(("phase", "placed"), [("Failed", {"next"}), ("Succeeded", set())])
def test_a_failed_pod_is_replaced_but_the_next_one_after_a_success_waits(phase: str, placed: set[str]) -> None:
    task = POD | {"moves": True}
    site = Site.of({"old": task | {"runs": "n"}, "next": task | {"replaces": "old"}}).stop(HOLD)
    old = site.find(Pod, "old")

    site.put(replace(old, status=replace(old.status, phase=phase)))

    assert set(site.add().placed) == placed


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("by", ["template", "name"])
@pytest.mark.parametrize(
    ("before", "lost", "after", "started"),
    [
        ([1], 1, [8], 0),
        ([0], 1, [1], 0),
        ([2], 1, [1], 1),
        ([1, 1], 1, [2], 0),
        ([1, 1], 2, [2, 2], 1),
        ([1], 1, [1, 8], 1),
    ],
)
def test_new_pods_get_no_more_devices_than_the_lost_ones_had(before, lost, after, started, by, restarts) -> None:
    site = Site.of({f"old{n}": WEB | {"runs": "n", "gpus": gpus} for n, gpus in enumerate(before)}).stop(HOLD)
    site.ends(*(f"old{n}" for n in range(lost)))
    site.run(60)
    if restarts:
        site.restart([*site.objects, *site.hold_sets()])

    site.add(pods={f"new{n}": WEB | {"gpus": gpus, "by": by} for n, gpus in enumerate(after)})

    assert (len(site.placed), [*site.says.values()]) == (started, [PAUSED] * (len(after) - started))


def test_a_claim_that_is_seen_after_its_pod_counts_too() -> None:
    site = Site.of({"old": WEB | {"runs": "n"}}).stop(HOLD)
    site.ends("old")
    *claims, pod = objects({"pods": {"new": WEB | {"gpus": 4}}})
    site.put(pod)
    site.run()

    site.put(*claims)

    assert (site.add().placed, site.says["new"]) == ({}, PAUSED)


def test_only_its_own_claims_have_a_paused_workload_judged_again() -> None:
    site = Site.of({"old": WEB | {"runs": {"n": 2}}}).stop(HOLD)
    site.ends("old-n-0")
    *own, pod = objects({"pods": {"new": WEB | {"gpus": 4}}})
    site.put(*own, pod)
    pauses, judged = site.add().cluster.charges.pauses, []
    pauses.watchers.append(lambda _pods, workloads: judged.extend(workloads))

    site.add(pods={"other": RIVAL | {"count": 3}})
    assert (len(site.placed), judged) == (3, [])

    site.remove(own[0])
    site.add()
    assert judged


def test_the_devices_of_a_pod_that_has_succeeded_are_not_left_for_a_larger_replacement() -> None:
    task = POD | {"moves": True, "replaces": "job"}
    site = Site.of({name: task | {"runs": "n"} for name in ("done", "lost")}).stop(HOLD)
    done = site.find(Pod, "done")
    site.put(replace(done, status=replace(done.status, phase="Succeeded")))
    site.ends("lost")

    assert list(site.add(pods={"large": task | {"gpus": 2}}).add(pods={"equal": task}).placed) == ["equal"]


def test_a_size_that_an_earlier_release_has_stored_lets_a_lost_pod_be_replaced() -> None:
    site = Site.of({"old": WEB | {"runs": "n"}}).stop(HOLD)
    site.ends("old")
    (stored,) = site.add().hold_sets()
    holds = tuple(replace(one, devices=None) for one in stored.spec.holds)

    site.restart([*site.objects, replace(stored, spec=replace(stored.spec, holds=holds))])

    assert list(site.add(pods={"new": WEB}).placed) == ["new"]


def test_a_gang_that_runs_gets_its_minimum_and_no_surplus() -> None:
    site = Site.of({"old": MEMBER | {"runs": "n"}, "new": MEMBER | {"count": 3}}).stop(HOLD)

    assert (len(site.placed), [*site.says.values()]) == (1, [PAUSED] * 2)


def test_a_promise_is_withdrawn() -> None:
    site = Site.of({"other": RIVAL | {"runs": {"n": 8}}, "g": MEMBER | {"count": 2}}).add()
    assert len(site.requests) == 2

    assert (site.stop(HOLD).requests, site.says["g-00"]) == ({}, PAUSED)


def test_a_reservation_ends() -> None:
    site = Site.of({"other": RIVAL | {"runs": {"n": 4}}, "large": POD | {"gpus": 8}}).add()
    site.run(1000)
    assert site.scheduler.backlog.reserving_jobs == 1

    assert site.stop(HOLD).scheduler.backlog.reserving_jobs == 0


def test_a_nodeclaim_is_no_longer_kept_for_the_pod() -> None:
    site = Site.of({"large": POD | {"gpus": 9}}, nodeclaims={"c": {"pods": ["large"]}})
    cluster = site.scheduler.cluster
    assert any(cluster.nominated_pods(cluster.inventory.claims["c"]))

    site.stop(HOLD)

    assert not any(cluster.nominated_pods(cluster.inventory.claims["c"]))


def test_a_drain_evicts_all_but_daemons_replaces_nothing_and_stops_when_undone() -> None:
    running = {"web": WEB | {"priority": 125}, "other": RIVAL, "agent": {"queue": "team", "daemon": "agent"}}
    site = Site.of({name: one | {"runs": "n"} for name, one in running.items()}).stop(DRAIN).add(pods={"new": WEB})
    assert (site.stranded, site.placed) == (["web"], {})

    site.run(15)
    site.stop(HOLD).run(600)

    assert site.stranded == ["web", "web"]


def test_a_drain_evicts_a_gang_only_once_its_budget_allows_all_of_it() -> None:
    pods = {"g": MEMBER | {"runs": {"n": 2}, "budget": "g"}, "web": WEB | {"runs": {"n": 3}, "budget": "web"}}
    site = Site.of(pods, budgets={"g": 1, "web": 1}).stop(DRAIN)
    assert site.stranded == ["web-n-0"]
    assert "protected by PodDisruptionBudget default/g" in site.notices[0]

    assert site.add(budgets={"g": 2}).stranded == ["web-n-0", "g-n-0", "g-n-1"]


@pytest.mark.parametrize("mode", [EvictionMode.OFF, EvictionMode.REPORT])
def test_without_eviction_a_drain_says_once_why_the_pod_stays(mode: EvictionMode) -> None:
    site = Site.of({"old": POD | {"runs": "n"}}, mode).stop(DRAIN).add(budgets={"any": 1})

    assert (site.stranded, len(site.notices)) == ([], 1)


UNDOINGS = {
    "moved": lambda site: site.add(quotas={"poor": 0}).add(quotas={"team": {"quota": 4, "parent": "poor"}}),
    "deleted": lambda site: site.remove(site.find(Queue, "lab")),
    "misspelled": lambda site: site.stop("none"),
}


@pytest.mark.parametrize("how", UNDOINGS)
def test_a_drain_that_is_no_longer_written_only_holds(how: str) -> None:
    site = Site.of({"old": POD | {"runs": "n", "budget": "b"}, "new": POD}, budgets={"b": 0}).stop(DRAIN)

    UNDOINGS[how](site)

    assert (site.add(budgets={"b": 1}).stranded, site.placed) == ([], {})


def test_a_worker_that_is_seen_before_its_running_driver_starts() -> None:
    site = Site.of({"driver": {"queue": "team", "runs": "n"}}).stop(HOLD)
    driver, worker = site.find(Pod, "driver"), POD | site.child_of("driver")
    site.remove(driver)

    site.add(pods={"worker": worker}).put(driver)

    assert set(site.add().placed) == {"worker"}


def test_a_worker_whose_driver_has_ended_waits() -> None:
    site = Site.of({"driver": POD | {"runs": "n"}}).stop(HOLD)

    site.add(pods={"worker": POD | {"gpus": 8} | site.child_of("driver")}).ends("driver")

    assert (site.add().placed, site.says["worker"]) == ({}, PAUSED)
