"""Replicas share one spec and one charge, but only as far as the rest of each pod lets them."""

from dra_scheduling.model.pods import ContainerExtendedResourceRequest, Pod
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.wire import read_as
from dra_scheduling.wire.interning import drop_plain_volumes

GPU = "example.com/gpu"


def replica(name, volumes=(), **metadata):
    spec = {"containers": [{"name": "main", "resources": {"limits": {GPU: "1"}}}], "volumes": list(volumes)}
    return read_as(Pod, {"metadata": {"name": name, **metadata}, "spec": spec})


def test_pending_replicas_have_one_charge_once_their_tokens_are_dropped():
    first, second = (replica(name, [{"name": f"token-{name}", "projected": {}}]) for name in "ab")
    drop_plain_volumes(first)
    drop_plain_volumes(second)
    assert first.spec is second.spec
    assert charge_of(first) is charge_of(second)


def test_a_replica_does_not_get_the_charge_of_one_that_differs_outside_of_its_spec():
    daemon = replica("b", ownerReferences=[{"kind": "DaemonSet", "name": "d", "controller": True}])
    going, served = replica("c", deletionTimestamp="2026-01-01T00:00:00Z"), replica("d")
    usual = charge_of(replica("a"))
    assert charge_of(daemon).is_daemon
    assert charge_of(going).is_going
    assert charge_of(served, (), (ContainerExtendedResourceRequest("main", GPU, "r"),)).from_dra == (GPU,)
    assert charge_of(replica("e")) == usual
