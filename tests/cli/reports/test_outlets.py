"""What the pod's condition, its Event, the commands and the web view say once the operator has played an input."""

import pytest

from dra_checkout import ROOT
from dra_outlets.answers import answers
from dra_outlets.disagreements import disagreements
from dra_outlets.inputs import FAULTS, UnplayableError, files_in
from dra_reports.status.wait_messages import Keep
from dra_scheduling.basics.short_texts import Clause, Form
from dra_scheduling.model.metadata.wait_reason import WaitReason
from dra_scheduling.model.pods import Node, Pod

SMALL_CLUSTER = ROOT / "tests" / "cli" / "small_cluster.yaml"
SAMPLES = ROOT / "manifests" / "samples"
EXAMPLES = ROOT / "docs" / "examples"
OWN_INPUTS = {
    "a gang and pods": [SMALL_CLUSTER],
    "never fits": [SAMPLES / "never-fits.yaml"],
    "a new node": [SAMPLES / "instancetypes", SAMPLES / "new-node.yaml"],
    "a line": [EXAMPLES / "waiting-cluster.yaml"],
    "within quota": [EXAMPLES / "quota-wait-cluster.yaml"],
}


def problems_of(jobs):
    return [f"{job.job}: {one}" for job in jobs for one in disagreements(job)]


@pytest.mark.parametrize("name", OWN_INPUTS)
def test_all_outlets_give_one_cause(name):
    jobs = answers(OWN_INPUTS[name]).jobs

    assert jobs
    assert problems_of(jobs) == []


@pytest.mark.slow
@pytest.mark.skipif(not FAULTS.is_dir(), reason="no collection of faults (DRA_FAULTS)")
@pytest.mark.parametrize("path", files_in(FAULTS), ids=lambda path: str(path.relative_to(FAULTS)))
def test_all_outlets_give_one_cause_for_a_known_fault(path):
    try:
        jobs = answers([path]).jobs
    except UnplayableError as error:
        # No cluster would hold such an input, or it takes too long.
        if str(error).startswith(("refused", "too large")):
            return
        raise

    assert problems_of(jobs) == []


@pytest.mark.parametrize(
    ("target", "fault", "problem"),
    [
        ("listings.job_summaries.stored_reason", lambda _: WaitReason(cause="OverLimit"), "dra jobs has OverLimit"),
        ("status.wait_messages._clauses", lambda *_: [Clause([Form(Keep.ESSENTIAL, "0/1 nodes fit")])], "does not say"),
        ("explain.summary.as_stored.written_wait", lambda _: WaitReason(cause="NoNodes"), "the administrator's start"),
    ],
)
def test_the_judge_finds_a_planted_fault(monkeypatch, target, fault, problem):
    monkeypatch.setattr(f"dra_reports.{target}", fault)

    assert any(problem in one for one in problems_of(answers(OWN_INPUTS["never fits"]).jobs))


def test_every_outlet_says_what_a_pod_lacks():
    jobs, played, _ = answers([SMALL_CLUSTER])

    assert [str(one.job) for one in jobs] == ["PodGroup default/pg-new-job", "Pod other/oldest", "Pod other/urgent"]
    assert (played.is_settled, played.refused) == (True, [])
    assert played.status_patches >= len(jobs)
    gang = jobs[0]
    assert (gang.condition.reason, gang.event.reason) == ("Unschedulable", "FailedScheduling")
    for text in (gang.condition.message, gang.event.message):
        assert "nvidia.com/gpu" in text
    for shown in (gang.administrator, gang.user):
        assert shown.wait_summary.cause in shown.explain
        assert shown.gangs_item["status"] == "GangDoesNotFit"
        for text in (shown.jobs, shown.gangs, shown.page):
            assert "needs 3 nvidia.com/gpu on one node; at most 1 is free" in text
    assert (gang.administrator.is_partial, gang.administrator.unseen) == (False, frozenset())
    assert (gang.user.is_partial, gang.user.unseen & {Node, Pod}) == (True, {Node})


def test_a_planned_node_stays_to_come():
    (job,), played, _ = answers([SAMPLES / "instancetypes", SAMPLES / "new-node.yaml"])

    ((_, claim),) = played.server.objects("nodeclaims")
    for text in (job.condition.message, job.administrator.explain, job.user.explain, job.user.page):
        assert claim in text


def test_the_head_of_a_file_gives_settings_and_flags_win(tmp_path):
    path = tmp_path / "pod.yaml"
    head = "# Run: dra simulate FILE --for 5m --now 2031-02-03T04:00:00Z --scheduler-name other -o table\n"
    path.write_text(head + (SAMPLES / "never-fits.yaml").read_text())

    by_head, by_flag = answers([path]), answers([path], ["--scheduler-name", "dra-scheduler"])

    assert by_head.played.now.startswith("2031-02-03T04:0")
    assert (by_head.played.status_patches, by_flag.played.status_patches) == (0, 1)


def test_an_input_that_is_too_large_is_named():
    with pytest.raises(UnplayableError, match=r"too large: \d+ objects, more than 5"):
        answers([SMALL_CLUSTER], most_objects=5)
