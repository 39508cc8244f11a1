"""To Prometheus, a series that begins at 1 has not increased."""

import subprocess
import sys

from dra_scheduling.model.eviction_causes import EvictionCause

FIRST_SCRAPE = """
import dra_operator.runtime, prometheus_client
print(prometheus_client.generate_latest(dra_operator.metrics.REGISTRY).decode())
"""


def test_a_new_process_has_a_zero_for_each_known_reason():
    lines = subprocess.run([sys.executable, "-c", FIRST_SCRAPE], capture_output=True, text=True, check=True).stdout
    series = [
        *(f'evictions_total{{reason="{one}"}}' for one in EvictionCause),
        *(f'binds_total{{result="{one}"}}' for one in ("bound", "failed", "gone", "foreign")),
        *(f'outcomes_total{{outcome="{one}"}}' for one in ("assignment", "unschedulable", "nominated")),
        'disruptions_total{reason="Underutilized"}',
        'nodeclaims_written_total{result="created"}',
        'nodeclaim_steps_total{step="Evict"}',
        'nodeclaim_timeouts_total{awaited="StartupTaint"}',
        'background_searches_total{result="refused"}',
    ]

    assert [one for one in series if f"dra_scheduler_{one} 0.0" not in lines] == []
