"""Fits the shipped admission policies, and the scheduler's settings that repeat them, to the flags and the server."""

import argparse
from collections.abc import Sequence

from dra_cli.commands.install.flags import POLICY_FLAGS
from dra_cli.commands.install.target_cluster import MUTATING_POLICY, TargetCluster, note
from dra_cli.manifests.shipped_files import FRACTIONS
from dra_cli.sources.opt_in_policy import DEFAULT_OPTIONS, GUESTS_POLICY, OPT_IN_POLICY, compact_json, set_variables
from dra_kube.api import Json
from dra_operator.settings import Settings
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.jobs.opt_in_terms import OptInTerms, opt_in_terms_of
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME
from dra_scheduling.queues.queue_access import ALL_QUEUES

SCHEDULER = "dra-scheduler"
"""The name of the scheduler's Deployment, and the beginning of that of each shard."""
FRACTIONS_POLICY = "dra-scheduler-fractions"
"""The name of both admission policies for fractions of GPUs, and of their bindings."""
TENANTS_POLICIES = ("dra-scheduler-tenants", "dra-scheduler-tenant-deletions", "dra-scheduler-tenant-neighbours")
RISK = "kube-scheduler keeps the GPU pods of namespaces without a queue, and can give out the same GPU"
OLD_VERSIONS = "docs/operate/other-schedulers.md#on-kubernetes-134-and-135"


def is_policy(value: Json) -> bool:
    """Whether an object is an admission policy, or the binding of one."""
    return "AdmissionPolicy" in value["kind"]


def with_admission(objects: Sequence[Json], arguments: argparse.Namespace, target: TargetCluster) -> list[Json]:
    """Return the objects without the policies that are unwanted or not served. Raises `UnusableInputError`."""
    # Whoever leaves out the policies for fractions and for opting in may do so for a server that is not asked.
    mutates = target.has_mutating_policies and FRACTIONS not in arguments.without
    options = _options(arguments, mutates=mutates)
    _tell(arguments, target, options)
    unwanted = {
        *(TENANTS_POLICIES if arguments.tenants is False else ()),
        *((FRACTIONS_POLICY,) if FRACTIONS in arguments.without else ()),
        *(() if mutates else (GUESTS_POLICY,)),
    }
    kept = [
        value
        for value in objects
        if value["metadata"]["name"] not in unwanted and (mutates or not value["kind"].startswith(MUTATING_POLICY))
    ]
    for value in kept:
        identity = value["kind"], value["metadata"]["name"]
        if is_policy(value):
            set_variables(value, DEFAULT_OPTIONS | options | {"addsRule": mutates})
        if _is_scheduler(value):
            _set_settings(value, arguments, options)
        if identity == (f"{MUTATING_POLICY}Binding", GUESTS_POLICY) and arguments.no_operator:
            # An operator outside the cluster has no endpoint to wait for.
            del value["spec"]["paramRef"]
    return kept


def _options(arguments: argparse.Namespace, *, mutates: bool) -> Json:
    """Return the options that differ from `DEFAULT_OPTIONS`, by the names that they have in DRA_OPT_IN."""
    options, names = dict(arguments.policy_options), Settings.from_environment(dict(arguments.settings)).scheduler_name
    if arguments.all_devices is None and mutates and not (arguments.no_operator or KUBE_SCHEDULER_NAME in names):
        options["allDevices"] = True
    if arguments.tenants is False:
        options["tenants"] = False
    if FRACTIONS in arguments.without:
        options["fractions"] = False
    return options


def _is_scheduler(value: Json) -> bool:
    return bool(value["kind"] == "Deployment" and value["metadata"]["name"].startswith(SCHEDULER))


def _set_settings(deployment: Json, arguments: argparse.Namespace, options: Json) -> None:
    """Let a scheduler know the policies. A setting that the user has written stands."""
    container = deployment["spec"]["template"]["spec"]["containers"][0]
    values = {entry["name"]: entry["value"] for entry in container["env"]} | {"DRA_OPT_IN": compact_json(options)}
    if not options:
        del values["DRA_OPT_IN"]
    if arguments.tenants is False:
        values["DRA_SHARED_QUEUES"] = ALL_QUEUES
    container["env"] = [{"name": name, "value": value} for name, value in (values | dict(arguments.settings)).items()]


def _tell(arguments: argparse.Namespace, target: TargetCluster, options: Json) -> None:
    """Say what the installation cannot do, or changes. Raises `UnusableInputError` for a flag without effect."""
    if not target.has_mutating_policies:
        if opt_in_terms_of(compact_json(options)).needs_policy:
            message = (
                f"{POLICY_FLAGS} need {MUTATING_POLICY}, which Kubernetes serves from 1.36 on. Install without them, "
                f"and taint some nodes for this scheduler: {OLD_VERSIONS}"
            )
            raise UnusableInputError(InputProblem("cluster", "", "", message))
        note("", f"before Kubernetes 1.36, {RISK}: {OLD_VERSIONS}")
    elif FRACTIONS in arguments.without:
        note("", f"with --without {FRACTIONS} no policy changes a pod or a Job, so {RISK}: {OLD_VERSIONS}")
    elif dropped := _dropped_flags(target.opt_in, arguments, options):
        note(f"policy {OPT_IN_POLICY}", f"applying this turns off {dropped}; repeat the flags that you want to keep")
    if arguments.no_operator and options:
        how = f"run `dra-operator --opt-in '{compact_json(options)}'`, or give `kopf run` the same in DRA_OPT_IN"
        note(f"policy {OPT_IN_POLICY}", how)
    if arguments.tenants is False:
        command = f"kubectl delete --ignore-not-found validatingadmissionpolicies {' '.join(TENANTS_POLICIES)}"
        how = "; give the operator DRA_SHARED_QUEUES='*'" if arguments.no_operator else ""
        note(f"policy {TENANTS_POLICIES[0]}", f"left out; if it is installed already, run `{command}`{how}")


def _dropped_flags(installed: OptInTerms, arguments: argparse.Namespace, options: Json) -> str:
    flags = {
        "allDevices": ("--all-devices", installed.all_devices and arguments.all_devices is None),
        "resources": ("--device-resource", installed.resources != DEFAULT_OPTIONS["resources"]),
        "nodeSelector": ("--own-nodes", bool(installed.node_selector)),
        "tolerations": ("--own-taint", bool(installed.tolerations)),
    }
    return ", ".join(flag for name, (flag, is_on) in flags.items() if is_on and name not in options)
