"""Pods that were meant for this scheduler, or for a share of a GPU, and do not get it as they are written."""

from collections.abc import Collection, Iterable, Mapping

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.emulation.workload_pods import Workload
from dra_cli.manifests.names_and_uids import annotations_of
from dra_reports.text.near_names import scheduler_hint
from dra_reports.text.scheduling_keys import PLACES, PREFIXES
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.jobs.families.built_in import DEPLOYMENT
from dra_scheduling.jobs.remedies import UNCOUNTED_FRACTION
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.metadata.fractions import FRACTION_ANNOTATIONS, is_gpu_request
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME

SHOWN = 5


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
