"""A namespace for one test.

The namespace controller would go through every kind several times, which costs more than most tests. So it is kept out,
and only the kinds that the operator and `dra` read are removed. The namespace stays, terminating: it takes nothing new.
"""

import uuid
from collections.abc import Iterator
from contextlib import contextmanager

from dra_controlplane.client import NOT_FOUND, ApiClient, ApiError, path_of
from dra_scheduling.model.kinds import REGISTRY

# There is no kubelet to end a pod that is bound, and a Job would leave its pods behind.
AT_ONCE = {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}
READ = tuple(f"{version}/{kind.plural}" for kind in REGISTRY if kind.is_namespaced for version in kind.api_versions)


@contextmanager
def own_namespace(api: ApiClient) -> Iterator[str]:
    """The name of a new namespace, which is emptied afterwards without waiting for finalizers."""
    name = f"test-{uuid.uuid4().hex[:8]}"
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
    api.create(namespace)
    yield name
    api.put(api.get("v1/namespaces", name) | {"spec": {"finalizers": []}}, subresource="finalize")
    api.delete("v1/namespaces", name)
    api.delete_each("v1/pods", namespace=name, options=AT_ONCE)
    for resource in READ:
        try:
            api.request("DELETE", path_of(resource, namespace=name), AT_ONCE)
        except ApiError as error:
            if error.code != NOT_FOUND:
                raise
