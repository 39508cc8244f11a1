"""`make demo NODE=real`: the pods of the first half of the demo run on real nodes, and report what they see."""

import signal
import sys
from contextlib import ExitStack
from pathlib import Path

from dra_builders import manifests
from dra_cluster.mirror import CLAIMS
from dra_controlplane.client import Json
from dra_demo.check import Finding
from dra_demo.show import Screen
from dra_demo.state import scheduled_condition
from dra_node.cluster import RealCluster
from dra_node.drivers import Driver
from dra_node.scenario import Steps

CLASS, RESOURCE = "gpu.example.com", "example.com/gpu"


def run(screen: Screen, *, keeps: bool) -> int:
    """Return 0 if every container saw what it was given, else 1. A cluster that is kept runs until Ctrl-C."""
    with ExitStack() as stack:
        with screen.working("starting a control plane, and two nodes with kubelet, containerd and runc"):
            cluster = stack.enter_context(RealCluster(["dra-1", "plugin-1"]))
        demo = RealDemo(cluster, screen)
        demo.play()
        screen.heading("Is it true? The reports of the containers, held against the API server:")
        text = f"{len(cluster.reports())} containers saw exactly the devices they were given, and none was given twice"
        finding = Finding(text, tuple(cluster.violations(demo.steps.namespace)))
        screen.finding(finding)
        if keeps:
            screen.heading("It runs until Ctrl-C. To look around from another terminal:")
            screen.say(f"  export KUBECONFIG={cluster.plane.kubeconfig}")
            screen.say(f"  kubectl get pods,resourceclaims,bindrequests -n {demo.steps.namespace}")
            screen.say(f"  {Path(sys.executable).with_name('dra')} ui    # opens the web view")
            signal.pause()
    return 0 if finding.is_true else 1


class RealDemo:
    """Creates one kind of pod after the other, and shows what its container sees or why it waits."""

    def __init__(self, cluster: RealCluster, screen: Screen) -> None:
        self._cluster, self._screen = cluster, screen
        self.steps = Steps(cluster, {"gpu": Driver(("--num-devices=5",))})

    def play(self) -> None:
        """Play all scenes."""
        steps, heading = self.steps, self._screen.heading
        with self._screen.working("starting dra-example-driver with 5 GPUs on dra-1, and the operator"):
            steps.step_start(["dra-1/gpu", "operator"])
        steps.step_templates({"large": _one_gpu("80Gi"), "huge": _one_gpu("1Ti")})
        steps.step_claims({"shared-gpu": _one_gpu("80Gi")})
        heading("A pod without devices")
        self._runs(manifests.pod("plain"), 0)
        heading("A claim of the pod's own, made from a template, for a GPU with at least 80Gi")
        self._runs(manifests.pod("own-claim", manifests.from_template("gpu", "large")), 1)
        heading("One claim for two pods: they share the GPU")
        for name in ("sharing-1", "sharing-2"):
            self._runs(manifests.pod(name, manifests.from_claim("gpu", "shared-gpu")), 1)
        heading(f"{RESOURCE}: 2 as pods have always written it, served by DRA")
        self._runs(manifests.pod("extended", limits={RESOURCE: 2}), 2)
        heading("The name that every DeviceClass has without being given one")
        self._runs(manifests.pod("implicit", limits={f"deviceclass.resource.kubernetes.io/{CLASS}": 1}), 1)
        heading(f"A device plugin starts on plugin-1, and serves {RESOURCE}: 8")
        steps.step_start(["plugin-1/device-plugin"])
        self._runs(manifests.pod("plugin", limits={RESOURCE: 8}), 8)
        heading("A GPU with 1Ti, which does not exist; and two GPUs while all are taken")
        self._waits(manifests.pod("never-fits", manifests.from_template("gpu", "huge")))
        self._waits(manifests.pod("next", limits={RESOURCE: 2}))
        heading("The pod 'extended' is deleted")
        steps.step_delete({"extended": 30})
        self._show("next", 2)

    def _create(self, pod: Json) -> str:
        name: str = pod["metadata"]["name"]
        self.steps.step_pods({name: pod["spec"]})
        return name

    def _runs(self, pod: Json, devices: int) -> None:
        self._show(self._create(pod), devices)

    def _waits(self, pod: Json) -> None:
        name = self._create(pod)
        self.steps.step_pending({name: "nodes fit"})
        self._screen.say(f"  {name} is pending: {scheduled_condition(self.steps.pod(name))['message']}")

    def _show(self, name: str, devices: int) -> None:
        self.steps.step_sees({name: {"main": devices}})
        pod = self.steps.pod(name)
        report = self._cluster.reports_of(pod)["main"]
        uids = {uid for uid, _ in report.claimed}
        claims = (claim["metadata"] for claim in self._cluster.mirror.items(CLAIMS))
        source = "".join(f" of claim {claim['name']}" for claim in claims if claim["uid"] in uids)
        seen = ", ".join(report.devices) + (" from the device plugin" if report.from_plugin else source)
        self._screen.say(f"  {report.title} runs on {pod['spec']['nodeName']} and sees {seen or 'no device'}")


def _one_gpu(memory: str) -> Json:
    selector = f"device.capacity['{CLASS}'].memory.compareTo(quantity('{memory}')) >= 0"
    return {"requests": [manifests.request("gpu", CLASS, selector)]}
