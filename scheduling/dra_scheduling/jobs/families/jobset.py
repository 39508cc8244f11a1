"""JobSet, and Kubeflow's TrainJob, which makes one. A part is a replicated job, and each of its Jobs a leaf."""

from collections.abc import Iterator, Mapping, Sequence

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.built_in import COMPLETION_INDEX
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, Replacement, subgroup_name
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION, OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import SubGroup, TopologyConstraint
from dra_scheduling.model.metadata.workload_descriptions import DescribedPart, Description
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import CustomWorkload, JobSetStartup, ReplicatedJob, ReplicatedJobsScheduling

REPLICATED_JOB, JOB_INDEX = "jobset.sigs.k8s.io/replicatedjob-name", "jobset.sigs.k8s.io/job-index"
JOBSET = OwnerKind(
    "jobset.x-k8s.io", "JobSet", GroupedBy.SPEC, "jobsets", ("v1alpha2",), replacement=Replacement.AT_A_COST
)
JOBSET_NAME, JOBSET_UID = "jobset.sigs.k8s.io/jobset-name", "jobset.sigs.k8s.io/jobset-uid"
RESTART_ATTEMPT = "jobset.sigs.k8s.io/restart-attempt"
EXCLUSIVE_TOPOLOGY = "alpha.jobset.sigs.k8s.io/exclusive-topology"
NODE_SELECTOR_STRATEGY = "alpha.jobset.sigs.k8s.io/node-selector"


class JobSets(family.WorkloadFamily):
    """JobSets, by the rules of JobSet 0.12 and 0.13."""

    kinds: family.Kinds = (
        JOBSET,
        OwnerKind("trainer.kubeflow.org", "TrainJob", GroupedBy.OWNER, "trainjobs", ("v1alpha1",)),
    )

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return a subgroup for each replicated job; the minimum is those that are created at once."""
        workload = given.workload
        jobs = [one for one in workload.spec.replicated_jobs if one.size]
        family.limited(sum(one.size for one in jobs))
        written = max(family.annotated(given.terms.min_member, MIN_MEMBER_ANNOTATION, len(jobs)), 1)
        # A restart takes all pods, so it makes up only for a loss of the whole gang.
        has_surplus = written < len(jobs) or any(_minimum(one) < _pods(one) for one in jobs)
        parts = list(_parts(workload, jobs, may_restart=not has_surplus))
        asked = {name: one for one in workload.spec.scheduling.replicated_jobs for name in one.target_replicated_jobs}
        bundles = _bundles(workload, jobs)
        if bundles and written < len(jobs):
            raise family.UngroupableError(
                f"spec.scheduling keeps several replicated jobs in one domain, so remove {MIN_MEMBER_ANNOTATION}"
            )
        above = list(dict.fromkeys(bundles.values()))
        description = Description(
            parts=tuple(one for one in parts if one != DescribedPart(one.name)),
            needs=written if written < len(jobs) else None,
            is_stopped=workload.spec.suspend or family.has_ended(workload, "Completed", "Failed"),
            attempt=workload.status.restarts,
            may_grow=family.may_have_grown(workload, is_elastic=False),
            bundles=tuple(one.name for one in above),
        )
        at_once = {bundles.get(job.name, job.name) for job, part in zip(jobs, parts, strict=True) if not part.is_later}
        subgroups = (*above, *(group for one in jobs for group in _subgroups(one, given.terms, asked, bundles)))
        constraint = family.requiring(given.terms.constraint, workload.spec.scheduling.level)
        return GangShape(max(min(written, len(at_once)), 1), subgroups, constraint=constraint, description=description)

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - the labels say all
        """Return the leaf of the pod's Job."""
        return self.place_of_job(meta)

    def place_of_job(self, meta: ObjectMeta) -> MemberPlace | None:
        """Return the Job's leaf. JobSet gives a Job and its pods the same labels."""
        labels = meta.labels
        part = subgroup_name(labels.get(REPLICATED_JOB, ""))
        return MemberPlace(
            subgroup=f"{part}-replica-{labels.get(JOB_INDEX)}",
            part=part,
            is_first=(meta.annotations.get(COMPLETION_INDEX) or labels.get(COMPLETION_INDEX)) == "0",
            run=family.Run(attempt=family.whole_number(labels.get(RESTART_ATTEMPT, ""), -1)),
        )

    def above_controller(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the JobSet."""
        name, uid = meta.labels.get(JOBSET_NAME), meta.labels.get(JOBSET_UID)
        return OwnerReference(f"{JOBSET.group}/{JOBSET.versions[0]}", JOBSET.kind, name, uid) if name and uid else None

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:  # noqa: ARG002 - the names say all
        """Return the leaf's Job, which is named after the JobSet, its replicated job and its index."""
        labels, owner = leader.metadata.labels, leader.metadata.controller or OwnerReference()
        job_set = owner.name.removesuffix(f"-{labels.get(REPLICATED_JOB)}-{labels.get(JOB_INDEX)}")
        part, _, index = leaf.rpartition("-replica-")
        return f"Job/{job_set}-{part}-{index}"


def _pods(job: ReplicatedJob) -> int:
    counts = job.template.spec
    # A Job never has more pods than completions.
    return counts.parallelism if counts.completions is None else min(counts.parallelism, counts.completions)


def _minimum(job: ReplicatedJob) -> int:
    return family.annotated(OwnerTerms.of(job.template.metadata).min_member, MIN_MEMBER_ANNOTATION, _pods(job))


def _bundles(workload: CustomWorkload, jobs: Sequence[ReplicatedJob]) -> dict[str, SubGroup]:
    """Return the subgroup above each replicated job that `spec.scheduling` keeps in one domain with others."""
    found: dict[str, SubGroup] = {}
    for entry in (one for one in workload.spec.scheduling.replicated_jobs if one.level):
        names = [one.name for one in jobs if one.name in entry.target_replicated_jobs]
        if names[1:]:
            # No `subgroup_name` has two dashes in a row.
            name = f"with--{subgroup_name(names[0])}"
            found |= dict.fromkeys(names, SubGroup(name, "", None, len(names), TopologyConstraint("", entry.level)))
    return found


def _subgroups(
    job: ReplicatedJob,
    terms: OwnerTerms,
    scheduling: Mapping[str, ReplicatedJobsScheduling],
    bundles: Mapping[str, SubGroup],
) -> Iterator[SubGroup]:
    name, minimum = subgroup_name(job.name), _minimum(job)
    asked = scheduling.get(job.name) or ReplicatedJobsScheduling()
    constraint = family.constraint_of(terms, job.template.metadata, job.template.spec.template.metadata)
    constraint = family.requiring(constraint, asked.job.level)
    if job.name in bundles:
        yield SubGroup(name, bundles[job.name].name, min_sub_group=job.size)
    else:
        yield SubGroup(name, min_sub_group=job.size, topology_constraint=TopologyConstraint("", asked.level))
    for index in range(job.size):
        yield SubGroup(f"{name}-replica-{index}", name, minimum, topology_constraint=constraint)


def _parts(workload: CustomWorkload, jobs: Sequence[ReplicatedJob], *, may_restart: bool) -> Iterator[DescribedPart]:
    succeeded = {one.name: one.succeeded for one in workload.status.replicated_jobs_status}
    is_in_order = workload.spec.startup_policy == JobSetStartup("InOrder")
    names, restarts_left = {one.name for one in jobs}, _restarts_left(workload)
    all_jobs = sum(one.size for one in jobs)
    for index, job in enumerate(jobs):
        # A replicated job without replicas is both ready and complete.
        awaited = [one for one in job.depends_on if one.name in names]
        ready = [one.name for one in awaited if one.status != "Complete"]
        ready += [jobs[index - 1].name] if is_in_order and index else []
        level = _exclusive_level(workload.metadata, job.template.metadata)
        yield DescribedPart(
            subgroup_name(job.name),
            after_ready=tuple(map(subgroup_name, ready)),
            after_complete=tuple(subgroup_name(one.name) for one in awaited if one.status == "Complete"),
            is_finished=succeeded.get(job.name, 0) >= job.size,
            exclusive_level=level,
            exclusive_size=_pods(job) if level else 0,
            survives_loss=may_restart and _restarts_after_failure(workload, job, restarts_left, all_jobs),
            template=family.carried(job.template.spec.template) if ready else None,
        )


def _exclusive_level(*owners: ObjectMeta) -> str:
    """Return the level at which the webhook holds pods back. With node selectors, all are created at once."""
    exclusive = [meta.annotations for meta in owners if EXCLUSIVE_TOPOLOGY in meta.annotations]
    if not exclusive or any(NODE_SELECTOR_STRATEGY in notes for notes in exclusive):
        return ""
    return exclusive[-1][EXCLUSIVE_TOPOLOGY]


def _restarts_left(workload: CustomWorkload) -> int:
    status = workload.status
    singly = sum(sum(one.job_restarts_count_towards_max) for one in status.replicated_jobs_status)
    return workload.spec.failure_policy.max_restarts - status.restarts_count_towards_max - singly


def _restarts_after_failure(workload: CustomWorkload, job: ReplicatedJob, restarts_left: int, all_jobs: int) -> bool:
    """Whether each action that an eviction can lead to brings the Job back."""
    spec = job.template.spec
    reasons = ["BackoffLimitExceeded"]
    reasons += ["PodFailurePolicy"] if spec.pod_failure_policy else []
    reasons += ["FailedIndexes", "MaxFailedIndexesExceeded"] if spec.backoff_limit_per_index is not None else []
    costs = {
        "RestartJobSet": 1,
        "RestartJob": all_jobs,
        "RestartJobSetAndIgnoreMaxRestarts": 0,
        "RestartJobAndIgnoreMaxRestarts": 0,
    }
    actions = {action for reason in reasons for action in _actions(workload, job, reason)}
    return all(action in costs and costs[action] <= max(restarts_left, 0) for action in actions)


def _actions(workload: CustomWorkload, job: ReplicatedJob, reason: str) -> Iterator[str]:
    for rule in workload.spec.failure_policy.rules:
        reasons, targets = rule.on_job_failure_reasons, rule.target_replicated_jobs
        if (not reasons or reason in reasons) and (not targets or job.name in targets):
            yield rule.action
            # The message of the failure is not known, so a rule with patterns may or may not apply.
            if not rule.on_job_failure_message_patterns:
                return
    yield "RestartJobSet"
