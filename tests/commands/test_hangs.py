"""Each kind of hang ends with the stacks of all threads, and the tests after it run."""

import re
from concurrent.futures import ThreadPoolExecutor
from subprocess import CompletedProcess

import pytest

from dra_pytest.inner_run import run_pytest

pytestmark = pytest.mark.slow

HEAD = """
    import asyncio, contextlib, ctypes, signal, threading
    from concurrent.futures import ThreadPoolExecutor
    import pytest

    brief = pytest.mark.timeout(1)

    def forever():
        threading.Event().wait()

    def beside_the_test():
        forever()
"""
INTERRUPTED = """
    threading.Thread(target=beside_the_test, daemon=True).start()

    @pytest.fixture
    def endless_teardown():
        yield
        forever()

    async def awaited_in_vain():
        await asyncio.Event().wait()

    @brief
    def test_waits():
        forever()

    @brief
    @pytest.mark.asyncio
    async def test_awaits():
        await awaited_in_vain()

    @brief
    def test_catches_it():
        with contextlib.suppress(BaseException):
            forever()

    @brief
    def test_passes_first(endless_teardown):
        pass

    @brief
    def test_fails_first(endless_teardown):
        pytest.fail("at once", pytrace=False)

    IDLE_POOL = ThreadPoolExecutor()

    def test_the_last():
        IDLE_POOL.submit(int).result()
"""
DEAF = """
    @brief
    def test_swallows_everything():
        threading.Thread(target=beside_the_test, daemon=True).start()
        while True:
            with contextlib.suppress(BaseException):
                forever()

    @brief
    def test_holds_the_gil():
        threading.Thread(target=beside_the_test, daemon=True).start()
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGALRM})
        ctypes.PyDLL(None).sleep(600)

    def test_after_them():
        pass
"""
LEAVES_A_THREAD = """
    def test_leaves_a_thread():
        threading.Thread(target=beside_the_test, name="forgotten").start()

    def test_the_last():
        pass
"""
SHORT_GRACE = ("-o", "timeout_grace=0.2")
DISTRIBUTIONS, WORKERS = ("loadfile", "worksteal"), (0, 1)


@pytest.fixture(scope="module")
def runs(tmp_path_factory: pytest.TempPathFactory) -> dict[str | int, CompletedProcess[str]]:
    """Side by side, since they mostly wait for their time-outs."""
    deaf = {"test_deaf.py": HEAD + DEAF, "test_next.py": "def test_next(): pass"}
    asked = {
        "interrupted": ({"test_it.py": HEAD + INTERRUPTED}, "-p", "pytest_asyncio.plugin"),
        **{name: (deaf, "-n1", f"--dist={name}", *SHORT_GRACE) for name in DISTRIBUTIONS},
        **{count: ({"test_it.py": HEAD + LEAVES_A_THREAD}, f"-n{count}", *SHORT_GRACE) for count in WORKERS},
    }
    with ThreadPoolExecutor() as pool:
        begun = {key: pool.submit(run_pytest, tmp_path_factory.mktemp("hangs"), *one) for key, one in asked.items()}
    return {key: one.result() for key, one in begun.items()}


@pytest.fixture
def interrupted(runs) -> str:
    return runs["interrupted"].stdout


@pytest.mark.parametrize(
    ("title", "place"),
    [
        ("test_waits", "test_waits"),
        ("test_awaits", "awaited_in_vain"),
        ("test_catches_it", "test_catches_it"),
        ("ERROR at teardown of test_passes_first", "endless_teardown"),
        ("ERROR at teardown of test_fails_first", "endless_teardown"),
    ],
)
def test_a_test_that_waits_fails_with_its_place_and_the_other_threads(interrupted: str, title: str, place: str) -> None:
    (report,) = re.findall(rf"^_+ {title} _+\n(.*?)^[_=]{{3}}", interrupted, re.MULTILINE | re.DOTALL)

    assert report.count("Timeout after 1 s") == 1
    assert f"in {place}\n" in report
    assert "in beside_the_test\n" in report


def test_the_run_goes_on_to_its_end(interrupted: str) -> None:
    assert " 4 failed, 2 passed, 2 errors in " in interrupted.splitlines()[-1]


@pytest.mark.parametrize("distribution", DISTRIBUTIONS)
def test_a_test_that_cannot_be_interrupted_ends_its_worker_once(runs, distribution: str) -> None:
    ended = runs[distribution]

    for test in ("test_swallows_everything", "test_holds_the_gil"):
        assert ended.stdout.count(f" in {test}\n") == 1
        assert f"crashed while running 'test_deaf.py::{test}'" in ended.stdout
    assert ended.stdout.count(" in beside_the_test\n") == 2
    assert " 2 failed, 2 passed in " in ended.stdout.splitlines()[-1]


@pytest.mark.parametrize("workers", WORKERS)
def test_a_thread_that_is_left_running_fails_the_run_and_does_not_keep_it_from_ending(runs, workers: int) -> None:
    ended = runs[workers]

    assert ended.returncode == 1
    assert "test_it.py::test_leaves_a_thread left thread forgotten running" in ended.stdout
    assert " in beside_the_test\n" in ended.stdout
    assert " 2 passed, 1 error in " in ended.stdout
