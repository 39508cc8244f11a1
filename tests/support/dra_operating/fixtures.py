"""Fixtures of the tests that start operators of their own, in place of those that other tests share."""

from collections.abc import Iterator

import pytest

from dra_cluster.operators import Operators
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.client import ApiClient, path_of
from dra_controlplane.installation import DEVELOPMENT, OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT, resources
from dra_controlplane.server import ControlPlane
from dra_operating.processes import ALL_ROLES


@pytest.fixture(scope="session")
def account_of_all_roles(api: ApiClient, installed: None) -> None:
    """It has the rights that the development overlay gives the scheduler's account, which keeps its own."""
    account = {"kind": "ServiceAccount", "name": ALL_ROLES, "namespace": OPERATOR_NAMESPACE}
    api.create(
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ALL_ROLES}}, namespace=OPERATOR_NAMESPACE
    )
    for one in resources(DEVELOPMENT):
        if any(subject["name"] == SCHEDULER_ACCOUNT for subject in one.get("subjects", ())):
            metadata = one["metadata"] | {"name": f"{ALL_ROLES}-{one['metadata']['name']}"}
            api.create(one | {"metadata": metadata, "subjects": [account]})


@pytest.fixture
def replicas(
    control_plane: ControlPlane, ground: World, proxy: Proxy, nobody_else: None, account_of_all_roles: None
) -> Iterator[Operators]:
    """Adds operators that end with the test. They find no Lease and leave none."""
    leases = path_of("coordination.k8s.io/v1/leases", namespace=OPERATOR_NAMESPACE)
    ground.api.request("DELETE", leases)
    with Operators(control_plane, proxy, tls=True) as operators:
        yield operators
    ground.api.request("DELETE", leases)
