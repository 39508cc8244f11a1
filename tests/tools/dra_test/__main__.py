"""Runs the tests without a server, gets what the others need, and runs those. Further arguments go to pytest."""

import argparse
import sys

from dra_test.halves import chooses_tests, run_halves

HALVES = ("unit", "server")

if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m dra_test", description=__doc__, allow_abbrev=False)
    parser.add_argument("--half", choices=HALVES, help="run only this one")
    parser.add_argument("--tier", choices=("quick", "rest"), help="run only these, unless the arguments choose tests")
    parser.add_argument("--servers", default="1", help="how many control planes run side by side")
    options, arguments = parser.parse_known_args()
    tier = None if chooses_tests(arguments) else options.tier
    sys.exit(run_halves([options.half] if options.half else HALVES, options.servers, arguments, tier))
