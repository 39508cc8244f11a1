"""The binder checks a request to release the claim of a PodGroup before it carries it out."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_binder.claim_locks import ClaimLocks
from dra_binder.rollback import release_as_asked
from dra_binding.gang_world import GangWorld
from dra_scheduling.model.crds.bindrequests import GroupClaims
from dra_scheduling.model.metadata.claim_releases import RELEASE_REQUESTED, ClaimRelease, releases_of, releases_text
from dra_scheduling.model.pods import PodCondition, PodSchedulingGroup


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


@pytest.mark.parametrize(("namespace", "is_named"), [("", True), ("other", False)])
def test_the_claim_is_found_although_a_pod_of_another_namespace_does_not_name_it(namespace, is_named) -> None:
    world = GangWorld()
    world.add_member("a", None, group_claims=GroupClaims("g", "uid-g", ("shared",)))
    world.finish()
    pod, claim = world.pod("a"), world.claim("shared")
    unrelated = replace(
        claim, metadata=replace(claim.metadata, name="free"), status=replace(claim.status, reserved_for=())
    )
    asked = ClaimRelease(claim.key, claim.metadata.resource_version, "uid-g")

    message = releases_text([asked], namespace or claim.key.namespace)

    status = replace(pod.status, conditions=(PodCondition(RELEASE_REQUESTED, "True", message=message),))
    waiting = replace(pod, spec=replace(pod.spec, node_name=""), status=status)
    assert ("shared" in message, releases_of(waiting, lambda: (unrelated, claim))) == (is_named, [asked])
