"""Pods go while they are being bound, and watches lag: no bind is refused for a device that somebody else has."""

import asyncio

import pytest

from dra_histories.manifests import NAMESPACE, RESOURCES, claim_spec, manifest
from dra_soak.claim_controller import ClaimController
from dra_soak.network import FaultRates
from dra_soak.replica import Replica
from dra_soak.stored import Stored
from dra_soak.story_site import StorySite

APART, TOGETHER = ("scheduler", "binder"), ("scheduler,binder",)
ASKS = {
    "extended": (1, {}),
    "template": (0, {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "own"}]}),
    "shared": (0, {"resourceClaims": [{"name": "gpu", "resourceClaimName": "common"}]}),
}


class ChurnSite(StorySite):
    """One node, a slow claim controller and garbage collector, and a process for each entry of `roles`."""

    def __init__(self, roles: tuple[str, ...] = APART, gpus: int = 1, seed: int = 0) -> None:
        super().__init__(seed)
        self.put_node("node", gpus, {})
        self.replicas = [self.new_replica(f"r{number}", {"DRA_ROLES": one}) for number, one in enumerate(roles)]
        self.scheduler, self.binder = self.replicas[0], self.replicas[-1]
        self.stored = Stored(self.server, self.loop.wall_time)
        ClaimController(self.stored, self._soon)
        self.server.collects_at_once = False
        self.server.store.listeners.append(lambda change: change.after or self._soon(self.server.collect_garbage))
        inside = {"namespace": NAMESPACE}
        self.stored.create(manifest(RESOURCES, "ResourceClaimTemplate", "own", inside, spec={"spec": claim_spec(1)}))
        self.stored.create(manifest(RESOURCES, "ResourceClaim", "common", inside, spec=claim_spec(1)))
        self.refusals: list[str] = []
        self.stored.listen("BindRequest", self._note_refusal)

    async def start(self) -> None:
        for one in self.replicas:
            one.start()
        await asyncio.sleep(2)

    def add(self, name: str, asks: str = "extended") -> None:
        gpus, spec = ASKS[asks]
        self.put_pod(name, gpus, 0, {}, spec)

    def pod(self, name: str) -> dict:
        return self.stored.get("Pod", NAMESPACE, name)

    def delete(self, name: str) -> None:
        self.stored.delete(self.pod(name), grace=0)

    def finish(self, name: str) -> None:
        self.stored.patch(self.pod(name), {"status": {"phase": "Succeeded"}}, "status")

    async def binds(self, name: str, within: float) -> None:
        await asyncio.sleep(within)
        assert (self.refusals, name in self.bound()) == ([], True)

    def _soon(self, *call) -> None:
        self.loop.call_later(self.dice.uniform(0.05, 0.5), *call)

    def _note_refusal(self, _: dict | None, request: dict | None) -> None:
        reason = (request or {}).get("status", {}).get("reason", "")
        if "device" in reason:
            self.refusals.append(reason)


def at_first_claim_write(replica: Replica, action) -> None:
    def once(_: str, path: str) -> None:
        if "/resourceclaims" in path:
            replica.before_write = None
            action()

    replica.before_write = once


@pytest.mark.parametrize("roles", [APART, TOGETHER], ids=["apart", "together"])
def test_the_device_of_a_pod_that_is_deleted_during_its_bind_waits_for_the_writes_under_way(
    roles: tuple[str, ...],
) -> None:
    async def story(site: ChurnSite) -> None:
        def delete() -> None:
            site.delete("p")
            site.add("q")
            site.scheduler.before_write = stall

        def stall(_: str, path: str) -> None:
            # By the time the next decision arrives, the first claim is allocated.
            if path.endswith("/bindrequests"):
                site.scheduler.pause(0.01)

        at_first_claim_write(site.binder, delete)
        site.add("p")
        await site.binds("q", within=3)

    ChurnSite(roles).run(story)


@pytest.mark.parametrize("asks", ASKS)
@pytest.mark.parametrize("behind", [("resourceclaims",), ("resourceclaims", "pods")], ids=["claims", "pods-too"])
def test_a_scheduler_that_sees_the_end_of_a_bind_before_its_claim_keeps_the_device(
    asks: str, behind: tuple[str, ...]
) -> None:
    async def story(site: ChurnSite) -> None:
        def fall_behind() -> None:
            for kind in behind:
                site.scheduler.hold_back(kind, 5)

        site.put_pod("q", 1, 0, {}, {"nodeSelector": {"open": "yes"}})
        await asyncio.sleep(1)
        at_first_claim_write(site.binder, fall_behind)
        site.add("p", asks)
        await asyncio.sleep(2)
        assert site.bound() == {"p"}
        site.stored.patch(site.stored.get("Node", "", "node"), {"metadata": {"labels": {"open": "yes"}}})
        site.delete("p")
        await site.binds("q", within=6)

    ChurnSite().run(story)


@pytest.mark.parametrize("asks", ASKS)
def test_a_device_whose_release_was_seen_before_the_end_of_its_pod_is_free_at_once(asks: str) -> None:
    async def story(site: ChurnSite) -> None:
        site.add("p", asks)
        await site.binds("p", within=1)
        site.scheduler.hold_back("pods", 2)
        site.finish("p")
        site.add("q")
        await site.binds("q", within=4)

    ChurnSite().run(story)


@pytest.mark.parametrize("asks", ASKS)
@pytest.mark.parametrize(("last_seen", "has_run"), [("pending", True), ("bound", True), ("bound", False)])
def test_a_forced_deletion_has_its_cool_down_if_the_watch_of_pods_missed_the_start(
    asks: str, last_seen: str, *, has_run: bool
) -> None:
    async def story(site: ChurnSite) -> None:
        if last_seen == "pending":
            at_first_claim_write(site.binder, lambda: site.scheduler.hold_back("pods", 5))
        site.add("p", asks)
        await asyncio.sleep(0.6)
        site.add("q")
        await site.binds("p", within=1)
        if last_seen == "bound":
            site.scheduler.hold_back("pods", 4)
        if has_run:
            site.start_pod("p")
        site.delete("p")
        await asyncio.sleep(8)
        assert site.bound() == (set() if has_run else {"q"})
        await site.binds("q", within=35)

    ChurnSite().run(story)


@pytest.mark.parametrize("asks", ASKS)
def test_a_forced_deletion_has_its_cool_down_if_only_the_watch_of_claims_is_up_to_date(asks: str) -> None:
    async def story(site: ChurnSite) -> None:
        def fall_behind() -> None:
            site.scheduler.hold_back("pods", 5)
            site.scheduler.hold_back("bindrequests", 4)

        site.put_pod("q", 1, 0, {}, {"nodeSelector": {"open": "yes"}})
        await asyncio.sleep(1)
        at_first_claim_write(site.binder, fall_behind)
        site.add("p", asks)
        await site.binds("p", within=1.5)
        site.stored.patch(site.stored.get("Node", "", "node"), {"metadata": {"labels": {"open": "yes"}}})
        site.start_pod("p")
        site.delete("p")
        await asyncio.sleep(10)
        assert site.bound() == set()
        await site.binds("q", within=30)

    ChurnSite().run(story)


@pytest.mark.parametrize(("asks", "seconds"), [("template", 3), ("extended", 32), ("shared", 32)])
def test_a_bind_that_never_began_keeps_its_device_until_its_claim_goes_or_for_the_cool_down(
    asks: str, seconds: float
) -> None:
    async def story(site: ChurnSite) -> None:
        site.binder.kill()
        site.add("p", asks)
        await asyncio.sleep(1)
        site.add("q")
        site.delete("p")
        await asyncio.sleep(seconds)
        assert [name for _, name in site.stored.of("BindRequest")] == ["q"]

    ChurnSite().run(story)


@pytest.mark.parametrize(("first", "second"), [("extended", "template"), ("shared", "extended"), ("shared", "shared")])
def test_a_binder_that_has_not_seen_a_release_asks_the_server(first: str, second: str) -> None:
    async def story(site: ChurnSite) -> None:
        site.add("p", first)
        await site.binds("p", within=1)
        site.binder.hold_back("resourceclaims", 5)
        site.delete("p")
        await asyncio.sleep(1)
        site.add("q", second)
        await site.binds("q", within=6)

    # A shared claim gets the device that is not in cool-down.
    ChurnSite(gpus=2 if first == second else 1).run(story)


def test_a_binder_that_has_not_seen_the_deletion_of_a_pod_asks_the_server() -> None:
    async def story(site: ChurnSite) -> None:
        def delete_unseen() -> None:
            # As if the garbage collector were slow.
            request = site.stored.get("BindRequest", NAMESPACE, "p")
            site.stored.patch(request, {"metadata": {"finalizers": ["example.com/slow"]}})
            site.binder.hold_back("pods", 5)
            site.delete("p")

        at_first_claim_write(site.binder, delete_unseen)
        site.add("p")
        await asyncio.sleep(2)
        site.add("q")
        await site.binds("q", within=6)

    ChurnSite().run(story)


@pytest.mark.parametrize("seed", range(2))
def test_no_bind_is_refused_under_churn(seed: int) -> None:
    async def story(site: ChurnSite) -> None:
        dice, ran = site.dice, set()

        def end(name: str) -> None:
            if (pod := site.pod(name)) is None:
                return
            if name in site.bound() and pod["status"].get("phase") != "Succeeded" and dice.random() < 0.5:
                site.finish(name)
                site.loop.call_later(dice.uniform(0, 3), end, name)
            else:
                site.delete(name)

        def end_soon(before: dict | None, request: dict | None) -> None:
            if before is None:
                site.loop.call_later(5 * 0.001 ** dice.random(), end, request["metadata"]["name"])

        site.stored.listen("BindRequest", end_soon)
        site.stored.listen("Pod", lambda *_: ran.update(site.bound()))
        for one in site.replicas:
            one.rates = FaultRates(lagging_watch=0.05, late=0.1, longest_delay=3)
        # Most pods go before they run, and how many depends on the dice.
        number = 0
        while number < 80 or len(ran) <= 20:
            site.add(f"p{number}", dice.choice(list(ASKS)))
            number += 1
            while len(site.stored.of("Pod")) >= 12:
                await asyncio.sleep(0.5)
                assert site.loop.now < 1_000
        assert site.refusals == []

    ChurnSite(gpus=4, seed=seed).run(story)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("roles", [APART, TOGETHER])
@pytest.mark.parametrize("way", ["extended", "template"])
def test_a_pod_whose_binding_is_always_refused_leaves_the_device_to_a_younger_one(way, roles, restarts) -> None:
    async def story(site: ChurnSite) -> None:
        handle = site.server.handle

        def deny(method: str, path: str, *rest):
            return (403, {"message": "denied"}) if "/pods/old/binding" in path else handle(method, path, *rest)

        site.server.handle = deny
        site.add("old", way)
        await asyncio.sleep(2)
        if restarts:
            site.scheduler.kill()
        site.add("young", way)
        if restarts:
            site.scheduler.start()
        await asyncio.sleep(28)
        assert site.bound() == {"young"}

    ChurnSite(roles).run(story)
