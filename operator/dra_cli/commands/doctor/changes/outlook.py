"""A cluster before its upgrade as this release reads it, and the form of a change that may concern it."""

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import NamedTuple

from dra_cli.commands.doctor.job_checks import JOB_KINDS
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.live_workloads import LiveWorkload
from dra_kube.api import Json
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.scheduler_settings import scheduler_settings
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.jobs.opt_in import OptIn
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.settings.table import SchedulingOptions
from dra_scheduling.wire import read_as

Release = tuple[int, int]
_OF_DEVICES = (DeviceClass, Node, ResourceSlice, ResourceClaimTemplate, ResourceClaim)


class InstalledAdmission(NamedTuple):
    """The policies in force by name, and the terms for opting in now and after the upgrade, if the server has any."""

    validating: dict[str, Json]
    terms: OptInTerms | None
    terms_ahead: OptInTerms | None


class Outlook:
    """The objects, and the scheduler's settings: `present` as it runs, and `chosen` with this release's defaults."""

    def __init__(
        self,
        cluster: ExaminedCluster,
        workloads: list[LiveWorkload],
        admission: InstalledAdmission,
        *,
        present: SchedulingOptions | None,
        chosen: SchedulingOptions,
    ) -> None:
        self.cluster, self.workloads, self.admission = cluster, workloads, admission
        self.present, self.chosen = present, chosen

    @cached_property
    def state(self) -> Cluster:
        """The Queues, jobs and charges after the upgrade."""
        state = scheduler_settings(self.chosen, Grouping.SNAPSHOT).new_cluster()
        for value in self.cluster.objects(*_OF_DEVICES, Queue, PodDisruptionBudget, *JOB_KINDS):
            state.apply(value)
        return state

    @cached_property
    def namespaces(self) -> dict[str, Namespace]:
        """All, by name."""
        return {one.name: one for one in self.cluster.objects(Namespace) if isinstance(one, Namespace)}

    @property
    def tenant_label(self) -> str:
        """The label that makes a namespace a tenant."""
        return (self.admission.terms or DEFAULT_OPT_IN).tenant_label

    def next_pod(self, workload: LiveWorkload) -> Pod:
        """Return it as the mutating policy of this release leaves it."""
        pod, terms = read_as(Pod, workload.pod), self.admission.terms_ahead
        if terms is None:
            return pod
        opt_in = OptIn(self.namespaces, self.chosen.scheduler_name, terms)
        return opt_in.admitted(pod) if pod.spec.node_name else opt_in.recreated(pod)

    def own_pods(self) -> Iterator[Pod]:
        """Yield the waiting and running pods of this scheduler."""
        pods = self.state.placements.pods.values()
        return (pod for pod in pods if not pod.is_finished and pod.spec.scheduler_name in self.state.scheduler_names)

    def namespaces_with(self, is_meant: Callable[[Job], bool]) -> set[str]:
        """Return the namespaces that have a waiting or running pod of such a job."""
        return {pod.metadata.namespace for pod in self.own_pods() if is_meant(self.state.jobs.job_of(pod))}


class ChangedMeaning(NamedTuple):
    """A change in release `since`. `find` names the objects that it concerns, which stand for `{}` in `effect`."""

    since: Release
    find: Callable[[Outlook], Iterable[str]]
    effect: str
    way_back: str
