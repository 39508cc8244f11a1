"""The machine's Prometheus on a free port of the loopback interface, with history from `promtool`."""

import json
import os
import shutil
import subprocess
import time
from collections.abc import Iterable
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import NamedTuple, Self

from dra_controlplane.free_ports import free_port
from dra_prometheus.exporter import METRICS, Exporter, Gpu, sample

SETTING = "DRA_TEST_PROMETHEUS"
MISSING = f"there is no Prometheus; install it (apt-get install prometheus), or name it in {SETTING}"
# What the Prometheus Operator adds for a ServiceMonitor. They push the exporter's own labels to `exported_*`.
TARGET_LABELS = {"namespace": "gpu-operator", "pod": "nvidia-dcgm-exporter-x7k2p", "container": "exporter"}
JOB = "dcgm-exporter"


def find_prometheus() -> str | None:
    """Return the program that the setting names, or else the one on PATH. `promtool` lies beside it."""
    return os.environ.get(SETTING) or shutil.which("prometheus")


class Past(NamedTuple):
    """A GPU that was scraped each 30 seconds from `since` until before `until`, and showed its `percent`."""

    gpu: Gpu
    since: float
    until: float
    honor_labels: bool = False

    @property
    def stored_labels(self) -> dict[str, str]:
        own = self.gpu.labels
        if self.honor_labels:
            return {"job": JOB, **TARGET_LABELS, **own}
        renamed = {f"exported_{name}" if name in TARGET_LABELS else name: text for name, text in own.items()}
        return {"job": JOB, **TARGET_LABELS, **renamed}


class Prometheus:
    """Holds the `history`, and scrapes the exporter twice a second. `stop` and `start` keep port and data."""

    def __init__(self, folder: Path, exporter: Exporter | None = None, history: Iterable[Past] = ()) -> None:
        program = find_prometheus()
        assert program, MISSING
        self._program, self._folder, self._port = Path(program), folder, free_port()
        self._process: subprocess.Popen[bytes] | None = None
        self.url = f"http://127.0.0.1:{self._port}"
        folder.mkdir(parents=True, exist_ok=True)
        targets = [{"targets": [f"127.0.0.1:{exporter.port}"], "labels": TARGET_LABELS}] if exporter else []
        job = {"job_name": JOB, "honor_labels": False, "scrape_interval": "500ms", "static_configs": targets}
        (folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        if history := sorted(history, key=lambda one: one.since):
            self._backfill(history)

    def _backfill(self, history: list[Past]) -> None:
        with (path := self._folder / "history.txt").open("w") as file:
            for name in METRICS:
                for past in history:
                    if (value := past.gpu.values(past.gpu.percent).get(name)) is not None:
                        line = sample(name, past.stored_labels, value)
                        file.writelines(f"{line} {at}\n" for at in range(int(past.since), int(past.until), 30))
            file.write("# EOF\n")
        command = [self._program.with_name("promtool"), "tsdb", "create-blocks-from", "openmetrics"]
        command += ["--max-block-duration=1000h", path, self._folder / "data"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    def start(self) -> None:
        """Return once it answers. Its first scrape comes about five seconds later."""
        flags = [f"--config.file={self._folder}/prometheus.yml", f"--storage.tsdb.path={self._folder}/data"]
        flags += [f"--web.listen-address=127.0.0.1:{self._port}", "--storage.tsdb.retention.time=100y"]
        with (log := self._folder / "log").open("a") as file:
            self._process = subprocess.Popen([self._program, *flags], stdout=file, stderr=file)
        deadline = time.monotonic() + 60
        while not self._is_ready():
            if self._process.poll() is not None or time.monotonic() > deadline:
                self.stop()
                raise AssertionError(f"Prometheus did not start:\n{log.read_text()}")
            time.sleep(0.05)

    def _is_ready(self) -> bool:
        with suppress(OSError, HTTPException), closing(HTTPConnection("127.0.0.1", self._port, timeout=5)) as server:
            server.request("GET", "/-/ready")
            with server.getresponse() as response:
                return response.status == 200
        return False

    def stop(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
