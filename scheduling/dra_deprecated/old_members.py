"""Arguments and attributes that have been renamed, and tuples that have become structs."""

import warnings
from collections.abc import Callable, Collection, Iterator
from functools import partial, partialmethod, wraps
from operator import attrgetter
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar, cast

import msgspec

P = ParamSpec("P")
R = TypeVar("R")


def warn(owner: str, old: str, new: str, stacklevel: int = 2) -> None:
    """Tell the caller of the caller what to use instead."""
    warnings.warn(f"{old} of {owner} is deprecated: use {new}", DeprecationWarning, stacklevel=stacklevel + 1)


def _renamed(owner: str, keywords: dict[str, Any], old: str, new: str) -> None:
    if new in keywords:
        raise TypeError(f"{owner} got both {old} and {new}")
    warn(owner, old, new, 3)
    keywords[new] = keywords.pop(old)


def old_arguments(**renames: str) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Let a function take keywords by their old names, given as `old="new"`. This costs a call: not for hot paths."""

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        @wraps(function)
        def call(*args: P.args, **keywords: P.kwargs) -> R:
            if not keywords:
                return function(*args, **keywords)
            for old in renames.keys() & keywords.keys():
                _renamed(function.__qualname__, keywords, old, renames[old])
            return function(*args, **keywords)

        vars(call)["old_arguments"] = renames
        return call

    return decorate


class OldAttribute:
    """The old name of an attribute or method. `new` may be a dotted path; `read` gives its value the old form."""

    def __init__(self, new: str, read: Callable[[Any], object] | None = None) -> None:
        self.new, self._read, self._name = new, read, ""

    def __set_name__(self, _: type, name: str) -> None:
        self._name = name

    def __get__(self, instance: object, owner: type) -> Any:  # noqa: ANN401  whatever the new one is
        if instance is None:
            return self
        warn(owner.__name__, self._name, self.new)
        value = attrgetter(self.new)(instance)
        return value if self._read is None else self._read(value)


class OldKeywords(msgspec.StructMeta):
    """The metaclass of a struct that can be made with the names of its `OldAttribute`s, too."""

    @property
    def old_arguments(cls) -> dict[str, str]:  # noqa: N805  a metaclass
        """The new name of each old field."""
        return {name: one.new for name, one in vars(cls).items() if isinstance(one, OldAttribute)}

    def __call__(cls, *args: object, **keywords: object) -> Any:  # noqa: ANN401, N805  makes any struct
        """Make the struct."""
        for old in keywords.keys() - cls.__struct_fields__:
            if isinstance(one := getattr(cls, old, None), OldAttribute):
                _renamed(cls.__name__, keywords, old, one.new)
        return super().__call__(*args, **keywords)


def without_old_keywords(struct: Callable[P, R]) -> Callable[P, R]:
    """Return the constructor of a struct as it is without `OldKeywords`, for hot paths."""
    return cast("Callable[P, R]", partial(msgspec.StructMeta.__call__, cast("type", struct)))


def as_names(given: Collection[str]) -> frozenset[str]:
    """Return scheduler names as a set, also where they are one string, as they once were."""
    return frozenset({given} if isinstance(given, str) else given)


class OldTuple(msgspec.Struct, frozen=True, gc=False):
    """The base of a struct that was a named tuple. It still is unpacked, indexed and copied like one."""

    if not TYPE_CHECKING:
        # Without it, each test for None by truth would call `__len__`, which is written in Python.
        __bool__ = True.__bool__
        _replace = partialmethod(msgspec.structs.replace)
        _asdict = partialmethod(msgspec.structs.asdict)
        _fields = OldAttribute("__struct_fields__")

        def __iter__(self) -> Iterator[object]:
            return iter(msgspec.structs.astuple(self))

        def __len__(self) -> int:
            return len(self.__struct_fields__)

        def __getitem__(self, index: int | slice) -> object:
            return msgspec.structs.astuple(self)[index]
