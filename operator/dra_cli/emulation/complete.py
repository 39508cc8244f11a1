"""Completes manifests to the objects of a cluster: runs admission and each controller, in a cluster's order.

It adds names, uids, namespaces and times; nodes as kubelets register them; priorities; pods of workloads; the Jobs'
failure policies; PodGroups; claims of templates; volumes that are bound without a scheduler.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from operator import attrgetter

from msgspec.structs import replace

from dra_cli.emulation.admission import created, time_after
from dra_cli.emulation.claims_from_templates import ClaimMaker
from dra_cli.emulation.fraction_admission import FractionAdmission
from dra_cli.emulation.idle_objects import idle_and_others
from dra_cli.emulation.job_admission import with_failure_policies
from dra_cli.emulation.loaded_manifests import FILE_SETTINGS, LoadedManifests
from dra_cli.emulation.manifest_reader import Kept, ManifestReader, PodBudget
from dra_cli.emulation.observed_types import with_observed_types
from dra_cli.emulation.pod_disruption_budgets import with_budget_statuses
from dra_cli.emulation.podgroups import dated_groups, derived_groups
from dra_cli.emulation.replacements import with_replacements
from dra_cli.emulation.running_pods import bound_in_namespace_queues
from dra_cli.emulation.storage.volume_claim_templates import claims_for
from dra_cli.emulation.storage.volume_controller import with_claims_bound
from dra_cli.emulation.workload_pods import PodMaker
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.manifests.names_and_uids import with_uid
from dra_reports.text.problems import InputProblem, each_once
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import InvalidObjectError, KubernetesObject, key_of

NO_OBJECT = "documents that are no objects"
_KIND_AND_NAME = attrgetter("__class__.__name__", "metadata.namespace", "metadata.name")


def complete(  # noqa: PLR0913 - independent options, each with a default
    loaded: RawManifests,
    namespace: str = "default",
    now: str | None = None,
    kept: Kept = Kept.STORABLE,
    scheduler_names: frozenset[str] | None = None,
    *,
    gpu: DeviceResource | None = None,
    settings: SchedulerSettings = FILE_SETTINGS,
    most_pods: int | None = None,
) -> LoadedManifests:
    """Return what a cluster would make of these manifests; problems are listed, what else there is stands.

    Where no time is given it is that of the latest dump, or else a moment after everything was created.
    `scheduler_names` and `gpu` take the place of those in the `settings`.
    """
    settings = replace(settings, scheduler_names=scheduler_names or settings.scheduler_names, gpu=gpu or settings.gpu)
    settings = replace(settings, features=settings.features.on_server(loaded.server_version))

    def new_reader() -> ManifestReader:
        return ManifestReader(namespace, kept, settings.scheduler_names, PodBudget(most_pods), settings.opt_in)

    def refusals(manifest: Manifest) -> list[InputProblem]:
        (alone := new_reader()).take_written(manifest)
        return alone.problems

    # Where everything is checked, a second definition in another file is more likely a mistake.
    loaded, replaced = with_replacements(loaded, namespace, refusals, only_stored=kept is Kept.EVERYTHING)
    reader = new_reader()
    if loaded.others:
        reader.ignored[NO_OBJECT] = loaded.others
    idle, stored = idle_and_others(loaded, namespace)
    for value in stored:
        reader.take_stored(value)
    for manifest in loaded.manifests:
        reader.take_written(manifest)
    reader.play_operators()
    objects = (*with_budget_statuses(tuple(_with_controllers(reader, settings, idle)), reader.without_status), *idle)
    now = now or loaded.now or time_after(objects)
    return LoadedManifests(
        objects=in_order(with_observed_types(objects, settings.features, now)),
        files=reader.files,
        ignored=dict(sorted(reader.ignored.items())),
        problems=each_once((*loaded.problems, *reader.problems, *reader.budget.problems())),
        warnings=loaded.warnings,
        left_out=each_once(reader.left_out),
        unknown=tuple(reader.unknown),
        stored_anyway=tuple(reader.stored_anyway),
        workloads=tuple(reader.workloads),
        now=now,
        settings=settings,
        replaced=tuple(one for one in replaced if f"{one.api_version} {one.subject.kind}" not in reader.ignored),
    )


def in_order(objects: Iterable[KubernetesObject]) -> tuple[KubernetesObject, ...]:
    """Return the objects by kind, namespace and name."""
    return tuple(sorted(objects, key=_KIND_AND_NAME))


def _with_controllers(
    reader: ManifestReader, settings: SchedulerSettings, idle: Sequence[KubernetesObject]
) -> Iterator[KubernetesObject]:
    now, owners = time_after((*reader.values, *idle)), list(reader.add_absent_owners())
    values = bound_in_namespace_queues(reader.values, reader.scheduler_names)
    given = [one if isinstance(one, PodGroup) else created(one, now) for one in values]
    fractions = FractionAdmission(given, settings.gpu, reader.scheduler_names)
    pods = [pod for one in given if isinstance(one, Pod) for pod in _admitted(reader, fractions, one)]
    nodes = (value for value in given if isinstance(value, Node))
    controllers = PodMaker(reader.workloads, pods, nodes, reader.scheduler_names, owners)
    made = _pods_of_workloads(reader, controllers)
    pods += [pod for one in made for pod in _admitted(reader, fractions, created(one, now))]
    pods = sorted(map(with_uid, pods), key=_KIND_AND_NAME)
    templates = reader.volume_templates | controllers.volume_templates
    claims = (
        claim for pod in pods if pod.spec.volumes and (own := templates.get(pod.key)) for claim in claims_for(pod, own)
    )
    given = [
        *(value for value in given if not isinstance(value, Pod)),
        *(created(value, now) for value in fractions.templates_for(pods)),
        *(value for value in controllers.replica_sets if subject_of(value) not in reader.files),
        *(value for value in claims if subject_of(value) not in reader.files),
    ]
    given = list(with_failure_policies(given, pods, reader.scheduler_names))
    given = [with_uid(value) for value in with_claims_bound(given)]
    given = [reader.policies.admit_template(one) if isinstance(one, DaemonSet) else one for one in given]
    members = pods + sorted((one for one in idle if type(one) is Pod and _may_be_member(one)), key=_KIND_AND_NAME)
    grouper = PodGrouper(frozenset(pod.spec.scheduler_name for pod in members))
    groups = {one.key: one for one in given if isinstance(one, PodGroup)}
    if settings.grouping is not Grouping.OFF:
        groups |= {one.key: with_uid(one) for one in derived_groups(reader, controllers, grouper, [*given, *members])}
    given = [
        *(one for one in given if not isinstance(one, PodGroup)),
        *dated_groups(groups.values(), members, grouper, now),
    ]
    maker = ClaimMaker(
        {value.key: value for value in given if isinstance(value, ResourceClaim)},
        {key_of(value): value for value in given if isinstance(value, ResourceClaimTemplate)},
        {key_of(value): value for value in given if isinstance(value, KubernetesPodGroup)},
    )
    yield from map(maker.serve, pods)
    yield from maker.claims.values()
    yield from (value for value in given if not isinstance(value, ResourceClaim))


def _may_be_member(pod: Pod) -> bool:
    return bool(pod.metadata.owner_references) or POD_GROUP_ANNOTATION in pod.metadata.annotations


def _admitted(reader: ManifestReader, fractions: FractionAdmission, pod: Pod) -> Iterator[Pod]:
    """Yield the pod as admission leaves it, unless that refuses it."""
    admitted, faults = reader.policies.admit(pod if pod.metadata.uid else reader.opt_in.admitted(pod))
    admitted, more = fractions.admit(admitted)
    faults += more
    if not faults:
        yield admitted
        return
    subject = subject_of(pod)
    reader.problems += (InputProblem(reader.files[subject], str(subject), *fault) for fault in faults)


def _pods_of_workloads(reader: ManifestReader, maker: PodMaker) -> list[Pod]:
    made: list[Pod] = []
    workloads = sorted(reader.workloads, key=lambda workload: (workload.kind, workload.key))
    for workload in workloads:
        file = reader.files[ManifestSubject(workload.kind, workload.key)]
        # A template that makes no pod is reported below.
        with suppress(InvalidObjectError):
            if not (workload.kind == "DaemonSet" and reader.budget.is_exceeded):
                reader.budget.ask(maker.count_of(workload), file, workload.subject)
    for workload in () if reader.budget.is_exceeded else workloads:
        file = reader.files[ManifestSubject(workload.kind, workload.key)]
        with reader.noting_problems(file):
            new = tuple(maker.pods_of(workload))
            made += new
            reader.files |= {subject_of(pod): file for pod in new}
    return made
