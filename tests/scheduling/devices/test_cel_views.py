"""Views that slices share."""

from itertools import combinations

from dra_scheduling.devices.cel_views import Views, marks
from dra_scheduling.model.slices import Device, DeviceAttribute


def test_devices_with_swapped_values_share_no_view_in_whichever_order_they_are_read():
    pairs = combinations([("attributes", "d", f"a{number}") for number in range(40)], 2)
    pair = next(one for one in pairs if [*frozenset(one)] != [*frozenset(one[::-1])])
    views = []
    for reads in (pair, pair[::-1]):
        marks.cache_clear()
        device = Device("x", {name: DeviceAttribute(int_=value) for value, (_, _, name) in enumerate(reads)})
        views += [view for _, view in Views("d", (device,)).told_apart(frozenset(reads), 1)]

    assert views[0] is not views[1]
