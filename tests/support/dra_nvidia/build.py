"""Where NVIDIA's programs and the stand-ins for NVML and CUDA come from."""

import re
import subprocess
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path

from dra_controlplane.go_build import BuildError, GoProgram, download_sources, pinned_version
from dra_node.programs import require_tools
from dra_workloads.isolation import UNSHARE_MOUNTS, check_allowed
from dra_workloads.suite import Suite

FOLDER = Path(__file__).parents[2] / "nvidia"
MODULE = "sigs.k8s.io/dra-driver-nvidia-gpu"
GPU_PLUGIN = "gpu-kubelet-plugin"
DOMAIN_PLUGIN = "compute-domain-kubelet-plugin"
CONTROLLER = "compute-domain-controller"
DAEMON = "compute-domain-daemon"
CALL_PLUGIN = "call-plugin"
CDI_HOOK = "nvidia-cdi-hook"
KERNEL_DRIVER = "580.65.06"
# NVML's functions stay unresolved until the library is loaded.
WITH_C = {"CGO_ENABLED": "1", "CGO_LDFLAGS_ALLOW": "-Wl,--unresolved-symbols=ignore-in-object-files"}


class _Suite(Suite):
    def check(self) -> None:
        require_tools("NVIDIA's driver, which is partly C,", "gcc")
        super().check()
        check_allowed(UNSHARE_MOUNTS)

    def download(self, names: Collection[str]) -> None:
        self.source_folder(GPU_PLUGIN)
        _nvml_header()

    def programs(self) -> dict[str, GoProgram]:
        stamp = f"-X {MODULE}/internal/info.version={pinned_version(FOLDER / 'go', MODULE)}"
        plain = super().programs()
        return {name: replace(one, link_flags=stamp, environment=WITH_C.copy) for name, one in plain.items()}


SUITE = _Suite(
    "nvidia",
    {name: (MODULE, f"/cmd/{name}") for name in (GPU_PLUGIN, DOMAIN_PLUGIN, CONTROLLER, DAEMON)}
    | {CALL_PLUGIN: (".", f"/{CALL_PLUGIN}")}
    | {CDI_HOOK: ("github.com/NVIDIA/nvidia-container-toolkit", f"/cmd/{CDI_HOOK}")},
    tools=("helm",),
)


def compile_nvml(folder: Path) -> Path:
    """Builds the stand-in into a folder, which takes a second, and returns the library."""
    header, others = _nvml_header(), folder / "others.c"
    names = sorted(set(re.findall(r"DECLDIR (nvml\w+)", header.read_text())))
    lines = (f"__attribute__((weak)) int {name}(void) {{ return NOT_SUPPORTED; }}\n" for name in names)
    others.write_text("enum { NOT_SUPPORTED = 3 };\n" + "".join(lines))
    # The driver unloads the library between calls, and keeps handles that point into it.
    return _compile_stand_in(folder / "nvml.so", "-Wl,-z,nodelete", others)


def compile_cuda(folder: Path, cards: str) -> Path:
    """Builds the stand-in for CUDA, which finds the cards' folder at a path of its container."""
    # The link by which programs find the library is left to NVIDIA's hook, which goes by the soname.
    flags = ("-Wl,-soname,libcuda.so.1", f'-DCARDS_IN_CONTAINER="{cards}"')
    return _compile_stand_in(folder / "cuda.so", *flags, FOLDER / "cuda.c")


def compile_cuda_program(folder: Path) -> Path:
    """Builds the program that the probe starts in a container with a card."""
    return _compile(folder / "use-gpu", FOLDER / "use-gpu.c", "-ldl")


def _compile_stand_in(library: Path, *more: str | Path) -> Path:
    flags = ("-shared", "-fPIC", f'-DDRIVER_VERSION="{KERNEL_DRIVER}"', "-isystem", _nvml_header().parent)
    return _compile(library, *flags, FOLDER / "nvml.c", *more)


def _compile(target: Path, *arguments: str | Path) -> Path:
    # C23, by the name that the GCC 13 of GitHub's runners knows too.
    if subprocess.run(["gcc", "-std=gnu2x", "-Wall", "-o", target, *arguments], check=False).returncode != 0:
        raise BuildError(f"gcc cannot compile {target.name}, which needs GCC 13 or newer")
    return target


def _nvml_header() -> Path:
    return download_sources(FOLDER / "go", "github.com/NVIDIA/go-nvml") / "pkg/nvml/nvml.h"
