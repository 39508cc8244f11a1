"""Whole replicas on the virtual clock: that each fault is what its name says, and that a seed replays."""

import asyncio
import os
import subprocess
import sys
from dataclasses import fields
from functools import partial

import pytest

from dra_soak.network import NO_FAULTS, FaultRates
from dra_soak.replica import Replica
from dra_soak.small_site import SmallSite

ROLES = {"scheduler", "binder", "nodeclaims", "podgroups", "kwok"}
FAULTS = [one.name for one in fields(FaultRates) if one.name != "longest_delay"]
GPUS = ["gpu-0", "gpu-1", "gpu-2", "gpu-3"]


def test_a_killed_leader_sends_nothing_more_and_the_standby_waits_out_its_leases() -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        assert (first.leads, second.leads, first.problems(), second.problems()) == (ROLES, set(), (), ())
        writes = []
        first.before_write = first.after_write = lambda *write: writes.append(write)
        first.kill()
        site.add_pod("p")
        await asyncio.sleep(12)
        assert (site.bound(), second.leads) == (set(), set())
        await asyncio.sleep(8)
        assert (site.bound(), second.leads, writes) == ({"p"}, ROLES, [])

    SmallSite().run(story)


def test_a_leader_that_is_stopped_hands_over_at_once() -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        first.stop()
        await asyncio.sleep(2.5)
        assert (first.is_running, second.leads) == (False, ROLES)

    SmallSite().run(story)


@pytest.mark.parametrize(("fault", "ahead", "rate"), [("pause", 0, 1), ("cut_off", -3600, 0.9), ("pause", 3600, 1.1)])
def test_two_never_lead_at_once_whatever_their_clocks_say(fault: str, ahead: float, rate: float) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        first.skew(ahead, rate)
        await asyncio.sleep(20)
        assert first.leads == ROLES
        assert (
            site.server.find("leases", "dra-binder", "dra-system")["spec"]["renewTime"][11:13]
            == ({0: "00", -3600: "23", 3600: "01"}[ahead])
        )
        getattr(first, fault)(25)
        for _ in range(60):
            await asyncio.sleep(0.5)
            assert not first.leads & second.leads
        assert (first.is_running, second.leads) == (True, ROLES)

    SmallSite().run(story)


def test_a_process_that_stood_still_for_long_does_not_take_its_watches_for_abandoned() -> None:
    async def story(site: SmallSite) -> None:
        first, _ = site.replicas
        first.hold_back("pods", 400)
        site.add_pod("p")
        await asyncio.sleep(1)
        first.pause(300)
        await asyncio.sleep(320)
        assert first.is_running

    SmallSite().run(story)


def test_a_write_that_a_pause_held_back_arrives_under_the_next_leader_and_gives_no_device_twice() -> None:
    async def story(site: SmallSite) -> None:
        first, _ = site.replicas
        arrivals = []

        def fall_asleep(_: str, path: str) -> None:
            if path.endswith("/bindrequests"):
                first.before_write = None
                first.pause(30)

        first.before_write = fall_asleep
        first.after_write = lambda _, path: path.endswith("/bindrequests") and arrivals.append(site.loop.time())
        site.add_pod("p")
        await asyncio.sleep(1)
        site.add_pod("q")
        await asyncio.sleep(40)
        assert [round(one) for one in arrivals] == [32]
        assert (site.bound(), site.devices()) == ({"p", "q"}, GPUS[:2])

    SmallSite().run(story)


@pytest.mark.parametrize("fault", FAULTS)
def test_the_devices_are_given_once_under_each_fault(fault: str) -> None:
    async def story(site: SmallSite) -> None:
        for one in site.replicas:
            one.rates = FaultRates(**{fault: 0.2}, longest_delay=10)
        for name in "pqrst":
            site.add_pod(name)
            await asyncio.sleep(2)
        for one in site.replicas:
            one.rates = NO_FAULTS
        await asyncio.sleep(50)
        assert site.replicas[0].counts[fault] > 0
        assert (len(site.bound()), site.devices()) == (4, GPUS)

    SmallSite(DRA_ROLES="scheduler,binder").run(story)


def digest_of_a_storm(seed: int) -> int:
    async def story(site: SmallSite) -> None:
        for one in site.replicas:
            one.rates = FaultRates(**dict.fromkeys(FAULTS, 0.01), longest_delay=20)
        for number, blow in enumerate((Replica.kill, Replica.stop, partial(Replica.pause, seconds=20))):
            site.add_pod(f"p{number}", gpus=number)
            blow(one := site.dice.choice(site.replicas))
            await asyncio.sleep(8)
            one.start()

    site = SmallSite(seed)
    site.run(story)
    return site.network.digest


def test_a_seed_makes_the_same_requests_at_the_same_moments_in_another_process() -> None:
    environment = os.environ | {"PYTHONHASHSEED": "1", "PYTHONPATH": os.pathsep.join(sys.path)}
    elsewhere = int(subprocess.check_output([sys.executable, __file__], env=environment))
    assert digest_of_a_storm(1) == elsewhere != digest_of_a_storm(2)


if __name__ == "__main__":
    sys.stdout.write(str(digest_of_a_storm(1)))
