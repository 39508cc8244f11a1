"""The queue of a PodGroup that has it from a label. An edit of the label reaches the group once none of it runs."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from dra_scheduling.basics.mappings import count_member, exchange
from dra_scheduling.jobs.job import POD_GROUP, JobKey
from dra_scheduling.jobs.owners.owner_index import NO_LINEAGE, OwnerIndex
from dra_scheduling.jobs.owners.unnamed_queues import holds_group, unnamed_queue
from dra_scheduling.model.crds.podgroups import FORMER_QUEUE_ANNOTATION, NAMED_QUEUE_ANNOTATION, GroupObject, PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod


class _BoundIn(NamedTuple):
    """In this order, a queue that the scheduler wrote on a member wins."""

    is_assumed: bool
    queue: str


class GroupQueues:
    """The queues in which each PodGroup's running members were bound."""

    def __init__(
        self,
        groups: Mapping[JobKey, GroupObject],
        owners: OwnerIndex,
        ran_before: Callable[[Pod], bool],
    ) -> None:
        """`ran_before` tells the pods of earlier releases, whose groups had the default queue whatever their labels."""
        self._groups, self._owners, self._ran_before = groups, owners, ran_before
        self._members: dict[ObjectKey, tuple[JobKey, _BoundIn]] = {}
        self._counts: dict[JobKey, dict[_BoundIn, int]] = {}

    def of(self, key: JobKey) -> str:
        """Return the queue that a PodGroup has in place of the one in its spec, empty if there is none."""
        if not isinstance(group := self._groups.get(key), PodGroup):
            return ""
        running, notes = self._counts.get(key, {}), group.metadata.annotations
        if not group.spec.queue:
            return min(running).queue if running else self._owners.namespace_queue(key.namespace)
        # The role `podgroups` has followed the label while a member was being bound.
        former = notes.get(FORMER_QUEUE_ANNOTATION, "")
        has_followed = group.is_managed and notes.get(NAMED_QUEUE_ANNOTATION) == group.spec.queue
        return former if has_followed and _BoundIn(is_assumed=False, queue=former) in running else ""

    def set_pod(self, key: ObjectKey, pod: Pod | None, group: JobKey | None) -> list[JobKey]:
        """Take over a member, or with None forget it; return the groups for which `of` may have changed."""
        now = None
        if (
            pod
            and group
            and group.kind == POD_GROUP
            and (holds_group(pod, self._owners.reads_project) or self._ran_before(pod))
        ):
            bound_in = _BoundIn(not kept_queue(pod), unnamed_queue(pod, NO_LINEAGE))
            now = None if pod.is_finished or pod.metadata.is_deleting else (group, bound_in)
        if not (now or key in self._members) or (before := exchange(self._members, key, now)) == now:
            return []
        changed = [one[0] for one, step in ((now, 1), (before, -1)) if one and count_member(self._counts, *one, step)]
        return [one for one in changed if _follows_label(self._groups.get(one))]


def _follows_label(group: GroupObject | None) -> bool:
    return isinstance(group, PodGroup) and (
        not group.spec.queue or FORMER_QUEUE_ANNOTATION in group.metadata.annotations
    )
