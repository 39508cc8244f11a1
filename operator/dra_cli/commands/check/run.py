"""`dra check`: what is read, and with which code it ends.

Files are read before the scheduler is imported, which takes longer than to refuse one that is past a limit.
"""

import argparse
import sys
from collections.abc import Sequence

import msgspec

from dra_cli.commands.check.findings import Finding, Severity, findings_blocks
from dra_cli.commands.command import DONE, SAYS_NO
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import load
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_cli.terminal.output import emit
from dra_reports.text.blocks import Block
from dra_reports.text.problems import InputProblem, each_once, raise_if_any


def run_check(arguments: argparse.Namespace) -> int:
    """Print what is wrong or suspicious in the input. Raises `UnusableInputError` where some of it cannot be read."""
    loaded = load(arguments.paths)
    if loaded.problems and not loaded.manifests:
        problems = each_once(loaded.problems)
        warnings = {Finding.of_problem(one, Severity.WARNING) for one in loaded.warnings}
        _print(sorted({*map(Finding.of_problem, problems), *warnings}), problems, arguments.output)
    from dra_cli.commands.check.all_checks import check  # noqa: PLC0415  see above
    from dra_cli.emulation.complete import complete  # noqa: PLC0415
    from dra_cli.emulation.ignored_input import left_out_blocks, mention_ignored  # noqa: PLC0415
    from dra_cli.emulation.loaded_manifests import strictly  # noqa: PLC0415
    from dra_cli.emulation.manifest_reader import Kept  # noqa: PLC0415
    from dra_cli.simulation.simulate import is_strict  # noqa: PLC0415

    arguments = with_dumped_settings(arguments, loaded)
    manifests = complete(
        loaded, arguments.namespace, kept=Kept.EVERYTHING, settings=simulated_settings(**given_settings(arguments))
    )
    manifests = strictly(manifests) if is_strict(arguments) else manifests
    findings = check(manifests, manifests.settings.features)
    _print(findings, manifests.problems, arguments.output, () if manifests.problems else left_out_blocks(manifests))
    mention_ignored(msgspec.structs.replace(manifests, warnings=()))
    return SAYS_NO if any(finding.severity is Severity.ERROR for finding in findings) else DONE


def _print(
    findings: Sequence[Finding], problems: Sequence[InputProblem], wanted: str | None, notes: Sequence[Block] = ()
) -> None:
    """Print the findings, and raise `UnusableInputError` if there are problems."""
    # Problems are on standard error anyway, and nobody wants to read them twice.
    blocks = findings_blocks(findings, set(map(Finding.of_problem, problems)))
    emit([msgspec.to_builtins(finding) for finding in findings], [*blocks, *notes], wanted, sys.stdout)
    raise_if_any(problems)
