"""The generated rule file, played by `promtool` on made-up series."""

import subprocess
from pathlib import Path

import pytest
import yaml

from dra_operating.pages import RULES
from dra_operator.metrics import PREFIX
from dra_prometheus.server import find_prometheus

pytestmark = pytest.mark.prometheus
# In promtool's notation, 5x29 is thirty samples of 5. They are a minute apart.
ALWAYS, NEVER = "5x29", "0x29"


@pytest.mark.parametrize(
    ("ready", "of_standby", "fires"),
    [
        (ALWAYS, NEVER, True),
        ("5x13 0 5x14", NEVER, True),
        ("5 0 " * 15, NEVER, False),
        ("0x19 900x7 0x1", NEVER, False),
        (NEVER, ALWAYS, False),
    ],
    ids=["never done", "done once", "done half of the time", "a burst", "only the standby"],
)
def test_an_active_scheduler_falls_behind_if_pods_are_ready_most_of_the_time(
    tmp_path: Path, ready: str, of_standby: str, *, fires: bool
) -> None:
    series = {
        'leading{instance="a",role="scheduler-east"}': "1x29",
        'leading{instance="b",role="scheduler-east"}': NEVER,
        'leading{instance="b",role="binder"}': "1x29",
        'queue_pods{instance="a",state="ready"}': ready.strip(),
        'queue_pods{instance="a",state="waiting"}': ALWAYS,
        'queue_pods{instance="b",state="ready"}': of_standby,
    }
    firing = 'count by (role) (ALERTS{alertname="DraSchedulerFallsBehind",alertstate="firing"})'
    expected = [{"labels": '{role="scheduler-east"}', "value": 1}] * fires
    test = {
        "interval": "1m",
        "input_series": [{"series": PREFIX + name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": firing, "eval_time": f"{at}m", "exp_samples": expected} for at in (20, 29)],
    }
    (tmp_path / "test.yml").write_text(yaml.safe_dump({"rule_files": [str(RULES)], "tests": [test]}))
    promtool = Path(find_prometheus() or "").with_name("promtool")

    done = subprocess.run(
        [promtool, "test", "rules", tmp_path / "test.yml"], capture_output=True, text=True, check=False
    )

    assert done.returncode == 0, done.stdout + done.stderr
