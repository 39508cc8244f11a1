"""A real API server accepts the manual's objects, snippets and shell lines.

Writes are dry runs, so that no example depends on another. What an example then does is tested beside its feature.
"""

import re
import subprocess
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

import pytest
import yaml

from dra_builders.shorthand import Json, merged
from dra_cases.command import Ended, as_list, dra
from dra_cli.arguments import parser
from dra_controlplane.build import is_at_least
from dra_controlplane.installation import BASE, DEFINITIONS, SAMPLES, apply_crds, await_crds, documents
from dra_controlplane.server import ControlPlane
from dra_demo import manual_nodes
from dra_docs import ROOT, blocks, saved_files
from dra_docs.examples import (
    COMPANY,
    USER_PAGES,
    Command,
    commands_of,
    is_chart_values,
    is_run,
    objects_of,
    shell_lines,
)
from dra_operator.__main__ import UNMARK
from dra_operator.settings import SETTINGS, Settings
from dra_tools.programs import program

pytestmark = [
    pytest.mark.long,
    pytest.mark.controlplane,
    pytest.mark.timeout(600),
    pytest.mark.skipif(not is_at_least("1.37"), reason="the manual shows the APIs of Kubernetes 1.37"),
]
# The server has no schema of these, so it checks only their pod templates.
FOREIGN_KINDS = {
    *("JobSet", "LeaderWorkerSet", "PyTorchJob", "RayJob"),
    *("Application", "ClusterPolicy", "ComputeDomain", "MachineDeployment"),
}
WRITES = {"annotate", "apply", "cordon", "create", "delete", "drain", "label", "patch", "taint", "uncordon"}
# These need a running pod or a real write, so kubectl only checks their flags.
NEED_MORE = {"exec", "logs", "port-forward", "wait", "token"}
# These do not end, or need Prometheus, so `dra` only checks their flags. tests/cli runs them.
ENDLESS = {"ui", "record", "idle", "-w"}
OPERATOR_FLAGS = {UNMARK, *(one.flag for one in SETTINGS)}
BOOTSTRAP = ROOT / "manifests/overlays/only-scheduler/bootstrap.yaml"
USAGE = ROOT / "docs/examples/device-usage.yaml"
# With GPUs of several DeviceClasses, a replay asks which are meant.
OTHER_DEVICES = r"example|mig\.nvidia"
NAMED_OBJECTS = Path(__file__).with_name("named_objects.yaml")


def definition(name: str, version: str, kind: str, scope: str = "Namespaced") -> Json:
    plural, _, group = name.partition(".")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema}]
    spec = {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}
    return {"metadata": {"name": name}, "spec": spec}


@pytest.fixture(scope="module")
def kubeconfig() -> Iterator[Path]:
    """A cluster with the objects that the commands name, and with the contexts of the page on Cluster API."""
    groups = ("--runtime-config=scheduling.k8s.io/v1beta1=true",)
    with ControlPlane(feature_gates={"GenericWorkload": True}, apiserver_flags=groups) as plane:
        plane.end("kube-controller-manager")
        api = plane.client()
        apply_crds(api)
        for one in (
            definition("jobsets.jobset.x-k8s.io", "v1alpha2", "JobSet"),
            definition("workloads.kueue.x-k8s.io", "v1beta2", "Workload"),
            definition("clusterqueues.kueue.x-k8s.io", "v1beta2", "ClusterQueue", "Cluster"),
            definition("machines.cluster.x-k8s.io", "v1beta2", "Machine"),
            definition("machinedeployments.cluster.x-k8s.io", "v1beta2", "MachineDeployment"),
        ):
            api.request("POST", f"/apis/{DEFINITIONS}", one)
        await_crds(api)
        for one in manual_nodes.cluster():
            if not re.search(OTHER_DEVICES, one["metadata"]["name"]):
                api.apply(one)
        config = yaml.safe_load(plane.kubeconfig.read_text())
        (first,) = config["contexts"]
        config["contexts"] += [first | {"name": name} for name in ("management", "workload")]
        config["contexts"].append(merged(first, {"name": "empty", "context": {"namespace": "empty"}}))
        path = plane.folder / "contexts.kubeconfig"
        path.write_text(yaml.safe_dump(config))
        named = yaml.safe_load(NAMED_OBJECTS.read_text())["items"]
        named += [one for file in sorted((SAMPLES / "instancetypes").iterdir()) for one in documents(file)]
        named += [one for file in (BASE / "scheduler.yaml", BOOTSTRAP, USAGE) for one in documents(file)]
        apply = ("kubectl", f"--kubeconfig={path}", f"--cache-dir={plane.folder}", "apply", "-f", "-")
        apply += ("--server-side", "--field-manager=test")
        statuses = [one for one in named if "status" in one and not one["kind"].endswith("Usage")]
        for ended in (call(*apply, text=as_list(named)), call(*apply, "--subresource=status", text=as_list(statuses))):
            assert ended.code == 0, ended.err
        yield path


@pytest.fixture(autouse=True)
def _as_the_reader(kubeconfig: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(kubeconfig))
    monkeypatch.setenv("KUBECACHEDIR", str(kubeconfig.parent))
    monkeypatch.chdir(tmp_path)
    for name in ("docs", "manifests"):
        (tmp_path / name).symlink_to(ROOT / name)


def call(name: str, *words: str, text: str = "") -> Ended:
    ended = subprocess.run([program(name), *words], input=text, capture_output=True, text=True, check=False)
    # For a patch with a misspelt field, the server only warns.
    return Ended(ended.returncode or int("unknown field" in ended.stderr), ended.stdout, ended.stderr)


def kubectl(words: list[str], text: str) -> Ended:
    if NEED_MORE.intersection(words):
        return call("kubectl", *takewhile("--".__ne__, words), "--help")
    flags = ["--dry-run=server"] if WRITES.intersection(words) else []
    # In another namespace, a Job of the examples does not meet the one of the same name that other lines need.
    flags += ["--context=empty"] * ("apply" in words)
    flags += ["--force-conflicts"] * ("--server-side" in words)
    flags += ["--allow-missing-template-keys=false"] * any("jsonpath" in word for word in words)
    return call(
        "kubectl", *(word.replace("NAME", "name").replace("NODE", "gpu-1") for word in words), *flags, text=text
    )


def helm(words: list[str]) -> Ended:
    if "template" in words:
        return call("helm", *words)
    ended = call("helm", *words, "--help")
    if ended.code or "upgrade" not in words:
        return ended
    values = [word for at, flag in enumerate(words) if flag in {"--set", "-f"} for word in words[at : at + 2]]
    return call("helm", "template", *(word for word in words if word.endswith("/chart")), *values)


def run(command: Command, text: str) -> Ended:
    name, *words = command.words
    if name == "kubectl":
        return kubectl(words, text)
    if name == "helm":
        return helm(words)
    if name in {"cut", "grep"}:
        return Ended(0, text, "")
    if name == "dra-operator":
        Settings.from_environment(command.variables)
        return Ended(int(not OPERATOR_FLAGS.issuperset(word for word in words if word.startswith("-"))), "", "")
    if ENDLESS.intersection(words):
        parser(name).parse_args(words)
        return Ended(0, "", "")
    with pytest.MonkeyPatch.context() as patch:
        for variable, value in command.variables.items():
            patch.setenv(variable, value)
        ended = dra(*(word.replace("NAME", "name") for word in words), text=text)
    # The doctor rightly misses the operator.
    return ended._replace(code=0) if (words[0], ended.code) == ("doctor", 1) else ended


def error_of(line: str) -> str:
    text = ""
    for command in commands_of(line):
        code, text, error = run(command, text)
        if code:
            return f"{line}: {error or text}"
        if command.output_file:
            Path(command.output_file).write_text(text)
    return ""


def files_of(page: str) -> dict[str, str]:
    """What the page has its reader save, and something for each file that the reader brings along."""
    jobs = "name,submit,duration,gpus,team\ntrain,2026-03-01T00:00:00Z,1h,1,vision\n"
    job = saved_files("docs/use/first-job.md")["job.yaml"]
    values = "".join(filter(is_chart_values, blocks(page, "yaml")[:2]))
    manifests = ("evaluate.yaml", "team.yaml", "team-a.yaml", "team-b.yaml", "my-manifests/job.yaml")
    brought = {"week.csv": jobs, "jobs.csv": jobs, "cluster-api.yaml": values} | dict.fromkeys(manifests, job)
    return brought | {"cluster.yaml": dra("dump").out} | saved_files(page)


def test_every_shell_line_succeeds() -> None:
    errors, seen = [], set()
    Path("my-manifests").mkdir()
    for page in filter(COMPANY.__ne__, USER_PAGES):
        lines = [line for line in shell_lines(page) if is_run(line) and (line not in seen or " >" in line)]
        for name, text in files_of(page).items() if any(".yaml" in line for line in lines) else ():
            Path(name).write_text(text)
        errors += [f"{page}: {error}" for error in map(error_of, lines) if error]
        seen.update(lines)

    assert not errors, "\n".join(errors)


@pytest.mark.parametrize(
    "line",
    [
        """kubectl patch queues.scheduling.run.ai vision --type merge -p '{"spec": {"maxRuntime": "4h"}}'""",
        """kubectl patch queues.scheduling.run.ai vision --type merge -p '{"spec": {"maxRunTime": "2d"}}'""",
        "kubectl get queues.scheduling.run.ai vision -o jsonpath='{.status.user}'",
        "kubectl logs --tails=1 job/train",
        "helm upgrade dra-scheduler manifests/chart --set tenant.enabled=true",
        "helm rollback dra-scheduler --waits",
    ],
)
def test_a_wrong_line_is_noticed(line: str) -> None:
    assert error_of(line)


def pod_templates(value: object) -> Iterator[Json]:
    if isinstance(value, dict) and "containers" in value.get("spec", {}):
        template = {key: value[key] for key in ("metadata", "spec") if key in value}
        yield {"apiVersion": "v1", "kind": "PodTemplate", "metadata": {"name": "pod"}, "template": template}
    elif isinstance(value, dict | list):
        for one in value.values() if isinstance(value, dict) else value:
            yield from pod_templates(one)


def refusals(*texts: str) -> str:
    """What the server has against the blocks. A pod goes as a template, which needs no PriorityClass or account."""
    found = [one for text in texts for one in objects_of(text)]
    checked = [
        one for each in found for one in (pod_templates(each) if each["kind"] in {"Pod", *FOREIGN_KINDS} else [each])
    ]
    ended = kubectl(["apply", "--server-side", "--validate=strict", "-f", "-"], as_list(checked))
    return ended.err if ended.code else ""


def test_every_object_and_snippet_is_valid() -> None:
    assert refusals(*(block for page in USER_PAGES for block in blocks(page, "yaml"))) == ""


@pytest.mark.parametrize("snippet", ["resources:\n  gpu: {quotas: 2}", "tolerations: [{operator: Exist}]"])
def test_a_wrong_snippet_is_noticed(snippet: str) -> None:
    assert refusals(snippet)
