"""What a cluster would accept of a change, although it is probably mistyped. It would look like one without effect."""

from collections.abc import Collection, Iterator

from dra_cli.emulation.ignored_metadata import PRIORITY_CLASS_PATH, ignored_metadata, priority_class_faults
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_reports.text.problems import InputProblem
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.refusals import did_you_mean
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.queues.queue_warnings import model_warnings, queue_warnings
from dra_scheduling.queues.tree_repair import PARENT_PATH
from dra_scheduling.wire import WireFault

_OF_UNKNOWN_NAMES = frozenset({"DeviceClassNotFound", ModelGap.ABSENT.value})
"""The warnings about a Queue that leave it valid, although a name in it matches nothing."""
_Found = Iterator[tuple[ManifestSubject, WireFault]]


def likely_mistakes(manifests: LoadedManifests, files: Collection[str], cluster: Cluster) -> tuple[InputProblem, ...]:
    """Return the mistakes in the `files` that make the change. The `cluster` has been simulated with them."""
    if not (written := [subject for subject, file in manifests.files.items() if file in files]):
        return ()
    found = (
        *((one.subject, WireFault(one.path, one.problem)) for one in manifests.unknown),
        *_in_queues(manifests, files, cluster),
        *_in_namespaces(manifests, files, written),
        *_in_jobs(manifests, files, written, cluster),
    )
    mistakes: dict[WireFault, InputProblem] = {}
    for subject, fault in found:
        if (file := manifests.files[subject]) in files:
            # All pods of a workload repeat its mistake.
            mistakes.setdefault(fault, InputProblem(file, str(subject), *fault))
    return tuple(mistakes.values())


def new_queues(manifests: LoadedManifests, files: Collection[str]) -> list[str]:
    """Return the names of the Queues in these files that replace none."""
    replaced = {former.name for former, _ in manifests.queue_edits()}
    return [subject.key.name for subject in _queues_in(manifests, files) if subject.key.name not in replaced]


def _queues_in(manifests: LoadedManifests, files: Collection[str]) -> list[ManifestSubject]:
    subjects = map(subject_of, manifests.of(Queue))
    return [subject for subject in subjects if manifests.files.get(subject) in files]


def _in_queues(manifests: LoadedManifests, files: Collection[str], cluster: Cluster) -> _Found:
    tree, new = cluster.queues, new_queues(manifests, files)
    subjects = _queues_in(manifests, files)
    gaps = LaunchableRoom(cluster).model_gaps() if subjects else {}
    others = tree.objects.keys() - {subject.key.name for subject in subjects}
    in_use = {cluster.jobs.job_of(pod).queue for pod in (manifests.of(Pod) if new else ()) if not pod.spec.node_name}
    for subject in subjects:
        name = subject.key.name
        if name in new and not (name in in_use or tree.children(name)) and (hint := did_you_mean(name, others)):
            yield subject, WireFault("$.metadata.name", f"the cluster has no Queue {name}, so this is a new one{hint}")
        parent = tree.written_terms(name).parent
        for error in tree.errors(name):
            is_missing = error.path == PARENT_PATH and parent not in tree.objects
            hint = did_you_mean(parent, tree.objects.keys() - {name}) if is_missing else ""
            yield subject, WireFault(error.path, error.message + hint)
        for one in (*queue_warnings(tree, name, cluster.classes.classes), *model_warnings(tree, name, gaps)):
            if one.is_mistake or one.reason in _OF_UNKNOWN_NAMES:
                yield subject, WireFault(one.path, one.message)


def _in_namespaces(manifests: LoadedManifests, files: Collection[str], written: list[ManifestSubject]) -> _Found:
    """Yield the namespaces that do not exist. Without Namespace objects, only a near name in use shows that."""
    listed = {subject for subject in manifests.files if subject.kind == KIND_NAMES[Namespace]}
    is_complete = any(manifests.files[subject] not in files for subject in listed)
    known = {subject.key.name for subject in listed}
    known.update(subject.key.namespace for subject, file in manifests.files.items() if file not in files)
    if not is_complete:
        # Stored pods that need no completion have no file.
        own = set(written)
        pods = (pod.key for pod in manifests.of(Pod))
        known.update(key.namespace for key in pods if ManifestSubject(KIND_NAMES[Pod], key) not in own)
    for subject in written:
        if (name := subject.key.namespace) and name not in known:
            known.add(name)
            hint = did_you_mean(name, known - {name})
            if is_complete or hint:
                lack = "no namespace" if is_complete else "nothing in namespace"
                yield subject, WireFault("$.metadata.namespace", f"the cluster has {lack} {name}{hint}")


def _in_jobs(
    manifests: LoadedManifests, files: Collection[str], written: list[ManifestSubject], cluster: Cluster
) -> _Found:
    classes = cluster.jobs.priority_classes
    for workload in manifests.workloads:
        if manifests.files[subject := ManifestSubject(workload.kind, workload.key)] in files:
            yield from ((subject, fault) for fault in ignored_metadata(workload.metadata, classes))
    pods = {subject.key: subject for subject in written if subject.kind == KIND_NAMES[Pod]}
    for pod in manifests.of(Pod) if pods else ():
        if (own := pods.get(pod.key)) is not None:
            faults = priority_class_faults(pod.spec.priority_class_name, PRIORITY_CLASS_PATH, classes)
            yield from ((own, fault) for fault in (*ignored_metadata(pod.metadata, classes), *faults))
