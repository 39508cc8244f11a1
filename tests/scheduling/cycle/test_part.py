"""A part hears of each kind that its code asks for, and of a new leader."""

import ast
import inspect
import textwrap

import pytest

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.events import LeadershipChanged
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.part import INTERESTS, LoopPart, LoopParts, hears
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.victims.settings import EvictionSettings

EVERY_PART = SchedulerSettings(
    cooldown_seconds=1,
    plan=PlanSettings(),
    disruption_seconds=1,
    patience_seconds=1,
    eviction=EvictionSettings(fault_taints=frozenset({"xid"})),
)
PARTS = Scheduler(EVERY_PART)._hooks.all  # noqa: SLF001
HOOKS = [hook for part in PARTS for hook in (part.before_change, part.after_change) if hook.__func__ in INTERESTS]
THE_OBJECT = {"change", "change.value", "change.before", "value", "before"}


def kinds_asked_for(method):
    """Return the kinds that the method tests for, or one that it passes the object to."""
    names, found = method.__globals__ | {"self": method.__self__}, set()

    def value_of(node):
        return eval(ast.unparse(node), names)  # noqa: S307  our own source

    for node in ast.walk(ast.parse(textwrap.dedent(inspect.getsource(method)))):
        match node:
            case (
                ast.Call(ast.Name("isinstance"), [_, kinds])
                | ast.MatchClass(kinds)
                | ast.Compare(ast.Call(ast.Name("type")), _, [kinds])
            ):
                found |= {one.model for one in REGISTRY if issubclass(one.model, value_of(kinds))}
            case ast.Call(called, arguments) if THE_OBJECT.intersection(map(ast.unparse, arguments)):
                for one in (called.body, called.orelse) if isinstance(called, ast.IfExp) else (called,):
                    if ast.unparse(one).startswith("self.") and inspect.ismethod(value_of(one)):
                        found |= kinds_asked_for(value_of(one))
    return found


def unheard(hook):
    interest = INTERESTS[hook.__func__]
    return {kind for kind in kinds_asked_for(hook) if not interest.covers(kind, is_foreign=False, is_waking=False)}


@pytest.mark.parametrize("hook", HOOKS, ids=lambda hook: hook.__qualname__)
def test_a_hook_hears_of_each_kind_that_it_asks_for(hook) -> None:
    assert unheard(hook) == set()


@pytest.mark.parametrize(
    "kind",
    [type(one) for one in PARTS if type(one).set_leading is not LoopPart.set_leading],
    ids=lambda one: one.__name__,
)
def test_no_override_keeps_a_new_leader_from_a_part(kind, monkeypatch) -> None:
    heard = []
    monkeypatch.setattr(kind, "set_leading", lambda *_, is_leading: heard.append(is_leading))

    Scheduler(EVERY_PART).observe(LeadershipChanged(is_leading=True), 0)

    assert heard == [True]


class Forgetful(LoopPart):
    @hears(Pod, foreign=False)
    def after_change(self, change, wake):
        self.note(change.value)

    def note(self, value):
        return isinstance(value, Pod | Node)


class Heir(Forgetful):
    def after_change(self, change, wake):
        return ClusterEvent.NOTHING


def test_a_kind_that_only_a_helper_asks_for_is_found() -> None:
    assert unheard(Forgetful().after_change) == {Node}


def test_a_hook_that_names_no_kinds_hears_of_everything() -> None:
    named, heir = Forgetful(), Heir()
    parts = LoopParts(named, heir)

    assert parts.for_change(Pod, False, False).after == (named.after_change, heir.after_change)  # noqa: FBT003
    assert parts.for_change(Pod, True, False).after == (heir.after_change,)  # noqa: FBT003
    assert parts.for_change(Node, False, True).after == (heir.after_change,)  # noqa: FBT003
