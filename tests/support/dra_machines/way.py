"""A way to get machines: who launches the NodeClaims of a life, and the stand-in for the cloud behind it."""

from collections.abc import Mapping, Sequence

from dra_cluster.operators import RunningOperator
from dra_controlplane.client import Json
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.server import ControlPlane
from dra_machines.site import Site, own_node_class


class Way:
    """All methods are called from one thread. Their defaults suit a provider of our own NodeClaims."""

    roles: tuple[str, ...] = ("scheduler", "binder", "nodeclaims")
    settings: Mapping[str, str] = {}
    """For every role. Those of a life go before them."""

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        """The control plane of the pods and nodes, with our CRDs and rights."""

    def operator(self, role: str, settings: Mapping[str, str]) -> RunningOperator:
        """A process for one role, with the rights that are shipped for it."""
        login = self.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, f"dra-{role}")
        return RunningOperator(
            role, kubeconfig=login, folder=self.plane.folder, settings={**settings, "DRA_ROLES": role}
        )

    def begin(self, sites: Sequence[Site], settings: Mapping[str, str]) -> None:
        """Called before lives are played side by side."""

    def prepare(self, site: Site) -> None:
        """Creates the life's NodePool, and whatever that needs."""
        site.create_pool(site.name, own_node_class(site.name))

    def offering(self, site: Site, type_name: str, zone: str) -> Json:
        """More fields for an offering of an InstanceType that is about to be created."""
        return {}

    def sync(self, site: Site) -> None:
        """Lets the cloud do what is due and `site.step` allows. A new Node needs the label of its instance type."""

    def counts(self, kind: str, value: Json) -> bool:
        """Whether a life is to see this object of its own."""
        return True

    def check(self, site: Site, kind: str, value: Json) -> None:
        """Raises `AssertionError` if an object of the life may never be as it is now."""

    def do(self, site: Site, action: str, value: object) -> None:
        """An entry of a step's `do`."""
        raise AssertionError(f"this way cannot do {action}")

    def differences(self, site: Site) -> list[str]:
        """How the cloud differs from `site.step`: from its `expect`, and from being empty if it has no `nodeclaims`."""
        return []
