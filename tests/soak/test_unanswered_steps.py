"""A step of a NodeClaim whose write arrives and gets no answer is not taken again, and is told all the same."""

import asyncio

from dra_soak.cluster_objects import instance_type, node_pool
from dra_soak.network import NO_FAULTS, FaultRates
from dra_soak.small_site import SmallSite


def test_both_back_offs_of_a_type_get_their_event_in_order_although_no_write_of_them_is_answered() -> None:
    async def story(site: SmallSite) -> None:
        leader, told = site.replicas[0], []

        def lose_the_answer(_: str, path: str) -> None:
            if "/instancetypes/" in path:
                leader.rates = FaultRates(unanswered=1.0)
                asyncio.get_running_loop().call_soon(setattr, leader, "rates", NO_FAULTS)

        def note(change) -> None:
            if change.after and change.after.get("reason") == "RegistrationFailure":
                told.append(change.after["message"].partition(": ")[2].partition(" until")[0])

        leader.before_write = lose_the_answer
        site.server.store.listeners.append(note)
        site.add_pod("p")
        await asyncio.sleep(60)
        assert told == ["its type is not used in a (on-demand)", "its type is not used"]

    site, kind, pool = SmallSite(gpus=0, DRA_REGISTRATION_TIMEOUT_SECONDS="2"), instance_type(), node_pool(2)
    kind["spec"]["offerings"] = [{"zone": zone, "price": price} for zone, price in zip("abc", "123", strict=True)]
    pool["spec"]["template"]["metadata"]["annotations"] = {"kwok.dra-scheduler.dev/never": "register"}
    site.server.put(kind)
    site.server.put(pool)
    site.run(story)
