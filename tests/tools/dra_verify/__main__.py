"""`python -m dra_verify --help` says how it is used."""

import os
import sys

from dra_checkout import ROOT
from dra_verify.catalogue import LONG_SUITES, SUITES
from dra_verify.command import main

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:], LONG_SUITES if os.environ.get("LONG") else SUITES, ROOT))
