"""`dra`: the command line, also as `kubectl dra`."""

import argparse
import gc
import os
import sys
from collections.abc import Callable, Sequence
from contextlib import redirect_stderr
from functools import cache
from importlib import import_module
from pathlib import Path

from dra_cli import shell_completion
from dra_cli.arguments import ALL_COMMANDS, parser
from dra_cli.commands.completion import COMPLETE
from dra_cli.terminal.escaping import EscapingStream
from dra_reports.text.problems import InputProblem, UnusableInputError

COMMANDS = {command.name: command.run for command in ALL_COMMANDS}
PLUGIN = "kubectl-dra"
UNUSABLE, INTERRUPTED = 2, 130
# Making the parser takes longer than a small simulation, which counts where a program calls `main` again and again.
_parser = cache(parser)


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command and return its exit code."""
    for stream in (sys.stdout, sys.stderr):
        # Names that the stream's encoding cannot express come out escaped.
        if hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="backslashreplace")
    # A run ends before garbage matters, and looking for it among a whole cluster's objects takes half of the time.
    gc.disable()
    try:
        code = _run(sys.argv[1:] if argv is None else argv)
        sys.stdout.flush()
    except KeyboardInterrupt:
        return INTERRUPTED
    except BrokenPipeError:
        # The reader of the output has seen enough.
        _write_no_more()
        return 0
    except OSError as error:
        _write_no_more()
        message = f"expected an output that can be written: {error.strerror}"
        sys.stderr.write(f"{InputProblem('standard output', 'file', '-', message)}\n")
        return UNUSABLE
    finally:
        if argv is None:
            # The process ends now, and Python would first look through all of its objects.
            gc.freeze()
        gc.enable()
    return code


def _run(argv: Sequence[str]) -> int:
    if argv and argv[0] == COMPLETE:
        return shell_completion.main(argv[1:])
    program = "kubectl dra" if Path(sys.argv[0]).name == PLUGIN else "dra"
    arguments = _parser(program).parse_args(argv)
    arguments.typed = argv
    # Help and mistyped words need not wait for what the commands import.
    module, function = COMMANDS[arguments.command].split(":")
    run: Callable[[argparse.Namespace], int] = getattr(import_module(module), function)
    try:
        with redirect_stderr(EscapingStream(sys.stderr)):
            return run(arguments)
    except UnusableInputError as error:
        sys.stderr.writelines(f"{problem}\n" for problem in error.problems)
        return UNUSABLE
    except RecursionError:
        # Parameters of drivers are never looked into, so only writing them shows how deep they are.
        sys.stderr.write(f"{InputProblem('input', 'object', '$', 'expected less deep nesting')}\n")
        return UNUSABLE
    except MemoryError:
        # Reported outside of this block, whose traceback holds all that memory.
        pass
    sys.stderr.write(f"{InputProblem('input', 'object', '-', 'expected what fits in the memory of this process')}\n")
    return UNUSABLE


def _write_no_more() -> None:
    """Let what Python still wants to flush go nowhere."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


if __name__ == "__main__":
    sys.exit(main())
