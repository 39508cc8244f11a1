"""Input files as the objects of a cluster, with the time and the settings that their head names."""

import io
import os
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from contextlib import redirect_stderr, suppress
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from dra_checkout import ROOT
from dra_cli.arguments import parser
from dra_cli.emulation.complete import complete
from dra_cli.emulation.gang_labels import is_custom_workload
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import SUFFIXES, load
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import SIMULATED_SETTINGS, given_settings
from dra_scheduling.settings.table import SCHEDULING_SETTINGS, SchedulingOptions

FAULTS = Path(os.environ.get("DRA_FAULTS", ROOT.parent / "shared" / "corpus" / "faults"))
"""A collection of inputs that were once answered wrongly. It is no part of the project, and may be missing."""
MOST_OBJECTS = 600
COMMAND = re.compile(r"^#\s+(?:Run: )?(?:\w+=\w+ )?dra ([^;\n]*)", re.MULTILINE)
BOOLEAN_NAME = re.compile(rb"\bname: ([yn])(?=[,}\n])")
FLAGS = {one.flag: one.default != "false" for one in SCHEDULING_SETTINGS if one.field in SIMULATED_SETTINGS}
"""Whether each takes a value."""
FLAGS["--now"] = True
command_line = cache(lambda: parser("dra"))


class UnplayableError(Exception):
    """The input cannot be played, for the reason in the message."""


class Input(NamedTuple):
    manifests: LoadedManifests
    custom_workloads: Sequence[Mapping]
    """As they are written. Of those without a pod template, `manifests` has only what was derived."""
    environment: Mapping[str, str]
    """The operator's variables that differ from their defaults."""


def files_in(*paths: Path) -> list[Path]:
    """Return the files of manifests among these paths and below them."""
    found = (one for path in paths for one in (sorted(path.rglob("*")) if path.is_dir() else (path,)))
    return [one for one in found if one.suffix in SUFFIXES]


def read_input(paths: Sequence[Path], flags: Sequence[str] = (), most_objects: int = MOST_OBJECTS) -> Input:
    """Return what the files hold, with the files and flags of the command at the head of the last. `flags` win.

    Raises `UnplayableError`.
    """
    words = _head(paths[-1])
    beside = (folder / word for word in words if Path(word).suffix in SUFFIXES for folder in (paths[-1].parent, ROOT))
    files = list(map(str, dict.fromkeys((*(one for one in beside if one.is_file()), *paths))))
    with TemporaryDirectory() as folder:
        loaded = load([_with_quoted_names(Path(one), Path(folder, f"{at}.yaml")) for at, one in enumerate(files)])
    named = [word for flag in _setting_flags(words) if _is_accepted(flag) for word in flag]
    arguments = command_line().parse_args(["simulate", *files, *named, *flags])
    given = given_settings(with_dumped_settings(arguments, loaded))
    manifests = complete(loaded, now=arguments.now, settings=simulated_settings(**given), most_pods=most_objects)
    for problem in manifests.problems:
        # Of other faulty inputs a cluster would hold the rest.
        if not manifests.objects or f"at most {most_objects} pods" in problem.message:
            raise UnplayableError(f"{'too large' if manifests.objects else 'refused'}: {problem.message}")
    if len(manifests.objects) > most_objects:
        raise UnplayableError(f"too large: {len(manifests.objects)} objects, more than {most_objects}")
    options, defaults = SchedulingOptions(**given), SchedulingOptions()
    changed = (one for one in SCHEDULING_SETTINGS if one.text_in(options) != one.text_in(defaults))
    custom = [one.raw for one in loaded.manifests if is_custom_workload(one.raw)]
    return Input(manifests, custom, {one.variable: one.text_in(options) for one in changed})


def _with_quoted_names(path: Path, copy: Path) -> str:
    """Return the file to read. PyYAML wrote some, and puts no quotes around a name that is a boolean to kubectl."""
    text, count = BOOLEAN_NAME.subn(rb"name: '\1'", path.read_bytes() if path.is_file() else b"")
    if count:
        copy.write_bytes(text)
    return str(copy if count else path)


def _head(path: Path) -> list[str]:
    found = COMMAND.search(path.read_text(encoding="utf-8", errors="replace"))
    try:
        return shlex.split(found[1]) if found else []
    except ValueError:
        # It is a sentence about a command.
        return []


def _setting_flags(words: Sequence[str]) -> Iterator[Sequence[str]]:
    for at, word in enumerate(words):
        if word.partition("=")[0] in FLAGS:
            yield words[at : at + 1 + FLAGS.get(word, False)]


def _is_accepted(flag: Sequence[str]) -> bool:
    """Some heads show a value that is to be refused."""
    with suppress(SystemExit), redirect_stderr(io.StringIO()):
        return bool(command_line().parse_args(["simulate", "-", *flag]))
    return False
