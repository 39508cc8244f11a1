"""What the second half of the tests needs to have built. As a program, it says what is missing.

It imports only the standard library, so that it can speak before the environment is installed.
"""

from contextlib import suppress

from dra_controlplane import build as control_plane
from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError
from dra_oracle import build as oracle


def missing() -> list[str]:
    """The names of the programs that are not built. Raises `ControlPlaneError` for an unknown Kubernetes."""
    programs = (*control_plane.missing_programs(), oracle.allocator_program(), oracle.plugins_program())
    return [program.target.name for program in programs if not program.is_built]


def build() -> None:
    """Builds them. Raises `ControlPlaneError` or `OracleError`."""
    control_plane.build_programs()
    # With KUBEBUILDER_ASSETS one may get here without Go. The oracles' tests then say why they are skipped.
    with suppress(oracle.GoMissingError):
        oracle.build_program()
        oracle.build_plugins()


if __name__ == "__main__":
    # The run itself refuses an unknown Kubernetes.
    with suppress(ControlPlaneError):
        if names := missing():
            print(
                f"make test: after the tests that need no server, this builds {', '.join(names)}\n"
                f"make test: once, with Go, into {cache_root()}. All of them take 7 to 30 minutes on two cores.\n"
                "make test: An interrupted build goes on next time, and a plain 'make test' builds nothing."
            )
