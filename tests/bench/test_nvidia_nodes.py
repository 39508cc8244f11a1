"""The benchmark of `dra simulate` counts only a run that places every partition."""

import pytest
from msgspec.structs import replace

from dra_bench import nvidia_nodes


def test_one_partition_too_many_is_not_measured(monkeypatch) -> None:
    monkeypatch.setattr(
        nvidia_nodes, "FULL_NODE", replace(nvidia_nodes.FULL_NODE, pods=nvidia_nodes.FULL_NODE.pods + 1)
    )

    with pytest.raises(RuntimeError, match=r'(?s)ended with 1.*"allocated": 56'):
        nvidia_nodes.measure_simulation(lambda _: None, runs=1)
