"""Replicas spread over nodes where that takes no unused node or card."""

from collections import Counter

import pytest

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.gpu_clusters import cluster_of
from dra_cases.trials import allocate_each
from dra_scheduling.jobs.owners.job_labels import SERVES_LABEL
from dra_scheduling.wire import read

WEB = {"app": "web"}
SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web", "namespace": "default"}}


def nodes_of(world, replicas, serves="true"):
    pods = {**world["pods"], "web": {**replicas, "labels": {**WEB, SERVES_LABEL: serves}}}
    cluster = cluster_of({**world, "pods": pods})
    cluster.apply(read({**SERVICE, "spec": {"selector": WEB}}))
    return Counter(one.node for one in allocate_each(cluster, cluster.pending()))


@pytest.mark.parametrize("by", ["template", "name", "plugin"])
@pytest.mark.parametrize(("serves", "expected"), [("true", {"b": 2, "c": 2}), ("false", {"b": 4})])
def test_replicas_spread_over_the_nodes_in_use_and_other_pods_are_packed(by, serves, expected):
    node = {"status": {"allocatable": {GPU_NAME: "8"}}} if by == "plugin" else {"gpus": 8}
    world = {"nodes": dict.fromkeys("abc", node), "pods": {"train": {"gpus": 1, "by": by, "runs": {"b": 2, "c": 1}}}}

    assert nodes_of(world, {"count": 4, "gpus": 1, "by": by}, serves) == expected


@pytest.mark.parametrize(("taken", "expected"), [(8, {"a": 2}), (1, {"a": 1, "b": 1})])
def test_shares_spread_only_over_cards_that_are_shared_already(taken, expected):
    cards = [{"name": name, "shared": True, "has": {"memory": 8}} for name in ("d0", "d1")]

    def share(amount, **more):
        return {"wants": [{"name": "r", "takes": {"memory": amount}}], **more}

    pods = {node: share(amount, spec={"nodeSelector": {"n": node}}) for node, amount in (("a", 2), ("b", taken))}
    world = {
        "nodes": {name: {"labels": {"n": name}} for name in "ab"},
        "slices": [{"name": name, "pool": name, "node": name, "devices": cards} for name in "ab"],
        "pods": pods,
    }

    assert nodes_of(world, share(1, count=2)) - Counter("ab") == expected
