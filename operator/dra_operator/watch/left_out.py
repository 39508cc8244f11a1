"""The names of the objects that a shard has dropped on arrival, by which it fetches those that it comes to need."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from itertools import chain, repeat, zip_longest
from sys import intern
from typing import NamedTuple

from dra_kube.resources import Kind
from dra_scheduling.model.ids import ObjectKey


class Omission(NamedTuple):
    """One dropped object. It is needed once one of its `places` is the shard's: a node, a pool or a job."""

    uid: str
    places: tuple[str, ...]


class LeftOut:
    """Omissions by kind and name. There are several for each object that the shard keeps, so they are plain texts."""

    def __init__(self) -> None:
        self._by_kind: defaultdict[Kind, dict[str, str]] = defaultdict(dict)
        self._counts: Counter[str] = Counter()

    def note(self, kind: Kind, key: ObjectKey, omission: Omission) -> None:
        """Remember an object in the place of whatever had its name."""
        self.forget(kind, key)
        self._by_kind[kind][_name(key)] = "\n".join((omission.uid, *omission.places))
        for place in omission.places:
            self._counts[intern(place)] += 1

    def forget(self, kind: Kind, key: ObjectKey, uid: str = "") -> None:
        """Forget the object of this name; with a UID, only if it has that."""
        known = self.get(kind, key)
        if known is not None and uid in {"", known.uid}:
            del self._by_kind[kind][_name(key)]
            for place in known.places:
                self._counts[place] -= 1
                if not self._counts[place]:
                    del self._counts[place]

    def get(self, kind: Kind, key: ObjectKey) -> Omission | None:
        """Return what is remembered under this name."""
        text = self._by_kind[kind].get(_name(key))
        return None if text is None else _omission(text)

    def keep_only(self, kind: Kind, uids: frozenset[str]) -> None:
        """Forget the objects of a kind that a whole list does not have."""
        for name in [name for name, text in self._by_kind[kind].items() if text.partition("\n")[0] not in uids]:
            self.forget(kind, _key(name))

    def has_any_at(self, place: str) -> bool:
        """Whether something is left out that belongs to the place."""
        return place in self._counts

    def places(self, prefix: str) -> list[str]:
        """Return the places with this prefix at which something is left out."""
        return [place for place in self._counts if place.startswith(prefix)]

    def at(self, places: Iterable[str]) -> Iterator[tuple[Kind, ObjectKey]]:
        """Yield what belongs to one of the places. It reads back to the oldest of those, so ask for many at once."""
        wanted = frozenset(places)
        missing = sum(self._counts[place] for place in wanted)
        newest_first = (zip(repeat(kind), reversed(texts.items())) for kind, texts in self._by_kind.items())
        for kind, (name, text) in filter(None, chain.from_iterable(zip_longest(*newest_first))):
            if not missing:
                return
            if found := wanted.intersection(text.split("\n")):
                missing -= len(found)
                yield kind, _key(name)


def _name(key: ObjectKey) -> str:
    return f"{key.namespace}/{key.name}"


def _key(name: str) -> ObjectKey:
    return ObjectKey(*name.split("/", 1))


def _omission(text: str) -> Omission:
    uid, *places = text.split("\n")
    return Omission(uid, tuple(places))
