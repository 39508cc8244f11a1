"""After any change, a running scheduler evicts whom a new one would evict, without waiting for its safety net."""

from pathlib import Path

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json, merged
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of

CASES = load_yaml(Path(__file__).with_name("wake_ups.yaml").read_text())


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_change_that_makes_a_victim_wakes_the_preemptor(case: Json) -> None:
    first = merged({"nodes": {"a": {"gpus": 1}}}, case["first"])
    before, after = objects_of(first), objects_of(merged(first, case["then"]))
    running, new = VictimWorld(before), VictimWorld(after)
    running.run()
    running.run(5)
    new.run()
    assert (running.victims, new.victims) == ([], ["l"])

    running.put(*(one for one in after if one not in before))
    running.run(1)

    assert running.victims == new.victims


def test_the_end_of_a_do_not_disrupt_period_needs_no_event() -> None:
    meta = {"creationTimestamp": time_of(NOW), "annotations": {"karpenter.sh/do-not-disrupt": "30s"}}
    first = merged(CASES["do-not-disrupt is lifted"]["first"], {"pods": {"l": {"metadata": meta}}})
    world = VictimWorld(objects_of(first))
    world.run(29)
    assert not world.victims
    world.run(1)
    assert world.victims == ["l"]
