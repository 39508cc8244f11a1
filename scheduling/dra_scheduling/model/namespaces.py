"""Namespaces (v1), of which only the labels are read."""

from dra_scheduling.model.base import ClusterScopedObject

ADMIN_ACCESS_LABEL = "resource.kubernetes.io/admin-access"


class Namespace(ClusterScopedObject, frozen=True):
    """A namespace."""

    @property
    def allows_admin_access(self) -> bool:
        """Whether its claims may ask for admin access."""
        return self.metadata.labels.get(ADMIN_ACCESS_LABEL) == "true"
