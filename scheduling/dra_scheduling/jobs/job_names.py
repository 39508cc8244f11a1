"""The names that people know jobs by: `Job big`, and not that of the PodGroup that was derived from it."""

import re
from collections.abc import Callable
from typing import NamedTuple

from dra_scheduling.jobs.job import POD_GROUP, JobKey
from dra_scheduling.jobs.members.membership import GROUP_PREFIX, group_key
from dra_scheduling.model.base import OwnerReference

_DERIVED = re.compile(rf"\b{POD_GROUP} ([-a-z0-9]+)/({GROUP_PREFIX}[-.a-z0-9]*[a-z0-9])")
_WITH_UID = re.compile(rf"{GROUP_PREFIX}(.+)-[0-9a-f]{{8}}(?:-[0-9a-f]{{4}}){{3}}-[0-9a-f]{{12}}(?:-(.+))?")
UNKNOWN_KIND = "job"


class WorkloadName(NamedTuple):
    """What the user has made. `part` tells the gangs of one workload apart, such as `group-0`."""

    kind: str
    namespace: str
    name: str
    part: str = ""

    def __str__(self) -> str:
        return self.seen_from("")

    @property
    def short(self) -> str:
        """The name for a reader who knows the namespace."""
        return self.seen_from(self.namespace)

    def seen_from(self, namespace: str) -> str:
        """Return kind and name, with the namespace unless it is this one."""
        name = self.name if namespace == self.namespace else f"{self.namespace}/{self.name}"
        return f"{self.kind} {name} ({self.part})" if self.part else f"{self.kind} {name}"


def job_name(key: JobKey, owner: OwnerReference | None) -> WorkloadName:
    """Return the name of a job, given the owner of its group. `JobIndex.name_of` finds that owner."""
    if owner is not None and owner.name:
        whole = f"{group_key(key.namespace, owner).name}-"
        part = key.name.removeprefix(whole) if key.name.startswith(whole) else ""
        return WorkloadName(owner.kind, key.namespace, owner.name, part)
    if key.kind == POD_GROUP and (found := _WITH_UID.fullmatch(key.name)):
        # The group is gone, and a hold or a record still names it.
        return WorkloadName(UNKNOWN_KIND, key.namespace, found[1], found[2] or "")
    return WorkloadName(key.kind.partition(".")[0], key.namespace, key.name)


def with_job_names(text: str, name_of: Callable[[JobKey], WorkloadName], namespace: str = "", prefix: str = "") -> str:
    """Return a text with the workload in place of each derived PodGroup, for a reader in this namespace.

    The loop's own texts keep the keys: they are stored in holds, and pods of all namespaces share them.
    """

    def renamed(found: re.Match[str]) -> str:
        name = name_of(JobKey(found[1], found[2]))
        return found[0] if name.kind == POD_GROUP else prefix + name.seen_from(namespace)

    return _DERIVED.sub(renamed, text) if GROUP_PREFIX in text else text
