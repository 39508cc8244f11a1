"""Labels, annotations and class names that were meant for the scheduler but have no effect.

No API server validates them, and the scheduler falls back to its defaults: after a typo, a gang starts pod by pod.
"""

from collections.abc import Collection, Iterable, Mapping

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.emulation.workload_pods import Workload
from dra_cli.manifests.names_and_uids import annotations_of
from dra_reports.text.near_names import scheduler_hint
from dra_reports.text.scheduling_keys import FIELDS, PLACES, PREFIXES, meant_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.times import duration_of
from dra_scheduling.jobs.families.built_in import DEPLOYMENT
from dra_scheduling.jobs.owners.job_labels import BOOLEANS
from dra_scheduling.jobs.remedies import UNCOUNTED_FRACTION
from dra_scheduling.jobs.run_time_annotations import time_problems
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.metadata.fractions import FRACTION_ANNOTATIONS, is_gpu_request
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME

SHOWN = 5
BACKGROUND_LABEL = "kai.scheduler/background"
"""Not obeyed: placeholders use up no quota, so a tenant could set the label to reclaim, and then take it off again."""
BACKGROUND_ADVICE = "the scheduler ignores this: pods give way to jobs of any queue if their PriorityClass is negative"


def metadata_remarks(meta: ObjectMeta, classes: Collection[str]) -> Remarks:
    """Yield the keys of a pod or workload that are ignored. `classes` are the PriorityClasses of the input."""
    written: Mapping[str, Mapping[str, str]] = {"labels": meta.labels, "annotations": meta.annotations}
    for place, entries in written.items():
        for key, value in entries.items():
            path = f'$.metadata.{place}["{key}"]'
            if key in FIELDS[place]:
                yield from _value_remarks(FIELDS[place][key], value, path, classes)
            elif (place, key, value) == ("labels", BACKGROUND_LABEL, "true"):
                yield warning(path, BACKGROUND_ADVICE)
            elif (meant := meant_by(key)) and meant not in written[PLACES[meant]]:
                yield warning(path, f"the scheduler ignores this: it reads the {PLACES[meant][:-1]} {meant}")
    yield from time_remarks(meta)


def scheduler_remarks(name: str, keys: Iterable[str], path: str, ours: Collection[str]) -> Remarks:
    """Yield a warning if the pod spec at `path` was meant for us, by the `name` or the `keys` of its metadata."""
    if name not in {"", KUBE_SCHEDULER_NAME}:
        if hint := scheduler_hint(name, ours):
            yield warning(f"{path}.schedulerName", f"pods wait for a scheduler called {name}{hint}")
    elif ignored := sorted({key for key in keys if key in PLACES and key.startswith(PREFIXES)}):
        message = f"pods of {KUBE_SCHEDULER_NAME} are in no queue, and ignore {in_short(ignored, SHOWN)}"
        yield warning(f"{path}.schedulerName", f"{message}: write {min(ours)}, unless the namespace has opted in")


def misplaced_share_remarks(meta: ObjectMeta, templates: Iterable[Mapping[str, object]]) -> Remarks:
    """Yield the annotations that ask for a GPU on a workload, if none of its pod templates has one."""
    if any(is_gpu_request(str(key)) for one in templates for key in annotations_of(one)):
        return
    for key, value in meta.annotations.items():
        if value and is_gpu_request(key):
            yield warning(f'$.metadata.annotations["{key}"]', "this asks for a GPU only on a pod or a pod template")


def uncounted_share_remarks(workload: Workload) -> Remarks:
    """Yield the templates with a fraction that Kueue will not count. Of a Deployment it admits the pods themselves."""
    is_admitted_whole = QUEUE_NAME_LABEL in workload.metadata.labels and workload.kind != DEPLOYMENT.kind
    for template in workload.templates if is_admitted_whole else ():
        if any(map(annotations_of(template.raw).get, FRACTION_ANNOTATIONS)):
            yield warning(f"{template.path.removesuffix('.spec')}.metadata.annotations", UNCOUNTED_FRACTION)


def time_remarks(meta: ObjectMeta) -> Remarks:
    """Yield the run times and checkpoints that cannot be read."""
    for key, problem in time_problems(meta.annotations):
        yield warning(f'$.metadata.annotations["{key}"]', problem)


def priority_class_remarks(name: str, path: str, classes: Collection[str]) -> Remarks:
    """Yield a warning if the input has PriorityClasses, but not this one."""
    if name and classes and name not in classes and name not in BUILT_IN_PRIORITIES:
        yield warning(path, f"PriorityClass {name} is not in the input, only {in_short(sorted(classes), SHOWN)}")


def _value_remarks(field: str, value: str, path: str, classes: Collection[str]) -> Remarks:
    match field:
        case "preemptibility" if value not in podgroups.PREEMPTIBILITIES:
            yield warning(path, f'"{value}" is ignored: expected {" or ".join(podgroups.PREEMPTIBILITIES)}')
        case "serves" if value not in {"true", "false"}:
            yield warning(path, f'"{value}" is ignored: expected "true" or "false"')
        case "safe_to_disrupt" if value not in BOOLEANS:
            yield warning(path, f'"{value}" is ignored: expected "true" or "false"')
        case "preemption_delay" | "staleness_grace" if duration_of(value) is None:
            yield warning(path, f'"{value}" is ignored: expected a duration with a unit, such as 5m')
        case "priority_class":
            yield from priority_class_remarks(value, path, classes)
        case _:
            pass
