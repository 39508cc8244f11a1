"""Plays a scenario in the library, with the invariants checked after every cycle, and through `dra simulate`."""

import json
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.command import as_list, dra
from dra_cases.invariants import SPARE_NODE, accounts, assert_consistent, quiet_cycles
from dra_cases.recount import assert_charges
from dra_cli.commands.simulate.json_output import result_of
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.simulate import simulation_of
from dra_scenarios.scenario import Observed, Scenario, Step, amounts, devices_of
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, read, write

Order = Callable[[list[Json]], Iterable[Json]]


class CheckedCluster(SimulatedCluster):
    """Checks the invariants after every call of the loop that decides something."""

    def _carry_out(self, decisions: Decisions) -> bool:
        if not decisions.is_empty:
            assert_charges(self.cluster)
        is_new = super()._carry_out(decisions)
        if is_new:
            self.assert_consistent()
        return is_new

    def assert_consistent(self) -> None:
        """Fail unless the loop's cluster is what the objects say."""
        assert_consistent(self.cluster, self.api.objects.values())


class LibraryRun:
    """One loop for the whole scenario. `order` permutes the objects that arrive together."""

    def __init__(self, scenario: Scenario, order: Order = list) -> None:
        self._order = order
        self._played = _started(map(read, order(scenario.manifests(NOW))), NOW)

    def play(self, step: Step) -> Observed:
        """Return what happens in a step."""
        self._change(step)
        return self._pass_time(step)

    def assert_settled(self) -> None:
        """Fail if more cycles evict or bind anything, or if a charge outlives the pods."""
        api = self._played.api
        for _ in range(quiet_cycles()):
            api.put(SPARE_NODE)
            api.remove(SPARE_NODE)
            observed = self._pass_time(Step())
            assert (observed.evicted, observed.bound) == ([], []), observed
        for pod in api.of(Pod):
            api.delete(pod)
        for claim in api.of(ResourceClaim):
            if any(user.resource == "podgroups" for user in claim.status.reserved_for):
                # It stays allocated, and charged, for as long as its group exists.
                api.remove(claim)
        assert accounts(self._played.cluster)["charges"] == {}

    def _change(self, step: Step) -> None:
        if step.restarts:
            self._played = _started(self._played.api.objects.values(), self._played.api.time)
        api = self._played.api
        for pattern in step.removes:
            for (kind, key), value in list(api.objects.items()):
                if fnmatchcase(f"{kind.__name__}/{key.name}", pattern):
                    api.delete(value) if isinstance(value, Pod) else api.remove(value)
        for pod in api.of(Pod):
            if phase := step.finishes.get(pod.metadata.name):
                api.finish(pod, phase)
        for body in self._order(step.manifests(api.time)):
            api.put(read(body))

    def _pass_time(self, step: Step) -> Observed:
        played = self._played
        played.evictions.done.clear()
        played.outcomes = {
            key: one
            for key, one in played.outcomes.items()
            if not isinstance(one, Assignment) and played.cluster.pod(key)
        }
        if step.binder == "paused":
            played.plan()
        else:
            played.run_for(step.seconds)
        played.assert_consistent()
        return _observed(result_of(simulation_of(played)), step)


class CommandRun(LibraryRun):
    """Gives `dra simulate` a dump at the start of each step, so every step is also a restart."""

    def play(self, step: Step) -> Observed:
        """Return what the command prints for a step."""
        self._change(step)
        api = self._played.api
        words = () if step.binder == "paused" else ("--evict", "--for", f"{step.seconds}s")
        ended = dra("simulate", "-", "--now", time_of(api.time), *words, text=as_list(map(write, api.objects.values())))
        assert (ended.code, ended.err) == (0, ""), ended.err
        self._pass_time(step)
        return _observed(json.loads(ended.out), step)


def _started(objects: Iterable[KubernetesObject], now: float) -> CheckedCluster:
    return CheckedCluster(objects, DEFAULT_SETTINGS, (), time_of(now))


def _observed(result: Json, step: Step) -> Observed:
    requests = {one["metadata"]["name"]: one for one in result["bindRequests"]}
    evictions = [] if step.binder == "paused" else result["evictions"]
    waiting = (*result["pending"], *result["nominations"])
    return Observed(
        evicted=sorted(_name(one) for one in evictions),
        reasons={one["reason"] for one in evictions},
        bound=[f"{name}@{one['spec']['selectedNode']}" for name, one in requests.items()],
        devices={name: devices_of(one) for name, one in requests.items()},
        messages={_name(one): one.get("message", "waits for NodeClaim") for one in waiting},
        charged=amounts(result["queues"], "allocated"),
        shares=amounts(result["queues"], "fairShare"),
    )


def _name(entry: Json) -> str:
    return str(entry["pod"]).removeprefix("default/")
