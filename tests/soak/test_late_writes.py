"""A binder that stands still past its Lease wakes up with a write in its hand."""

import asyncio

from dra_kube.api import MERGE_PATCH
from dra_soak.network import NO_FAULTS, FaultRates
from dra_soak.small_site import SmallSite

REQUEST = "/apis/scheduling.run.ai/v1alpha2/namespaces/default/bindrequests/p"
ROLES = "scheduler,binder"


def test_its_binding_fails_once_the_next_leader_has_undone_the_claims() -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]

        def pause_at_the_binding(_: str, path: str) -> None:
            if path.endswith("/binding"):
                first.before_write = None
                first.pause(40)

        first.before_write = pause_at_the_binding
        site.add_pod("p")
        await asyncio.sleep(1)
        assert site.devices() == ["gpu-0"]
        site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"unschedulable": True}}, MERGE_PATCH)
        site.server.call("DELETE", REQUEST)
        await asyncio.sleep(35)
        assert site.devices() == []
        await asyncio.sleep(10)
        assert not site.bound()

    SmallSite(gpus=1, DRA_ROLES=ROLES).run(story)


def test_a_binding_without_an_answer_is_revoked_before_its_claims_are_undone() -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]

        def fail_bindings(_: str, path: str) -> None:
            # Half of these are carried out all the same, up to ten minutes later.
            first.rates = FaultRates(failed=1, longest_delay=600) if path.endswith("/binding") else NO_FAULTS
            site.loop.call_soon(setattr, first, "rates", NO_FAULTS)
            site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"unschedulable": True}}, MERGE_PATCH)

        for name in "pqrs":
            site.add_pod(name)
        first.before_write = lambda method, path: "/binding" in path and fail_bindings(method, path)
        await asyncio.sleep(650)
        assert first.counts["failed"]
        assert len(site.bound()) == len(site.devices())

    SmallSite(DRA_ROLES=ROLES, DRA_LEASE_SECONDS="300", DRA_BACKOFF_LIMIT="1").run(story)


def test_its_undo_fails_once_the_next_leader_has_bound_the_pod() -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]

        def refuse_bindings_and_pause_at_the_undo(method: str, path: str) -> None:
            first.rates = FaultRates(conflict=1) if path.endswith("/binding") else NO_FAULTS
            if method == "DELETE" and "/resourceclaims/" in path:
                first.before_write = None
                first.pause(40)

        first.before_write = refuse_bindings_and_pause_at_the_undo
        site.add_pod("p")
        await asyncio.sleep(90)
        (claim,) = site.server.objects("resourceclaims").values()
        assert first.counts["pause"] == 1
        assert site.bound() == {"p"}
        assert "deletionTimestamp" not in claim["metadata"]

    SmallSite(gpus=1, DRA_ROLES=ROLES).run(story)
