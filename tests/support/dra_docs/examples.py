"""The manual's YAML blocks as whole objects, and its shell lines as commands, so that tests can check all of them."""

import re
import shlex
from collections.abc import Iterator
from typing import NamedTuple

import yaml

from dra_builders.shorthand import Json, merged
from dra_docs import MANUAL, blocks, prose, text_of

USER_PAGES = ("README.md", *(page for page in MANUAL if not page.startswith("docs/develop/")))
COMPANY = "docs/operate/company.md"
"""Its commands build on each other, so `tests/docs/test_company.py` runs them in earnest."""

_POD = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "trainer"}]}
_LABELS = {"labels": {"app": "chat"}}
_REQUEST = {"name": "gpu", "exactly": {"deviceClassName": "gpu.nvidia.com"}}
_NODE = {"nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"}, "requirements": []}
_FRAMES: dict[str, Json] = {
    "Job": {"apiVersion": "batch/v1", "spec": {"template": {"spec": _POD}}},
    "Deployment": {
        "apiVersion": "apps/v1",
        "spec": {
            "selector": {"matchLabels": _LABELS["labels"]},
            "template": {"metadata": _LABELS, "spec": {"containers": _POD["containers"]}},
        },
    },
    "ResourceClaim": {"apiVersion": "resource.k8s.io/v1", "spec": {"devices": {"requests": [_REQUEST]}}},
    "ClusterRole": {"apiVersion": "rbac.authorization.k8s.io/v1"},
    "Queue": {"apiVersion": "scheduling.run.ai/v2"},
    "PodGroup": {"apiVersion": "scheduling.run.ai/v2alpha2"},
    "NodePool": {"apiVersion": "karpenter.sh/v1", "spec": {"template": {"spec": _NODE}}},
}
# Where a snippet belongs, by the first keys in it: the kind, and the path within such an object.
_PLACES = {
    r"(labels|annotations):": "Job.metadata",
    r"metadata:|spec:\s+(template|podFailurePolicy):": "Job",
    r"(schedulerName|nodeSelector|tolerations|topologySpreadConstraints):": "Job.spec.template.spec",
    r"spec:\s+strategy:": "Deployment",
    r"constraints:": "ResourceClaim.spec.devices",
    r"selectors:": "ResourceClaim.spec.devices.requests.0.exactly",
    r"rules:": "ClusterRole",
    r"resources:\s+(gpu|cpu|memory):": "Queue.spec",
    r"spec: \{minMember:": "PodGroup",
    r"disruption:|template:\s+spec:\s+terminationGracePeriod:": "NodePool.spec",
    r"startupTaints:": "NodePool.spec.template.spec",
}


def objects_of(block: str) -> list[Json]:
    """Return the block's objects, or an object with the snippet in its place. Any other block has none."""
    documents = list(yaml.safe_load_all(block))
    if all("apiVersion" in one for one in documents):
        return documents
    places = (place.split(".") for start, place in _PLACES.items() if re.match(start, block))
    frames = (({"kind": kind, "metadata": {"name": "snippet"}} | _FRAMES[kind], path) for kind, *path in places)
    return [_placed(frame, path, documents[0]) for frame, path in frames]


def _placed(frame: Json | list[Json], path: list[str], snippet: Json) -> Json | list[Json]:
    if isinstance(frame, list):
        return [_placed(frame[0], path[1:], snippet)]
    return frame | {path[0]: _placed(frame.get(path[0], {}), path[1:], snippet)} if path else merged(frame, snippet)


def is_chart_values(block: str) -> bool:
    """Whether all keys of the block are values of the Helm chart."""
    known = re.findall(r"^(\w+):", text_of("manifests/chart/values.yaml"), re.MULTILINE)
    return all(key in known for document in yaml.safe_load_all(block) for key in document)


def shell_lines(page: str) -> Iterator[str]:
    """Yield the lines of the page's `sh` blocks, and its other calls of kubectl that have an argument."""
    for block in blocks(page, "sh"):
        lines = re.sub(r"(?:\\|(?<=\|))\n\s*", " ", block).splitlines()
        yield from filter(None, (re.sub(r"(^|\s+)#.*", "", line).strip() for line in lines))
    yield from re.findall(r"^\$ ((?!dra ).*)", "".join(blocks(page, "console")), re.MULTILINE)
    spans = re.findall(r"`(kubectl \w+ \w[^`]*)`", prose(page))
    # Without a name, `kubectl describe pod` only names a command.
    yield from (span for span in spans if span != "kubectl describe pod")


class Command(NamedTuple):
    """One program's call within a line."""

    variables: dict[str, str]
    words: list[str]
    output_file: str | None


def commands_of(line: str) -> Iterator[Command]:
    """Yield the commands between the line's pipes and `&&`. Of `name=$(command)`, that is the inner one."""
    line = re.sub(r"^\w+=\$\((.*)\)$", r"\1", line.removesuffix(" &")).replace("$REGISTRY", "registry.example.com")
    for part in re.split(r" (?:\||&&) ", line):
        call, _, output_file = part.partition(" >")
        words, variables = shlex.split(call), {}
        while re.match(r"[A-Z_]+=", words[0]):
            name, _, value = words.pop(0).partition("=")
            variables[name] = value
        yield Command(variables, words, output_file.strip() or None)


# The lines that have one of these words are not run with the others, for this reason.
NOT_RUN = {
    "kind create": "Another project's installer, which needs Docker.",
    "dra-example-driver": "Another project's chart, from its registry.",
    "docker ": "It needs Docker and a registry.",
    "sacct ": "It needs Slurm.",
    "pip install": "It needs a package index.",
    "make ": "test_references.py checks that the targets exist.",
    "kopf run": "It does not end. test_tutorial.py starts it.",
    "example_cloud.py": "It needs a cloud. dra_operating.provider_rigs runs the program against a fake one.",
    "xargs ": "tests/manifests/test_installation_on_server.py runs it.",
    "dra uninstall |": "test_tutorial.py runs it.",
    "kubectl create --save-config": "It fails for each CRD that exists, as the page intends.",
    "docs/examples/": "It needs no server, so test_examples.py runs it.",
}


def is_run(line: str) -> bool:
    """Whether `tests/docs/test_commands_on_server.py` has to run the line."""
    return not any(words in line for words in NOT_RUN)
