"""One test's teams, nodes and Queues. Shares and quotas concern the whole cluster, so stories take turns."""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cluster.mirror import CLAIMS, PODS
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.waiting import wait_until
from dra_defaults.site import DEPLOYMENTS, Site
from dra_defaults.teams import Team
from dra_defaults.workloads import GPU, KUBE, OURS, QUEUE, labelled, pod

RBAC = "rbac.authorization.k8s.io"
OWNERS = (DEPLOYMENTS, "apps/v1/replicasets", "batch/v1/jobs")
_NUMBERS = itertools.count(1)


class Story:
    """The administrator's part. Each method returns when the scheduler knows what it has made."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self._number = next(_NUMBERS)
        self._teams: list[Team] = []
        self._made: list[Json] = []
        self._plugins: dict[str, Mapping[str, int]] = {}
        self._drivers: list[str] = []

    def team(self, stem: str, **gpu: float) -> Team:
        """A namespace whose label names a Queue with these terms. Their names differ, so that a text shows which."""
        queue = f"{stem}-queue-{self._number}"
        self.create(
            {
                "apiVersion": "scheduling.run.ai/v2",
                "kind": "Queue",
                "metadata": {"name": queue},
                "spec": {"resources": {"gpu": gpu}},
            }
        )
        return self._namespace(stem, queue, {"dra-scheduler.dev/queue": queue})

    def stranger(self, stem: str = "other", labels: Mapping[str, str] | None = None) -> Team:
        """A namespace without a queue."""
        return self._namespace(stem, "", labels or {})

    def node(self, count: int, resource: str = GPU) -> str:
        """A node whose device plugin offers so many of the resource."""
        return self.nodes(1, {resource: count})[0]

    def nodes(self, count: int, plugins: Mapping[str, int]) -> list[str]:
        names = [f"node-{self._number}-{len(self._plugins) + index}" for index in range(count)]
        self._plugins |= dict.fromkeys(names, plugins)
        offers = {resource: str(offered) for resource, offered in plugins.items()}
        self.create(*(manifests.node(name, resources=offers) for name in names))
        return names

    def driver_node(self, driver: str, resource: str, devices: Sequence[Json]) -> None:
        """A node with the devices of a DRA driver, and the class of the driver's name, which serves the resource."""
        (node,) = self.nodes(1, {})
        self._drivers.append(driver)
        self.create(
            manifests.device_class(driver, f"device.driver == '{driver}'", extended=resource),
            manifests.resource_slice(node, driver=driver, pool=manifests.pool(node), devices=devices, nodeName=node),
        )

    def expire(self, node: str) -> None:
        """Gives the node an expired NodeClaim of that name, as its provider would have left it."""
        api, machine = self.site.api, {"providerID": f"test://{node}"}
        node_class = {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"}
        spec = {"nodeClassRef": node_class, "requirements": [], "expireAfter": "1s"}
        since = api.get(OF_CLUSTER["Node"], node)["metadata"]["creationTimestamp"]
        conditions = [
            {"type": kind, "status": "True", "reason": kind, "message": "", "lastTransitionTime": since}
            for kind in ("Launched", "Registered", "Initialized")
        ]
        status = machine | {"nodeName": node, "conditions": conditions}
        # Until its status is written, the NodeClaim has no node with jobs.
        with self.site.scheduler_down():
            api.patch(path_of(OF_CLUSTER["Node"], node), {"spec": machine})
            self.create(
                {"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": node}, "spec": spec}
            )
            api.patch(path_of(OF_CLUSTER["NodeClaim"], node, subresource="status"), {"status": status})

    def create(self, *bodies: Json) -> None:
        made = list(map(self.site.api.create, bodies))
        self._made += made
        for scheduler in self.site.operator.of_role("scheduler"):
            scheduler.wait_seen(*{one["kind"]: one for one in made}.values())

    def await_defaults(self) -> None:
        """Waits until admission acts on a new installation, which it does about a second after the last write."""
        tenant = self._namespace("probe", "", {"dra-scheduler.dev/queue": f"probe-{self._number}"})
        foreign = labelled(pod("trial"), {QUEUE: "foreign"})
        wait_until(lambda: not tenant.admitted(foreign), "the tenants' policy to apply")
        self.stranger("passer-by").await_scheduler(OURS if is_at_least("1.36") else KUBE)

    def given_twice(self) -> list[str]:
        """A line for each node whose pods have ever had more than its plugins offer, and each device in two claims."""
        return [
            f"{node} has {offered} {resource}, and its pods had {held}"
            for node, plugins in self._plugins.items()
            for resource, offered in plugins.items()
            if (held := self.site.kubelets.most_held[node][resource]) > offered
        ] + [line for driver in self._drivers for line in self.site.witness.violations(driver)]

    def leave(self) -> None:
        """Ends all pods, and removes what has no namespace. The namespaces stay, since deleting one takes seconds."""
        api = self.site.api
        self.site.kubelets.slow_namespaces = frozenset()
        for team in self._teams:
            for resource in OWNERS:
                api.delete_each(resource, namespace=team.namespace, options={"propagationPolicy": "Background"})

        def is_empty() -> bool:
            # A controller may create a last pod before it learns that its workload is gone.
            for team in self._teams:
                api.delete_each(PODS, namespace=team.namespace)
            return not any(self.site.mirror.items(PODS, team.namespace) for team in self._teams)

        wait_until(is_empty, "the story's pods to end")
        for team in self._teams:
            api.delete_each(CLAIMS, namespace=team.namespace)
        for one in reversed(self._made):
            # An uninstallation has taken the Queues along.
            with suppress(ApiError):
                if one["kind"] in OF_CLUSTER:
                    api.request("DELETE", path_of(OF_CLUSTER[one["kind"]], one["metadata"]["name"]))

    def _namespace(self, stem: str, queue: str, labels: Mapping[str, str]) -> Team:
        team = Team(self.site, f"{stem}-space-{self._number}", queue)
        self.create(merged(manifests.namespace(team.namespace), {"metadata": {"labels": dict(labels)}}))
        self.site.api.create(
            {
                "apiVersion": f"{RBAC}/v1",
                "kind": "RoleBinding",
                "metadata": {"name": "edit", "namespace": team.namespace},
                "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edit"},
                "subjects": [{"apiGroup": RBAC, "kind": "User", "name": team.user}],
            }
        )
        wait_until(lambda: team.admitted(pod("trial", schedulerName=KUBE)), f"the rights of {team.user}")
        self._teams.append(team)
        return team


@contextmanager
def played_on(site: Site) -> Iterator[Story]:
    """A story, which fails if any GPU was given twice in it."""
    story = Story(site)
    try:
        yield story
    finally:
        story.leave()
    assert story.given_twice() == []
    assert site.kubelets.errors == []
