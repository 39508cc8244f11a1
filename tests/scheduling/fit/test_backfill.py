"""Who passes a reservation."""

from math import inf

import pytest

from dra_scheduling.fit.backfill import passes_reservation
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.system_pods import SYSTEM_NAMESPACE, SYSTEM_PRIORITY
from dra_scheduling.model.crds.holds import ReservationTerms
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as

HOLDER = ReservationTerms(queue="a", priority=5)
DAEMON = {"metadata": {"name": "p", "ownerReferences": [{"kind": "DaemonSet", "controller": True}]}}
SYSTEM = {"metadata": {"name": "p", "namespace": SYSTEM_NAMESPACE}, "spec": {"priority": SYSTEM_PRIORITY}}


def passes(*, pod=None, queue="a", priority=5, end=inf, lent_until=100.0, is_ahead=False):
    job = Job(key=JobKey("default", "j", "Pod"), queue=queue, priority=priority)
    return passes_reservation(
        read_as(Pod, pod or {"metadata": {"name": "p"}}), job, end, HOLDER, lent_until, lambda: is_ahead
    )


@pytest.mark.parametrize(
    "case", [{"end": 100.0}, {"priority": 6}, {"queue": "b", "is_ahead": True}, {"pod": DAEMON}, {"pod": SYSTEM}]
)
def test_a_pod_passes_by_its_end_its_priority_its_share_or_its_kind(case):
    assert passes(**case)


@pytest.mark.parametrize(
    "case", [{}, {"end": 101.0}, {"end": 1.0, "lent_until": None}, {"queue": "b", "priority": 6}, {"is_ahead": True}]
)
def test_any_other_pod_is_kept_out(case):
    assert not passes(**case)
