"""Plays each file alone, and prints lines of JSON: one for the file, and one for each job that waits in the end."""

import argparse
import json
import time
from collections.abc import Iterator
from pathlib import Path

from dra_kube.api import Json
from dra_outlets.answers import JobAnswers, answers
from dra_outlets.inputs import MOST_OBJECTS, UnplayableError, files_in
from dra_outlets.reader import Shown


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m dra_outlets", description=__doc__)
    parser.add_argument("paths", nargs="+", type=Path, help="files and folders")
    parser.add_argument("--least-seconds", type=float, default=0.0, help="play at least so long")
    parser.add_argument("--most-objects", type=int, default=MOST_OBJECTS, help="only name a larger input")
    arguments = parser.parse_args()
    for path in files_in(*arguments.paths):
        for line in _lines(path, arguments):
            print(json.dumps({"file": str(path), **line}), flush=True)


def _lines(path: Path, arguments: argparse.Namespace) -> Iterator[Json]:
    began = time.process_time()
    try:
        jobs, played, left_out = answers(
            [path], least_seconds=arguments.least_seconds, most_objects=arguments.most_objects
        )
    except UnplayableError as error:
        yield {"unplayable": str(error)}
        return
    yield {
        "waiting": len(jobs),
        "statusPatches": played.status_patches,
        "events": len(played.events),
        "leftOut": len(left_out),
        "refusedWrites": played.refused,
        "settled": played.is_settled,
        "seconds": round(played.seconds),
        "cpuSeconds": round(time.process_time() - began, 2),
    }
    yield from map(_job_line, jobs)


def _job_line(one: JobAnswers) -> Json:
    return {
        "job": str(one.job),
        "pod": one.pod["metadata"]["name"],
        "condition": one.condition and one.condition._asdict(),
        "event": one.event and one.event._asdict(),
        "administrator": _texts(one.administrator),
        "user": _texts(one.user),
    }


def _texts(shown: Shown) -> Json:
    return {
        "partial": shown.is_partial,
        "cause": shown.wait_summary and shown.wait_summary.cause,
        "reason": shown.wait_summary and shown.wait_summary.reason,
        "explain": shown.explain,
        "jobsReason": shown.jobs_item["reason"],
        "jobsSummary": shown.job_summary.cause and shown.job_summary.cause.title,
        "jobsMessage": shown.job_summary.message,
        "jobs": shown.jobs,
        "gangsStatus": shown.gangs_item and shown.gangs_item["status"],
        "gangs": shown.gangs,
        "page": shown.page,
    }


if __name__ == "__main__":
    main()
