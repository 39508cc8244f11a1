"""The binder checks a request to release the claim of a PodGroup before it carries it out."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_binder.claim_locks import ClaimLocks
from dra_binder.rollback import release_as_asked
from dra_binding.gang_world import GangWorld
from dra_scheduling.model.crds.bindrequests import GroupClaims
from dra_scheduling.model.metadata.claim_releases import ClaimRelease
from dra_scheduling.model.pods import PodSchedulingGroup


@pytest.mark.parametrize(
    ("phase", "version", "is_done", "consumers"),
    [("Failed", "", True, []), ("Failed", "1", True, ["g"]), ("Running", "", False, ["g"])],
)
def test_only_an_unchanged_and_unused_claim_is_released(
    phase: str, version: str, *, is_done: bool, consumers: list[str]
) -> None:
    world = GangWorld()
    world.add_member("a", None, group_claims=GroupClaims("g", "uid-g", ("shared",)))
    world.finish()
    pod, claim = world.pod("a"), world.claim("shared")
    spec = replace(pod.spec, scheduling_group=PodSchedulingGroup("g"))
    world.server.put(replace(pod, spec=spec, status=replace(pod.status, phase=phase)))
    asked = ClaimRelease(claim.key, version or claim.metadata.resource_version, "uid-g")

    assert asyncio.run(release_as_asked(world.ports.claims, world.ports.view, ClaimLocks(), asked)) == is_done

    assert world.consumers("shared") == consumers
