"""Fixtures of the tests on real nodes."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager

import pytest

from dra_node.cluster import RealCluster


class Clusters:
    """Keeps the cluster of one test for the next one that wants the same: a new one takes ten seconds."""

    def __init__(self) -> None:
        self._stack = ExitStack()
        self._kept: tuple[object, RealCluster] | None = None

    @contextmanager
    def use(
        self, nodes: Sequence[str] = ("node-1",), gates: Sequence[str] = (), settings: Mapping[str, str] | None = None
    ) -> Iterator[RealCluster]:
        """A cluster like this. It is discarded if the block fails."""
        key = (tuple(nodes), tuple(gates), settings or {})
        if self._kept is None or self._kept[0] != key:
            self.discard()
            self._kept = key, self._stack.enter_context(RealCluster(nodes, gates, settings))
        try:
            yield self._kept[1]
        except BaseException:
            self.discard()
            raise

    def discard(self) -> None:
        """Stops the cluster that is kept, if any."""
        self._kept = None
        self._stack.close()


@pytest.fixture(scope="session")
def clusters() -> Iterator[Clusters]:
    kept = Clusters()
    yield kept
    kept.discard()
