"""The operator in the pods of the chart, and under `kopf run`. `pytest -s` shows size, start-up time and memory."""

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from dra_cluster.mirror import EVENTS
from dra_cluster.operators import BY_KOPF, RunningOperator
from dra_controlplane.installation import OPERATOR_NAMESPACE, SAMPLES, await_crds
from dra_manifests.administrator import Administrator
from dra_node import image
from dra_node.cluster import RealCluster
from dra_node.containers import with_probe
from dra_node.deployed import DEPLOYMENTS, TIMEOUT, DeployedOperator, PodStream
from dra_node.fixtures import Clusters
from dra_node.node import PATIENCE
from dra_node.programs import say
from dra_node.scenario import Steps

VALUES = "tests/e2e/values.yaml"
IN_NAMESPACE = f"--namespace={OPERATOR_NAMESPACE}"


@contextmanager
def new_cluster(clusters: Clusters, *nodes: str) -> Iterator[tuple[RealCluster, Steps]]:
    """A cluster with a GPU driver on each node."""
    clusters.discard()
    with RealCluster(nodes) as cluster:
        steps = Steps(cluster)
        steps.step_start([f"{node}/gpu" for node in nodes])
        try:
            yield cluster, steps
        except Exception as error:
            lines = (*cluster.describe(steps.namespace), *cluster.describe(OPERATOR_NAMESPACE))
            error.add_note("\n".join(dict.fromkeys((*lines, *DeployedOperator(cluster).logs()))))
            raise


def expect_working(cluster: RealCluster, steps: Steps, stream: PodStream) -> None:
    """Every role has a leader, a new pod runs with its devices, and it was the leader that bound it."""
    operator = DeployedOperator(cluster)
    operator.wait_rolled_out()
    leaders = {name: operator.leader(name)["metadata"]["name"] for name in DEPLOYMENTS}
    pod = stream.next_pod()
    steps.step_sees({pod: {"main": 3}})
    steps.step_event({pod: "Scheduled: "})
    events = (one for one in cluster.mirror.items(EVENTS, steps.namespace) if one["involvedObject"]["name"] == pod)
    (binder,) = (one["reportingInstance"] for one in events if one["reason"] == "Scheduled")
    assert binder.startswith(leaders["dra-binder"])
    assert list(operator.failures()) == []
    say("\n  ".join((f"{len(stream.finished)} pods so far, load {os.getloadavg()[0]:.1f}", *operator.figures())))


def test_the_deployments_keep_binding_pods_through_a_rolling_update_and_a_drain(clusters: Clusters) -> None:
    archive = image.build()
    say(f"the image has {archive.stat().st_size / 2**20:.0f} MiB")
    with new_cluster(clusters, "node-1", "node-2") as (cluster, steps):
        for node in cluster.nodes.values():
            node.import_image(archive)
        cluster.start("kube-scheduler")
        operator = DeployedOperator(cluster)
        # A replica has no kubeconfig and no DNS: only its projected token and the address of the Service.
        admin = Administrator(cluster.plane)
        admin.run(f"helm install dra-scheduler manifests/chart {IN_NAMESPACE} --create-namespace -f {VALUES}")
        operator.kubectl("wait", "--for=condition=Available", "deployment", "--all", TIMEOUT)
        # Every later leader has to keep the pods of the stream off these devices.
        holder = {"containers": [{"name": "main", "resources": {"limits": {"example.com/gpu": 5}}}]}
        steps.step_pods({"holder*2": holder})
        steps.step_sees({"holder*2": {"main": 5}})

        with PodStream(steps) as stream:
            expect_working(cluster, steps, stream)

            old = operator.replicas().keys()
            admin.run(
                f"helm upgrade dra-scheduler manifests/chart {IN_NAMESPACE} -f {VALUES} --set pod.labels.step=second"
            )
            expect_working(cluster, steps, stream)
            assert old.isdisjoint(operator.replicas())

            drained = operator.leader("dra-scheduler")["spec"]["nodeName"]
            # --force is for the pods of this test, which have no controller.
            cluster.kubectl("drain", drained, "--force", TIMEOUT)
            expect_working(cluster, steps, stream)
            pods = (*operator.replicas().values(), steps.pod(stream.finished[-1]))
            assert drained not in {pod["spec"]["nodeName"] for pod in pods}

        cluster.clear(steps.namespace)
        assert cluster.violations(steps.namespace) == []
        admin.run(f"helm uninstall dra-scheduler {IN_NAMESPACE}")
        cluster.mirror.until(lambda: not operator.replicas(), "the replicas to end", seconds=PATIENCE)


def runnable_sample(name: str, folder: Path) -> str:
    """The path of a copy of a sample whose pods run the probe: no image can be pulled."""
    documents = yaml.safe_load_all((SAMPLES / f"{name}.yaml").read_text())
    changed = [one | {"spec": with_probe(one["spec"])} if one["kind"] == "Pod" else one for one in documents]
    copy = folder / f"{name}.yaml"
    copy.write_text(yaml.safe_dump_all(changed))
    return str(copy)


def test_kopf_run_schedules_the_samples_of_the_readme(clusters: Clusters, tmp_path: Path) -> None:
    with new_cluster(clusters, "node-1") as (cluster, steps):
        cluster.kubectl("apply", "--server-side", "-f", "crds/")
        await_crds(cluster.plane.client())
        command = [word for word in BY_KOPF if word != "--standalone"]
        kopf = RunningOperator(
            "kopf", kubeconfig=cluster.plane.kubeconfig, folder=tmp_path, settings={}, command=command
        )
        cluster.operator = kopf
        namespace = f"--namespace={steps.namespace}"
        try:
            kopf.run()
            for name in ("template-claim", "device-class", "extended-resource", "never-fits"):
                cluster.kubectl("apply", namespace, "-f", runnable_sample(name, tmp_path))
            cluster.kubectl("wait", namespace, "--for=condition=Ready", "pod/template-claim", TIMEOUT)
            steps.step_sees({"template-claim": {"main": 1}, "extended-resource": {"main": 2}})
            steps.step_event({"never-fits": "FailedScheduling"})

            assert re.search(
                r"Running .* node-1", cluster.kubectl("get", namespace, "pod/template-claim", "-o", "wide")
            )
            assert re.search(r"template-claim .*node-1 .*Succeeded", cluster.kubectl("get", namespace, "bindrequests"))
            assert re.search(r"FailedScheduling .*\b32\b", cluster.kubectl("describe", namespace, "pod/never-fits"))
            steps.finish()
            assert kopf.terminate()[0] == 0
        finally:
            kopf.kill()
