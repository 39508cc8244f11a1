"""Launches that fail, over time: the loop plans, a provider chooses and answers, and the life cycle backs off."""

import pytest
from msgspec.structs import replace

from dra_operating.planning import World, said
from dra_operating.supply import cpu_pod, node_pool
from dra_scheduling.basics.times import time_of
from dra_scheduling.instancetypes import ZONE_LABEL, expand
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims import ChangeStatus, ChangeType, Delete, NodeClaimSituation, NodeSlices, Wait, next_step
from dra_scheduling.nodeclaims.cheapest_offering import chosen
from dra_scheduling.nodeclaims.launch_failures import succeeded
from dra_scheduling.wire import read_as

ANSWER = "QuotaExceeded: only 0 GPUs are left"


class Cloud:
    """One pod, a type in three zones of rising price, and a provider that launches nothing."""

    def __init__(self, **spec):
        offerings = [{"zone": zone, "price": price} for price, zone in enumerate("abc", 1)]
        raw = {"metadata": {"name": "t"}, "spec": {"offerings": offerings, "capacity": {"cpu": 8}, **spec}}
        self.kind = read_as(InstanceType, raw)
        self.world = World()
        self.world.put(node_pool(), self.kind, cpu_pod("p"))
        self.told: list[str] = []
        self.notices = []

    def ordered(self) -> NodeClaim:
        """The next NodeClaim, whenever it comes, with the offering that a provider chooses for it."""
        world = self.world
        while not (made := world.decide()).node_claims:
            self.told += [one.message for one in made.outcomes]
            world.now += world.pause()
        claim = world.settle(*made.node_claims)
        labels = claim.metadata.labels | chosen(claim, [expand(self.kind)]).labels
        claim = replace(claim, metadata=replace(claim.metadata, labels=labels, creation_timestamp=time_of(world.now)))
        world.put(claim)
        return claim

    def answer(self, claim: NodeClaim, status: str) -> NodeClaim:
        reason, message = ANSWER.split(": ")
        now = time_of(self.world.now)
        return self.world.show(claim, conditions=(Condition("Launched", status, reason, message, now),))

    def step(self, claim: NodeClaim):
        now = time_of(self.world.now)
        return next_step(
            NodeClaimSituation(claim=claim, nodes=(), slices=NodeSlices(), now=now, instance_type=self.kind)
        )

    def fail(self, status: str = "False") -> str:
        """Let the next launch be refused, or hang (`Unknown`), until its NodeClaim is gone; return its zone."""
        claim = self.answer(self.ordered(), status)
        while not isinstance(step := self.step(claim), Delete):
            self.notices += step.notices
            match step:
                case Wait():
                    self.world.now += 60
                case ChangeStatus():
                    claim = self.world.show(claim, conditions=step.status.conditions)
                case ChangeType():
                    self.count(step)
        self.notices += step.notices
        self.world.remove(claim)
        return claim.metadata.labels[ZONE_LABEL]

    def count(self, step: ChangeType) -> None:
        status = replace(
            self.kind.status,
            launch_failures=step.failures,
            launch_retry_after=step.retry_after,
            launch_failed_offerings=step.offerings,
            launch_failure_message=step.message,
        )
        self.kind = replace(self.kind, status=status)
        self.world.put(self.kind)


@pytest.mark.parametrize(("status", "spec"), [("False", {}), ("Unknown", {}), ("Unknown", {"launchTimeout": "45m"})])
def test_each_offering_gets_its_turn_and_a_round_counts_once(status, spec):
    cloud = Cloud(**spec)

    tried = [(cloud.fail(status), cloud.kind.status.launch_failures) for _ in range(7)]

    assert tried == [("a", 1), ("b", 1), ("c", 1), ("a", 2), ("b", 2), ("c", 2), ("a", 3)]
    assert all(ANSWER in one.message for one in cloud.notices if one.is_for_pods)
    assert sum(one.is_for_pods for one in cloud.notices) == len(tried)


def test_when_all_offerings_have_failed_the_pod_is_told_why_and_waits():
    cloud = Cloud()
    for _ in "abc":
        cloud.fail()
    until = cloud.kind.status.launch_retry_after

    claim = cloud.ordered()

    assert f"failed to launch lately, next try at {until} ({ANSWER})" in cloud.told[-1]
    assert claim.metadata.creation_timestamp >= until


@pytest.mark.parametrize(("spec", "seconds"), [({}, 300), ({"launchTimeout": "1h30m"}, 5_400)])
def test_a_launch_has_the_time_that_its_type_gives_it(spec, seconds):
    cloud = Cloud(**spec)
    claim = cloud.answer(cloud.ordered(), "Unknown")

    assert cloud.step(claim) == Wait(until=time_of(cloud.world.now + seconds))
    cloud.world.now += seconds
    late = cloud.step(claim).status.conditions[0]
    assert (late.reason, late.message) == ("LaunchTimeout", f"the launch did not end within {seconds} s: {ANSWER}")


def test_a_waiting_pod_shows_what_the_provider_says_for_as_long_as_it_says_so():
    cloud = Cloud()
    claim = cloud.ordered()
    plain = f"waits for NodeClaim {claim.name} (NodePool general, t)"

    cloud.answer(claim, "Unknown")
    assert said(cloud.world.rest()) == f"{plain}, which is not launched yet: {ANSWER}"
    cloud.answer(claim, "True")
    assert said(cloud.world.rest()) == plain


def test_only_a_machine_that_was_asked_for_after_the_failure_ends_the_row():
    cloud = Cloud()
    cloud.fail()
    before = cloud.kind.status
    cloud.world.now += 30
    later = cloud.answer(cloud.ordered(), "True")
    sibling = replace(later, metadata=replace(later.metadata, creation_timestamp=time_of(cloud.world.now - 60)))

    assert succeeded(cloud.kind, sibling, Failure.LAUNCH) is None
    cloud.count(succeeded(cloud.kind, later, Failure.LAUNCH))
    assert cloud.kind.status == replace(before, launch_failures=0)


def test_a_failed_machine_that_never_goes_does_not_block_its_offering_for_ever():
    cloud = Cloud()
    stuck = cloud.answer(cloud.ordered(), "False")
    cloud.world.put(replace(stuck, metadata=replace(stuck.metadata, deletion_timestamp=time_of(cloud.world.now))))

    second = cloud.ordered()
    cloud.world.now += 300
    cloud.world.remove(second)

    assert [one.metadata.labels[ZONE_LABEL] for one in (second, cloud.ordered())] == ["b", "a"]
