"""Help and flags of `dra doctor`."""

import argparse

from dra_cli.commands.command import Command
from dra_cli.commands.install.flags import settle_namespace
from dra_cli.commands.shared_flags import add_namespace, add_output
from dra_cli.sources.prometheus_flags import add_prometheus


def _add_doctor(doctor: argparse.ArgumentParser) -> None:
    doctor.add_argument(
        "--pre",
        action="store_true",
        help="before installing or upgrading: what is missing is no error; name what an upgrade changes",
    )
    add_namespace(doctor, "the operator's namespace (default: that of its Deployments, or dra-scheduler-system)")
    add_output(doctor)
    add_prometheus(doctor)


DOCTOR = Command(
    name="doctor",
    summary="check a cluster before and after installing",
    description="Checks server version, gates, CRDs, rights, admission, drivers, leaders, queues and schedulers.\n"
    "Each finding names its remedy. Nothing is changed.",
    examples=(
        ("can the scheduler be installed here?", "dra doctor --pre"),
        ("does the installation work?", "dra doctor"),
        ("for a script", "dra doctor --context prod -o json"),
    ),
    notes="exit codes: 0 no error found (warnings do not count); 1 an error found; 2 the cluster cannot be reached",
    run="dra_cli.commands.doctor.run:run_doctor",
    add_arguments=_add_doctor,
    settle=settle_namespace,
)
