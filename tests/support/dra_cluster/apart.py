"""A control plane with every gate and API on that tests here need, apart from the one that other tests share."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace

import pytest

from dra_cluster.cluster import Cluster, real_cluster
from dra_cluster.world import World
from dra_controlplane.build import is_at_least
from dra_controlplane.commands import CONTROLLERS, WITHOUT_KUBELETS
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.installation import DEVELOPMENT, KWOK, apply_rights, install
from dra_controlplane.server import ControlPlane

GATES = {"DRAListTypeAttributes": True, "DRADeviceTaintRules": True, "TaintTolerationComparisonOperators": True}
SINCE_1_37 = dict.fromkeys(
    (
        "DRADerivedAttributes",
        "DRADeviceCompatibilityGroups",
        "DRANodeAllocatableResources",
        "DRAOptionalNodeOperations",
    ),
    True,
)
# Where Kubernetes 1.36 keeps DeviceTaintRules.
FLAGS = ("--runtime-config=resource.k8s.io/v1beta2=true",)
GROUP_GATES = dict.fromkeys(("GenericWorkload", "TopologyAwareWorkloadScheduling", "DRAWorkloadResourceClaims"), True)


def group_api() -> str:
    """Where this version of Kubernetes keeps its own PodGroups."""
    return f"scheduling.k8s.io/{'v1beta1' if is_at_least('1.37') else 'v1alpha2'}"


def composite_api() -> str:
    """The same for CompositePodGroups."""
    return f"scheduling.k8s.io/{'v1beta1' if is_at_least('1.38') else 'v1alpha3'}"


@contextmanager
def set_apart(plane: ControlPlane, gates: Mapping[str, bool]) -> Iterator[Cluster]:
    """Starts the control plane, which has these gates, and installs CRDs and rights."""
    with plane:
        install(plane.client(), DEVELOPMENT)
        apply_rights(plane.client(), KWOK)
        with real_cluster(plane, gates) as cluster:
            yield cluster


def _with_every_feature() -> tuple[ControlPlane, Mapping[str, bool]]:
    controllers = f"{CONTROLLERS},disruption-controller"
    if not is_at_least("1.36"):
        return ControlPlane(profile=replace(WITHOUT_KUBELETS, controllers=controllers)), {}
    gates = GATES | SINCE_1_37 if is_at_least("1.37") else GATES
    composite = {} if gates is GATES else {"CompositePodGroup": True}
    apis = (group_api(), composite_api()) if composite else (group_api(),)
    flags = (*FLAGS, *(f"--runtime-config={one}=true" for one in apis))
    # Without it, a deleted PodGroup keeps its finalizer, and its claims keep their devices.
    profile = replace(WITHOUT_KUBELETS, controllers=f"{controllers},podgroup-protection-controller")
    return ControlPlane(feature_gates=gates | GROUP_GATES | composite, apiserver_flags=flags, profile=profile), gates


@pytest.fixture(scope="session")
def apart() -> Iterator[Cluster]:
    try:
        plane, gates = _with_every_feature()
    except ControlPlaneError as error:
        pytest.fail(str(error), pytrace=False)
    with set_apart(plane, gates) as ready:
        yield ready


@pytest.fixture
def site(apart: Cluster) -> Iterator[World]:
    """A namespace of the test's own there, and what it needs besides."""
    with apart.namespace() as namespace:
        world = World(apart.api, apart.mirror, namespace)
        yield world
        apart.proxy.calm()
        world.leave()
    apart.mirror.forget(world.namespace)
