"""Asking one node of those in the same state gives what asking each of them gives."""

import pytest

from dra_bench.busy_cluster import busy_cluster
from dra_cases import cases
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.simulation.simulate import cluster_of
from dra_loop.node_views import folded, view_of
from dra_reports.explain.explain_pod import class_of
from dra_reports.explain.node_rows import node_groups
from dra_reports.explain.shared_cache import ExplainCache
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.wire import read


def of_cases():
    for case in cases():
        if sum(raw.get("kind") == "Node" for raw in case.objects) > 1:
            yield cluster_of(
                complete(RawManifests(manifests=tuple(Manifest(file=case.name, raw=raw) for raw in case.objects)))
            )


SOURCES = {
    "example": lambda: [site_of_files("--example").snapshot.cluster],
    "busy": lambda: [site_of_objects(map(read, busy_cluster(30))).snapshot.cluster],
    "cases": of_cases,
}


@pytest.mark.parametrize("source", SOURCES)
def test_groups_are_those_of_all_views(source):
    compared = 0
    for cluster in SOURCES[source]():
        kept = ExplainCache(cluster)
        for pod_class in (class_of(cluster, pod) for pod in cluster.pending()[:20]):
            if not isinstance(pod_class, Refusal):
                each = folded(view_of(cluster, pod_class, state, SearchBudget()) for state in cluster.nodes.values())
                found = node_groups(kept, pod_class)
                assert [(one.names, one.reasons, one.view.requests) for one in found] == [
                    (one.names, one.reasons, one.view.requests) for one in each
                ]
                compared += 1
    assert compared > 10
