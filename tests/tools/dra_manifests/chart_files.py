"""The files of the chart that follow from the code and from crds/. A chart can read only its own folder."""

import json
import re
from pathlib import Path

from dra_controlplane.client import Json
from dra_controlplane.installation import CRDS
from dra_manifests.chart import CHART, MANIFESTS
from dra_manifests.dashboard import dashboard
from dra_manifests.values_schema import values_schema
from dra_scheduling import __version__

COPIED_CRDS = CHART / "files/crds"


def chart_files() -> dict[Path, str]:
    """What each of them should hold."""
    about = (CHART / "Chart.yaml").read_text()
    return {
        CHART / "Chart.yaml": re.sub(r"(?m)^(version|appVersion): .*", rf"\1: {__version__}", about),
        CHART / "values.schema.json": _json(values_schema()),
        CHART / "files/dashboard.json": _json(dashboard()),
        CHART / "files/alerts.yml": (MANIFESTS / "monitoring/alerts.yml").read_text(),
        **{COPIED_CRDS / path.name: path.read_text() for path in sorted(CRDS.glob("*.yaml"))},
    }


def _json(content: Json) -> str:
    return json.dumps(content, indent=2) + "\n"
