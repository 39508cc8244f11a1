"""Builds the Go programs around Kubernetes' allocator and kube-scheduler's plugins, once, into the cache."""

import sys
from pathlib import Path

from dra_controlplane.build import KUBERNETES, VERSION_STAMP
from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import BuildError, GoProgram, build_missing, pinned_version, source_digest
from dra_upstream.build import UPSTREAM_MODULE

SOURCE = Path(__file__).parents[2] / "oracle/go"
NAME = "dra-oracle"


class OracleError(Exception):
    """The Go program cannot be built or does not answer; the message says why."""


class GoMissingError(OracleError):
    """There is no Go here, and none could be installed."""


def allocator_version(source: Path = SOURCE) -> str:
    """The version of Kubernetes' allocator that is asked."""
    return pinned_version(source, "k8s.io/dynamic-resource-allocation")


def allocator_program(source: Path = SOURCE) -> GoProgram:
    """The program around the allocator, built or not."""
    target = cache_root() / f"oracle-{allocator_version(source)}-{source_digest(source)}" / NAME
    return GoProgram(target=target, module=source, package=".")


def plugins_program() -> GoProgram:
    """The program around kube-scheduler's plugins, built or not."""
    version = pinned_version(UPSTREAM_MODULE, KUBERNETES)
    target = cache_root() / f"plugins-{version}-{source_digest(UPSTREAM_MODULE)}" / "scheduler-plugins"
    return GoProgram(target=target, module=UPSTREAM_MODULE, package="./plugins", link_flags=f"{VERSION_STAMP}{version}")


def build_program(source: Path = SOURCE) -> Path:
    """The program, built if its sources were never built before (half a minute on two cores, more with a cold cache).

    Raises:
        GoMissingError: no Go.
        OracleError: the build failed.
    """
    return _built(allocator_program(source))


def build_plugins() -> Path:
    """The program around kube-scheduler's plugins; seconds to build after the control plane. Raises as above."""
    return _built(plugins_program())


def _built(program: GoProgram) -> Path:
    try:
        build_missing([program], lambda line: print(f"oracle: {line}", file=sys.stderr, flush=True))
    except BuildError as error:
        raise OracleError(str(error)) from error
    except ControlPlaneError as error:
        raise GoMissingError(str(error)) from error
    return program.target
