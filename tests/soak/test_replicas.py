"""Whole replicas on the virtual clock: that each fault is what its name says, and that a seed replays."""

import asyncio
import os
import subprocess
import sys
from dataclasses import fields

import pytest

from dra_soak.network import NO_FAULTS, FaultRates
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


@pytest.mark.parametrize("fault", ["pause", "cut_off"])
@pytest.mark.parametrize(("ahead", "rate"), [(0, 1), (-3600, 0.9), (3600, 1.1)])
def test_two_never_lead_at_once_whatever_their_clocks_say(fault: str, ahead: float, rate: float) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        first.skew(ahead, rate)
        await asyncio.sleep(20)
        assert first.leads == ROLES
        assert site.server.find("leases", "dra-binder", "dra-system")["spec"]["renewTime"][11:13] == (
            {0: "00", -3600: "23", 3600: "01"}[ahead]
        )
        getattr(first, fault)(25)
        for _ in range(60):
            await asyncio.sleep(0.5)
            assert not first.leads & second.leads
        assert (first.is_running, second.leads) == (True, ROLES)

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

    SmallSite().run(story)


STORM = """
import asyncio, sys
from dataclasses import fields
from dra_soak.network import FaultRates
from dra_soak.small_site import SmallSite

async def story(site):
    for one in site.replicas:
        one.rates = FaultRates(**{one.name: 0.01 for one in fields(FaultRates)} | {"longest_delay": 20})
    for number in range(8):
        site.add_pod(f"p{number}", gpus=number % 2)
        one = site.dice.choice(site.replicas)
        site.dice.choice([one.kill, one.stop, lambda: one.pause(20)])()
        await asyncio.sleep(8)
        one.start()
    print(site.network.digest)

for seed in (1, 2, 1):
    SmallSite(seed).run(story)
"""


def test_a_seed_makes_the_same_requests_at_the_same_moments_in_every_process() -> None:
    def digests(hash_seed: str) -> list[str]:
        environment = os.environ | {"PYTHONHASHSEED": hash_seed, "PYTHONPATH": os.pathsep.join(sys.path)}
        return subprocess.check_output([sys.executable, "-c", STORM], env=environment, text=True).split()

    one, other, again = digests("1")
    assert one == again != other
    assert digests("2") == [one, other, again]
