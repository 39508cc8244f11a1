"""Stands in for dcgm-exporter: its default metrics of use and its labels, after the template in its source."""

import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Self

UTIL, ENGINE = "DCGM_FI_DEV_GPU_UTIL", "DCGM_FI_PROF_GR_ENGINE_ACTIVE"
ENCODER, DECODER = "DCGM_FI_DEV_ENC_UTIL", "DCGM_FI_DEV_DEC_UTIL"
RATIOS = {
    UTIL: "DCGM_FI_DEV_GPU_UTIL_RATIO",
    ENGINE: "DCGM_FI_PROF_GR_ENGINE_UTIL_RATIO",
    ENCODER: "DCGM_FI_DEV_ENC_UTIL_RATIO",
    DECODER: "DCGM_FI_DEV_DEC_UTIL_RATIO",
}
"""What 4.9 has made of each metric of 4.8. All run from 0 to 1, as only ENGINE did before."""
METRICS = (*RATIOS, *RATIOS.values())


@dataclass
class Gpu:
    """A card, or with `instance` a MIG instance. `pod` is `namespace/name`. With `percent` None it is not reported."""

    uuid: str
    pod: str = ""
    percent: float | None = 0
    node: str = "node-1"
    instance: str = ""
    more_labels: dict[str, str] = field(default_factory=dict)
    metrics: tuple[str, ...] = tuple(RATIOS)
    video_percent: float = 0
    version: tuple[int, int] = (4, 9)
    """That of its node's exporter."""

    @property
    def labels(self) -> dict[str, str]:
        labels = {"gpu": "0", "UUID": self.uuid, "pci_bus_id": "00000000:07:00.0", "device": "nvidia0"}
        labels |= {"modelName": "NVIDIA H100 80GB HBM3", "Hostname": self.node}
        if self.instance:
            labels |= {"GPU_I_PROFILE": "1g.10gb", "GPU_I_ID": self.instance}
        if self.pod:
            namespace, name = self.pod.split("/")
            labels |= {"container": "main", "namespace": namespace, "pod": name}
        return labels | self.more_labels

    def values(self, percent: float | None) -> dict[str, float]:
        if percent is None:
            return {}
        # Under MIG, GPU_UTIL stays 0.
        values = {UTIL: 0 if self.instance else int(percent), ENGINE: percent / 100 + 2e-6}
        values |= {ENCODER: self.video_percent, DECODER: 0}
        if self.version < (4, 9):
            return {name: values[name] for name in self.metrics}
        return {RATIOS[name]: values[name] / (1 if name == ENGINE else 100) for name in self.metrics}


def sample(name: str, labels: dict[str, str], value: float) -> str:
    pairs = ",".join(f'{key}="{text}"' for key, text in labels.items())
    return f"{name}{{{pairs}}} {value:f}"


class Exporter:
    """Serves `gpus` on a free port of the loopback interface. Change the list or its members at any time."""

    def __init__(self, *gpus: Gpu) -> None:
        self.gpus = list(gpus)
        lines = self.lines

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = "".join(f"{one}\n" for one in lines()).encode()
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.port = self._server.server_port

    def lines(self) -> Iterator[str]:
        now = [(one.labels, one.values(one.percent)) for one in list(self.gpus)]
        for name in METRICS:
            yield f"# TYPE {name} gauge"
            yield from (sample(name, labels, values[name]) for labels, values in now if name in values)

    def __enter__(self) -> Self:
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()
