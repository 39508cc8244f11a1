"""`python -m dra_node build` checks the machine and builds what is missing; `ready` only checks both.

`ready` does not ask for the operator's image, which changes with the code and which only the in-cluster test needs.
"""

import argparse
import sys

from dra_controlplane.build import build_programs, chosen_module
from dra_controlplane.errors import ControlPlaneError
from dra_node import image, machine, programs


def main() -> int:
    """Returns 0 if a node can run, 77 with one line if something is missing, and 1 if a build failed."""
    parser = argparse.ArgumentParser(prog="python -m dra_node", description=__doc__)
    parser.add_argument("command", choices=("build", "ready"))
    try:
        _prepare(parser.parse_args().command)
    except ControlPlaneError as error:
        programs.say(str(error))
        return machine.UNSUPPORTED if isinstance(error, programs.UnsupportedMachineError) else 1
    except KeyboardInterrupt:
        programs.say("interrupted; what was finished is kept")
        return 130
    return 0


def _prepare(command: str) -> None:
    machine.check()
    if chosen_module().version != programs.KUBERNETES:
        raise programs.UnsupportedMachineError(f"kubelet is {programs.KUBERNETES}: unset DRA_KUBERNETES")
    if command == "build":
        programs.build()
        build_programs()
        image.build()
    elif missing := programs.missing():
        raise programs.UnsupportedMachineError(f"{', '.join(missing)} not built yet: run 'make node'")


if __name__ == "__main__":
    sys.exit(main())
