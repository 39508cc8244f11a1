"""Lives beside NVIDIA's driver. A pod runs only if the real plugin has prepared its claims at the first call."""

import json
import re
import signal
from collections import Counter

import pytest

from dra_builders import nvidia
from dra_cluster.mirror import PODS
from dra_controlplane.installation import apply_fraction_policies
from dra_nvidia.build import compile_nvml
from dra_nvidia.driver import start_controller
from dra_nvidia.hardware import H100, L4, Card
from dra_nvidia.node import DYNAMIC_MIG, shares
from dra_nvidia.site import BY_MEMORY, running_site

CUT = Card(partitions={0: "4g.40gb", 4: "1g.10gb"})
CLIQUE = "nvidia.com/gpu.clique"


@pytest.fixture
def site(tmp_path):
    with running_site(compile_nvml(tmp_path), tmp_path) as running:
        yield running


def test_the_benchmarks_have_the_slices_of_the_real_plugin(site):
    def shape(slices):
        specs = [{"devices": [], **one["spec"]} for one in slices]
        for spec in specs:
            spec["devices"].sort(key=lambda device: device["name"])
        return json.loads(re.sub(r"GPU-[-0-9a-f]{36}", "UUID", json.dumps(specs)))

    assert shape(site.add_node("n1", *[H100] * 8, driver=DYNAMIC_MIG).slices()) == shape(nvidia.partitioned("n1"))
    assert shape(site.add_node("n2", *[H100] * 8, driver=shares("memory")).slices()) == shape(nvidia.shared("n2"))


def test_the_manuals_first_day_with_static_mig(site):
    site.add_node("n1", L4)
    node = site.add_node("n2", H100, CUT)
    site.start_operator()

    site.apply_example("nvidia-pods.yaml")
    assert site.settle(running=3) == {"any-gpu": "n1 gpu-0", "h100": "n2 gpu-0", "mig": "n2 gpu-1-mig-1g10gb-19-4"}

    site.submit("next", "1g.10gb")
    site.settle(running=3, refused=1)
    site.delete("mig")
    assert site.settle(running=3)["next-0"] == "n2 gpu-1-mig-1g10gb-19-4"
    assert node.hardware.partitions(1) == CUT.partitions


def test_the_manuals_first_day_with_dynamic_mig(site):
    node = site.add_node("n1", H100, H100, H100, driver=DYNAMIC_MIG)
    site.start_operator()

    site.apply_example("nvidia-pods.yaml")
    running = site.settle(running=3)
    assert [one for card in range(3) for one in node.hardware.partitions(card).values()] == ["1g.10gb"]
    assert len(node.prepared()) == 3

    for name in running:
        site.delete(name)
    site.settle(running=0)
    assert not any(map(node.hardware.partitions, range(3)))
    assert not node.prepared()


def test_eight_cards_hold_56_small_partitions(site):
    node = site.add_node("n1", *[H100] * 8, driver=DYNAMIC_MIG)
    site.start_operator()

    for wave in range(1, 8):
        site.submit(f"wave-{wave}", "1g.10gb", 8)
        site.settle(running=8 * wave)
    site.submit("surplus", "1g.10gb")

    site.settle(running=56, refused=1)
    assert [len(node.hardware.partitions(card)) for card in range(8)] == [7] * 8


def test_partitions_do_not_overlap_those_that_kube_scheduler_gives_out(site):
    node = site.add_node("n1", *[H100] * 4, driver=DYNAMIC_MIG)
    site.plane.start_scheduler(is_stock=True)
    site.start_operator()

    # The two sizes share no device, only the cards' counters.
    site.submit("theirs", "2g.20gb", 8, schedulerName="default-scheduler")
    site.submit("ours", "1g.10gb", 16)
    site.settle(running=20, refused=4)

    # Both want the room that is freed.
    site.submit("rival", "2g.20gb", schedulerName="default-scheduler")
    site.settle(running=20, refused=5)
    site.delete("theirs-0")
    assert "rival-0" in site.settle(running=20, refused=4)
    cut = Counter(one for card in range(4) for one in node.hardware.partitions(card).values())
    assert cut == {"2g.20gb": 8, "1g.10gb": 12}


@pytest.mark.parametrize("grace", [30, 0], ids=["deleted", "forced"])
def test_a_card_is_cut_anew_only_after_its_old_partition_is_destroyed(site, grace):
    node = site.add_node("n1", H100, driver=DYNAMIC_MIG)
    site.start_operator(DRA_COOLDOWN_SECONDS="10")
    site.submit("old", "4g.40gb")
    site.settle(running=1)
    site.submit("stays", "3g.40gb")
    site.settle(running=2)
    site.submit("new", "2g.20gb", 2)
    site.settle(running=2, refused=2)

    site.linger("old-0", 4)
    site.delete("old-0", gracePeriodSeconds=grace)

    site.settle(running=3)
    assert node.hardware.partitions(0) == {0: "2g.20gb", 2: "2g.20gb", 4: "3g.40gb"}


@pytest.mark.parametrize(
    ("wants", "failure"), [("2g.20gb", "overlaps another"), (1, "both whole and in partitions")], ids=["part", "whole"]
)
def test_a_life_fails_without_the_cooldown(site, wants, failure):
    site.add_node("n1", H100, driver=DYNAMIC_MIG)
    site.start_operator(DRA_COOLDOWN_SECONDS="0")
    site.submit("old", "7g.80gb")
    site.settle(running=1)

    site.linger("old-0", 600)
    site.delete("old-0", gracePeriodSeconds=0)
    site.submit("new", wants)

    with pytest.raises(AssertionError, match=failure):
        site.settle(running=1)


@pytest.mark.parametrize(("mode", "per_card"), [("memory", 4), ("unlimited", 4), ("3", 3)])
def test_the_manuals_fractions(site, mode, per_card):
    node = site.add_node("n1", H100, H100, driver=shares(mode))
    apply_fraction_policies(site.api)
    site.start_operator()

    site.apply_example("fractions-cluster.yaml", "Queue", "Deployment")
    # Without dynamic MIG, the plugin lists the cards in a random order.
    (shared,) = set(site.settle(running=3).values())

    site.submit("whole", 1, queue="research")
    idle = site.settle(running=4)["whole-0"]
    assert idle != shared

    # Only in the mode `memory` does that pod keep its card for itself.
    beside_it = {"memory": 0, "unlimited": 4, "3": 2}[mode]
    site.submit("more", 0.25, 6, queue="research")
    total = per_card + 1 + beside_it
    running = site.settle(running=total, refused=10 - total)
    assert Counter(running.values()) == {shared: per_card, idle: 1 + beside_it}
    assert len(node.prepared()) == total


def test_a_whole_card_is_reclaimed_from_the_fewest_partitions(site):
    node = site.add_node("n1", H100, H100, driver=DYNAMIC_MIG)
    site.add_queues(parts=0, cards=1)
    site.start_operator(DRA_GPU=BY_MEMORY)
    site.submit("small", "1g.10gb", 10, queue="parts")
    before = site.settle(running=10)
    full = {name: where for name, where in before.items() if where.startswith("n1 gpu-0-")}
    site.linger(min(before.keys() - full), 4)

    site.submit("whole", 1, queue="cards")

    site.stays(full | {"whole-0": "n1 gpu-1"})
    assert [len(node.hardware.partitions(card)) for card in range(2)] == [7, 0]
    assert len(node.prepared()) == 8


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["upgrade", "crash"])
def test_a_restart_of_the_driver_harms_no_pod(site, how):
    node = site.add_node("n1", H100, driver=DYNAMIC_MIG)
    site.add_node("n2", H100, driver=DYNAMIC_MIG)
    site.add_queues(parts=2, cards=1)
    site.start_operator(DRA_GPU=BY_MEMORY)
    site.submit("small", "1g.10gb", 6, queue="parts", on="n1")
    site.submit("whole", 1, queue="parts", on="n2")
    before = site.settle(running=7)
    # It would reclaim n2 if partitions without a slice counted as whole cards.
    site.submit("rival", 1, queue="cards")
    site.settle(running=7, refused=1)

    node.stop_driver(how)
    node.wipe_slices()
    if how is signal.SIGKILL:
        site.operator.kill()
        site.operator.run()
    site.stays(before, refused=1)
    site.submit("late", "1g.10gb", 2, queue="parts")
    site.settle(running=7, refused=3)
    node.start_driver()

    assert site.settle(running=8, refused=2).items() > before.items()
    site.delete("small-0")
    assert before["small-0"] in site.settle(running=8, refused=1).values()
    assert len(node.hardware.partitions(0)) == 7


def test_the_manuals_nvlink_gang_gets_its_channels_and_outlives_its_clique_label(site):
    for name, clique in {"a1": 1, "a2": 1, "b1": 2, "b2": 2}.items():
        site.add_node(name, *[H100] * 4, clique=clique)
    start_controller(site.plane)
    # The daemons' pods belong to it.
    site.plane.start_scheduler()
    site.start_operator()
    site.submit("notebook", 1, on="a2")
    site.settle(running=1)

    site.apply_example("nvlink-job.yaml")
    running = site.settle(running=3)
    assert sorted(running.values()) == [
        running["notebook-0"],
        *(f"{one} channel-0 gpu-0 gpu-1 gpu-2 gpu-3" for one in ("b1", "b2")),
    ]

    site.nodes["b1"].stop_driver()
    site.nodes["b1"].wipe_slices()
    assert CLIQUE not in site.api.get("v1/nodes", "b1")["metadata"]["labels"]
    site.stays(running)
    site.nodes["b1"].start_driver()

    for name in running.keys() - {"notebook-0"}:
        site.kubelet.exit(site.pods()[name], 0)
    site.until(lambda: len(site.api.items(PODS)) == 3, "the daemons to end")
    assert [name for name, node in site.nodes.items() if node.prepared()] == ["a2"]


def test_a_gang_grows_only_in_its_clique_while_the_driver_restarts(site):
    node = site.add_node("a1", H100, H100, clique=1)
    site.start_operator()
    site.apply_example("nvlink-job.yaml", "PodGroup")
    site.submit("first", 1, 2, gang="training")
    site.settle(running=2)
    site.add_node("a2", H100, clique=1)
    site.add_node("b1", H100, clique=2)

    node.stop_driver()
    site.stays(site.kubelet.running())
    site.submit("late", 1, gang="training")
    site.settle(running=2, refused=1)
    node.start_driver()

    assert site.settle(running=3)["late-0"] == "a2 gpu-0"
