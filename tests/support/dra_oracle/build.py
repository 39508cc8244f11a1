"""Builds the Go program around Kubernetes' allocator, once, into the folder where the control plane is kept too.

Run as ``python -m dra_oracle.build``.
"""

import re
import sys
from pathlib import Path

from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import BuildError, GoProgram, build_missing, cache_root, source_digest

SOURCE = Path(__file__).parents[2] / "oracle/go"
NAME = "dra-oracle"


class OracleError(Exception):
    """The Go program cannot be built or does not answer; the message says why."""


class GoMissingError(OracleError):
    """There is no Go here, and none could be installed."""


def allocator_version(source: Path = SOURCE) -> str:
    """The version of Kubernetes' allocator that is asked."""
    pinned = re.search(r"k8s\.io/dynamic-resource-allocation (v\S+)", (source / "go.mod").read_text())
    if pinned is None:
        raise OracleError(f"{source / 'go.mod'} does not pin k8s.io/dynamic-resource-allocation")
    return pinned[1]


def build_program(source: Path = SOURCE) -> Path:
    """The program, built if its sources were never built before (half a minute on two cores, more with a cold cache).

    Raises:
        GoMissingError: no Go.
        OracleError: the build failed.
    """
    target = cache_root() / f"oracle-{allocator_version(source)}-{source_digest(source)}" / NAME
    program = GoProgram(target=target, module=source, package=".")
    try:
        build_missing([program], lambda line: print(f"oracle: {line}", file=sys.stderr, flush=True))
    except BuildError as error:
        raise OracleError(str(error)) from error
    except ControlPlaneError as error:
        raise GoMissingError(str(error)) from error
    return target


if __name__ == "__main__":
    print(build_program())
