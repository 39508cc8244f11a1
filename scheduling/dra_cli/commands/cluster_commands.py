"""Help and flags of the commands that look at a cluster, or at files in its place."""

import argparse
import re
from typing import TYPE_CHECKING

from dra_cli.commands.command import FORMATS, Command, add_namespace, add_output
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
from dra_cli.terminal.label_selectors import DNS_LABEL, Selector, parse_selector

if TYPE_CHECKING:
    from kube_cel.quantity import Quantity

READ_ONLY = "Reads the cluster of the kubeconfig or, in a pod, of the service account, and changes nothing."
LAST_PORT = 65535


def _add_explain(explain: argparse.ArgumentParser) -> None:
    explain.add_argument(
        "words",
        metavar="TYPE NAME",
        nargs="*",
        help="also as TYPE/NAME. TYPE is pod, podgroup or the kind of a workload, such as job, deployment or jobset; "
        "NAME may be NAMESPACE/NAME",
    )
    _add_view(explain, "the namespace to look in (default: that of the context)", "pods")
    add_gpu(explain)
    add_eviction_flags(explain)
    add_scoring(explain)
    add_scheduler_names(explain)
    add_shard(explain)
    add_topology_args(explain)


def _add_devices(devices: argparse.ArgumentParser) -> None:
    devices.add_argument("name", metavar="NODE", nargs="?", help="show only the devices of this node")
    _add_view(devices, "show only the devices that this namespace uses", "nodes")
    devices.add_argument(
        "--by",
        choices=["model", "node", "device"],
        help="show one table only, also as JSON or YAML (default: all as tables, otherwise device)",
    )
    add_gpu(devices)


def _add_claims(claims: argparse.ArgumentParser) -> None:
    claims.add_argument("name", metavar="NAME", nargs="?", help="describe this claim; pod/NAME: the claims of a pod")
    _add_view(claims, "list only the claims of this namespace", "claims")


def _add_queues(queues: argparse.ArgumentParser) -> None:
    queues.add_argument("name", metavar="NAME", nargs="?", help="show only this queue and its descendants")
    _add_view(queues, "list only the waiting jobs or the device hours of this namespace", "Queues", (*FORMATS, "csv"))
    queues.add_argument("--usage", action="store_true", help="show device hours by queue and namespace, also as -o csv")
    queues.add_argument("--by", choices=["queue", "namespace"], help="with --usage: sum up by only one of the two")
    add_gpu(queues)
    add_scheduler_names(queues)
    add_shard(queues)


def _add_gangs(gangs: argparse.ArgumentParser) -> None:
    gangs.add_argument(
        "name", metavar="NAME", nargs="?", help="show subgroups and nodes of this group or owner, also as TYPE/NAME"
    )
    _add_view(gangs, "list only the groups of this namespace", "groups of a workload, pod or PodGroup")
    add_gpu(gangs)
    add_scheduler_names(gangs)
    add_shard(gangs)


def _add_nodeclaims(nodeclaims: argparse.ArgumentParser) -> None:
    nodeclaims.add_argument("name", metavar="NAME", nargs="?", help="show which of its instance types serve its pods")
    _add_view(nodeclaims, "list only those that a pod of this namespace waits for", "NodeClaims")


def _add_ui(ui: argparse.ArgumentParser) -> None:
    _add_files(ui)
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


def _add_instancetype(command: argparse.ArgumentParser) -> None:
    command.add_argument("words", metavar="from-node NAME", nargs="*", help="one or more nodes of one type")
    _add_files(command)
    _add_selector(command, "nodes")
    command.add_argument(
        "--name",
        dest="type_name",
        metavar="NAME",
        type=_type_name,
        help="the name of the InstanceType (default: the nodes' instance type, or else the first node's name)",
    )
    command.add_argument("--price", type=_price, help="the hourly price of every offering (default: 1)")
    command.add_argument(
        "--label",
        dest="labels",
        metavar="KEY",
        action="append",
        default=[],
        help="also keep this label of the nodes; * stands for any text (may be repeated)",
    )
    command.add_argument("-o", "--output", choices=["yaml", "json"], default="yaml", help="the format (default: yaml)")
    add_gates(command)
    command.set_defaults(name=None, now=None)


def _type_name(text: str) -> str:
    if not re.fullmatch(rf"(?=.{{1,63}}$){DNS_LABEL}(\.{DNS_LABEL})*", text):
        raise argparse.ArgumentTypeError("expected at most 63 small letters, digits, dashes and dots")
    return text


def _price(text: str) -> "Quantity":
    from kube_cel.quantity import Quantity  # noqa: PLC0415  help and completion do not wait for CEL

    if not re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,9})?", text):
        raise argparse.ArgumentTypeError("expected a decimal, such as 12.5")
    return Quantity.parse(text)


def _add_dump(dump: argparse.ArgumentParser) -> None:
    _add_source(dump, "leave out the objects of other namespaces")
    dump.add_argument("-o", "--output", choices=["yaml", "json"], default="yaml", help="the format (default: yaml)")
    add_scheduler_names(dump)
    add_shard(dump)
    dump.set_defaults(name=None, now=None, watch=False)


def _add_files(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "-f",
        "--filename",
        "--file",
        dest="paths",
        metavar="PATH",
        action="append",
        default=[],
        help="read files, folders or standard input (-) in place of a cluster (may be repeated)",
    )


def _add_source(command: argparse.ArgumentParser, namespace: str) -> None:
    _add_files(command)
    add_namespace(command, namespace)
    command.add_argument("-A", "--all-namespaces", action="store_true", help="all namespaces, whatever -n says")


def _add_selector(command: argparse.ArgumentParser, labelled: str) -> None:
    command.add_argument(
        "-l",
        "--selector",
        type=_selector,
        default=Selector(),
        help=f"only {labelled} with these labels, such as 'team=a,tier in (x,y),!spot'",
    )


def _add_view(
    command: argparse.ArgumentParser, namespace: str, labelled: str, formats: tuple[str, ...] = FORMATS
) -> None:
    _add_source(command, namespace)
    _add_selector(command, labelled)
    command.add_argument("-w", "--watch", action="store_true", help="after the answer, print what changes")
    add_output(command, formats)
    add_gates(command)
    add_now(command, "now; for files that of the dump, or else just after the last object was created")


def _selector(text: str) -> Selector:
    try:
        return parse_selector(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def _settle(arguments: argparse.Namespace) -> None:
    if arguments.all_namespaces:
        arguments.namespace = None
    if arguments.watch and arguments.paths:
        raise ValueError("expected either --watch, which follows a cluster, or --filename")


def _settle_queues(arguments: argparse.Namespace) -> None:
    _settle(arguments)
    if not arguments.usage and (arguments.by or arguments.output == "csv"):
        raise ValueError(f"expected --usage with {'--by' if arguments.by else '-o csv'}")
    if arguments.watch and arguments.output == "csv":
        raise ValueError("expected either --watch or -o csv")


def _settle_explain(arguments: argparse.Namespace) -> None:
    _settle(arguments)
    match arguments.words:
        case [kind, name] if "/" not in kind:
            arguments.what, arguments.name = kind, name
        case [word]:
            arguments.what, _, arguments.name = word.partition("/")
        case _:
            arguments.what = arguments.name = ""
    if not (arguments.what and (arguments.name or arguments.selector.terms)):
        raise ValueError("expected TYPE NAME, TYPE/NAME or pods -l SELECTOR, such as pod/trainer-0 or job trainer")


def _settle_instancetype(arguments: argparse.Namespace) -> None:
    arguments.nodes = arguments.words[1:]
    if arguments.words[:1] != ["from-node"] or not (arguments.nodes or arguments.selector.terms):
        raise ValueError("expected from-node NAME... or from-node -l SELECTOR")


EXPLAIN = Command(
    name="explain",
    summary="explain why a pod or a workload waits, node by node",
    description="Asks every node about a pod, and shows each reason against it and the nearest miss. For a workload\n"
    "it lists the pods by state and explains the first one that waits.",
    examples=(
        ("one pod", "dra explain pod/new-job-0"),
        ("a Job, without knowing the names of its pods", "dra explain job new-job -n default"),
        ("pods by their labels, in a dump", "dra explain pods -l job-name=new-job -f cluster.yaml"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.explain.run:run_explain",
    add_arguments=_add_explain,
    settle=_settle_explain,
)
DEVICES = Command(
    name="devices",
    summary="show used and free devices by model and node, and who has them",
    description="Sums up the devices of ResourceSlices and the GPUs of device plugins by model and by node, and lists\n"
    "each published device with the claims that have it.",
    examples=(
        ("how many of each model are free", "dra devices --by model"),
        ("the devices of one node, with their attributes", "dra devices node-7 -o wide"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.dump.run:run_devices",
    add_arguments=_add_devices,
    settle=_settle,
)
CLAIMS = Command(
    name="claims",
    summary="list ResourceClaims with their devices and consumers",
    description="Lists ResourceClaims with their state, devices and consumers. With a name it also shows what each\n"
    "request asks for and has got.",
    examples=(
        ("all claims, with age, classes and node", "dra claims -A -o wide"),
        ("the claims of one pod", "dra claims pod/new-job-0"),
        ("follow the claims of a namespace", "dra -n default claims -w"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.dump.run:run_claims",
    add_arguments=_add_claims,
    settle=_settle,
)
QUEUES = Command(
    name="queues",
    summary="show the tree of queues: quota, fair share, charges, and who waits",
    description="Shows each Queue with its quota, limit, fair share and charges, and the jobs that wait in it, in the\n"
    "order in which the scheduler tries them.",
    examples=(
        ("the whole tree", "dra queues"),
        ("one queue and its descendants, with all waiting jobs", "dra queues default-queue -o wide"),
        ("GPU hours by queue and namespace, for a spreadsheet", "dra queues --usage -o csv"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.queues.run:run_queues",
    add_arguments=_add_queues,
    settle=_settle_queues,
)
GANGS = Command(
    name="gangs",
    summary="list PodGroups: minimum, members, and why they wait",
    description="Lists PodGroups with their minimum, their placed and pending pods, their age, their position among\n"
    "the jobs that wait in their queue, and why they wait.",
    examples=(
        ("follow all groups", "dra gangs -A -w"),
        ("the group of a Job, with its subgroups and nodes", "dra gangs job/new-job"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.gangs.run:run_gangs",
    add_arguments=_add_gangs,
    settle=_settle,
)
NODECLAIMS = Command(
    name="nodeclaims",
    summary="list NodeClaims with what each waits for, or describe one",
    description="Lists NodeClaims with their phase, what they wait for and the pods that wait for them. With a name\n"
    "it shows which instance types serve those pods.",
    examples=(("the NodeClaims of one NodePool", "dra nodeclaims -l karpenter.sh/nodepool=gpus"),),
    notes=READ_ONLY,
    run="dra_cli.commands.nodeclaims.run:run_nodeclaims",
    add_arguments=_add_nodeclaims,
    settle=_settle,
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
    run="dra_cli.ui.ui_command:run_ui",
    add_arguments=_add_ui,
    settle=_settle_ui,
)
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
DUMP = Command(
    name="dump",
    summary="print all objects that the scheduler reads, for dra simulate",
    description="Prints all objects that the scheduler reads as one List. It holds only the fields that decisions\n"
    "depend on, so no environment variables and no Secrets.",
    examples=(("try a job on a copy of the cluster", "dra dump | dra simulate - new-job.yaml"),),
    notes=READ_ONLY,
    run="dra_cli.commands.dump.run:run_dump",
    add_arguments=_add_dump,
    settle=_settle,
)
