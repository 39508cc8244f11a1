"""Rules of Kubernetes 1.38. They are not in the catalogue, whose cases are also put to kube-scheduler 1.37."""

import pytest

from dra_cases.gpu_clusters import objects
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.fit.plugins.node_declared_features import needed_features
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read, read_as, write
from dra_scheduling.wire.interning import drop_plain_volumes

OCI = {"securityContext": {"seccompProfile": {"type": "OCI"}}}
CGROUP = {"securityContext": {"cgroupOptions": {"mountMode": "ReadOnly"}}}


def certificate(key_type):
    sources = [{"serviceAccountToken": {"path": "token"}}, {"podCertificate": {"keyType": key_type}}]
    return {"volumes": [{"name": "v", "projected": {"sources": sources}}]}


@pytest.mark.parametrize(
    ("feature", "spec"),
    [
        ("PerPodPIDLimit", {"resources": {"limits": {"pids": "2048"}}}),
        ("CgroupOptions", {"containers": [{"name": "c", **CGROUP}]}),
        ("CgroupOptions", {"ephemeralContainers": [{"name": "c", **CGROUP}]}),
        ("SecurityProfileOCI", OCI),
        ("SecurityProfileOCI", {"initContainers": [{"name": "c", **OCI}]}),
        ("PodCertificateMLDSA", certificate("MLDSA65")),
    ],
)
def test_a_pod_waits_for_a_kubelet_with_its_feature_and_its_plain_twin_does_not(feature, spec):
    given = objects({"nodes": {"n": {"cpu": 4}}, "pods": {"a": {}, "p": {}}})
    made = {one.metadata.name: write(one) for one in given}
    made["p"]["spec"] |= spec
    made["p"]["spec"]["affinity"] = made["a"]["spec"]["affinity"] = {"pruned": []}
    drop_plain_volumes(watched := read(made["p"]))
    world = VictimWorld(list(map(read, (made | {"p": write(watched)}).values())))
    world.run()
    assert feature in world.says["p"]
    assert world.placed == {"a": "n"}

    made["n"]["status"]["declaredFeatures"] = [feature]
    world.put(read(made["n"]))
    world.run(10)
    assert world.placed == {"a": "n", "p": "n"}


def test_other_values_need_no_feature_and_their_volume_is_not_kept():
    usual = {"name": "c", "securityContext": {"seccompProfile": {"type": "RuntimeDefault"}, "cgroupOptions": {}}}
    pod = read_as(Pod, {"metadata": {"name": "p"}, "spec": {"containers": [usual], **certificate("ED25519")}})

    assert not any(needed_features(pod))
    assert not pod.has_storage
