"""Each way in which a watch fails, with Kopf and the real server."""

import pytest

from dra_builders.manifests import from_template
from dra_cluster.faults import Hold, Match, Rule, accept_and_mute, answer
from dra_cluster.mirror import PODS
from dra_cluster.operators import PRELOADED, READY_SECONDS, Operators, RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_operating.processes import ALL_ROLES, hurried
from dra_operator.watch.kopf_settings import WATCH_SECONDS

LIST_OF_PODS = Match(method="GET", path=r"^/api/v1/pods\?limit=")
WATCH_OF_PODS = Match(method="GET", path=r"^/api/v1/pods\?.*watch=true")


@pytest.fixture
def command() -> tuple[str, ...]:
    return PRELOADED


@pytest.fixture
def operator(replicas: Operators, ground: World, command: tuple[str, ...]) -> RunningOperator:
    """It has bound a pod. No comparison with a list comes to the help of its watches."""
    operator = replicas.add(
        "watching", roles="scheduler,binder", account=ALL_ROLES, command=command, watch_silence_seconds="3600"
    )
    operator.run()
    ground.gpu_node("n1", 2)
    ground.gpu_template(ground.gpu_class())
    ground.pod("first", from_template("gpu", "gpus"))
    ground.bound("first")
    return operator


def wait_for_repetitions(rule: Rule) -> None:
    wait_until(lambda: rule.hits >= 4, f"the operator to ask again and again for {rule.match}")


def assert_comes_back(ground: World) -> None:
    """Holds when new objects of every kind are seen: a node, its slice, a pod and its claim."""
    ground.gpu_node("after", 1)
    ground.gpu_template(ground.gpu_class(stem="after"), stem="after")
    ground.pod("a", from_template("gpu", "after"))
    ground.pod("b", from_template("gpu", "after"))

    assert {ground.bound(pod) for pod in "ab"} == {ground.named("n1"), ground.named("after")}


def test_a_server_that_was_away(operator: RunningOperator, control_plane: ControlPlane, ground: World) -> None:
    control_plane.restart_apiserver()

    assert_comes_back(ground)


def test_a_time_in_which_nobody_is_let_in(operator: RunningOperator, proxy: Proxy, ground: World) -> None:
    refused = proxy.disturb(Match(path="^/api/v1/pods"), answer(401), times=0)
    proxy.disturb(Match(), answer(401), times=0)
    proxy.end_watches()
    wait_for_repetitions(refused)
    proxy.calm()

    assert_comes_back(ground)


def test_a_time_in_which_a_kind_is_not_served(operator: RunningOperator, proxy: Proxy, ground: World) -> None:
    unknown = proxy.disturb(Match(method="GET", path="/v1alpha2/bindrequests"), answer(404), times=0)
    proxy.end_watches("/bindrequests")
    wait_for_repetitions(unknown)
    proxy.calm()

    assert_comes_back(ground)


@pytest.mark.parametrize("command", [hurried("kopf_settings", SILENT_SECONDS=8)], ids=["hurried"])
def test_watches_that_are_open_and_silent(operator: RunningOperator, proxy: Proxy, ground: World) -> None:
    wait_until(lambda: proxy.freeze_watches() >= 7, "open watches")

    assert_comes_back(ground)


def test_a_version_that_is_too_old(operator: RunningOperator, proxy: Proxy, ground: World) -> None:
    # Where nothing changes, that the server ends a watch and takes the next is its only sign of life.
    limited = proxy.disturb(Match(method="GET", path=f"timeoutSeconds={WATCH_SECONDS}\\b"), answer(500))
    assert proxy.end_watches() >= 7
    limited.wait()

    assert_comes_back(ground)


def test_lists_that_fail_after_watches_were_refused_as_too_old(
    operator: RunningOperator, proxy: Proxy, ground: World
) -> None:
    refused = proxy.disturb(WATCH_OF_PODS, answer(410), times=0)
    lists = proxy.disturb(LIST_OF_PODS, answer(500), skip=1, times=0)
    proxy.disturb(Match(method="GET", path="watch=true"), answer(410), times=0)
    proxy.disturb(Match(method="GET", path=r"^/apis/.*\?limit="), answer(500), times=0)
    proxy.end_watches()
    refused.wait()
    wait_for_repetitions(lists)
    proxy.calm()

    assert_comes_back(ground)


def test_a_watch_that_has_missed_a_pod_is_begun_anew(replicas: Operators, proxy: Proxy, ground: World) -> None:
    node = ground.node("n1")
    mute = proxy.disturb(WATCH_OF_PODS, accept_and_mute(), times=0)
    operator = replicas.add(
        ground.named("deaf"), roles="scheduler,binder", account=ALL_ROLES, watch_silence_seconds="2"
    )
    # It bears so little silence that it may never be ready.
    operator.start()
    mute.wait(READY_SECONDS)

    ground.pod("missed")

    assert ground.bound("missed") == node
    assert "a watch has missed something" in operator.log_tail(most=1_000_000)
    proxy.calm()
    wait_until(lambda: "missed" not in operator.ask("/readyz")[1], "the pods to be listed anew")


def test_a_pod_that_went_while_nobody_watched_has_gone(operator: RunningOperator, proxy: Proxy, ground: World) -> None:
    ground.pod("second", from_template("gpu", "gpus"))
    ground.bound("second")
    ground.pod("third", from_template("gpu", "gpus"))
    ground.pending("third", "0/")
    hold = Hold()
    proxy.disturb(LIST_OF_PODS, hold.before())
    proxy.disturb(Match(method="GET", path=r"^/apis/resource.k8s.io/v1/resourceclaims\?limit"), hold.before())
    proxy.end_watches("/pods")
    proxy.end_watches("/resourceclaims")
    hold.reached()
    ground.remove(PODS, "second")
    wait_until(lambda: not ground.claim_of("second"), "the claim to be gone")

    hold.release()

    assert ground.bound("third") == ground.named("n1")
