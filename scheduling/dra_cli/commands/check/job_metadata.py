"""Labels, annotations and class names that were meant for the scheduler but have no effect.

No API server validates them, and the scheduler falls back to its defaults: after a typo, a gang starts pod by pod.
"""

from collections.abc import Collection, Iterable, Mapping
from difflib import get_close_matches
from functools import lru_cache

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.emulation.workload_pods import Workload
from dra_cli.manifests.names_and_uids import annotations_of
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.times import duration_of
from dra_scheduling.jobs.families.built_in import DEPLOYMENT
from dra_scheduling.jobs.owners.job_labels import ANNOTATION_FIELDS, LABEL_FIELDS
from dra_scheduling.jobs.remedies import UNCOUNTED_FRACTION
from dra_scheduling.jobs.run_time_annotations import TIME_ANNOTATIONS, time_problems
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, QUEUE_LABEL, SUBGROUP_LABEL
from dra_scheduling.model.metadata.fractions import CONTAINER_NAME, FRACTION_ANNOTATIONS, is_gpu_request
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE

SHOWN = 5
SIMILARITY = 0.9
"""High, because all of KAI's keys share a prefix, also those that are not read here."""
FIELDS = {
    "labels": {**LABEL_FIELDS, SUBGROUP_LABEL: "subgroup"},
    "annotations": {
        **ANNOTATION_FIELDS,
        POD_GROUP_ANNOTATION: "group",
        **dict.fromkeys(TIME_ANNOTATIONS, "time"),
        **dict.fromkeys((*FRACTION_ANNOTATIONS, CONTAINER_NAME), "share"),
    },
}
PLACES = {key: place for place, fields in FIELDS.items() for key in fields if key != "project"}
"""Where each key belongs. `project` is too common a word to be taken for a mistake."""
PREFIXES = ("kai.scheduler/", "dra-scheduler.dev/", "dra-scheduler.io/", "dra-scheduler/")
"""The two that are read, and likely guesses."""
EQUIVALENTS = {
    **{one + key.partition("/")[2]: key for key in PLACES if key.startswith(PREFIXES) for one in PREFIXES},
    **{f"kai.scheduler/{key}": key for key in FRACTION_ANNOTATIONS},
    "scheduling.volcano.sh/queue-name": QUEUE_LABEL,
    KEPT_QUEUE: "",  # The scheduler writes this one.
}


def metadata_remarks(meta: ObjectMeta, classes: Collection[str]) -> Remarks:
    """Yield the keys of a pod or workload that are ignored. `classes` are the PriorityClasses of the input."""
    written: Mapping[str, Mapping[str, str]] = {"labels": meta.labels, "annotations": meta.annotations}
    for place, entries in written.items():
        for key, value in entries.items():
            path = f'$.metadata.{place}["{key}"]'
            if key in FIELDS[place]:
                yield from _value_remarks(FIELDS[place][key], value, path, classes)
            elif (meant := _meant_by(key)) and meant not in written[PLACES[meant]]:
                yield warning(path, f"the scheduler ignores this: it reads the {PLACES[meant][:-1]} {meant}")
    yield from time_remarks(meta)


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
        case "preemption_delay" | "staleness_grace" if duration_of(value) is None:
            yield warning(path, f'"{value}" is ignored: expected a duration with a unit, such as 5m')
        case "priority_class":
            yield from priority_class_remarks(value, path, classes)
        case _:
            pass


@lru_cache(maxsize=1024)
def _meant_by(key: str) -> str:
    """Return our key for a misspelled one, or for one of Volcano; empty if there is none."""
    return EQUIVALENTS.get(key) or "".join(get_close_matches(key, PLACES, n=1, cutoff=SIMILARITY))
