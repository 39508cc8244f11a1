"""The shipped default queue keeps workloads running. Without the remainder it can void a quota, and says so."""

from pathlib import Path

import pytest

from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of
from dra_cases.queue_tables import queue, tree_of
from dra_loop.decide_pods import decide_pods
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.queues.queue_warnings import queue_warnings
from dra_scheduling.wire import read

SHIPPED = read(load_yaml((Path(__file__).parents[3] / "manifests/overlays/queues/default-queue.yaml").read_text()))


def test_a_non_preemptible_pod_without_a_queue_gets_a_gpu() -> None:
    cluster = cluster_of({"nodes": {"n": {"gpus": 1}}, "pods": {"p": {"gpus": 1, "priority": 125}}})
    cluster.apply(SHIPPED)

    decide_pods(cluster)

    assert not cluster.pending()


@pytest.mark.parametrize(
    ("quota", "has_remainder", "expected"), [(0, False, []), (4, False, ["DefaultQuotaUnlimited"]), (4, True, [])]
)
def test_it_has_a_warning_only_if_it_can_keep_the_quota_of_a_sibling(quota, has_remainder, expected) -> None:
    assert isinstance(SHIPPED, Queue)
    tree = tree_of(SHIPPED, queue("team", quota))
    tree.use_remainder(is_on=has_remainder)

    assert [one.reason for one in queue_warnings(tree, SHIPPED.name, ())] == expected
