"""The flags that stand for settings of the scheduler."""

import argparse

from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE_TEXT, CloseAttributes, close_attributes_named
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features, features_named
from dra_scheduling.basics.scoring import scoring_named
from dra_scheduling.basics.times import duration_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, gpu_named
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs, TopologySpreadConstraint
from dra_scheduling.model.shards import SHARD_LABEL


def add_gates(command: argparse.ArgumentParser) -> None:
    """Add `--feature-gates`, whose value is `Features`."""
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


def add_close_attributes(command: argparse.ArgumentParser) -> None:
    """Add `--close-attributes`, whose value is `CloseAttributes`."""
    command.add_argument(
        "--close-attributes",
        metavar="LIST|none",
        type=_close_attributes,
        default=DEFAULT_CLOSE_TEXT,
        help="prefer devices that agree in these attributes, as the operator's DRA_CLOSE_ATTRIBUTES "
        "(default: PCIe root, then NUMA node)",
    )


def _close_attributes(text: str) -> CloseAttributes:
    try:
        return close_attributes_named(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def add_scheduler_names(command: argparse.ArgumentParser) -> None:
    """Add `--scheduler-name`, whose value is a set of names."""
    command.add_argument(
        "--scheduler-name",
        dest="scheduler_names",
        metavar="NAME,…",
        type=_names,
        default="dra-scheduler",
        help="whose pods are scheduled, as the operator's DRA_SCHEDULER_NAME (default: %(default)s)",
    )


def add_shard(command: argparse.ArgumentParser) -> None:
    """Add `--shard` and `--shard-label`, which a `Snapshot` reads."""
    command.add_argument(
        "--shard", metavar="NAME", help="see the cluster as the scheduler of this shard does, such as default"
    )
    command.add_argument(
        "--shard-label",
        metavar="KEY",
        default=SHARD_LABEL,
        help="as the operator's DRA_SHARD_LABEL; none if nodes have it, but there are no shards (default: %(default)s)",
    )


def add_topology_args(command: argparse.ArgumentParser) -> None:
    """Add the flags that `topology_args_of` reads."""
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


def add_reservation(command: argparse.ArgumentParser) -> None:
    """Add `--reservation-seconds`, whose value is None if it is not given."""
    command.add_argument(
        "--reservation-seconds",
        metavar="SECONDS",
        type=_wait,
        help="how long a job waits before it reserves room, as DRA_RESERVATION_SECONDS; also 30m or off (default: 900)",
    )


def add_ready_timeout(command: argparse.ArgumentParser) -> None:
    """Add `--ready-seconds`, whose value is None if it is not given."""
    command.add_argument(
        "--ready-seconds",
        metavar="SECONDS",
        type=_wait,
        help="evict a gang that is bound but not ready within this time, as DRA_READY_SECONDS; also 30m (default: off)",
    )


def add_replacement(command: argparse.ArgumentParser) -> None:
    """Add `--replacement-seconds`, whose value is None if it is not given."""
    command.add_argument(
        "--replacement-seconds",
        metavar="SECONDS",
        type=lambda text: max(_wait(text), 0.0),
        help="how long places are held for a gang's replacements, as DRA_REPLACEMENT_SECONDS; 0 or off leaves a gang "
        "that loses a member to staleness alone (default: 60)",
    )


def _wait(text: str) -> float:
    if text in {"-1", "off", "never", "false"}:
        return -1.0
    seconds = duration_of(f"{text}s" if text[-1:].isdigit() else text)
    if seconds is None or seconds < 0:
        raise argparse.ArgumentTypeError(f"expected seconds, a duration such as 30m, or off, got {text!r}")
    return seconds


def add_now(command: argparse.ArgumentParser, default: str) -> None:
    """Add `--now`; `default` says in words which time is taken without it."""
    command.add_argument(
        "--now",
        metavar="TIME",
        type=_moment,
        help=f"the time, for instance types that rest and for ages, as RFC 3339 has it (default: {default})",
    )


def _moment(text: str) -> str:
    # Where no time is given nobody waits for what reads files.
    from dra_cli.manifests.load import EXPECTED_TIME, moment_of  # noqa: PLC0415

    found = moment_of(text)
    if not found:
        raise argparse.ArgumentTypeError(f"{EXPECTED_TIME}, got {text!r}")
    return found


def add_scoring(command: argparse.ArgumentParser) -> None:
    """Add `--scoring`, whose value is the text of a score profile."""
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
