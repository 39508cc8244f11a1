"""What a user may list."""

from dataclasses import dataclass
from typing import NamedTuple

from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.wire import KubernetesObject

Kind = type[KubernetesObject]


@dataclass(frozen=True, slots=True)
class ReadRights:
    """The kinds that a user may list `everywhere`, and the `local` pairs of kind and namespace. The rest is denied."""

    everywhere: frozenset[Kind] = frozenset()
    local: frozenset[tuple[Kind, str]] = frozenset()

    def allows(self, kind: Kind, namespace: str) -> bool:
        """Whether the objects of this kind in this namespace may be shown."""
        return kind in self.everywhere or (kind, namespace) in self.local

    @property
    def is_complete(self) -> bool:
        """Whether nothing is hidden."""
        return self.everywhere.issuperset(KIND_OF)


class Visitor(NamedTuple):
    """A user of a shared view, by the name that the API server knows."""

    name: str
    rights: ReadRights


class ReviewScope(NamedTuple):
    """The namespaced kinds and the namespaces that are worth a review, because they have had something to show."""

    kinds: frozenset[Kind]
    namespaces: frozenset[str]


class NotAdmittedError(Exception):
    """A request gets no page, only this text and `status`."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status = status
