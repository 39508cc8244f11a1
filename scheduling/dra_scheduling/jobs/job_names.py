"""The names that people know jobs by, and who may read them.

A job is `Job big`, and not the PodGroup that was derived from it. Whatever is stored in a namespace goes through
`hidden_from`, which puts a UID and a queue in place of each name of another namespace. So a text has to name an object
as `NAMESPACE/NAME`, best after its kind. `dra` puts the names back for those who may read the objects.
"""

import re
from collections.abc import Callable
from typing import NamedTuple

from dra_scheduling.jobs.families.disaggregated_set import DISAGGREGATED_SET
from dra_scheduling.jobs.job import POD_GROUP, JobKey
from dra_scheduling.jobs.members.membership import GROUP_PREFIX, group_key
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.ids import ObjectKey

_DERIVED = re.compile(rf"\b{POD_GROUP} ([-a-z0-9]+)/({GROUP_PREFIX}[-.a-z0-9]*[a-z0-9])")
_WITH_UID = re.compile(rf"{GROUP_PREFIX}(.+)-[0-9a-f]{{8}}(?:-[0-9a-f]{{4}}){{3}}-[0-9a-f]{{12}}(?:-(.+))?")
UNKNOWN_KIND = "job"
ELSEWHERE = "another namespace"
# A text may have been shortened in the middle of a long name. Counts, labels, taints and devices have a slash too.
_KEY = re.compile(
    r"(?<![-\w./])(?!\d+/\d+\b(?!-))(?P<namespace>[a-z0-9][-a-z0-9]*+(?:\.\.\.[-a-z0-9]+)?)/"
    r"(?P<name>(?>[a-z0-9](?:[-.a-z0-9]*[a-z0-9])?))(?![\w/]|!?=|:\w)(?:(?: of \S+)+ \(not created yet\))?"
)
_KIND = re.compile(r"(?<![-\w./])(?!Insufficient )([A-Z][\w.-]*\w|podgroup|(?:pod|claim)s?|job) \Z")
_VICTIM = re.compile(r"(?:eviction of|victims to terminate:|GPUs of) \Z")
_LONGEST_LEAD = 80
_NEXT_IN_LIST = frozenset({", ", " and "})
_QUOTES = re.compile(r"(?: fits on no other node| may not be evicted now)(?=: )")
_SELECTOR = re.compile(r" keeps (?!ResourceClaim )[^;]*? out of ")
_HIDDEN = re.compile(rf"(?<!\S)(\S+) of (?:queue [-.\w]*\w|{ELSEWHERE})")


class Pseudonym(NamedTuple):
    """What other namespaces may know of an object; nothing if it is gone. A `kind` replaces that in the text."""

    uid: str = ""
    queue: str = ""
    kind: str = ""

    def as_a(self, kind: str) -> str:
        """Return what stands for a kind, which may be empty, and a name."""
        kind = self.kind or kind
        if self.uid:
            return f"{kind} {self.uid} of {f'queue {self.queue}' if self.queue else ELSEWHERE}".lstrip()
        if not kind or kind in {"pods", "claims"}:
            return f"{kind or 'work'} of {ELSEWHERE}"
        return f"{'an' if kind[0] in 'AEIOU' else 'a'} {kind.partition('.')[0]} of {ELSEWHERE}"


Identify = Callable[[str, ObjectKey], Pseudonym | None]
"""Looks an object up by the word before its name, which may be empty. None if nothing says that there is one."""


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
        # The pods of a DisaggregatedSet do not know its UID.
        named = OwnerReference(name=owner.name) if owner.kind == DISAGGREGATED_SET.kind else owner
        whole = f"{group_key(key.namespace, named).name}-"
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


def identify_nothing(kind: str, key: ObjectKey) -> None:
    """Know no object."""


def hidden_from(namespace: str, text: str, identify: Identify = identify_nothing) -> str:
    """Return a text without the names of other namespaces, and without what it quotes about their pods."""
    parts: list[str] = []
    done, list_end = 0, None
    for found in _KEY.finditer(text):
        start, end = found.span()
        if start < done:
            continue
        lead = text[max(start - _LONGEST_LEAD, done) : start]
        kind, is_victim = _KIND.search(lead), bool(_VICTIM.search(lead))
        is_name = kind or is_victim or (list_end is not None and text[list_end:start] in _NEXT_IN_LIST)
        list_end = end if is_name else None
        if _is_own(found["namespace"], namespace):
            continue
        word = kind[1] if kind else ""
        identity = identify(word, ObjectKey(found["namespace"], found["name"]))
        if identity is None and not (is_name or "..." in found["namespace"]):
            continue
        gap, hidden = text[done : start - len(kind[0] if kind else "")], (identity or Pseudonym()).as_a(word)
        kept, done = _after_quotation(text, end, is_victim=is_victim)
        # Several objects that are gone would read the same.
        if gap not in _NEXT_IN_LIST or parts[-1:] != [hidden + kept]:
            parts += gap, hidden + kept
    return "".join((*parts, text[done:])) if parts else text


def revealed(text: str, key_of: Callable[[str], ObjectKey | None]) -> str:
    """Return a text of `hidden_from` with the names of those UIDs that `key_of` knows."""
    return _HIDDEN.sub(lambda found: str(key_of(found[1]) or found[0]), text)


def _is_own(written: str, namespace: str) -> bool:
    first, gap, last = written.partition("...")
    return namespace.startswith(first) and namespace.endswith(last) if gap else written == namespace


def _after_quotation(text: str, place: int, *, is_victim: bool) -> tuple[str, int]:
    """Return what replaces a quotation that follows a pod's name, and where the text goes on.

    The pod's selectors, its own refusals and the API server's answers have names without their namespace.
    """
    if selector := _SELECTOR.match(text, place):
        return " keeps it out of ", selector.end()
    said = _QUOTES.match(text, place)
    if not (said or (is_victim and text.startswith(": ", place))):
        return "", place
    depth = 0
    for end in range(place, len(text)):
        if (depth := depth + (text[end] == "(") - (text[end] == ")")) < 0 and text.count("(", 0, place):
            return said[0] if said else "", end
    return said[0] if said else "", len(text)
