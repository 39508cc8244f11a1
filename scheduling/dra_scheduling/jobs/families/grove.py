"""Grove. It describes each gang in a PodGang, which its pods name in a label."""

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, Replacement, subgroup_name
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import SubGroup, TopologyConstraint
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import GroveConstraint

POD_GANG, POD_CLIQUE = "grove.io/podgang", "grove.io/podclique"
GROVE_TOPOLOGY = "grove.io/topology-name"
PART_OF = "app.kubernetes.io/part-of"
GROVE_GANG = OwnerKind(
    "scheduler.grove.io", "PodGang", GroupedBy.SPEC, "podgangs", ("v1alpha1",), ends_broken_gangs=True
)


class Grove(family.WorkloadFamily):
    """Grove's PodGangs. Grove ends a gang that stays below its minimum itself, after its `terminationDelay`."""

    kinds: family.Kinds = (
        OwnerKind("grove.io", "PodCliqueSet", GroupedBy.OWNER, "podcliquesets", ("v1alpha1",), ends_broken_gangs=True),
        GROVE_GANG,
    )
    label = POD_GANG
    replica_labels = PART_OF, POD_GANG
    lifetimes = family.services("grove.io", "PodCliqueSet", "PodClique")

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return a subgroup for each PodClique, below those that share a constraint."""
        spec, topology = given.workload.spec, given.workload.metadata.annotations.get(GROVE_TOPOLOGY, "")

        def packed(written: GroveConstraint) -> TopologyConstraint:
            levels = written.pack_constraint
            return OwnerTerms(
                topology=topology, required_level=levels.required, preferred_level=levels.preferred
            ).constraint

        sets = [one for one in spec.topology_constraint_group_configs if one.pod_group_names]
        parents = {name: subgroup_name(one.name) for one in sets for name in one.pod_group_names}
        groups = [
            SubGroup(subgroup_name(one.name), topology_constraint=packed(one.topology_constraint)) for one in sets
        ]
        for one in spec.podgroups:
            name, constraint = subgroup_name(one.name), packed(one.topology_constraint)
            groups.append(SubGroup(name, parents.get(one.name, ""), one.min_replicas, topology_constraint=constraint))
        if not groups:
            raise family.UngroupableError("it lists no pod groups")
        return GangShape(subgroups=tuple(groups), constraint=packed(spec.topology_constraint))

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - the labels say all
        """Return the pod's clique."""
        clique = subgroup_name(meta.labels.get(POD_CLIQUE, ""))
        return MemberPlace(clique, clique)

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return the pod's PodGang, as a replica of its PodCliqueSet."""
        gang = given.meta.labels.get(POD_GANG, given.meta.name)
        service = given.owner._replace(kind="PodCliqueSet", name=given.meta.labels.get(PART_OF, gang))
        return family.Replica(service, gang), given.minimum

    def gang_owner(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the pod's PodGang, which is not among its owners."""
        return OwnerReference(f"{GROVE_GANG.group}/{GROVE_GANG.versions[0]}", GROVE_GANG.kind, meta.labels[POD_GANG])

    def replacement(self, pod: Pod) -> Replacement | None:
        """Return that a PodClique keeps its number of pods."""
        return Replacement.FREE if pod.metadata.controller else None
