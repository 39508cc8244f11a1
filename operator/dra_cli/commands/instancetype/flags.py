"""Help and flags of `dra instancetype`."""

import argparse
import re

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_files, add_repeated, add_selector
from dra_cli.sources.scheduler_flags import add_setting_flags
from dra_cli.terminal.label_selectors import DNS_LABEL
from kube_cel.quantity import Quantity


def _add_instancetype(command: argparse.ArgumentParser) -> None:
    command.add_argument("words", metavar="from-node NAME", nargs="*", help="one or more nodes of one type")
    add_files(command)
    add_selector(command, "nodes")
    meaning = "the name of the InstanceType (default: the nodes' instance type, or else the first node's name)"
    command.add_argument("--name", dest="type_name", metavar="NAME", type=_type_name, help=meaning)
    command.add_argument("--price", type=_price, help="the hourly price of every offering (default: 1)")
    meaning = "also keep this label of the nodes; * stands for any text (may be repeated)"
    add_repeated(command, "--label", dest="labels", metavar="KEY", help=meaning)
    command.add_argument("-o", "--output", choices=["yaml", "json"], default="yaml", help="the format (default: yaml)")
    add_setting_flags(command, {"feature_gates"})
    command.set_defaults(name=None, now=None)


def _type_name(text: str) -> str:
    if not re.fullmatch(rf"(?=.{{1,63}}$){DNS_LABEL}(\.{DNS_LABEL})*", text):
        raise argparse.ArgumentTypeError("expected at most 63 small letters, digits, dashes and dots")
    return text


def _price(text: str) -> Quantity:
    if not re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,9})?", text):
        raise argparse.ArgumentTypeError("expected a decimal, such as 12.5")
    return Quantity.parse(text)


def _settle_instancetype(arguments: argparse.Namespace) -> None:
    arguments.nodes = arguments.words[1:]
    if arguments.words[:1] != ["from-node"] or not (arguments.nodes or arguments.selector.terms):
        raise ValueError("expected from-node NAME... or from-node -l SELECTOR")


INSTANCETYPE = Command(
    name="instancetype",
    summary="from-node: print the InstanceType of running nodes",
    description="Prints an InstanceType with the resources, offerings and devices of running nodes. Comparing several\n"
    "nodes shows which attributes are the same on every machine, and which devices only agree on one.",
    examples=(
        ("from one node; name more to compare them", "dra instancetype from-node node-7 --price 31.2"),
        ("from nodes by their labels, in a dump", "dra instancetype from-node -l rack=a -f cluster.yaml"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.instancetype.run:run_from_node",
    add_arguments=_add_instancetype,
    settle=_settle_instancetype,
)
