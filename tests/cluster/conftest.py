"""The tests of this folder run on the virtual clock, but for those that are marked for the real server.

A test that asks for `api`, `control_plane` or `storage` is marked by that. `DRA_ON_SERVER=1` marks all.
"""

import os

import pytest

from dra_cluster.apart import GATES, SINCE_1_37
from dra_cluster.virtual.cluster import virtual_cluster
from dra_controlplane.installation import BASE, DEVELOPMENT


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if mark := item.get_closest_marker("some_on_server"):
            # The number of the case among all of its test, whichever of them were chosen.
            (number,) = set(item.callspec.indices.values())
            if number % mark.kwargs["every"] == mark.kwargs.get("first", 0):
                item.add_marker(pytest.mark.controlplane)
        if os.environ.get("DRA_ON_SERVER") and {"cluster", "apart"}.intersection(item.fixturenames):
            item.add_marker(pytest.mark.controlplane)


def real_or_virtual(request, real, rights, gates):
    if request.node.get_closest_marker("controlplane"):
        yield request.getfixturevalue(real)
    else:
        with virtual_cluster(rights, gates) as cluster:
            yield cluster


@pytest.fixture
def cluster(request):
    yield from real_or_virtual(request, "shared_cluster", BASE, {})


@pytest.fixture
def apart(request):
    yield from real_or_virtual(request, "apart", DEVELOPMENT, GATES | SINCE_1_37)


@pytest.fixture
def namespace(cluster):
    with cluster.namespace() as name:
        yield name
