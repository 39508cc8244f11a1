"""Help and flags of `dra ui`."""

import argparse
import re

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_files, add_namespace
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_cli.sources.eviction_flags import add_eviction_flags
from dra_cli.sources.scheduler_flags import (
    add_close_attributes,
    add_gates,
    add_gpu,
    add_now,
    add_reservation,
    add_scheduler_names,
    add_scoring,
    add_shard,
    add_topology_args,
)
from dra_cli.terminal.label_selectors import Selector

LAST_PORT = 65535


def _add_ui(ui: argparse.ArgumentParser) -> None:
    add_files(ui)
    ui.add_argument("--example", action="store_true", help="show a shipped cluster; needs no cluster of your own")
    add_namespace(ui, "the namespace to show first; if you may not list all, the only one (default: the context's)")
    ui.add_argument("--port", type=_port, default=0, help="the port to listen on (default: a free one)")
    ui.add_argument(
        "--expose-to-network",
        dest="address",
        metavar="ADDRESS",
        help="listen on this address instead of 127.0.0.1. Whoever reaches it and has the URL sees all that your "
        "login may read of nodes, devices, queues and jobs; URL and pages travel unencrypted",
    )
    ui.add_argument("--no-browser", action="store_true", help="only print the address")
    add_gates(ui)
    add_now(ui, "now; for files that of the dump, or else just after the last object was created")
    add_gpu(ui)
    add_eviction_flags(ui)
    add_scoring(ui)
    add_scheduler_names(ui)
    add_shard(ui)
    add_topology_args(ui)
    add_close_attributes(ui)
    add_reservation(ui)
    ui.add_argument(
        "--what-if-seconds",
        metavar="SECONDS",
        type=_budget,
        help="stop a what-if after this time (default: 30, and 1 more for each 500 objects)",
    )
    ui.set_defaults(name=None, all_namespaces=False, selector=Selector(), watch=False, output=None)


def _port(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,5}", text) or int(text) > LAST_PORT:
        raise argparse.ArgumentTypeError(f"expected a number from 0 to {LAST_PORT}")
    return int(text)


def _budget(text: str) -> int:
    if not re.fullmatch(r"[1-9][0-9]{0,3}", text):
        raise argparse.ArgumentTypeError("expected a number from 1 to 9999")
    return int(text)


def _settle_ui(arguments: argparse.Namespace) -> None:
    if arguments.example:
        arguments.paths = [str(WEB_VIEW_EXAMPLE), *arguments.paths]


UI = Command(
    name="ui",
    summary="open a read-only view of devices, queues and waiting jobs in the browser",
    description="Serves pages of devices, queues, jobs and nodes to come, and keeps them up to date until Ctrl-C.\n"
    "It listens on 127.0.0.1, and only the printed address with its random token opens it.",
    examples=(
        ("the cluster of the current context", "dra ui"),
        ("a first look, with no cluster", "dra ui --example"),
        ("a dump, on a port of your choice", "dra ui -f cluster.yaml --port 8080 --no-browser"),
    ),
    notes=READ_ONLY,
    run="dra_cli.ui.run:run_ui",
    add_arguments=_add_ui,
    settle=_settle_ui,
)
