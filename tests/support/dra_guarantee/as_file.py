"""Writes the objects of a world, as they were at a finding, into a file for `dra simulate`."""

from pathlib import Path

import yaml

from dra_histories.checker import events as ev
from dra_histories.manifests import START
from dra_histories.plans import Plan
from dra_histories.play import play
from dra_histories.world import World
from dra_scheduling.basics.times import time_of
from dra_scheduling.wire import write


def write_world(plan: Plan, finding: ev.Violation, path: Path) -> str:
    """Return the command that plays on from just before the wrongful eviction, or from while the job is late."""
    state = {}

    def watch(world: World) -> None:
        has_evicted = any(time == finding.time and isinstance(one, ev.Evicted) for time, one in world.history)
        if world.now < finding.time or (world.now == finding.time and not has_evicted and finding.invariant != "late"):
            state.update(now=world.now, values=[*world.stage.api.objects.values()], raw=world.custom_workloads)

    play(plan, watch)
    command = f"dra simulate {path} --now {time_of(START + state['now'] + 2)} --for 10m -o table"
    command += " --launch" * bool(plan.machines)
    documents = yaml.dump_all([*map(write, state["values"]), *state["raw"]], Dumper=_WithoutAliases)
    path.write_text(f"# {finding.invariant}: {finding.text}\n# Run: {command}\n{documents}")
    return command


class _WithoutAliases(yaml.SafeDumper):
    def ignore_aliases(self, data) -> bool:
        return True
