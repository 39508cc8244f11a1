"""Made-up traces, for the manual and for a benchmark without the public ones.

`python -m dra_bench.generated_traces` writes the manual's table of jobs anew.
"""

import random
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

from dra_bench.packing_trace import WHOLE, Arrivals, TraceNode, TracePod, drawn
from dra_checkout import ROOT
from dra_cli.simulation.job_tables.rows import JobRow

EXAMPLE = ROOT / "docs/examples/replay-jobs.csv"
MONDAY = datetime(2026, 3, 2, tzinfo=UTC)
HOUR = 3_600
TEAMS = {
    "speech": (120, {1: 6, 2: 2, 4: 1, 8: 1}),
    "vision": (130, {1: 4, 4: 2, 8: 3, 16: 0.5}),
    "language": (50, {1: 2, 8: 4, 16: 2, 32: 1}),
}
"""How many jobs each team has in the week, and how common each number of GPUs is."""
BUSY_HOURS = [(4 if 8 <= hour % 24 < 19 else 1) * (3 if hour < 5 * 24 else 1) for hour in range(7 * 24)]
NODES = 100
LIMITS = (1, 4, 12, 24, 48)


def example_lines(seed: int = 1) -> Iterator[str]:
    """Yield a week of 300 jobs as CSV. Most arrive in working hours, and together they keep 6 nodes of 8 GPUs busy."""
    chance, jobs = random.Random(seed), []
    for team, (count, sizes) in TEAMS.items():
        for _ in range(count):
            (hour,) = chance.choices(range(len(BUSY_HOURS)), BUSY_HOURS)
            (gpus,) = chance.choices(list(sizes), list(sizes.values()))
            hours = min(0.2 + chance.lognormvariate(1, 1.2), LIMITS[-1])
            jobs.append((hour * HOUR + chance.randrange(HOUR), round(hours * HOUR), gpus, team))
    yield "name,submit,duration,gpus,team,time_limit\n"
    for number, (submit, seconds, gpus, team) in enumerate(sorted(jobs), start=1):
        duration = f"{seconds // HOUR}:{seconds // 60 % 60:02}:{seconds % 60:02}"
        limit = next(hours for hours in LIMITS if hours * HOUR >= seconds)
        arrival = MONDAY + timedelta(seconds=submit)
        yield f"{team}-{number},{arrival:%Y-%m-%d %H:%M:%S},{duration},{gpus},{team},{limit}h\n"


def trickle() -> list[JobRow]:
    """Return a week of overlapping jobs of one GPU, and behind the first a gang that needs all of 4 nodes."""
    small = [JobRow(name=f"small-{half}", submit=half * HOUR / 2, duration=HOUR, gpus=1) for half in range(2 * 7 * 24)]
    return [small[0], JobRow(name="gang", submit=60, duration=HOUR, gpus=32), *small[1:]]


def trainings(seed: int, nodes: int, days: int) -> list[JobRow]:
    """Return three teams' jobs for nodes of 8 GPUs: gangs for 75 % of the GPU time, and lesser single pods for 15 %."""
    chance, rows = random.Random(seed), []
    sizes = [gpus for gpus in (16, 32, 64, 128, 256) if gpus <= max(2 * nodes, 16)]
    for priority, choices, share in ((50, sizes, 0.75), (0, [8], 0.15)):
        hours = share * 8 * nodes * 24 * days
        while hours > 0:
            gpus, seconds = chance.choice(choices), chance.randrange(12 * HOUR, 48 * HOUR)
            submit, team, name = chance.randrange(days * 24 * HOUR), chance.choice(list(TEAMS)), str(len(rows))
            rows.append(JobRow(name=name, submit=submit, duration=seconds, gpus=gpus, queue=team, priority=priority))
            hours -= gpus * seconds / HOUR
    return sorted(rows, key=lambda row: row.submit)


def mixed_pods(seed: int, nodes: int = NODES) -> Arrivals:
    """Return nodes of three makes, and pods that ask for no GPU, for a part of one, or for several."""
    makes = ((96, 384, 8, "large"), (64, 256, 2, "small"), (48, 256, 4, "medium"))
    machines = [
        TraceNode(f"node-{number:04}", 1_000 * cpu, 1_024 * memory, gpus, model)
        for number in range(nodes)
        for cpu, memory, gpus, model in [makes[number % len(makes)]]
    ]
    shapes = {(16, 0, 0): 6, (32, 0, 0): 4, (3, 1, 250): 15, (4, 1, 450): 15, (6, 1, 800): 15}
    shapes |= {(8, 1, WHOLE): 25, (16, 1, WHOLE): 15, (24, 2, WHOLE): 3, (80, 8, WHOLE): 1}
    pods = [TracePod(1_000 * cpu, 3_072 * cpu, *gpus) for (cpu, *gpus), times in shapes.items() for _ in range(times)]
    return drawn(machines, pods, seed)


if __name__ == "__main__":
    EXAMPLE.write_text("".join(example_lines()))
