"""The index of failed binds: it follows each change, and that costs no more if other jobs have failed too."""

from random import Random

from msgspec.structs import asdict

from dra_scheduling.model.crds.bind_faults import BindFault
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.cluster_clock import ClusterClock
from dra_scheduling.state.failed_binds import FailedBind, FailedBinds
from dra_scheduling.state.node_sources import MachineSource


def failure(pod: int, job: str, node: str, time: float) -> FailedBind:
    whose = {"pod": ObjectKey("default", f"p{pod}"), "uid": f"uid-{pod}", "job": job, "controller": "owner"}
    return FailedBind(**whose, node=node, fault=BindFault.BINDING, first=time, last=time, source=MachineSource(node))


def test_the_answers_after_any_changes_are_those_of_a_recount():
    dice, clock = Random(0), ClusterClock()
    clock.now = 0.0
    binds = FailedBinds(clock, lambda _, uid: uid != "uid-0")
    for _ in range(400):
        clock.now += dice.choice([0, 20, 300])
        pod, node = dice.randrange(6), f"n{dice.randrange(3)}"
        job = f"job{pod // 2}"
        match dice.randrange(8):
            case 0:
                binds.forget_node(node)
            case 1:
                binds.succeeded(job, f"uid-{pod}", node)
            case 2:
                binds.keep_only(binds)
            case _:
                binds.add(failure(pod, job, node, clock.now))

        known = sorted(binds, key=lambda one: (one.last, one.uid))
        for name in (job, "owner"):
            last = {one.node: one for one in known if name in {one.job, one.controller} and not one.is_gone}
            assert set(binds.latest(name)) == set(last.values())
            closed = {one.source for one in known if name in {one.job, one.controller} and one.closed_until}
            assert {source for _, source in binds.sources(name)} == closed - {None}
        ends = (end for one in known for end in (one.closed_until, one.buys_from, one.changes_pool_from))
        assert binds.next_end() == min((end for end in ends if end > clock.now), default=None)
        opening = {one for one in known if binds.is_closed(one) and one.closed_until <= clock.now + 60}
        assert set(binds.opening_by(clock.now + 60)) == opening


def test_a_failure_does_not_read_those_of_other_jobs():
    clock = ClusterClock()
    clock.now, reads = 0.0, []

    class Counted(FailedBind, frozen=True):
        def __getattribute__(self, name):
            reads.append(name)
            return super().__getattribute__(name)

    binds = FailedBinds(clock, lambda *_: True)
    binds.add(Counted(**asdict(failure(0, "other", "n0", 0.0))))
    reads.clear()

    binds.add(own := failure(1, "job", "n1", 0.0))

    assert (binds.latest("job"), binds.next_end(), reads) == ([own], None, [])
