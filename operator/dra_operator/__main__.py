"""`dra-operator`: the operator as a program, with its own signals and exit code."""

import argparse
import asyncio
import gc
import os
import sys
from collections.abc import Mapping, Sequence

from dra_operator.providers import MachineProvider
from dra_operator.settings import PROGRAM_DEFAULTS, RENAMED, SETTINGS, Settings, nearest_setting
from dra_scheduling import __version__
from dra_scheduling.settings.setting import SettingsError, flag_of

USAGE_ERROR = 2
UNMARK = "--unmark-nodes"
DEFAULTS = PROGRAM_DEFAULTS
EXAMPLES = """\
examples:
  dra install --no-operator | kubectl apply -f -    once for a cluster
  dra-operator                                      all roles, in the current context
  dra-operator --context kind-kind --eviction report

A DURATION is a number of seconds, or has units: 90s, 30m, 1h30m.
dra doctor checks the cluster, and /readyz says what a running process waits for.
"""


def main(arguments: Sequence[str] | None = None, *, provider: MachineProvider | None = None) -> int:
    """Run until SIGTERM or SIGINT; 0 after a clean stop, 1 after a failure, 2 for settings that cannot be used."""
    flags = dict(_flags(arguments))
    unmarks = flags.pop(UNMARK, "")
    try:
        settings = Settings.from_environment({**DEFAULTS, **os.environ}, flags)
    except SettingsError as error:
        print(error, file=sys.stderr)  # noqa: T201  before there is a log
        return USAGE_ERROR
    if unmarks:
        from dra_operator.unmark_program import unmark_nodes  # noqa: PLC0415  as below

        return asyncio.run(unmark_nodes(settings))
    # Only now, since Kopf takes a second to import. A quarter of that would go into looking for garbage.
    gc.disable()
    from dra_operator.program import run  # noqa: PLC0415

    gc.enable()
    return run(settings, provider)


def _flags(arguments: Sequence[str] | None) -> Mapping[str, str]:
    parser = argparse.ArgumentParser(
        prog="dra-operator",
        usage="%(prog)s [--FLAG VALUE ...]",
        description="Schedules and binds pods that need devices. Every flag is an environment variable, too.",
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog=EXAMPLES,
    )
    parser.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    meaning = "After uninstalling: remove the annotations, taints and cordons that are left on nodes, and exit."
    parser.add_argument(UNMARK, dest=UNMARK, action="store_const", const="true", help=meaning)
    advanced = parser.add_argument_group("advanced settings")
    for setting in SETTINGS:
        default = DEFAULTS.get(setting.variable, setting.default)
        (advanced if setting.is_advanced else parser).add_argument(
            setting.flag,
            dest=setting.flag,
            metavar=setting.placeholder,
            help=f"{setting.help} ({setting.variable}, default: {default or 'none'})",
        )
        parser.add_argument(f"--dra{setting.flag.removeprefix('-')}", dest=setting.flag, help=argparse.SUPPRESS)
    for old in RENAMED:
        parser.add_argument(flag_of(old), dest=flag_of(old), help=argparse.SUPPRESS)
    given, unknown = parser.parse_known_args(arguments)
    if unknown:
        nearest = nearest_setting(unknown[0].partition("=")[0])
        parser.error(
            f"unrecognized arguments: {' '.join(unknown)}{f'; did you mean {nearest.flag}?' if nearest else ''}"
        )
    return {flag: value for flag, value in vars(given).items() if value is not None}


if __name__ == "__main__":
    sys.exit(main())
