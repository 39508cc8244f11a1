"""A scheduler that breaks the promise, so that the judge has something to find."""

import pytest

from dra_histories import play
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings


@pytest.fixture
def without_evictions(monkeypatch):
    monkeypatch.setattr(play, "settings_of", lambda _: {"eviction": EvictionSettings(mode=EvictionMode.OFF)})
