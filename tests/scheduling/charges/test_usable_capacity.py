"""What queues divide where some nodes take only some pods."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of, gpus, objects
from dra_cases.model_worlds import model_world
from dra_histories.manifests import manifest
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU, gpu_named
from dra_scheduling.wire import read

# Queue a holds the four GPUs of n1. `n2` has four more, and `shares` are those of a and b.
CASES = load_yaml("""
cordoned: {n2: {closed: true}, shares: [2, 2]}
control plane: {n2: {taints: ["node-role.kubernetes.io/control-plane:NoSchedule"]}, shares: [2, 2]}
not ready: {n2: &down {status: {conditions: [{type: Ready, status: Unknown}]}}, shares: [2, 2]}
only avoided: {n2: {taints: ["gpu:PreferNoSchedule"]}, shares: [4, 4]}
tolerated: {n2: &tainted {taints: ["gpu=yes:NoSchedule"]}, b: &tolerant {tolerates: ["gpu=yes:"]}, shares: [4, 4]}
one of two tolerated: {n2: {taints: ["gpu=yes:NoSchedule", "k:NoExecute"]}, b: *tolerant, shares: [2, 2]}
tolerated but cordoned: {n2: {<<: *tainted, closed: true}, b: {tolerates: ["gpu=yes:"]}, shares: [2, 2]}
tolerated by a pod without GPUs: {n2: *tainted, pods: {c: {queue: c, gpus: 0, <<: *tolerant}}, shares: [2, 2]}
tolerated by one pending pod: {n2: *tainted, pods: {c: {queue: c, <<: *tolerant}}, shares: [2, 2]}
tolerated by a running pod: {n2: *tainted, pods: {c: {queue: c, runs: n2, <<: *tolerant}}, shares: [2, 2]}
cordoned and half used: {n2: {closed: true}, pods: {more: {queue: a, runs: {n2: 2}}}, shares: [3, 3]}
not ready and full: {n2: *down, pods: {more: {queue: a, runs: {n2: 4}}}, shares: [4, 4]}
used by another scheduler: {n2: {closed: true}, pods: {x: {scheduler: other, runs: {n2: 2}}}, shares: [2, 2]}
""")


def world(case, by, n2):
    node = {"has": {GPU_NAME: 4}} if by == "plugin" else {"gpus": 4}
    pods = {"a": {"queue": "a", "runs": {"n1": 4}}, "b": {"queue": "b", "count": 4, **case.get("b", {})}}
    return {
        "nodes": {"n1": node, "n2": node | n2},
        "quotas": {"a": 0, "b": 0, "c": 1},
        "pods": {name: {"gpus": 1, "by": by, **pod} for name, pod in (pods | case.get("pods", {})).items()},
    }


def shares(cluster):
    return [gpus(cluster.shares.current().fair_share(queue)) for queue in "ab"]


@pytest.mark.parametrize("by", ["plugin", "template", "name"])
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_room_that_no_pod_can_use_is_not_shared(case, by):
    assert shares(cluster_of(world(case, by, case["n2"]))) == case["shares"]

    lived_in = cluster_of(world(case, by, {}))
    before = shares(lived_in)
    for n2, expected in ((case["n2"], case["shares"]), ({}, before)):
        for value in objects({"nodes": world(case, by, n2)["nodes"]}):
            lived_in.apply(value)
        assert shares(lived_in) == expected


def test_every_way_to_cut_a_card_does_not_count_beside_the_whole_card():
    devices = [{"name": f"d{at}", "draws": {"s": {"m": size}}} for at, size in enumerate((1, 1, 2, 2, 4))]
    slices = [{"node": "n", "count": 2, "counters": [["s", {"m": 4}]]}, {"node": "n", "count": 2, "devices": devices}]

    assert gpus(cluster_of({"nodes": {"n": {}}, "slices": slices, "quotas": {"a": 0}}).charges.total()) == 1


def test_mig_devices_and_the_other_gpu_classes_of_nvidia_are_charged_by_default():
    measure = DeviceMeasure([DEFAULT_GPU])
    requests = {"nvidia.com/mig-1g.6gb": 8, "nvidia.com/mig-7g.80gb": 1, "nvidia.com/mlnxnics": 8}
    classes = ["mig.nvidia.com", "vfio.gpu.nvidia.com", "compute-domain-daemon.nvidia.com"]

    assert gpus(measure.of_requests(requests.items())) == 3
    assert [len(measure.counting(name)) for name in classes] == [1, 1, 0]


@pytest.mark.parametrize("entry", ["*", "*.com/gpu", "nvidia.com/*-mig", "nvidia.*.com"])
def test_only_a_whole_domain_or_the_end_of_a_name_can_be_a_pattern(entry):
    with pytest.raises(ValueError, match="is not a DeviceClass"):
        gpu_named(entry)


def test_estimates_follow_a_new_instance_type_although_no_node_has_changed():
    cluster = cluster_of({"nodes": {"n": {"gpus": 1}}, "quotas": {"a": 0}})
    group = {"driver": "gpu.nvidia.com", "name": "gpu-{index}", "allowMultipleAllocations": True}
    spec = {"offerings": [{"zone": "z", "price": "1"}], "capacity": {"cpu": "8"}, "devices": {"groups": [group]}}
    assert not cluster.charges.book().reader.estimator.shares.has_shareable

    cluster.apply(read(manifest("dra-scheduler.dev/v1alpha1", "InstanceType", "t", spec=spec)))

    assert cluster.charges.book().reader.estimator.shares.has_shareable


BY_MODEL = load_yaml("""
a queue with a limit claims no cards that its pods cannot use:
  quotas: {a: {models: {small: {limit: 1}}}, b: {}, c: {}}
  pods: {a: {count: 8, only: big}, b: &small {count: 4, only: small}, c: *small}
  shares: [4, 2, 2]
what a limit confines is cut once, and not again for each larger set:
  gpus: {big: 4, small: 4, tiny: 1}
  quotas: {a: {}, b: {models: {small: {limit: 2}}}, c: {}}
  pods: {a: {count: 4, gpus: 2, only: big}, b: {count: 4, gpus: 2}, c: {only: small, gpus: 2}}
  shares: [2, 4, 2]
a part that is too small for a waiting pod keeps no other cards: &sliver
  quotas: {a: {weight: 4}, b: {}, c: {}}
  pods: &pods
    a: &large {count: 4, gpus: 2, only: big}
    b: {runs: {small: 4}, only: small}
    blarge: *large
    c: *small
  shares: [3, 2, 2]
it counts for a pod that fits into it:
  <<: *sliver
  pods: {<<: *pods, bone: {only: big}}
  shares: [3, 3, 2]
also while that pod runs elsewhere, whose eviction must not raise the share:
  <<: *sliver
  pods: {<<: *pods, b: {runs: {small: 3}, only: small}, bone: {runs: small}}
  shares: [3, 3, 2]
and for a queue that asks for nothing else:
  <<: *sliver
  pods: {a: *large, blarge: *large, c: *small}
  shares: [3, 1, 4]
""")


@pytest.mark.parametrize("case", BY_MODEL.values(), ids=BY_MODEL)
def test_a_share_has_only_cards_that_the_queue_can_use(case):
    table = cluster_of(model_world(case)).shares.current()
    assert [gpus(table.fair_share(queue)) for queue in "abc"] == case["shares"]
