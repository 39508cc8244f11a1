"""A file means to `dra` what it means to kubectl and a real API server."""

import io
import json
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from dra_cases.command import dra
from dra_cli.manifests.load import load
from dra_cli.terminal import kubectl_yaml
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_controlplane.server import ControlPlane
from dra_tools.programs import program

# Without any resolution, so that the cases stay the text that they are.
CASES = yaml.load(Path(__file__).with_name("as_kubectl.yaml").read_bytes(), yaml.BaseLoader)  # noqa: S506
JOB = (
    "apiVersion: batch/v1, kind: Job, metadata: {%s}, spec: {template: {metadata: {labels: {%s}}, "
    "spec: {restartPolicy: Never, containers: [{name: c, image: i, %s}]}}, %s}"
)
FRAMES = {
    "job metadata": JOB % ("%s", "", "", ""),
    "pod labels": JOB % ("name: j", "%s", "", ""),
    "container": JOB % ("name: j", "", "%s", ""),
    "job spec": JOB % ("name: j", "", "", "%s"),
    "request": "apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: c}, "
    "spec: {devices: {requests: [{name: r, exactly: {deviceClassName: d, %s}}]}}",
    "object": "%s",
}
CLASS = """apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: c}
spec:
  config:
  - opaque:
      driver: d.org
      parameters:
        values:
"""
SCALARS = CLASS + "".join(f"        - {one}\n" for row in CASES["scalars"] for one in [*row, "Zürich"])
ENCODED = {
    **{name: SCALARS.encode(name) for name in ("utf-8", "utf-8-sig")},
    "crlf": SCALARS.replace("\n", "\r\n").encode(),
    "joined": f"# first\n---\n\ufeff{SCALARS}".encode(),
    "json": json.dumps(yaml.safe_load(f"{CLASS}        - X"))
    .replace('"X"', '3.0, 1e1, {"a": 1, "a": 2}, "\\ud800"')
    .encode(),
}


def written(frame: str, part: str) -> str:
    return "{" + FRAMES[frame] % re.sub(r"<(\d+)\*(.)>", lambda it: it[2] * int(it[1]), part) + "}\n"


ACCEPTED = {f"{frame}: {part}": written(frame, part) for frame, parts in CASES["accepted"].items() for part in parts}
REFUSED = {
    f"{frame}: {part}": (written(frame, part), path)
    for frame, parts in CASES["refused"].items()
    for part, path in parts.items()
}


@pytest.mark.parametrize("command", ["simulate", "check"])
@pytest.mark.parametrize("case", ACCEPTED)
def test_what_kubectl_applies_is_used(command: str, case: str) -> None:
    ended = dra(command, "-", text=f"---\n{ACCEPTED[case]}")
    assert ended.code == 0, ended


@pytest.mark.parametrize("command", ["simulate", "check"])
@pytest.mark.parametrize("case", REFUSED)
def test_what_the_server_refuses_is_refused_with_its_path(command: str, case: str) -> None:
    text, path = REFUSED[case]
    ended = dra(command, "-", text=f"--- {text}")
    assert ended.code == 2
    assert f": {path}" in ended.err


def applied(plane: ControlPlane, folder: Path, files: dict[str, bytes]) -> subprocess.CompletedProcess[str]:
    for name, content in files.items():
        (folder / f"{name}.yaml").write_bytes(content)
    flags = [f"--kubeconfig={plane.kubeconfig}", f"--cache-dir={folder / 'cache'}", "--dry-run=server", "-o", "json"]
    command = [program("kubectl"), "apply", *flags, *(f"--filename={folder / name}.yaml" for name in files)]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def values_of(device_class: object) -> str:
    """As JSON, in which 1, 1.0 and true differ."""
    return json.dumps(device_class["spec"]["config"][0]["opaque"]["parameters"]["values"], sort_keys=True, indent=0)


@pytest.mark.controlplane
def test_kubectl_and_a_real_server_agree(control_plane: ControlPlane, tmp_path: Path) -> None:
    ended = applied(control_plane, tmp_path, ENCODED)
    assert ended.returncode == 0, ended.stderr
    for name, stored in zip(ENCODED, json.loads(ended.stdout)["items"], strict=True):
        (ours,) = load([str(tmp_path / f"{name}.yaml")]).manifests
        assert values_of(ours.raw) == values_of(stored), name

    with (tmp_path / "out.yaml").open("w", encoding="utf-8") as stream:
        texts = yaml.safe_load(f"{CLASS}        - {json.dumps(CASES['scalars'])}")
        write_yaml(texts, stream)
    ended = applied(control_plane, tmp_path, {"out": (tmp_path / "out.yaml").read_bytes()})
    assert values_of(json.loads(ended.stdout)) == values_of(texts)

    files = {f"accepted-{number}": f"---\n{text}".encode() for number, text in enumerate(ACCEPTED.values())}
    ended = applied(control_plane, tmp_path, files)
    assert ended.returncode == 0, ended.stderr

    # kubectl goes on after a file that is refused, and names it.
    names = {case: f"refused-{number}" for number, case in enumerate(REFUSED)}
    ended = applied(
        control_plane, tmp_path, {names[case]: f"---\n{text}".encode() for case, (text, _) in REFUSED.items()}
    )
    assert ended.returncode == 1
    assert [case for case, name in names.items() if f"/{name}.yaml" not in ended.stderr] == [], ended.stderr


@pytest.mark.parametrize("is_compact", [False, True])
def test_yaml_is_laid_out_as_pyyaml_would(is_compact) -> None:
    scalars = [1, True, 1.0, None, "é", "a: b", "two\nlines", "word " * 40, 0, False]
    value = {"all": scalars, "bare": [1, "a"], "deep": [[], {}, {"a": [{"b": 2}]}, (3,)], 1: {"x": "z"}}
    write_yaml(value, stream := io.StringIO(), is_compact=is_compact)

    layout = {"default_flow_style": None if is_compact else False, "sort_keys": False, "allow_unicode": True}
    assert stream.getvalue() == yaml.dump(value, None, kubectl_yaml.FastestDumper, width=120, **layout)
