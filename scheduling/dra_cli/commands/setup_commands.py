"""Help and flags of the commands that set a cluster up: `install`, `uninstall` and `doctor`."""

import argparse
import re

from dra_cli.commands.command import Command, add_namespace, add_output
from dra_cli.commands.install.fraction_policies import FRACTIONS
from dra_cli.manifests.shipped_files import OTHER_OWNERS, samples

IMAGE = re.compile(r"[\w][\w.:/@-]*", re.ASCII)
NAMESPACE = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


def _add_install(install: argparse.ArgumentParser) -> None:
    part = install.add_mutually_exclusive_group()
    part.add_argument("--crds", action="store_true", help="only the CustomResourceDefinitions")
    part.add_argument("--no-crds", action="store_true", help="only the operator")
    part.add_argument(
        "--sample",
        dest="samples",
        metavar="NAME",
        choices=samples(),
        action="append",
        default=[],
        help="only this sample (may be repeated): %(choices)s",
    )
    install.add_argument(
        "--without",
        choices=(*OTHER_OWNERS, FRACTIONS),
        action="append",
        default=[],
        help="leave out the CRDs that this program has installed, or the admission policies for fractions of GPUs, "
        "which need Kubernetes 1.36 (may be repeated)",
    )
    install.add_argument("--image", help="the operator's image; without a tag, this version is its tag")
    install.add_argument(
        "--set",
        dest="settings",
        metavar="DRA_NAME=VALUE",
        type=_setting,
        action="append",
        default=[],
        help="a setting for all roles, as in dra-operator --help (may be repeated)",
    )
    install.add_argument(
        "--shard",
        dest="shards",
        metavar="NAME",
        type=_shard,
        action="append",
        default=[],
        help="add a scheduler for the nodes, queues and pods with this value of kai.scheduler/node-pool "
        "(may be repeated)",
    )
    add_namespace(install, "an existing namespace for the operator (default: dra-scheduler-system, which is included)")


def _add_uninstall(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--without",
        choices=OTHER_OWNERS,
        action="append",
        default=[],
        help="leave out the CRDs that this program has installed (may be repeated)",
    )


def _setting(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name.startswith("DRA_"):
        raise argparse.ArgumentTypeError(f"expected DRA_NAME=VALUE, got {text!r}")
    return name, value


def _shard(text: str) -> str:
    from dra_cli.commands.install.shard_objects import RESERVED_SHARDS  # noqa: PLC0415
    from dra_scheduling.model.shards import SHARD_NAME  # noqa: PLC0415  help and completion do not wait for the model

    if not re.fullmatch(SHARD_NAME, text) or text in RESERVED_SHARDS:
        expected = f"at most 40 small letters, digits and dashes, other than {' and '.join(RESERVED_SHARDS)}"
        raise argparse.ArgumentTypeError(f"expected {expected}, got {text!r}")
    return text


def _settle_install(arguments: argparse.Namespace) -> None:
    arguments.shards = list(dict.fromkeys(arguments.shards))
    if (arguments.crds or arguments.samples) and arguments.shards:
        raise ValueError("--shard applies to the operator, which --crds and --sample leave out")
    if (arguments.crds or arguments.samples) and (arguments.image or arguments.settings):
        raise ValueError("--image and --set apply to the operator, which --crds and --sample leave out")
    if arguments.image is not None and not IMAGE.fullmatch(arguments.image):
        raise ValueError(f"--image: expected REPOSITORY[:TAG], got {arguments.image!r}")
    if arguments.samples and arguments.namespace is not None:
        raise ValueError("--namespace is the operator's: for a sample, give it to kubectl")
    _settle_namespace(arguments)


def _settle_namespace(arguments: argparse.Namespace) -> None:
    if arguments.namespace is not None and not NAMESPACE.fullmatch(arguments.namespace):
        raise ValueError(f"--namespace: expected the name of a namespace, got {arguments.namespace!r}")


def _add_doctor(doctor: argparse.ArgumentParser) -> None:
    doctor.add_argument("--pre", action="store_true", help="before installing: what is not installed yet is no error")
    add_namespace(doctor, "the operator's namespace (default: that of its Deployments, or dra-scheduler-system)")
    add_output(doctor)


INSTALL = Command(
    name="install",
    summary="print the manifests that install the scheduler",
    description="Prints the CRDs and the operator of this release, for kubectl. It does not contact a cluster.",
    examples=(
        ("everything", "dra install --image registry.example.com/dra-scheduler | kubectl apply -f -"),
        ("enough for dra-operator outside the cluster", "dra install --crds | kubectl apply -f -"),
        ("beside Karpenter", "dra install --without karpenter --set DRA_NODECLAIMS=gate | kubectl apply -f -"),
        ("a first GPU pod", "dra install --sample device-class --sample extended-resource | kubectl apply -f -"),
        ("remove the operator, and keep Queues and NodeClaims", "dra install --no-crds | kubectl delete -f -"),
    ),
    notes="The Helm chart has more options: replicas, resources, monitoring, tenants.",
    run="dra_cli.commands.install.run:run_install",
    add_arguments=_add_install,
    settle=_settle_install,
)
UNINSTALL = Command(
    name="uninstall",
    summary="print what is installed, for kubectl delete",
    description="Prints the operator and the CRDs that a cluster has. With the CRDs go all Queues and PodGroups.\n"
    "It refuses while NodePools or NodeClaims are left, or a finalizer would hold a CRD. Nothing is changed.",
    examples=(
        ("remove everything", "dra uninstall | kubectl delete -f -"),
        ("but the CRDs that KAI Scheduler uses", "dra uninstall --without kai | kubectl delete -f -"),
    ),
    run="dra_cli.commands.uninstall.run:run_uninstall",
    add_arguments=_add_uninstall,
)
DOCTOR = Command(
    name="doctor",
    summary="check a cluster before and after installing",
    description="Checks server version, feature gates, CRDs, rights, drivers, leaders and competing schedulers.\n"
    "Each finding names its remedy. Nothing is changed.",
    examples=(
        ("can the scheduler be installed here?", "dra doctor --pre"),
        ("does the installation work?", "dra doctor"),
        ("for a script", "dra doctor --context prod -o json"),
    ),
    notes="exit codes: 0 no error found (warnings do not count); 1 an error found; 2 the cluster cannot be reached",
    run="dra_cli.commands.doctor.run:run_doctor",
    add_arguments=_add_doctor,
    settle=_settle_namespace,
)
