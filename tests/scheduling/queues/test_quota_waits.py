"""How Queues store the cause of a wait within quota."""

from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.queues import QueueStatus, StoredQuotaWait
from dra_scheduling.queues.quota_waits import (
    QuotaWait,
    QuotaWaitCase,
    QuotaWaitCause,
    stored_wait,
    with_wait,
)
from dra_scheduling.wire import write_value

QUEUE_CRD = Path(__file__).parents[3] / "crds/scheduling.run.ai_queues.yaml"
WAIT = QuotaWait(job="Job b/train", cause=QuotaWaitCause.MIN_RUNTIME, detail="pod a/x: it is young")


def test_a_status_gives_its_wait_back_and_keeps_its_time_while_any_job_waits():
    valid = QueueStatus(conditions=(Condition("Valid", "True"),))
    other = replace(
        WAIT, cause=QuotaWaitCause.UNKNOWN, case=QuotaWaitCase.SEARCH_CUT, pods=("a/x",), protected_until="t"
    )

    status = with_wait(with_wait(valid, WAIT, "first"), other, "later")

    assert (stored_wait(status), status.conditions[1].last_transition_time) == (other, "first")
    assert with_wait(status, None, "last") == valid


def test_a_column_of_kubectl_shows_the_cause():
    (version,) = yaml.safe_load(QUEUE_CRD.read_text())["spec"]["versions"]
    (written,) = write_value(with_wait(QueueStatus(), WAIT, "now"))["conditions"]

    shown = {one["name"]: one["jsonPath"] for one in version["additionalPrinterColumns"] if not one.get("priority")}

    assert shown["Waiting-Within-Quota"] == f'.status.conditions[?(@.type=="{written["type"]}")].reason'
    assert written["reason"] == "MinRuntime"


def test_the_cause_and_the_case_of_a_later_release_are_unknown():
    condition = Condition("WaitingWithinQuota", "True", "Sunspots", str(WAIT))
    status = QueueStatus(conditions=(condition,), within_quota=StoredQuotaWait(WAIT.job, WAIT.detail, "Flare"))

    assert stored_wait(status) == replace(WAIT, cause=QuotaWaitCause.UNKNOWN)


def test_a_condition_without_the_fields_is_shown_as_it_is():
    found = stored_wait(replace(with_wait(QueueStatus(), WAIT, "now"), within_quota=None))

    assert (found.job, found.cause, found.detail, str(found)) == ("", WAIT.cause, str(WAIT), str(WAIT))


@pytest.mark.parametrize("cause", QuotaWaitCause)
@pytest.mark.parametrize("case", [None, *QuotaWaitCase])
def test_a_wait_passes_with_time_if_its_first_remedy_is_to_wait(cause, case):
    wait = QuotaWait(job="j", cause=cause, detail="", case=case)

    assert wait.passes_with_time is wait.remedy.startswith("wait")
