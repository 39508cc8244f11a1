from collections.abc import Iterator

import pytest

from dra_oracle.build import GoMissingError
from dra_oracle.kubernetes import Kubernetes
from dra_pod_oracle.kube_scheduler import KubeScheduler


@pytest.fixture(scope="session")
def kubernetes() -> Iterator[Kubernetes]:
    """Kubernetes' own allocator, built first if it never was."""
    try:
        running = Kubernetes()
    except GoMissingError as error:
        pytest.skip(f"Kubernetes' allocator is Go, and there is none here: {error}")
    with running:
        yield running


@pytest.fixture(scope="session")
def kube_scheduler() -> Iterator[KubeScheduler]:
    """kube-scheduler's own plugins, built first if they never were."""
    try:
        running = KubeScheduler()
    except GoMissingError as error:
        pytest.skip(f"kube-scheduler's plugins are Go, and there is none here: {error}")
    with running:
        yield running
