"""The files of the chart that follow from the code and from crds/. A chart can read only its own folder."""

import json
import re
from pathlib import Path

import yaml

from dra_cli.arguments import actions_of, command_parsers
from dra_cli.sources.opt_in_policy import DEFAULT_OPTIONS
from dra_controlplane.client import Json
from dra_controlplane.installation import CRDS
from dra_manifests.chart import CHART, MANIFESTS
from dra_manifests.dashboard import dashboard
from dra_manifests.values_schema import FIXED, values_schema
from dra_operator.settings import SETTINGS
from dra_scheduling import __version__
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.settings.tenant_inputs import Guard, keys_with

COPIED_CRDS = CHART / "files/crds"


def chart_files() -> dict[Path, str]:
    """What each of them should hold."""
    about = (CHART / "Chart.yaml").read_text()
    return {
        CHART / "Chart.yaml": re.sub(r"(?m)^(version|appVersion): .*", rf"\1: {__version__}", about),
        CHART / "values.schema.json": _json(values_schema()),
        CHART / "files/dashboard.json": _json(dashboard()),
        CHART / "files/opt-in-defaults.json": _json(DEFAULT_OPTIONS),
        CHART / "files/tenant-keys.json": _json(
            {
                "own": keys_with(Guard.OWN),
                "fixedOnceBound": keys_with(Guard.FIXED_ONCE_BOUND),
                "ofGrouper": keys_with(Guard.GROUPER),
            }
        ),
        CHART / "files/view.yaml": _of_the_view(),
        CHART / "files/alerts.yml": (MANIFESTS / "monitoring/alerts.yml").read_text(),
        **{COPIED_CRDS / path.name: path.read_text() for path in sorted(CRDS.glob("*.yaml"))},
    }


def _of_the_view() -> str:
    """The kinds that `dra ui` reads, and its flag for each setting. A flag without `=` takes no value."""
    reads: dict[str, list[str]] = {}
    for kind in REGISTRY:
        reads.setdefault(kind.group, []).append(kind.plural)
    actions = {flag: one for one in actions_of(command_parsers("dra")["ui"]) for flag in one.option_strings}
    shared = (one for one in SETTINGS if one.flag in actions and one.field not in FIXED)
    flags = {one.variable: one.flag + "=" * (actions[one.flag].nargs != 0) for one in shared}
    head = "# Generated from the code by `python -m dra_manifests`.\n"
    return head + yaml.safe_dump({"reads": reads, "flags": flags})


def _json(content: Json) -> str:
    return json.dumps(content, indent=2) + "\n"
