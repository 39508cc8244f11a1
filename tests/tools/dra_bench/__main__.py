"""`make bench`: each section measures and shows its table. `ONLY=page` writes `docs/reference/benchmarks.md`."""

import argparse
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import orjson
from rich.console import Console
from rich.table import Table as Drawn

from dra_bench import (
    against,
    backlog,
    backlog_mixes,
    backlog_real,
    binds,
    bursts,
    candidates,
    churn,
    closeness,
    commands,
    decision_rates,
    decisions,
    disruption,
    events,
    fleet_costs,
    full_size,
    gate,
    growth,
    job_binds,
    job_decisions,
    least_loss,
    memory,
    nvidia_nodes,
    overload,
    page,
    planning,
    pod_rules,
    quality,
    queue_shares,
    role_costs,
    searches,
    shard_costs,
    small_pods,
    startup,
    sweeps,
    web_pages,
    work,
    work_guard,
)
from dra_bench.machine import this_machine, wait_until_quiet
from dra_bench.page_tables import TABLES
from dra_bench.pod_workloads import WORKLOADS
from dra_bench.report import Table, is_chosen
from dra_controlplane.errors import ControlPlaneError
from dra_oracle.build import OracleError

FAILED = 1
INTERRUPTED = 130


class Section(msgspec.Struct, frozen=True):
    """How to measure, and how to show it."""

    measure: Callable[..., Sequence[Any]]
    table: Callable[[Sequence[Any]], Table]
    options: tuple[str, ...] = ()
    """The arguments of the command that `measure` takes by name, after the function that shows progress."""


SELECTABLE = ("rows", "size")
PLAYED = (*SELECTABLE, "traces", "minutes", "seeds")
BINDS_WITHOUT_DEVICES = {
    f"binds-{one.kind}": Section(partial(binds.measure, workloads=(one,)), binds.table) for one in binds.WITHOUT_DEVICES
}
SECTIONS: Mapping[str, Section] = {
    "backlog-everything": Section(
        partial(backlog_mixes.measure, backlog_mixes.EVERYTHING), backlog_mixes.table, PLAYED
    ),
    "backlog": Section(backlog.measure, backlog.table, ("rows", "traces", "minutes", "seeds")),
    "backlog-mixes": Section(partial(backlog_mixes.measure, backlog_mixes.ROWS), backlog_mixes.table, PLAYED),
    "backlog-real": Section(backlog_real.measure, backlog_real.table, ("size", "traces", "minutes")),
    "commands": Section(commands.measure, commands.table, ("size",)),
    "events": Section(events.measure, events.table, ("rows", "traces")),
    "decisions": Section(decisions.measure, decisions.table),
    "decision-rates": Section(decision_rates.measure, decision_rates.table, ("size", "traces")),
    "close-devices": Section(closeness.measure, closeness.table, ("size",)),
    "pod-rules": Section(pod_rules.measure, pod_rules.table, SELECTABLE),
    "binds": Section(binds.measure, binds.table),
    "binds-by-role": Section(partial(binds.measure, names=binds.CONTESTANTS), binds.table),
    "role-costs": Section(role_costs.measure, role_costs.table, ("size",)),
    **BINDS_WITHOUT_DEVICES,
    "start-up": Section(startup.measure, startup.table, ("size",)),
    "full-size": Section(full_size.measure, full_size.table, ("size",)),
    "shards": Section(shard_costs.measure, shard_costs.table, ("size",)),
    "nvidia-binds": Section(nvidia_nodes.measure_binds, binds.table, SELECTABLE),
    "nvidia-start": Section(nvidia_nodes.measure_start, startup.table, ("size",)),
    "nvidia-simulate": Section(nvidia_nodes.measure_simulation, nvidia_nodes.simulation_table),
    "churn": Section(churn.measure_real, churn.table, ("size", "minutes")),
    "churn-virtual": Section(churn.measure_virtual, churn.table, ("size", "minutes")),
    "searches": Section(searches.measure, searches.table),
    "one-pod": Section(sweeps.measure, sweeps.table),
    "memory": Section(memory.measure, memory.table),
    "candidates": Section(candidates.measure, candidates.table),
    "planning": Section(planning.measure, planning.table),
    "bursts": Section(bursts.measure, bursts.table, ("rows", "traces")),
    "disruption": Section(disruption.measure, disruption.table),
    "merge": Section(partial(disruption.measure, worlds=(disruption.HALF_EMPTY,)), disruption.merge_table),
    "fleet-costs": Section(fleet_costs.measure, fleet_costs.table, ("size",)),
    "least-loss": Section(least_loss.measure, least_loss.table, ("size",)),
    "gate": Section(gate.measure, gate.table),
    "queues": Section(queue_shares.measure, queue_shares.table, ("size",)),
    "gang-decisions": Section(partial(job_decisions.measure, job_decisions.GANGS), job_decisions.table, SELECTABLE),
    "gang-binds": Section(job_binds.measure_gangs, binds.table, SELECTABLE),
    "victim-decisions": Section(partial(job_decisions.measure, job_decisions.VICTIMS), job_decisions.table, SELECTABLE),
    "victim-binds": Section(job_binds.measure_reclaim, job_binds.reclaim_table, SELECTABLE),
    "repair-binds": Section(job_binds.measure_repair, job_binds.repair_table, SELECTABLE),
    "growth": Section(growth.measure, growth.table, SELECTABLE),
    "small-pods": Section(small_pods.measure, small_pods.table, SELECTABLE),
    "overload": Section(overload.measure, overload.table, SELECTABLE),
    "ui": Section(web_pages.measure, web_pages.table, ("size",)),
}
USUAL = ("binds", "gang-binds", "binds-plain")
"""What is measured unless sections are named."""
QUALITY = "quality"
"""Has several tables."""
PAGE = "page"
WORK = "work"
"""Counts instructions, and is judged."""
GROUPS: Mapping[str, tuple[str, ...]] = {
    "all": (*(name for name in SECTIONS if name != "churn" and not name.startswith("backlog")), QUALITY),
    QUALITY: (QUALITY,),
    PAGE: (PAGE,),
    WORK: (WORK,),
    "allocator": ("searches", "one-pod", "memory"),
    "gangs": ("gang-decisions", "gang-binds"),
    "victims": ("victim-decisions", "victim-binds"),
}


def main() -> int:
    """Return 0 when everything was measured, 1 if something did not start or became dearer, 130 after Ctrl-C."""
    arguments = _arguments()
    machine = this_machine()
    results: dict[str, object] = {"machine": machine}
    try:
        if WORK in arguments.only:
            return _count(arguments, results)
        if arguments.against:
            return _compare(arguments, results)
        _say(f"on {machine}")
        for name in arguments.only or USUAL:
            if name == PAGE:
                _write_page(arguments, results)
            else:
                _run(name, arguments, results)
    except (ControlPlaneError, OracleError, TimeoutError, RuntimeError) as error:
        _say(f"failed: {error}")
        return FAILED
    except KeyboardInterrupt:
        _say("interrupted; what was finished is kept")
        return INTERRUPTED
    finally:
        if arguments.output == "json":
            sys.stdout.write(orjson.dumps(msgspec.to_builtins(results), option=orjson.OPT_INDENT_2).decode() + "\n")
    return 0


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="make bench", description=__doc__)
    known = ", ".join((*SECTIONS, *GROUPS))
    parser.add_argument("--only", type=names, default=(), help=f"comma list of {known}")
    parser.add_argument(
        "--rows", type=row_patterns, help="of the sections that have rows, such as work: plain,reclaim-*"
    )
    parser.add_argument(
        "--nodes",
        dest="size",
        type=int,
        help="scale to this many nodes (or queues, fleets or worlds), in the sections that can",
    )
    parser.add_argument("--minutes", type=int, help="how long the churn or a backlog is played")
    parser.add_argument("--seeds", type=int, help="how many of each backlog are played; 3 by default")
    parser.add_argument(
        "--traces", type=Path, metavar="FOLDER", help="the public traces, for quality, decision-rates and backlog"
    )
    parser.add_argument("--tables", nargs="+", choices=TABLES, default=(), help="of the page: measure only these")
    parser.add_argument("--against", metavar="COMMIT", help="measure this commit and the tree in turn, and compare")
    parser.add_argument("--store", action="store_true", help="of work: write the counts into the repository")
    parser.add_argument("-o", "--output", choices=("table", "json"), default="table")
    parser.add_argument(
        "--no-page", action="store_true", help=argparse.SUPPRESS
    )  # --against passes it to older commits
    arguments = parser.parse_args()
    if arguments.against and QUALITY in arguments.only:
        parser.error("quality is compared with reference policies, not with another commit")
    if PAGE in arguments.only and (arguments.against or arguments.rows or arguments.size or arguments.no_page):
        parser.error("the page has whole tables: leave out --against, --rows, --nodes and --no-page")
    if arguments.tables and PAGE not in arguments.only:
        parser.error("--tables names tables of the page: add ONLY=page")
    if refusal := _refusal_of_work(arguments):
        parser.error(refusal)
    return arguments


def _refusal_of_work(arguments: argparse.Namespace) -> str:
    if WORK not in arguments.only:
        return "--store writes the counts of work: add ONLY=work" if arguments.store else ""
    if len(arguments.only) > 1 or arguments.size or arguments.minutes:
        return "work runs alone and at its own sizes: leave out other sections, --nodes and --minutes"
    if arguments.store and (arguments.rows or arguments.against):
        return "--store writes all counts of this tree: leave out --rows and --against"
    unknown = [one for one in arguments.rows or () if not work_guard.chosen([one])]
    return f"work has no row {unknown[0]}, only {', '.join(work.ROWS)}" if unknown else ""


def names(text: str) -> tuple[str, ...]:
    """Return the sections that a comma list names, each once; the usual ones for an empty one."""
    wanted = [name.strip() for name in text.split(",") if name.strip()]
    if unknown := sorted(set(wanted) - set(SECTIONS) - set(GROUPS)):
        known = ", ".join((*SECTIONS, *GROUPS))
        raise argparse.ArgumentTypeError(f"there is no section {unknown[0]}, only {known}")
    chosen = (section for name in wanted for section in GROUPS.get(name, (name,)))
    return tuple(dict.fromkeys(chosen)) or USUAL


def row_patterns(text: str) -> tuple[str, ...]:
    """Return a comma list of names or shell patterns, each of which selects some row."""
    decided = (one.name for one in (*job_decisions.GANGS, *job_decisions.VICTIMS, *small_pods.SEARCHES, *growth.ROWS))
    known = [
        *(one.name for one in WORKLOADS),
        *decided,
        *job_binds.GANG_ROWS,
        *overload.FLOODS,
        *(one.name for one in backlog.ROWS),
        *backlog_mixes.ROWS,
        *backlog_mixes.EVERYTHING,
        *events.ROWS,
        *(one.name for one in bursts.ROWS),
        *nvidia_nodes.BIND_ROWS,
        *work.ROWS,
    ]
    patterns = tuple(map(str.strip, text.split(",")))
    for pattern in patterns:
        if not any(is_chosen(name, [pattern]) for name in known):
            raise argparse.ArgumentTypeError(f"there is no row {pattern}, only {', '.join(dict.fromkeys(known))}")
    return patterns


def _count(arguments: argparse.Namespace, results: dict[str, object]) -> int:
    if arguments.store:
        work_guard.store(_say)
        _say(f"stored; commit {work_guard.STORED.name} with the reason for any growth")
        return 0
    if commit := arguments.against:
        found = work_guard.against_commit(commit, work_guard.count(work_guard.chosen(arguments.rows or ()), _say), _say)
        wrong, advice = [one for one in found if one.change > work_guard.ALLOWED], "grew"
    else:
        found = work_guard.against_stored(arguments.rows or (), _say)
        wrong, advice = work_guard.outdated(found), "are new or have changed"
    results[WORK] = found
    if arguments.output == "table":
        _show("instructions", work_guard.table(found, commit or "stored"))
    if wrong:
        _say(f"failed: rows that {advice} by more than {work_guard.ALLOWED:.0%}: {', '.join(one.row for one in wrong)}")
        _say(
            'take the new work out of the functions named, or if it is on purpose: make bench ONLY=work BENCH="--store"'
        )
    return FAILED if wrong else 0


def _compare(arguments: argparse.Namespace, results: dict[str, object]) -> int:
    found = against.compare(arguments.against, arguments.only or against.USUAL, _say)
    results["against"] = {"commit": arguments.against, "changes": found}
    if arguments.output == "table":
        _show(f"against {arguments.against}", against.table(found, arguments.against))
    worse = against.dearer(found)
    _say(f"{len(found)} measures, {len(worse)} of them more than {against.DEARER_BY:.0%} dearer")
    return FAILED if worse else 0


def _write_page(arguments: argparse.Namespace, results: dict[str, object]) -> None:
    if any(name not in SECTIONS or "traces" in SECTIONS[name].options for name in arguments.tables or TABLES):
        quality.check_traces(_say, arguments.traces)
    if changed := page.other_changes():
        raise RuntimeError(f"the page names a commit, but {changed[0]} differs from it; commit that first")
    wait_until_quiet(_say)
    page.fill(this_machine(), lambda name: _run(name, arguments, results)[name], arguments.tables)
    _say("written; check that the conclusions on the page and in the README still hold")


def _run(name: str, arguments: argparse.Namespace, results: dict[str, object]) -> Mapping[str, Table]:
    """Measure a section, or one table of `quality`, into the results, and return its tables by name."""
    started = time.monotonic()

    def say(line: str) -> None:
        _say(f"{name}: {line}")

    if name.startswith(QUALITY):
        results[name] = played = quality.measure(say, arguments.traces, arguments.size or 0, name)
        tables = {title: table for title, table in quality.tables(played).items() if title.startswith(name)}
    else:
        section = SECTIONS[name]
        options = {key: value for key, value in vars(arguments).items() if key in section.options and value}
        results[name] = measured = section.measure(say, **options)
        tables = {name: section.table(measured)}
    for title, table in tables.items() if arguments.output == "table" else ():
        _show(title, table)
    say(f"measured in {time.monotonic() - started:.0f} s")
    return tables


def _show(title: str, table: Table) -> None:
    if not sys.stdout.isatty():
        print(f"{title}:\n\n{table.markdown()}")
        return
    drawn = Drawn(*table.columns, title=title)
    for row in table.rows:
        drawn.add_row(*row)
    Console().print(drawn)


def _say(line: str) -> None:
    print(f"bench: {line}", file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())
