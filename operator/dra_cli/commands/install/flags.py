"""Help and flags of `dra install`."""

import argparse
import re

from dra_cli.commands.command import Command
from dra_cli.commands.shared_flags import add_namespace, add_repeated
from dra_cli.manifests.shipped_files import FRACTIONS, OTHER_OWNERS, samples
from dra_cli.sources.opt_in_policy import compact_json
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.model.shards import DEFAULT_SHARD, SHARD_NAME

IMAGE = re.compile(r"[\w][\w.:/@-]*", re.ASCII)
NAMESPACE = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
POLICY_FLAGS = "--all-devices, --own-nodes and --own-taint"
RESERVED_SHARDS = (DEFAULT_SHARD, "bootstrap")
"""The installation has Deployments for these already."""


def _add_install(install: argparse.ArgumentParser) -> None:
    part = install.add_mutually_exclusive_group()
    part.add_argument("--crds", action="store_true", help="only the CustomResourceDefinitions")
    part.add_argument("--no-crds", action="store_true", help="only the operator")
    meaning = "only what dra-operator needs outside the cluster: CRDs, admission policies, users' roles, namespace"
    part.add_argument("--no-operator", action="store_true", help=meaning)
    meaning = "only this sample (may be repeated): %(choices)s"
    add_repeated(part, "--sample", dest="samples", metavar="NAME", choices=samples(), help=meaning)
    add_repeated(
        install,
        "--without",
        choices=(*OTHER_OWNERS, FRACTIONS),
        help="leave out all CRDs of this program, or the admission policies for fractions of GPUs and for opting in "
        "(may be repeated)",
    )
    meaning = "print this project's CRDs even where this program has installed its own (may be repeated)"
    add_repeated(install, "--replace", choices=OTHER_OWNERS, help=meaning)
    meaning = "ask no cluster; --without or --replace must then name kai and karpenter"
    install.add_argument("--offline", action="store_true", help=meaning)
    install.add_argument("--image", help="the operator's image; without a tag, this version is its tag")
    meaning = "a setting for all roles, as in dra-operator --help (may be repeated)"
    add_repeated(install, "--set", dest="settings", metavar="DRA_NAME=VALUE", type=_setting, help=meaning)
    meaning = "add a scheduler for the nodes, queues and pods with this value of kai.scheduler/node-pool"
    add_repeated(install, "--shard", dest="shards", metavar="NAME", type=_shard, help=f"{meaning} (may be repeated)")
    add_namespace(install, "an existing namespace for the operator (default: dra-scheduler-system, which is included)")
    meaning = "keep each namespace with the label dra-scheduler.dev/queue in that queue, and all others out (default)"
    install.add_argument("--tenants", action=argparse.BooleanOptionalAction, help=meaning)
    beside = install.add_argument_group("beside kube-scheduler (Kubernetes 1.36 or newer)")
    meaning = "take every new pod that asks for a GPU or a claim (default, except with --no-operator)"
    beside.add_argument("--all-devices", action=argparse.BooleanOptionalAction, help=meaning)
    meaning = "an extended resource that counts as a device, such as example.com/*, in place of the common accelerators"
    add_repeated(beside, "--device-resource", metavar="NAME", help=f"{meaning} (may be repeated)")
    meaning = "add this node selector to the scheduler's new pods (may be repeated)"
    add_repeated(beside, "--own-nodes", metavar="KEY=VALUE", type=_label, help=meaning)
    meaning = "let the scheduler's new pods tolerate this taint (may be repeated)"
    add_repeated(beside, "--own-taint", metavar="KEY[=VALUE]:EFFECT", type=_toleration, help=meaning)


def _label(text: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not equals:
        raise argparse.ArgumentTypeError(f"expected KEY=VALUE, got {text!r}")
    return key, value


def _toleration(text: str) -> dict[str, str]:
    label, _, effect = text.partition(":")
    if not effect:
        raise argparse.ArgumentTypeError(f"expected a taint such as example.com/pool=gpus:NoSchedule, got {text!r}")
    key, _, value = label.partition("=")
    return {"key": key, "effect": effect} | ({"value": value} if value else {"operator": "Exists"})


def _settle_opt_in(arguments: argparse.Namespace) -> None:
    """Gather the policy's options that were asked for in `policy_options`, by their names in the chart."""
    given = {
        "allDevices": arguments.all_devices,
        "resources": arguments.device_resource,
        "nodeSelector": dict(arguments.own_nodes),
        "tolerations": arguments.own_taint,
    }
    options = arguments.policy_options = {name: value for name, value in given.items() if value}
    opt_in_terms_of(compact_json(options))
    if options and (arguments.crds or arguments.samples or FRACTIONS in arguments.without):
        raise ValueError(f"{POLICY_FLAGS} need the policy that --crds, --sample and --without {FRACTIONS} leave out")
    if options and "DRA_OPT_IN" in dict(arguments.settings):
        raise ValueError(f"{POLICY_FLAGS} set DRA_OPT_IN themselves")


def _setting(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name.startswith("DRA_"):
        raise argparse.ArgumentTypeError(f"expected DRA_NAME=VALUE, got {text!r}")
    return name, value


def _shard(text: str) -> str:
    if not re.fullmatch(SHARD_NAME, text) or text in RESERVED_SHARDS:
        expected = f"at most 40 small letters, digits and dashes, other than {' and '.join(RESERVED_SHARDS)}"
        raise argparse.ArgumentTypeError(f"expected {expected}, got {text!r}")
    return text


def _settle_install(arguments: argparse.Namespace) -> None:
    arguments.shards = list(dict.fromkeys(arguments.shards))
    if (arguments.crds or arguments.samples) and arguments.shards:
        raise ValueError("--shard applies to the operator, which --crds and --sample leave out")
    if (arguments.crds or arguments.samples) and arguments.tenants:
        raise ValueError("--tenants adds a policy, which --crds and --sample leave out")
    if (arguments.crds or arguments.samples) and (arguments.image or arguments.settings):
        raise ValueError("--image and --set apply to the operator, which --crds and --sample leave out")
    unused = {name for name, _ in arguments.settings} - {"DRA_SCHEDULER_NAME", "DRA_SHARED_QUEUES"}
    if arguments.no_operator and (arguments.image or arguments.shards or unused):
        raise ValueError(
            "with --no-operator, only --set DRA_SCHEDULER_NAME and DRA_SHARED_QUEUES apply: give dra-operator the rest"
        )
    if both := sorted(set(arguments.replace) & set(arguments.without)):
        raise ValueError(f"--replace {both[0]} contradicts --without {both[0]}")
    if arguments.image is not None and not IMAGE.fullmatch(arguments.image):
        raise ValueError(f"--image: expected REPOSITORY[:TAG], got {arguments.image!r}")
    if arguments.samples and arguments.namespace is not None:
        raise ValueError("--namespace is the operator's: for a sample, give it to kubectl")
    _settle_opt_in(arguments)
    settle_namespace(arguments)


def settle_namespace(arguments: argparse.Namespace) -> None:
    """Raise `ValueError` unless `-n` is the name of a namespace."""
    if arguments.namespace is not None and not NAMESPACE.fullmatch(arguments.namespace):
        raise ValueError(f"--namespace: expected the name of a namespace, got {arguments.namespace!r}")


INSTALL = Command(
    name="install",
    summary="print the manifests that install the scheduler",
    description="Prints the CRDs and the operator of this release, for kubectl. It reads the cluster,\n"
    "and leaves out the CRDs that KAI or Karpenter has installed, and policies that the server is too old for.",
    examples=(
        ("everything", "dra install --image registry.example.com/dra-scheduler | kubectl apply -f -"),
        ("leave other namespaces' GPU pods to kube-scheduler", "dra install --no-all-devices | kubectl apply -f -"),
        ("enough for dra-operator outside the cluster", "dra install --no-operator | kubectl apply -f -"),
        ("beside Karpenter", "dra install --set DRA_NODECLAIMS=gate | kubectl apply -f -"),
        ("into a file, for any cluster", "dra install --offline --without kai --without karpenter > install.yaml"),
        ("a first GPU pod", "dra install --sample extended-resource | kubectl apply -f -"),
        ("remove the operator, and keep Queues and NodeClaims", "dra install --no-crds | kubectl delete -f -"),
    ),
    notes="The Helm chart has more options: replicas, resources, monitoring.",
    run="dra_cli.commands.install.run:run_install",
    add_arguments=_add_install,
    settle=_settle_install,
)
