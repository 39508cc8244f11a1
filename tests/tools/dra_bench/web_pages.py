"""`dra ui` on a busy cluster: each page's time and bytes, the delay of a change, and pages during a what-if.

The command runs as users run it, and follows a stand-in for the API server by its lists and watches.
"""

import statistics
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from itertools import chain, count, cycle
from pathlib import Path
from typing import NamedTuple

import msgspec
import yaml

from dra_apiserver.http_front import HttpFront
from dra_bench import busy_cluster as busy
from dra_bench.processes import children_of, cost, family_cpu
from dra_bench.report import Say, Table
from dra_bench.world import DEVICES
from dra_browser.chromium_program import MISSING, find_chromium
from dra_browser.served_view import ServedView
from dra_builders import manifests
from dra_builders.gpu_worlds import queue
from dra_controlplane.waiting import wait_until

NODES = 5_000
ROUNDS = 3
WITHIN_SECONDS = 600.0
PAGES = {
    "overview": "",
    "devices": "devices",
    "devices of a queue": "devices?queue=team-01",
    "device": f"devices/{busy.DRIVER}/node-00004/gpu-0",
    "pool": f"devices/{busy.DRIVER}/node-00004",
    "nodes": "nodes?sort=-free",
    "node": "nodes/node-00004",
    "claim": "claims/team-00/train-0000-00000",
    "queues": "queues",
    "queue": "queues/team-00",
    "jobs": "jobs",
    "jobs by their devices": "jobs?sort=-devices",
    "running job": "jobs/team-00/train-0000/PodGroup",
    "waiting gang": "jobs/team-00/queued-0000/PodGroup",
    "waiting pod": "pods/team-00/large-00000",
    "pod that matches no device": "pods/team-00/b200-00000",
    "evictions": "evictions",
    "nodes to come": "nodeclaims",
    "NodeClaim": "nodeclaims/planned-0000",
    "search": "search?q=00004",
    "what-if form": "what-if",
}


class PageCost(msgspec.Struct, frozen=True, rename="camel"):
    """Seconds by the clock: the median and the longest of the tries. `cpu_seconds` is the view's, on average."""

    name: str
    median_seconds: float
    longest_seconds: float
    cpu_seconds: float | None
    kilobytes: float | None = None


class _Try(NamedTuple):
    seconds: float
    cpu: float
    size: int


class _Visitor:
    """Asks the view for pages, and changes its cluster."""

    def __init__(self, view: ServedView, server: HttpFront) -> None:
        self.view = view
        self.server = server
        self._numbers = count()
        self._last: list[busy.Json] = []

    def page(self, path: str) -> _Try:
        def get() -> int:
            answer = self.view.ask(path)
            if not answer.ok:
                raise RuntimeError(f"/{path} answered {answer.status_code}:\n{self.view.output[-2000:]}")
            return len(answer.content)

        return self.timed(get)

    def timed(self, work: Callable[[], int | None]) -> _Try:
        cpu, began = cost(self.view.process.pid).cpu, time.perf_counter()
        size = work() or 0
        return _Try(time.perf_counter() - began, cost(self.view.process.pid).cpu - cpu, size)

    def change(self) -> str:
        """Let one pod end, another start on its GPU, and a third one wait. Return the name of the one that started."""
        number = next(self._numbers)
        name = f"change-{number:05d}"
        for gone in self._last:
            self.server.remove(gone)
        self._last = [
            *busy.with_claim(busy.pod(f"next-{number:05d}", 0, "gpus-8"), ()),
            *busy.with_claim(busy.pod(name, 0, "gpus-1", busy.node_name(9)), [5]),
        ]
        for made in self._last:
            self.server.put(made)
        return name

    def after_change(self, path: str) -> _Try:
        name = self.change()
        wait_until(
            lambda: self.view.ask(f"claims/team-00/{name}").ok, "the view to see a change", seconds=WITHIN_SECONDS
        )
        return self.page(path)


def measure(say: Say, size: int = NODES) -> list[PageCost]:
    """Measure on `size` nodes, ten at least."""
    if find_chromium() is None:
        raise RuntimeError(MISSING)
    nodes = max(size, 10)
    say(f"making {nodes:,} nodes and {nodes * busy.PODS_PER_NODE:,} pods")
    with tempfile.TemporaryDirectory() as folder, HttpFront(busy.busy_cluster(nodes)) as server:
        began = time.perf_counter()
        with ServedView("--kubeconfig", server.kubeconfig(Path(folder)), seconds=WITHIN_SECONDS) as view:
            visitor = _Visitor(view, server)
            view.wait_loaded()
            start = _summed(
                "start, until the first page", [_Try(time.perf_counter() - began, cost(view.process.pid).cpu, 0)]
            )
            results = [start]
            for one in chain(_pages(visitor), _delays(visitor), _what_ifs(visitor, nodes)):
                say(f"{one.name}: {one.longest_seconds:.2f} s at most")
                results.append(one)
            say(f"the view took {cost(view.process.pid).peak_mib:,.0f} MiB at most")
            for worker in children_of(view.process.pid):
                say(f"the worker of what-ifs took {cost(worker).peak_mib:,.0f} MiB at most")
    return results


def _pages(visitor: _Visitor) -> Iterator[PageCost]:
    """Each try follows a change, and the first is also the page's first request."""
    for name, path in PAGES.items():
        yield _summed(name, [visitor.after_change(path) for _ in range(ROUNDS)])


def _delays(visitor: _Visitor) -> Iterator[PageCost]:
    from dra_browser.chromium import BrowserTab, running_chromium  # noqa: PLC0415  other sections need no Playwright

    with running_chromium() as browser:
        tab = BrowserTab(browser, visitor.view.url)
        tab.open("nodes/node-00009")

        def see_change() -> None:
            name = visitor.change()
            wait_until(tab.page.get_by_text(name).count, "the page to show a change", seconds=WITHIN_SECONDS)

        tries = [visitor.timed(see_change) for _ in range(5)]
        yield _summed("a change, until Chromium shows it", tries)


def _what_ifs(visitor: _Visitor, nodes: int) -> Iterator[PageCost]:
    """The first question may have to wait for the worker's cluster. Each of the others follows a change."""
    terms = {"quota": 2 * nodes * DEVICES // busy.TEAMS, "parent": "department-7", "resources": busy.UNLIMITED}
    questions = {
        "first what-if, of a pod with 1 GPU": pasted_job(1, "gpus-1"),
        "what-if of a pod with 1 GPU": pasted_job(1, "gpus-1"),
        "what-if of 16 pods with 8 GPUs": pasted_job(16, "gpus-8"),
        "what-if of a pod that would wait": pasted_job(1, "b200"),
        "what-if of a queue with twice the quota": queue("team-39", terms),
    }
    tries = []
    with ThreadPoolExecutor(1) as pool:
        for name, pasted in questions.items():
            visitor.after_change("what-if")
            asked = pool.submit(what_if, visitor.view, name, pasted)
            for path in cycle(("", "devices", "queues", "jobs")):
                tries.append(visitor.page(path))
                if wait([asked], timeout=1).done:
                    break
            yield asked.result()
    yield _summed("overview, devices, queues and jobs meanwhile", tries)


def pasted_job(pods: int, template: str, team: str = "team-39") -> busy.Json:
    """Return a Job in the namespace and queue of a team."""
    job = manifests.workload("Job", "pasted", pods, resourceClaims=[manifests.from_template("gpu", template)])
    job["metadata"] |= {"namespace": team, "labels": {"kai.scheduler/queue": team}}
    return job


def what_if(view: ServedView, name: str, pasted: busy.Json) -> PageCost:
    """Return the cost of one question. Its name says so if there was no answer."""

    def cpu() -> float:
        return sum(map(family_cpu, children_of(view.process.pid)))

    before, began = cpu(), time.perf_counter()
    answer = view.ask("what-if", {"manifest": yaml.safe_dump(pasted)})
    seconds = time.perf_counter() - began
    outcome = "" if 'id="verdict"' in answer.text else " (no answer)"
    return PageCost(name + outcome, seconds, seconds, cpu() - before, len(answer.content) / 1000)


def _summed(name: str, tries: Sequence[_Try]) -> PageCost:
    seconds, cpu, sizes = zip(*tries, strict=True)
    return PageCost(name, statistics.median(seconds), max(seconds), statistics.mean(cpu), max(sizes) / 1000 or None)


def table(results: Sequence[PageCost]) -> Table:
    """Return a row for each page, and for the other measurements."""
    return Table(("what", "median seconds", "longest", "CPU seconds", "kB"), tuple(map(_row, results)))


def _row(one: PageCost) -> tuple[str, ...]:
    seconds = (one.median_seconds, one.longest_seconds, one.cpu_seconds)
    return (
        one.name,
        *("" if value is None else f"{value:.2f}" for value in seconds),
        f"{one.kilobytes:,.0f}" if one.kilobytes else "",
    )
