"""The shipped rights let the operator read Kueue's Workloads and the other PodGroups, and it writes to none."""

from contextlib import contextmanager

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import (
    COSCHEDULING_API,
    KUEUE_API,
    VOLCANO_API,
    admitted_as,
    in_group,
    kueue_workload,
    other_group,
)
from dra_builders.manifests import from_template
from dra_builders.shorthand import merged
from dra_cluster.cluster import Cluster
from dra_cluster.job_sets import definition
from dra_cluster.world import World
from dra_controlplane.client import path_of
from dra_controlplane.installation import DEFINITIONS, await_crds
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.controlplane

GANGS = {
    "kueue": (kueue_workload("g", {"main": 2}), admitted_as("g")),
    "volcano": (other_group(VOLCANO_API, "g", minMember=2), in_group(VOLCANO_API, "g")),
    "coscheduling": (other_group(COSCHEDULING_API, "g", minMember=2), in_group(COSCHEDULING_API, "g")),
}


@contextmanager
def served(apart: Cluster, *apis: str):
    wanted = [definition(one, "Workload" if one == KUEUE_API else "PodGroup") for one in apis]
    names = [apart.api.apply(one)["metadata"]["name"] for one in wanted]
    await_crds(apart.api, names)
    try:
        yield
    finally:
        for name in names:
            apart.api.request("DELETE", path_of(DEFINITIONS, name))
        # The next operator would restart when they go.
        wait_until(lambda: not any(apart.api.find(DEFINITIONS, name) for name in names), "the CRDs to be gone")


@pytest.fixture
def kinds(apart: Cluster):
    with served(apart, KUEUE_API, VOLCANO_API, COSCHEDULING_API):
        yield


@contextmanager
def without_rights_to_kueue(apart: Cluster):
    path = path_of("rbac.authorization.k8s.io/v1/clusterroles", "dra-scheduler")
    rules = apart.api.request("GET", path)["rules"]
    apart.api.patch(path, {"rules": [one for one in rules if "kueue.x-k8s.io" not in one.get("apiGroups", ())]})
    try:
        yield
    finally:
        apart.api.patch(path, {"rules": rules})


@pytest.mark.usefixtures("kinds")
def test_each_kind_of_gang_waits_for_its_object_and_starts_whole(apart: Cluster, site: World) -> None:
    operator = apart.operators.of_file("foreign", roles="scheduler,binder", account="dra-scheduler")
    operator.run()
    site.gpu_node("small", 1)
    site.gpu_template(site.gpu_class())
    stored = {}
    for name, (group, marks) in GANGS.items():
        for index in range(2):
            site.create(merged(manifests.pod(f"{name}-{index}", from_template("gpu", "gpus")), {"metadata": marks}))
        site.pending(
            f"{name}-0",
            group["apiVersion"].partition("/")[0],
            "has not been seen" if name == "kueue" else "does not exist",
        )
        path = path_of(f"{group['apiVersion']}/{group['kind'].lower()}s", namespace=site.namespace)
        stored[f"{path}/g"] = site.api.request("POST", path, group)
        site.pending(f"{name}-0", "room for at most 1 of 2 pods")
    assert site.bound_pods() == []

    site.gpu_node("large", 5)
    site.mirror.until(lambda: len(site.bound_pods()) == 6, "all gangs to be bound")

    assert {path: site.api.request("GET", path) for path in stored} == stored
    operator.kill()


@pytest.mark.usefixtures("kinds")
def test_a_pod_waits_until_an_unknown_placement_field_is_removed(apart: Cluster, site: World) -> None:
    operator = apart.operators.of_file("unknown-field", roles="scheduler,binder", account="dra-scheduler")
    site.node("n1")
    path = path_of(f"{VOLCANO_API}/podgroups", namespace=site.namespace)
    rule = {"podGroupAntiAffinity": {"required": [{"topologyTier": 1}]}}
    site.api.request("POST", path, other_group(VOLCANO_API, "g", minMember=1, topologyAffinity=rule))
    operator.run()
    site.create(merged(manifests.pod("member"), {"metadata": in_group(VOLCANO_API, "g")}))
    site.pending("member", "unknown field spec.topologyAffinity.podGroupAntiAffinity.required")
    assert site.bound_pods() == []

    site.api.patch(f"{path}/g", {"spec": {"topologyAffinity": None}})

    site.bound("member")
    operator.kill()


def test_other_jobs_start_without_the_right_to_a_kind_and_a_restart_takes_up_new_kinds(apart: Cluster, site: World):
    operator = apart.operators.of_file("forbidden", roles="scheduler,binder", account="dra-scheduler")
    with served(apart, KUEUE_API):
        with without_rights_to_kueue(apart):
            site.node("n1")
            site.create(merged(manifests.pod("admitted"), {"metadata": admitted_as("g")}))
            path = path_of(f"{KUEUE_API}/workloads", namespace=site.namespace)
            site.api.request("POST", path, kueue_workload("g", {"main": 1}))
            site.pod("other")
            operator.start()
            site.bound("other")
            site.pending("admitted", "cannot list the kind Workload.kueue.x-k8s.io")
            assert "403 Forbidden" in operator.ask("/readyz")[1]

        with served(apart, VOLCANO_API):
            assert operator.wait_end() == 1
            assert f"new: podgroups in {VOLCANO_API}, workloads in {KUEUE_API}" in operator.log_tail(most=100_000)
            operator.run()
            site.bound("admitted")
            operator.kill()
