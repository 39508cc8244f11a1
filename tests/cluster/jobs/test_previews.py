"""`dra simulate` is asked about a chore, the chore is done under the operator, and the evicted pods are compared."""

import json
import subprocess
from itertools import count

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.chores import URGENT, Chore, Work, random_chore
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.sampling import sample_size
from dra_cluster.mirror import PODS
from dra_cluster.world import REMOVED_FIRST, World
from dra_controlplane.client import path_of
from dra_controlplane.waiting import clock, wait_until
from dra_scheduling.basics.times import seconds_of, time_of
from dra_soak import kubelet
from dra_tools.programs import program

pytestmark = pytest.mark.slow

QUEUES, NODES = "scheduling.run.ai/v2/queues", "v1/nodes"
OURS = "dra-scheduler.dev/v1alpha1"
DUMPED = (
    *(PODS, NODES, QUEUES, REMOVED_FIRST["ReplicaSet"], REMOVED_FIRST["StatefulSet"]),
    *(
        "scheduling.k8s.io/v1/priorityclasses",
        "scheduling.run.ai/v2alpha2/podgroups",
        "scheduling.run.ai/v1alpha2/bindrequests",
    ),
    *(f"{OURS}/holdsets", f"{OURS}/evictionrecords", f"{OURS}/deviceusages"),
)
STRATEGIC = "application/strategic-merge-patch+json"
TICK_SECONDS, SECONDS = 0.5, 300


class Site:
    """The kubelets of a namespace, and where the server has none, the controllers of its workloads."""

    def __init__(self, world: World) -> None:
        self.world, self.api = world, world.api
        self.owners: list[dict] = []
        self._numbers = count()

    def pods(self) -> tuple[dict, ...]:
        return self.world.mirror.items(PODS, self.world.namespace)

    def running(self) -> dict[str, str]:
        bound = (pod for pod in self.pods() if pod["spec"].get("nodeName"))
        return {one["uid"]: one["name"] for pod in bound if "deletionTimestamp" not in (one := pod["metadata"])}

    def start_pods(self) -> None:
        for pod in self.pods():
            if pod["metadata"]["uid"] in self.running() and pod["status"]["phase"] == "Pending":
                self._report(pod, kubelet.started(pod, time_of(clock().time_of_day())))

    def pass_time(self, seconds: float) -> None:
        end = clock().monotonic() + seconds
        while clock().monotonic() < end:
            self.start_pods()
            for pod in self.pods():
                if 0 < seconds_of(pod["metadata"].get("deletionTimestamp", "")) <= clock().time_of_day():
                    self._report(pod, kubelet.ended(pod, time_of(clock().time_of_day()), 137))
                    self.world.remove(PODS, pod["metadata"]["name"])
            for owner in self.owners:
                self._reconcile(owner)
            clock().sleep(TICK_SECONDS)

    def drain(self, node: str) -> None:
        taint = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
        taints = [taint | {"timeAdded": time_of(clock().time_of_day())}]
        self.api.patch(path_of(NODES, node), {"spec": {"unschedulable": True, "taints": taints}})
        for name in (pod["metadata"]["name"] for pod in self.pods() if pod["spec"].get("nodeName") == node):
            body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            self.api.request("POST", path_of(PODS, name, namespace=self.world.namespace, subresource="eviction"), body)

    def _report(self, pod: dict, status: dict) -> None:
        path = path_of(PODS, pod["metadata"]["name"], namespace=self.world.namespace, subresource="status")
        self.api.patch(path, {"status": status}, content_type=STRATEGIC)

    def _reconcile(self, owner: dict) -> None:
        name, wanted = owner["metadata"]["name"], owner["spec"]["replicas"]
        own = [pod["metadata"] for pod in self.pods() if pod["metadata"].get("labels", {}).get("app") == name]
        if owner["kind"] == "StatefulSet":
            missing = sorted({f"{name}-{number}" for number in range(wanted)} - {one["name"] for one in own})
        else:
            active = sum("deletionTimestamp" not in one for one in own)
            missing = [f"{name}-{next(self._numbers)}" for _ in range(wanted - active)]
        reference = {"apiVersion": "apps/v1", "kind": owner["kind"], "name": name, "uid": owner["metadata"]["uid"]}
        for pod in missing:
            metadata = {"name": pod, "ownerReferences": [reference | {"controller": True}]}
            self.world.create(
                merged(owner["spec"]["template"], {"apiVersion": "v1", "kind": "Pod", "metadata": metadata})
            )


def named(kubeconfig, running: dict[str, str], *words: str, text: str = "") -> dict[str, str]:
    """Return the reason for each pod that runs now and is named by the preview."""
    ended = dra("simulate", *words, "--kubeconfig", str(kubeconfig), "-o", "json", text=text)
    assert ended.code == 0, ended.err
    evictions = sorted(json.loads(ended.out)["evictions"], key=lambda one: -one["afterSeconds"])
    return {name: one["reason"] for one in evictions if (name := one["pod"].partition("/")[2]) in running.values()}


def preview_and_do(cluster, world: World, chore: Chore, folder, **settings: str) -> dict[str, str]:
    """Return the preview's reasons by pod, once exactly these pods have been evicted."""
    site = Site(world)
    cluster.operators.add("all", roles="scheduler,binder,podgroups", account="dra-scheduler", **settings).run()
    for one in (URGENT, *chore.cluster()):
        world.create(one)
    for work in chore.works:
        made = world.create(work.manifest())
        site.owners += [made] * (work.kind != "Pod")
        site.pass_time(3)
    site.pass_time(100)
    running, now = site.running(), time_of(clock().time_of_day())
    listed = [cluster.api.list(kind) for kind in DUMPED]
    objects = [
        {"apiVersion": some["apiVersion"], "kind": some["kind"].removesuffix("List")} | one
        for some in listed
        for one in some["items"]
    ]
    words = ("--without-node", chore.drained) if chore.drained else ("--live", "-")
    with HttpFront(objects) as front:
        foreseen = named(front.kubeconfig(folder), running, *words, "--now", now, text=as_list(chore.edited_queues()))

    if chore.drained:
        site.drain(chore.drained)
    for queue in chore.edited_queues():
        cluster.api.patch(path_of(QUEUES, queue["metadata"]["name"]), {"spec": queue["spec"]})
    site.pass_time(SECONDS)

    assert set(foreseen) == {running[uid] for uid in running.keys() - site.running()}
    return foreseen


FULL = {"a": {"quota": 4}, "b": {"quota": 4}, "c": {"quota": 0}}
BORROWER = (Work("own", "StatefulSet", "a", gpus=4), Work("lent", "StatefulSet", "c", gpus=4, grace=30))
HUNGRY = (Work("old", "StatefulSet", "a", 2, 4), Work("new", "StatefulSet", "b", gpus=4))
UNEVEN = {"a": {"quota": 8}, "b": {"quota": 0}}
CHORES = {
    "a drained pod reclaims": (Chore(2, FULL, BORROWER, "n0"), ["NodeRemoval", "Reclaim"]),
    "a gang loses a member for good": (
        Chore(2, UNEVEN, (Work("gang", "StatefulSet", "a", 2, 4, is_gang=True),), "n0"),
        ["NodeRemoval", "Stale"],
    ),
    "a gang outlives the drain of a member": (
        Chore(3, UNEVEN, (Work("gang", "ReplicaSet", "a", 2, 4, is_gang=True, grace=200),), "n0"),
        ["NodeRemoval"],
    ),
    "a bare pod takes nothing back": (
        Chore(2, FULL, (Work("own", "Pod", "a", gpus=4), BORROWER[1]), "n0"),
        ["NodeRemoval"],
    ),
    "a minimum run time passes first": (
        Chore(
            2,
            UNEVEN | {"a": {"quota": 8, "spec": {"reclaimMinRuntime": "5m"}}},
            HUNGRY,
            edits={"a": {"quota": 4}, "b": {"quota": 4}},
        ),
        ["Reclaim"],
    ),
}


@pytest.mark.parametrize(("chore", "reasons"), CHORES.values(), ids=CHORES)
def test_the_preview_names_the_pods_that_are_then_evicted(apart, site, tmp_path, chore, reasons):
    assert sorted(preview_and_do(apart, site, chore, tmp_path).values()) == reasons


def test_the_preview_goes_by_the_settings_of_the_scheduler(apart, site, tmp_path):
    chore = Chore(2, FULL, BORROWER, "n0")

    assert list(preview_and_do(apart, site, chore, tmp_path, eviction="off").values()) == ["NodeRemoval"]


@pytest.mark.parametrize("seed", range(sample_size(6)))
def test_the_preview_of_a_random_chore_comes_true(apart, site, tmp_path, seed):
    preview_and_do(apart, site, random_chore(seed, ("Pod", "ReplicaSet", "StatefulSet"), "3m"), tmp_path)


@pytest.mark.controlplane
@pytest.mark.tools
def test_previews_come_true_with_kubectl_and_the_controllers_of_kubernetes(apart, site, tmp_path):
    def kubectl(*words: str, text: str = "") -> None:
        line = [program("kubectl"), "--kubeconfig", str(admin), "--cache-dir", str(tmp_path), *words]
        subprocess.run(line, input=text, capture_output=True, text=True, check=True)

    def wait_running(initials: str) -> dict[str, str]:
        site.mirror.until(lambda: "".join(name[0] for name in played.running().values()) == initials, initials)
        played.start_pods()
        return played.running()

    chore, played = Chore(2, FULL, (), edits={"a": {"quota": 0}, "c": {"quota": 4}}), Site(site)
    operator = apart.operators.of_file("previews", roles="scheduler,binder,podgroups", account="dra-scheduler")
    admin, queues = operator.kubeconfig.parent / "admin.kubeconfig", as_list(chore.edited_queues())
    operator.run()
    for one in chore.cluster():
        operator.wait_seen(site.create(one))
    site.create(Work("own", "ReplicaSet", "a", gpus=2).manifest())
    node = site.node_of(*wait_running("o").values())
    site.create(Work("lent", "ReplicaSet", "c", 3, 2).manifest())
    before = wait_running("lllo")

    foreseen = named(admin, before, "--without-node", node)
    kubectl("drain", node, "--ignore-daemonsets", "--force")
    wait_until(lambda: len(before.keys() - played.running()) == 3, "the reclaim")
    drained = wait_running("lo")

    assert sorted(foreseen.values()) == ["NodeRemoval", "NodeRemoval", "Reclaim"]
    assert set(foreseen) == {before[uid] for uid in before.keys() - drained}

    foreseen = named(admin, drained, "--live", "-", text=queues)
    kubectl("apply", "-f", "-", text=queues)
    edited = wait_running("ll")

    assert set(foreseen) == {drained[uid] for uid in drained.keys() - edited}
