"""The instance types that can be launched, and which provider an offering or a NodeClaim belongs to."""

from collections.abc import Iterator

from msgspec.structs import replace

from dra_operator.providers.machine_port import MachineOrder
from dra_scheduling.basics.features import Features
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, INSTANCE_TYPE_LABEL, ZONE_LABEL, Expanded, expand
from dra_scheduling.model.crds.instancetypes import InstanceOffering, InstanceType
from dra_scheduling.model.crds.nodeclaims import PROVIDER_KEY, NodeClaim
from dra_scheduling.nodeclaims.conditions import INSTANCE, is_own

FINALIZER = INSTANCE
NODE_UIDS_KEY = "dra-scheduler.dev/node-uids"
"""On a NodeClaim that is being deleted: the nodes of its machine that do not have it as their owner."""
KWOK = "kwok"
CLUSTER_API = "cluster-api"


def provider_of_offering(instance_type: InstanceType, offering: InstanceOffering) -> str:
    """Return the name of the one provider that makes machines of the offering."""
    return CLUSTER_API if offering.machine_deployment else instance_type.metadata.labels.get(PROVIDER_KEY) or KWOK


def provider_of_claim(claim: NodeClaim) -> str | None:
    """Return the name of the provider that has taken the NodeClaim: empty for a stranger, None while it is free."""
    if not is_own(claim):
        return ""
    is_held, said = FINALIZER in claim.metadata.finalizers, claim.status.provider_id
    if not is_held and not said:
        # An annotation alone may have come from a NodePool's template.
        return None
    # Earlier releases wrote no annotation, and neither does a provider with a launcher of its own.
    return claim.metadata.annotations.get(PROVIDER_KEY) or (KWOK if said in {"", f"{KWOK}://{claim.name}"} else "")


def is_decided(claim: NodeClaim) -> bool:
    """Whether the NodeClaim says already which machine it gets."""
    named = (INSTANCE_TYPE_LABEL, ZONE_LABEL, CAPACITY_TYPE_LABEL)
    return FINALIZER in claim.metadata.finalizers and all(key in claim.metadata.labels for key in named)


class LaunchableTypes:
    """The InstanceTypes that are sound, each made ready once."""

    def __init__(self, features: Features) -> None:
        self._features = features
        self._types: dict[str, tuple[InstanceType, Expanded]] = {}

    def apply(self, value: InstanceType) -> bool:
        """Take over a type, and return whether its machines have changed; one that is not sound cannot be had."""
        result = expand(value, self._features)
        before = self._types.pop(value.name, None)
        if not isinstance(result, Expanded):
            return False
        self._types[value.name] = (value, result)
        return before is None or before[1] is not result or before[0].metadata.labels != value.metadata.labels

    def remove(self, name: str) -> None:
        """Forget the object of that name."""
        self._types.pop(name, None)

    def of_class(self, node_class: str) -> tuple[Expanded, ...]:
        """Return the types of a node class, by the names of their objects."""
        return tuple(expanded for _, expanded in self._in_class(node_class))

    def of_provider(self, node_class: str, provider: str) -> tuple[Expanded, ...]:
        """Return the types of a node class with the offerings of one provider only."""
        return tuple(
            replace(expanded, offerings=own)
            for value, expanded in self._in_class(node_class)
            if (own := tuple(one for one in expanded.offerings if provider_of_offering(value, one) == provider))
        )

    def provider(self, expanded: Expanded, offering: InstanceOffering) -> str:
        """Return whose offering it is, of a type that `of_class` has returned."""
        return next(provider_of_offering(value, offering) for value, one in self._types.values() if one is expanded)

    def launched(self, claim: NodeClaim) -> Expanded | None:
        """Return the type that the NodeClaim's labels name."""
        return next((expanded for _, expanded in self._named(claim)), None)

    def order(self, claim: NodeClaim, provider: str) -> MachineOrder | None:
        """Return the machine that the NodeClaim's labels name, None where the provider has no such offering."""
        place = tuple(map(claim.metadata.labels.get, (ZONE_LABEL, CAPACITY_TYPE_LABEL)))
        orders = (
            MachineOrder(claim=claim, instance_type=value, offering=one)
            for value, expanded in self._named(claim)
            for one in expanded.offerings
            if (one.zone, one.capacity_type) == place and provider_of_offering(value, one) == provider
        )
        return next(orders, None)

    def _named(self, claim: NodeClaim) -> Iterator[tuple[InstanceType, Expanded]]:
        name = claim.metadata.labels.get(INSTANCE_TYPE_LABEL)
        return (one for one in self._in_class(claim.spec.node_class_ref.name) if one[1].name == name)

    def _in_class(self, node_class: str) -> Iterator[tuple[InstanceType, Expanded]]:
        return (self._types[name] for name in sorted(self._types) if self._types[name][0].belongs_to(node_class))
