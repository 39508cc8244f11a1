import gc
import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
import structlog
from hypothesis import HealthCheck, given, settings, strategies

from dra_cases import sampling
from dra_cluster.namespaces import own_namespace
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiClient
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.server import ControlPlane
from dra_pytest.tiers import half_of, may_hold_quick_tests, tier_of

pytest_plugins = (
    "dra_browser.fixtures",
    "dra_cluster.fixtures",
    "dra_cluster.apart",
    "dra_cluster.whole",
    "dra_cluster.stage",
    "dra_cluster.storage",
    "dra_operating.fixtures",
    "dra_node.fixtures",
    "dra_prometheus.fixtures",
    "dra_pytest.durations",
    "dra_pytest.file_queue",
    "dra_pytest.hangs",
    "dra_pytest.huge_pages",
)
# They need programs of their own, and run only where their folder is named, as their targets of `make` do.
collect_ignore = ["e2e", "workloads", "machines", "nvidia"]

# On a slow machine everything is slow.
UNTIMED = settings(deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("reproducible", UNTIMED, derandomize=True, max_examples=100)
settings.register_profile("long", UNTIMED, max_examples=5_000)
settings.register_profile(sampling.PROFILE, UNTIMED, derandomize=True, max_examples=100 // sampling.EVERY)

# The second half of the tests does not read these folders, which hold most of the first.
WITHOUT_SERVER = tuple(Path(__file__).with_name(name) for name in ("scheduling", "reports", "kube_cel", "soak"))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", action="store_true", help="leave out further seeds of random tests")
    parser.addoption("--half", choices=("unit", "server"), help="only the tests that need no Go, or only the others")
    parser.addoption("--tier", choices=("quick", "rest"), help="only the tests of make test, or only the others")


def pytest_configure(config: pytest.Config) -> None:
    usual = sampling.PROFILE if config.getoption("sample") else "reproducible"
    settings.load_profile(os.environ.get("DRA_HYPOTHESIS", usual))
    # By default, looking for garbage takes a tenth of the time, and more in Kubernetes' programs.
    gc.set_threshold(20_000)
    os.environ.setdefault("GOGC", "400")
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        # So a shell starts a background job. Programs that tests interrupt would inherit that, but not a handler.
        signal.signal(signal.SIGINT, lambda *_: None)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    half = config.getoption("half")
    if config.getoption("tier") == "quick" and not may_hold_quick_tests(collection_path, half):
        return True
    return (half == "server" and collection_path in WITHOUT_SERVER) or None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Marks what needs the control plane. Every process of a run in parallel has one of its own."""
    for item in items:
        if "control_plane" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.controlplane)
        if half_of(item) == "server" and any(map(item.path.is_relative_to, WITHOUT_SERVER)):
            raise pytest.UsageError(f"{item.nodeid} needs the real server, but its folder is in WITHOUT_SERVER")
    left_out = set(sampling.beyond_the_sample(items)) if config.getoption("sample") else set()
    if half := config.getoption("half"):
        left_out.update(item for item in items if half_of(item) != half)
    if tier := config.getoption("tier"):
        left_out.update(item for item in items if tier_of(item) != tier)
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def pytest_runtest_setup(item: pytest.Item) -> None:
    for mark in item.iter_markers("since") if item.get_closest_marker("controlplane") else ():
        version, feature = mark.args
        if not is_at_least(version):
            pytest.skip(f"needs Kubernetes {version}: {feature}")


def pytest_collection_finish() -> None:
    """Tests and their cases stay to the end, so the garbage collector need not look at them again."""
    # Hypothesis' first test looks for who refers to its random generator, and would not find a frozen object.
    given(strategies.none())(lambda _: None)()
    gc.freeze()


@pytest.fixture(scope="session", autouse=True)
def plain_logs() -> None:
    """Tracebacks without the values of all variables, which take seconds."""
    structlog.configure(processors=[structlog.processors.format_exc_info, structlog.processors.KeyValueRenderer()])


@pytest.fixture(scope="session")
def control_plane() -> Iterator[ControlPlane]:
    """One running control plane for the whole session; a test removes the objects without namespace that it made."""
    try:
        plane = ControlPlane()
    except ControlPlaneError as error:
        pytest.fail(str(error), pytrace=False)
    with plane:
        yield plane


@pytest.fixture(scope="session")
def api(control_plane: ControlPlane) -> ApiClient:
    """The shared control plane, with an administrator's rights."""
    return control_plane.client()


@pytest.fixture
def namespace(api: ApiClient) -> Iterator[str]:
    """The name of a namespace of the test's own."""
    with own_namespace(api) as name:
        yield name
