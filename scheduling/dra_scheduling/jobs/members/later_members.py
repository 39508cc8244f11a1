"""The pods that a controller creates only once a leader is placed or ready."""

from collections import Counter
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.jobs.job import LaterMembers
from dra_scheduling.jobs.members.member_counts import Roster, SeatState
from dra_scheduling.jobs.stages import JobStage, LateLeaf, Stages
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, SUBGROUP_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import MemberTemplate


def later_members(
    stage: JobStage, stages: Stages, roster: Roster, pods: Mapping[ObjectKey, Pod]
) -> Iterator[LaterMembers]:
    """Yield what each late leaf lacks, until one of its late pods is bound. After that, a missing pod is a loss."""
    job = stage.now
    late = [one for one in stage.late if _is_starting(one, roster) and not stages.description.is_stopped]
    counts, leaders = Counter(roster.gone), dict[str, Pod]()
    for key, seat in sorted(roster.seats.items()) if late else ():
        if roster.is_current(seat.place) and key in pods:
            counts[job.leaf_at(seat.place.subgroup, seat.place.ordinal, seat.place.replica)] += 1
            if seat.state is not SeatState.COMPLETED:
                leaders.setdefault("", pods[key])
                leaders.setdefault(seat.place.subgroup, pods[key])
    for one in late if leaders else ():
        own = leaders.get(one.name) if one.part.exclusive_level else None
        leader = own or next((leaders[name] for name in one.part.after_ready if name in leaders), leaders[""])
        if counts[one.name] < one.size and (template := _template(one, leader, stages, is_own=bool(own))):
            template = stages.family.later_pod(template, leader, one.name, stages.description)
            metadata = ObjectMeta(
                namespace=job.key.namespace,
                labels=template.metadata.labels | {SUBGROUP_LABEL: one.name},
                annotations={POD_GROUP_ANNOTATION: job.key.name},
            )
            yield LaterMembers(one.name, one.size - counts[one.name], Pod(metadata, template.spec))


def _is_starting(leaf: LateLeaf, roster: Roster) -> bool:
    part = leaf.part
    is_running = leaf.name in roster.bound_followers if part.exclusive_level else part.name in roster.bound_parts
    # Pods that return to a part that exists wait for no leader.
    return not leaf.has_begun or (roster.bound > 0 and not is_running)


def _template(leaf: LateLeaf, leader: Pod, stages: Stages, *, is_own: bool) -> MemberTemplate | None:
    """Return the described template, or the leader's where the pods are like it."""
    if not is_own and leaf.part.template is not None:
        return leaf.part.template
    if is_own or stages.description.layout is not None:
        return MemberTemplate(leader.metadata, replace(leader.spec, node_name=""))
    return None
