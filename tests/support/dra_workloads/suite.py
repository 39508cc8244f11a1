"""A folder of tests that runs programs of other projects: unmodified, from pinned Go modules, cut off from the network.

Its Go module has the versions of the control plane's, so Go's build cache holds most of what the programs need.
"""

import os
import sys
from collections.abc import Callable, Collection, Mapping
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import GoProgram, Say, build_missing, download_sources, source_digest
from dra_tools.programs import MissingProgramError, find
from dra_workloads.isolation import UNSHARE, check_allowed


class Suite:
    """The folder tests/NAME. `sources` has for each program its module and the folder of its main package in there.

    A program that is `apart` is pinned in a folder of its own name, so its versions and the others' do not meet.
    `tools` are installed beforehand, which cannot be done from within the namespace.
    """

    def __init__(
        self,
        name: str,
        sources: Mapping[str, tuple[str, str]],
        apart: Collection[str] = (),
        tools: Collection[str] = (),
    ) -> None:
        self._name, self._sources, self._tools = name, sources, tools
        self._folder = Path(__file__).parents[2] / name
        self._modules = {program: self._folder / (program if program in apart else "go") for program in sources}

    def check(self) -> None:
        """Raises `ControlPlaneError` with what this machine lacks."""
        check_allowed()
        try:
            for tool in self._tools:
                find(tool)
        except MissingProgramError as error:
            raise ControlPlaneError(str(error)) from error

    def programs(self) -> dict[str, GoProgram]:
        """The programs by name, built or not."""
        return {
            name: GoProgram(
                target=cache_root() / f"{self._name}-{source_digest(module)}" / name,
                module=module,
                package="".join(self._sources[name]),
            )
            for name, module in self._modules.items()
        }

    def source_folder(self, name: str) -> Path:
        """Where a program's module is, with its CRDs and webhooks. It is downloaded unless Go's module cache has it."""
        return download_sources(self._modules[name], self._sources[name][0])

    def build(self, names: Collection[str], say: Say) -> None:
        """Builds those of some programs that are missing. Raises `ControlPlaneError`."""
        build_missing([program for name, program in self.programs().items() if name in names], say)
        self.download(names)

    def download(self, names: Collection[str]) -> None:
        """Fetches the sources that the tests of some programs read, since the namespace has no network."""
        for name in names:
            self.source_folder(name)

    def main(self, arguments: list[str], needed: Callable[[list[str]], Collection[str]] | None = None) -> int:
        """Builds all programs, or those `needed` for pytest's arguments, and runs pytest."""
        arguments = [str(self._folder), "--timeout=1800", *arguments]
        try:
            self.check()
            self.build(needed(arguments) if needed else self._sources, self._say)
        except ControlPlaneError as error:
            self._say(str(error))
            return 1
        except KeyboardInterrupt:
            self._say("interrupted; what was finished is kept")
            return 130
        command = [*UNSHARE, sys.executable, "-m", "pytest", *arguments]
        # The Go programs spend much of their time collecting garbage, with schemas as large as those of these CRDs.
        return os.execvpe(command[0], command, {"GOGC": "300", **os.environ})  # noqa: S606  there is no shell to avoid

    def _say(self, line: str) -> None:
        print(f"{self._name}: {line}", file=sys.stderr, flush=True)
