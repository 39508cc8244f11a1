"""What `make e2e` says where it cannot run. These tests need neither root nor a node."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from dra_controlplane.go_build import GoProgram, build_missing
from dra_node import machine
from dra_node.programs import UnsupportedMachineError, build, folder, missing


def script(path: Path, text: str = "") -> None:
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


@pytest.fixture
def tools(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The only folder on the PATH of a root user with an empty cache."""
    for name in ("unshare", "nsenter", "mount", "ip", "pkg-config"):
        script(tmp_path / name)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    return tmp_path


def test_without_root_there_is_one_line_and_an_exit_code_of_its_own() -> None:
    code = "import os, sys; from dra_node.__main__ import main; os.geteuid() or os.seteuid(65534); sys.exit(main())"
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}

    ended = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, check=False)

    assert (ended.returncode, ended.stdout, ended.stderr) == (77, b"", b"node: a real node needs root on Linux\n")


@pytest.mark.parametrize(
    ("files", "absent"),
    [
        ({}, "cpu, cpuset, memory, pids"),
        ({"cpu,cpuacct/cgroup.procs": "", "cpuset/cgroup.procs": "", "pids/cgroup.procs": ""}, "memory"),
        ({"cgroup.controllers": "cpu io memory\n"}, "cpuset, pids"),
    ],
    ids=["none", "v1", "v2"],
)
def test_missing_cgroup_controllers_are_named(tools: Path, files: dict[str, str], absent: str) -> None:
    for name, text in files.items():
        (tools / name).parent.mkdir(exist_ok=True)
        (tools / name).write_text(text)

    with pytest.raises(UnsupportedMachineError, match=f"^a real node needs the cgroup controllers {absent} in "):
        machine.check(tools)


def test_root_in_an_unprivileged_container_is_told_so(tools: Path) -> None:
    (tools / "cgroup.controllers").write_text("cpu cpuset memory pids")
    script(tools / "unshare", "echo Operation not permitted >&2; exit 1")

    with pytest.raises(UnsupportedMachineError, match=r"needs namespaces, bridge and veth: Operation not permitted\Z"):
        machine.check(tools)


def test_a_missing_compiler_is_named_before_anything_is_built(tools: Path) -> None:
    with pytest.raises(UnsupportedMachineError, match=r"^building runc needs gcc: not found on PATH$"):
        build()

    assert not (tools / "cache").exists()


def test_empty_and_unfinished_programs_count_as_missing(tools: Path) -> None:
    folder().mkdir(parents=True)
    script(folder() / "runc")
    script(folder() / ".kubelet.unfinished")
    (folder() / "ctr").touch(0o755)

    assert {"runc", "kubelet", "ctr"} & set(missing()) == {"kubelet", "ctr"}


def test_a_half_built_cache_is_completed(tools: Path) -> None:
    compiles = 'while [ "$1" != -o ]; do shift; done; echo new >>"$2"'
    script(tools / "go", f'if [ "$1" = version ]; then echo go version go1.99.0; else {compiles}; fi')
    (tools / "go.mod").touch()
    for name in ("done", ".half.unfinished"):
        script(tools / name, "old")

    build_missing([GoProgram(target=tools / name, module=tools, package=".") for name in ("done", "half")], print)

    assert ((tools / "done").read_text(), (tools / "half").read_text()) == ("#!/bin/sh\nold\n", "new\n")
