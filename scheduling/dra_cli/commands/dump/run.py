"""The commands that look at a live cluster; none of them changes anything."""

import argparse
import json
import sys

from dra_cli.commands.claims.run import claim_listing
from dra_cli.commands.devices.run import device_listing
from dra_cli.commands.listings import DONE, run_listing
from dra_cli.manifests.load import DUMPED_AT
from dra_cli.sources.snapshots import ReadScope, everything, objects_of, snapshots
from dra_cli.terminal.kind_words import means
from dra_cli.terminal.problems import UnusableInputError
from dra_cli.terminal.yaml_writing import write_yaml
from dra_scheduling import __version__
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.metadata.format_versions import DUMP_VERSION, FORMAT_VERSION
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import write

__all__ = ["DONE", "Record", "everything", "objects_of", "run_claims", "run_devices", "run_dump"]

Record = dict[str, str | list[str]]

DUMPED_BY = "dra-scheduler.dev/dumped-by"


def run_devices(arguments: argparse.Namespace) -> int:
    """List devices with who has them, and their sums by model and node. Raises `UnusableInputError`."""
    optional = (Node, Pod, DeviceTaintRule, DeviceClass, HoldSet, BindRequest)
    return run_listing(arguments, device_listing, (ResourceClaim, ResourceSlice), optional)


def run_claims(arguments: argparse.Namespace) -> int:
    """List claims with what they have and who uses them. Raises `UnusableInputError`."""
    is_of_pod = means((arguments.name or "").rpartition("/")[0], "Pod")
    return run_listing(
        arguments, claim_listing, (ResourceClaim, Pod) if is_of_pod else (ResourceClaim,), scope=ReadScope.NAMESPACE
    )


def run_dump(arguments: argparse.Namespace) -> int:
    """Print everything a cycle sees as one list: the fields that decisions read, so neither environment nor secrets.

    Raises `UnusableInputError`.
    """
    snapshot = next(snapshots(arguments, tuple(KIND_OF)))
    snapshot.mention_shards()
    # Files in which nothing has a time have no present.
    when = {DUMPED_AT: snapshot.now} if snapshot.now else {}
    metadata = {"annotations": {**when, DUMP_VERSION: str(FORMAT_VERSION), DUMPED_BY: __version__}}
    objects = (
        value
        for value in snapshot.objects
        if arguments.namespace in {None, value.metadata.namespace or arguments.namespace}
    )
    dump = {"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": [write(value) for value in objects]}
    if arguments.output == "json":
        json.dump(dump, sys.stdout, indent=1)
        sys.stdout.write("\n")
    else:
        write_yaml(dump, sys.stdout)
    if snapshot.problems:
        raise UnusableInputError(*snapshot.problems)
    return DONE
