"""Builds what is missing and runs pytest on tests/machines: `python -m dra_machines PYTEST_ARGUMENT...`."""

import sys

from dra_machines.build import SUITE
from dra_tools.programs import MissingProgramError, find
from dra_workloads.selection import programs_of

if __name__ == "__main__":
    try:
        # It renders the rights of the role cluster-api, and cannot be installed from within the namespace.
        find("helm")
    except MissingProgramError as error:
        sys.exit(f"machines: {error}")
    sys.exit(SUITE.main(sys.argv[1:], programs_of))
