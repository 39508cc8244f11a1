"""The garbage collector during a start."""

import gc

import pytest

from dra_operator.host import YOUNG_OBJECTS, OperatorHost


@pytest.fixture
def generations(monkeypatch: pytest.MonkeyPatch):
    """Yield the generation of each collection. The collector stays as the other tests have it."""
    found, thresholds, was_enabled = [], gc.get_threshold(), gc.isenabled()
    monkeypatch.setattr(gc, "freeze", lambda: None)
    gc.collect(generation=1)
    gc.callbacks.append(lambda phase, info: phase == "start" and found.append(info["generation"]))
    gc.enable()
    yield found
    gc.callbacks.pop()
    gc.set_threshold(*thresholds)
    if not was_enabled:
        gc.disable()


def fill(collections: int) -> None:
    for _ in range(collections):
        kept = [[] for _ in range(YOUNG_OBJECTS + 1_000)]
        kept.append(kept)


def test_what_is_listed_is_looked_at_once_and_older_garbage_only_afterwards(generations) -> None:
    host = OperatorHost()

    host.collect_seldom()
    fill(25)
    host.settle_memory()
    assert set(generations) == {0}

    fill(2)
    assert 1 in generations
