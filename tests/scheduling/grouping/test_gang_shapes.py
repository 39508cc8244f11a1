"""From a workload's manifest to the tree of its job, with each pod in its leaf."""

from collections import Counter
from pathlib import Path

import pytest
import yaml

from dra_builders.shorthand import Json
from dra_scheduling.grouping.gang_shapes import SHAPES
from dra_scheduling.jobs.job import MemberGroup
from dra_scheduling.jobs.owner_kinds import OWNER_KINDS, GroupedBy
from dra_scheduling.model.podgroups import PodGroup
from dra_scheduling.wire import write_value
from dra_simulator.check.group_objects import cluster_of_jobs
from dra_simulator.complete import complete
from dra_simulator.load import Loaded, Manifest

CASES = yaml.safe_load(Path(__file__).with_name("workloads.yaml").read_text())


def shape(group: MemberGroup, pods: Counter[str]) -> str:
    if group.children:
        inside = f"({' '.join(f'{one.name}:{shape(one, pods)}' for one in group.children)})"
    else:
        inside = "" if pods[group.name] == group.minimum else f"/{pods[group.name]}"
    return f"{group.minimum}{inside}@{group.constraint.required_topology_level}".removesuffix("@")


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_workload_gets_its_groups(case: Json) -> None:
    version, kind = case["of"].split()
    notes = {f"kai.scheduler/{key}": value for key, value in case.get("notes", {}).items()}
    metadata = {"name": "w", "labels": case.get("labels", {}), "annotations": notes}
    raw = {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": case["spec"]}

    world = complete(Loaded(manifests=(Manifest(file="-", raw=raw),)))

    jobs = cluster_of_jobs(world).jobs
    found = [shape(job.root, Counter(jobs.leaf_of(job, pod) for pod in jobs.members(job))) for job in jobs]
    assert case["problem"] in str(world.problems) if "problem" in case else not world.problems
    assert found == list(map(str, case.get("groups", ())))
    for group in world.of(PodGroup):
        assert case.get("has", {}).items() <= write_value(group.spec).items()


def test_every_kind_whose_pods_wait_has_a_shape() -> None:
    assert set(SHAPES) == {one.kind for one in OWNER_KINDS if one.grouped_by is GroupedBy.SPEC}
