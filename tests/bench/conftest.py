import gc

import pytest


@pytest.fixture(autouse=True)
def _frozen_tests_stay_frozen(monkeypatch: pytest.MonkeyPatch) -> None:
    """Else a benchmark thaws all collected tests, and every later search for garbage takes half a second."""
    monkeypatch.setattr(gc, "unfreeze", lambda: None)
