"""Each module and top-level name of each release resolves, but for those that README.md lists as gone."""

import json
import re
import subprocess
import sys
from itertools import groupby
from pathlib import Path

import pytest

from dra_releases import top_level
from dra_releases.offers import RELEASES, opened

PAGE = "tests/releases/README.md"
WHOLE = " (whole module)"


def listed_as_gone():
    text = (Path(__file__).parents[2] / PAGE).read_text()
    block = re.search(r"^### Names that are gone$.*?^```text\n(.*?)^```", text, re.MULTILINE | re.DOTALL)[1]
    for head, _, names in (row.partition(":") for row in block.splitlines()):
        module = head.removesuffix(WHOLE)
        yield from [module] * (module != head)
        yield from (f"{module}:{name}" for name in names.split())


def as_listed(found):
    """Modules and names in the form of the README's list, a line for each module."""
    for module, parts in groupby(sorted(one.partition(":") for one in found), lambda parts: parts[0]):
        names = [name for *_, name in parts]
        yield f"{module}{WHOLE * ('' in names)}: {' '.join(filter(None, names))}"


def lost_of(releases):
    command = [sys.executable, "-P", top_level.__file__, "lost"]
    ended = subprocess.run(command, input=json.dumps(releases), stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(ended.stdout)


def test_the_names_that_are_lost_are_those_that_the_readme_lists():
    lost, listed = lost_of({one: opened(one, "modules.json") for one in RELEASES}), set(listed_as_gone())
    advice = "Give each a row in moved.txt; a module that stays also needs keep_old_names"
    faults = {f"Lost of {release}. {advice}:": set(names) - listed for release, names in lost.items()}
    faults[f"Listed as gone in {PAGE}, but they resolve, or no release had them:"] = listed.difference(*lost.values())

    # Not an assertion, whose report would be cut short.
    if lines := [line for title, found in faults.items() if found for line in ("", title, *as_listed(found))]:
        pytest.fail("\n".join(lines), pytrace=False)


def test_a_lost_module_a_lost_name_and_a_module_in_its_place_are_reported():
    modules = {"json": ["dumps", "decoder", "nothing"], "json.nowhere": ["a", "b"]}

    assert list(as_listed(top_level.lost(modules))) == ["json: decoder nothing", "json.nowhere (whole module): a b"]
