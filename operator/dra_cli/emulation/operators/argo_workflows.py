"""The pods with which an Argo Workflow starts. What comes later depends on how these end."""

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any

from dra_cli.emulation.operators.child_manifests import Copies, Raw, Runtimes, UnknownPodsError
from dra_cli.manifests.documents import BrokenTextError, documents
from dra_cli.manifests.input_limits import MOST_DIGITS
from dra_scheduling.model.base import Value
from dra_scheduling.model.workload_specs import Replicas
from dra_scheduling.wire import read_as


class _Step(Value, frozen=True):
    template: str = ""
    depends: str = ""
    dependencies: tuple[str, ...] = ()
    with_items: tuple[Any, ...] = ()
    with_sequence: dict[str, Any] = {}
    with_param: str = ""
    when: str = ""


class _Dag(Value, frozen=True):
    tasks: tuple[_Step, ...] = ()


class _Shared(Value, frozen=True):
    """What a template sets for itself, or the Workflow for all."""

    scheduler_name: str = ""
    priority_class_name: str = ""
    node_selector: dict[str, str] = {}
    affinity: dict[str, Any] = {}
    tolerations: list[Any] = []
    pod_spec_patch: str = ""
    parallelism: Replicas = 0


class _Template(_Shared, frozen=True):
    name: str = ""
    metadata: dict[str, Any] = {}
    container: dict[str, Any] = {}
    script: dict[str, Any] = {}
    steps: tuple[tuple[_Step, ...], ...] = ()
    dag: _Dag = _Dag()


class _WorkflowSpec(_Shared, frozen=True):
    entrypoint: str = ""
    templates: tuple[_Template, ...] = ()
    pod_metadata: dict[str, Any] = {}
    suspend: bool = False


class _Workflow(Value, frozen=True):
    spec: _WorkflowSpec


def of_workflow(raw: Raw, _: Runtimes) -> Iterator[Copies]:
    """Yield the pods of the first steps. Raises `InvalidObjectError` or `UnknownPodsError`."""
    spec = read_as(_Workflow, raw).spec
    if spec.suspend:
        return
    templates = {one.name: one for one in spec.templates}
    for name, count in _at_once(_first_pods(spec.entrypoint, templates, {}), spec).items():
        prefix = f"{raw['metadata']['name']}-{name.lower()}"
        yield Copies(raw, prefix, range(count), list(_layers(spec, templates[name])))


def _first_pods(name: str, templates: Mapping[str, _Template], known: dict[str, Counter[str]]) -> Counter[str]:
    """Return, by template, how many pods there are when this one begins. A template may call itself."""
    if name in known:
        return known[name]
    if name not in templates:
        raise UnknownPodsError("that starts with a template of another object")
    template, known[name] = templates[name], Counter()
    found = Counter([name] if template.container or template.script else [])
    tasks = (one for one in template.dag.tasks if not one.depends and not one.dependencies)
    steps = (*next(iter(template.steps), ()), *tasks)
    if not found and not steps:
        raise UnknownPodsError("that starts with neither a container nor a script")
    for step in steps:
        found.update({one: pods * _copies(step) for one, pods in _first_pods(step.template, templates, known).items()})
    known[name] = _at_once(found, template)
    return known[name]


def _copies(step: _Step) -> int:
    count = str(step.with_sequence.get("count") if step.with_sequence else len(step.with_items) or 1)
    if step.when or step.with_param or not count.isdecimal() or len(count) > MOST_DIGITS:
        raise UnknownPodsError("whose first steps depend on parameters")
    return int(count)


def _at_once(pods: Counter[str], limit: _Shared) -> Counter[str]:
    found: Counter[str] = Counter()
    left = limit.parallelism or pods.total()
    for name, count in pods.items():
        found[name] = min(count, left)
        left -= found[name]
    return +found


def _layers(workflow: _WorkflowSpec, template: _Template) -> Iterator[Raw]:
    main = template.container or template.script
    container: Raw = {key: main[key] for key in ("image", "resources", "ports") if key in main}
    spec = {
        "containers": [{"name": "main", **container}],
        "schedulerName": template.scheduler_name or workflow.scheduler_name,
        "priorityClassName": template.priority_class_name or workflow.priority_class_name,
        "nodeSelector": template.node_selector or workflow.node_selector,
        "affinity": template.affinity or workflow.affinity,
        "tolerations": template.tolerations or workflow.tolerations,
    }
    yield {"metadata": workflow.pod_metadata}
    yield {"metadata": template.metadata, "spec": {key: value for key, value in spec.items() if value}}
    for text in filter(None, (workflow.pod_spec_patch, template.pod_spec_patch)):
        if "{{" in text:
            raise UnknownPodsError("whose podSpecPatch depends on parameters")
        try:
            yield from ({"spec": patch} for patch in documents(text))
        except BrokenTextError as error:
            raise UnknownPodsError("whose podSpecPatch is neither YAML nor JSON") from error
