"""One run of the test program, with an etcd and a launcher of its own."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from dra_controlplane.build import KUBERNETES, find_programs
from dra_controlplane.commands import Ports, etcd_command
from dra_controlplane.folders import OwnedFolder
from dra_controlplane.free_ports import free_port
from dra_controlplane.go_build import pinned_version
from dra_controlplane.process import Component, guarded
from dra_upstream.build import UPSTREAM_MODULE
from dra_upstream.launcher import launcher
from dra_upstream.selection import go_pattern, results_of

FLAGS = ("-test.v", "-test.parallel=8", "-test.timeout=1h")


def run_tests(program: Path, names: Sequence[str], skipped: Sequence[str], logs: Path) -> dict[str, str]:
    """The result of each test, as `results_of` gives it. Writes tests.log and operator.log into `logs`."""
    logs.mkdir(parents=True)
    log = logs / "tests.log"
    with ExitStack() as stack:
        folder = OwnedFolder()
        stack.callback(folder.remove)
        ports = Ports(etcd=free_port(), apiserver=0)
        etcd = [*guarded(), *etcd_command(find_programs(), ports, folder.path)]
        stack.callback(Component("etcd", etcd, log=logs / "etcd.log", lock=folder.lock).kill)
        environment = {
            "KUBE_INTEGRATION_ETCD_URL": f"http://127.0.0.1:{ports.etcd}",
            "LAUNCHER_SOCKET": str(stack.enter_context(launcher(folder.path, logs))),
            "TMPDIR": str(folder.path),
            # Most subtests start an API server, and much of that time is garbage collection.
            "GOGC": "400",
            "GOMEMLIMIT": "2GiB",
            **_certificate_folder(folder.path),
        }
        subprocess.run(
            [*guarded(), str(program), *FLAGS, f"-test.run={go_pattern(names)}", f"-test.skip={go_pattern(skipped)}"],
            env=os.environ | environment,
            cwd=folder.path,
            stdin=subprocess.DEVNULL,
            stdout=stack.enter_context(log.open("w")),
            stderr=subprocess.STDOUT,
            check=False,
        )
    return results_of(log.read_text(errors="replace"), names)


def _certificate_folder(root: Path) -> dict[str, str]:
    """The test server keeps certificates beside its sources. Built with -trimpath, it must be told where that is."""
    sources = f"{KUBERNETES}@{pinned_version(UPSTREAM_MODULE, KUBERNETES)}"
    (root / sources / "cmd/kube-apiserver/app/testing/testdata").mkdir(parents=True)
    return {"TEST_SRCDIR": str(root), "TEST_WORKSPACE": "."}
