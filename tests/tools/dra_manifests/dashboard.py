"""The Grafana dashboard. In queries `%` stands for the prefix of the metrics, as in alerts."""

from dataclasses import dataclass

from dra_controlplane.client import Json
from dra_operator.metrics import PREFIX

SOURCE = {"type": "prometheus", "uid": "${datasource}"}
COLUMNS, WIDTH, HEIGHT = 3, 8, 8
RESOURCE = {
    "name": "resource",
    "label": "Resource or model",
    "type": "query",
    "datasource": SOURCE,
    "query": f"label_values({PREFIX}queue_charged, resource)",
    "current": {"text": "gpu", "value": "gpu"},
    # Whenever the time range changes, and in alphabetical order.
    "refresh": 2,
    "sort": 1,
}


@dataclass(frozen=True)
class Panel:
    """A graph over time, with its queries by legend."""

    title: str
    unit: str
    queries: dict[str, str]


def _rate(counter: str, label: str) -> dict[str, str]:
    return {f"{{{{{label}}}}}": f"sum by ({label}) (rate(%{counter}_total[$__rate_interval]))"}


def _level(gauge: str, label: str) -> dict[str, str]:
    # Several replicas may report the same.
    return {f"{{{{{label}}}}}": f"max by ({label}) (%{gauge})"}


def _quantiles(histogram: str) -> dict[str, str]:
    buckets = f"sum by (le) (rate(%{histogram}_bucket[$__rate_interval]))"
    return {f"p{percent}": f"histogram_quantile(0.{percent}, {buckets})" for percent in (50, 99)}


def _of_queues(**gauges: str) -> dict[str, str]:
    # An unlimited quota is +Inf, which cannot be drawn.
    return {
        f"{{{{queue}}}} {legend}": f'max by (queue) (%queue_{gauge}{{resource="$resource"}}) < +Inf'
        for legend, gauge in gauges.items()
    }


PANELS = (
    Panel("Pending pods by reason", "short", _level("pending_pods", "reason")),
    Panel("Waiting gangs by reason", "short", _level("waiting_gangs", "reason")),
    Panel("Devices", "short", _level("devices", "state") | {"published": "max(%published_devices)"}),
    Panel("Charged to queues: $resource", "short", _of_queues(charged="charged", quota="quota")),
    Panel("Asked for by queues: $resource", "short", _of_queues(requested="requested", share="fair_share")),
    Panel("Evictions", "ops", _rate("evictions", "reason")),
    Panel("Time until a job is placed", "s", _quantiles("job_wait_seconds")),
    Panel("Decisions", "ops", _rate("outcomes", "outcome")),
    Panel("Replicas by version", "short", {"{{version}}": "sum by (version) (%build_info)"}),
    Panel("Binds", "ops", _rate("binds", "result")),
    Panel("Duration of a bind", "s", _quantiles("bind_seconds")),
    Panel("Duration of a scheduling cycle", "s", _quantiles("cycle_seconds")),
    Panel("NodeClaims written", "ops", _rate("nodeclaims_written", "result")),
    Panel("Nodes disrupted", "ops", _rate("disruptions", "reason")),
    Panel("Duration of planning nodes", "s", _quantiles("plan_seconds")),
    Panel("Leaders", "short", {"{{role}}": "sum by (role) (%leading)"}),
    Panel("API requests", "reqps", _rate("api_requests", "code")),
    Panel("Watch events", "ops", _rate("watch_events", "resource")),
)


def dashboard() -> Json:
    """The model that Grafana imports."""
    return {
        "uid": "dra-scheduler",
        "title": "dra-scheduler",
        "tags": ["kubernetes", "dra-scheduler"],
        "schemaVersion": 39,
        "refresh": "1m",
        "time": {"from": "now-6h", "to": "now"},
        "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, RESOURCE]},
        "panels": [_panel(index, panel) for index, panel in enumerate(PANELS)],
    }


def _panel(index: int, panel: Panel) -> Json:
    row, column = divmod(index, COLUMNS)
    return {
        "id": index + 1,
        "type": "timeseries",
        "title": panel.title,
        "datasource": SOURCE,
        "gridPos": {"x": column * WIDTH, "y": row * HEIGHT, "w": WIDTH, "h": HEIGHT},
        "fieldConfig": {"defaults": {"unit": panel.unit, "min": 0}, "overrides": []},
        "targets": [
            {"refId": chr(ord("A") + number), "legendFormat": legend, "expr": query.replace("%", PREFIX)}
            for number, (legend, query) in enumerate(panel.queries.items())
        ],
    }
