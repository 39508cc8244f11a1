"""Help and flags of `dra ui`."""

import argparse
import re

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_files, add_namespace, add_now
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_cli.sources.scheduler_flags import SIMULATED_SETTINGS, add_setting_flags, add_shard
from dra_cli.terminal.label_selectors import Selector
from dra_scheduling.basics.times import seconds_named

LAST_PORT = 65535
LONGEST_WHAT_IF = 9999
BY_TOKEN, BY_HEADERS = "token", "headers"
PUBLIC_URL = r"https?://([0-9A-Za-z.-]+|\[[0-9a-f:]+\])(:[0-9]{1,5})?(/[0-9A-Za-z._~-]+)*/?"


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
    add_now(ui, "now; for files that of the dump, or else just after the last object was created")
    add_shard(ui)
    add_setting_flags(ui.add_argument_group("settings of the scheduler"), SIMULATED_SETTINGS - {"grouping"})
    ui.add_argument(
        "--what-if-seconds",
        metavar="DURATION",
        type=_budget,
        help="stop a what-if after this time (default: 30, and 1 more for each 500 objects)",
    )
    _add_sharing(ui.add_argument_group("one address for a team, behind a login proxy"))
    ui.set_defaults(name=None, all_namespaces=False, selector=Selector(), watch=False, output=None)


def _add_sharing(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--login",
        choices=(BY_TOKEN, BY_HEADERS),
        help="show each user only what the API server lets them list. token: the proxy sends a bearer token that the "
        "API server accepts. headers: a proxy on 127.0.0.1 names user and groups",
    )
    group.add_argument("--public-url", metavar="URL", type=_public_url, help="the address that users open")
    for flag, default in (("--user-header", "X-Forwarded-Email"), ("--groups-header", "X-Forwarded-Groups")):
        group.add_argument(flag, metavar="NAME", default=default, help="with --login headers (default: %(default)s)")
    for flag in ("--user-prefix", "--group-prefix"):
        text = "with --login headers, what the API server puts before such a name, such as oidc:"
        group.add_argument(flag, metavar="TEXT", default="", help=text)


def _public_url(text: str) -> str:
    if not re.fullmatch(PUBLIC_URL, text):
        raise argparse.ArgumentTypeError("expected an address such as https://gpus.example.com/")
    return text


def _port(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,5}", text) or int(text) > LAST_PORT:
        raise argparse.ArgumentTypeError(f"expected a number from 0 to {LAST_PORT}")
    return int(text)


def _budget(text: str) -> int:
    seconds = seconds_named(text) or 0.0
    if not (1 <= seconds <= LONGEST_WHAT_IF and seconds.is_integer()):
        raise argparse.ArgumentTypeError(f"expected a number from 1 to {LONGEST_WHAT_IF}, or a duration such as 2m")
    return int(seconds)


def _settle_ui(arguments: argparse.Namespace) -> None:
    if arguments.example:
        arguments.paths = [str(WEB_VIEW_EXAMPLE), *arguments.paths]
    if bool(arguments.login) != bool(arguments.public_url):
        raise ValueError("--login and --public-url need each other")
    if arguments.login and arguments.paths:
        raise ValueError("--login needs a cluster, whose API server says what each user may read; it takes no files")
    if arguments.login == BY_HEADERS and arguments.address:
        raise ValueError(
            "on the network anybody could send such headers: drop --expose-to-network, or use --login token"
        )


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
