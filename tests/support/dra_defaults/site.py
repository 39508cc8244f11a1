"""A cluster as an administrator finds it, and the commands by which the operator comes and goes."""

import shlex
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from dra_builders import manifests
from dra_builders.foreign_jobs import KUEUE_API
from dra_checkout import ROOT
from dra_cluster.job_sets import definition
from dra_cluster.mirror import CLAIMS, EVENTS, PODS, Mirror
from dra_cluster.witness import Witness
from dra_controlplane.commands import WITH_POD_COLLECTOR
from dra_controlplane.installation import OPERATOR_NAMESPACE, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_defaults.kubelets import Kubelets
from dra_defaults.operator_pods import OperatorPods, variables_for
from dra_manifests.administrator import REGISTRY, Administrator

IMAGE = f"{REGISTRY}/dra-scheduler"
DEPLOYMENTS = "apps/v1/deployments"
MORE_CONTROLLERS = "disruption-controller,clusterrole-aggregation-controller,endpointslice-controller"
PROFILE = replace(
    WITH_POD_COLLECTOR, controllers=f"{WITH_POD_COLLECTOR.controllers},{MORE_CONTROLLERS}", has_controller_accounts=True
)
URGENT = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "urgent"}, "value": 90}


class Site:
    """A stock kube-scheduler, Kubernetes' controllers, and one node without GPUs, on which the operator's pods run."""

    def __init__(self, plane: ControlPlane, images: Mapping[str, Path]) -> None:
        self.plane, self._images = plane, images
        self.admin = Administrator(plane)
        self.api = self.admin.api
        self.mirror = Mirror(self.api, (PODS, EVENTS, CLAIMS))
        self.witness = Witness(self.mirror)
        self.operator = OperatorPods(plane, images)
        self.kubelets = Kubelets(self.api, self.mirror, self.operator)
        self.notes_of_install: list[str] = []
        """What the last `dra install` said beside the manifests."""

    def install(self, image: str = IMAGE) -> None:
        """Applies what the `dra` of that image prints without an option, and waits for the end of the rollout."""
        variables = " ".join(f"{name}={shlex.quote(text)}" for name, text in variables_for(self._images[image]).items())
        notes = self.plane.folder / "install.notes"
        ended = self.admin.attempt(f"{variables} dra install --image {image} 2>{notes} | kubectl apply -f -")
        self.notes_of_install = notes.read_text().splitlines()
        assert ended.returncode == 0, (self.notes_of_install, ended.stderr)
        self.await_rollout()

    def await_rollout(self) -> None:
        """Waits until all replicas of the operator are ready, and no older one is left."""

        def is_done() -> bool:
            deployments = self.api.items(DEPLOYMENTS, namespace=OPERATOR_NAMESPACE)
            wanted = sum(one["spec"]["replicas"] for one in deployments)
            return len(self.mirror.items(PODS, OPERATOR_NAMESPACE)) == wanted and all(
                one["status"].get("observedGeneration") == one["metadata"]["generation"]
                and {one["status"].get(count, 0) for count in ("updatedReplicas", "readyReplicas")}
                == {one["spec"]["replicas"]}
                for one in deployments
            )

        wait_until(is_done, "the operator's rollout", seconds=150)

    @contextmanager
    def scheduler_down(self) -> Iterator[None]:
        """The scheduler's pods stay, but their containers have ended, as long as the block lasts."""
        self.operator.down = frozenset({"scheduler"})
        try:
            wait_until(lambda: not self.operator.of_role("scheduler"), "the scheduler to end")
            yield
        finally:
            self.operator.down = frozenset()
            wait_until(lambda: self.operator.of_role("scheduler"), "the scheduler to start")[0].wait_ready()
            self.await_rollout()

    def report(self) -> Iterator[tuple[str, str]]:
        """Titles and texts that explain a failure."""
        lines = (
            f"{pod['metadata']['namespace']}/{pod['metadata']['name']} of {pod['spec']['schedulerName']} "
            f"on {pod['spec'].get('nodeName')}: {pod['status']['phase']} "
            f"{[one['message'] for one in pod['status'].get('conditions', ()) if one.get('message')]}"
            for pod in self.mirror.items(PODS)
        )
        yield "pods", "\n".join(lines)
        yield "errors of the kubelets", "\n".join(self.kubelets.errors[:1])
        yield from self.operator.logs()


@contextmanager
def new_site(older_images: Mapping[str, Path] | None = None) -> Iterator[Site]:
    """A cluster without the operator. It can pull the image of this checkout, and those of the trees given."""
    with ControlPlane(profile=PROFILE) as plane:
        plane.start_scheduler(is_stock=True)
        site = Site(plane, {IMAGE: ROOT, **(older_images or {})})
        site.api.create(manifests.node("system", labels={"kubernetes.io/os": "linux"}))
        site.api.create(URGENT)
        # The operator looks for Kueue's kinds only at its start.
        site.api.create(definition(KUEUE_API, "Workload"))
        await_crds(site.api)
        with site.mirror, site.kubelets:
            yield site
