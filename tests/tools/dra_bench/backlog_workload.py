"""A full cluster with a backlog of unlike jobs: its nodes and queues, and the jobs that run, wait and arrive.

`docs/reference/benchmarks.md` describes it. `backlog_manifests` makes objects of it.
"""

import csv
import math
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import count
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

HOUR = 3_600
GPUS, CPUS, GIB, RACK_NODES = 8, 128, 1_024, 16
LIMITS = tuple(hours * HOUR for hours in (1, 4, 12, 24, 48))
FULL, LONGEST_WAIT = 0.95, 6 * HOUR
ARRIVALS_AN_HOUR = 0.27
"""For each node."""
SERVICE_PRIORITY = 125
RUNNING, WAITING = {50: 80, 75: 15, 100: 5}, {25: 30, 50: 70}
ARRIVING = {25: 20, 50: 65, 75: 10, 100: 5}
"""How common each priority is, in percent."""
NON_PREEMPTIBLE = 100
SIZES = {1: 670, 2: 16, 4: 36, 8: 250, 16: 15, 32: 7, 64: 5}
"""How common each number of GPUs is without the trace."""


class Shapes(NamedTuple):
    """What jobs are drawn from: GPUs with seconds, and apart from them millicores with MiB for each GPU."""

    sizes: Sequence[tuple[int, float]]
    appetites: Sequence[tuple[int, int]]


def shapes_of(traces: Path | None) -> Shapes:
    """Return those of the public traces in a folder, or made-up ones that are like them."""
    if traces is None:
        dice = Random(0)
        sizes = [(gpus, dice.lognormvariate(9.0, 1.3)) for gpus, times in SIZES.items() for _ in range(times)]
        kinds = [(100 * dice.randrange(30, 160), 1_024 * dice.randrange(4, 80)) for _ in range(60)]
        return Shapes(sizes, [one for rank, one in enumerate(kinds, start=1) for _ in range(len(kinds) // rank)])
    with (traces / "itp-teams.csv").open() as jobs, (traces / "alibaba-pods-default.csv").open() as pods:
        sizes = [(int(row["gpus"]), float(row["duration_s"])) for row in csv.DictReader(jobs)]
        asked = [(int(row["cpu_milli"]), int(row["memory_mib"]), int(row["num_gpu"])) for row in csv.DictReader(pods)]
    return Shapes(sizes, [(cpu // gpus, memory // gpus) for cpu, memory, gpus in asked if gpus])


class Team(NamedTuple):
    """A queue. One that `is_quiet` uses half of its quota."""

    name: str
    department: str
    quota: int
    is_quiet: bool


class Part(NamedTuple):
    """A partition or a share, which is so much of a card. `held` is what a running job has, as in an allocation."""

    name: str
    cards: float
    request: dict[str, Any]
    held: dict[str, Any] | None = None


class BacklogJob(msgspec.Struct, frozen=True, kw_only=True):
    """A Job, a gang or a Deployment. `gpus`, `millicores` and `mib` are those of each pod."""

    name: str = ""
    team: str = ""
    pods: int
    gpus: int
    millicores: int
    mib: int
    seconds: float
    limit: int = 0
    priority: int = 0
    is_service: bool = False
    rack: str = ""
    """Empty, `required` or `preferred`."""
    age: float = 0.0
    """For how long it has run or waited at the start."""
    places: tuple[tuple[int, int], ...] = ()
    """Of a job that runs at the start, each pod's node and first GPU."""
    part: Part | None = None
    """What it asks for instead of whole GPUs."""
    terms: dict[str, Any] = {}
    """Further fields of its pods' spec."""
    labels: dict[str, str] = {}

    @property
    def size(self) -> int:
        return self.pods * self.gpus

    @property
    def cards(self) -> float:
        """What each pod takes."""
        return self.part.cards if self.part else self.gpus

    @property
    def is_gang(self) -> bool:
        return self.pods > 1 and not self.is_service


class BacklogWorkload:
    """The same seed gives the same cluster."""

    def __init__(self, nodes: int, waiting: int, shapes: Shapes, seed: int, teams: int = 0) -> None:
        self.nodes, self._shapes, self._dice, self._numbers = nodes, shapes, Random(seed), count()
        self.seed, self.teams = seed, _teams(nodes, teams or max(nodes // 10, 3))
        self._quiet = [one for one in self.teams if one.is_quiet]
        self._borrowers = [one for one in self.teams if not one.is_quiet]
        self._free = [GPUS] * nodes
        self._held = Counter[str]()
        self.running = list(self._running())
        weights = [4 if gpus > GPUS else 1 for gpus, _ in shapes.sizes]
        self.waiting = [self._waiting(size) for size in self._dice.choices(shapes.sizes, weights, k=waiting)]
        self.owed = [job for team in self._quiet if (job := self._within_quota(team, self._held[team.name]))]
        """They arrive while no scheduler runs."""

    def pause(self) -> float:
        """Return the seconds until the next arrival."""
        return self._dice.expovariate(ARRIVALS_AN_HOUR * self.nodes / HOUR)

    def arrival(self, asked: Counter[str]) -> tuple[BacklogJob, bool]:
        """Return a new job, and whether it is within its quota beside the GPUs that each team has `asked` for."""
        team = self._dice.choice(self._quiet)
        if self._dice.random() < 1 / 3 and (job := self._within_quota(team, asked[team.name])):
            return job, True
        return self._job(self._borrower(self._dice), self._dice.choice(self._shapes.sizes), ARRIVING), False

    def another(self, name: str, dice: Random, priorities: dict[int, int], *, is_quiet: bool = False) -> BacklogJob:
        """Return a job of a borrower or of a quiet team. It is drawn with other dice, so all others stay the same."""
        team = dice.choice(self._quiet) if is_quiet else self._borrower(dice)
        return self._drawn(name, dice, team, dice.choice(self._shapes.sizes), priorities)

    def _within_quota(self, team: Team, asked: int) -> BacklogJob | None:
        job = self._job(team, self._dice.choice(self._shapes.sizes), ARRIVING)
        return job if asked + job.size <= team.quota else None

    def _borrower(self, dice: Random) -> Team:
        return dice.choices(self._borrowers, [one.quota**2 for one in self._borrowers])[0]

    def _waiting(self, size: tuple[int, float]) -> BacklogJob:
        return replace(self._job(self._borrower(self._dice), size, WAITING), age=self._dice.uniform(0, LONGEST_WAIT))

    def _job(self, team: Team, size: tuple[int, float], priorities: dict[int, int]) -> BacklogJob:
        return self._drawn(f"job-{next(self._numbers)}", self._dice, team, size, priorities)

    def _drawn(
        self, name: str, dice: Random, team: Team, size: tuple[int, float], priorities: dict[int, int]
    ) -> BacklogJob:
        gpus, seconds = size
        seconds, pods = min(max(seconds, 600), LIMITS[-1]), math.ceil(gpus / GPUS)
        pods = dice.choices((8, 16, 32), (60, 25, 15))[0] if pods == GPUS else pods
        while pods > 1 and pods * GPUS > team.quota:
            pods //= 2
        gpus, (cpu, memory) = min(gpus, GPUS), dice.choice(self._shapes.appetites)
        job = BacklogJob(
            name=name,
            team=team.name,
            pods=pods,
            gpus=gpus,
            millicores=gpus * min(cpu, 1_000 * CPUS // GPUS),
            mib=gpus * min(memory, 1_024 * GIB // GPUS),
            seconds=seconds,
            limit=next(one for one in LIMITS if one >= seconds) if dice.random() < 0.7 else 0,
            priority=dice.choices(list(priorities), list(priorities.values()))[0],
            rack=("required" if pods <= GPUS else "preferred") if pods > 1 and dice.random() < 0.4 else "",
        )
        if gpus == 1 and dice.random() < 0.05:
            return replace(job, pods=dice.randint(2, 4), limit=0, priority=SERVICE_PRIORITY, is_service=True)
        return job

    def _running(self) -> Iterator[BacklogJob]:
        """Yield the jobs that fill the cluster, the largest first. Long ones are more likely to be running."""
        lent = FULL * GPUS * self.nodes - sum(one.quota / 2 for one in self._quiet)
        stretch, sizes = lent / sum(one.quota for one in self._borrowers), self._shapes.sizes
        weights, jobs = [min(seconds, LIMITS[-1]) for _, seconds in sizes], list[BacklogJob]()
        for team in self.teams:
            room, protected = team.quota * (0.5 if team.is_quiet else stretch), team.quota
            for size in self._dice.choices(sizes, weights, k=team.quota + 50):
                job = self._job(team, size, RUNNING)
                is_protected = job.priority >= NON_PREEMPTIBLE
                if job.size <= (min(room, protected) if is_protected else room):
                    room, protected = room - job.size, protected - job.size * is_protected
                    jobs.append(job)
        self._dice.shuffle(jobs)
        for job in sorted(jobs, key=lambda one: (-one.gpus, -one.pods)):
            if places := self._places(job):
                self._held[job.team] += job.size
                yield replace(job, places=places, age=self._dice.uniform(0, job.seconds))

    def _places(self, job: BacklogJob) -> tuple[tuple[int, int], ...]:
        """Take GPUs from a random node on, within a rack if the job requires that."""
        free, start = self._free, self._dice.randrange(self.nodes)
        start -= start % RACK_NODES * job.is_gang
        found: list[int] = []
        for node in (one % self.nodes for one in range(start, start + self.nodes)):
            found = [] if job.rack == "required" and not node % RACK_NODES else found
            found += [node] * (free[node] >= job.gpus)
            if len(found) == job.pods:
                places = tuple((one, GPUS - free[one]) for one in found)
                for one in found:
                    free[one] -= job.gpus
                return places
        return ()


def _teams(nodes: int, number: int) -> list[Team]:
    """Return teams whose quotas fall with their rank, and add up to the cluster."""
    weights = [rank**-0.7 for rank in range(1, number + 1)]
    quotas = [int(GPUS * nodes * one / sum(weights)) for one in weights]
    quotas[0] += GPUS * nodes - sum(quotas)
    departments = max(number // 5, 2)
    return [
        Team(f"team-{rank}", f"department-{rank % departments}", quota, rank % 3 == 2)
        for rank, quota in enumerate(quotas)
    ]
