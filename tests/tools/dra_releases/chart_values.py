"""The values that a chart takes, and what it makes of them: the same reading for a release and for today."""

import json
import subprocess

import yaml

from dra_tools.programs import program

CHART = "manifests/chart"
EXAMPLES = {"defaults": f"{CHART}/values.yaml", "every-option": "tests/manifests/every-option.yaml"}


def allowed_values(checkout):
    """Each key of the chart's schema, as `a.b`, and each type or value that it takes, as `a.b: string`."""
    schema = json.loads((checkout / CHART / "values.schema.json").read_text())

    def below(part, path):
        if "$ref" in part:
            part = schema["definitions"][part["$ref"].rpartition("/")[2]]
        types = part.get("type", [])
        yield path
        yield from (f"{path}: {one}" for one in ([types] if isinstance(types, str) else types))
        yield from (f"{path}: {json.dumps(one)}" for one in part.get("enum", ()))
        for name, one in part.get("properties", {}).items():
            yield from below(one, f"{path}.{name}")
        for key, mark in (("items", "[]"), ("additionalProperties", ".*")):
            if isinstance(part.get(key), dict):
                yield from below(part[key], path + mark)

    return sorted(below(schema, ""))


def effects(checkout, values):
    """The objects that Helm makes of the values, and what these say about each Deployment, a line each."""
    command = [program("helm"), "template", "dra-scheduler", str(checkout / CHART), "--values=-"]
    text = subprocess.run(command, input=json.dumps(values), stdout=subprocess.PIPE, text=True, check=True).stdout
    found = []
    for one in filter(None, yaml.load_all(text, yaml.CSafeLoader)):
        found.append(name := f"{one['kind']}/{one['metadata']['name']}")
        if one["kind"] == "Deployment":
            found += (f"{name} {key}: {json.dumps(value, sort_keys=True)}" for key, value in _chosen(one["spec"]))
    return sorted(found)


def _chosen(deployment):
    pod = deployment["template"]["spec"]
    container = pod["containers"][0]
    yield from (("replicas", deployment["replicas"]), ("resources", container["resources"]))
    yield "repository", container["image"].rpartition(":")[0]
    yield from ((key, pod[key]) for key in ("nodeName", "nodeSelector", "priorityClassName") if key in pod)
    yield from ((key, one) for key in ("imagePullSecrets", "tolerations", "volumes") for one in pod.get(key, ()))
    yield from ((key, one) for key in ("env", "volumeMounts") for one in container.get(key, ()))


def chart_of(checkout):
    """What is kept of the chart of a release."""
    examples = {name: yaml.safe_load((checkout / path).read_text()) for name, path in EXAMPLES.items()}
    return {
        "allowed": allowed_values(checkout),
        "examples": {name: {"values": one, "effects": effects(checkout, one)} for name, one in examples.items()},
    }
