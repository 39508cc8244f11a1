"""Two programs carry `Decisions` out, and programs of earlier releases read them."""

import ast
from importlib import import_module
from pathlib import Path

import pytest

from dra_builders.values import pod
from dra_scheduling.cycle import decisions
from dra_scheduling.cycle.decisions import Decisions, EvictionRequest
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.eviction_events import EvictionCause

LEFT_OUT = {
    "dra_operator.roles.scheduler": {},
    "dra_cli.simulation": {
        "collisions": "Events; the evictions for them are in `stale`",
        "notices": "they become Events, which a simulation does not have",
    },
}
"""By the package that carries decisions out, the fields that it ignores, and why."""
THROUGH_PROPERTIES = {"outcomes": {"bind_groups", "conditions"}, "assignments": {"bind_groups"}}


def fields_read_in(package):
    files = Path(import_module(package).__file__).parent.rglob("*.py")
    nodes = (node for path in files for node in ast.walk(ast.parse(path.read_text())))
    read = {one.attr for one in nodes if isinstance(one, ast.Attribute) and ast.unparse(one.value) == "decisions"}
    return read.union(*(THROUGH_PROPERTIES.get(name, ()) for name in read))


@pytest.mark.parametrize("package", LEFT_OUT)
def test_every_field_of_decisions_is_handled_or_named_as_left_out(package):
    assert set(Decisions.__struct_fields__) - fields_read_in(package) == LEFT_OUT[package].keys()


def test_a_stale_gang_is_made_and_read_as_before():
    job, pods = JobKey("default", "g"), (pod("p"),)

    with pytest.warns(DeprecationWarning, match="deprecated|moved"):
        stale_gang = decisions.StaleGang
    with pytest.warns(DeprecationWarning, match="use cause"):
        (made,) = Decisions(stale=(stale_gang(job, pods, "why", reason="NeverReady"),)).stale
    with pytest.warns(DeprecationWarning, match="use cause"):
        assert (made.reason, stale_gang(job, pods, "why").reason) == ("NeverReady", "Stale")

    assert made == stale_gang(job, pods, "why", "NeverReady")
    assert made == EvictionRequest(job, pods, "why", EvictionCause.NEVER_READY)
