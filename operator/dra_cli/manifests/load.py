"""Files, folders and standard input to manifests: what was found, and what cannot be used."""

import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec

from dra_cli.manifests.documents import DUMPED_AT as DUMPED_AT  # noqa: PLC0414  exported
from dra_cli.manifests.documents import BrokenTextError, documents
from dra_cli.manifests.file_text import STANDARD_INPUT as STANDARD_INPUT  # noqa: PLC0414  exported
from dra_cli.manifests.file_text import text_of
from dra_cli.manifests.helm_and_kustomize import is_kustomization, not_applied, unrendered_folder
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.server_versions import ServerVersion, version_named
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.metadata.format_versions import format_problems
from dra_scheduling.wire import KubernetesObject

SERVER_VERSION = "dra-scheduler.dev/kubernetes-version"
STORED_FILE = "cluster"
MOST_WARNINGS = 20
EXPECTED_TIME = "expected a time such as 2026-02-03T04:05:06Z (RFC 3339)"
TABLE_ADVICE = "a table of jobs is played by `dra simulate CLUSTER --jobs TABLE`"
SUFFIXES = frozenset({".yaml", ".yml", ".json"})


class Manifest(msgspec.Struct, frozen=True, kw_only=True):
    """One Kubernetes object as it was written, its file, and its place there, such as `document 3`."""

    file: str
    raw: Mapping[str, object]
    place: str = ""


class RawManifests(msgspec.Struct, frozen=True, kw_only=True):
    """The manifests of all files, as written. `others` counts documents of folders that are no Kubernetes objects.

    `now` is the time of the latest dump among them (RFC 3339, UTC), empty where none says when it was made.
    `warnings` are about text that kubectl reads, too, but hardly as it was meant. `stored` are the objects of a
    cluster, which count as if they stood in a dump called `cluster`. `server_version` is the newest that a dump names.
    """

    manifests: tuple[Manifest, ...] = ()
    problems: tuple[InputProblem, ...] = ()
    others: int = 0
    now: str = ""
    warnings: tuple[InputProblem, ...] = ()
    stored: Sequence[KubernetesObject] = ()
    server_version: ServerVersion | None = None


_Found = Manifest | InputProblem | str | ServerVersion | None


def load(paths: Sequence[str]) -> RawManifests:
    """Return the objects of these files, folders (recursively) and standard input (`-`), in a fixed order.

    Nothing is raised for what is wrong with the input: a problem of one file says nothing about the next.
    """
    warnings: list[InputProblem] = []
    return _loaded([item for path in paths for item in _everything_in(path, warnings)], warnings)


def load_text(file: str, text: str) -> RawManifests:
    """Return the objects of a file whose text has been read already, as that of a pipe can be only once."""
    warnings: list[InputProblem] = []
    found: list[_Found] = []
    try:
        for place, document in _documents_of(file, warnings, text):
            found += _contents(file, place, document)
    except UnusableInputError as error:
        found += error.problems
    return _loaded(found, warnings)


def _loaded(found: list[_Found], warnings: list[InputProblem]) -> RawManifests:
    return RawManifests(
        manifests=tuple(item for item in found if isinstance(item, Manifest)),
        problems=tuple(item for item in found if isinstance(item, InputProblem)),
        others=found.count(None),
        now=max((item for item in found if isinstance(item, str)), default=""),
        warnings=tuple(warnings),
        server_version=max(
            (item for item in found if isinstance(item, tuple) and not isinstance(item, InputProblem)), default=None
        ),
    )


def followed_by(first: RawManifests, later: RawManifests) -> RawManifests:
    """Return the first input with the manifests of further files after its own."""
    return msgspec.structs.replace(
        first,
        manifests=(*first.manifests, *later.manifests),
        problems=(*first.problems, *later.problems),
        others=first.others + later.others,
        warnings=(*first.warnings, *later.warnings),
    )


def moment_of(value: object) -> str:
    """Return a time in UTC and whole seconds (RFC 3339), empty for a value that is no text of one."""
    seconds = seconds_of(value) if isinstance(value, str) else 0.0
    return time_of(seconds) if seconds else ""


def _everything_in(path: str, warnings: list[InputProblem]) -> Iterator[_Found]:
    """Yield objects, problems, times and versions of dumps, and None for a document that nobody meant."""
    is_empty = True
    # A folder holds files that nobody meant, such as the values of a Helm chart.
    is_folder = path != STANDARD_INPUT and os.path.isdir(path)  # noqa: PTH112  Path("") is "."
    for file in _files(path) if is_folder else (path,):
        if isinstance(file, InputProblem):
            is_empty = False
            yield file
            continue
        try:
            for place, document in _documents_of(file, warnings):
                is_empty = False
                if is_folder and _is_something_else(document):
                    yield None
                elif not is_folder and is_kustomization(file, document):
                    yield not_applied(file)
                elif _is_table(file, document):
                    yield InputProblem(file, place, "$", f"expected objects, got a table: {TABLE_ADVICE}")
                else:
                    yield from _contents(file, place, document)
        except UnusableInputError as error:
            is_empty = False
            yield from error.problems
    if is_empty:
        # An earlier command of a pipe may have failed, or a name be wrong: that must not look as if all were well.
        yield InputProblem(file=path, object="input", path="-", message="expected at least one object, as YAML or JSON")


def _files(path: str) -> Iterator[str | InputProblem]:
    for folder, folders, names in os.walk(path):
        if (problem := unrendered_folder(folder, {*folders, *names}, path)) is not None:
            folders.clear()
            yield problem
            continue
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        for name in sorted(names):
            if Path(name).suffix in SUFFIXES and not name.startswith("."):
                yield str(Path(folder) / name)


def _documents_of(file: str, warnings: list[InputProblem], text: str | None = None) -> Iterator[tuple[str, object]]:
    part, most = "file", len(warnings) + MOST_WARNINGS

    def warn(place: str, message: str) -> None:
        if len(warnings) < most:
            warnings.append(InputProblem(file, part, place, message))

    try:
        text, part = text_of(file) if text is None else text, "document 1"
        for following, document in enumerate(documents(text, warn), start=2):
            yield part, document
            part = f"document {following}"
    except BrokenTextError as error:
        raise UnusableInputError(InputProblem(file, part, error.place, error.message)) from error
    except MemoryError as error:
        message = "expected a file that fits in the memory of this process"
        raise UnusableInputError(InputProblem(file, part, "-", message)) from error


def _is_something_else(document: object) -> bool:
    return not isinstance(document, Mapping) or not ("kind" in document or "metadata" in document)


def _is_table(file: str, document: object) -> bool:
    """Whether this is a CSV or the output of `sacct`, which YAML takes for one long text."""
    return isinstance(document, str) and (file.lower().endswith((".csv", ".tsv")) or document.startswith("JobID|"))


def _contents(file: str, place: str, document: object) -> Iterator[_Found]:
    """Yield the objects of a document, and of a dump its time and the version of its cluster."""
    metadata = document.get("metadata") if isinstance(document, Mapping) and document.get("kind") == "List" else None
    notes = metadata.get("annotations") if isinstance(metadata, Mapping) else None
    written = notes.get(DUMPED_AT) if isinstance(notes, Mapping) else None
    if written is not None:
        path = f'$.metadata.annotations["{DUMPED_AT}"]'
        yield moment_of(written) or InputProblem(file, f"{place}, List", path, EXPECTED_TIME)
    if isinstance(notes, Mapping) and SERVER_VERSION in notes:
        path, version = f'$.metadata.annotations["{SERVER_VERSION}"]', notes[SERVER_VERSION]
        problem = InputProblem(file, f"{place}, List", path, "expected a version such as v1.38")
        yield (isinstance(version, str) and version_named(version)) or problem
    yield from _objects(file, place, document)


def _objects(file: str, place: str, document: object) -> Iterator[Manifest | InputProblem]:
    """Yield the object, or the objects of a list of any kind (`List`, `PodList`; a list may hold lists)."""
    if not isinstance(document, Mapping):
        message = f"expected an object with apiVersion and kind, got {type(document).__name__}"
        yield InputProblem(file, place, "$", message)
        return
    kind, metadata = document.get("kind"), document.get("metadata")
    notes = metadata.get("annotations") if isinstance(metadata, Mapping) else None
    if too_new := list(format_problems(notes) if isinstance(notes, Mapping) else ()):
        yield from (InputProblem(file, f"{place}, {kind}", *one) for one in too_new)
        return
    if not (isinstance(kind, str) and kind.endswith("List") and "items" in document and "spec" not in document):
        yield Manifest(file=file, raw=document, place=place)
        return
    items = document["items"] or []
    if not isinstance(items, list):
        yield InputProblem(file, f"{place}, {kind}", "$.items", f"expected a list, got {type(items).__name__}")
        return
    # The API server leaves kind and version out of the items of a typed list.
    implied = {"apiVersion": document.get("apiVersion"), "kind": kind.removesuffix("List")} if kind != "List" else {}
    for number, item in enumerate(items):
        complete = {**implied, **item} if isinstance(item, Mapping) else item
        yield from _objects(file, f"{place}, {kind}, $.items[{number}]", complete)
