"""How many nodes of a NodePool may be taken away at once: the smallest of its budgets that count now."""

from datetime import UTC, datetime
from functools import lru_cache

import msgspec

from dra_scheduling.basics.times import duration_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import DisruptionBudget, NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import INITIALIZED, READY

WHOLE = 100
NAMES = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
DAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
FIELDS = 5
MINUTE, HOUR, DAY = 60, 3_600, 86_400
LONGEST_WALK = 366


class Schedule(msgspec.Struct, frozen=True, kw_only=True):
    """The minutes, hours, days and months on which something begins. Days of the week count from Sunday as 0.

    A schedule in cron's notation: five fields in UTC, or a name such as `@daily`.
    """

    minutes: frozenset[int]
    hours: frozenset[int]
    days: frozenset[int]
    months: frozenset[int]
    weekdays: frozenset[int]
    any_day: bool
    any_weekday: bool

    def is_on(self, month: int, day: int, weekday: int) -> bool:
        """Whether something begins on the day. If days of both kinds are named, one of them is enough, as in cron."""
        if month not in self.months:
            return False
        by_date, by_week = day in self.days, weekday in self.weekdays
        return by_date and by_week if self.any_day or self.any_weekday else by_date or by_week


class Tally(msgspec.Struct, frozen=True):
    """How many nodes a pool has, and how many of them are going or not ready."""

    nodes: int = 0
    disrupted: int = 0


def tallies(cluster: Cluster) -> dict[str, Tally]:
    """Return the tally of every pool that has nodes. A node counts once it is initialized."""
    found: dict[str, Tally] = {}
    for claim in cluster.inventory.claims.values():
        if claim.holds(INITIALIZED):
            pool = claim.metadata.labels.get(NODE_POOL_LABEL, "")
            before = found.get(pool, Tally())
            found[pool] = Tally(before.nodes + 1, before.disrupted + _is_disrupted(cluster, claim))
    return found


def allowed(pool: NodePool, reason: str, tally: Tally, now: float) -> int:
    """Return how many more nodes of the pool may go for this reason; `now` is in seconds since 1970.

    A percentage is of all nodes, rounded up. Nodes that go or are not ready use the budget up. A budget that cannot be
    read allows nothing.
    """
    budgets = (one for one in pool.spec.disruption.budgets if not one.reasons or reason in one.reasons)
    most = min((_value(budget, tally.nodes) for budget in budgets if _is_active(budget, now)), default=tally.nodes)
    return max(most - tally.disrupted, 0)


def _is_active(budget: DisruptionBudget, now: float) -> bool:
    if not budget.schedule and not budget.duration:
        return True
    schedule, duration = schedule_of(budget.schedule), duration_of(budget.duration)
    # What nobody can read is taken for always.
    return schedule is None or duration is None or is_open(schedule, duration, now)


def _value(budget: DisruptionBudget, nodes: int) -> int:
    text = budget.nodes.strip()
    is_readable = not budget.schedule or schedule_of(budget.schedule) is not None
    number = text.removesuffix("%")
    if not is_readable or not number.isdecimal() or bool(budget.schedule) != bool(budget.duration):
        return 0
    return -(-nodes * int(number) // WHOLE) if text.endswith("%") else int(number)


def _is_disrupted(cluster: Cluster, claim: NodeClaim) -> bool:
    ready = claim.condition(READY)
    state = cluster.nodes.get(claim.status.node_name)
    of_node = state.node.ready if state is not None else None
    is_down = (ready is not None and not ready.is_true) or (of_node is not None and of_node.status != "True")
    return is_to_go(claim) or state is None or is_down


@lru_cache(maxsize=512)
def schedule_of(text: str) -> Schedule | None:
    """Return the schedule, None for text that is none."""
    fields = NAMES.get(text, text).split()
    if len(fields) != FIELDS:
        return None
    try:
        return Schedule(
            minutes=_values(fields[0], 0, 59),
            hours=_values(fields[1], 0, 23),
            days=_values(fields[2], 1, 31),
            months=_values(fields[3], 1, 12, MONTHS),
            weekdays=frozenset(number % 7 for number in _values(fields[4], 0, 7, DAYS)),
            any_day=fields[2][0] in "*?",
            any_weekday=fields[4][0] in "*?",
        )
    except ValueError:
        return None


def is_open(schedule: Schedule, duration: float, now: float) -> bool:
    """Whether a window of so many seconds that begins by the schedule is open now (seconds since 1970).

    A window is open from its beginning until just before its end. One that began over a year ago is not looked for.
    """
    today = int(now // DAY)
    for number in range(min(int(duration // DAY) + 2, LONGEST_WALK)):
        start = (today - number) * DAY
        at = datetime.fromtimestamp(start, UTC)
        if schedule.is_on(at.month, at.day, at.isoweekday() % 7):
            begins = (start + hour * HOUR + minute * MINUTE for hour in schedule.hours for minute in schedule.minutes)
            if any(now - duration < begin <= now for begin in begins):
                return True
    return False


def _values(field: str, least: int, most: int, names: tuple[str, ...] = ()) -> frozenset[int]:
    found: set[int] = set()
    for part in field.lower().split(","):
        bounds, has_step, step_text = part.partition("/")
        step = int(step_text) if has_step else 1
        low, is_range, high = bounds.partition("-")
        if bounds in {"*", "?"}:
            begin, end = least, most
        else:
            begin = _number(low, names, least)
            # `5/10` means from 5 on, every 10.
            end = _number(high, names, least) if is_range else most if has_step else begin
        if step < 1 or not least <= begin <= end <= most:
            raise ValueError(field)
        found.update(range(begin, end + 1, step))
    return frozenset(found)


def _number(text: str, names: tuple[str, ...], first: int) -> int:
    return names.index(text) + first if text in names else int(text)
