"""Unlike pods that arrive at a cluster without nodes: how soon their NodeClaims exist, on the clock of CPU time.

The role `kwok` launches the machines. A play ends as soon as every pod has a NodeClaim or a node.
"""

import asyncio
import multiprocessing
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from random import Random

import msgspec
from msgspec.structs import replace

from dra_bench.backlog import ALONE
from dra_bench.backlog_site import BacklogSite
from dra_bench.backlog_workload import ARRIVING, BacklogJob, BacklogWorkload, Shapes, shapes_of
from dra_bench.newnodes import CLASS
from dra_bench.report import Say, Table, is_chosen
from dra_bench.timed_replica import CpuSeconds, TimedReplica
from dra_bench.world import Json
from dra_histories.manifests import DRIVER, manifest
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory.nominations import NOMINATED_PODS
from dra_soak.replica import Replica
from dra_soak.stored import is_binding

TYPES, WITH_GPUS = 700, 12
"""One in so many types has GPUs."""
ZONES = ("a", "b", "c")
MODELS = {"a100": 2.0, "h100": 4.0, "l40s": 1.5}
"""The price of a GPU by the hour."""
CPU_PRICE, GIB_PRICE, SPOT_PART = 0.03, 0.004, 0.4
PODS_A_SECOND = 100
SETTLE_SECONDS, LONGEST_SECONDS = 30, 300
COLUMNS: tuple[str, ...] = ("pods", "without a node", "NodeClaims", "first / last, s", "bound by then")
COLUMNS += ("longest plan, s", "longest turn, s", "CPU s", "price an hour")


class Burst(msgspec.Struct, frozen=True):
    """So many pods. A node registers `boot_seconds` after its launch."""

    pods: int
    boot_seconds: int = 60
    types: int = TYPES

    @property
    def name(self) -> str:
        return f"burst-{self.pods}" + f"-boot-{self.boot_seconds}" * (self != Burst(self.pods, types=self.types))


ROWS = (Burst(1_000), Burst(2_000, boot_seconds=3), Burst(5_000))


class Launched(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One play. `first` and `last` are the seconds from the first pod to a write of a NodeClaim that names new pods."""

    row: Burst
    unplanned: int
    node_claims: int
    first: float
    last: float
    bound: int
    spent: CpuSeconds
    price: float


class BurstWorkload(BacklogWorkload):
    """The teams and the shapes of jobs of a backlog, without its nodes and racks."""

    def __init__(self, pods: int, shapes: Shapes, seed: int) -> None:
        super().__init__(pods // 2, 0, shapes, seed)
        self.nodes, self.running = 0, []
        self.jobs = list(self._jobs(pods))

    def _jobs(self, pods: int) -> Iterator[BacklogJob]:
        quotas = [team.quota for team in self.teams]
        while pods:
            [team] = self._dice.choices(self.teams, quotas)
            job = self._job(team, self._dice.choice(self._shapes.sizes), ARRIVING)
            if job.pods <= pods:
                pods -= job.pods
                yield replace(job, rack="")


def instance_types(count: int) -> Iterator[Json]:
    """Yield types that are offered in each zone, on demand and as spot. Prices follow their size, within a tenth."""
    dice = Random(0)
    for number in range(count):
        if number % WITH_GPUS:
            gpus, model, cpus = 0, "", 2 ** dice.randint(1, 7)
        else:
            gpus, model = (8, 4, 1)[number // WITH_GPUS % 3], dice.choice(sorted(MODELS))
            cpus = gpus * (dice.choice((8, 12, 16, 24)) if number else 24)
        gib = cpus * dice.choice((4, 8) if number else (8,))
        price = (CPU_PRICE * cpus + GIB_PRICE * gib + MODELS.get(model, 0) * gpus) * dice.uniform(0.9, 1.1)
        offerings = [
            {"zone": zone, "capacityType": kind, "price": f"{price * part:.4f}"}
            for zone in ZONES
            for kind, part in (("on-demand", 1), ("spot", SPOT_PART * dice.uniform(0.9, 1.1)))
        ]
        spec: Json = {"offerings": offerings, "capacity": {"cpu": str(cpus), "memory": f"{gib}Gi"}}
        group = {"driver": DRIVER, "name": "gpu-{index}", "count": gpus, "attributes": {"model": {"string": model}}}
        spec |= {"devices": {"groups": [group]}} if gpus else {}
        yield manifest("dra-scheduler.dev/v1alpha1", "InstanceType", f"type-{number:03}", spec=spec)


class BurstPlay:
    """The site with its operator: one process is the scheduler, and another has the other roles."""

    def __init__(self, row: Burst, seed: int = 0, traces: Path | None = None) -> None:
        self.row, self._workload = row, BurstWorkload(row.pods, shapes_of(traces), seed)
        self.site = site = BacklogSite(self._workload)
        template = {"spec": {"nodeClassRef": CLASS, "requirements": []}}
        site.stored.put(manifest("karpenter.sh/v1", "NodePool", "default", spec={"template": template}))
        for raw in instance_types(row.types):
            site.stored.put(raw)
        others = {
            "DRA_ROLES": "binder,podgroups,nodeclaims,kwok",
            "DRA_KWOK_REGISTRATION_SECONDS": str(row.boot_seconds),
        }
        self._others = Replica(site.network, "others", Random(seed), others | ALONE)
        self._scheduler = TimedReplica(site.network, "scheduler", Random(seed), {"DRA_ROLES": "scheduler", **ALONE})
        self._planned, self._bound = set[str](), set[str]()
        self._written: list[float] = []
        site.stored.listen("NodeClaim", self._claim_changed)
        site.stored.listen("Pod", self._pod_changed)

    async def measured(self) -> Launched:
        """Play the burst."""
        loop, row = self.site.loop, self.row
        self._others.start()
        self._scheduler.start()
        await asyncio.sleep(SETTLE_SECONDS)
        began, spent, arrived = loop.now, self._scheduler.spent, 0
        spent.own = spent.turns = spent.copies = spent.longest_turn = spent.longest_copy = 0.0
        for job in self._workload.jobs:
            loop.call_later(arrived / PODS_A_SECOND, self.site.submit, job)
            arrived += job.pods
        while (unplanned := row.pods - len(self._planned | self._bound)) and loop.now < began + LONGEST_SECONDS:
            if failures := self._scheduler.failures + self._others.failures:
                raise RuntimeError(failures[0])
            await asyncio.sleep(0.1)
        return Launched(
            row=row,
            unplanned=unplanned,
            node_claims=len(self.site.stored.of("NodeClaim")),
            first=min(self._written, default=loop.now) - began,
            last=max(self._written, default=loop.now) - began,
            bound=len(self._bound),
            spent=spent,
            price=sum(map(self._price_of, self.site.stored.of("NodeClaim").values())),
        )

    def _price_of(self, claim: Json) -> float:
        """Return the price of the cheapest offering that the NodeClaim allows. Its types are listed by price."""
        [names] = (one["values"] for one in claim["spec"]["requirements"] if one["key"] == INSTANCE_TYPE_LABEL)
        offerings = self.site.stored.of("InstanceType")["", names[0]]["spec"]["offerings"]
        return min(float(offering["price"]) for offering in offerings)

    def _claim_changed(self, _: Json | None, new: Json | None) -> None:
        named = msgspec.json.decode(new["metadata"]["annotations"][NOMINATED_PODS]) if new else ()
        if uids := {entry.rpartition("/")[2] for entry in named} - self._planned:
            self._planned |= uids
            self._written.append(self.site.loop.now)

    def _pod_changed(self, old: Json | None, new: Json | None) -> None:
        if new and is_binding(old, new):
            self._bound.add(new["metadata"]["uid"])


def play(row: Burst, traces: Path | None = None) -> Launched:
    """Play one row in this process."""
    burst = BurstPlay(row, traces=traces)
    return burst.site.loop.run(burst.measured())


def measure(say: Say, rows: Sequence[str] = (), traces: Path | None = None) -> list[Launched]:
    """Play each row in a process of its own."""
    results = []
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), max_tasks_per_child=1) as pool:
        for row in (row for row in ROWS if is_chosen(row.name, rows)):
            results.append(found := pool.submit(play, row, traces).result())
            say(f"{row.name}: the last NodeClaim after {found.last:.0f} s")
    return results


def table(results: Sequence[Launched]) -> Table:
    """Return one row a play."""
    return Table(COLUMNS, tuple(map(_row, results)))


def _row(found: Launched) -> tuple[str, ...]:
    return (
        f"{found.row.pods:,}, nodes after {found.row.boot_seconds} s",
        f"{found.unplanned:,}",
        f"{found.node_claims:,}",
        f"{found.first:.0f} / {found.last:.0f}",
        f"{found.bound:,}",
        f"{found.spent.longest_copy:.1f}",
        f"{found.spent.longest_turn:.1f}",
        f"{found.spent.own + found.spent.copies:.0f}",
        f"{found.price:,.0f}",
    )
