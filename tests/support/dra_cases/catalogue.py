"""The catalogue of what a pod can demand: cases by plugin. `tests/scheduling/catalogue/README.md` has the format."""

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml

from dra_builders.shorthand import Json, merged
from dra_builders.worlds import WORDS, manifests

FOLDER = Path(__file__).parents[2] / "scheduling" / "catalogue"
POD = "incoming"
"""The name of the pod that a case is about."""
Texts = str | tuple[str, ...]


class Step(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, rename="camel"):
    """The whole world at one moment, in shorthand, and what is expected of the plugin there."""

    world: Json
    fits: tuple[str, ...] | None = None
    refuses: Texts | dict[str, Texts] = {}
    rejects: Texts = ()
    skips: bool | None = None
    scores: dict[str, int] | None = None
    totals: dict[str, int] | None = None
    chooses: str = ""
    reasons: dict[str, int] | None = None
    wakes: bool | None = None

    @property
    def objects(self) -> tuple[Json, ...]:
        """The world as plain manifests, the incoming pod last."""
        pods = {**self.world.get("pods", {}), POD: self.world.get("pod", {})}
        nodes = self.world.get("nodes", {})
        return manifests(
            {
                **self.world,
                "namespaces": {"default": {}, **self.world.get("namespaces", {})},
                "nodes": {name: merged({"labels": {"host": name}}, said) for name, said in nodes.items()},
                "pods": {name: {"cpu": None, **said} for name, said in pods.items()},
            }
        )


class Entry(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, rename="camel"):
    """A case with its steps, or where else its lines are shown, or why they do not hold here."""

    plugin: str
    name: str = ""
    line: int | tuple[int, ...] = ()
    features: dict[str, bool] = {}
    settings: Json = {}
    steps: tuple[Step, ...] = ()
    shown_by: Texts = ()
    decided_otherwise: str = ""
    not_offered: str = ""

    @property
    def lines(self) -> tuple[int, ...]:
        """The numbers of the catalogue that it accounts for."""
        return (self.line,) if isinstance(self.line, int) else self.line

    @property
    def title(self) -> str:
        """The id of its test."""
        return " ".join((self.plugin, *map(str, self.lines), self.name))


@cache
def entries() -> tuple[Entry, ...]:
    """Return the entries of all files."""
    files = (yaml.load(path.read_text(), yaml.CSafeLoader) for path in sorted(FOLDER.glob("*.yaml")))
    return tuple(entry_of(case, file["plugin"], file.get("base", {})) for file in files for case in file["cases"])


def entry_of(case: Json, plugin: str, base: Json) -> Entry:
    """Return one entry of a file. Raises `ValueError` for an unknown word, and for an entry that claims nothing."""
    own = {key: value for key, value in case.items() if key in Entry.__struct_encode_fields__}
    rest = {key: value for key, value in case.items() if key not in own}
    try:
        entry = msgspec.convert({"plugin": plugin, **own, "steps": list(_steps(rest, base)) if rest else []}, Entry)
    except msgspec.ValidationError as error:
        raise ValueError(f"{plugin} {own}: {error}") from error
    expects = any(step != Step(world=step.world) for step in entry.steps)
    if not (expects or entry.shown_by or entry.decided_otherwise or entry.not_offered):
        raise ValueError(f"{entry.title}: expects nothing")
    return entry


def listed(texts: Texts) -> tuple[str, ...]:
    """Return one text or several as several."""
    return (texts,) if isinstance(texts, str) else texts


def _steps(case: Json, base: Json) -> Iterator[dict[str, Any]]:
    words, expected = _split({key: value for key, value in case.items() if key != "then"})
    world = {**base, **words}
    yield {"world": world, **expected}
    for step in case.get("then", []):
        words, expected = _split(step)
        world = merged(world, words)
        yield {"world": world, **expected}


def _split(step: Json) -> tuple[Json, Json]:
    words = {key: value for key, value in step.items() if key in WORDS or key == "pod"}
    return words, {key: value for key, value in step.items() if key not in words}
