"""The mark `prometheus`, and a Prometheus that scrapes the test's exporter."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from dra_prometheus.exporter import Exporter
from dra_prometheus.server import MISSING, Prometheus, find_prometheus


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "prometheus: needs Prometheus; skipped without it, unless DRA_NEED_PROMETHEUS")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Marks what needs Prometheus, and skips it before any other fixture starts: a control plane takes long."""
    is_skipped = find_prometheus() is None and not os.environ.get("DRA_NEED_PROMETHEUS")
    for item in items:
        if "prometheus" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.prometheus)
        if is_skipped and item.get_closest_marker("prometheus"):
            item.add_marker(pytest.mark.skip(reason=MISSING))


@pytest.fixture
def dcgm_exporter() -> Iterator[Exporter]:
    with Exporter() as exporter:
        yield exporter


@pytest.fixture
def prometheus(dcgm_exporter: Exporter, tmp_path: Path) -> Iterator[Prometheus]:
    with Prometheus(tmp_path / "prometheus", dcgm_exporter) as server:
        yield server
