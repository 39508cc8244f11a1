"""How long new small pods wait while the scheduler searches hard for another job."""

from collections.abc import Callable, Sequence
from functools import partial

import msgspec

from dra_bench.clock import milliseconds
from dra_bench.report import Say, Table, is_chosen
from dra_bench.timed_turns import TimedTurns, percentile
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.hard_searches import dominoes, hard_gang, many_new_nodes, timed_line
from dra_cases.victim_fleets import full, impossible_gang, scattered, with_gangs
from dra_operator.roles.scheduler.samplers.queue_positions import QueuePositionSampler
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.settings.table import DEFAULT_RESERVATION_SECONDS
from dra_scheduling.wire import KubernetesObject

NODES = 500
PODS_A_SECOND, MOST_SECONDS, LIFE_SECONDS = 50, 12, 1.0
SPARE = {"nodes": {"spare": {"cpu": 64}}}

Span = tuple[float, Callable[[], bool]]
"""When a search begins, and whether it has ended."""


class HardSearch(msgspec.Struct, frozen=True):
    """A world by its number of nodes. Its pending pods arrive first; if it has a `then`, only that is measured."""

    name: str
    world: Callable[[int], Json]
    small: Json = msgspec.field(default_factory=lambda: {"cpu": "100m", "namespace": "small"})
    then: Callable[[TimedTurns, Sequence[KubernetesObject]], Span] | None = None


class Waited(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Seconds that the small pods waited which arrived during the search, and that the search took."""

    search: str
    in_background: bool
    pods: int
    median: float
    p99: float
    seconds: float
    placed: int


def _pending(there: Sequence[KubernetesObject]) -> list[Pod]:
    return [one for one in there if isinstance(one, Pod) and not one.spec.node_name]


def _start_forecast(turns: TimedTurns, there: Sequence[KubernetesObject]) -> Span:
    cluster = turns.scheduler.cluster
    line = QueuePositionSampler(
        cluster, DEFAULT_RESERVATION_SECONDS, background=turns.background if turns.in_background else None
    )
    for pod in _pending(there):
        line.note(cluster.jobs.job_of(pod).key, turns.monotonic(), is_waiting=True)

    def sample(now: float) -> float:
        line.run(now)
        return line.due

    turns.sample = sample
    return line.due, lambda: any(line.reported.values())


def _remove_victims(turns: TimedTurns, there: Sequence[KubernetesObject]) -> Span:
    began, is_victim = turns.monotonic(), turns.scheduler.cluster.placements.is_victim
    claims = {user.uid: one for one in there if isinstance(one, ResourceClaim) for user in one.status.reserved_for}
    victims = [one for one in there if isinstance(one, Pod) and is_victim(one.metadata.uid)]
    for number, pod in enumerate(victims):
        for value in (pod, claims[pod.metadata.uid]):
            turns.at(began + number / PODS_A_SECOND, partial(turns.thread.removed, value))
    return began, lambda: turns.monotonic() > began + len(victims) / PODS_A_SECOND


SEARCHES = (
    HardSearch("hard-gang", hard_gang, {"gpus": 1}),
    HardSearch("gang-reclaims-half", lambda nodes: with_gangs(full(nodes), 1, nodes // 2)),
    HardSearch("gang-without-victims", impossible_gang),
    HardSearch("gangs-move-pods", lambda nodes: scattered(nodes, max(nodes * 41 // 500, 1))),
    HardSearch("hard-claim", dominoes),
    HardSearch("plan", many_new_nodes),
    HardSearch("forecast", timed_line, then=_start_forecast),
    HardSearch("victims-leave", lambda nodes: with_gangs(full(nodes), 1, max(nodes // 8, 1)), then=_remove_victims),
)


def measure(say: Say, rows: Sequence[str] = (), size: int = NODES) -> list[Waited]:
    """Measure each search without and with the background."""
    found = []
    for search in (one for one in SEARCHES if is_chosen(one.name, rows)):
        found += [run(search, size, in_background=in_background) for in_background in (False, True)]
        say(f"{search.name}: p99 of {found[-1].p99:.3f} s")
    return found


def run(search: HardSearch, nodes: int, *, in_background: bool) -> Waited:
    """Let small pods come and go from the arrival of the hard jobs until these are decided."""
    world = search.world(nodes)
    there = objects_of(world, SPARE)
    hard = _pending(there)
    names = {one.metadata.name for one in hard}
    others = (one for one in there if not (isinstance(one, Pod) and one.metadata.name in names))
    turns = TimedTurns(others, in_background=in_background, plans="types" in world)
    said = {**search.small, "queue": "own"} if "quotas" in world else search.small
    small = {f"s{number}": objects({"pods": {f"s{number}": said}}) for number in range(PODS_A_SECOND * MOST_SECONDS)}
    with turns.as_host():
        _warm_up(turns, said)
        began = turns.monotonic()
        turns.arrive(began, hard)
        is_done: Callable[[], bool] = lambda: turns.decided.keys() >= names  # noqa: E731  some rows have another
        if search.then is not None:
            turns.run_until(is_done)
            began, is_done = search.then(turns, there)
        for number, some in enumerate(small.values()):
            turns.arrive(began + number / PODS_A_SECOND, some)
            turns.remove_when_decided(began + number / PODS_A_SECOND + LIFE_SECONDS, some)
        turns.run_until(is_done)
        ended = turns.monotonic()
        during = [name for name in small if turns.arrived[name] <= ended]
        turns.run_until(lambda: all(name in turns.decided for name in reversed(during)))
    waits = turns.waits(during)
    return Waited(
        search=search.name,
        in_background=in_background,
        pods=len(waits),
        median=percentile(waits, 0.5),
        p99=percentile(waits, 0.99),
        seconds=ended - began,
        placed=len(names & turns.placed),
    )


def _warm_up(turns: TimedTurns, small: Json) -> None:
    """Decide a small pod and one with a claim that never fits, as any scheduler has that has run for a while."""
    pods = {"first": small, "large": {"gpus": 1, "cpu": 9_999, "queue": "own"}}
    made = objects({"pods": pods})
    turns.arrive(turns.monotonic(), made)
    turns.run_until(lambda: turns.decided.keys() >= pods.keys())
    for value in made:
        turns.thread.removed(value)


def table(results: Sequence[Waited]) -> Table:
    """Return one row a search."""
    columns = ("search", "small pods", "median, ms", "p99, ms", "search, s", "in the loop: p99, ms", "search, s ")
    rows = (
        (
            one.search,
            f"{one.pods:,}",
            milliseconds(one.median * 1e3),
            milliseconds(one.p99 * 1e3),
            f"{one.seconds:.1f}",
            milliseconds(plain.p99 * 1e3),
            f"{plain.seconds:.1f}",
        )
        for plain, one in zip(results[::2], results[1::2], strict=True)
    )
    return Table(columns, tuple(rows))
