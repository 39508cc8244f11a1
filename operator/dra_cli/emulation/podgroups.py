"""The PodGroups that the role `podgroups` would create or update for the workloads of an input."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from dra_cli.emulation.admission import created
from dra_cli.emulation.gang_labels import add_workload
from dra_cli.emulation.manifest_reader import ManifestReader
from dra_cli.emulation.workload_pods import PodMaker
from dra_cli.manifests.names_and_uids import uid_of
from dra_reports.text.problems import InputProblem
from dra_reports.text.subjects import CONTROLLERS, ManifestSubject, subject_of
from dra_scheduling.grouping.pod_grouper import PodGrouper, Ungroupable, is_empty_relay, updated
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject


def derived_groups(
    reader: ManifestReader, controllers: PodMaker, grouper: PodGrouper, objects: list[KubernetesObject]
) -> Iterator[PodGroup]:
    """Yield the PodGroups that the role `podgroups` would add or bring up to date."""
    stored = {one.key: one for one in objects if isinstance(one, PodGroup)}
    for raw in controllers.custom_workloads:
        add_workload(grouper, raw)
    for manifest in () if reader.budget.is_exceeded else reader.custom:
        with reader.noting_problems(manifest.file):
            add_workload(grouper, manifest.raw)
    for value in objects:
        # Only an owner gives a pod a group.
        if not isinstance(value, Pod) or value.metadata.owner_references:
            grouper.apply(value)
    generations = {one.metadata.uid: one.metadata.generation for one in objects if isinstance(one, CONTROLLERS)}
    for key in grouper.groups:
        if (group := grouper.group(key)) is None:
            continue
        owner = group.owner if isinstance(group, Ungroupable) else group.metadata.owner_references[0]
        subject = ManifestSubject(owner.kind, ObjectKey(key.namespace, owner.name))
        file = reader.files.get(subject, "-")
        if isinstance(group, Ungroupable):
            noted = reader.problems if owner.uid == uid_of(subject.kind, *subject.key) else reader.stored_anyway
            noted.append(InputProblem(file, str(subject), "$", f"expected a valid gang: {group.problem}"))
        elif subject_of(group) not in reader.files and not is_empty_relay(group):
            reader.files[subject_of(group)] = file
            # The group gets the generation of its owner, whose edits may have raised the minimum.
            yield replace(group, metadata=replace(group.metadata, generation=generations.get(owner.uid, 0)))
        elif group.key in stored and stored[group.key].is_managed and grouper.source(key) is not None:
            yield grouper.in_shard(updated(stored[group.key], group))


def dated_groups(groups: Iterable[PodGroup], pods: Iterable[Pod], grouper: PodGrouper, now: str) -> Iterator[PodGroup]:
    """Yield the groups with creation times. A gang whose pods are older than it would count as having lost nobody."""
    named: dict[ObjectKey, list[Pod]] = {}
    for pod in pods:
        if name := pod.metadata.annotations.get(POD_GROUP_ANNOTATION):
            named.setdefault(ObjectKey(pod.metadata.namespace, name), []).append(pod)
    for group in groups:
        members = (*named.get(group.key, ()), *grouper.members(JobKey(*group.key)))
        yield created(group, min([now, *filter(None, (pod.status.start_time for pod in members))]))
