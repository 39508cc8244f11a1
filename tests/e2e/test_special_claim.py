"""What kubelet demands of the claim for extended resources, and that ours equals kube-scheduler's."""

from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_cluster.mirror import CLAIMS, PODS
from dra_cluster.witness import SPECIAL, named_special_claim
from dra_controlplane.client import ApiError, Json, path_of
from dra_node.cluster import RealCluster
from dra_node.fixtures import Clusters
from dra_node.scenario import Steps

GPU, MIG, DRIVER = "example.com/gpu", "example.com/mig", "gpu.example.com"
REQUEST = "container-0-request-0"
MAPPING = {"containerName": "main", "resourceName": GPU, "requestName": REQUEST}


@pytest.fixture(scope="module")
def cluster(clusters: Clusters) -> Iterator[RealCluster]:
    clusters.discard()
    with RealCluster(["node-1"]) as cluster:
        for process in ("kube-scheduler", "node-1/gpu", "node-1/mig", "operator"):
            cluster.start(process)
        yield cluster


class BindByHand:
    """The writes of a bind one by one, so that a test can leave one out or get it wrong."""

    def __init__(self, cluster: RealCluster) -> None:
        self.steps, self._api = Steps(cluster), cluster.api
        container = manifests.container("main", limits={GPU: 1})
        self.steps.step_pods({"pod": {"schedulerName": "nobody", "containers": [container]}})
        claim = manifests.claim("special", manifests.request(REQUEST, DRIVER))
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "pod", "uid": self.steps.pod("pod")["metadata"]["uid"]}
        claim["metadata"] |= {"annotations": {SPECIAL: "true"}, "ownerReferences": [owner | {"controller": True}]}
        self._api.create(claim, namespace=self.steps.namespace)
        result = manifests.result(REQUEST, driver=DRIVER, pool_name="node-1", device_name="gpu-5")
        self._set_status(CLAIMS, "special", allocation=manifests.allocation("node-1", result))

    def reserve(self) -> None:
        self._set_status(CLAIMS, "special", reservedFor=[manifests.consumer(self.steps.pod("pod"))])

    def map(self, mapping: Json) -> None:
        status = {"resourceClaimName": "special", "requestMappings": [mapping]}
        self._set_status(PODS, "pod", extendedResourceClaimStatus=status)

    def bind(self) -> None:
        self.steps.step_bind({"pod": "node-1"})

    def _set_status(self, kind: str, name: str, **status: object) -> None:
        self._api.patch(path_of(kind, name, namespace=self.steps.namespace, subresource="status"), {"status": status})


@pytest.fixture
def by_hand(cluster: RealCluster) -> Iterator[BindByHand]:
    bind = BindByHand(cluster)
    yield bind
    cluster.clear(bind.steps.namespace)


def test_the_right_mapping_brings_the_device_into_the_container(cluster: RealCluster, by_hand: BindByHand) -> None:
    by_hand.reserve()
    by_hand.map(MAPPING)
    by_hand.bind()

    by_hand.steps.step_sees({"pod": {"main": ["gpu-5"]}})
    assert cluster.violations(by_hand.steps.namespace) == []


@pytest.mark.parametrize("mapping", [None, MAPPING | {"requestName": "other"}], ids=["missing", "wrong"])
def test_a_bad_mapping_is_silent_at_kubelet_but_found_in_the_container(
    cluster: RealCluster, by_hand: BindByHand, mapping: Json | None
) -> None:
    by_hand.reserve()
    if mapping is not None:
        by_hand.map(mapping)
    by_hand.bind()

    by_hand.steps.step_sees({"pod": {"main": 0}})
    assert cluster.violations(by_hand.steps.namespace) == ["pod/main sees 0 of its 1 extended resources"]


@pytest.mark.parametrize("wrong", [{"containerName": "other"}, {"resourceName": MIG}], ids=["container", "resource"])
def test_the_server_refuses_a_mapping_of_what_the_pod_has_not(by_hand: BindByHand, wrong: Json) -> None:
    with pytest.raises(ApiError, match="422 Invalid"):
        by_hand.map(MAPPING | wrong)


def test_a_pod_does_not_start_unless_the_claim_is_reserved_for_it(cluster: RealCluster, by_hand: BindByHand) -> None:
    by_hand.map(MAPPING)
    by_hand.bind()

    by_hand.steps.step_event({"pod": "is not allowed to use ResourceClaim"})
    assert cluster.reports_of(by_hand.steps.pod("pod")) == {}


def outcome_with(scheduler: str, cluster: RealCluster) -> Json:
    steps = Steps(cluster)
    spec = {
        "schedulerName": scheduler,
        "initContainers": [
            manifests.container("burn-in", limits={GPU: 4}, args=["-for=0"]),
            manifests.container("sidecar", limits={GPU: 1}, restartPolicy="Always"),
            manifests.container("warm-up", limits={GPU: 1, MIG: 1}, args=["-for=0"]),
        ],
        "containers": [
            manifests.container("main", limits={GPU: 2, MIG: 1}),
            manifests.container("evaluator", limits={f"deviceclass.resource.kubernetes.io/{DRIVER}": 1}),
        ],
    }
    steps.step_pods({"pod": spec})
    # With either scheduler, warm-up reuses the whole request of main, and sees one GPU more than it asked for.
    steps.step_sees({"pod": {"burn-in": 4, "sidecar": 1, "warm-up": 3, "main": 3, "evaluator": 1}})
    pod = steps.pod("pod")
    claim = cluster.api.get(CLAIMS, named_special_claim(pod), namespace=steps.namespace)
    steps.finish()
    metadata, allocation = claim["metadata"], claim["status"]["allocation"]
    return {
        **{key: metadata[key] for key in ("generateName", "annotations", "finalizers")},
        "owners": [owner | {"uid": ""} for owner in metadata["ownerReferences"]],
        "spec": claim["spec"],
        "nodeSelector": allocation["nodeSelector"],
        "results": sorted((one["request"], one["driver"]) for one in allocation["devices"]["results"]),
        "mappings": sorted(pod["status"]["extendedResourceClaimStatus"]["requestMappings"], key=str),
    }


def test_the_special_claim_equals_that_of_kube_scheduler(cluster: RealCluster) -> None:
    assert outcome_with("dra-scheduler", cluster) == outcome_with("default-scheduler", cluster)
