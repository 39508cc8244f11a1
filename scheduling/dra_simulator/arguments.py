"""The words of the command line."""

import argparse
import sys
from collections.abc import Sequence

from dra_scheduling.basics.features import DEFAULT_FEATURES, Features, features_named
from dra_scheduling.basics.scoring import scoring_named
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, gpu_named
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs, TopologySpreadConstraint
from dra_simulator.eviction_flags import add_duration, add_eviction_flags

SIMULATE_EXAMPLES = """\
examples:
  dra simulate manifests/samples                   a folder, with everything in it
  kubectl get no,ns,po,pv,pvc,sc,resourceclaims,resourceclaimtemplates,resourceslices,deviceclasses -A -o yaml \\
    | dra simulate -
  dra dump > cluster.yaml && dra simulate cluster.yaml new-job.yaml --explain new-job-0
  dra simulate world.yaml -o json --fail-on-pending
  dra simulate nodepools.yaml instancetypes/ pods.yaml --launch      which nodes would be made, and what runs there
  dra dump | dra simulate - new-job.yaml --evict                     who would be evicted, and who comes back
  dra dump | dra simulate - --without-node node-7                    what if this node went away

exit codes: 0 done; 1 a pod stays pending and --fail-on-pending is given; 2 input cannot be used
"""
CHECK_EXAMPLES = """\
examples:
  dra check manifests/samples
  dra check classes.yaml slices.yaml claims.yaml -o json

exit codes: 0 no error found (warnings do not count); 1 an error found; 2 input cannot be used
"""
LIVE_EPILOG = "Reads the cluster of the kubeconfig or, inside of a cluster, of the service account; changes nothing."
REPLAY_EXAMPLES = """\
examples:
  DRA_RECORD=recordings dra-operator               the operator records what it observes and decides
  dra replay recordings/*.jsonl

exit codes: 0 every decision is the same; 1 a decision differs; 2 a file cannot be used
"""


class _Version(argparse.Action):
    """Looks the version up only when it is asked for: the search among installed packages takes a while."""

    def __call__(
        self,
        parser: argparse.ArgumentParser,
        namespace: argparse.Namespace,  # noqa: ARG002 - argparse's signature
        values: str | Sequence[object] | None,  # noqa: ARG002 - argparse's signature
        option_string: str | None = None,  # noqa: ARG002 - argparse's signature
    ) -> None:
        from importlib.metadata import version  # noqa: PLC0415

        sys.stdout.write(f"{parser.prog} {version('dra-scheduler')}\n")
        parser.exit()


def parser(program: str) -> argparse.ArgumentParser:
    """Return the parser of the whole command line."""
    top = argparse.ArgumentParser(
        prog=program,
        description="Simulates dra-scheduler on files, checks manifests, and inspects a live cluster.",
    )
    top.add_argument("--version", action=_Version, nargs=0, help="show the version and exit")
    commands = top.add_subparsers(dest="command", required=True, metavar="COMMAND")
    _add_simulate(commands)
    _add_check(commands)
    _add_replay(commands)
    _add_live(commands)
    return top


def _add_simulate(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    simulate = commands.add_parser(
        "simulate",
        help="simulate scheduling on files",
        description="Runs the scheduler on Kubernetes objects, with no cluster, and shows what it would do.",
        epilog=SIMULATE_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    _add_input(simulate)
    _add_gates(simulate)
    add_gpu(simulate)
    _add_scheduler_names(simulate)
    _add_topology_args(simulate)
    _add_now(simulate, "that of the dump, or else just after the last object was created")
    _add_scoring(simulate)
    simulate.add_argument("--all-pods", action="store_true", help="schedule the pods of other schedulers, too")
    simulate.add_argument("--explain", metavar="POD", help="explain the decision for one pod (NAME or NAMESPACE/NAME)")
    simulate.add_argument("--trace", metavar="FILE", help="write each step of the search to a file, as JSON lines")
    simulate.add_argument("--fail-on-pending", action="store_true", help="exit with 1 if a pod stays pending")
    simulate.add_argument(
        "--launch",
        action="store_true",
        help="simulate launching the planned NodeClaims and provisioning Immediate volumes, "
        "then reschedule until the result is stable",
    )
    simulate.add_argument(
        "--without-node",
        metavar="NAME",
        action="append",
        default=[],
        help="show where the pods of this node would go if it were removed (may be repeated)",
    )
    add_eviction_flags(simulate)
    add_duration(simulate)


def _add_check(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    check = commands.add_parser(
        "check",
        help="find errors and likely mistakes in manifests",
        description="Finds errors and likely mistakes in DRA objects, storage, pods, NodePools, Queues and PodGroups.",
        epilog=CHECK_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    _add_input(check)
    _add_gates(check)
    add_gpu(check)
    _add_scheduler_names(check)


def _add_replay(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    replay = commands.add_parser(
        "replay",
        help="replay a recording of the operator and compare its decisions",
        description="Replays recordings of the operator (DRA_RECORD) and says where a decision differs.",
        epilog=REPLAY_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    replay.add_argument("paths", metavar="FILE", nargs="+", help="a recording, as JSON lines or compressed (.gz)")
    _add_output(replay)


def _add_live(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    explain = commands.add_parser("explain", help="explain why a pod is pending, node by node", epilog=LIVE_EPILOG)
    explain.add_argument("what", choices=["pod"], help="the kind of object")
    explain.add_argument("name", metavar="NAME", help="its name, or NAMESPACE/NAME")
    _add_files(explain)
    explain.set_defaults(now=None)
    _add_gates(explain)
    add_gpu(explain)
    add_eviction_flags(explain)
    _add_scoring(explain)
    _add_scheduler_names(explain)
    _add_topology_args(explain)
    devices = commands.add_parser("devices", help="list the cluster's devices and who has them", epilog=LIVE_EPILOG)
    claims = commands.add_parser("claims", help="list the cluster's claims and what they have", epilog=LIVE_EPILOG)
    dump = commands.add_parser(
        "dump", help="print all objects that the scheduler reads, for dra simulate", epilog=LIVE_EPILOG
    )
    queues, gangs = _add_queues(commands), _add_gangs(commands)
    nodeclaims = commands.add_parser(
        "nodeclaims", help="list NodeClaims with what each waits for, or describe one", epilog=LIVE_EPILOG
    )
    nodeclaims.add_argument("name", metavar="NAME", nargs="?", help="show which of its instance types serve its pods")
    _add_files(nodeclaims)
    nodeclaims.add_argument("-n", "--namespace", help="list only those that a pod of this namespace waits for")
    _add_gates(nodeclaims)
    _add_now(nodeclaims, "now; for files that of the dump, or else just after the last object was created")
    _add_output(nodeclaims)
    for command in (explain, devices, claims):
        _add_output(command)
        command.add_argument("-n", "--namespace", help="the namespace to look at")
    dump.add_argument("-o", "--output", choices=["yaml", "json"], default="yaml", help="the format (default: yaml)")
    for command in (explain, devices, claims, dump, queues, gangs, nodeclaims):
        command.add_argument("--context", help="the context of the kubeconfig (default: the current one)")


def _add_queues(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> argparse.ArgumentParser:
    queues = commands.add_parser(
        "queues", help="show the tree of queues: quota, fair share, charges, and who waits", epilog=LIVE_EPILOG
    )
    queues.add_argument("name", metavar="NAME", nargs="?", help="show only this queue and its descendants")
    _add_files(queues)
    queues.add_argument("-n", "--namespace", help="list only the waiting jobs of this namespace")
    queues.set_defaults(now=None)
    _add_gates(queues)
    add_gpu(queues)
    _add_scheduler_names(queues)
    _add_output(queues)
    return queues


def _add_gangs(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> argparse.ArgumentParser:
    gangs = commands.add_parser("gangs", help="list PodGroups: minimum, members, and why they wait", epilog=LIVE_EPILOG)
    gangs.add_argument("name", metavar="NAME", nargs="?", help="show subgroups and nodes of this group or owner")
    _add_files(gangs)
    gangs.add_argument("-n", "--namespace", help="list only the groups of this namespace")
    gangs.set_defaults(now=None)
    _add_gates(gangs)
    _add_scheduler_names(gangs)
    _add_output(gangs)
    return gangs


def _add_files(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "-f",
        "--file",
        dest="paths",
        metavar="PATH",
        action="append",
        default=[],
        help="read files, folders or standard input (-) in place of a cluster (may be repeated)",
    )


def _add_input(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "paths", metavar="PATH", nargs="+", help="a file, a folder (recursively), or - for standard input"
    )
    command.add_argument(
        "-n", "--namespace", default="default", help="the namespace of objects that name none (default: default)"
    )
    _add_output(command)


def _add_gates(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--feature-gates",
        dest="features",
        metavar="GATE=true,…",
        type=_features,
        default=DEFAULT_FEATURES,
        help="features of DRA to switch on or off, by the names of Kubernetes (default: as the operator's)",
    )


def add_gpu(command: argparse.ArgumentParser) -> None:
    """Add `--gpu`, whose value is a `DeviceResource`."""
    command.add_argument(
        "--gpu",
        metavar="LIST",
        type=_gpu,
        default=DEFAULT_GPU_TEXT,
        help="what queues are charged as gpu, as the operator's DRA_GPU (default: %(default)s)",
    )


def _gpu(text: str) -> object:
    try:
        return gpu_named(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def _add_scheduler_names(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--scheduler-name",
        dest="scheduler_names",
        metavar="NAME,…",
        type=_names,
        default="dra-scheduler",
        help="whose pods are scheduled, as the operator's DRA_SCHEDULER_NAME (default: %(default)s)",
    )


def _add_topology_args(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--default-spread",
        metavar="system|none|JSON",
        type=_default_spread,
        help="the cluster's default spread constraints, as the operator's DRA_DEFAULT_SPREAD (default: system)",
    )
    command.add_argument(
        "--hard-pod-affinity-weight",
        metavar="WEIGHT",
        type=_weight,
        default=DEFAULT_TOPOLOGY_ARGS.hard_pod_affinity_weight,
        help="how much a running pod's required affinity attracts the pods that it selects (default: %(default)s)",
    )
    command.add_argument(
        "--ignore-preferred-terms-of-existing-pods",
        action="store_true",
        help="score by inter-pod affinity only for pods that have preferred terms of their own",
    )


def topology_args_of(arguments: argparse.Namespace) -> TopologyArgs:
    """Return the settings of affinity and spread that the flags give."""
    return TopologyArgs(
        hard_pod_affinity_weight=arguments.hard_pod_affinity_weight,
        ignore_preferred_terms_of_existing_pods=arguments.ignore_preferred_terms_of_existing_pods,
        default_constraints=arguments.default_spread,
    )


def _default_spread(text: str) -> tuple[TopologySpreadConstraint, ...] | None:
    from dra_scheduling.topology.default_spread import default_constraints_of  # noqa: PLC0415  keeps --help fast

    try:
        return default_constraints_of(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def _weight(text: str) -> int:
    if not text.isdecimal() or int(text) not in range(101):
        raise argparse.ArgumentTypeError(f"expected a whole number from 0 to 100, got {text!r}")
    return int(text)


def _names(text: str) -> frozenset[str]:
    names = frozenset(filter(None, map(str.strip, text.split(","))))
    if not names:
        msg = "expected a comma list of names"
        raise argparse.ArgumentTypeError(msg)
    return names


def _add_now(command: argparse.ArgumentParser, default: str) -> None:
    command.add_argument(
        "--now",
        metavar="TIME",
        type=_moment,
        help=f"the time, for instance types that rest and for ages, as RFC 3339 has it (default: {default})",
    )


def _moment(text: str) -> str:
    # Where no time is given nobody waits for what reads files.
    from dra_simulator.load import EXPECTED_TIME, moment_of  # noqa: PLC0415

    found = moment_of(text)
    if not found:
        raise argparse.ArgumentTypeError(f"{EXPECTED_TIME}, got {text!r}")
    return found


def _add_scoring(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--scoring",
        dest="profile",
        type=_scoring,
        metavar="PROFILE[,RULE=WEIGHT...]",
        default="pack",
        help="how to choose between nodes: pack or kube (default: pack, as the operator's DRA_SCORING)",
    )


def _scoring(text: str) -> str:
    try:
        scoring_named(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error
    return text


def _features(text: str) -> Features:
    try:
        return features_named(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def _add_output(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "-o",
        "--output",
        choices=["table", "json", "yaml"],
        help="the format (default: table on a terminal, otherwise json)",
    )
