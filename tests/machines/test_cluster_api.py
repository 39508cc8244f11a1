"""Lives under the real Cluster API, all on one workload and one management cluster."""

import pytest

from dra_machines.cluster import Outcomes, running_plane
from dra_machines.cluster_api import running_cluster_api
from dra_machines.life import Life, MachineType, Pod, Step, read_lives

PODS = tuple(f"pod-{number}" for number in range(100))
# With settings of its own, it has the role to itself. The count is of both clusters, from launch to removal.
HUNDRED = Life(
    settings={"DRA_BATCH_IDLE_SECONDS": "3"},
    types={"gpu": MachineType(spec={"launchTimeout": "20m"})},
    # While the pods are deleted one by one, the last could be moved to the nodes of the first.
    pool={"disruption": {"consolidationPolicy": "WhenEmpty"}},
    steps=(
        Step(do={"count-requests": None}),
        Step(pods=dict.fromkeys(PODS, Pod(claim=2)), running=PODS, nodeclaims=100, initialized=100, patience=600),
        Step(delete=PODS, expect={"requests": 10}, patience=600),
    ),
)
pytestmark = pytest.mark.programs("cluster-api", "kubeadm-bootstrap")
LIVES = read_lives("cluster-api") | {"hundred": HUNDRED}


@pytest.fixture(scope="module")
def outcomes(request, tmp_path_factory):
    logs = tmp_path_factory.mktemp("cluster-api")
    with running_plane(logs) as plane, running_cluster_api(plane, logs) as way:
        yield Outcomes(request, way, LIVES, logs)


@pytest.mark.parametrize("life", LIVES)
def test_life(outcomes, life):
    outcomes.check(life)
