"""What counts as `gpu` without any setting: the vendors' whole accelerators, and partitions by their size."""

import json

import pytest
from msgspec.structs import replace

from dra_builders import manifests, nvidia
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.published import settings_record
from dra_cases.replays import gpu_node, machine, node_pool, objects_of, team
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure, fraction_of, unit_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU, FORMER_GPU, FORMER_GPU_TEXT, gpu_named
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.changed_charges import changed_charges
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.device_usage import EARLIER_GPU
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.settings.table import KueueFractions

SLICE, INTEL = "nvidia.com/mig-1g.10gb", "gpu.intel.com/xe"
UPGRADE = 1_800_000_000


def pods(queue, count, limits=None, template="", **spec):
    claims = [manifests.from_template("gpu", template)] if template else []
    made = (manifests.pod(f"{queue}-{index}", *claims, limits=limits, **spec) for index in range(count))
    return [merged(one, {"metadata": {"labels": {"kai.scheduler/queue": queue}}}) for one in made]


def simulated(*objects, flags=()):
    ended = dra("simulate", "-", "-o", "json", *flags, text=as_list(objects))
    assert ended.out, ended.err
    return json.loads(ended.out)


def waiting(*objects, flags=()):
    return len(simulated(*objects, flags=flags)["pending"])


def cluster_of(*objects):
    cluster = Cluster()
    for value in objects_of(objects):
        cluster.apply(value)
    return cluster


def of_profile(profile):
    selector = f'device.attributes["{nvidia.DRIVER}"].profile == "{profile}"'
    return manifests.template(profile, manifests.request("r", nvidia.MIG_CLASS, selector))


def static_mig(*profiles):
    devices = [manifests.device(f"part-{at}", type="mig", profile=one) for at, one in enumerate(profiles)]
    published = manifests.resource_slice(
        "n", driver=nvidia.DRIVER, pool=manifests.pool("n"), devices=devices, nodeName="n"
    )
    return [manifests.node("n"), published, *nvidia.device_classes()]


@pytest.mark.parametrize(
    ("name", "gpus"),
    [
        *((name, 1) for name in (INTEL, "habana.ai/gaudi", "google.com/tpu", "aws.amazon.com/neuron", "acme.io/gpu")),
        *((name, 0) for name in ("nvidia.com/gpumem", "aliyun.com/gpu-mem", "aws.amazon.com/neuroncore")),
        *((name, 0) for name in ("gpu.intel.com/millicores", "huawei.com/Ascend310P-memory", "rdma/hca")),
        ("deviceclass.resource.kubernetes.io/gpu.acme.io", 1),
        ("deviceclass.resource.kubernetes.io/gpus.acme.io", 0),
        ("nvidia.com/mig-3g.40gb", 3 / 7),
        ("nvidia.com/mig-7g.80gb", 1),
        ("nvidia.com/mig-1g.10gb.me", 1 / 7),
        ("nvidia.com/mig-1c.3g.40gb", 1 / 7),
        ("nvidia.com/mig-1g.6gb", 1 / 4),
        ("nvidia.com/mig-4g.24gb", 1),
        ("nvidia.com/mig-2g.48gb-me", 1 / 2),
        ("nvidia.com/mig-unheard-of", 1),
    ],
)
def test_what_one_unit_of_a_resource_counts(name, gpus):
    assert DeviceMeasure([DEFAULT_GPU]).of_requests([(name, 1)]).get("gpu", 0) == int(gpus * ONE_DEVICE)


@pytest.mark.parametrize(
    "text", ["*", "*/*", "gpu*", "*.com", "a,partitions=half", "a,partitions=size,partitions=whole"]
)
def test_a_setting_with_another_pattern_or_measure_is_refused(text):
    with pytest.raises(ValueError, match="is not a DeviceClass"):
        gpu_named(text)


@pytest.mark.parametrize(("flags", "count"), [((), 2), (("--gpu", FORMER_GPU_TEXT), 0)], ids=["default", "as before"])
def test_a_limit_holds_for_another_vendors_plugin_and_driver(flags, count):
    driver = "gpu.acme.io"
    of_driver = manifests.device_class(driver, f'device.driver == "{driver}"')
    template = manifests.template("one", manifests.request("r", driver))

    assert waiting(*gpu_node("n", 4, INTEL), team("a", 2, 2), *pods("a", 4, {INTEL: 1}), flags=flags) == count
    claiming = pods("a", 4, template="one")
    assert waiting(*gpu_node("n", 4, driver), of_driver, template, team("a", 2, 2), *claiming, flags=flags) == count


@pytest.mark.parametrize(("plugin", "total"), [(INTEL, 5), ("acme.io/gpu", 5), ("nvidia.com/gpu", 1)])
def test_a_plugin_hides_only_its_own_vendors_driver(plugin, total):
    (node,), (_, published) = gpu_node("n", 1, plugin), gpu_node("n", 4, nvidia.DRIVER)
    cluster = cluster_of(node, published, manifests.device_class(nvidia.DRIVER), team("a", 1))

    assert (cluster.charges.total()["gpu"], bool(cluster.nodes["n"].twice)) == (total * ONE_DEVICE, total == 1)


CARDS = {
    "plugin": (gpu_node("n", 14, SLICE), {"limits": {SLICE: 1}}, 7),
    "static": ([*static_mig(*["1g.10gb"] * 14), of_profile("1g.10gb")], {"template": "1g.10gb"}, 7),
    "A30": ([*static_mig(*["1g.6gb"] * 8), of_profile("1g.6gb")], {"template": "1g.6gb"}, 4),
    "dynamic": (
        [manifests.node("n"), *nvidia.partitioned("n"), *nvidia.device_classes(), of_profile("1g.10gb")],
        {"template": "1g.10gb"},
        7,
    ),
}


@pytest.mark.parametrize("kind", CARDS)
def test_a_limit_of_one_admits_the_slices_of_one_card(kind):
    objects, asks, count = CARDS[kind]
    world = (*objects, team("a", 1, 1), *pods("a", count + 1, **asks))

    assert waiting(*world) == 1
    assert waiting(*world, flags=("--gpu", FORMER_GPU_TEXT)) == count


@pytest.mark.parametrize(("more", "count"), [(",counter=memory", 8), (",partitions=whole", 1)])
def test_the_setting_comes_before_the_profile(more, count):
    objects, asks, _ = CARDS["dynamic"]
    flags = "--gpu", f"{nvidia.DRIVER},{nvidia.MIG_CLASS}{more}"

    assert waiting(*objects, team("a", 1, 1), *pods("a", count + 1, **asks), flags=flags) == 1


def dynamic_charge(profile, *, is_named=True):
    cluster = cluster_of(*CARDS["dynamic"][0])
    name = DeviceID(nvidia.DRIVER, "n", nvidia.PROFILES[profile].device_name(0, nvidia.PROFILES[profile].starts[0]))
    device = cluster.pools.device(name)
    device = device if is_named else replace(device, attributes={})
    return fraction_of(DEFAULT_GPU, device, nvidia.DRIVER, {}, cluster.pools.counters(name.pool_key))


@pytest.mark.parametrize("profile", nvidia.PROFILES)
def test_a_profile_is_charged_the_same_by_plugin_and_by_dynamic_mig(profile):
    of_plugin = unit_of(DEFAULT_GPU, f"nvidia.com/mig-{profile.replace('+', '.')}")

    assert dynamic_charge(profile) == of_plugin == ONE_DEVICE * int(profile[0]) // 7


def test_a_partition_without_a_profile_is_charged_its_memory():
    assert dynamic_charge("3g.40gb", is_named=False) / ONE_DEVICE == pytest.approx(0.5, abs=0.01)


@pytest.mark.parametrize("kind", ["plugin", "static", "A30"])
def test_the_slices_of_two_cards_are_exactly_two_gpus(kind):
    assert cluster_of(*CARDS[kind][0], team("a", 1)).charges.total()["gpu"] == 2 * ONE_DEVICE


@pytest.mark.parametrize("kind", CARDS)
def test_waiting_pods_request_their_size_and_whole_cards_stay_exact(kind):
    objects, asks, count = CARDS[kind]
    cluster = cluster_of(
        *objects, team("a", 1), *pods("a", count, **asks), team("b", 1), *pods("b", 1, {"nvidia.com/gpu": 1})
    )
    (whole,) = (pod for pod in cluster.placements.pods.values() if pod.metadata.name == "b-0")

    assert ONE_DEVICE - count < cluster.charges.requested("a")["gpu"] <= ONE_DEVICE
    assert cluster.charges.is_exact(whole)


def test_a_later_alternative_is_taken_if_only_its_partition_fits_the_limit():
    ways = [of_profile(one)["spec"]["spec"]["devices"]["requests"][0]["exactly"] for one in ("4g.40gb", "3g.40gb")]
    request = {"name": "r", "firstAvailable": [way | {"name": f"way{at}"} for at, way in enumerate(ways)]}
    world = *static_mig("4g.40gb", "3g.40gb"), manifests.template("either", request), *pods("a", 1, template="either")

    assert (waiting(*world, team("a", 0, 0.5)), waiting(*world, team("a", 0, 0.4))) == (0, 1)


def test_a_node_is_planned_for_as_many_partitions_as_the_limit_admits():
    attributes = {"type": {"string": "mig"}, "profile": {"string": "1g.10gb"}}
    kind = machine("cut", 14, 1)
    kind["spec"]["devices"]["groups"][0] |= {"driver": nvidia.DRIVER, "attributes": attributes}
    world = kind, node_pool(), *nvidia.device_classes(), of_profile("1g.10gb"), team("a", 1, 1)

    said = dra("simulate", "-", "-o", "json", text=as_list([*world, *pods("a", 9, template="1g.10gb")])).out

    assert sum("gpu limit" in json.dumps(one) for one in json.loads(said)["pending"]) == 2


def running(queue, count, resource, since):
    status = {"phase": "Running", "startTime": time_of(since)}
    return [one | {"status": status} for one in pods(queue, count, {resource: 1}, nodeName="n")]


def victims(*objects):
    said = dra("simulate", "-", "--now", time_of(UPGRADE + 600), "--for", "45m", "-o", "table", text=as_list(objects))
    return sum("Reclaim" in line.split() for line in said.out.splitlines())


def test_two_queues_get_a_card_of_slices_each():
    world = *gpu_node("n", 14, SLICE), team("a", 1), team("b", 1), *running("a", 14, SLICE, UPGRADE)

    found = dra("simulate", "-", "--for", "45m", "-o", "table", text=as_list([*world, *pods("b", 9, {SLICE: 1})])).out

    assert "14 of 14 devices allocated" in found
    assert [line.split()[6] for line in found.splitlines() if line.split()[1:2] == ["gpu"]] == ["1", "1"]


@pytest.mark.parametrize(
    ("resource", "since", "is_spared"),
    [(INTEL, -60, True), (INTEL, 60, False), (SLICE, -60, True), (SLICE, 60, False), ("nvidia.com/gpu", -60, False)],
)
def test_a_pod_whose_charge_changed_while_it_ran_is_not_reclaimed(resource, since, is_spared):
    notes = {EARLIER_GPU: json.dumps({time_of(UPGRADE): FORMER_GPU_TEXT, "broken": "no class"})}
    record = {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        "kind": "DeviceUsage",
        "metadata": {"name": "default", "annotations": notes},
    }
    borrowers = running("a", 2, resource, UPGRADE + since)
    world = *gpu_node("n", 2, resource), record, team("a", 0), team("b", 1), *borrowers, *pods("b", 1, {resource: 1})

    assert victims(*world) == (not is_spared)
    explained = dra("explain", "pod", "b-0", "-f", "-", "-o", "json", text=as_list(world)).out
    assert ("older than DRA_GPU" in explained) == is_spared


@pytest.mark.parametrize(
    ("objects", "setting", "expected"),
    [
        (gpu_node("n", 8, "nvidia.com/gpu"), "", ([], [], [])),
        (gpu_node("n", 7, SLICE), "", (["bounded"], [], [])),
        (CARDS["static"][0], FORMER_GPU_TEXT, (["bounded"], [], [])),
        (CARDS["dynamic"][0], "", (["bounded"], [], [])),
        (CARDS["dynamic"][0], "gpu.nvidia.com,mig.nvidia.com,counter=memory", ([], [], [])),
        ([*gpu_node("n", 8, INTEL), *running("user", 1, INTEL, UPGRADE)], "", ([], ["bounded", "user"], [INTEL])),
        (gpu_node("n", 8, INTEL), "nvidia.com/gpu", ([], [], [])),
    ],
)
def test_the_queues_whose_charges_an_upgrade_changes(objects, setting, expected):
    cluster = cluster_of(*objects, team("bounded", 2), team("user", 0), team("idle", 0))

    assert changed_charges(cluster, setting) == expected


def test_a_recording_keeps_the_defaults_of_its_release():
    header = json.loads(header_line(DEFAULT_SETTINGS, Scheduler(DEFAULT_SETTINGS).state))
    now = read_header(json.dumps(header).encode()).settings
    del header["settings"]["gpu"], header["settings"]["kueueFractions"]
    before = read_header(json.dumps(header).encode()).settings

    assert (now.gpu, now.kueue_fractions) == (DEFAULT_GPU, KueueFractions.REFUSE)
    assert (before.gpu, before.kueue_fractions) == (FORMER_GPU, KueueFractions.WARN)


def test_commands_count_partitions_as_the_release_that_has_published_its_setting():
    world = *gpu_node("n", 7, SLICE), team("a", 1, 1), *pods("a", 7, {SLICE: 1})

    assert waiting(*world, settings_record(DRA_GPU=SLICE)) == 0
    assert waiting(*world, settings_record(text=json.dumps({"DRA_GPU": SLICE}))) == 6
