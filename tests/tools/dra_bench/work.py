"""The work of each decision benchmark, at a small size: executed instructions, which no other load disturbs.

`python -m dra_bench.work WORKERS ROW...` prints them by function, as JSON. `work_guard.py` runs it with fixed hashes.
"""

import gc
import multiprocessing
import sys
from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial

import msgspec

from dra_bench import backlog_rows, decision_rates, generated_traces, growth, job_decisions, pod_rules, weeks
from dra_bench.instructions import counting
from dra_bench.pod_workloads import WORKLOADS
from dra_operator.roles.scheduler.scheduling_thread import SchedulingThread
from dra_scheduling.cycle.scheduler import Scheduler

Play = Callable[[], object]
COUNTED = ((Scheduler, "observe"), (Scheduler, "decide"), (SchedulingThread, "turn"), (growth, "find_positions"))
NODES, POD_RULE_NODES, JOBS = 10, 50, 30
SMALLER = {
    "reclaim-all": 4,
    "jobs-alone": 5,
    "jobs-behind-impossible-gang": 5,
    "gangs-in-racks": 40,
    "consolidation": 25,
}


def _second_round(row: growth.Row) -> Play:
    stage = row.stage(growth.NODES)
    growth.played(row, stage)
    return partial(growth.played, row, stage)


def _week() -> Play:
    week = weeks.week_of(weeks.rows_of(generated_traces.EXAMPLE), 0, JOBS, queues=True, nodes=4)
    return partial(weeks.play, week.rows, weeks.objects_of(week))


ROWS: Mapping[str, Callable[[], Play]] = {
    "equal-pods": lambda: partial(decision_rates.equal_pods, 2 * NODES),
    "mixed-pods": lambda: partial(decision_rates.mixed_pods, NODES, None),
    **{
        one.name: partial(partial, job_decisions.run, one, SMALLER.get(one.name, NODES))
        for one in (*job_decisions.GANGS, *job_decisions.VICTIMS)
    },
    **{one.name: partial(_second_round, one) for one in growth.ROWS},
    **{one.name: partial(partial, pod_rules.run, one.scaled(POD_RULE_NODES)) for one in WORKLOADS},
    "week": _week,
    "backlog": partial(backlog_rows.after, backlog_rows.arrivals, 900),
    "backlog-quiet": partial(backlog_rows.after, backlog_rows.nothing, 1_000),
    "backlog-idle-pods": partial(backlog_rows.after, backlog_rows.idle_pods, 700),
    "backlog-maintenance": partial(backlog_rows.after, backlog_rows.maintenance, 600),
    "backlog-everything": partial(backlog_rows.with_everything, 20),
}
"""Each builds its cluster, and returns what is to be counted."""


def counted(row: str) -> Counter[str]:
    """Return the instructions that the scheduler executes in a row, by function."""
    play = ROWS[row]()
    with counting(*COUNTED) as found:
        play()
    # It goes through more buckets for a longer time.
    del found["metrics.py: Histogram.observe"]
    return found


def _counted_or_why_not(row: str) -> Counter[str] | str:
    try:
        return counted(row)
    except Exception as error:  # noqa: BLE001  an earlier commit may lack anything that a row needs
        return f"{type(error).__name__}: {error}"


def main() -> None:
    """Count each row in a copy of this process, so that none finds the caches as another has left them."""
    # What a process does only once, such as late imports, would hide the work of the small rows.
    job_decisions.run(job_decisions.VICTIMS[0], 2)
    gc.freeze()
    with multiprocessing.get_context("fork").Pool(int(sys.argv[1]), maxtasksperchild=1) as pool:
        found = pool.map(_counted_or_why_not, sys.argv[2:], chunksize=1)
    sys.stdout.buffer.write(msgspec.json.encode(dict(zip(sys.argv[2:], found, strict=True))))


if __name__ == "__main__":
    main()
