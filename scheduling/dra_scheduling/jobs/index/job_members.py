"""The members of a job, and their counts. Their state is read from the placements, so it follows a statement."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.extended_resources.resource_names import DeviceRank
from dra_scheduling.jobs.index.job_lookup import JobLookup
from dra_scheduling.jobs.job import (
    LONE_POD,
    Job,
    JobKey,
    LaterMembers,
)
from dra_scheduling.jobs.members.first_replicas import FIRST_REPLICAS_PENDING, FirstReplicas
from dra_scheduling.jobs.members.member_tally import CountedMember, MemberTally
from dra_scheduling.jobs.members.membership import (
    GroupSource,
    has_completed,
)
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod


class JobMembers(JobLookup):
    """The questions about a job's pods."""

    device_rank: Callable[[Pod], DeviceRank]
    first_replicas: FirstReplicas
    makes_ours: Callable[[Pod], bool]
    _tallies: dict[JobKey, MemberTally]
    _guests: dict[JobKey, set[ObjectKey]]

    def leaf_of(self, job: Job, pod: Pod) -> str:
        """Return the name of the leaf that a member belongs to; the job may have no leaf of that name."""
        if not job.root.children:
            return ""
        member = self._memberships.get(pod.key) or self._former_membership(pod)
        if member is None:
            return pod.metadata.labels.get(podgroups.SUBGROUP_LABEL, "")
        return job.leaf_at(member.subgroup, member.replica, member.place.replica)

    def members(self, job: Job) -> list[Pod]:
        """Return the job's pods in any state, in scheduling order."""
        return self._pods(self._keys(job))

    def workload_keys(self, pod: Pod) -> set[ObjectKey]:
        """Return the pods of the pod's job and of its controller, in any state."""
        return {*self._keys(self.job_of(pod)), *self._owners.same_controller(pod.key)}

    def size(self, job: Job) -> int:
        """Return the number of the job's pods in any state."""
        return len(self._keys(job))

    def placed(self, job: Job) -> list[Pod]:
        """Return the members that are bound or being bound, and neither terminating nor finished."""
        return sorted((pod for pod, _ in self.places(job)), key=lambda pod: pod.rank)

    def places(self, job: Job) -> list[tuple[Pod, str]]:
        """Return the `placed` members with their nodes, in no fixed order."""
        at = self._placements
        found = ((at.pods[key], at.node_of(key)) for key in filter(at.is_committed, self._keys(job)))
        return [one for one in found if not one[0].metadata.is_deleting]

    def counts(self, job: Job) -> Counter[str]:
        """Return, by leaf, how many members count towards the minimum: those that are placed or have succeeded."""
        return self.tally(job).counts.copy()

    def tally(self, job: Job) -> MemberTally:
        """Return the counts of the job's members. They hold until the next change of a pod."""
        tally = self._tallies.get(job.key)
        if tally is None or (tally.job is not job and not tally.counts_for(job)):
            tally = MemberTally(job, self._keys(job))
            if job.key in self._members:
                self._tallies[job.key] = tally
        tally.job = job
        tally.refresh(self._counted)
        tally.set_gone(self._lifecycles.members_of(job.key).gone)
        return tally

    def runs_below_minimum(self, job: Job) -> bool:
        """Whether the job is a gang below its minimum, some of whose members are bound."""
        return job.is_gang and bool((tally := self.tally(job)).bound) and not job.root.is_satisfied(tally.counts)

    def completed(self, job: Job) -> Counter[str]:
        """Return, by leaf, how many members have done their work, whether or not their pods still exist."""
        pods = filter(None, map(self._placements.pods.get, self._keys(job)))
        present = Counter(self.leaf_of(job, pod) for pod in pods if has_completed(pod) and not self.is_left_over(pod))
        return present + self.completed_and_gone(job)

    def completed_and_gone(self, job: Job) -> Counter[str]:
        """Return, by leaf, the completed members that only the status of their Jobs knows of."""
        found = Counter[str]()
        for subgroup, count in self._lifecycles.members_of(job.key).gone.items():
            found[job.leaf_at(subgroup, 0, "")] += count
        return found

    def is_left_over(self, pod: Pod) -> bool:
        """Whether the pod is of an earlier run of its workload, so that it no longer counts towards the minimum."""
        member = self._memberships.get(pod.key)
        if member is not None and member.source is GroupSource.ADMISSION:
            # The minimum has left out those that finished before the admission, and those that are not replaced.
            job = self._jobs.get(member.job) if pod.is_finished else None
            return job is not None and (
                "" < pod.status.start_time < job.last_start or self.kueue.is_reclaiming(pod.key)
            )
        return member is not None and not self._lifecycles.members_of(member.job).is_current(member.place)

    def with_devices(self, members: Iterable[Pod]) -> list[Pod]:
        """Return the members that have their job's devices. Only their starts, limits and grants protect it.

        Beside GPUs no other device counts, and beside known devices no other extended resource. A launcher often has
        a network device, and a tenant could otherwise shield a gang by adding any pod that asks for one.
        """
        ranked = [(pod, rank) for pod in members if (rank := self.device_rank(pod))]
        highest = max((rank for _, rank in ranked), default=DeviceRank.NONE)
        return [pod for pod, rank in ranked if rank is highest]

    def started_at(self, job: Job) -> float:
        """Return when the job started, in seconds since 1970: by its group or its first pod; 0 if unknown."""
        placed = self.placed(job)
        times = _start_times(placed) or [0.0]
        # The group's owner can write its time and add members. Neither may extend a min-runtime.
        working_since = min(_start_times(self.with_devices(placed)) or times)
        return min(max(seconds_of(job.last_start), min(times)), working_since)

    def later_members(self, job: Job) -> Sequence[LaterMembers]:
        """Return the pods that the controller creates only once a leader is placed or ready."""
        later = self._lifecycles.later_members(job.key, self._placements.pods)
        if later and (stages := self._lifecycles.described(job.key)) and (helper := stages.helper):
            # Another scheduler would not see the place that is held for its pod.
            later = [part for part in later if part.leaf != helper.name or self.makes_ours(part.template)]
        return self.kueue.later_members(job.key, later)

    def starting_leaves(self, key: JobKey) -> set[str]:
        """Return the leaves whose pods follow the group's leader, and have yet to be created or bound."""
        return self._lifecycles.starting_leaves(key)

    def awaits_first_replicas(self, job: Job) -> Refusal | None:
        """Return that a further replica waits while another role has none, whose room it could take."""
        role = min(self.first_replicas.role_of.get(job.key, ()), default=None)
        if role is None or self.tally(job).counts:
            return None
        key, lacking = role.first_gang, "each role"
        if (first := self._jobs.get(key)) is not None:
            counts = self.tally(first).counts
            others = (one for one in first.root.children if one.name != role.name)
            empty = (one for one in others if not any(counts[leaf.name] for leaf in one.leaves()))
            lacking = " and ".join(one.name for one in empty if not self.first_replicas.runs(key, one.name))
        message = f"waiting until {key} has started a replica of {lacking}"
        return Refusal(reason=FIRST_REPLICAS_PENDING, message=message, wake=ClusterEvent.MEMBERS) if lacking else None

    def behind_first_replicas(self, key: JobKey) -> list[Pod]:
        """Return the pending pods of the further replicas, if this is the gang of a service's first ones."""
        pods = (pod for gang in self.first_replicas.followers.get(key, ()) for pod in self._members.get(gang, ()))
        return self._pods(pod for pod in pods if pod in self._placements.unbound)

    def has_guests(self, job: Job) -> bool:
        """Whether a job that is no guest itself counts on members that are."""
        return job.key in self._guests and not job.is_guest

    def guests_of(self, job: Job) -> list[Pod]:
        """Return the members that are guests."""
        return self._pods(self._guests.get(job.key, ()))

    def is_needed_guest(self, pod: Pod) -> bool:
        """Whether a gang with other members counts on the guest, as when its namespace has opted in since."""
        membership = self.membership(pod)
        job = self._jobs.get(membership.job) if membership else None
        return bool(job and job.is_gang and self.has_guests(job) and self.size(job) > len(self._guests[job.key]))

    def _keys(self, job: Job) -> Collection[ObjectKey]:
        key = job.key
        return [ObjectKey(key.namespace, key.name)] if key.kind == LONE_POD else self._members.get(key, ())

    def _counted(self, job: Job, key: ObjectKey) -> CountedMember | None:
        at, pod = self._placements, self._placements.pods.get(key)
        if pod is None or pod.metadata.is_deleting or key not in self._keys(job) or self.is_left_over(pod):
            return None
        if at.is_committed(key):
            return CountedMember(
                self.leaf_of(job, pod),
                at.node_of(key),
                bool(pod.spec.node_name),
                at.follows(pod),
                at.is_victim(pod.metadata.uid),
            )
        return CountedMember(self.leaf_of(job, pod)) if has_completed(pod) else None

    def _touch_member(self, pod: ObjectKey) -> None:
        membership = self._memberships.get(pod) if self._tallies else None
        if membership is not None and (tally := self._tallies.get(membership.job)) and pod not in tally.touched:
            tally.touched.add(pod)
            # Members come and go, and nobody may ever ask again.
            if len(tally.touched) > 2 * len(self._members[membership.job]):
                del self._tallies[membership.job]


def _start_times(pods: Sequence[Pod]) -> list[float]:
    return [when for pod in pods if (when := seconds_of(pod.status.start_time))]
