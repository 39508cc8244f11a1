"""Fields that the API server requires and scheduling does not read."""

import json

import pytest

from dra_cases.command import dra

POD = "{apiVersion: v1, kind: Pod, metadata: {name: p%s}, spec: {schedulerName: dra-scheduler, %s}}"
CONTAINER = POD % ("", "containers: [{name: c, image: i, %s}]")
TEMPLATE = "template: {spec: {containers: [{name: c, image: i}]}}"


def manifest(api: str, rest: str) -> str:
    version, kind = api.split()
    return f"{{apiVersion: {version}, kind: {kind}, metadata: {{name: o}}, {rest}}}"


@pytest.mark.parametrize("command", ["simulate", "check"])
@pytest.mark.parametrize(
    ("text", "path"),
    [
        (CONTAINER % "env: [{value: v}]", "containers[0].env[0].name"),
        (CONTAINER % "volumeMounts: [{name: v}]", "containers[0].volumeMounts[0].mountPath"),
        (POD % ("", "volumes: [{name: v, nfs: {path: /}}]"), "volumes[0].nfs.server"),
        (manifest("batch/v1 Job", "spec: {template: {spec: {containers: [{}]}}}"), "template.spec.containers[0].name"),
    ],
)
def test_a_half_written_entry_is_refused(command: str, text: str, path: str) -> None:
    ended = dra(command, "-", text=f"---\n{text}")

    assert ended.code == 2
    assert f": $.spec.{path}: expected a value" in ended.err


@pytest.mark.parametrize(
    ("text", "paths"),
    [
        (POD % ("", "containers: [{name: c}]"), ["$.spec.containers[0].image"]),
        (CONTAINER % "ports: [{hostPort: 80}]", ["$.spec.containers[0].ports[0].containerPort"]),
        (POD % (", uid: u", "containers: [{name: c}]"), []),
        (manifest("batch/v1 Job", f"spec: {{{TEMPLATE}}}"), ["$.spec.template.spec.restartPolicy"]),
        (manifest("apps/v1 Deployment", f"spec: {{{TEMPLATE}}}"), ["$.spec.selector"]),
        (manifest("v1 Service", "spec: {selector: {a: b}}"), ["$.spec.ports"]),
        (manifest("v1 Service", "spec: {clusterIP: None}"), []),
    ],
)
def test_what_a_sketch_leaves_out_is_a_warning(text: str, paths: list[str]) -> None:
    checked, simulated = (
        dra("check", "-", text=f"---\n{text}"),
        dra("simulate", "-", "-o", "table", text=f"---\n{text}"),
    )

    assert (checked.code, simulated.code) == (0, 0)
    assert json.loads(checked.out) == []
    for command in ("check", "simulate"):
        strict = dra(command, "-", "--validate=strict", text=f"---\n{text}")
        assert strict.code == (2 if paths else 0)
        assert [line.split(": ")[2] for line in strict.err.splitlines()] == paths
    assert dra("check", "-", "-o", "table", text=f"---\n{text}").out.count("1 missing field") == len(paths)
    assert ("the API server requires 1 missing field" in simulated.out) == bool(paths)


def test_an_unknown_field_is_refused_on_request() -> None:
    ended = dra("check", "-", "--validate=strict", text="---\n" + CONTAINER % "imagePolicy: Never")

    assert ended.code == 2
    assert "$.spec.containers[0].imagePolicy" in ended.err
