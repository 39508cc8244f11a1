"""Pods with KAI's annotations for fractions, from the manifest to the charge."""

import json
import random
from collections import Counter
from fractions import Fraction

import pytest

from dra_cases.command import dra
from dra_cases.recount import assert_charges
from dra_cases.restarted_simulations import restart
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU, gpu_named
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.metadata.fractions import GpuShare, share_named
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import key_of, read, write

DRIVER, RESOURCES, NOW = "gpu.nvidia.com", "resource.k8s.io/v1", "2026-01-01T00:00:00Z"


def manifest(api, kind, name, metadata=None, **fields):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}


def device_class(name=DRIVER):
    selectors = [{"cel": {"expression": f'device.driver == "{name}"'}}]
    return manifest(RESOURCES, "DeviceClass", name, spec={"selectors": selectors})


def capacity(value, default=None, least="1Mi", step="1Mi"):
    span = {"min": least, "max": value, "step": step}
    return {"value": value, "requestPolicy": {"default": default or value, "validRange": span}}


BY_MEMORY = {"memory": capacity("80Gi")}
UNLIMITED = {"memory": capacity("80Gi", "0", "0")}
FOUR_SHARES = UNLIMITED | {"shares": capacity("4", "1", "1", "1")}
WITH_COMPUTE = BY_MEMORY | {"compute": capacity("100", None, "1", "1")}
ONLY_ZERO = {"value": "132", "requestPolicy": {"default": "0", "validValues": ["0"]}}
UP_TO_ZERO = {"value": "7", "requestPolicy": {"default": "0", "validRange": {"min": "0", "max": "0"}}}
BESIDE_DYNAMIC_MIG = BY_MEMORY | {"multiprocessors": ONLY_ZERO, "decoders": UP_TO_ZERO}


def node(name, gpus=1, has=BY_MEMORY, driver=DRIVER):
    status = {"capacity": {"cpu": "64"}, "conditions": [{"type": "Ready", "status": "True"}]}
    shared = {"allowMultipleAllocations": True, "capacity": has} if has is not None else {}
    devices = [{"name": f"gpu-{number}", **shared} for number in range(gpus)]
    pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": driver, "nodeName": name, "pool": pool, "devices": devices}
    return [manifest("v1", "Node", name, status=status), manifest(RESOURCES, "ResourceSlice", name, spec=spec)]


def queue(name="q", quota=0, limit=-1):
    terms = {"gpu": {"quota": quota, "limit": limit, "overQuotaWeight": 1}}
    return manifest("scheduling.run.ai/v2", "Queue", name, spec={"resources": terms})


def template(name, of=DRIVER, **takes):
    exactly = {"deviceClassName": of, **({"capacity": {"requests": takes}} if takes else {})}
    spec = {"spec": {"devices": {"requests": [{"name": "gpu", "exactly": exactly}]}}}
    return manifest(RESOURCES, "ResourceClaimTemplate", name, spec=spec)


def pod(name, asks=None, of="q", claim="", **spec):
    annotations = {"gpu-fraction": asks} if isinstance(asks, str) else asks or {}
    own = {"resourceClaims": [{"name": "own", "resourceClaimTemplateName": claim}]} if claim else {}
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "image": "x"}], **own, **spec}
    return manifest("v1", "Pod", name, {"annotations": annotations, "labels": {"kai.scheduler/queue": of}}, spec=spec)


def world_of(*objects, gpu=DEFAULT_GPU):
    manifests = tuple(Manifest(file="-", raw=one) for one in (device_class(), *objects))
    return complete(RawManifests(manifests=manifests), now=NOW, gpu=gpu)


class Run:
    """The loop on some objects, to which pods come in waves."""

    def __init__(self, *objects, gpu=DEFAULT_GPU):
        self._objects, self._gpu = objects, gpu
        world = world_of(*objects, gpu=gpu)
        assert not world.problems
        settings = SchedulerSettings(gpu=gpu, eviction=EvictionSettings(brake=False))
        self.played = SimulatedCluster(world.objects, settings, (), NOW)
        self.settle()

    def settle(self):
        self.played.run_for(100)
        assert_charges(self.played.cluster)

    def add(self, *pods):
        known = {(type(one), key_of(one)) for one in self.played.api.objects.values()}
        for value in world_of(*self._objects, *pods, gpu=self._gpu).objects:
            is_new = isinstance(value, ResourceClaimTemplate) or any(
                value.metadata.name in {(name := one["metadata"]["name"]), f"{name}-gpu-fraction", f"{name}-own"}
                for one in pods
            )
            if is_new and (type(value), key_of(value)) not in known:
                self.played.api.put(value)
        self.settle()

    @property
    def bound(self):
        return {one.key.name: one.spec.node_name for one in self.played.api.of(Pod) if one.spec.node_name}

    @property
    def results(self):
        allocations = filter(None, (one.status.allocation for one in self.played.api.of(ResourceClaim)))
        return [result for one in allocations for result in one.devices.results]

    @property
    def devices(self):
        return {one.device_id for one in self.results}

    def charged(self, name="q"):
        return round(self.played.cluster.charges.charged(name).get("gpu", 0) / 10**9, 3)


@pytest.fixture
def command(tmp_path):
    def run(name, *objects):
        path = tmp_path / "input.yaml"
        path.write_text("\n---\n".join(map(json.dumps, (device_class(), *objects))))
        return json.loads(dra(name, str(path), "-o", "json").out)

    return run


@pytest.mark.parametrize(
    ("has", "asks", "fit", "charged"),
    [
        (BY_MEMORY, "0.25", 4, 1),
        (BY_MEMORY, ".3", 3, 0.9),
        ({"memory": capacity("81559Mi")}, "0.25", 4, 1),
        (BY_MEMORY, {"gpu-memory": "30720"}, 2, 0.75),
        (BESIDE_DYNAMIC_MIG, "0.25", 4, 1),
        (BESIDE_DYNAMIC_MIG, {"gpu-memory": "30720"}, 2, 0.75),
        (BESIDE_DYNAMIC_MIG | FOUR_SHARES, "0.1", 4, 1),
        (UNLIMITED, "0.5", 2, 1),
        (FOUR_SHARES, "0.5", 2, 1),
        (FOUR_SHARES, "0.1", 4, 1),
        (WITH_COMPUTE, "0.2", 5, 1),
        (WITH_COMPUTE, {"gpu-memory": "20480"}, 4, 1),
        ({"shares": capacity("10", "1", "1", "1")}, "0.25", 3, 0.9),
    ],
)
def test_as_many_pods_share_a_gpu_as_their_fractions_allow(has, asks, fit, charged):
    run = Run(queue(), *node("n", has=has), *(pod(f"p{number}", asks) for number in range(6)))

    assert (len(run.bound), run.charged()) == (fit, charged)


def test_a_fraction_is_that_part_of_each_size_of_gpu():
    small = {"memory": capacity("40Gi")}
    run = Run(queue(), *node("big"), *node("small", has=small), *(pod(f"p{number}", "0.5") for number in range(5)))

    taken = Counter((one.pool, str(one.consumed_capacity["memory"])) for one in run.results)
    assert (taken, run.charged()) == ({("big", "40Gi"): 2, ("small", "20Gi"): 2}, 2)


@pytest.mark.parametrize("asks", ["0.25", {"gpu-memory": "20480"}])
def test_a_card_whose_other_capacities_can_be_consumed_is_shared_beside_one_whose_cannot(asks):
    older = BY_MEMORY | {"multiprocessors": {"value": "132"}, "decoders": {"value": "8"}}
    nodes = (*node("new", has=BESIDE_DYNAMIC_MIG), *node("old", has=older))

    run = Run(queue(), *nodes, *(pod(f"p{number}", asks) for number in range(9)))

    assert (Counter(run.bound.values()), run.charged()) == ({"new": 4, "old": 4}, 2)


@pytest.mark.parametrize("has", [{}, {"multiprocessors": ONLY_ZERO}])
@pytest.mark.parametrize("asks", ["0.25", {"gpu-memory": "1024"}])
def test_a_pod_says_that_a_shareable_gpu_publishes_no_memory(command, has, asks):
    objects = (queue(), *node("n", has=has), pod("p", asks))

    [pending] = command("simulate", *objects)["pending"]

    assert "is shareable, but publishes no memory" in pending["message"]
    assert Run(*objects, *node("other")).bound == {"p": "other"}


def test_the_named_container_gets_a_share_of_several_gpus():
    asks = {"gpu-fraction": "0.5", "gpu-fraction-num-devices": "2", "gpu-fraction-container-name": "first"}
    run = Run(queue(), *node("n", 3), pod("p", asks, initContainers=[{"name": "first", "image": "x"}]))

    [found] = run.played.api.of(Pod)
    assert [len(one.resources.claims) for one in (*found.spec.init_containers, *found.spec.containers)] == [1, 0]
    assert (len(run.devices), run.charged()) == (2, 1)


@pytest.mark.parametrize(
    ("has", "setting", "charged"),
    [
        (UNLIMITED, DRIVER, 1),
        (UNLIMITED, f"{DRIVER},capacity=memory", 1),
        (FOUR_SHARES, DRIVER, 0.25),
        (FOUR_SHARES, f"{DRIVER},capacity=memory", 0.25),
        (FOUR_SHARES, f"{DRIVER},capacity=none", 1),
    ],
)
def test_a_share_without_memory_is_not_free(has, setting, charged):
    run = Run(queue(), *node("n", has=has), template("any"), pod("p", claim="any"), gpu=gpu_named(setting))

    assert run.charged() == charged


def test_the_claim_is_charged_whatever_the_annotation_and_the_name_of_the_template_say():
    run = Run(queue(), *node("n"), template("gpu-fraction-0.1", memory="60Gi"), pod("p", "0.1"))

    assert run.charged() == 0.75


def test_a_claim_for_another_device_does_not_replace_the_share():
    nic = (device_class("nic.example.com"), node("n", driver="nic.example.com")[1])
    nic[1]["metadata"]["name"] = "nic"
    objects = (queue(), *node("n"), *nic, template("nic", "nic.example.com", memory="1Gi"))
    run = Run(*objects, pod("p", "0.5", claim="nic"))

    assert (len(run.devices), run.charged()) == (2, 0.5)


def test_a_limit_counts_fractions(command):
    found = command("simulate", queue(limit=0.6), *node("n", 2), *(pod(name, "0.25") for name in "abc"))

    assert [one["message"] for one in found["pending"]] == ["queue q would exceed its gpu limit: 0.75 > 0.6"]


@pytest.mark.parametrize("quota", [0, 0.5], ids=["by fair share", "by quota"])
def test_a_queue_reclaims_its_half_of_one_gpu(quota):
    run = Run(queue("a", quota), queue("b", quota), *node("n"), *(pod(f"a{n}", "0.25", "a") for n in range(4)))

    run.add(*(pod(f"b{n}", "0.25", "b") for n in range(4)))

    assert (run.charged("a"), run.charged("b"), len(run.played.evictions.done)) == (0.5, 0.5, 2)


def test_a_whole_gpu_is_reclaimed_from_shares():
    run = Run(queue("a"), queue("b", 1), *node("n"), template("whole"), *(pod(name, "0.25", "a") for name in "xyz"))

    run.add(pod("whole", of="b", claim="whole"))

    assert (run.bound, run.charged("a"), run.charged("b")) == ({"whole": "n"}, 0, 1)


def test_a_share_joins_the_fullest_shared_gpu_of_any_node():
    run = Run(queue(), *node("a"), *node("b", 4), *node("c", 4), *node("small", has={"memory": capacity("40Gi")}))
    on = {name: {"nodeSelector": {"kubernetes.io/hostname": name}} for name in "bc"}
    run.add(pod("half", "0.5", **on["b"]), pod("most", "0.75", **on["c"]))

    run.add(pod("quarter", "0.25"))
    run.add(pod("other-half", "0.5"))

    assert (run.bound["quarter"], run.bound["other-half"], len(run.devices)) == ("c", "b", 2)


def test_a_gpu_that_becomes_shareable_changes_what_waiting_pods_request():
    run = Run(queue(limit=0.5), *node("n", has=None), template("part", memory="20Gi"), pod("p", claim="part"))
    assert not run.bound

    run.played.api.put(read(node("n")[1]))
    run.settle()

    assert (run.bound, run.charged()) == ({"p": "n"}, 0.25)


def test_whole_gpus_keep_an_exact_charge_beside_shares():
    run = Run(queue(limit=0), *node("n"), template("whole"), pod("whole", claim="whole"), pod("part", "0.5"))

    charges = run.played.cluster.charges
    assert {one.key.name: charges.is_exact(one) for one in run.played.api.of(Pod)} == {"whole": True, "part": False}


@pytest.mark.parametrize("seed", range(4))
def test_random_fractions_never_overfill_a_gpu_or_a_limit_and_come_to_rest(seed):
    chance = random.Random(seed)
    limits = {"a": 1.5, "b": 2.25, "c": 9}
    queues = (queue(name, chance.choice((0, 0.5, 1)), limit) for name, limit in limits.items())
    run = Run(*queues, *node("n", 2), *node("m", has={"memory": capacity("40Gi")}), template("whole"))

    for wave in range(4):
        asks = chance.choices(["0.1", "0.25", "0.5", "0.75", {"gpu-memory": "20480"}, None], k=4)
        of = chance.choice("abc")
        run.add(*(pod(f"p{wave}{n}", one, of, "" if one else "whole") for n, one in enumerate(asks)))
        taken = Counter()
        for one in run.results:
            taken[one.device_id] += one.consumed_capacity["memory"].ceil_value() >> 20
        assert all(amount <= (81920 if device.pool == "n" else 40960) for device, amount in taken.items())
        assert all(run.charged(name) <= limit for name, limit in limits.items())

    run.settle()
    evicted = len(run.played.evictions.done)
    run.played.run_for(1000)
    assert len(run.played.evictions.done) == evicted


@pytest.mark.parametrize(
    ("asks", "text"),
    [
        *((value, "expected a decimal number above 0 and below 1") for value in ("1", "0.0", "-0.5", "NaN", "0.5\n")),
        ({"gpu-memory": "2Gi"}, "expected a whole number of MiB"),
        ({"gpu-memory": "1", "gpu-fraction": "0.5"}, "got both"),
        ({"gpu-fraction-num-devices": "2"}, "got only gpu-fraction-num-devices"),
        ({"gpu-memory": "1", "gpu-fraction-num-devices": "33"}, "from 1 to 32"),
        ({"gpu-memory": "1", "gpu-fraction-container-name": "none"}, "expected a container of the pod"),
    ],
)
def test_a_malformed_annotation_is_refused(command, asks, text):
    [found] = command("check", *node("n"), pod("p", asks))

    assert (found["severity"], found["path"]) == ("error", "$.metadata.annotations")
    assert text in found["message"]


def test_a_well_formed_pod_is_no_finding(command):
    assert command("check", queue(), *node("n"), pod("p", "0.5"), pod("unset", "")) == []


@pytest.mark.parametrize(("has", "asks"), [(None, "0.5"), (BY_MEMORY, {"gpu-memory": "90000"})])
def test_a_pod_says_that_no_device_can_be_shared(command, has, asks):
    objects = (queue(), *node("n", has=has), pod("p", asks))

    [pending], [finding] = command("simulate", *objects)["pending"], command("check", *objects)

    assert pending["message"].startswith("no device can be shared: ")
    assert finding["message"] == pending["message"]


@pytest.mark.parametrize("claim", ["", "nic"], ids=["without claims", "with a claim for another device"])
def test_a_pod_that_was_created_without_the_policy_says_so_and_does_not_run(command, claim):
    stored = pod("p", "0.5", claim=claim)
    stored["metadata"]["uid"] = "stored"
    nic = (device_class("nic.example.com"), template("nic", "nic.example.com", memory="1Gi"))

    [pending] = command("simulate", queue(), *node("n", driver="nic.example.com"), *nic, stored)["pending"]

    assert "MutatingAdmissionPolicy" in pending["message"]


def test_a_template_is_made_for_gpus_that_only_an_instance_type_has():
    group = {"driver": DRIVER, "name": "gpu-{index}", "allowMultipleAllocations": True, "capacity": BY_MEMORY}
    spec = {
        "offerings": [{"zone": "z", "price": "1"}],
        "capacity": {"cpu": "8", "memory": "8Gi"},
        "devices": {"groups": [group]},
    }

    world = world_of(manifest("dra-scheduler.dev/v1alpha1", "InstanceType", "t", spec=spec), pod("p", "0.5"))

    [made] = world.of(ResourceClaimTemplate)
    assert write(made)["spec"]["spec"]["devices"]["requests"][0]["exactly"]["capacity"] == {
        "requests": {"memory": "40Gi"}
    }


def test_only_names_that_annotations_give_stand_for_shares():
    assert share_named("gpu-fraction-0.5-x2") == GpuShare(Fraction(1, 2), 0, 2)
    others = ("gpu-fraction-1.5", "gpu-fraction-0.5-x1", "gpu-memory-0.5", "gpu-memory-1-x33", "my-gpu-memory-1")
    assert not any(map(share_named, others))


def gang(size, asks="0.25", least=None):
    group = manifest("scheduling.run.ai/v2alpha2", "PodGroup", "g", spec={"minMember": least or size, "queue": "q"})
    return [group, *(pod(f"r{one}", {"gpu-fraction": asks, "pod-group-name": "g"}) for one in range(size))]


@pytest.mark.parametrize("least", [2, 3])
@pytest.mark.parametrize("gpus", [(3,), (1, 1, 1), (2, 8)])
def test_the_members_of_a_gang_get_different_gpus(gpus, least):
    nodes = [one for number, count in enumerate(gpus) for one in node(f"n{number}", count)]
    run = Run(*nodes, queue(), *gang(3, least=least))
    assert len(run.bound) == len(run.devices) == 3


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("gpus", [(3,), (1, 1, 1), (2, 8)])
def test_a_later_member_gets_a_gpu_that_no_running_one_has(gpus, restarts):
    nodes = [one for number, count in enumerate(gpus) for one in node(f"n{number}", count)]
    *first, last = gang(3, least=2)
    run = Run(*nodes, queue(), *first)
    if restarts:
        restart(run.played)
    run.add(last)
    assert len(run.bound) == len(run.devices) == 3


def test_a_gang_still_joins_the_gpus_of_other_jobs():
    run = Run(*node("n", 4), queue(), pod("first", "0.5"), *gang(2))
    assert (len(run.bound), len(run.devices)) == (3, 2)


def test_members_share_a_gpu_where_there_is_no_other():
    assert len(Run(*node("n"), queue(), *gang(3)).bound) == 3


@pytest.mark.parametrize("small", ["a", "z"])
def test_under_a_limit_a_share_goes_to_the_card_of_which_it_is_the_least(small):
    nodes = (*node(small, 2, {"memory": capacity("24Gi")}), *node("large", 2))
    run = Run(*nodes, queue(limit=1), *(pod(f"p{one}", {"gpu-memory": "20000"}) for one in range(4)))
    assert list(run.bound.values()) == ["large"] * 4


@pytest.mark.parametrize("small", ["a", "z"])
def test_each_new_scheduler_chooses_that_card_too(small):
    run = Run(*node(small, 2, {"memory": capacity("24Gi")}), *node("large", 2), queue(limit=1))
    for number in range(4):
        restart(run.played)
        run.add(pod(f"p{number}", {"gpu-memory": "20000"}))
    assert list(run.bound.values()) == ["large"] * 4


def mixed(name, *sizes, has=BY_MEMORY):
    host, pool = node(name, len(sizes))
    for device, size in zip(pool["spec"]["devices"], sizes, strict=True):
        device["capacity"] = has | {"memory": capacity(f"{size}Gi")}
    return host, pool


MEMORY = {"gpu-memory": "20480"}


@pytest.mark.parametrize("has", [BY_MEMORY, WITH_COMPUTE])
@pytest.mark.parametrize(("limit", "bound", "charged"), [(0.3, 1, 0.25), (1, 4, 1), (1.5, 5, 1.5), (9, 7, 2.8)])
def test_under_a_limit_shares_fill_the_largest_cards_of_a_node_first(has, limit, bound, charged):
    run = Run(*mixed("n", 25, 80, 40, has=has), queue(limit=limit), *(pod(f"p{one}", MEMORY) for one in range(7)))
    assert (len(run.bound), run.charged()) == (bound, charged)


def test_a_node_is_as_cheap_as_its_largest_card_with_room():
    run = Run(*mixed("a", 25, 80), *mixed("b", 40), queue(limit=9), *(pod(f"p{one}", MEMORY) for one in range(5)))
    assert (Counter(run.bound.values()), run.charged()) == ({"a": 4, "b": 1}, 1.5)


def test_nobody_is_evicted_to_pay_for_a_small_card_beside_a_large_one():
    run = Run(*mixed("n", 25, 80), queue(limit=1), pod("low", {"gpu-memory": "40960"}))
    run.add(pod("high", MEMORY, priority=9))
    assert (set(run.bound), run.charged()) == ({"low", "high"}, 0.75)


def test_a_share_takes_the_small_card_while_the_large_one_is_reserved():
    first = pod("first", {"gpu-memory": "40960"}, activeDeadlineSeconds=7_200)
    run = Run(*mixed("n", 25, 80), queue(quota=9, limit=9), first)
    run.add(pod("large", {"gpu-memory": "81920"}))
    run.played.run_for(1_000)
    run.add(pod("small", MEMORY))
    assert (set(run.bound), run.charged()) == ({"first", "small"}, 1.3)


def test_under_a_limit_the_members_of_a_gang_get_different_large_cards():
    members = (pod(f"r{one}", MEMORY | {"pod-group-name": "g"}) for one in range(2))
    run = Run(*mixed("n", 25, 80, 80), queue(limit=0.5), gang(2)[0], *members)
    assert {one.device for one in run.results} == {"gpu-1", "gpu-2"}


@pytest.mark.parametrize("restarts", [False, True])
def test_a_share_loses_the_work_of_a_share(restarts):
    quarters = [pod(f"q{one}", "0.25", of="other") for one in range(4)]
    run = Run(*node("n", 2), queue(quota=1), queue("other"), template("whole"), *quarters)
    run.add(pod("whole", of="other", claim="whole"))
    if restarts:
        restart(run.played)
    run.add(pod("urgent", "0.25"))
    assert {"whole", "urgent"} < set(run.bound)
    assert len(run.bound) == 5


UNSUPPORTED = (
    "nvidia.com/container.main.gpu-memory.request",
    "nvidia.com/container.main.gpu-memory.limit",
    "kai.scheduler/container.main.gpu-memory.portion.limit",
    "nvidia.com/mig-1g.5gb",
)


@pytest.mark.parametrize("key", UNSUPPORTED)
def test_another_annotation_that_asks_for_a_gpu_is_refused(key, command):
    objects = (*node("n"), queue(), template("nic", "nic"), device_class("nic"), *node("m", driver="nic"))
    assert not Run(*objects, pod("p", {key: "1"}), pod("with-nic", {key: "1"}, claim="nic")).bound
    assert [one["severity"] for one in command("check", *objects, pod("p", {key: "1"})) if key in one["message"]] == [
        "error"
    ]


def test_such_an_annotation_does_not_stop_a_pod_that_gets_a_gpu_anyway():
    asks = {UNSUPPORTED[0]: "1Gi"}
    pods = pod("p", {**asks, "gpu-fraction": "0.5"}), pod("own", asks, claim="whole")
    assert len(Run(*node("n", 2), queue(), template("whole"), *pods).bound) == 2


def test_a_request_for_no_gpu_does_not_serve_such_an_annotation():
    containers = [{"name": "main", "image": "x", "resources": {"limits": {"nvidia.com/gpu": "0"}}}]
    assert not Run(*node("n"), queue(), pod("p", {UNSUPPORTED[0]: "1Gi"}, containers=containers)).bound


def deployment(outer, inner):
    spec = {"template": {"metadata": inner, "spec": pod("p")["spec"]}}
    return manifest("apps/v1", "Deployment", "d", {"annotations": outer}, spec=spec)


@pytest.mark.parametrize(
    ("outer", "inner", "said"),
    [
        (MEMORY, {}, "only on a pod or a pod template"),
        ({}, {"labels": MEMORY}, "it reads the annotation gpu-memory"),
        ({}, {"annotations": {"gpu_fraction": "0.5"}}, "it reads the annotation gpu-fraction"),
        ({}, {"annotations": {"kai.scheduler/gpu-fraction": "0.5"}}, "it reads the annotation gpu-fraction"),
        ({}, {"annotations": MEMORY | {UNSUPPORTED[0]: "1Gi"}}, f"ignores {UNSUPPORTED[0]}"),
        (MEMORY, {"annotations": MEMORY}, ""),
    ],
)
def test_check_names_a_request_for_a_gpu_that_has_no_effect(command, outer, inner, said):
    found = command("check", *node("n"), deployment(outer, inner))
    assert [said in one["message"] for one in found] == ([True] if said else [])
