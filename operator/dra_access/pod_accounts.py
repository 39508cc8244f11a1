"""The service account of the pod that this process runs in, as the official client finds it."""

import os
from pathlib import Path
from typing import Any

from kubernetes.client import Configuration
from kubernetes.config import ConfigException
from kubernetes.config.incluster_config import InClusterConfigLoader

from dra_access.entries import ClusterEntry, Context, UserEntry
from dra_access.errors import NoAccessError

# Only where kubelet gave no address: the name needs cluster DNS, whose pods may be waiting for a node.
BY_NAME = {"KUBERNETES_SERVICE_HOST": "kubernetes.default.svc", "KUBERNETES_SERVICE_PORT": "443"}


def account_in(folder: Path) -> Context:
    """Return the context of the account whose files kubelet has put into the folder. Raises `NoAccessError`."""
    token, authority, namespace = (folder / name for name in ("token", "ca.crt", "namespace"))
    address = {name: os.environ.get(name, "") for name in BY_NAME}
    found = Configuration()
    try:
        loader: Any = InClusterConfigLoader
        loader(str(token), str(authority), environ=address if all(address.values()) else BY_NAME).load_and_set(found)
        own = os.environ.get("POD_NAMESPACE") or (namespace.read_text().strip() if namespace.exists() else "")
    except (ConfigException, OSError) as error:
        raise NoAccessError(f"the service account of the pod cannot be used: {error}") from None
    cluster = ClusterEntry(server=found.host, certificate_authority=str(authority))
    user = UserEntry(token_file=str(token))
    return Context(cluster=cluster, user=user, namespace=own, source="the pod's service account")
