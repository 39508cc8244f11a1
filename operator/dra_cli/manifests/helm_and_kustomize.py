"""Helm charts and Kustomizations: their files are not the objects that a cluster gets."""

import os
import shlex
from collections.abc import Collection, Mapping
from pathlib import Path

from dra_cli.manifests.documents import documents
from dra_cli.manifests.file_text import text_of
from dra_cli.manifests.syntax_errors import BrokenTextError
from dra_reports.text.problems import InputProblem

KUSTOMIZE = "kustomize.config.k8s.io/"
KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
LISTS = ("resources", "bases")
WITHOUT_EFFECT = frozenset(
    {"apiVersion", "kind", "metadata", "images", "configMapGenerator", "secretGenerator", "generatorOptions", *LISTS}
)
"""Fields of a Kustomization that change nothing that a scheduler reads."""


def unrendered_folder(folder: str, names: Collection[str], root: str) -> InputProblem | None:
    """Return why the files of a folder with these entries, at or below `root`, cannot be read as they are."""
    if "Chart.yaml" in names and ("templates" in names or "charts" in names):
        message = f"expected manifests, got a Helm chart: {_piped('helm template', folder)}"
        return InputProblem(folder, "folder", "-", message)
    for file in (str(Path(folder) / name) for name in KUSTOMIZATIONS if name in names):
        try:
            content = next(documents(text_of(file)), None)
        except BrokenTextError as error:
            return InputProblem(file, "Kustomization", error.place, error.message)
        if isinstance(content, Mapping) and (field := _first_with_effect(content, folder, root)):
            return not_applied(file, f"$.{field}")
    return None


def is_kustomization(file: str, document: object) -> bool:
    """Whether the document is one for kustomize, which may leave out its kind."""
    version = document.get("apiVersion") if isinstance(document, Mapping) else None
    return Path(file).name in KUSTOMIZATIONS if version is None else str(version).startswith(KUSTOMIZE)


def not_applied(file: str, path: str = "$") -> InputProblem:
    """Return the problem that a Kustomization is."""
    remedy = _piped("kubectl kustomize", str(Path(file).parent))
    message = f"expected manifests, got a Kustomization, whose patches and other changes are not applied: {remedy}"
    return InputProblem(file, "Kustomization", path, message)


def _first_with_effect(content: Mapping[str, object], folder: str, root: str) -> str:
    for field, value in content.items():
        if value and field not in WITHOUT_EFFECT:
            return field
        if field in LISTS and isinstance(value, list) and not all(_is_read(folder, str(one), root) for one in value):
            return field
    return ""


def _is_read(folder: str, resource: str, root: str) -> bool:
    path = os.path.abspath(Path(folder) / resource)  # noqa: PTH100  links are not to be followed
    return os.path.lexists(path) and Path(path).is_relative_to(os.path.abspath(root))  # noqa: PTH100


def _piped(command: str, folder: str) -> str:
    return f"pipe `{command} {shlex.quote(folder)}` into this command, with `-` as the file"
