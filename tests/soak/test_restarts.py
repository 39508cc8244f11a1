"""What safety rests on outlives the leader, also where the next one's watches are behind."""

import asyncio

import pytest

from dra_builders.gpu_worlds import queue
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import node_objects
from dra_soak.small_site import SmallSite


async def running_pod(site: SmallSite) -> None:
    site.add_pod("p")
    await asyncio.sleep(1)
    site.start_pod("p")
    await asyncio.sleep(1)


def delete_by_force(site: SmallSite) -> None:
    site.remove_pod("p")
    assert not site.devices()


@pytest.mark.parametrize("number", range(1, 9))
def test_a_kill_at_any_write_of_a_bind_leaves_one_pod_with_the_device(number: int) -> None:
    async def story(site: SmallSite) -> None:
        first, writes = site.replicas[0], []

        def count(_: str, path: str) -> None:
            writes.append(path)
            if sum("/leases" not in one for one in writes) == number:
                first.kill()

        first.after_write = count
        site.add_pod("p")
        site.add_pod("q")
        await asyncio.sleep(25)
        assert not first.is_running
        assert (len(site.bound()), site.devices()) == (1, ["gpu-0"])

    SmallSite(gpus=1, DRA_ROLES="scheduler,binder").run(story)


@pytest.mark.parametrize("kind", ["pods", "resourceclaims", "bindrequests"])
def test_a_new_leader_that_has_not_seen_the_last_bind_does_not_give_its_device_again(kind: str) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        second.hold_back(kind, 50)
        await running_pod(site)
        first.kill()
        site.add_pod("q")
        for _ in range(60):
            await asyncio.sleep(1)
            assert (site.bound(), site.devices()) == ({"p"}, ["gpu-0"])

    SmallSite(gpus=1, DRA_ROLES="scheduler,binder").run(story)


def test_a_standby_keeps_the_device_of_a_cool_down_that_the_leader_stored_before_it_saw_the_claim_go() -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        await running_pod(site)
        first.hold_back("resourceclaims", 50)
        second.hold_back("holdsets", 1)
        delete_by_force(site)
        await asyncio.sleep(2)
        [stored] = site.server.objects("holdsets").values()
        assert [one.get("allocations") for one in stored["spec"]["holds"]] == [None]
        first.kill()
        site.add_pod("q")
        await asyncio.sleep(55)
        assert "scheduler" in second.leads
        assert not site.bound()
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    SmallSite(gpus=1, DRA_ROLES="scheduler,binder", DRA_COOLDOWN_SECONDS="60").run(story)


@pytest.mark.parametrize("watch_lag", [0, 40])
def test_a_new_leader_that_never_saw_a_forced_deletion_keeps_the_device_in_cool_down(watch_lag: float) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        second.kill()
        await running_pod(site)

        def start_the_other(_: str, path: str) -> None:
            if path.endswith("/holdsets"):
                first.pause(1)
                second.start()
                second.hold_back("holdsets", watch_lag)

        first.before_write = start_the_other
        delete_by_force(site)
        await asyncio.sleep(2)
        first.kill()
        site.add_pod("q")
        await asyncio.sleep(55)
        assert "scheduler" in second.leads
        assert not site.bound()
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    SmallSite(gpus=1, DRA_ROLES="scheduler,binder", DRA_COOLDOWN_SECONDS="60").run(story)


def test_a_new_leader_spares_only_the_pods_that_ran_before_the_first_one() -> None:
    async def story(site: SmallSite) -> None:
        await running_pod(site)
        site.replicas[0].kill()
        await asyncio.sleep(60)
        for name in ("new-0", "new-1"):
            site.put_pod(name, 1, 0, {"labels": {"kai.scheduler/queue": "team"}}, {})
        await asyncio.sleep(20)
        pods = site.server.objects("pods").items()
        assert [name for (_, name), one in pods if "deletionTimestamp" in one["metadata"]] == ["p"]

    class Upgraded(SmallSite):
        async def start(self) -> None:
            self.put_pod("old", 1, 0, {}, {"nodeName": "plugin"})
            self.start_pod("old")
            await asyncio.sleep(5)
            await super().start()

    site = Upgraded(gpus=1, DRA_ROLES="scheduler,binder")
    site.server.put(*node_objects(NodeSet("plugin", 1, has_dra=False, rack=0)))
    site.server.put(queue("team", {"quota": 2}))
    site.server.put(queue("default-queue", {"quota": -1}))
    site.run(story)


@pytest.mark.parametrize("restarts", [False, True])
def test_an_outage_is_not_billed_for_a_pod_that_ended_in_it_and_one_that_starts_after_it(*, restarts: bool) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        second.kill()
        await running_pod(site)
        await asyncio.sleep(20)
        if restarts:
            first.kill()
        else:
            first.pause(600)
        await asyncio.sleep(5)
        delete_by_force(site)
        site.add_pod("q")
        await asyncio.sleep(595)
        first.start()
        await asyncio.sleep(35)
        assert site.bound() == {"q"}
        for kind in ("deviceusages", "dailyusages"):
            (record,) = site.server.objects(kind).values()
            (entry,) = record["status"]["entries"]
            assert 20 < entry["deviceSeconds"] < 60

    SmallSite(gpus=1, DRA_ROLES="scheduler,binder", DRA_USAGE_DAYS="400", DRA_COOLDOWN_SECONDS="0").run(story)
