"""`dra check` examines a CronJob by the Job that it would create."""

import pytest

from dra_cases.command import as_list, findings

QUEUED = {"labels": {"kai.scheduler/queue": "team"}}


def job(metadata, **fields):
    spec = {"schedulerName": "dra-scheduler", "restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]}
    return {"metadata": metadata, "spec": {"parallelism": 2, "template": {"spec": spec | fields}}}


def of_cron_job(template, **metadata):
    head = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "c", **metadata}}
    return findings(as_list([head | {"spec": {"schedule": "@daily", "jobTemplate": template}}]))


@pytest.mark.parametrize(
    ("metadata", "fields"),
    [
        ({}, {"schedulerName": "dra-schedular"}),
        (QUEUED, {"schedulerName": None}),
        ({}, {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "absent"}]}),
        ({"annotations": {"kai.scheduler/batch-min-member": "2"}}, {"restartPolicy": "OnFailure"}),
    ],
)
def test_it_has_the_findings_of_its_job(metadata, fields):
    alone = {"apiVersion": "batch/v1", "kind": "Job", **job({"name": "c-00000000", **metadata}, **fields)}
    expected = findings(as_list([alone]))

    assert expected
    assert of_cron_job(job(metadata, **fields)) == expected
    assert of_cron_job(job({}, **fields), **metadata, uid="stored") == expected


@pytest.mark.parametrize("fields", [{}, {"nodeSelecter": {}}, {"restartPolicy": "Always"}, {"containers": 1}])
def test_what_the_server_would_say_is_said_once(fields):
    assert len(of_cron_job(job({}, **fields))) == len(fields)


def test_a_dump_has_no_template():
    assert not of_cron_job(None, uid="stored")
