"""The shipped default queue keeps existing workloads running, and says when it is in the way of a quota."""

from pathlib import Path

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


def test_it_has_a_warning_once_a_sibling_has_a_quota() -> None:
    assert isinstance(SHIPPED, Queue)

    found = [queue_warnings(tree_of(SHIPPED, queue("team", quota)), SHIPPED.name, ()) for quota in (0, 4)]

    assert [[one.reason for one in warnings] for warnings in found] == [[], ["DefaultQuotaUnlimited"]]
