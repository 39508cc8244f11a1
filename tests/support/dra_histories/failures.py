"""Finds what a plan breaks, makes the plan as small as that allows, and tells its history."""

import traceback
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import groupby

from dra_histories.blocked_plans import BLOCK
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import violations
from dra_histories.checker.promise.reader import Promise, as_invariant
from dra_histories.plans import TRAIN, Plan, Wish
from dra_histories.play import play

CRASH = "crash"
MOST_LINES = 70
Judged = tuple[ev.History, list[ev.Violation]]


def with_promise(history: ev.History, waited: Counter | None = None) -> list[ev.Violation]:
    """Return the first violation of each invariant, the promise of quotas among them."""
    found = violations(history, waited)
    if first := next(Promise().findings(history), None):
        invariant, text = as_invariant((first.invariant, first.text))
        found.append(ev.Violation(invariant, first.time, text))
    return found


def judged(plan: Plan, waited: Counter | None = None, check: Callable = with_promise) -> Judged:
    try:
        history = play(plan)
    except Exception:  # noqa: BLE001  one history is not to end a long run
        return [], [ev.Violation(CRASH, 0, traceback.format_exc(limit=-4).strip())]
    return history, check(history, waited)


def shrunk(plan: Plan, invariant: str, judge: Callable[[Plan], Judged] = judged) -> Plan:
    """Return a plan that breaks the same invariant, and from which nothing more can be left out."""
    position, futile = 0, 0
    while futile < len(candidates := list(_smaller(plan))):
        candidate = candidates[position % len(candidates)]
        if _defines_its_models(candidate) and any(one.invariant == invariant for one in judge(candidate)[1]):
            plan, futile = candidate, 0
        else:
            position, futile = position + 1, futile + 1
    return plan


def story(plan: Plan, invariant: str, judge: Callable[[Plan], Judged] = judged) -> str:
    """Return the history up to the violation, a line for what happens at once."""
    history, found = judge(plan)
    violation = next(one for one in found if one.invariant == invariant)
    lines = [_fields(one) for one in plan.wishes] + [
        str(one) for one in plan.steps if invariant == CRASH or one.verb == BLOCK
    ]
    before = [(time, one) for time, one in history if time <= violation.time and not isinstance(one, ev.Submitted)]
    if plan.is_real_size:
        # The wishes tell where the first work runs.
        placed = {one.name for one in plan.wishes if one.places}
        filled = max(one.time for one in plan.steps if one.target in placed and one.verb == "submit")
        before = [(time, one) for time, one in before if not 0 < time <= filled]
    for (time, kind), run in groupby(before, key=lambda entry: (entry[0], type(entry[1]))):
        lines.append(f"{time:7.1f}s {kind.__name__:9} {', '.join(told(event) for _, event in run)}")
    if len(lines) > MOST_LINES and not plan.is_real_size:
        lines[MOST_LINES - 20 : -20] = ["    ..."]
    return "\n".join([*lines, f"{violation.time:7.1f}s breaks '{invariant}': {violation.text}"])


def _smaller(plan: Plan) -> Iterator[Plan]:
    for wish in plan.wishes:
        steps = tuple(one for one in plan.steps if one.target != wish.name)
        yield plan._replace(wishes=_without(plan.wishes, wish), steps=steps)
    yield from (plan._replace(steps=_without(plan.steps, one)) for one in plan.steps if one.verb != "submit")
    yield from (plan._replace(nodes=_without(plan.nodes, one)) for one in plan.nodes if plan.nodes[1:])
    named = {*(one.queue for one in plan.wishes), *(one.parent for one in plan.queues), *(s.target for s in plan.steps)}
    yield from (plan._replace(queues=_without(plan.queues, one)) for one in plan.queues if one.name not in named)
    for field, fixed in (
        ("wishes", {"queue", "size", "has_claims", "every", "run_time", "cpus"}),
        ("queues", {"parent"}),
        ("nodes", {"model"}),
    ):
        values = getattr(plan, field)
        for value in values:
            for name, default in _defaults(plan, value).items():
                if (
                    (name not in fixed or _is_free(value, name))
                    and getattr(value, name) != default
                    and not _is_system_class(value, name)
                ):
                    plainer = value._replace(**{name: default})
                    yield plan._replace(**{field: tuple(plainer if one is value else one for one in values)})


def _defaults(plan: Plan, value) -> dict:
    has_no_class = isinstance(value, Wish) and TRAIN not in plan.optional_classes
    return value._field_defaults | ({"priority": ""} if has_no_class else {})


def _defines_its_models(plan: Plan) -> bool:
    """Whether each model that a queue names has a definition that finds all its GPUs."""
    entries = [one for queue in plan.queues for one in queue.models]
    of_plugins = {one.model for one in plan.nodes if not one.has_dra}
    defined = {
        one.name for one in entries if one.defined_by == ev.BY_LABEL or (one.defined_by and one.name not in of_plugins)
    }
    return defined >= {one.name for one in entries}


def _is_free(value, name: str) -> bool:
    """Whether the field means nothing to the others: a fraction needs its claim, and a stream its times."""
    if name == "has_claims":
        return value.gpus >= 1 and not value.is_mig
    if name == "cpus":
        return bool(value.gpus)
    return name == "run_time" and value.kind != "Stream"


def _is_system_class(value, name: str) -> bool:
    return isinstance(value, Wish) and value.kind == "System" and name == "priority"


def _without(values: tuple, value) -> tuple:
    return tuple(one for one in values if one is not value)


def _fields(value) -> str:
    """Return the name, and the fields that differ from their defaults."""
    pairs = list(value._asdict().items())
    rest = (f"{name}={one}" for name, one in pairs[1:] if one != value._field_defaults.get(name))
    return " ".join([str(pairs[0][1]), *rest])


def told(event: ev.Event) -> str:
    match event:
        case ev.Created():
            return f"{event.pod}({event.gpus})"
        case ev.Bound() | ev.Nominated():
            return f"{event.pod}@{event.node or 'nowhere'}"
        case ev.Evicted():
            return f"{event.pod} ({event.reason}{event.preemptor and ' for '}{event.preemptor})"
        case ev.Held():
            reserved = (f"{node}:{'+'.join(pods[:1])}" for node, pods in event.reserved)
            return " ".join([*reserved, *(f"{one.node}:place({one.gpus:g})" for one in event.places)])
        case ev.Acted():
            return f"{event.verb} {event.target}"
        case _:
            return _fields(event)
