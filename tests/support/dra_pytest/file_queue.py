"""How `--dist loadfile` hands out files: the long ones first, so that the workers end together, and no test twice."""

from collections import defaultdict
from math import inf

import pytest
from xdist.remote import Producer
from xdist.scheduler import LoadFileScheduling
from xdist.workermanage import WorkerController

from dra_pytest.durations import file_of, recorded

DURATIONS = pytest.StashKey[dict[str, float]]()


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("dist") == "loadfile":
        config.option.loadscopereorder = False
        # Read once, since all workers must come to the same order.
        config.stash[DURATIONS] = recorded(config)


def pytest_configure_node(node: WorkerController) -> None:
    node.workerinput["durations"] = node.config.stash.get(DURATIONS, None)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Files without a record come first: those with a longer time-out, then those marked `slow`, then by fewer tests.

    On the real server, the files with few tests are the installations and demos, which take minutes.
    """
    durations = getattr(config, "workerinput", {}).get("durations")
    if durations is None:
        return
    files: defaultdict[str, list[pytest.Item]] = defaultdict(list)
    for item in items:
        files[file_of(item.nodeid)].append(item)

    def length(file: str) -> tuple[float, float, bool, int]:
        timeouts = (mark.args[0] for item in files[file] for mark in item.iter_markers("timeout") if mark.args)
        is_slow = all(item.get_closest_marker("slow") for item in files[file])
        return durations.get(file, inf), max(timeouts, default=0), is_slow, -len(files[file])

    items[:] = [item for file in sorted(files, key=length, reverse=True) for item in files[file]]


def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> LoadFileScheduling | None:
    return FileQueue(config, log) if config.getoption("dist") == "loadfile" else None


class FileQueue(LoadFileScheduling):
    """Goes on after the test that ended a worker. xdist would give that test to one new worker after another."""

    def remove_node(self, node: WorkerController) -> str | None:
        pending = [test for tests in self.assigned_work[node].values() for test, done in tests.items() if not done]
        rest = self.assigned_work[node] = {}
        for test in pending[1:]:
            rest.setdefault(file_of(test), {})[test] = False
        super().remove_node(node)
        return pending[0] if pending else None

    def _reschedule(self, node: WorkerController) -> None:
        if node not in self.registered_collections:
            return
        super()._reschedule(node)
        # A worker starts a test only when it knows the next one, or that there is none.
        while not node.shutting_down and self._pending_of(self.assigned_work[node]) < 2:
            super()._reschedule(node)
