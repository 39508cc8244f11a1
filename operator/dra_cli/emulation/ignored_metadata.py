"""Labels, annotations and class names that were meant for the scheduler but have no effect.

No API server validates them, and the scheduler falls back to its defaults: after a typo, a gang starts pod by pod.
"""

from collections.abc import Collection, Iterator, Mapping

from dra_reports.text.scheduling_keys import FIELDS, PLACES, meant_by
from dra_scheduling.basics.refusals import did_you_mean, in_short
from dra_scheduling.basics.times import duration_of
from dra_scheduling.jobs.owners.job_labels import BOOLEANS
from dra_scheduling.jobs.run_time_annotations import time_problems
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds import podgroups
from dra_scheduling.wire import WireFault

SHOWN = 5
PRIORITY_CLASS_PATH = "$.spec.priorityClassName"
BACKGROUND_LABEL = "kai.scheduler/background"
"""Not obeyed: placeholders use up no quota, so a tenant could set the label to reclaim, and then take it off again."""
BACKGROUND_ADVICE = "the scheduler ignores this: pods give way to jobs of any queue if their PriorityClass is negative"


def ignored_metadata(meta: ObjectMeta, classes: Collection[str]) -> Iterator[WireFault]:
    """Yield the keys of a pod or workload that are ignored. `classes` are the PriorityClasses of the input."""
    written: Mapping[str, Mapping[str, str]] = {"labels": meta.labels, "annotations": meta.annotations}
    for place, entries in written.items():
        for key, value in entries.items():
            path = f'$.metadata.{place}["{key}"]'
            if key in FIELDS[place]:
                yield from _value_faults(FIELDS[place][key], value, path, classes)
            elif (place, key, value) == ("labels", BACKGROUND_LABEL, "true"):
                yield WireFault(path, BACKGROUND_ADVICE)
            elif (meant := meant_by(key)) and meant not in written[PLACES[meant]]:
                yield WireFault(path, f"the scheduler ignores this: it reads the {PLACES[meant][:-1]} {meant}")
    yield from time_faults(meta)


def time_faults(meta: ObjectMeta) -> Iterator[WireFault]:
    """Yield the run times and checkpoints that cannot be read."""
    for key, problem in time_problems(meta.annotations):
        yield WireFault(f'$.metadata.annotations["{key}"]', problem)


def priority_class_faults(name: str, path: str, classes: Collection[str]) -> Iterator[WireFault]:
    """Yield a fault if the input has PriorityClasses, but not this one."""
    if name and classes and name not in classes and name not in BUILT_IN_PRIORITIES:
        only = in_short(sorted(classes), SHOWN)
        yield WireFault(path, f"PriorityClass {name} is not in the input, only {only}{did_you_mean(name, classes)}")


def _value_faults(field: str, value: str, path: str, classes: Collection[str]) -> Iterator[WireFault]:
    match field:
        case "preemptibility" if value not in podgroups.PREEMPTIBILITIES:
            yield WireFault(path, f'"{value}" is ignored: expected {" or ".join(podgroups.PREEMPTIBILITIES)}')
        case "serves" if value not in {"true", "false"}:
            yield WireFault(path, f'"{value}" is ignored: expected "true" or "false"')
        case "safe_to_disrupt" if value not in BOOLEANS:
            yield WireFault(path, f'"{value}" is ignored: expected "true" or "false"')
        case "preemption_delay" | "staleness_grace" if duration_of(value) is None:
            yield WireFault(path, f'"{value}" is ignored: expected a duration with a unit, such as 5m')
        case "priority_class":
            yield from priority_class_faults(value, path, classes)
        case _:
            pass
