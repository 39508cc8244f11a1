"""Today's tools on the product of a commit from before modules and names were moved."""

# names of other releases

import subprocess
import sys
from pathlib import Path

import pytest

from dra_checkout.other_commits import environment

EARLIER = {
    "binder/dra_binder/__init__.py": "",
    "binder/dra_binder/barrier.py": "from dra_binder.plan import standing\nLIMIT = 1\ndef limit(): return LIMIT",
    "binder/dra_binder/plan.py": "standing = 'renamed'\nkept = 'kept'",
    "scheduling/dra_scheduling/__init__.py": "",
    "scheduling/dra_scheduling/cycle/__init__.py": "",
    "scheduling/dra_scheduling/cycle/reporter.py": (
        "import typing\nclass CycleReporter(typing.Protocol): ...\nclass SilentReporter: ..."
    ),
    "scheduling/dra_simulator/__init__.py": "",
    "scheduling/dra_simulator/load.py": "read = 'of the earlier package'",
}


def run_on_earlier_tree(tree: Path, program: str) -> subprocess.CompletedProcess[str]:
    for name, text in EARLIER.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    command = [sys.executable, "-c", program]
    return subprocess.run(command, env=environment(tree), cwd=tree, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("program", "printed"),
    [
        ("from dra_binder.plan import kept; print(kept)", "kept"),
        ("from dra_binder.plan import binding_state; print(binding_state)", "renamed"),
        ("from dra_binder.plan import *; print(kept, binding_state)", "kept renamed"),
        ("from dra_binder.gang_barrier import LIMIT; print(LIMIT)", "1"),
        ("from dra_binder import gang_barrier as one; one.LIMIT = 2; print(one.limit())", "2"),
        ("from dra_scheduling.cycle.reporter import CycleReporter as One; print(One.__name__)", "SilentReporter"),
        ("from dra_cli.manifests.load import read; print(read)", "of the earlier package"),
    ],
)
def test_a_name_of_today_is_found_where_the_commit_has_it(tmp_path: Path, program: str, printed: str) -> None:
    ended = run_on_earlier_tree(tmp_path, program)

    assert (ended.stdout.strip(), ended.stderr) == (printed, "")


@pytest.mark.parametrize("program", ["from dra_kube.errors import ApiError", "import dra_kube"])
def test_what_the_commit_lacks_is_not_taken_from_this_tree(tmp_path: Path, program: str) -> None:
    ended = run_on_earlier_tree(tmp_path, program)

    assert ended.stderr.splitlines()[-1].startswith(("ImportError", "ModuleNotFoundError"))
