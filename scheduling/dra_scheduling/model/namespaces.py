"""Namespaces (v1), of which only the labels are read."""

from dra_scheduling.model.base import ClusterScopedObject

ADMIN_ACCESS_LABEL = "resource.kubernetes.io/admin-access"
OPT_IN_LABEL = "dra-scheduler.dev/opt-in"
EXEMPT_LABEL = "dra-scheduler.dev/exempt"
"""On a namespace or a pod whose scheduler admission is not to change."""
NAMESPACE_QUEUE_LABEL = "dra-scheduler.dev/queue"


class Namespace(ClusterScopedObject, frozen=True):
    """A namespace."""

    @property
    def allows_admin_access(self) -> bool:
        """Whether its claims may ask for admin access."""
        return self.metadata.labels.get(ADMIN_ACCESS_LABEL) == "true"

    @property
    def queue(self) -> str:
        """The queue of its pods that name none, empty if it has none."""
        return self.metadata.labels.get(NAMESPACE_QUEUE_LABEL, "")

    @property
    def has_opted_in(self) -> bool:
        """Whether admission gives its new pods to this scheduler."""
        return self.metadata.labels.get(OPT_IN_LABEL) == "true" and not self.is_exempt

    @property
    def is_exempt(self) -> bool:
        """Whether admission gives none of its pods to this scheduler."""
        return self.metadata.labels.get(EXEMPT_LABEL) == "true"
