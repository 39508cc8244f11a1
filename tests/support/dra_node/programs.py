"""The programs of a node, built once from the Go modules in `tests/e2e/go`, and the image of the probe."""

import hashlib
import io
import json
import platform
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from dra_controlplane.build import VERSION_STAMP
from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.go_build import GoProgram, build_missing, source_digest

SOURCES = Path(__file__).parents[2] / "e2e/go"
KUBERNETES = "v1.37.2"
CONTAINERD = "github.com/containerd/containerd/v2/cmd"
EXAMPLE_DRIVER = "sigs.k8s.io/dra-example-driver/cmd"
PROBE_IMAGE = "localhost/probe:1"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class UnsupportedMachineError(ControlPlaneError):
    """This machine cannot build or run a node; the message is one line that says what is missing."""


def folder() -> Path:
    """The folder of the cache that holds all programs of a node."""
    return cache_root() / f"node-{KUBERNETES}-{source_digest(SOURCES)}"


def wanted() -> tuple[GoProgram, ...]:
    """All programs, runc first: a missing libseccomp should not be found out after minutes."""
    cache, stamp, overlay_only = folder(), VERSION_STAMP + KUBERNETES, "no_btrfs no_devmapper no_zfs"

    def program(module: str, package: str, tags: str = "", link_flags: str = "") -> GoProgram:
        target = cache / Path(package).name
        return GoProgram(target=target, module=SOURCES / module, package=package, tags=tags, link_flags=link_flags)

    static = "-linkmode=external -extldflags=-static"
    runc = program("runtime", "github.com/opencontainers/runc", "seccomp netgo osusergo", static)
    return (
        replace(runc, environment=_c_environment),
        program("kubernetes", "./probe"),
        program("runtime", f"{CONTAINERD}/containerd", overlay_only),
        program("runtime", f"{CONTAINERD}/containerd-shim-runc-v2", "no_grpc"),
        program("runtime", f"{CONTAINERD}/ctr", overlay_only),
        program("kubernetes", "k8s.io/kubernetes/cmd/kubelet", link_flags=stamp),
        program("kubernetes", "./static-driver"),
        program("kubernetes", "./device-plugin"),
        program("example-driver", f"{EXAMPLE_DRIVER}/dra-example-kubeletplugin"),
        program("kubernetes", "k8s.io/kubernetes/cmd/kubectl", link_flags=stamp),
        program("example-driver", f"{EXAMPLE_DRIVER}/dra-example-controller"),
    )


def missing() -> list[str]:
    """The names of the programs that are not built yet."""
    return [program.target.name for program in wanted() if not program.is_built]


def build() -> None:
    """Builds what is missing.

    Raises:
        UnsupportedMachineError: there is no C compiler, pkg-config or libseccomp.
        ControlPlaneError: there is no Go, or a build failed.
    """
    if "runc" in missing():
        require_tools("building runc", "gcc", "pkg-config")
    build_missing(wanted(), say)


def say(line: str) -> None:
    """Shows one line of progress."""
    print(f"node: {line}", file=sys.stderr, flush=True)


def require_tools(purpose: str, *names: str) -> None:
    """Raises `UnsupportedMachineError` unless all of these programs are on PATH."""
    if absent := [name for name in names if shutil.which(name) is None]:
        raise UnsupportedMachineError(f"{purpose} needs {', '.join(absent)}: not found on PATH")


def write_probe_image(path: Path, more: Mapping[str, Path]) -> Path:
    """Writes an image archive, as `docker save` would, with the probe and more files by their relative paths in it."""
    layer = _archive({name: file.read_bytes() for name, file in {"probe": folder() / "probe", **more}.items()})
    configuration = {
        "os": "linux",
        "architecture": ARCHITECTURES.get(platform.machine(), platform.machine()),
        "config": {"Entrypoint": ["/probe"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [PROBE_IMAGE], "Layers": ["layer.tar"]}]
    documents = {"config.json": json.dumps(configuration).encode(), "manifest.json": json.dumps(manifest).encode()}
    path.write_bytes(_archive({"layer.tar": layer, **documents}))
    return path


def _archive(files: Mapping[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def _c_environment() -> Mapping[str, str]:
    """runc is partly C, and needs libseccomp because kubelet asks for a seccomp profile for every sandbox."""
    if subprocess.run(["pkg-config", "--exists", "libseccomp"], check=False).returncode == 0:
        return {"CGO_ENABLED": "1"}
    root = cache_root() / "libseccomp"
    unpack_debian_packages(root, "libseccomp-dev")
    search = next(root.rglob("libseccomp.pc")).parent
    return {"CGO_ENABLED": "1", "PKG_CONFIG_PATH": str(search), "PKG_CONFIG_SYSROOT_DIR": str(root)}


def unpack_debian_packages(root: Path, *names: str) -> None:
    """Unpacks packages, and the dependencies that the machine lacks, below `root`. Nothing is installed.

    Raises:
        UnsupportedMachineError: they cannot be downloaded.
    """
    lists, archives = cache_root() / "apt-lists", root / "archives"
    for path in (lists, archives):
        (path / "partial").mkdir(parents=True, exist_ok=True)
    options = (f"Dir::State::lists={lists}", f"Dir::Cache={root}", "Debug::NoLocking=1")
    apt = ["apt-get", "--yes", *(f"--option={option}" for option in options)]
    try:
        # One source that cannot be reached does not matter if another has the packages.
        subprocess.run([*apt, "update"], capture_output=True, check=False)
        download = ["install", "--download-only", "--reinstall", "--no-install-recommends", *names]
        subprocess.run([*apt, *download], capture_output=True, check=True)
        for package in archives.glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", package, root], capture_output=True, check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        raise UnsupportedMachineError(f"{', '.join(names)}: not installed, and apt-get cannot download it") from error
