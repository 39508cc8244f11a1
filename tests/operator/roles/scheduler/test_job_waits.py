from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.cycle_reporter import measure_waits
from dra_scheduling.cycle.decisions import BindGroup
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment


def placed(queue, *minutes, follows=""):
    pods = (Pod(metadata=ObjectMeta(name="p", creation_timestamp=f"1970-01-01T00:{one:02}:00Z")) for one in minutes)
    return BindGroup(tuple(Assignment(pod=pod, node="n", queue=queue, follows=follows) for pod in pods))


def observed(queue):
    return [
        REGISTRY.get_sample_value(f"dra_scheduler_job_wait_seconds_{part}", {"queue": queue})
        for part in ("count", "sum")
    ]


def test_a_gang_waits_once_and_since_its_oldest_pod() -> None:
    measure_waits([placed("gangs", 3, 1, 2), placed("gangs", 4, follows="p"), placed("singles", 9)], now=600)

    assert (observed("gangs"), observed("singles")) == ([1, 540], [1, 60])


def test_a_server_whose_clock_is_ahead_makes_no_negative_wait() -> None:
    measure_waits([placed("early", 11)], now=600)

    assert observed("early") == [1, 0]
