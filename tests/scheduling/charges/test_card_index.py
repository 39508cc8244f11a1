"""The cards that a request could use on nodes with dynamic MIG."""

import pytest

from dra_builders import nvidia
from dra_cases.gpu_clusters import cluster_with, objects
from dra_scheduling.charges.card_index import CardFilter, CardIndex
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.queues.amounts import GPU, INFINITE
from dra_scheduling.wire import read

ON_FIRST_ROOT = 'device.attributes["resource.kubernetes.io"].pcieRoot == "pci0000:00"'


@pytest.mark.parametrize(
    ("setting", "bits", "count"),
    [(",partitions=whole", 12, INFINITE), ("", 4, 4 * ONE_DEVICE), (",counter=memory", 4, 4 * ONE_DEVICE)],
)
def test_partitions_are_counted_only_as_parts_of_their_cards(setting, bits, count):
    raws = (*nvidia.device_classes(), *nvidia.partitioned("a"), *nvidia.partitioned("b"))
    cluster = cluster_with([*map(read, raws), *objects({"nodes": {"a": {}, "b": {}}})])
    index = CardIndex(cluster.charges.sources, DeviceMeasure([gpu_named(nvidia.MIG_CLASS + setting)]))
    card_filter = CardFilter(requests=((nvidia.MIG_CLASS, (ON_FIRST_ROOT, *nvidia.partition("2g.20gb")["where"])),))

    index.follow("a")
    first = index.usable(card_filter, GPU, 1)
    index.follow("b")
    both = index.usable(card_filter, GPU, 1)

    assert (both.bit_count(), index.amount(both)) == (bits, count)
    assert both & index.on("a") == first
