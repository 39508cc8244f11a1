import hashlib
from pathlib import Path

import pytest

from dra_controlplane import toolchain
from dra_controlplane.build import PACKAGES, build_programs, chosen_module, find_programs, version_without_compiler
from dra_controlplane.errors import ControlPlaneError


@pytest.fixture(autouse=True)
def empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    monkeypatch.delenv("DRA_KUBERNETES", raising=False)


def program(path: Path, text: str = "") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def test_without_a_build_the_command_is_named() -> None:
    with pytest.raises(ControlPlaneError, match=r"etcd, kube-apiserver, .* v1\.37\.\d+ not built yet: run 'make"):
        find_programs()


def test_an_unknown_version_is_refused_with_those_known(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DRA_KUBERNETES", "1.12")

    with pytest.raises(ControlPlaneError, match=r"DRA_KUBERNETES=1\.12: .* only 1\.34, 1\.36, 1\.37"):
        build_programs()


def test_assets_are_taken_and_nothing_is_built(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in PACKAGES:
        program(tmp_path / "assets" / name)
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(tmp_path / "assets"))

    assert build_programs().apiserver == tmp_path / "assets" / "kube-apiserver"


def test_what_the_assets_lack_is_asked_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("etcd", "kube-apiserver"):
        program(tmp_path / "assets" / name)
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(tmp_path / "assets"))

    with pytest.raises(ControlPlaneError, match=r"^kube-controller-manager, kube-scheduler v"):
        find_programs()


@pytest.fixture
def installed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The file in which a stand-in for micromamba notes each package."""
    notes = tmp_path / "installed"
    script = f"""
        bin="${{4#--prefix=}}/bin"; mkdir -p "$bin"; echo "$7" >>{notes}
        for name in {" ".join(PACKAGES)}; do cp "$0" "$bin/$name"; done
    """
    monkeypatch.setenv("PATH", str(program(tmp_path / "bin" / "micromamba", script).parent), prepend=":")
    notes.touch()
    return notes


@pytest.mark.parametrize(
    ("built", "asked", "version", "packages"),
    [
        (PACKAGES, "", "1.37", []),
        ((), "", "1.34", ["kubernetes-server=1.34.3", "etcd=3.4.16"]),
        (("etcd",), "", "1.34", ["kubernetes-server=1.34.3"]),
        (PACKAGES, "1.34", "1.34", ["kubernetes-server=1.34.3"]),
    ],
)
def test_only_what_is_not_built_is_installed(
    installed: Path, monkeypatch: pytest.MonkeyPatch, *, built: list[str], asked: str, version: str, packages: list[str]
) -> None:
    cache = chosen_module().cache
    for name in built:
        program(cache / name)
    monkeypatch.setenv("DRA_KUBERNETES", asked)

    assert version_without_compiler() == version
    assert (find_programs(version).etcd == cache / "etcd") == bool(built)
    assert installed.read_text().split() == packages


def test_a_version_that_is_asked_for_is_not_replaced(installed: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DRA_KUBERNETES", "1.36")

    assert version_without_compiler() == "1.36"
    assert not installed.read_text()


def test_without_micromamba_the_reason_is_said(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))

    assert version_without_compiler() is None
    assert "none is built, and micromamba, which would install" in capsys.readouterr().err


def test_a_failed_build_shows_what_the_compiler_said(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program(
        tmp_path / "bin" / "go", 'test "$1" = version && echo go version go1.99.0 || { echo no space left; exit 1; }'
    )
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")

    with pytest.raises(ControlPlaneError, match=r"build of etcd \(1 of \d\) failed:\nno space left"):
        build_programs()


def test_a_build_goes_on_where_it_was_cut_off(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    compiler = f"""
        test "$1" = version && echo go version go1.99.0 && exit
        while [ "$1" != -o ]; do shift; done
        basename "$2" >>{tmp_path}/started
        echo half >>"$2"; chmod +x "$2"
        case "$2" in *apiserver*) mkdir {tmp_path}/once && kill -9 $$;; esac
        echo whole >>"$2"
    """
    monkeypatch.setenv("PATH", str(program(tmp_path / "bin" / "go", compiler).parent), prepend=":")
    with pytest.raises(ControlPlaneError, match="build of kube-apiserver"):
        build_programs()

    programs = build_programs()
    # As after a crash of the machine.
    programs.scheduler.write_text("")
    build_programs()

    started = [line.split(".")[1].removeprefix("kube-") for line in (tmp_path / "started").read_text().split()]
    assert started == ["etcd", "apiserver", "apiserver", "controller-manager", "scheduler", "scheduler"]
    assert programs.apiserver.read_text() == "half\nwhole\n"


def test_go_on_path_is_taken_when_it_is_new_enough(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    go = program(tmp_path / "bin" / "go", "echo go version go1.26.1 linux/amd64")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")

    assert toolchain.find_or_install_go((1, 26), tmp_path) == go


def test_an_old_go_on_path_gives_way_to_the_installed_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program(tmp_path / "bin" / "go", "echo go version go1.9.7 linux/amd64")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    digest = hashlib.sha256(toolchain.LOCK.read_bytes()).hexdigest()[:16]
    installed = program(tmp_path / f"go-{digest}" / "go" / "bin" / "go")

    assert toolchain.find_or_install_go((1, 26), tmp_path) == installed
