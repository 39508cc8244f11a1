"""The pods of workloads that hold no whole pod template."""

from pathlib import Path

import pytest
import yaml

from dra_builders.shorthand import Json
from dra_scheduling.model.pods import Pod
from dra_simulator.check.group_objects import cluster_of_jobs
from dra_simulator.complete import complete
from dra_simulator.load import Loaded, Manifest

CASES = yaml.safe_load(Path(__file__).with_name("played_operators.yaml").read_text())


def loaded(case: Json) -> Loaded:
    version, kind = case["of"].split()
    raws = [{"kind": kind, "metadata": {"name": "w", "labels": {"kai.scheduler/queue": "q"}}, "spec": case["spec"]}]
    raws += ({"kind": one, "metadata": {"name": "r"}, "spec": spec} for one, spec in case.get("runtime", {}).items())
    return Loaded(manifests=tuple(Manifest(file="-", raw={"apiVersion": version, **raw}) for raw in raws))


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_workload_gets_its_pods_in_its_queue(case: Json) -> None:
    world = complete(loaded(case))

    jobs, said = cluster_of_jobs(world).jobs, [*world.problems, *world.ignored, *world.unknown]
    assert case["says"] in str(said) if "says" in case else not said
    limits = {pod.key.name: [str(one.resources.limits["cpu"]) for one in pod.spec.containers] for pod in world.of(Pod)}
    assert limits == {name: [str(cpu)] for name, cpu in case.get("pods", {}).items()}
    assert [job.root.lacking({}) for job in jobs] == case.get("gangs", [])
    for pod in world.of(Pod):
        assert (jobs.job_of(pod).queue, pod.spec.node_selector) == ("q", case.get("selector", {}))
