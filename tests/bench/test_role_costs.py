import pytest

from dra_bench import binds, role_costs
from dra_bench.page_tables import for_page
from dra_bench.processes import Cost


def measured(workload, scheduler, binder):
    seconds = {"dra-scheduler": scheduler, "dra-binder": binder} | dict.fromkeys(binds.SERVERS, 4.0)
    return binds.Binds(
        scheduler=binds.BY_ROLE,
        kind=workload.kind,
        pods=workload.pods,
        gang=workload.gang,
        pods_per_second=1.0,
        cpu_ms_per_pod=0.0,
        cpu_ms_until_bound=0.0,
        server_cpu_ms_until_bound=0.0,
        writes_per_pod=0.0,
        writes={},
        costs={name: Cost(cpu, 0.0) for name, cpu in seconds.items()},
    )


@pytest.mark.parametrize(
    ("scheduler", "binder", "cells"),
    [(2.0, 8.0, ("2", "8", "12", "120", "binder")), (2.5, 0.5, ("2.5", "0.5", "12", "400", "scheduler"))],
)
def test_the_role_that_needs_more_cpu_time_bounds_the_rate(scheduler, binder, cells) -> None:
    table = role_costs.table([measured(binds.Workload("extended", 1_000), scheduler, binder)])

    assert [row[1:] for row in for_page("role-costs", table).rows] == [cells]


def test_the_page_tells_every_workload_apart() -> None:
    table = role_costs.table([measured(one, 1.0, 1.0) for one in role_costs.workloads(500)])

    assert [row[0] for row in for_page("role-costs", table).rows] == [
        "1,000 with an extended resource",
        "1,000 with a claim template",
        "1,000 in gangs, with a claim template",
        "1,000 without devices",
    ]


@pytest.mark.parametrize("nodes", [1, 25, 500])
def test_as_many_pods_are_created_as_are_waited_for(nodes) -> None:
    for workload in role_costs.workloads(nodes):
        sizes = {"Pod": 1, "Job": workload.gang, "PodGroup": 0}

        assert sum(sizes[one["kind"]] for one in workload.manifests("ours")) == workload.pods > 0
