"""`python -m dra_node` checks the machine, and builds what is missing."""

import sys
from collections.abc import Callable

from dra_controlplane.build import build_programs, chosen_module
from dra_controlplane.errors import ControlPlaneError
from dra_node import image, machine, programs


def main(check_more: Callable[[], None] = lambda: None, build_more: Callable[[], None] = lambda: None) -> int:
    """Returns 0 if a node can run, 77 with one line if something is missing, and 1 if a build failed."""
    try:
        for step in (_check, check_more, programs.build, build_programs, build_more, image.build):
            step()
    except ControlPlaneError as error:
        programs.say(str(error))
        return machine.UNSUPPORTED if isinstance(error, programs.UnsupportedMachineError) else 1
    except KeyboardInterrupt:
        programs.say("interrupted; what was finished is kept")
        return 130
    return 0


def _check() -> None:
    machine.check()
    if chosen_module().version != programs.KUBERNETES:
        raise programs.UnsupportedMachineError(f"kubelet is {programs.KUBERNETES}: unset DRA_KUBERNETES")


if __name__ == "__main__":
    sys.exit(main())
