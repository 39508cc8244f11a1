"""Where things are: which nodes a NodeClaim has, which pods are on them, and what concerns whom. Kept by events."""

from collections.abc import Iterable

from dra_operator.watch.cache import Cache
from dra_operator.watch.inverted_index import InvertedIndex
from dra_scheduling.basics.features import Features
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, Expanded, expand
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.nodeclaims import NodeSlices
from dra_scheduling.wire import KubernetesObject


class ClaimIndex:
    """An index of NodeClaims over the cache. `changed` and `removed` return the NodeClaims that an event concerns."""

    def __init__(self, cache: Cache, features: Features) -> None:
        self._cache = cache
        self._features = features
        self._nodes: InvertedIndex[str] = InvertedIndex()
        self._pods: InvertedIndex[str] | None = None
        self._pools: dict[str, NodePool] = {}
        self._claims_by_provider: InvertedIndex[str] = InvertedIndex()
        self._claims_by_type: InvertedIndex[str] = InvertedIndex()
        self._claims_by_pool: InvertedIndex[str] = InvertedIndex()
        self._types: InvertedIndex[str] = InvertedIndex()
        self.slices = NodeSlices(features)

    def changed(self, value: KubernetesObject) -> Iterable[str]:
        """Take note of an object that is in the cache."""
        match value:
            case Pod():
                return self._pod_changed(value.key, value.spec.node_name)
            case NodeClaim():
                return self._claim_changed(value)
            case Node():
                return self._node_changed(value.name, value.spec.provider_id)
            case ResourceSlice():
                return self._on_nodes(self.slices.apply(value))
            case InstanceType() | NodePool():
                return self._supply_changed(value)
            case _:
                return ()

    def removed(self, value: KubernetesObject) -> Iterable[str]:
        """Take note of an object that has left the cache."""
        match value:
            case NodeClaim():
                for index in (self._claims_by_provider, self._claims_by_type, self._claims_by_pool):
                    index.set(_key(value.name), ())
            case Node():
                return self._node_changed(value.name, "")
            case ResourceSlice():
                return self._on_nodes(self.slices.remove(value.metadata.name))
            case Pod():
                return self._pod_changed(value.key, "")
            case InstanceType():
                self._types.set(_key(value.name), ())
                return _names(self._claims_by_type.keys_with(value.instance_type))
            case NodePool():
                self._pools.pop(value.name, None)
            case _:
                pass
        return ()

    @property
    def has_machines(self) -> bool:
        """Whether any NodeClaim has a provider id. Without one, no node has a NodeClaim."""
        return len(self._claims_by_provider) > 0

    def nodes_of(self, claim: NodeClaim) -> tuple[Node, ...]:
        """Return the nodes with the NodeClaim's provider id.

        Of several NodeClaims with that id a node belongs to the one that registered it first: each of two would undo
        what the other one does to it, and the end of either would be that of its pods.
        """
        if not claim.status.provider_id:
            return ()
        found = self._cache.get_all(Node, self._nodes.keys_with(claim.status.provider_id))
        return tuple(node for node in found if self._owner_of(node) in {"", claim.metadata.uid})

    def pods_on(self, nodes: Iterable[Node]) -> tuple[Pod, ...]:
        """Return the pods that are bound to the nodes."""
        return self._cache.get_all(Pod, (key for node in nodes for key in self._pod_index().keys_with(node.name)))

    def type_of(self, claim: NodeClaim) -> tuple[InstanceType | None, Expanded | None]:
        """Return the type that was launched, as it is written and as it is understood; None for what is not known."""
        chosen = self.type_named(claim.metadata.labels.get(INSTANCE_TYPE_LABEL, ""), claim.spec.node_class_ref.name)
        if chosen is None:
            return None, None
        result = expand(chosen, self._features)
        return chosen, result if isinstance(result, Expanded) else None

    def type_named(self, name: str, node_class: str) -> InstanceType | None:
        """Return the type of a node class whose nodes are called so."""
        found = self._cache.get_all(InstanceType, self._types.keys_with(name))
        return next((one for one in found if one.belongs_to(node_class)), None)

    def pool_of(self, claim: NodeClaim) -> NodePool | None:
        """Return the pool of a NodeClaim, None where there is none."""
        return self._pools.get(claim.metadata.labels.get(NODE_POOL_LABEL, ""))

    def is_type(self, name: str) -> bool:
        """Whether the nodes of any type are called so."""
        return self._types.has(name)

    def claims_on(self, node: str) -> tuple[NodeClaim, ...]:
        """Return the NodeClaims of a node."""
        return self._cache.get_all(NodeClaim, map(_key, self._on_nodes((node,))))

    def namesakes(self, value: InstanceType) -> tuple[InstanceType, ...]:
        """Return the other types whose nodes have the same label."""
        found = self._cache.get_all(InstanceType, self._types.keys_with(value.instance_type))
        return tuple(one for one in found if one.name != value.name)

    def claims_of(self, pool: NodePool) -> tuple[NodeClaim, ...]:
        """Return the NodeClaims of a pool."""
        return self._cache.get_all(NodeClaim, self._claims_by_pool.keys_with(pool.name))

    def _claim_changed(self, claim: NodeClaim) -> tuple[str, ...]:
        key, labels, provider = _key(claim.name), claim.metadata.labels, claim.status.provider_id
        self._claims_by_provider.set(key, (provider,) if provider else ())
        if provider:
            self._pod_index()
        self._claims_by_type.set(key, (labels[INSTANCE_TYPE_LABEL],) if INSTANCE_TYPE_LABEL in labels else ())
        self._claims_by_pool.set(key, (labels[NODE_POOL_LABEL],) if NODE_POOL_LABEL in labels else ())
        return (claim.name,)

    def _supply_changed(self, value: InstanceType | NodePool) -> list[str]:
        if isinstance(value, InstanceType):
            self._types.set(_key(value.name), (value.instance_type,))
            return _names(self._claims_by_type.keys_with(value.instance_type))
        before = self._pools.get(value.name)
        self._pools[value.name] = value
        # Its status follows from its NodeClaims, and changes with each of them.
        if before is not None and (before.spec, before.metadata.annotations) == (
            value.spec,
            value.metadata.annotations,
        ):
            return []
        return _names(self._claims_by_pool.keys_with(value.name))

    def _node_changed(self, name: str, provider: str) -> list[str]:
        before = self._nodes.terms(_key(name))
        self._nodes.set(_key(name), (provider,) if provider else ())
        return [claim for one in before | self._nodes.terms(_key(name)) for claim in self._of_provider(one)]

    def _pod_index(self) -> InvertedIndex[str]:
        """Return the pods by node. They are indexed from the first machine on: many clusters never have one."""
        if self._pods is None:
            self._pods = InvertedIndex()
            for pod in self._cache.of_kind(Pod):
                self._pods.set(pod.key, (pod.spec.node_name,) if pod.spec.node_name else ())
        return self._pods

    def _pod_changed(self, key: ObjectKey, node: str) -> list[str]:
        if self._pods is None:
            return []
        nodes = self._pods.terms(key) | ({node} - {""}) if self.has_machines else ()
        self._pods.set(key, (node,) if node else ())
        return self._on_nodes(nodes, deleting_only=True) if nodes else []

    def _on_nodes(self, nodes: Iterable[str], *, deleting_only: bool = False) -> list[str]:
        found = [name for node in nodes for one in self._nodes.terms(_key(node)) for name in self._of_provider(one)]
        if not deleting_only:
            return found
        return [claim.name for claim in self._cache.get_all(NodeClaim, map(_key, found)) if claim.metadata.is_deleting]

    def _owner_of(self, node: Node) -> str:
        """Return the uid of the NodeClaim that the node belongs to, empty while there is none."""
        claims = self._cache.get_all(NodeClaim, self._claims_by_provider.keys_with(node.spec.provider_id))
        uids = {claim.metadata.uid for claim in claims}
        return next((owner.uid for owner in node.metadata.owner_references if owner.uid in uids), "")

    def _of_provider(self, provider: str) -> list[str]:
        return _names(self._claims_by_provider.keys_with(provider))


def _key(name: str) -> ObjectKey:
    return ObjectKey("", name)


def _names(keys: Iterable[ObjectKey]) -> list[str]:
    return [key.name for key in keys]
