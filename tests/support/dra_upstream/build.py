"""Builds Kubernetes' integration tests, once. The module versions are the control plane's, so Go's cache has most."""

import shutil
import tempfile
from pathlib import Path

from dra_controlplane.build import KUBERNETES, VERSION_STAMP
from dra_controlplane.cache import cache_root
from dra_controlplane.go_build import GoProgram, Say, build_missing, download_sources, pinned_version, source_digest
from dra_upstream.patches import patched_sources

UPSTREAM_MODULE = Path(__file__).parents[2] / "upstream/go"


def build_tests(say: Say) -> Path:
    """The test program, which takes the flags of a Go test binary.

    Raises:
        ControlPlaneError: there is no Go, or the build failed.
    """
    version = pinned_version(UPSTREAM_MODULE, KUBERNETES)
    with tempfile.TemporaryDirectory() as folder:
        module = Path(folder, "module")
        shutil.copytree(UPSTREAM_MODULE, module, ignore=shutil.ignore_patterns("plugins"))
        for path, text in patched_sources(download_sources(module, KUBERNETES)).items():
            (module / path).parent.mkdir(parents=True, exist_ok=True)
            (module / path).write_text(text)
        target = cache_root() / f"upstream-{version}-{source_digest(module)}" / "integration-tests"
        build_missing(
            [GoProgram(target=target, module=module, package=".", link_flags=f"{VERSION_STAMP}{version}")], say
        )
    return target
