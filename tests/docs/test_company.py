"""The page that sets up a company, run from top to bottom on a real server, each block by the person whom it names.

NVIDIA's chart needs GPUs, so its command is not run. Nodes with the GPU Operator's label, and the DeviceClasses and
ResourceSlices that the driver would publish, stand in for it. The kubelets are simulated too.
"""

import csv
import datetime as dt
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from dra_builders import manifests, nvidia
from dra_cluster.mirror import PODS
from dra_controlplane.client import Json
from dra_controlplane.waiting import wait_until
from dra_defaults.site import Site, new_site
from dra_docs import ROOT, blocks, saved_files
from dra_docs.examples import COMPANY

pytestmark = [
    pytest.mark.long,
    pytest.mark.controlplane,
    pytest.mark.timeout(600),
    pytest.mark.since("1.36", "MutatingAdmissionPolicy"),
]

MODELS = {"h100": ("NVIDIA H100 80GB HBM3", 8), "l4": ("NVIDIA L4", 4)}
"""The product, and the GPUs of each of its two nodes."""


def as_the_driver_leaves_it() -> Iterator[Json]:
    yield from nvidia.device_classes()
    for model, (product, count) in MODELS.items():
        gpus = [manifests.device(f"gpu-{number}", type="gpu", productName=product) for number in range(count)]
        for node in (f"{model}-1", f"{model}-2"):
            pool = manifests.pool(node)
            yield manifests.node(node, labels={"nvidia.com/gpu.product": product.replace(" ", "-")})
            yield manifests.resource_slice(node, driver=nvidia.DRIVER, pool=pool, devices=gpus, nodeName=node)


@pytest.fixture
def site() -> Iterator[Site]:
    with new_site() as site:
        for one in as_the_driver_leaves_it():
            site.api.create(one)
        yield site


def running(site: Site) -> dict[str, int]:
    pods = [one for one in site.mirror.items(PODS) if one["status"]["phase"] == "Running"]
    return {team: sum(one["metadata"]["namespace"] == team for one in pods) for team in ("speech", "vision")}


def borrowing(site: Site) -> Json | None:
    days = site.api.items("dra-scheduler.dev/v1alpha1/dailyusages")
    entries = (one for day in days for one in day.get("status", {}).get("entries", ()))
    return next((one for one in entries if one.get("borrowedSeconds")), None)


def test_the_page_leads_from_the_driver_to_the_first_bill(site: Site, tmp_path: Path) -> None:
    driver, scheduler, labels, queues, teams, job, bill = blocks(COMPANY, "sh")
    for name, text in saved_files(COMPANY).items():
        (tmp_path / name).write_text(text)
    (tmp_path / "manifests").symlink_to(ROOT / "manifests")
    admin, here = site.admin, f"cd {tmp_path}\n"
    speech, vision, finance = (
        f"{here}export KUBECONFIG={site.plane.kubeconfig_for_user(f'member-of-{group}', group)}\n"
        for group in ("speech", "vision", "finance")
    )

    # With --help, Helm only checks the flags.
    admin.run(f"{driver.strip()} --help")
    admin.run(here + scheduler)
    assert admin.run(labels).count("NVIDIA-") == 4
    applied = admin.attempt(here + queues)
    assert (applied.returncode, applied.stderr) == (0, "")
    findings = json.loads("[" + admin.run(teams).partition("[")[2])
    assert [one for one in findings if one["status"] in {"error", "warning"}] == []

    admin.run(speech + job)
    site.mirror.until(lambda: running(site) == {"speech": 3, "vision": 0}, "speech to borrow")
    assert "asr" in admin.run(speech + job.splitlines()[-1])
    assert "Forbidden" in admin.attempt(vision + job).stderr

    today = dt.datetime.now(dt.UTC).date()
    period = bill.replace("2026-03-01", str(today - dt.timedelta(1))).replace(
        "2026-03-31", str(today + dt.timedelta(1))
    )
    (shown,) = csv.DictReader(blocks(COMPANY, "text")[0].splitlines())

    stored = wait_until(lambda: borrowing(site), "borrowed hours to be stored")
    admin.run(finance + period)
    (row,) = csv.DictReader((tmp_path / "march.csv").read_text().splitlines())
    assert (list(row), row["queue"], row["model"]) == (list(shown), shown["queue"], shown["model"])
    assert 0 < float(row["borrowedGpuHours"]) < float(row["gpuHours"])
    in_a_day = [24 * stored[key] for key in ("devices", "borrowedDevices")]
    assert in_a_day == [float(shown[key]) for key in ("gpuHours", "borrowedGpuHours")]

    (tmp_path / "job.yaml").write_text(saved_files(COMPANY)["job.yaml"].replace("parallelism: 3", "parallelism: 2"))
    admin.run(vision + job.replace("speech", "vision"))
    site.mirror.until(lambda: running(site) == {"speech": 2, "vision": 2}, "vision to get its H100s back")
