"""The room that another scheduler sees: it knows bound pods and allocated claims, and none of our decisions.

An event only stores its object. Amounts and devices are counted when somebody asks, which few clusters ever do.
"""

from collections.abc import Mapping

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Ledger, Source, held_by
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.node_state import NodeState, PodCharge, charge_of


class StoredRoom:
    """Nodes and devices as the API server has them."""

    def __init__(self, pools: PoolIndex) -> None:
        self.nodes: dict[str, Node] = {}
        self.claims: dict[ObjectKey, ResourceClaim] = {}
        self._pools = pools
        self._pods: dict[str, dict[ObjectKey, Pod]] = {}
        self._states: dict[str, NodeState] = {}
        self._ledger: Ledger | None = None

    def set_node(self, name: str, node: Node | None) -> None:
        """Take over a node, or with None forget it."""
        exchange(self.nodes, name, node)
        self._states.pop(name, None)

    def pods_on(self, node: str) -> Mapping[ObjectKey, Pod]:
        """Return the pods that take room on the node."""
        return self._pods.get(node) or {}

    def set_pod(self, node: str, key: ObjectKey, pod: Pod | None) -> None:
        """Let a pod take room on the node, or with None give it back."""
        pods = self._pods.setdefault(node, {})
        before = pods.pop(key, None)
        if pod is not None:
            pods[key] = pod
        elif not pods:
            del self._pods[node]
        if (state := self._states.get(node)) is not None:
            if before is not None:
                state.give_back(state.charges.pop(str(key)))
            if pod is not None:
                state.take(state.charges.setdefault(str(key), _charge(pod)))

    def set_claim(self, key: ObjectKey, claim: ResourceClaim | None) -> None:
        """Take over a claim, or with None forget it."""
        exchange(self.claims, key, claim)
        if self._ledger is not None:
            _book(self._ledger, key, claim)

    def state(self, name: str) -> NodeState | None:
        """Return the node with what its bound pods leave free."""
        if name not in self._states and (node := self.nodes.get(name)) is not None:
            self._states[name] = NodeState(node, {str(key): _charge(pod) for key, pod in self.pods_on(name).items()})
        return self._states.get(name)

    def ledger_for(self, state: NodeState) -> Ledger:
        """Return the devices in claims, with what they draw from the counters that the node reaches."""
        if self._ledger is None:
            self._ledger = Ledger()
            for key, claim in self.claims.items():
                _book(self._ledger, key, claim)
        for pool in self._pools.on_node(state.place):
            self._pools.teach(pool.key, self._ledger)
        return self._ledger


def _charge(pod: Pod) -> PodCharge:
    return charge_of(pod, pod.status.taken_of_node)


def _book(ledger: Ledger, key: ObjectKey, claim: ResourceClaim | None) -> None:
    allocation = None if claim is None else claim.status.allocation
    ledger.put(Source("claim", str(key)), None if allocation is None else held_by(str(key), allocation))
