"""The Node of a NodeClaim, for the role kwok and for simulations."""

from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import INITIALIZED_LABEL, REGISTERED_LABEL
from dra_scheduling.nodeclaims.conditions import UNREGISTERED_TAINT
from dra_scheduling.provisioning.launched_node import launched_node
from dra_scheduling.wire import read_as

SPEC = {
    "nodeClassRef": {"group": "dra-scheduler.dev", "kind": "NodeClass", "name": "default"},
    "requirements": [],
    "taints": [{"key": "gpu", "effect": "NoSchedule"}],
    "startupTaints": [{"key": "booting", "effect": "NoSchedule"}],
}
CLAIM = read_as(NodeClaim, {"metadata": {"name": "n", "uid": "u"}, "spec": SPEC})


def test_a_node_registers_with_all_taints_and_nothing_of_its_claims_identity() -> None:
    node = launched_node(CLAIM, {"a": "b"}, "cloud://n", (), is_initialized=False)

    assert node.metadata == ObjectMeta(name="n", labels={"a": "b"})
    assert [one.key for one in node.spec.taints] == ["gpu", "booting", UNREGISTERED_TAINT.key]


def test_an_initialized_node_says_so_and_has_only_the_lasting_taints() -> None:
    node = launched_node(CLAIM, {}, "cloud://n", (), is_initialized=True)

    assert node.metadata.labels == {REGISTERED_LABEL: "true", INITIALIZED_LABEL: "true"}
    assert [one.key for one in node.spec.taints] == ["gpu"]
