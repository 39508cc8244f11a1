"""The results of replays as the JSON object that scripts read. All keys are always there."""

from dra_cli.commands.simulate.job_replay.flags import KUBE_LIKE, KUBE_LIKE_CHANGES, OBSERVED
from dra_cli.commands.simulate.job_replay.text_output import Runs, baseline_lines
from dra_cli.commands.simulate.job_replay.time_units import HOUR
from dra_cli.commands.simulate.json_output import API_VERSION
from dra_cli.simulation.job_replay.baseline import ReplayBaseline, ReplayGap
from dra_cli.simulation.job_replay.result import GpuFailure, JobEviction, JobOutcome, ReplayResult, UsePoint, WaitTimes

KIND = "JobReplay"
Json = dict[str, object]
_OBSERVED_OF_JOB = ("name", "queue", "gpus", "submit", "start", "end", "waitSeconds")
_OBSERVED_OF_POINT = ("time", "allocated", "waiting", "waitingJobs")


def replay_json(runs: Runs, baseline: ReplayBaseline | None = None) -> Json:
    """Return the runs in plain values, the one without changes first."""
    return {
        "apiVersion": API_VERSION,
        "kind": KIND,
        "runs": [{"name": name, **_run(one)} for name, one in runs],
        "baseline": None if baseline is None else _baseline(baseline),
    }


def _baseline(baseline: ReplayBaseline) -> Json:
    return {
        "about": " ".join(baseline_lines(baseline)),
        "observed": {"name": OBSERVED, **_observed(baseline.observed), "peakGPUs": baseline.peak},
        "kubeLike": {"name": KUBE_LIKE, "changes": KUBE_LIKE_CHANGES, **_run(baseline.kube_like)},
        "error": None if baseline.gap is None else _gap(baseline.gap),
    }


def _observed(result: ReplayResult) -> Json:
    """Return only those keys of a run that a table can fill."""
    run, gpus = _run(result), result.gpus
    return {
        **{key: run[key] for key in ("seconds", "finished", "waits")},
        "use": run["use"] if gpus.present else {"overall": None, "whileWaiting": None},
        "gpuHours": {"allocated": _rounded(gpus.allocated / HOUR)},
        "jobs": [{key: one[key] for key in _OBSERVED_OF_JOB} for one in map(_job, result.jobs)],
        "timeline": [{key: one[key] for key in _OBSERVED_OF_POINT} for one in map(_point, result.timeline)],
    }


def _gap(gap: ReplayGap) -> Json:
    seconds = {"meanWait": gap.mean_wait, "p50Wait": gap.p50_wait, "p99Wait": gap.p99_wait, "perJob": gap.per_job}
    waits = {f"{name}Seconds": _rounded(one) for name, one in seconds.items()}
    return {"jobs": gap.jobs, "use": _rounded(gap.use), **waits}


def _run(result: ReplayResult) -> Json:
    gpus, nodes, costs = result.gpus, result.nodes, result.failure_costs
    return {
        "seconds": _rounded(result.seconds),
        "finished": result.waits.jobs,
        "unfinished": len(result.unfinished),
        "use": {"overall": _rounded(gpus.overall), "whileWaiting": _rounded(gpus.while_waiting)},
        "gpuHours": {
            "present": _rounded(gpus.present / HOUR),
            "allocated": _rounded(gpus.allocated / HOUR),
            "stranded": _rounded(gpus.stranded / HOUR),
            "work": _rounded(result.work / HOUR),
            "lost": _rounded(result.lost / HOUR),
            "interrupted": _rounded(result.interrupted / HOUR),
            "lostToFailures": _rounded(costs.lost / HOUR),
            "idleAfterFailures": _rounded(costs.idle / HOUR),
            "outage": _rounded(costs.outage / HOUR),
        },
        "waits": {
            "all": _waits(result.waits),
            "bySize": {name: _waits(one) for name, one in result.waits_by_size.items()},
            "byQueue": {name: _waits(one) for name, one in result.waits_by_queue.items()},
        },
        "nodes": {
            "first": nodes.first,
            "most": nodes.most,
            "mostGPUs": gpus.most_gpus,
            "launched": nodes.launched,
            "removed": nodes.removed,
            "hours": _rounded(nodes.seconds / HOUR),
            "hoursWithoutPrice": _rounded(nodes.unpriced_seconds / HOUR),
            "cost": _rounded(nodes.cost),
        },
        "evictions": [_eviction(one) for one in result.evictions],
        "failures": list(map(_failure, result.failures)),
        "jobs": list(map(_job, result.jobs)),
        "timeline": list(map(_point, result.timeline)),
    }


def _waits(waits: WaitTimes) -> Json:
    seconds = {"mean": waits.mean, "p50": waits.p50, "p99": waits.p99, "max": waits.longest}
    return {"jobs": waits.jobs} | {f"{name}Seconds": _rounded(one) for name, one in seconds.items()}


def _job(job: JobOutcome) -> Json:
    return {
        "name": job.row.name,
        "queue": job.queue,
        "gpus": job.gpus,
        "submit": _rounded(job.submit),
        "start": _rounded(job.start),
        "end": _rounded(job.end),
        "waitSeconds": _rounded(job.wait),
        "evictions": job.evictions,
        "timedOut": job.is_timed_out,
        "reason": job.reason,
    }


def _eviction(one: JobEviction) -> Json:
    return {
        "time": _rounded(one.time),
        "job": one.job,
        "for": one.winner,
        "reason": one.reason,
        "gpus": one.gpus,
        "lostGPUHours": _rounded(one.lost / HOUR),
        "interruptedGPUHours": _rounded(one.interrupted / HOUR),
        "inVain": one.is_wasted,
    }


def _failure(one: GpuFailure) -> Json:
    return {
        "time": _rounded(one.time),
        "device": one.device,
        "job": one.job,
        "gpus": one.gpus,
        "lostGPUHours": _rounded(one.lost / HOUR),
        "idleGPUHours": _rounded(one.idle / HOUR),
        "outageSeconds": _rounded(one.outage),
        "inPlace": one.is_in_place,
    }


def _point(one: UsePoint) -> Json:
    return {
        "time": _rounded(one.time),
        "allocated": _rounded(one.allocated),
        "present": _rounded(one.present),
        "waiting": _rounded(one.waiting),
        "stranded": _rounded(one.stranded),
        "waitingJobs": _rounded(one.waiting_jobs),
        "nodes": _rounded(one.nodes),
    }


def _rounded(number: float | None) -> float | None:
    return None if number is None else round(number, 4)
