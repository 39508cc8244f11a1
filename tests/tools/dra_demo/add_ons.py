"""The real controllers of other projects that the demo can run, each asked for by a variable such as `JOBSET=1`."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from dra_controlplane.server import ControlPlane
from dra_demo import under_kueue
from dra_demo.show import Screen
from dra_workloads.build import KUEUE, SUITE
from dra_workloads.controllers import start_controllers

JOBSET = "jobset"


class AddOn(NamedTuple):
    """`start` returns commands to try. `check` raises `ControlPlaneError` if the program could not run here."""

    program: str
    start: Callable[[ControlPlane, Screen], tuple[str, ...]]
    check: Callable[[], None] = lambda: None

    def build(self, screen: Screen) -> None:
        """Build the program unless it is in the cache. Raises `ControlPlaneError`."""
        self.check()
        SUITE.build([self.program], lambda line: screen.say(f"  {line}"))


def _start_jobset(plane: ControlPlane, screen: Screen) -> tuple[str, ...]:
    with screen.working("starting JobSet's controller"):
        start_controllers(plane, [JOBSET], dashboard="")
    return ("kubectl get jobsets    # docs/use/workloads.md has one to apply",)


ADD_ONS: Mapping[str, AddOn] = {
    "JOBSET": AddOn(JOBSET, _start_jobset),
    "KUEUE": AddOn(KUEUE, under_kueue.start, under_kueue.check),
}
