"""`dra queues --usage`: device hours by queue and namespace, from the DeviceUsage of a cluster or of a dump."""

import argparse
import sys
from collections.abc import Callable, Sequence

from dra_cli.commands.command import DONE
from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.sources.snapshots import CommandSnapshot, snapshots
from dra_cli.terminal.output import write_csv
from dra_reports.listings.device_usage import parts_of_gpu, recorded_usage, subtree_filter, summed_hours
from dra_reports.text.blocks import Block, Table
from dra_reports.text.problems import raise_if_any
from dra_scheduling.model.crds.device_usage import DeviceUsage, DeviceUsageStatus
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.queues.amounts import GPU

NO_RECORD = (
    "No device hours are recorded. The scheduler creates the DeviceUsage once a pod uses a device that counts for "
    "queues (DRA_GPU), if the CRD deviceusages.dra-scheduler.dev is installed."
)
APART = "Models and other resources. The hours of a part of gpu are already in the rows of gpu."


def run_usage(arguments: argparse.Namespace) -> int:
    """Print the device hours. Raises `UnusableInputError`."""
    kinds, optional = (DeviceUsage,), (Queue,)
    if arguments.output != "csv":
        return run_listing(arguments, usage_listing, kinds, optional)
    snapshot = next(snapshots(arguments, kinds, optional))
    raise_if_any(snapshot.problems)
    columns = (*_grouping(arguments), "deviceHours", "devices", "since", "until", "partOf")
    items = usage_listing(snapshot).items.values()
    write_csv(columns, ([item[name] for name in columns] for item in items), sys.stdout)
    return DONE


def usage_listing(snapshot: CommandSnapshot) -> Listing:
    """Return an item for each queue, namespace and resource that the arguments select. Raises `UnusableInputError`."""
    arguments, grouping = snapshot.arguments, _grouping(snapshot.arguments)
    status, parts = recorded_usage(snapshot), parts_of_gpu(snapshot)
    is_wanted = _queue_filter(snapshot, status)
    entries = (one for one in status.entries if arguments.namespace in {None, one.namespace} and is_wanted(one.queue))
    items: dict[str, Item] = {
        "/".join(name.replace("/", "%2F") for name in names): {
            **dict(zip(grouping, names, strict=True)),
            "deviceHours": hours,
            "devices": devices,
            "since": status.since,
            "until": status.until,
            "partOf": GPU if names[-1] in parts else "",
        }
        for names, hours, devices in summed_hours(entries, grouping)
    }

    def cells(item: Item) -> tuple[str, ...]:
        return (*(item[field] for field in grouping), f"{item['deviceHours']:.3f}", f"{round(item['devices'], 3):g}")

    def blocks_of(keys: Sequence[str]) -> list[Block]:
        headers, shown = (*map(str.upper, grouping), "DEVICE HOURS", "IN USE"), [items[key] for key in keys]
        totals = tuple(cells(one) for one in shown if one["resource"] == GPU)
        others = tuple((*cells(one), one["partOf"] or "-") for one in shown if one["resource"] != GPU)
        blocks: list[Block] = [Table(headers=headers, rows=totals)] if totals else []
        return [*blocks, APART, Table(headers=(*headers, "PART OF"), rows=others)] if others else blocks

    period = [f"Counted from {status.since} until {status.until}."] if status.since and status.until else []
    return Listing(items, blocks_of, period, ["none", *period] if status.entries else [NO_RECORD])


def _grouping(arguments: argparse.Namespace) -> tuple[str, ...]:
    return (arguments.by, "resource") if arguments.by else ("queue", "namespace", "resource")


def _queue_filter(snapshot: CommandSnapshot, status: DeviceUsageStatus) -> Callable[[str], bool]:
    """Return whether a queue is in the named subtree, and has the labels."""
    selector, is_below = (
        snapshot.arguments.selector,
        subtree_filter(snapshot, snapshot.arguments.name, (one.queue for one in status.entries)),
    )
    labelled = {name for name, one in snapshot.cluster.queues.objects.items() if selector.matches(one.metadata.labels)}
    return lambda queue: is_below(queue) and (not selector.terms or queue in labelled)
