"""Where a role's Lease is, and how often it is renewed: all that one needs to see whether it is held."""

# Parts of the time for which others keep away after a renewal. The holder gives up well before anybody may take over.
RENEW_PART = 2 / 3
RETRY_PART = 2 / 15


def lease_name(role: str) -> str:
    """Return the name of a role's Lease, which the role's rights are limited to."""
    return f"dra-{role}"


def leases_path(namespace: str) -> str:
    """Return the path of the Leases in a namespace."""
    return f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
