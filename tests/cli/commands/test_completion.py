"""Completion: what `dra` answers, and what real shells make of it."""

import contextlib
import os
import pty
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from dra_apiserver.http_front import HttpFront
from dra_cases.command import dra

SHELLS = {
    "bash": (["--norc", "-i"], 'eval "$(dra completion bash)"'),
    "zsh": (["-f", "-i"], 'autoload compinit; compinit -uD; eval "$(dra completion zsh)"'),
    "fish": (["--no-config", "-i"], "dra completion fish | source"),
}
TYPED = {
    "-n x que\t": "-n x queues",
    "claims --output=wi\t": "claims --output=wide",
    "simulate -f clus\t": "simulate -f cluster.yaml",
}


@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("c", "check claims completion :4"),
        ("--kubeconfig ", ":0"),
        ("--context c -n x ga", "gangs :4"),
        ("gangs --w", "--watch :4"),
        ("devices --by ", "model node device :4"),
        ("dump --output=", "--output=yaml --output=json :4"),
        ("simulate ", ":0"),
        ("completion ", "bash zsh fish :4"),
        ("explain jo", "job jobset :4"),
        ("explain pod ", "trainer :4"),
        ("explain po/t", "po/trainer :4"),
        ("explain pod trainer ", ":4"),
        ("claims -n ", "default kube-node-lease kube-public kube-system team-a :4"),
        ("--context nowhere explain pod ", ":4"),
        ("nonsense ", ":4"),
    ],
)
def test_the_last_word_is_completed(line: str, answer: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "trainer", "namespace": "default"},
        "spec": {"containers": []},
    }
    with HttpFront([pod, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-a"}}]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("__complete", *line.split(" "))

    assert (ended.code, ended.out.split(), ended.err) == (0, answer.split(), "")


@pytest.mark.parametrize("shell", SHELLS)
def test_the_tab_key_works_in_a_real_shell(shell: str, tmp_path: Path) -> None:
    if shutil.which(shell) is None:
        pytest.skip(f"{shell} is not on PATH")
    # Completed lines are written down instead of being run.
    program = tmp_path / "dra"
    real = f'exec {sys.executable} -m dra_cli "$@"'
    program.write_text(f'#!/bin/sh\ncase $1 in __complete|completion) {real};; esac\necho "$*" >>ran\n')
    program.chmod(0o755)
    (tmp_path / "cluster.yaml").touch()
    flags, setup = SHELLS[shell]
    settings = {"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}", "HOME": str(tmp_path), "TERM": "dumb"}
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(
        ["setsid", "--ctty", "--wait", shell, *flags],
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        cwd=tmp_path,
        env=os.environ | settings,
    ) as process:
        os.close(terminal)
        os.write(keyboard, "".join(f"{line}\n" for line in (setup, *(f"dra {one}" for one in TYPED), "exit")).encode())
        with contextlib.suppress(OSError):
            while os.read(keyboard, 4096):
                pass
        process.wait()
    os.close(keyboard)

    assert (tmp_path / "ran").read_text().splitlines() == list(TYPED.values())
