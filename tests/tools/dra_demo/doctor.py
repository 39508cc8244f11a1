"""Asks `dra doctor` about the cluster that the demo leaves."""

import subprocess
from pathlib import Path

import orjson

from dra_demo.check import Finding
from dra_demo.program import run_dra
from dra_demo.show import Screen


def run(kubeconfig: Path, screen: Screen) -> bool:
    """Return whether every check has run, and has found neither an error nor a reason to warn."""
    screen.heading("Is the cluster in order?")
    ended = run_dra(kubeconfig, "doctor", "-o", "json", output=subprocess.PIPE)
    found = orjson.loads(ended.stdout or "[]")
    problems = [f"{one['status']}: {one['message']}" for one in found if one["status"] not in {"ok", "note"}]
    if ended.returncode and not problems:
        problems.append(f"it ended with {ended.returncode}")
    screen.finding(Finding("dra doctor finds no error and no warning", tuple(problems)))
    return not problems
