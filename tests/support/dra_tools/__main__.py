"""Prints the paths of programs, after installing those that are missing: `python -m dra_tools helm kubectl`."""

import argparse

from dra_tools.programs import PACKAGES, MissingProgramError, find


def main() -> None:
    """Ends with 1 if one of them cannot be had."""
    parser = argparse.ArgumentParser(prog="python -m dra_tools", description=__doc__)
    parser.add_argument("names", nargs="+", choices=PACKAGES)
    try:
        print(*map(find, parser.parse_args().names), sep="\n")
    except MissingProgramError as error:
        parser.exit(1, f"{error}\n")


if __name__ == "__main__":
    main()
