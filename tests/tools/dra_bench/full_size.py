"""Kubernetes' stated limit on a real server: how soon the operator is ready, its memory, and a standby's takeover.

The controllers and both schedulers run one team. The others are copies of all that this has left in etcd.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from http import HTTPStatus

import msgspec

from dra_bench import team, world
from dra_bench.binds import operator
from dra_bench.processes import cost
from dra_bench.report import Say, Table
from dra_cluster.etcd import multiply
from dra_cluster.operators import RunningOperator
from dra_controlplane.client import ApiClient, ApiError, path_of
from dra_controlplane.installation import DEVELOPMENT, SCHEDULER_ACCOUNT, install
from dra_controlplane.server import ControlPlane

NODES = 5_000
WITHIN_SECONDS = 600.0
LOOK_SECONDS = 0.1
SETTLE_SECONDS = 5.0
WITHOUT_CACHE_CHECKS = "--feature-gates=DetectCacheInconsistency=false"
"""Every five minutes the server would read all of etcd again, on the cores that the operator is measured on."""
LARGE_KINDS = (
    "v1/pods",
    "v1/nodes",
    "resource.k8s.io/v1/resourceclaims",
    "scheduling.run.ai/v1alpha2/bindrequests",
    "scheduling.run.ai/v2alpha2/podgroups",
)


class FullSize(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Seconds from the start of the process, and from the leader's kill; CPU up to the first bind."""

    nodes: int
    pods: int
    ready_seconds: float
    first_bound_seconds: float
    cpu_seconds: float
    peak_mib: float
    takeover_seconds: float


def measure(say: Say, size: int = NODES) -> list[FullSize]:
    """Start a leader and then a standby, each with all roles, beside `size` nodes; then kill the leader."""
    teams = max(size // len(team.NODES), 1)
    with cluster(teams, say) as plane, replica(plane, "leader") as leader, replica(plane, "standby") as standby:
        api = plane.client()
        api.create(team.newcomer("first"))
        started = time.monotonic()
        ready = _started(leader) - started
        first_bound = _bound(api, "first", leader) - started
        cpu = cost(leader.pid).cpu
        say(f"ready after {ready:.1f} s, first bind after {first_bound:.1f} s; starting the standby")
        _started(standby)
        time.sleep(SETTLE_SECONDS)
        peak = cost(leader.pid).peak_mib
        leader.kill()
        killed = time.monotonic()
        api.create(team.newcomer("second"))
        takeover = _bound(api, "second", standby) - killed
        return [
            FullSize(
                nodes=teams * len(team.NODES),
                pods=teams * team.PODS,
                ready_seconds=ready,
                first_bound_seconds=first_bound,
                cpu_seconds=cpu,
                peak_mib=max(peak, cost(standby.pid).peak_mib),
                takeover_seconds=takeover,
            )
        ]


def replica(plane: ControlPlane, name: str) -> AbstractContextManager[RunningOperator]:
    """Return an operator with all roles that takes part in elections, not started yet."""
    return operator(plane, name, SCHEDULER_ACCOUNT, DRA_LEADER_ELECT="true")


@contextmanager
def cluster(teams: int, say: Say) -> Iterator[ControlPlane]:
    """Yield an API server that has so many teams in its caches. No controller runs: they would take the machine."""
    with ControlPlane(apiserver_flags=[WITHOUT_CACHE_CHECKS]) as plane:
        install(plane.client(), DEVELOPMENT)
        shared = _run_team(plane)
        for name in ("kube-scheduler", "kube-controller-manager", "kube-apiserver"):
            plane.end(name)
        say(f"one team runs; storing {teams - 1} copies of it")
        multiply(plane.etcd_url, team.NAME, range(1, teams), shared)
        say("starting the API server")
        plane.start_apiserver(WITHIN_SECONDS)
        api = plane.client()
        # Each is asked every time: the cache of a custom kind begins to fill at its first request.
        _until(lambda: min(_is_cached(api, kind) for kind in LARGE_KINDS), "the caches of the API server", pause=1.0)
        say("the API server is ready")
        yield plane


def _run_team(plane: ControlPlane) -> set[str]:
    """Return the UIDs of what all teams share, once the pods of the first run."""
    api = plane.client()
    plane.start_scheduler()
    for one in (world.device_class(), *team.supply()):
        api.create(one)
    owners = [api.create(one) for one in team.daemon_sets()]
    with operator(plane, "first-team", SCHEDULER_ACCOUNT) as running:
        running.run()
        for one in (*team.daemon_pods(owners), *team.workloads()):
            api.create(one)
        bound = {"fieldSelector": "spec.nodeName!="}
        _until(lambda: len(api.items("v1/pods", selectors=bound)) == team.PODS, "the pods of one team", running, 1.0)
        for pod in api.items("v1/pods"):
            path = path_of("v1/pods", pod["metadata"]["name"], namespace=pod["metadata"]["namespace"])
            api.patch(f"{path}/status?fieldManager=kubelet", {"status": team.running(pod)})
        time.sleep(SETTLE_SECONDS)
        running.terminate()
    return {one["metadata"]["uid"] for one in owners}


def _is_cached(api: ApiClient, resource: str) -> bool:
    try:
        api.list(resource, selectors={"resourceVersion": "0", "fieldSelector": "metadata.name=none"})
    except ApiError as error:
        if error.code != HTTPStatus.TOO_MANY_REQUESTS:
            raise
        return False
    return True


def _started(running: RunningOperator) -> float:
    running.start()
    return _until(lambda: running.ask("/readyz")[0] == HTTPStatus.OK, f"{running.name} to be ready", running)


def _bound(api: ApiClient, name: str, running: RunningOperator) -> float:
    return _until(lambda: "nodeName" in api.get("v1/pods", name, namespace=team.NAME)["spec"], "a bind", running)


def _until(
    holds: Callable[[], bool], what: str, running: RunningOperator | None = None, pause: float = LOOK_SECONDS
) -> float:
    """Return the moment (monotonic) at which it holds. Raises `RuntimeError` with the operator's log."""
    end = time.monotonic() + WITHIN_SECONDS
    while not holds():
        if time.monotonic() > end or (running is not None and not running.is_running):
            raise RuntimeError(f"waited in vain for {what}\n{running.log_tail() if running else ''}")
        time.sleep(pause)
    return time.monotonic()


def table(results: Sequence[FullSize]) -> Table:
    """Return the one row."""
    columns = (
        "nodes",
        "pods",
        "seconds to /readyz",
        "seconds to the first bind",
        "CPU seconds until then",
        "peak MiB",
        "seconds from a kill to the standby's first bind",
    )
    return Table(columns, tuple(map(_row, results)))


def _row(one: FullSize) -> tuple[str, ...]:
    return (
        f"{one.nodes:,}",
        f"{one.pods:,}",
        f"{one.ready_seconds:.1f}",
        f"{one.first_bound_seconds:.1f}",
        f"{one.cpu_seconds:.1f}",
        f"{one.peak_mib:.0f}",
        f"{one.takeover_seconds:.1f}",
    )
