"""The operator's image, built from the `Dockerfile` by buildah with chroot isolation: no engine, nothing installed.

Tools, layers and the finished archive are in the cache. Where the base image cannot be pulled, one made by debootstrap
stands in. The machine's pip configuration is mounted while a step runs, so it is in no layer.
"""

import ast
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.conda import install_package
from dra_controlplane.go_build import BuildError, only_one_builder, run_build_step
from dra_controlplane.installation import ROOT
from dra_node.programs import require_tools, say, unpack_debian_packages
from dra_node.supervisor import FILES
from dra_tools.image_python import image_version

IMAGE = "localhost/dra-scheduler:e2e"
DEPENDENCIES = "localhost/dra-scheduler-dependencies"
BASE_SCRIPT = FILES / "debootstrap-base.sh"
PIP_OPTIONS = ("index-url", "extra-index-url", "trusted-host", "proxy", "timeout", "default-timeout")
PIP_FILES = ("cert", "client-cert")
# buildah starts itself again without its environment, so its libraries must seem installed, and it has fixed paths for
# a cache and for locks. With the namespaces all mounts and processes of a step end.
MOUNTS = """
mount --no-mtab -t overlay -o "lowerdir=/usr:$TOOLS/usr" overlay /usr
mount --no-mtab -t tmpfs tmpfs /var/lib
mount --no-mtab -t tmpfs tmpfs /run/lock
"$@"
"""
ISOLATED = ("/usr/bin/env", "unshare", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", MOUNTS, "sh")


def build() -> Path:
    """The archive of `IMAGE` for the working tree, built unless the cache has it.

    Raises:
        UnsupportedMachineError: buildah or debootstrap cannot be had.
        NotInstalledError: the stand-in for the base image is needed, and its Python cannot be had.
        BuildError: a step failed.
    """
    folder = cache_root() / "image"
    archive = folder / f"dra-scheduler-{context_digest(ROOT)}.tar"
    with only_one_builder(folder, say):
        if not archive.exists():
            with _empty_folder(folder / "scratch") as scratch:
                finished = _build_archive(Buildah(folder, scratch), scratch)
                for outdated in folder.glob("dra-scheduler-*.tar"):
                    outdated.unlink()
                finished.replace(archive)
    return archive


def context_digest(root: Path) -> str:
    """A short hash of the Dockerfile and of all files that `.dockerignore` lets in."""
    included = [line[1:] for line in (root / ".dockerignore").read_text().splitlines() if line.startswith("!")]
    content = hashlib.sha256(BASE_SCRIPT.read_bytes())
    for top in (root / name for name in ("Dockerfile", *included)):
        for path in sorted((top, *top.rglob("*"))):
            if path.is_file() and "__pycache__" not in path.parts:
                content.update(bytes(path.relative_to(root)) + b"\0" + path.read_bytes() + b"\0")
    return content.hexdigest()[:16]


class Buildah:
    """Runs commands that find buildah and debootstrap, set up to write below `folder` and `scratch` only."""

    def __init__(self, folder: Path, scratch: Path) -> None:
        self._log = folder / "build.log"
        self._environment = os.environ | {
            "TOOLS": str(_unpack_tools(folder / "tools")),
            "BUILDAH_ISOLATION": "chroot",
            "TMPDIR": str(scratch),
        }
        storage = f'[storage]\ndriver = "overlay"\ngraphroot = "{folder}/storage"\nrunroot = "{scratch}/run"\n'
        files = {
            "CONTAINERS_STORAGE_CONF": storage,
            "CONTAINERS_CONF": f'[network]\nnetwork_config_dir = "{scratch}/network"\n',
            # The default of Docker and of Debian's package: images need no signature.
            "SIGNATURE_POLICY": json.dumps({"default": [{"type": "insecureAcceptAnything"}]}),
        }
        for variable, content in files.items():
            (scratch / variable).write_text(content)
            self._environment[variable] = str(scratch / variable)
        self.policy = f"--signature-policy={self._environment['SIGNATURE_POLICY']}"

    def step(self, title: str, *command: str) -> None:
        """Runs a command in the project's folder, with progress. Raises `BuildError`."""
        run_build_step(title, [*ISOLATED, *command], cwd=ROOT, environment=self._environment, log=self._log, say=say)

    def attempt(self, *arguments: str) -> bool:
        """Whether a short command of buildah succeeds."""
        command = [*ISOLATED, "buildah", *arguments]
        return subprocess.run(command, env=self._environment, capture_output=True, check=False).returncode == 0


def _build_archive(buildah: Buildah, scratch: Path) -> Path:
    # The working containers of a build that was killed.
    buildah.attempt("rm", "--all")
    command = ["buildah", "build", buildah.policy, "--layers", "--pull-never", "--network=host"]
    command += [f"--build-arg=BASE_IMAGE={_base_image(buildah)}", *_pip_mounts(scratch)]
    # The tag keeps this stage when the layers of earlier builds are pruned.
    buildah.step("image: dependencies", *command, "--target=dependencies", f"--tag={DEPENDENCIES}", ".")
    buildah.step("image: operator", *command, f"--tag={IMAGE}", ".")
    archive = scratch / "image.tar"
    buildah.step("image: archive", "buildah", "push", buildah.policy, IMAGE, f"docker-archive:{archive}:{IMAGE}")
    buildah.attempt("rmi", "--prune")
    return archive


def _base_image(buildah: Buildah) -> str:
    """The name of the Dockerfile's base image or of its stand-in, which is in the storage afterwards."""
    default: str = re.findall(r"^ARG BASE_IMAGE=(\S+)", (ROOT / "Dockerfile").read_text(), re.MULTILINE)[0]
    version = image_version()
    stand_in = f"localhost/debootstrap-python:{version}-{hashlib.sha256(BASE_SCRIPT.read_bytes()).hexdigest()[:16]}"
    for name in (default, stand_in):
        if buildah.attempt("inspect", "--type=image", name):
            return name
    try:
        buildah.step("image: base", "buildah", "pull", buildah.policy, "--retry=0", default)
    except BuildError:
        say(f"{default} cannot be pulled: a base made by debootstrap stands in")
        prefix = install_package(f"python={version}").parent
        buildah.step("image: base", "/bin/sh", str(BASE_SCRIPT), stand_in, str(prefix))
        return stand_in
    return default


def _pip_mounts(scratch: Path) -> Sequence[str]:
    """Flags that let pip in a build step reach the index the way pip on this machine does."""
    listed = subprocess.run(
        [sys.executable, "-m", "pip", "config", "list"], capture_output=True, text=True, check=False
    )
    # Variables override files.
    configured = {
        name: " ".join(ast.literal_eval(value).split())
        for section in ("global", "install", ":env:")
        for name, value in re.findall(rf"^{section}\.([\w-]+)=(.*)", listed.stdout, re.MULTILINE)
    }
    files = {name: f"/run/pip-{name}" for name in PIP_FILES if name in configured}
    options = {name: configured[name] for name in PIP_OPTIONS if name in configured} | files
    (scratch / "pip.conf").write_text("[global]\n" + "".join(f"{name} = {one}\n" for name, one in options.items()))
    mounts = {"/etc/pip.conf": str(scratch / "pip.conf")} | {path: configured[name] for name, path in files.items()}
    return [f"--volume={outside}:{inside}:ro" for inside, outside in mounts.items()]


def _unpack_tools(tools: Path) -> Path:
    if not tools.exists():
        require_tools("building the operator's image", "apt-get", "dpkg-deb")
        say("image: unpacking buildah and debootstrap …")
        with _empty_folder(tools.with_suffix(".unfinished")) as unfinished:
            unpack_debian_packages(unfinished, "buildah", "debootstrap")
            unfinished.replace(tools)
    return tools


@contextmanager
def _empty_folder(path: Path) -> Iterator[Path]:
    """A private folder with a fixed name, so that the next build removes what a killed one left."""
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(mode=0o700)
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)
