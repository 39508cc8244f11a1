"""Help and flags of `dra explain`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view
from dra_cli.sources.scheduler_flags import EVICTION_SETTINGS, TOPOLOGY_SETTINGS, add_setting_flags, add_shard


def _add_explain(explain: argparse.ArgumentParser) -> None:
    explain.add_argument(
        "words",
        metavar="TYPE NAME",
        nargs="*",
        help="also as TYPE/NAME. TYPE is pod, podgroup or the kind of a workload, such as job, deployment or jobset; "
        "NAME may be NAMESPACE/NAME",
    )
    add_view(explain, "the namespace to look in (default: that of the context)", "pods")
    add_shard(explain)
    add_setting_flags(
        explain.add_argument_group("settings of the scheduler"),
        {"gpu", *EVICTION_SETTINGS, "scoring", "scheduler_name", "opt_in", "kueue_fractions", *TOPOLOGY_SETTINGS}
        | {"maintenance_lead_seconds", "shared_queues"},
    )


def _settle_explain(arguments: argparse.Namespace) -> None:
    settle_view(arguments)
    match arguments.words:
        case [kind, name] if "/" not in kind:
            arguments.what, arguments.name = kind, name
        case [word]:
            arguments.what, _, arguments.name = word.partition("/")
        case _:
            arguments.what = arguments.name = ""
    if not (arguments.what and (arguments.name or arguments.selector.terms)):
        raise ValueError("expected TYPE NAME, TYPE/NAME or pods -l SELECTOR, such as pod/trainer-0 or job trainer")


EXPLAIN = Command(
    name="explain",
    summary="explain why a pod or a workload waits, and what would help",
    description="Says why a pod or a workload waits, when it will start, and with which changes it would start.\n"
    "With -o wide, it adds its queues and the verdict of every node.",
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
