"""The whole operator on the virtual clock, when its watches bring nothing."""

import asyncio

from dra_soak.network import NO_FAULTS, FaultRates
from dra_soak.small_site import SmallSite

KINDS = ("nodes", "resourceslices", "pods", "resourceclaims", "bindrequests")


class LoneSite(SmallSite):
    def __init__(self) -> None:
        super().__init__(gpus=1, DRA_ROLES="scheduler,binder", DRA_LEADER_ELECT="false")
        self.operator = self.replicas[0]
        del self.replicas[1:]

    def mute(self, seconds: float) -> None:
        for kind in KINDS:
            self.operator.hold_back(kind, seconds)


def test_a_cluster_in_which_nothing_changes_is_not_written_to_and_leaves_the_operator_ready() -> None:
    async def story(site: LoneSite) -> None:
        for name in "pqr":
            site.add_pod(name)
        await asyncio.sleep(10)
        writes = []
        site.operator.before_write = lambda _, path: writes.append(path)
        for _ in range(100):
            await asyncio.sleep(1)
            assert site.operator.problems() == ()
        # The seconds of the running pod are counted, in all and by day.
        others = [one for one in writes if "/deviceusages/" not in one and "/dailyusages/" not in one]
        assert (len(site.bound()), others) == (1, [])

    LoneSite().run(story)


def test_silence_is_told_as_long_as_it_lasts() -> None:
    async def story(site: LoneSite) -> None:
        site.operator.cut_off(70)
        await asyncio.sleep(65)
        assert "deviceclasses: nothing heard for 60 s" in site.operator.problems()
        await asyncio.sleep(80)
        assert site.operator.problems() == ()

    LoneSite().run(story)


def test_pods_are_bound_by_what_lists_tell_while_watches_are_mute() -> None:
    async def story(site: LoneSite) -> None:
        site.mute(1_000)
        site.put_node("later", 1, {})
        site.add_pod("p")
        site.add_pod("q")
        await asyncio.sleep(150)
        assert site.bound() == {"p", "q"}
        assert any("a watch has missed something" in line for line in site.operator.log)

    LoneSite().run(story)


def test_lists_that_fail_while_watches_are_mute_are_told_until_they_work() -> None:
    async def story(site: LoneSite) -> None:
        site.mute(100)
        site.operator.rates = FaultRates(failed=1)
        site.add_pod("p")
        await asyncio.sleep(100)
        assert any(one.startswith("pods: its watch is quiet and its list fails: ") for one in site.operator.problems())
        site.operator.rates = NO_FAULTS
        await asyncio.sleep(70)
        assert (site.bound(), site.operator.problems()) == ({"p"}, ())

    LoneSite().run(story)
