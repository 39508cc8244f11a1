"""Machines that never become nodes: one for each rest of their type, other types meanwhile."""

from datetime import UTC, datetime, timedelta

from dra_cluster.faults import Match
from dra_cluster.mirror import EVENTS
from dra_cluster.proxy import Proxy
from dra_cluster.scene import Scene
from dra_controlplane.client import path_of
from dra_controlplane.waiting import clock

SETTINGS = {"registration_timeout_seconds": "2"}
CREATE = Match(method="POST", path=r"/nodeclaims$")
FAILURE = "RegistrationFailure"


def failures(scene: Scene, kind: str) -> int:
    return int(scene.type_status(kind).get("registrationFailures") or 0)


def until_failed(scene: Scene, kind: str, count: int) -> None:
    """Waits until machines of a type have failed so many times in a row."""
    scene.world.mirror.until(lambda: failures(scene, kind) == count, f"{count} failures of {kind}")


def rest_until(scene: Scene, kind: str, seconds: float) -> None:
    """Lets a type rest for so long from now on."""
    end = (datetime.fromtimestamp(clock().time_of_day(), UTC) + timedelta(seconds=seconds)).strftime(
        "%Y-%m-%dT%H:%M:%SZ"
    )
    scene.world.api.patch(
        path_of("dra-scheduler.dev/v1alpha1/instancetypes", kind, subresource="status"),
        {"status": {"registrationRetryAfter": end}},
    )


def test_a_machine_that_never_registers_costs_one_for_each_rest_of_its_type_while_others_are_tried(
    scene: Scene, proxy: Proxy
) -> None:
    scene.open_pool(faults={"never": "register"})
    cheap = scene.machine("cheap")
    dear = scene.machine("dear", price=9)
    before = len(proxy.writes(CREATE))
    scene.pod("train", limits={"cpu": 1})
    until_failed(scene, cheap, 1)
    until_failed(scene, dear, 1)
    scene.until_nothing_remains()
    scene.world.pending("train", "no new node", "failed to become usable nodes lately, next try at")
    assert len(proxy.writes(CREATE)) - before == 2
    # Nothing changes at the end of the rest.
    rest_until(scene, cheap, 4)

    until_failed(scene, cheap, 2)
    assert failures(scene, dear) == 1
    assert len(proxy.writes(CREATE)) - before == 3


def test_another_zone_is_tried_before_the_whole_type_is_backed_off(scene: Scene) -> None:
    scene.open_pool(faults={"never": "register"})
    kind = scene.machine("flaky")
    offerings = [{"zone": zone, "price": price} for zone, price in (("a", "1"), ("b", "2"), ("c", "3"))]
    scene.api.patch(path_of("dra-scheduler.dev/v1alpha1/instancetypes", kind), {"spec": {"offerings": offerings}})
    scene.pod("train", limits={"cpu": 1})

    def back_offs() -> list[str]:
        # Both are told in one Event, so the second message replaces the first.
        events = (one for _, one in scene.world.mirror.history(EVENTS, "default"))
        ours = (one for one in events if (one["involvedObject"].get("name"), one["reason"]) == (kind, FAILURE))
        return list(dict.fromkeys(one["message"].partition(": ")[2].partition(" until")[0] for one in ours))

    scene.world.mirror.until(lambda: "its type is not used" in back_offs(), f"the whole of {kind} to be backed off")
    assert back_offs() == ["its type is not used in a (on-demand)", "its type is not used"]

    scene.until_nothing_remains()
    scene.world.pending("train", "failed to become usable nodes lately, next try at")
