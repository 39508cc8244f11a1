"""How the cost of each sort of decision grows: the same one in a cluster, and in one with ten times the nodes."""

import random
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from statistics import median

import msgspec
from msgspec.structs import replace

from dra_bench.clock import frozen_heap, milliseconds
from dra_bench.disruption import fleet_of
from dra_bench.job_decisions import racks
from dra_bench.report import Say, Table, is_chosen
from dra_builders import nvidia
from dra_builders.gpu_worlds import GPU_CLASS, NOW
from dra_builders.shorthand import Json, merged
from dra_builders.timed_worlds import timed
from dra_builders.worlds import claim_template
from dra_cases import fleet
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_cases.restarted_worlds import MEMBER
from dra_cases.victim_fleets import GPUS, full
from dra_loop.loop import Loop
from dra_reports.status.queue_positions import find_positions
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import DisruptionWrites, Event, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler import UNLIMITED, Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.disruption import MarkNodeClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.wire import KubernetesObject, read

NODES, FACTOR = 40, 10
ROUNDS = 5
"""After one more that warms the scheduler up."""
MEMBERS = 8
SECONDS = 2.0
"""Of the scheduler's clock for one step: longer than the batch for a plan is open."""
SETTINGS = SchedulerSettings(gpu=gpu_resource())
QUARTER = {"memory": "20Gi"}
SERVER = {"gpus": 1, "queue": "own", "group": "served", "replicaOf": "service"}
WELL_USED = 0.8
OfNode = Callable[[str], Iterable[Json]]


class TimedScheduler(Scheduler):
    """Sums the CPU seconds of the loop, without those of the builders and the simulated API server."""

    seconds = 0.0

    @contextmanager
    def timing(self) -> Iterator[None]:
        """Count the block."""
        started = time.process_time()
        yield
        self.seconds += time.process_time() - started

    def observe(self, event: Event, now: float) -> None:
        with self.timing():
            super().observe(event, now)

    def decide(self, now: float, steps: int = UNLIMITED) -> Decisions:
        with self.timing():
            return super().decide(now, steps)


class Stage(Loop):
    """A loop in which a job comes, is decided and goes again, round after round."""

    def __init__(self, values: Sequence[KubernetesObject], settings: SchedulerSettings, now: float = NOW) -> None:
        super().__init__(values, settings, now, make=TimedScheduler)
        self.round = 0
        self._added: list[KubernetesObject] = []

    @property
    def job(self) -> str:
        """The name of this round's job."""
        return f"job{self.round}"

    def submit(self, world: Json) -> list[Decisions]:
        """Add the objects of a world for this round, and return what is decided."""
        values = objects(world)
        self._added += values
        self.put(*values)
        return self.settle()

    def settle(self) -> list[Decisions]:
        """Return the next decisions, after those about pods have been written."""
        found = list(self.due(SECONDS))
        for member in (one for each in found for group in (*each.bind_groups, *each.promises) for one in group.members):
            self.answer(member.pod)
        return found

    def begin(self) -> None:
        """Let what was measured so far not count."""
        self.scheduler.seconds = 0.0

    def next_round(self) -> None:
        """Take away what this round has added."""
        for value in reversed(self._added):
            if not isinstance(value, Pod):
                self.remove(value)
            elif pod := self.cluster.pod(value.key):
                self.api.delete(pod)
        self._added, self.round = [], self.round + 1
        self.settle()


class Row(msgspec.Struct, frozen=True):
    """A cluster by its number of nodes, and a round in it. That returns what was decided, which must be `expected`."""

    stage: Callable[[int], Stage]
    play: Callable[[Stage], str]
    expected: str
    name: str


class Growth(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """CPU milliseconds of one decision with so many `nodes`, and with ten times as many; each the median round."""

    world: str
    decided: str
    nodes: int
    small: float
    large: float


@cache
def _half_full(nodes: int) -> list[KubernetesObject]:
    """Return nodes with half of their GPUs in use, by pods that may stay. Those of two nodes end first."""
    world = full(nodes, each=GPUS // 2)
    hours = dict.fromkeys(world["nodes"], 9) | dict.fromkeys(list(world["nodes"])[:2], 3)
    pods = {name: pod | {"moves": False, "hours": hours[pod["runs"]]} for name, pod in world["pods"].items()}
    quotas = dict.fromkeys(world["quotas"], nodes * GPUS)
    types = {"large": {"cpu": 64, "devices": {"a": GPUS}}}
    template = merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}})
    return [
        *objects_of(timed(world | {"pods": pods, "quotas": quotas, "types": types, "pools": {"default": {}}})),
        read(template),
    ]


def half_full(nodes: int) -> Stage:
    """Return the usual stage."""
    return Stage(_half_full(nodes), SETTINGS)


def without_eviction(nodes: int) -> Stage:
    """Return the usual stage, on which a job that waits does not search for victims."""
    return Stage(_half_full(nodes), replace(SETTINGS, eviction=EvictionSettings(mode=EvictionMode.OFF)))


def with_node_pool(nodes: int) -> Stage:
    """Return the usual stage, on which nodes are planned."""
    return Stage(_half_full(nodes), replace(SETTINGS, plan=PlanSettings()))


def borrowed(nodes: int) -> Stage:
    """Return a stage on which a queue without quota has all GPUs."""
    return Stage(objects_of(full(nodes)), SETTINGS)


def borrowed_racks(nodes: int) -> Stage:
    """Return the `borrowed` stage with its nodes in racks."""
    return Stage(objects_of(full(nodes) | {key: racks(nodes)[key] for key in ("nodes", "topologies")}), SETTINGS)


def borrowed_at_once(nodes: int) -> Stage:
    """Return the `borrowed` stage with pods that have all started in the same second."""
    world = full(nodes)
    pods = {name: pod | {"started": 0} for name, pod in world["pods"].items()}
    return Stage(objects_of(world | {"pods": pods}), SETTINGS)


def borrowed_for_good(nodes: int) -> Stage:
    """Return the `borrowed` stage with a pod that may not be evicted on every node but one."""
    world = full(nodes)
    for name in list(world["nodes"])[1:]:
        world["pods"][f"{name}-0"]["is"] = "non-preemptible"
    return Stage(objects_of(world), SETTINGS)


def serving(nodes: int) -> Stage:
    """Return a stage with one serving gang that grows with the nodes. Its queue has quota for three in four members."""
    world = full(nodes, each=GPUS // 2)
    pods = {name: SERVER | {"runs": pod["runs"]} for name, pod in world["pods"].items()}
    groups, quotas = {"served": {"min": 2, "queue": "own"}}, {"own": len(pods) * 3 // 4}
    return Stage(objects_of(world | {"pods": pods, "groups": groups, "quotas": quotas}), SETTINGS)


def shared_gpus(nodes: int) -> Stage:
    """Return a stage whose GPUs are shared by their memory. A quarter is taken of every other one."""
    world = full(nodes, each=GPUS // 2)
    devices = [{"name": f"g{number}", "shared": True, "has": {"memory": "80Gi"}} for number in range(GPUS)]
    slices = [{"name": name, "pool": name, "node": name, "devices": devices} for name in world["nodes"]]
    pods = {}
    for name, pod in world["pods"].items():
        share = {"device": f"{pod['runs']}/g{name[-1]}", "takes": QUARTER}
        pods[name] = pod | {"gpus": 0, "wants": {"requests": [_quarter()], "has": [share], "users": [name]}}
    world |= {"nodes": {name: {"cpu": 64} for name in world["nodes"]}, "slices": slices, "pods": pods}
    return Stage(objects_of(world), replace(SETTINGS, gpu=gpu_resource(capacity="memory")))


def _nvidia(nodes: int, slices: OfNode, claims: OfNode, used: float) -> Stage:
    """Return a stage with the default settings, on which a queue without quota has this part of the claims."""
    world, chance = full(nodes, each=0), random.Random(0)
    values = [*map(read, nvidia.device_classes()), *(read(one) for node in world["nodes"] for one in slices(node))]
    for node in world["nodes"]:
        world["nodes"][node] = {"cpu": 64}
        for slot, claim in enumerate(one for one in claims(node) if chance.random() < used):
            pod = {"runs": node, "queue": "other", "moves": True, "started": chance.randrange(86_400)}
            world["pods"][f"{node}-{slot}"] = pod | {"wants": claim | {"users": [f"{node}-{slot}"]}}
    return Stage([*values, *objects(world)], SchedulerSettings())


def nvidia_partitions(nodes: int) -> Stage:
    """Return a stage with dynamic MIG, and gaps between its mixed partitions."""
    return _nvidia(nodes, nvidia.partitioned, nvidia.held_partitions, WELL_USED)


def nvidia_borrowed(nodes: int) -> Stage:
    """Return the same without gaps."""
    return _nvidia(nodes, nvidia.partitioned, nvidia.held_partitions, 1.0)


def nvidia_shares(nodes: int) -> Stage:
    """Return a stage whose cards hold shares of mixed sizes."""
    return _nvidia(nodes, nvidia.shared, nvidia.held_shares, WELL_USED)


def launched_nodes(nodes: int) -> Stage:
    """Return a stage with nodes of a NodePool. All are full but two, whose pods fit on one."""
    settings = SchedulerSettings(plan=PlanSettings(), disruption_seconds=SECONDS)
    stage = Stage((), settings, seconds_of(fleet.NOW))
    launched = fleet_of(is_full=True, nodes=nodes - 2, cluster=stage.cluster)
    for name in ("half-0", "half-1"):
        launched.node(name, "gpu-8-000")
        launched.pod(name, name, gpus=GPUS // 2, cpu="4")
    # From its first look on, the loop counts how long nodes have been quiet.
    stage.decide()
    return stage


def _quarter() -> Json:
    return {"name": "r", "takes": QUARTER}


def _gang(stage: Stage, size: int, member: Json, **terms: str) -> Json:
    pods = {stage.job: {**member, "count": size, "group": stage.job}}
    return {"groups": {stage.job: {"min": size, "queue": "own", **terms}}, "pods": pods}


def _asking(stage: Stage, request: Json) -> list[Decisions]:
    return stage.submit({"pods": {stage.job: {"wants": {"requests": [request]}, "queue": "own"}}})


def _placed(found: Sequence[Decisions]) -> str:
    return f"{sum(len(one.assignments) for one in found)} placed"


def _victims(found: Sequence[Decisions]) -> str:
    return f"{sum(len(one.victims) for one in found)} victims"


def lone_pod(stage: Stage) -> str:
    """Place a pod with one GPU."""
    return _placed(stage.submit({"pods": {stage.job: {"gpus": 1, "queue": "own"}}}))


def gang(stage: Stage) -> str:
    """Place a gang with one GPU for each member."""
    return _placed(stage.submit(_gang(stage, MEMBERS, {"gpus": 1})))


def victims(stage: Stage) -> str:
    """Find victims for that gang."""
    return _victims(stage.submit(_gang(stage, MEMBERS, {"gpus": 1})))


def victims_of_nodes(stage: Stage) -> str:
    """Find victims for a gang that needs two whole nodes."""
    return _victims(stage.submit(_gang(stage, 2, {"gpus": GPUS})))


def victims_in_rack(stage: Stage) -> str:
    """Find victims for a gang that needs two whole nodes in one rack."""
    return _victims(stage.submit(_gang(stage, 2, {"gpus": GPUS}, required="rack")))


def reservation(stage: Stage) -> str:
    """Reserve nodes for a gang that has waited long for two whole ones."""
    stage.submit(_gang(stage, 2, {"gpus": GPUS}))
    stage.begin()
    stage.now += SETTINGS.reservation_seconds
    stage.settle()
    return f"{stage.scheduler.backlog.reserved_nodes} nodes reserved"


def repair(stage: Stage) -> str:
    """Place the replacement of a running gang's member whose GPUs have failed."""
    member = MEMBER | {"gpus": GPUS // 2, "group": stage.job}
    bound = [one for each in stage.submit(_gang(stage, 2, member)) for one in each.assignments]
    for one in bound:
        stage.api.bind(one)
    stage.settle()
    stage.begin()
    lost = bound[0]
    stage.submit({"devicetaints": {stage.job: {"taint": "xid=79:NoExecute", "pool": lost.node}}})
    stage.api.delete(stage.cluster.pod(lost.pod.key))
    stage.settle()
    found = stage.submit({"pods": {f"{stage.job}-new": member}})
    return f"{sum(place.node != lost.node for made in found for place in made.assignments)} placed elsewhere"


def replaced_server(stage: Stage) -> str:
    """Place and bind one more member of the serving gang, and delete one that has quota."""
    found = stage.submit({"pods": {f"server{stage.round}": SERVER}})
    for one in (one for each in found for one in each.assignments):
        stage.api.bind(one)
    stage.api.delete(stage.find(Pod, f"n{1 + stage.round // 4:04}-{stage.round % 4}"))
    stage.settle()
    return _placed(found)


def fraction(stage: Stage) -> str:
    """Place a pod with a quarter of a GPU."""
    return _placed(_asking(stage, _quarter()))


def partition(stage: Stage) -> str:
    """Place a pod with a partition of two slices."""
    return _placed(_asking(stage, nvidia.partition("2g.20gb")))


def share(stage: Stage) -> str:
    """Place a pod with a share of one of NVIDIA's cards."""
    return _placed(_asking(stage, nvidia.share("20Gi")))


def victims_of_card(stage: Stage) -> str:
    """Find the partitions that have to go for a pod with a whole card."""
    found = _asking(stage, {"name": "r", "class": GPU_CLASS})
    return f"{sum(len(one.promises) for one in found if one.victims)} card freed"


def victims_of_cards(stage: Stage) -> str:
    """Find the partitions that have to go for a gang that needs two whole cards."""
    member = {"wants": {"requests": [{"name": "r", "class": GPU_CLASS}]}, "group": stage.job}
    found = stage.submit(_gang(stage, 2, {}) | {"pods": {f"{stage.job}-{number}": member for number in range(2)}})
    return f"{sum(len(group.members) for one in found if one.victims for group in one.promises)} cards freed"


def forecast(stage: Stage) -> str:
    """Work out when a gang starts that waits for two whole nodes."""
    stage.submit(_gang(stage, 2, {"gpus": GPUS}))
    stage.begin()
    with stage.scheduler.timing():
        places = find_positions(stage.cluster, stage.now, SETTINGS.reservation_seconds).places
    return f"{sum(bool(one.expected_start) for one in places.values())} start expected"


def node_plan(stage: Stage) -> str:
    """Plan a node for a pod that needs a whole one."""
    found = stage.submit({"pods": {stage.job: {"gpus": GPUS, "queue": "own"}}})
    orders = [order for one in found for order in one.node_claims]
    for order in orders:
        stage.write_node_claim(order.claim)
    for order in orders:
        stage.remove(order.claim)
    return f"{len(orders)} node planned"


def disruption(stage: Stage) -> str:
    """Find the node whose pods fit on another. Nothing is written, so the next round finds it again."""
    stage.observe(DisruptionWrites(frozenset(), WriteResult.DROPPED))
    stage.now += 60
    return f"{sum(isinstance(step, MarkNodeClaim) for step in stage.decide().disruption)} node to go"


ROWS = (
    Row(half_full, lone_pod, "1 placed", "lone-pod"),
    Row(half_full, gang, f"{MEMBERS} placed", "gang"),
    Row(borrowed, victims, f"{MEMBERS} victims", "gang-victims"),
    Row(borrowed, victims_of_nodes, f"{2 * GPUS} victims", "gang-victims-whole-nodes"),
    Row(borrowed_racks, victims_in_rack, f"{2 * GPUS} victims", "gang-victims-in-rack"),
    Row(borrowed_at_once, victims, f"{MEMBERS} victims", "gang-victims-equal-starts"),
    Row(borrowed_for_good, victims_of_nodes, "0 victims", "gang-without-victims"),
    Row(without_eviction, reservation, "2 nodes reserved", "reservation"),
    Row(half_full, repair, "1 placed elsewhere", "repair"),
    Row(serving, replaced_server, "1 placed", "serving-gang"),
    Row(shared_gpus, fraction, "1 placed", "fraction"),
    Row(half_full, forecast, "1 start expected", "forecast"),
    Row(with_node_pool, node_plan, "1 node planned", "node-plan"),
    Row(launched_nodes, disruption, "1 node to go", "disruption"),
    Row(nvidia_partitions, partition, "1 placed", "nvidia-partition"),
    Row(nvidia_shares, share, "1 placed", "nvidia-fraction"),
    Row(nvidia_borrowed, victims_of_card, "1 card freed", "nvidia-reclaim"),
    Row(nvidia_borrowed, victims_of_cards, "2 cards freed", "nvidia-gang-reclaim"),
)


def measure(say: Say, rows: Sequence[str] = (), size: int = NODES, rounds: int = ROUNDS) -> list[Growth]:
    """Measure the rows that the patterns select. Raises `RuntimeError` if a decision is not the expected one."""
    found = []
    for row in (one for one in ROWS if is_chosen(one.name, rows)):
        stages = row.stage(size), row.stage(FACTOR * size)
        with frozen_heap():
            # In turns, so that the machine's changing speed falls on both.
            _, *warm = ([played(row, stage) for stage in stages] for _ in range(1 + rounds))
        small, large = map(median, zip(*warm, strict=True))
        found.append(Growth(world=row.name, decided=row.expected, nodes=size, small=small, large=large))
        say(f"{row.name}: {milliseconds(small)} and {milliseconds(large)} ms")
    _half_full.cache_clear()
    return found


def played(row: Row, stage: Stage) -> float:
    """Return the milliseconds of one round."""
    stage.begin()
    decided, seconds = row.play(stage), stage.scheduler.seconds
    if decided != row.expected:
        raise RuntimeError(f"{row.name} on {len(stage.cluster.nodes)} nodes: {decided}, not {row.expected}")
    stage.next_round()
    return seconds * 1e3


def table(results: Sequence[Growth]) -> Table:
    """Return one row a decision."""
    sizes = (f"CPU ms, {factor * results[0].nodes:,} nodes" for factor in (1, FACTOR)) if results else ()
    rows = (
        (one.world, one.decided, milliseconds(one.small), milliseconds(one.large), f"{one.large / one.small:.1f}")
        for one in results
    )
    return Table(("decision", "result", *sizes, "growth"), tuple(rows))
