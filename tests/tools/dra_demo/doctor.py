"""Asks `dra doctor` about the cluster that the demo leaves."""

import subprocess
from pathlib import Path

import orjson

from dra_controlplane.build import is_at_least
from dra_demo.check import Finding
from dra_demo.program import run_dra
from dra_demo.show import Screen


def run(kubeconfig: Path, screen: Screen) -> bool:
    """Return whether every check has run, and has found neither an error nor a reason to warn."""
    screen.heading("Is the cluster in order?")
    ended = run_dra(kubeconfig, "doctor", "-o", "json", output=subprocess.PIPE)
    found = orjson.loads(ended.stdout or "[]")
    # It warns of what an older server lacks.
    fine = {"ok", "note"} if is_at_least("1.36") else {"ok", "note", "warning"}
    none = "no error" if "warning" in fine else "no error and no warning"
    problems = [f"{one['status']}: {one['message']}" for one in found if one["status"] not in fine]
    if ended.returncode and not problems:
        problems.append(f"it ended with {ended.returncode}")
    screen.finding(Finding(f"dra doctor finds {none}", tuple(problems)))
    return not problems
