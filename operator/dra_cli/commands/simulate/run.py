"""`dra simulate`: what is read, and with which code it ends.

Files are read before the scheduler is imported, which takes longer than to refuse one that is past a limit.
"""

import argparse

from dra_cli.commands.command import DONE, SAYS_NO
from dra_cli.manifests.load import followed_by, load
from dra_reports.text.problems import UnusableInputError, each_once


def run_simulate(arguments: argparse.Namespace) -> int:
    """Play the scheduler on the input and print what it does.

    Raises `UnusableInputError` where some of the input cannot be used, once the rest has been scheduled without it.
    """
    loaded = load(arguments.paths)
    if loaded.problems and not loaded.manifests:
        raise UnusableInputError(*each_once(loaded.problems))
    if vars(arguments).get("live"):
        from dra_cli.sources.snapshots import live_manifests  # noqa: PLC0415  see above

        cluster, arguments = live_manifests(arguments)
        loaded = followed_by(cluster, loaded)
    if vars(arguments).get("jobs") is None:
        from dra_cli.commands.simulate.manifest_run import print_simulation  # noqa: PLC0415  see above

        is_stuck = print_simulation(loaded, arguments)
    else:
        from dra_cli.commands.simulate.job_replay.run import print_replay  # noqa: PLC0415  see above

        is_stuck = print_replay(loaded, arguments)
    return SAYS_NO if arguments.fail_on_pending and is_stuck else DONE
