"""Made-up jobs in the layouts of public traces, with the units that their READMEs state."""

import json
import re

import pytest

from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_reports.text.problems import UnusableInputError

GIB = 2**30
HOUR = "2023-05-01 10:"
READ = {
    "Helios": (
        (
            "job_id,user,vc,gpu_num,cpu_num,node_num,state,submit_time,start_time,end_time,duration,queue\n"
            f"1,u,vcA,16,64,2,FAILED,{HOUR}00:00,{HOUR}01:00,{HOUR}11:00,600,60\n"
            f"2,u,vcA,1,4,1,CANCELLED,{HOUR}00:00,{HOUR}02:00,{HOUR}02:00,0,120\n"
        ),
        [(60, 600, 16, 64, 0, 2, "vca")],
    ),
    "Acme Kalos, whose duration includes the wait": (
        (
            "job_id,user,node_num,gpu_num,cpu_num,mem_per_pod_GB,shared_mem_per_pod,type,state,submit_time,start_time,"
            "end_time,fail_time,stop_time,duration,queue,gpu_time\n"
            f"a,u,2,16,64,100,10.0,Other,COMPLETED,{HOUR}00:00+00:00,{HOUR}01:00+00:00,{HOUR}11:00+00:00,,,660,60.0,1\n"
            f"b,u,2,16,64,100,10.0,Other,FAILED,{HOUR}00:00+00:00,,{HOUR}11:00+00:00,,,660,,1\n"
        ),
        [(60, 600, 16, 64, 2 * 10**11, 2, "")],
    ),
    "Alibaba 2023": (
        (
            "name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time\n"
            "a,1500,1024,1,250,T4|P100,LS,Running,0,100,10\nb,2000,0,8,1000,,BE,Failed,5,50,5\n"
            "c,2000,0,0,0,,BE,Running,6,50,6\nd,2000,0,1,500,,BE,Pending,7,50,\n"
        ),
        [(10, 90, 0.25, 1.5, GIB, 1, ""), (0, 45, 8, 2, 0, 0, ""), (0, 44, 0, 2, 0, 0, "")],
    ),
}
TASK = f"{'a' * 24},worker,4.0,Terminated,100.0,160.0,600.0,2.0,50.0,T4\n"
WITH_FLAGS = {
    "Alibaba 2020": (
        (
            "job_name,task_name,inst_num,status,start_time,end_time,plan_cpu,plan_mem,plan_gpu,gpu_type\n"
            f"{TASK}b,ps,1.0,Running,110.0,,100.0,1.0,,\nc,ps,1.0,Failed,120.0,,100.0,1.0,,\n"
        ),
        [(None, 60, 2, 24, 8 * GIB, 4, ""), (None, 50, 0, 1, GIB, 1, "")],
    ),
    "Alibaba 2025": (
        (
            "instance_sn,role,cpu_request,cpu_limit,gpu_request,gpu_limit,memory_request,memory_limit,creation_time,"
            "scheduled_time,deletion_time\nold,HN,8,8,1,1,4.0,4.0,,,\nnew,HN,8,8,1,1,4.0,4.0,10.0,12.0,72.0\n"
        ),
        [(2, 60, 1, 8, 4 * GIB, 0, "")],
    ),
    "Alibaba 2026": (
        (
            "job_name,organization,gpu_model,cpu_request,gpu_request,worker_num,submit_time,duration,job_type\n"
            "1,13,A10,4,1,16,0,60,Spot\n"
        ),
        [(None, 60, 16, 64, 0, 16, "13")],
    ),
}


def jobs_of(table):
    waits = (None if row.start is None else row.start - row.submit for row in table.rows)
    return [
        (wait, row.duration, row.gpus, row.cpu, row.memory, row.nodes, row.queue)
        for wait, row in zip(waits, table.rows, strict=True)
    ]


@pytest.mark.parametrize(("text", "jobs"), READ.values(), ids=READ)
def test_a_trace_is_read_without_flags(write, text, jobs):
    assert jobs_of(read_job_table(write("trace.csv", text))) == jobs


@pytest.mark.parametrize(("text", "jobs"), WITH_FLAGS.values(), ids=WITH_FLAGS)
def test_a_trace_is_refused_with_the_flags_that_read_it(write, text, jobs):
    path = write("trace.csv", text)
    with pytest.raises(UnusableInputError) as raised:
        read_job_table(path)

    columns = re.findall(r"--column (\w+)=(\w+)", str(raised.value))

    assert jobs_of(read_job_table(path, columns=columns)) == jobs


def test_each_attempt_in_phillys_log_is_a_job(write):
    detail = [{"ip": name, "gpus": ["gpu0", "gpu1"]} for name in ("m1", "m2")]
    times = ((f"{HOUR}01:00", f"{HOUR}02:00"), (f"{HOUR}02:30", f"{HOUR}12:30"), (f"{HOUR}13:00", None))
    attempts = [{"start_time": start, "end_time": end, "detail": detail} for start, end in times]
    job = {"status": "Pass", "vc": "ab12", "jobid": "j", "attempts": attempts, "submitted_time": f"{HOUR}00:00"}

    table = read_job_table(write("cluster_job_log", json.dumps([job, job | {"attempts": []}], indent=4)))

    assert jobs_of(table) == [(60, 60, 4, 0, 0, 2, "ab12"), (30, 600, 4, 0, 0, 2, "ab12")]
    assert [note.split()[:4] for note in table.notes[1:]] == [["left", "out:", "1", one] for one in ("job", "attempt")]
