"""KubeRay. A RayJob or a RayService makes a RayCluster, which is the gang."""

from collections.abc import Mapping
from typing import ClassVar

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, Replacement, subgroup_name
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import SubGroup
from dra_scheduling.model.metadata.workload_descriptions import DescribedPart, Description
from dra_scheduling.model.pods import Container, Pod, PodSpec, ResourceRequirements
from dra_scheduling.model.workload_specs import CustomWorkload, MemberTemplate, WorkloadPart
from kube_cel.quantity import Quantity

RAY_CLUSTER, RAY_GROUP, NODE_TYPE = "ray.io/cluster", "ray.io/group", "ray.io/node-type"
REPLICA_NAME, REPLICA_INDEX = "ray.io/worker-group-replica-name", "ray.io/worker-group-replica-index"
RAY_HEAD, REDIS_CLEANUP = "headgroup", "redis-cleanup"
RAY_SERVICE = "RayService"
RAY_JOB = OwnerKind(
    "ray.io",
    "RayJob",
    GroupedBy.POD,
    "rayjobs",
    is_relayed=True,
    serves_running_job=True,
    spec_fields=("submissionMode", "submitterPodTemplate"),
    status_fields=("jobDeploymentStatus",),
)
SUBMITTER = "rayjob-submitter"
SUBMITTING_MODES = "", "K8sJobMode"
_SUBMITTING_STATES = "", "Initializing", "Running"
_DEFAULT_REQUESTS = ResourceRequirements(requests={"cpu": Quantity.of("500m"), "memory": Quantity.of("200Mi")})
_DEFAULT_SUBMITTER = MemberTemplate(spec=PodSpec(containers=(Container(name=SUBMITTER, resources=_DEFAULT_REQUESTS),)))
_ENDS_BY_OWNER = {RAY_JOB.kind: True, RAY_SERVICE: False}


class Ray(family.WorkloadFamily):
    """Ray's workloads, by the rules of KubeRay 1.8."""

    kinds: family.Kinds = (
        OwnerKind(
            "ray.io", "RayCluster", GroupedBy.SPEC, "rayclusters", replacement=Replacement.FREE, has_helper_pods=True
        ),
        RAY_JOB,
        OwnerKind("ray.io", RAY_SERVICE, GroupedBy.OWNER, "rayservices"),
    )
    vital: ClassVar[Mapping[str, frozenset[str]]] = {NODE_TYPE: frozenset({"head"})}
    cleanup_marks: ClassVar[dict[str, str]] = {NODE_TYPE: REDIS_CLEANUP}
    works_below_minimum = True
    head = RAY_HEAD
    application_label = RAY_CLUSTER
    replica_labels = RAY_CLUSTER, REPLICA_NAME
    lifetimes = family.services("ray.io", RAY_SERVICE) | {("ray.io", "RayCluster"): family.Lifetime.UNKNOWN}

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return the head, a subgroup for each worker group, and one for the submitter of a RayJob."""
        spec, terms = given.workload.spec, given.terms
        groups = [SubGroup(RAY_HEAD, "", 1, None, family.constraint_of(terms, spec.head_group_spec.template.metadata))]
        parts = []
        for one in spec.worker_group_specs:
            name, hosts = subgroup_name(one.group_name), 0 if one.suspend else one.num_of_hosts
            # Without a minimum and an autoscaler, a cluster starts with all its workers, and may lose any.
            is_fixed = not one.min_replicas and not spec.enable_in_tree_autoscaling
            minimum = (_replicas(one) if is_fixed else one.min_replicas) * hosts
            groups.append(SubGroup(name, "", minimum, None, family.constraint_of(terms, one.template.metadata)))
            created = max(_replicas(one), one.min_replicas)
            most = created * hosts if not hosts or created < (one.replicas or 0) else None
            replicas = min(created, family.MOST_SUBGROUPS) if hosts > 1 else 0
            running = 0 if is_fixed and minimum else None
            parts.append(
                DescribedPart(name, running_minimum=running, hosts=max(hosts, 1), replicas=replicas, most_pods=most)
            )
        if given.owners and (submitter := _submitter(given.owners[0])):
            groups.append(SubGroup(SUBMITTER, "", 0))
            parts.append(submitter)
        owner = given.workload.metadata.controller
        description = Description(
            parts=tuple(one for one in parts if one != DescribedPart(one.name)),
            is_stopped=spec.suspend,
            is_elastic=True,
            may_grow=family.may_have_grown(given.workload, is_elastic=True),
            ends=_ENDS_BY_OWNER.get(owner.kind) if owner else None,
            service=owner.name if owner and owner.kind == RAY_SERVICE else "",
        )
        return GangShape(subgroups=tuple(groups), description=description)

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - the labels say all
        """Return the pod's group. The pod that cleans Redis has the head's, but runs when the cluster is gone."""
        labels = meta.labels
        if labels.get(NODE_TYPE) == REDIS_CLEANUP:
            return None
        # The replacement of a replica has a new name, but the same index.
        replica = labels.get(REPLICA_INDEX, labels[REPLICA_NAME]) if REPLICA_NAME in labels else ""
        group = subgroup_name(labels.get(RAY_GROUP, ""))
        return MemberPlace(group, group, replica=replica)

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:  # noqa: ARG002 - there is only one Job
        """Return the Job of the submitter, which has its RayJob's name."""
        return next((f"Job/{one.helper_of}" for one in description.parts if one.helper_of), "")

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return a worker with its other hosts. A RayService rolls out by a second cluster, which is the revision."""
        cluster, place, described = given.owner, given.place, given.description
        service = cluster._replace(kind=RAY_SERVICE, name=described.service) if described.service else cluster
        hosts = next((one.hosts for one in described.parts if one.name == place.part and place.replica), 1)
        name = f"{place.part}-{place.replica}" if hosts > 1 else given.meta.name
        is_head = given.meta.labels.get(NODE_TYPE) in self.vital[NODE_TYPE]
        return family.Replica(service, family.WHOLE if is_head else name, cluster.name), hosts


def _submitter(job: CustomWorkload) -> DescribedPart | None:
    """Return the pod that KubeRay creates once all of the cluster runs. Only the scheduler knows whether it is ours."""
    spec, state = job.spec, job.status.job_deployment_status
    if job.kind != RAY_JOB.kind or spec.submission_mode not in SUBMITTING_MODES or state not in _SUBMITTING_STATES:
        return None
    if not (template := family.carried(spec.submitter_pod_template or _DEFAULT_SUBMITTER)):
        return None
    return DescribedPart(SUBMITTER, after_ready=(RAY_HEAD,), template=template, helper_of=job.metadata.name)


def _replicas(group: WorkloadPart) -> int:
    wanted = group.replicas or 0
    return wanted if group.max_replicas is None else min(wanted, group.max_replicas)
