"""What a command of `dra` consists of, and its exit codes."""

import argparse
from collections.abc import Callable, Sequence
from typing import NamedTuple

READ_ONLY = "Reads the cluster of the kubeconfig or, in a pod, of the service account, and changes nothing."
DONE, SAYS_NO = 0, 1


class Command(NamedTuple):
    """One command. Help and completion read all of them, so its module imports nothing that takes long.

    `examples` are pairs of a comment and a command line. `run` is `module:function`, a function from the parsed
    arguments to the exit code, and is imported only when the command runs. `settle` completes the arguments from the
    positional words, and raises `ValueError` for a usage error.
    """

    name: str
    summary: str
    description: str
    examples: Sequence[tuple[str, str]]
    run: str
    add_arguments: Callable[[argparse.ArgumentParser], object] | None = None
    settle: Callable[[argparse.Namespace], None] | None = None
    notes: str = ""
