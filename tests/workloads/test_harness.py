"""The harness itself: nothing can be reached from outside, and a life fails when it should."""

import ipaddress
import struct
import threading
from pathlib import Path

import pytest

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_controlplane.client import path_of
from dra_controlplane.waiting import wait_until
from dra_workloads.build import KUEUE
from dra_workloads.cluster import Mode, running_cluster
from dra_workloads.controllers import CRDS, MPI_HEALTH_PORT
from dra_workloads.ground import GPU, PART
from dra_workloads.isolation import interfaces_up
from dra_workloads.life import KueueSetup, parse_lives

pytestmark = pytest.mark.programs(*CRDS, KUEUE)

LISTENING = "0A"
WRONG = parse_lives("""
lives:
  evicted:
    nodes: {a1: 1}
    steps:
      - {pods: {low: {}}, running: {low: 1}}
      - {pods: {high: {priority: build-preemptible}}, running: {high: 1}}
  started:
    nodes: {a1: 1}
    steps: [{pods: {low: {}}, pending: {low: 1}}]
  crowded:
    nodes: {a1: 1}
    steps: [{pods: {low: {}}, running: {low: 2}}]
  down:
    service: low
    nodes: {a1: 1}
    steps: [{pods: {low: {}}, running: {low: 1}}, {drain: [a1]}]
  # The PodGroup that only relays a RayJob's labels has no spec.
  too-few:
    nodes: {a1: 1}
    steps:
      - create:
          ray:
            kind: RayJob
            spec:
              submissionMode: InteractiveMode
              rayClusterSpec: {headGroupSpec: {rayStartParams: {}, template: !pod {part: low}}}
        running: {low: 1}
      - {running: {low: 2}, patience: 1}
  unadmitted:
    nodes: {a1: 1}
    steps:
      - {pods: {low: {}}, running: {low: 1}}
      - {running: {low: 1}, admitted: {low: team}, kueue: {low: Admitted}, patience: 1}
""")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with running_cluster(Mode.STEADY, tmp_path_factory.mktemp("harness"), CRDS, KueueSetup()) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def reports(cluster):
    api = cluster.plane.client()

    def crowd():
        wait_until(lambda: (api.find(PODS, "low", namespace="crowded") or {}).get("spec", {}).get("nodeName"), "a pod")
        pod = manifests.pod("intruder", limits={GPU: 1}, nodeName="crowded-a1")
        pod["metadata"]["labels"] = {PART: "low"}
        api.request("POST", path_of(PODS, namespace="crowded"), pod)

    threading.Thread(target=crowd, daemon=True).start()
    return cluster.play(WRONG)


@pytest.mark.parametrize(
    ("life", "fault"),
    [
        ("evicted", "step 2: low was evicted"),
        ("started", "step 1: low was bound, though no pod of low is to run"),
        ("crowded", "step 1: intruder was bound to crowded-a1, which has no GPU for it"),
        ("down", "step 2: low fell to 0 ready replicas"),
        ("too-few", "step 2: running: {'low': 1} instead of {'low': 2}"),
        ("unadmitted", "step 2: Workload low is not Admitted; low lacks the marks of an admission by team"),
    ],
)
def test_a_life_fails_for_what_it_does_not_expect(reports, life, fault):
    assert reports[life].startswith(f"{life}, {fault}")


def test_a_report_shows_a_pod_group_without_a_spec(reports):
    assert '"spec":null' in reports["too-few"]


def listeners():
    for table in ("tcp", "tcp6"):
        path = Path("/proc/self/net", table)
        for line in path.read_text().splitlines()[1:] if path.exists() else ():
            _, local, _, state, *_ = line.split()
            words, port = local.split(":")
            if state == LISTENING:
                packed = b"".join(struct.pack("=I", int(words[at : at + 8], 16)) for at in range(0, len(words), 8))
                yield ipaddress.ip_address(packed), int(port, 16)


def test_nothing_listens_beyond_loopback(cluster, reports):
    here = Path("/proc/self/ns/net").readlink()
    pids = [*cluster.plane.pids.values(), *(operator.pid for operator in cluster.operators)]

    assert {Path(f"/proc/{pid}/ns/net").readlink() for pid in pids} == {here}
    # That one listens on every address, and the namespace has none but those of loopback.
    assert [port for address, port in listeners() if not address.is_loopback] == [MPI_HEALTH_PORT]
    assert interfaces_up() == ["lo"]
