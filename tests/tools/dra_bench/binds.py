"""To `Bound` on a real server: kube-scheduler and our operator with the same pods, each on a server of its own."""

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager

import msgspec
from msgspec.structs import replace

from dra_bench import world
from dra_bench.clock import median_run
from dra_bench.load import LOOK_SECONDS, Load, Seen
from dra_bench.processes import Cost, costs, spent
from dra_bench.report import Say, Table
from dra_cluster.apart import group_api
from dra_cluster.operators import RunningOperator
from dra_controlplane.installation import BASE, DEVELOPMENT, OPERATOR_NAMESPACE, apply_rights, install
from dra_controlplane.server import ControlPlane

NODES = 500
ROUNDS = 3
WITHIN_SECONDS = 600.0
SETTLE_SECONDS = 3.0
IDLE_CORES = 0.25
IDLE_WRITES = 10
"""Leases and the like, in so many seconds."""
SERVERS = ("etcd", "kube-apiserver", "kube-controller-manager")
PEER = "kube-scheduler"
BY_ROLE = "dra-scheduler, a process a role"


class Workload(msgspec.Struct, frozen=True):
    """So many pods of one kind, created at once: directly, or by Jobs with `gang` pods each."""

    kind: str
    pods: int
    nodes: int = NODES
    gang: int = 0

    def cluster(self) -> Iterator[world.Json]:
        """The objects that are there before."""
        yield from world.cluster(self.nodes)
        yield world.claim_template()

    def manifests(self, scheduler: str) -> list[world.Json]:
        """The objects whose creation starts the clock."""
        if not self.gang:
            return [world.pod(number, scheduler, self.kind) for number in range(self.pods)]
        pods = (world.pod(number, scheduler, self.kind) for number in range(self.pods // self.gang))
        return [one for pod in pods for one in world.gang(pod, self.gang, group_api())]


class Binds(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What one scheduler made of one workload: CPU and memory by process, writes without the creation of the pods."""

    scheduler: str
    kind: str
    pods: int
    gang: int = 0
    pods_per_second: float
    cpu_ms_per_pod: float
    cpu_ms_until_bound: float
    """The part that is spent before the last Binding."""
    server_cpu_ms_until_bound: float
    """Of that part, what the `SERVERS` spend."""
    writes_per_pod: float
    writes: dict[str, float]
    costs: dict[str, Cost]
    ratios: tuple[float, ...] = ()
    """Its rate over the first scheduler's in every round, in rising order."""


WORKLOADS = (Workload("extended", 2_000), Workload("template", 2_000))
WITHOUT_DEVICES = (
    Workload("plain", 2_000),
    Workload("spread", 2_000),
    Workload("anti-affinity", 2_000, nodes=2_000),
)
Scheduler = Callable[[ControlPlane], AbstractContextManager[Mapping[str, int]]]
"""Starts a scheduler beside a control plane; yields the process ids by name."""


class Contestant(msgspec.Struct, frozen=True):
    """A scheduler, and the name by which pods ask for it."""

    scheduler_name: str
    start: Scheduler


@contextmanager
def kube_scheduler(plane: ControlPlane) -> Iterator[Mapping[str, int]]:
    """The real kube-scheduler with its default profile and a client that does not hold it back."""
    yield {PEER: plane.start_scheduler().pid}


@contextmanager
def one_process(plane: ControlPlane) -> Iterator[Mapping[str, int]]:
    """All roles in one process, with the shipped rights."""
    apply_rights(plane.client(), DEVELOPMENT)
    with operator(plane, "dra-operator", account="dra-scheduler") as running:
        running.run()
        yield {"dra-operator": running.pid}


@contextmanager
def two_processes(plane: ControlPlane) -> Iterator[Mapping[str, int]]:
    """Each role in a process of its own, with the shipped rights."""
    with ExitStack() as stack:
        roles = ("scheduler", "binder")
        accounts = {role: f"dra-{role}" for role in roles}
        running = [stack.enter_context(operator(plane, name, name, DRA_ROLES=role)) for role, name in accounts.items()]
        for one in running:
            one.run()
        yield {one.name: one.pid for one in running}


@contextmanager
def operator(plane: ControlPlane, name: str, account: str, **settings: str) -> Iterator[RunningOperator]:
    """An operator with its default settings, not started yet."""
    login = plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, account)
    defaults = {"DRA_LOG_LEVEL": "info", "DRA_LEADER_ELECT": "false"}
    running = RunningOperator(name, kubeconfig=login, folder=plane.folder, settings=defaults | settings)
    try:
        yield running
    finally:
        running.kill()


CONTESTANTS: Mapping[str, Contestant] = {
    PEER: Contestant("default-scheduler", kube_scheduler),
    "dra-scheduler": Contestant("dra-scheduler", one_process),
    BY_ROLE: Contestant("dra-scheduler", two_processes),
}
USUAL = (PEER, "dra-scheduler")


def measure(say: Say, workloads: Sequence[Workload] = WORKLOADS, names: Iterable[str] = USUAL) -> list[Binds]:
    """Measure every workload in several rounds, each with one scheduler after the other."""
    found: list[Binds] = []
    for workload in workloads:
        found += median_round([[measure_one(workload, name, say) for name in names] for _ in range(ROUNDS)])
    return found


def median_round(rounds: Sequence[Sequence[Binds]]) -> list[Binds]:
    """Return the round in which the second scheduler has its median ratio to the first."""

    def ratio(runs: Sequence[Binds], place: int = 1) -> float:
        return runs[place].pods_per_second / runs[0].pods_per_second

    first, *others = median_run(rounds, ratio)
    ratios = (tuple(sorted(ratio(runs, place) for runs in rounds)) for place in range(1, len(others) + 1))
    return [first, *(replace(one, ratios=own) for one, own in zip(others, ratios, strict=True))]


def measure_one(workload: Workload, name: str, say: Say) -> Binds:
    """Measure one workload on a fresh control plane."""
    gates = {"GenericWorkload": True} if workload.gang else {}
    if workload.gang and group_api().endswith("v1alpha2"):
        gates["GangScheduling"] = True
    flags = [f"--runtime-config={group_api()}=true"] if workload.gang else []
    with ControlPlane(feature_gates=gates, apiserver_flags=flags) as plane:
        install(plane.client(), BASE)
        with CONTESTANTS[name].start(plane) as own:
            pids = {server: plane.component(server).pid for server in SERVERS} | dict(own)
            return asyncio.run(_measure(plane, workload, name, pids, say))


async def _measure(plane: ControlPlane, workload: Workload, name: str, pids: Mapping[str, int], say: Say) -> Binds:
    async with Load(plane) as load:
        await load.create([world.namespace()])
        await load.create(workload.cluster())
        await _until_idle(pids)
        pods = workload.manifests(CONTESTANTS[name].scheduler_name)
        before, writes_before = costs(pids), await load.writes()
        async with load.bound_pods() as bound:
            telling = asyncio.create_task(_tell(f"{name}, {workload.kind}", bound, workload.pods, say))
            started = time.monotonic()
            await load.create(pods)
            ended = await bound.until(workload.pods, WITHIN_SECONDS)
            telling.cancel()
        until_bound = spent(before, costs(pids))
        writes = await _all_writes(load) - writes_before
        own = spent(before, costs(pids))
    writes["POST pods"] -= workload.pods
    say(f"{name}, {workload.kind}: {workload.pods} pods in {ended - started:.1f} s")
    return Binds(
        scheduler=name,
        kind=workload.kind,
        pods=workload.pods,
        gang=workload.gang,
        pods_per_second=workload.pods / (ended - started),
        cpu_ms_per_pod=sum(cost.cpu for cost in own.values()) / workload.pods * 1_000,
        cpu_ms_until_bound=sum(cost.cpu for cost in until_bound.values()) / workload.pods * 1_000,
        server_cpu_ms_until_bound=sum(until_bound[server].cpu for server in SERVERS) / workload.pods * 1_000,
        writes_per_pod=writes.total() / workload.pods,
        writes={name: count / workload.pods for name, count in sorted(writes.items()) if count > 0},
        costs=own,
    )


async def _until_idle(pids: Mapping[str, int]) -> None:
    """Wait until server and scheduler have taken in the cluster, which is no part of the burst."""
    async with asyncio.timeout(WITHIN_SECONDS):
        while True:
            before = costs(pids)
            await asyncio.sleep(SETTLE_SECONDS)
            if sum(cost.cpu for cost in spent(before, costs(pids)).values()) < IDLE_CORES * SETTLE_SECONDS:
                return


async def _all_writes(load: Load) -> Counter[str]:
    """Return the writes once nothing is left to tell about the pods, such as Events and the phase `Succeeded`."""
    before, writes = Counter[str](), await load.writes()
    while (writes - before).total() > IDLE_WRITES:
        await asyncio.sleep(SETTLE_SECONDS)
        before, writes = writes, await load.writes()
    return writes


async def _tell(what: str, bound: Seen, pods: int, say: Say) -> None:
    while True:
        await asyncio.sleep(LOOK_SECONDS)
        say(f"{what}: {bound.count} of {pods} bound")


def table(results: Sequence[Binds]) -> Table:
    """Return one row a measurement; the rate is compared with that of kube-scheduler for the same workload."""
    peers = {one.kind: one.pods_per_second for one in results if one.scheduler == PEER}
    columns = (
        "pods",
        "scheduler",
        "pods/s",
        "ratio",
        "range",
        "at most",
        "writes a pod",
        "CPU ms a pod",
        "of these before the last Binding",
        "by process (CPU s, peak MiB)",
    )
    return Table(columns, tuple(_row(one, peers.get(one.kind)) for one in results))


def _row(one: Binds, peer: float | None) -> tuple[str, ...]:
    processes = ", ".join(f"{name} {cost.cpu:.1f} s {cost.peak_mib:.0f}" for name, cost in one.costs.items())
    return (
        f"{one.pods:,} {one.kind}",
        one.scheduler,
        f"{one.pods_per_second:.0f}",
        f"{one.pods_per_second / peer:.2f}" if peer else "",
        f"{one.ratios[0]:.2f} to {one.ratios[-1]:.2f}" if one.ratios else "",
        f"{_ceiling(one) / peer:.2f}" if peer and one.scheduler != PEER else "",
        f"{one.writes_per_pod:.2f}",
        f"{one.cpu_ms_per_pod:.1f}",
        f"{one.cpu_ms_until_bound:.1f}",
        processes,
    )


def _ceiling(one: Binds) -> float:
    """Return the rate if the scheduler took no CPU time. With all cores busy, a rate is inverse to the CPU time."""
    return one.pods_per_second * one.cpu_ms_until_bound / one.server_cpu_ms_until_bound
