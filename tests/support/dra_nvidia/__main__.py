"""Builds what is missing and runs pytest on tests/nvidia: `python -m dra_nvidia PYTEST_ARGUMENT...`."""

import sys

from dra_nvidia.build import SUITE

if __name__ == "__main__":
    sys.exit(SUITE.main(sys.argv[1:]))
