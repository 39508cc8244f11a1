"""`python -m dra_node` checks the machine, and builds what is missing."""

import sys

from dra_controlplane.build import build_programs, chosen_module
from dra_controlplane.errors import ControlPlaneError
from dra_node import image, machine, programs


def main() -> int:
    """Returns 0 if a node can run, 77 with one line if something is missing, and 1 if a build failed."""
    try:
        _prepare()
    except ControlPlaneError as error:
        programs.say(str(error))
        return machine.UNSUPPORTED if isinstance(error, programs.UnsupportedMachineError) else 1
    except KeyboardInterrupt:
        programs.say("interrupted; what was finished is kept")
        return 130
    return 0


def _prepare() -> None:
    machine.check()
    if chosen_module().version != programs.KUBERNETES:
        raise programs.UnsupportedMachineError(f"kubelet is {programs.KUBERNETES}: unset DRA_KUBERNETES")
    programs.build()
    build_programs()
    image.build()


if __name__ == "__main__":
    sys.exit(main())
