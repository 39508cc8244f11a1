"""Builds what is missing and runs pytest on tests/machines: `python -m dra_machines PYTEST_ARGUMENT...`."""

import sys

from dra_machines.build import SUITE
from dra_workloads.selection import programs_of

if __name__ == "__main__":
    sys.exit(SUITE.main(sys.argv[1:], programs_of))
