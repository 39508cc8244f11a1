"""Builds etcd and Kubernetes' programs from pinned Go modules, once, into a cache folder.

``DRA_KUBERNETES`` chooses the version (a folder ``v…`` beside this package), ``KUBEBUILDER_ASSETS`` names a folder
whose programs are taken as they are. Only what is missing is built, one program after the other; each appears in the
cache when it is whole. Run as ``python -m dra_controlplane.build``.

The versions of `RELEASED` are installed from conda-forge instead, and so is their etcd unless one is built.
"""

import hashlib
import os
import sys
from dataclasses import dataclass, replace
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.conda import NotInstalledError, install_package, programs_of
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import GoProgram, build_missing, is_program, pinned_version

DEFAULT_VERSION = "1.37"
RELEASED_VERSION = "1.34"
RELEASED = {RELEASED_VERSION: "1.34.3"}
RELEASED_ETCD = "etcd=3.4.16"
KUBERNETES = "k8s.io/kubernetes"
HOME = Path(__file__).parents[2] / "controlplane"
PACKAGES = {
    "etcd": "go.etcd.io/etcd/server/v3",
    "kube-apiserver": "k8s.io/kubernetes/cmd/kube-apiserver",
    "kube-controller-manager": "k8s.io/kubernetes/cmd/kube-controller-manager",
    "kube-scheduler": "k8s.io/kubernetes/cmd/kube-scheduler",
}
VERSION_STAMP = "-X k8s.io/component-base/version.gitVersion="


@dataclass(frozen=True, kw_only=True)
class Programs:
    """Where the four programs are."""

    etcd: Path
    apiserver: Path
    controller_manager: Path
    scheduler: Path


@dataclass(frozen=True, kw_only=True)
class Module:
    """A Go module that pins one version of everything, and where its programs are kept."""

    source: Path
    version: str
    cache: Path
    package: str = ""
    """The package of conda-forge that has Kubernetes' programs, where they are not built."""


def known_versions() -> list[str]:
    """The versions that ``DRA_KUBERNETES`` may ask for."""
    return sorted([*RELEASED, *(module.parent.name.removeprefix("v") for module in HOME.glob("v*/go.mod"))])


def is_at_least(version: str) -> bool:
    """Whether the chosen Kubernetes is this one, such as `1.36`, or a later one."""
    return int(chosen_module().version.split(".")[1]) >= int(version.split(".")[1])


def chosen_module(wanted: str = "") -> Module:
    """The module of a Kubernetes version, by default of the one that ``DRA_KUBERNETES`` asks for.

    Raises:
        ControlPlaneError: there is no such version.
    """
    wanted = wanted or os.environ.get("DRA_KUBERNETES") or DEFAULT_VERSION
    if release := RELEASED.get(wanted):
        return replace(chosen_module(DEFAULT_VERSION), version=f"v{release}", package=f"kubernetes-server={release}")
    source = HOME / f"v{wanted}"
    if not (source / "go.mod").is_file():
        known = ", ".join(known_versions())
        raise ControlPlaneError(f"DRA_KUBERNETES={wanted}: there is no such version here, only {known}")
    digest = hashlib.sha256((source / "go.sum").read_bytes()).hexdigest()[:16]
    version = pinned_version(source, KUBERNETES)
    return Module(source=source, version=version, cache=cache_root() / f"control-plane-{version}-{digest}")


def find_programs(version: str = "") -> Programs:
    """The programs, none of which is built by this call.

    Raises:
        ControlPlaneError: some are missing.
    """
    module = chosen_module(version)
    if missing := _missing(module):
        raise ControlPlaneError(f"{', '.join(missing)} {module.version} not built yet: run 'make control-plane'")
    return _found(module)


def missing_programs(version: str = "") -> list[GoProgram]:
    """What `build_programs` would build. Raises as `chosen_module`."""
    module = chosen_module(version)
    stamp = f"{VERSION_STAMP}{module.version}"
    return [
        GoProgram(target=module.cache / name, module=module.source, package=package, link_flags=stamp)
        for name, package in PACKAGES.items()
        if _present(name, module) is None and not module.package
    ]


def build_programs(version: str = "") -> Programs:
    """The programs, after building what is missing.

    Raises:
        ControlPlaneError: no Go, no micromamba, or a build failed.
    """
    module = chosen_module(version)
    if module.package:
        _install(module)
    build_missing(missing_programs(version), _say)
    return _found(module)


def version_without_compiler() -> str | None:
    """A value for ``DRA_KUBERNETES``: the one that is set, else of programs that are here, else of installed ones.

    It installs released programs if need be, and never compiles: a version that is set may still have to be built.
    Returns None, with the reason on standard error, if there is none.

    Raises:
        ControlPlaneError: the version that is set is unknown, or is a released one that cannot be installed.
    """
    if wanted := os.environ.get("DRA_KUBERNETES"):
        if (module := chosen_module(wanted)).package:
            _install(module)
        return wanted
    for version in (DEFAULT_VERSION, *reversed(known_versions())):
        if not _missing(chosen_module(version)):
            return version
    try:
        _install(chosen_module(RELEASED_VERSION))
    except NotInstalledError as error:
        _say(f"none is built, and {error}")
        return None
    return RELEASED_VERSION


def _missing(module: Module) -> list[str]:
    return [name for name in PACKAGES if _present(name, module) is None]


def _install(module: Module) -> None:
    for package in dict.fromkeys(_package_of(name, module) for name in reversed(_missing(module))):
        _say(f"looking for {package} of conda-forge")
        install_package(package)


def _found(module: Module) -> Programs:
    paths = {name: _present(name, module) or module.cache / name for name in PACKAGES}
    return Programs(
        etcd=paths["etcd"],
        apiserver=paths["kube-apiserver"],
        controller_manager=paths["kube-controller-manager"],
        scheduler=paths["kube-scheduler"],
    )


def _package_of(name: str, module: Module) -> str:
    return RELEASED_ETCD if name == "etcd" else module.package


def _present(name: str, module: Module) -> Path | None:
    folders: list[str | Path | None] = []
    # The etcd of one version serves every other.
    if name == "etcd" or not module.package:
        folders += [os.environ.get("KUBEBUILDER_ASSETS"), module.cache]
    if module.package:
        folders.append(programs_of(_package_of(name, module)))
    return next(filter(is_program, (Path(folder, name) for folder in folders if folder)), None)


def _say(line: str) -> None:
    print(f"control plane: {line}", file=sys.stderr, flush=True)


def main() -> int:
    """Builds what is missing; 0, or 1 with the reason on standard error."""
    try:
        programs = build_programs()
    except ControlPlaneError as error:
        _say(str(error))
        return 1
    except KeyboardInterrupt:
        _say("interrupted; what was finished is kept")
        return 130
    _say(f"{chosen_module().version} is ready in {programs.controller_manager.parent}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
