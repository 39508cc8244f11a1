"""The full cluster with a backlog on a real server: the operator's processes, and then `dra` and its web view."""

import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from math import inf
from pathlib import Path
from statistics import fmean

import msgspec
import yaml
from msgspec.structs import replace
from prometheus_client.parser import text_string_to_metric_families

from dra_bench import world
from dra_bench.backlog_server import RealLoop, RealStored
from dra_bench.backlog_site import BacklogControllers
from dra_bench.backlog_workload import BacklogWorkload, shapes_of
from dra_bench.binds import operator
from dra_bench.full_size import WITHOUT_CACHE_CHECKS
from dra_bench.processes import cost, family_cpu, family_mib
from dra_bench.report import Say, Table
from dra_bench.web_pages import pasted_job, what_if
from dra_bench.world import Json
from dra_browser.served_view import ServedView
from dra_cli.ui.routes import ROUTES
from dra_cluster.etcd import backdate
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator, run_all
from dra_controlplane.commands import WITHOUT_KUBELETS, Profile
from dra_controlplane.installation import BASE, install
from dra_controlplane.server import ControlPlane
from dra_histories.manifests import DRIVER
from dra_soak.kubelet import claim_names

NODES, WAITING_PER_NODE, MINUTES = 500, 2, 10
ROLES = ("scheduler", "binder", "podgroups")
CHART_VALUES = Path(__file__).parents[3] / "manifests/chart/values.yaml"
SETTLE_SECONDS, LOOK_SECONDS, WITHIN_SECONDS = 60.0, 0.5, 600.0
PROFILE = Profile(
    controllers="resourceclaim-controller,garbage-collector-controller,serviceaccount-controller",
    apiserver_flags=(*WITHOUT_KUBELETS.apiserver_flags, WITHOUT_CACHE_CHECKS),
)
"""The site plays the controllers of Jobs and ReplicaSets, as it does in memory."""
READY, WAITING = (f'dra_scheduler_queue_pods{{state="{state}"}}' for state in ("ready", "waiting"))
WHAT_IF = "the answer of a what-if"
ERROR_LEVELS = ('"level": "error"', '"level": "critical"')


class RealBacklog(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One play. `cpu`, `mib` and `writes` are by role, and all times are seconds."""

    nodes: int
    waiting: int
    minutes: float
    ends: int
    evictions: int
    use: float
    cpu: dict[str, float]
    mib: dict[str, float]
    writes: dict[str, float]
    quota_waits: list[float]
    unplaced: int
    """The jobs within quota that had no BindRequest in the end."""
    refills: list[float]
    restart_quota: float
    """From the start of the process, until the jobs within quota that came before it have their BindRequests."""
    restart: float
    load: float
    """The mean of the machine's load average."""
    commands: dict[str, float] = {}
    pages: dict[str, float] = {}


class RealSite(BacklogControllers):
    """Stores the cluster as it is at the start. Nothing happens until its loop runs and its mirror is entered."""

    def __init__(self, workload: BacklogWorkload, plane: ControlPlane) -> None:
        loop = RealLoop()
        self._creations: dict[str, tuple[str, str]] = {}
        with plane.without_controllers():
            super().__init__(workload, loop, RealStored(plane.client(), loop))
            # The server sets the time of a creation itself, but the order of jobs and their reservations depend on it.
            backdate(plane.etcd_url, self._creations)
        self._listen()

    def submit_owed(self) -> None:
        for job in self.workload.owed:
            self.submit(job, is_owed=True)

    def _put_old(self, raw: Json, since: str) -> Json:
        made = self.stored.put(raw)
        self._creations[made["metadata"]["uid"]] = made["metadata"]["creationTimestamp"], since
        return made


class _Play:
    """Looks at the operator while the site's loop runs on another thread."""

    def __init__(self, site: RealSite, looping: Future[None], roles: Mapping[str, RunningOperator]) -> None:
        self._site, self._looping, self._roles = site, looping, roles
        self._mib = dict.fromkeys(roles, 0.0)
        self._loads: list[float] = []

    def _start(self) -> tuple[float, float]:
        """Start the roles; return the seconds until the jobs within quota, and until all, have had a decision."""
        site, scheduler = self._site, self._roles["scheduler"]
        run_all(*(one for one in self._roles.values() if one is not scheduler))
        site.loop.call_soon(site.submit_owed)
        began = time.monotonic()
        scheduler.run()
        end = began + WITHIN_SECONDS
        self._until(lambda: (scheduler.metric(WAITING) and not scheduler.metric(READY)) or time.monotonic() > end)
        if (restart := time.monotonic() - began) > WITHIN_SECONDS:
            raise TimeoutError(f"some pods had no decision {WITHIN_SECONDS:.0f} s after the scheduler's start")
        self._pass(SETTLE_SECONDS)
        return inf if site.owed else max(site.quota_waits, default=0.0), restart

    def measured(self, minutes: float, say: Say) -> RealBacklog:
        """Start the operator, let the first evictions end, and play so many minutes."""
        site, roles = self._site, self._roles
        restart_quota, restart = self._start()
        say(f"each pod had a decision after {restart:.0f} s; playing {60 * minutes:.0f} s")
        waits, refills, evictions, loads = len(site.quota_waits), len(site.refills), site.evictions, len(self._loads)
        before = {role: (family_cpu(one.pid), _writes(one)) for role, one in roles.items()}
        site.loop.call_soon(site.begin)
        self._pass(60 * minutes)
        return RealBacklog(
            nodes=site.workload.nodes,
            waiting=len(site.workload.waiting),
            minutes=minutes,
            ends=site.ends,
            evictions=site.evictions - evictions,
            use=site.use,
            cpu={role: family_cpu(one.pid) - before[role][0] for role, one in roles.items()},
            mib={role: max(self._mib[role], cost(one.pid).peak_mib) for role, one in roles.items()},
            writes={role: _writes(one) - before[role][1] for role, one in roles.items()},
            quota_waits=site.quota_waits[waits:],
            unplaced=sum(since < site.loop.time() - 5.0 for since in list(site.owed.values())),
            refills=site.refills[refills:],
            restart_quota=restart_quota,
            restart=restart,
            load=fmean(self._loads[loads:]),
        )

    def check(self) -> None:
        """Raise what the site has raised, or `RuntimeError` if a role has ended or logged an error."""
        if self._looping.done():
            self._looping.result()
        for one in self._roles.values():
            if not one.is_running:
                raise RuntimeError(f"{one.name} has ended:\n{one.log_tail()}")
            for line in one.log.read_text(errors="replace").splitlines():
                if any(level in line for level in ERROR_LEVELS):
                    raise RuntimeError(f"{one.name} has logged an error: {line}")

    def _pass(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self._until(lambda: time.monotonic() >= end)

    def _until(self, is_done: Callable[[], object]) -> None:
        while not (is_done() or self._looping.done()) and all(one.is_running for one in self._roles.values()):
            self._loads.append(os.getloadavg()[0])
            self._mib["scheduler"] = max(self._mib["scheduler"], family_mib(self._roles["scheduler"].pid))
            time.sleep(LOOK_SECONDS)
        self.check()


def measure(say: Say, size: int = NODES, traces: Path | None = None, minutes: float = MINUTES) -> list[RealBacklog]:
    """Play `size` nodes with twice as many waiting jobs. `dra` is timed afterwards, while jobs still come and go."""
    workload = BacklogWorkload(size, WAITING_PER_NODE * size, shapes_of(traces), seed=0)
    with ControlPlane(profile=PROFILE) as plane, ExitStack() as stack:
        install(plane.client(), BASE)
        say(f"storing {size:,} nodes and {len(workload.running) + len(workload.waiting):,} jobs")
        site = RealSite(workload, plane)
        stack.enter_context(site.stored.mirror)
        looping = stack.enter_context(ThreadPoolExecutor(1)).submit(site.loop.run)
        stack.callback(site.loop.stop)
        roles = {
            role: stack.enter_context(operator(plane, role, f"dra-{role}", DRA_ROLES=role, DRA_LEADER_ELECT="true"))
            for role in ROLES
        }
        play = _Play(site, looping, roles)
        say(f"starting the operator; KUBECONFIG={plane.kubeconfig}")
        found = play.measured(minutes, say)
        say(f"the scheduler took {found.cpu['scheduler'] / minutes:.1f} CPU seconds a minute")
        asked = pods_to_ask_about(site.stored.mirror.items(PODS))
        commands, pages = dict(_commands(plane.kubeconfig, *asked)), dict(_pages(plane.kubeconfig, *asked))
        for name, seconds in (commands | pages).items():
            say(f"{name}: {seconds:.1f} s")
        play.check()
    return [replace(found, commands=commands, pages=pages)]


def _writes(role: RunningOperator) -> float:
    """Return the writes of a process so far, those of its Lease included."""
    families = text_string_to_metric_families(role.ask("/metrics")[1])
    samples = (one for family in families for one in family.samples if one.name == "dra_scheduler_api_requests_total")
    return sum(one.value for one in samples if one.labels["verb"] not in {"get", "list"})


def pods_to_ask_about(pods: Sequence[Json]) -> tuple[Json, Json, Json]:
    """Return a waiting pod without a gang, one with a gang, and a running one: the last in line, or best protected."""
    pods = sorted(pods, key=lambda one: (-one["spec"]["priority"], one["metadata"]["creationTimestamp"]))
    waiting = (one for one in pods if "nodeName" not in one["spec"] and all(claim_names(one)))
    by_kind = {"pod-group-name" in one["metadata"].get("annotations", {}): one for one in waiting}
    if True not in by_kind or False not in by_kind:
        raise RuntimeError("no gang waits, or only gangs do: play more nodes")
    return by_kind[False], by_kind[True], next(one for one in pods if one["status"]["phase"] == "Running")


def asked_commands(pod: Json, member: Json, running: Json) -> dict[str, tuple[str, ...]]:
    """Return the words of the commands that repeat the scheduler's work, by their names in a table."""
    return {
        "dra jobs": ("jobs",),
        "dra queues": ("queues",),
        "dra explain, a waiting pod": ("explain", "pod", _key(pod)),
        "dra explain, a waiting gang": ("explain", "job", _job_key(member)),
        "dra explain, a running pod": ("explain", "pod", _key(running)),
    }


def _commands(kubeconfig: Path, *asked: Json) -> Iterator[tuple[str, float]]:
    for name, words in asked_commands(*asked).items():
        command = (sys.executable, "-m", "dra_cli", *words, "--kubeconfig", str(kubeconfig), "-o", "table")
        began = time.perf_counter()
        done = subprocess.run(command, capture_output=True, text=True, timeout=WITHIN_SECONDS, check=False)
        if done.returncode:
            raise RuntimeError(f"{name} ended with {done.returncode}:\n{done.stderr}")
        yield name, time.perf_counter() - began


def _pages(kubeconfig: Path, pod: Json, member: Json, running: Json) -> Iterator[tuple[str, float]]:
    """Yield the seconds of the view's start, and of the first request of each page. The workload has no NodeClaim."""
    node, team = world.node_name(0), pod["metadata"]["namespace"]
    paths = (
        *(one.path for one in ROUTES.values() if "{" not in one.path),
        *(f"devices/{DRIVER}/{node}", f"devices/{DRIVER}/{node}/gpu-0", f"devices?queue={team}", f"nodes/{node}"),
        *(f"claims/{team}/{claim_names(pod)[0]}", f"queues/{team}", "queues/department-0", "jobs?sort=-devices"),
        *(f"jobs/{_job_key(member)}/PodGroup", *(f"pods/{_key(one)}" for one in (pod, member, running))),
        "search?q=job-1",
    )
    began = time.perf_counter()
    with ServedView("--kubeconfig", kubeconfig, seconds=WITHIN_SECONDS) as view:
        view.wait_loaded()
        yield "the start", time.perf_counter() - began
        for path in paths:
            began = time.perf_counter()
            if not (answer := view.ask(path)).ok:
                raise RuntimeError(f"/{path} answered {answer.status_code}:\n{view.output[-2000:]}")
            yield f"/{path}", time.perf_counter() - began
        asked = what_if(view, WHAT_IF, pasted_job(2, "gpus-8", team))
        if asked.name != WHAT_IF:
            raise RuntimeError(f"a what-if had no answer:\n{view.output[-2000:]}")
        yield WHAT_IF, asked.longest_seconds


def _key(pod: Json) -> str:
    return f"{pod['metadata']['namespace']}/{pod['metadata']['name']}"


def _job_key(pod: Json) -> str:
    return _key(pod).rpartition("-")[0]


def table(results: Sequence[RealBacklog]) -> Table:
    """Return a row for each figure."""
    return Table(("what", "measured"), tuple(row for one in results for row in _rows(one)))


def _rows(one: RealBacklog) -> Iterator[tuple[str, str]]:
    def longest(seconds: Sequence[float], never: int = 0) -> str:
        late = f", {never} never" if never else ""
        return f"{max(seconds):.2f} (of {len(seconds)}{late})" if seconds else f"none{late}"

    yield "nodes / waiting jobs", f"{one.nodes:,} / {one.waiting:,}"
    yield "minutes; jobs that ended; pods evicted", f"{one.minutes}; {one.ends}; {one.evictions}"
    yield "GPUs in use at the end, %", f"{100 * one.use:.1f}"
    chart = yaml.safe_load(CHART_VALUES.read_text())["roles"]
    for role, cpu in one.cpu.items():
        memory = f"{one.mib[role]:,.0f} (limit {chart[role]['resources']['limits']['memory']})"
        yield f"{role}: CPU s a minute, with forks; peak MiB", f"{cpu / one.minutes:.2f}; {memory}"
    yield "longest wait within quota for a BindRequest, s", longest(one.quota_waits, one.unplaced)
    yield "longest refill of freed GPUs, s", longest(one.refills)
    yield "writes a minute, of all roles", f"{sum(one.writes.values()) / one.minutes:,.0f}"
    yield "restart: quota, all, s", f"{one.restart_quota:.1f}, {one.restart:.0f}"
    yield from ((f"{name}, s", f"{seconds:.1f}") for name, seconds in one.commands.items())
    (_, start), *pages = one.pages.items()
    path, seconds = max(pages, key=lambda page: page[1])
    yield "dra ui, until its first page, s", f"{start:.1f}"
    yield "dra ui, the slowest page, s", f"{seconds:.1f} ({path})"
    yield "load average", f"{one.load:.1f} on {os.cpu_count()} cores"
