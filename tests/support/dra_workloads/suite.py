"""A folder of tests that runs programs of other projects: unmodified, from pinned Go modules, cut off from the network.

Its Go module has the versions of the control plane's, so Go's build cache holds most of what the programs need.
"""

import os
import sys
from collections.abc import Mapping
from pathlib import Path

from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import GoProgram, build_missing, cache_root, download_sources, source_digest
from dra_workloads.isolation import UNSHARE, check_allowed


class Suite:
    """The folder tests/NAME. `sources` has for each program its module and the folder of its main package in there."""

    def __init__(self, name: str, sources: Mapping[str, tuple[str, str]]) -> None:
        self._name, self._sources = name, sources
        self._module = Path(__file__).parents[2] / name / "go"

    def programs(self) -> dict[str, GoProgram]:
        """The programs by name, built or not."""
        folder = cache_root() / f"{self._name}-{source_digest(self._module)}"
        return {
            name: GoProgram(target=folder / name, module=self._module, package=module + main)
            for name, (module, main) in self._sources.items()
        }

    def source_folder(self, name: str) -> Path:
        """Where a program's module is, with its CRDs and webhooks. It is downloaded unless Go's module cache has it."""
        return download_sources(self._module, self._sources[name][0])

    def main(self, arguments: list[str]) -> int:
        """Builds what is missing and runs pytest."""
        try:
            check_allowed()
            build_missing(list(self.programs().values()), self._say)
            # Nothing can be downloaded from within the namespace.
            for name in self._sources:
                self.source_folder(name)
        except ControlPlaneError as error:
            self._say(str(error))
            return 1
        except KeyboardInterrupt:
            self._say("interrupted; what was finished is kept")
            return 130
        command = [*UNSHARE, sys.executable, "-m", "pytest", str(self._module.parent), "--timeout=1800", *arguments]
        # The Go programs spend much of their time collecting garbage, with schemas as large as those of these CRDs.
        return os.execvpe(command[0], command, {"GOGC": "300", **os.environ})  # noqa: S606  there is no shell to avoid

    def _say(self, line: str) -> None:
        print(f"{self._name}: {line}", file=sys.stderr, flush=True)
