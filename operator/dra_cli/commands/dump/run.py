"""`dra dump`: prints the objects that the scheduler reads."""

import argparse
import json
import sys

from dra_cli.commands.command import DONE
from dra_cli.manifests.load import DUMPED_AT, SERVER_VERSION
from dra_cli.sources.snapshots import DUMPED_KINDS, CommandSnapshot, snapshots
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_reports.text.problems import raise_if_any
from dra_scheduling import __version__
from dra_scheduling.model.metadata.format_versions import DUMP_VERSION, FORMAT_VERSION
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import KubernetesObject, write

DUMPED_BY = "dra-scheduler.dev/dumped-by"


def run_dump(arguments: argparse.Namespace) -> int:
    """Print everything a cycle sees as one list: the fields that decisions read, so neither environment nor secrets.

    Raises `UnusableInputError`.
    """
    snapshot = next(snapshots(arguments, DUMPED_KINDS))
    snapshot.mention_shards()
    # Files in which nothing has a time have no present.
    when = {DUMPED_AT: snapshot.now} if snapshot.now else {}
    server = {SERVER_VERSION: "v{}.{}".format(*snapshot.server_version)} if snapshot.server_version else {}
    metadata = {"annotations": {**when, **server, DUMP_VERSION: str(FORMAT_VERSION), DUMPED_BY: __version__}}
    objects = (
        value
        for value in _of_its_nodes(snapshot)
        if arguments.namespace in {None, value.metadata.namespace or arguments.namespace}
    )
    dump = {"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": [write(value) for value in objects]}
    if arguments.output == "json":
        # `json.dump` would take the encoder that is written in Python.
        sys.stdout.write(json.dumps(dump, indent=1) + "\n")
    else:
        write_yaml(dump, sys.stdout)
    raise_if_any(snapshot.problems)
    return DONE


def _of_its_nodes(snapshot: CommandSnapshot) -> list[KubernetesObject]:
    """Return the objects without the pools of other shards' nodes. A pod of this shard may still hold devices there."""
    if snapshot.shard is None:
        return snapshot.objects
    ours = {pod.spec.node_name for pod in snapshot.of(Pod) if pod.spec.scheduler_name in snapshot.scheduler_names}
    foreign, slices = snapshot.shard.nodes_elsewhere - ours, snapshot.of(ResourceSlice)
    pools = {(one.spec.driver, one.spec.pool.name) for one in slices if one.spec.node_name not in foreign}
    return [
        one
        for one in snapshot.objects
        if not isinstance(one, ResourceSlice) or (one.spec.driver, one.spec.pool.name) in pools
    ]
