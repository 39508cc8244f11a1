"""After a defect in a plan, its pods are planned in ever smaller parts, none of which divides a gang."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_loop.loop import Loop
from dra_scheduling.cycle.background import plan_search
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.reporter import CycleReporter
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.provisioning.planner import Planner

GANG = ["a-0", "a-1", "a-2"]
WORLD: Json = {
    "pools": {"ours": {}},
    "types": {"t": {"cpu": 8}},
    "groups": {"g": {"min": len(GANG)}},
    "pods": {name: {"cpu": 4, "group": "g"} for name in GANG} | {"b": {"cpu": 4}},
}


class Plans(CycleReporter):
    """Keeps the names of each plan's pods."""

    def __init__(self) -> None:
        self.names: list[list[str]] = []

    def planning(self, pods, _now) -> None:
        self.names.append(sorted(pod.metadata.name for pod in pods))


@pytest.mark.parametrize("most", [1, 500])
@pytest.mark.parametrize(("bad", "failed", "served"), [("b", ["b"], GANG), ("a-1", GANG, ["b"])])
def test_a_defect_costs_one_job_its_nodes(monkeypatch, most: int, bad: str, failed, served) -> None:
    plans, begin = Plans(), Planner.__init__

    def with_defect(*given, **named) -> None:
        if bad in plans.names[-1]:
            raise ZeroDivisionError
        begin(*given, **named)

    monkeypatch.setattr(Planner, "__init__", with_defect)
    monkeypatch.setattr(plan_search, "MOST_PLANNED_IN_LOOP", most)
    loop = Loop(objects_of(WORLD), SchedulerSettings(plan=PlanSettings()), reporter=plans)
    told, with_node = {}, []

    for made in loop.due(3):
        told |= {condition.pod.metadata.name: condition.message for condition in made.conditions}
        for order in made.node_claims:
            with_node += [nominated.pod.metadata.name for nominated in order.nominated]
            loop.write_node_claim(order.claim)

    assert [names for names in plans.names if names not in (GANG, ["b"], [*GANG, "b"])] == []
    assert sorted(name for name, message in told.items() if "the plan failed" in message) == failed
    assert sorted(with_node) == served
