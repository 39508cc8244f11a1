"""Every reason for which a pod is blocked has a row, and the scheduler does what each column of that row says."""

import ast
import importlib
from pathlib import Path

import pytest

import dra_scheduling
from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.obstacles import MISSPELT, OBSTACLES, Scene, assert_blocked, group_of, join, needs_peer
from dra_cases.gpu_clusters import gpus, objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_reports.status.jobs_within_quota import jobs_within_quota
from dra_scheduling.basics.times import time_of
from dra_scheduling.blocked.absences import Absences
from dra_scheduling.blocked.reasons import ABSENCES, REASONS, BlockedNodes, BlockedShare, Stale
from dra_scheduling.cycle.nodes.autoscaler_demand import OF_QUEUES
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning.gangs.autoscaled import LAUNCH_SECONDS
from dra_scheduling.wire import read

LIBRARY, HOUR = Path(dra_scheduling.__file__).parent, 3600
CHECKS = (
    "blocked/*.py",
    "jobs/**/*.py",
    "allocation/claims/pod_claims.py",
    "volumes/pod_volumes.py",
    "charges/paused_queues.py",
    "queues/queue_access.py",
    "cluster/*.py",
    "gangs/shortfall.py",
    "gangs/topology_domains.py",
    "basics/unknown_fields.py",
    "topology/pod_terms.py",
)
"""Where a pod is refused before any node is looked at."""
WITHOUT_ROW = {
    "ClaimAllocatedElsewhere": "it is about a node",
    "ClaimNotShareable": "it ends with the pod that has the claim",
    "ClaimBeingReleased": "it ends with an eviction that is under way",
    "AdminAccessNotAllowed": "admin access is not charged",
    "NoSharedDevice": "it explains a ClaimNotCreated",
    "FirstReplicasPending": "free room ends it",
    "TooManyDrivers": "free room ends it",
}
each_reason = pytest.mark.parametrize("reason", REASONS)


def pod(name: str, created: float = NOW, node: str = "", queue: str = "c") -> dict:
    meta = {"name": name, "namespace": "default", "uid": name, "creationTimestamp": time_of(created)}
    containers = [{"name": "main", "resources": {"limits": {GPU_NAME: "4"}}}]
    spec = {"schedulerName": "dra-scheduler", "containers": containers, "nodeName": node}
    status = {"phase": "Running", "startTime": time_of(created)} if node else {}
    labels = {"labels": {"kai.scheduler/queue": queue}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta | labels, "spec": spec, "status": status}


def queue(name: str, quota: int) -> dict:
    spec = {"resources": {"gpu": {"quota": quota, "limit": -1, "overQuotaWeight": 1}}}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


class Site(VictimWorld):
    """A node with 8 GPUs and the queues `a`, `b` and `c`."""

    shows = True

    def __init__(self, *raws: dict, quota: int = 0) -> None:
        room = {"cpu": "64", "memory": "64Gi", "pods": "110", GPU_NAME: "8"}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": room}}
        self.queue = queue("c", quota)
        super().__init__([*objects_of(), *map(read, (node, queue("a", 2), queue("b", 2), self.queue, *raws))])
        self.run()

    @property
    def blocked(self):
        return self.scheduler.cluster.blocked

    def add(self, *raws: dict) -> None:
        self.put(*map(read, raws))
        self.run()
        assert_blocked(self.scheduler.cluster)

    def block(self, reason: str, raw: dict, group: dict | None = None) -> None:
        OBSTACLES[reason](scene := Scene(raw, self.queue, group))
        self.add(self.queue, *scene.manifests)

    def asked(self) -> tuple[float, float]:
        """Return the GPUs that `c` requests, and those that it claims."""
        charges = self.scheduler.cluster.charges
        return gpus(charges.requested("c")), gpus(charges.claimed("c"))


def borrowers() -> list[dict]:
    return [pod(f"old-{index}", NOW - HOUR, "n", "a") for index in range(2)]


def reasons_in(path: Path) -> set[str]:
    """Return the reasons that the module passes to `Refusal`, or to one of its functions that make one."""
    tree = ast.parse(path.read_text())
    module = importlib.import_module(".".join(path.relative_to(LIBRARY.parent).with_suffix("").parts))
    functions = (one for one in ast.walk(tree) if isinstance(one, ast.FunctionDef) and one.args.args)
    makers = {one.name for one in functions if one.args.args[0].arg == "reason"}
    calls = [one for one in ast.walk(tree) if isinstance(one, ast.Call) and isinstance(one.func, ast.Name)]
    given = [one.args[0] for one in calls if one.func.id in makers]
    given += (it.value for one in calls if one.func.id == "Refusal" for it in one.keywords if it.arg == "reason")
    named = (getattr(module, one.id, None) for one in given if isinstance(one, ast.Name))
    return {*filter(None, named), *(one.value for one in given if isinstance(one, ast.Constant))}


def test_every_reason_has_a_row_and_every_row_an_obstacle():
    found = {reason for pattern in CHECKS for path in LIBRARY.glob(pattern) for reason in reasons_in(path)}

    assert found - WITHOUT_ROW.keys() == REASONS.keys() == OBSTACLES.keys()


@each_reason
def test_the_index_gives_the_reason_that_the_pod_is_told(reason):
    site = Site()

    site.block(reason, pod("p"))

    refusal = site.blocked.reason(site.find(Pod, "p"))
    assert (refusal.reason, site.placed) == (reason, {})
    assert refusal.message in (site.shown if reason in ABSENCES else site.says)["p"]


@each_reason
def test_the_share(reason):
    site, share = Site(), REASONS[reason].share
    site.block(reason, pod("p"))
    requested = 0 if share is BlockedShare.NO_REQUEST else 4

    site.run(59)
    assert site.asked() == (requested, 4 if share is BlockedShare.FOR_A_MINUTE else 0)
    site.run(1)
    assert site.asked() == (requested, 0)


@each_reason
@pytest.mark.parametrize("restarts", [False, True])
def test_a_pod_that_has_been_blocked_for_a_day_keeps_nobody_from_reclaiming(reason, restarts):
    site = Site(*borrowers())
    site.block(reason, pod("p", NOW - 24 * HOUR))
    if restarts:
        site.restart()

    site.add(pod("new", queue="b"))

    assert (len(site.victims), set(site.requests)) == (1, {"new"})


@each_reason
def test_only_a_pause_or_an_absence_makes_a_blocked_job_wait_within_quota(reason):
    site = Site(quota=4)

    site.block(reason, pod("p"))

    assert bool(jobs_within_quota(site.scheduler.cluster)) == (reason in {"QueuePaused", *ABSENCES})


@each_reason
def test_the_promise(reason):
    site = Site(*borrowers(), pod("p"), quota=4)
    assert set(site.requests) == {"p"}

    site.block(reason, pod("p"))
    site.run(10)

    assert ("p" in site.requests) == REASONS[reason].keeps_promise


@each_reason
def test_the_nodes(reason):
    site, nodes = Site(*borrowers()), REASONS[reason].nodes
    planned = objects({"pods": {"p": {}}, "nodeclaims": {"on-its-way": {"pods": ["p"]}}})
    raw = pod("p")
    raw["metadata"]["uid"] = next(one for one in planned if isinstance(one, Pod)).metadata.uid
    site.put(*(one for one in planned if not isinstance(one, Pod)))

    site.block(reason, raw)

    cluster = site.scheduler.cluster
    assert any(cluster.nominated_pods(cluster.inventory.claims["on-its-way"])) == (nodes is BlockedNodes.KEPT)
    assert (reason in OF_QUEUES) == (nodes is BlockedNodes.FORBIDDEN)


@each_reason
def test_the_staleness_of_a_gang_whose_replacement_has_no_room_either(reason):
    group = group_of("g", "c", 2, time_of(NOW - HOUR))
    site = Site(group, *(join(pod(name, NOW - HOUR, "n"), "g") for name in ("stays", "lost")))
    site.drop(Pod, "lost")
    site.put(read(pod("other", NOW, "n", "a")))
    if reason == "PodGroupNotCreated":
        site.drop(PodGroup, "g")
    if reason == "WorkloadNotAdmitted":
        # Kueue marks all pods of a gang.
        site.block(reason, join(pod("stays", NOW - HOUR, "n"), "g"), group)

    site.block(reason, join(pod("p"), "g"), group)

    found = Stale.NEVER
    for stale, seconds in ((Stale.AT_ONCE, 300), (Stale.LATER, LAUNCH_SECONDS)):
        for _ in range(10):
            site.run(seconds / 10)
        found = stale if site.stranded and found is Stale.NEVER else found
    assert found is REASONS[reason].stale


def test_the_loop_wakes_up_when_the_minute_is_over():
    site = Site(*borrowers())
    site.block("ClaimNotCreated", pod("p"))
    site.add(pod("new", queue="b"))
    site.run(59)
    assert (site.victims, site.scheduler.next_time()) == ([], NOW + 60)

    site.run(1)

    assert len(site.victims) == 1


@pytest.mark.parametrize("resumes", [False, True])
def test_an_old_pod_that_was_ready_has_a_whole_minute(resumes):
    site = Site(*borrowers(), pod("p", NOW - HOUR))
    OBSTACLES["StaleExtendedResourceClaim"](scene := Scene(pod("p", NOW - HOUR), site.queue))
    site.add(*scene.others)
    if resumes:
        site.resume()

    site.run(59)
    assert site.asked() == (4, 4)
    site.run(1)
    assert site.asked() == (4, 0)


@pytest.mark.parametrize(
    "reason", ["ClaimBeingDeleted", "ClaimConsumersFull", "VolumeClaimUnusable", "StaleExtendedResourceClaim"]
)
def test_the_share_is_back_once_the_object_in_the_way_is_mended(reason):
    site = Site(*borrowers())
    OBSTACLES[reason](scene := Scene(pod("p", NOW - HOUR), site.queue))
    site.add(*scene.manifests)
    assert site.asked() == (4, 0)

    (mended,) = scene.others
    mended["metadata"] = {name: mended["metadata"][name] for name in ("name", "namespace", "uid")}
    mended["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
    site.add(mended | {"status": {}, "spec": mended["spec"] | ({"volumeName": "v"} if "Volume" in reason else {})})
    site.add({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "v"}, "spec": {}})

    assert site.asked() == (4, 4)


def test_a_gang_claims_a_share_only_while_all_that_it_needs_are_ready():
    first, second = (join(pod(name, NOW - HOUR), "g") for name in "pq")
    site = Site(*borrowers(), group_of("g", "c", 2, time_of(NOW - HOUR)), first)
    assert site.asked() == (4, 0)

    site.add(second | {"spec": second["spec"] | {"schedulingGates": [{"name": "example.com/gate"}]}})
    assert site.asked() == (4, 0)
    site.add(second)
    assert site.asked() == (8, 8)


def node(name: str, labels: dict | None = None, count: int = 1, **spec) -> dict:
    """Return a node that is too small for `pod`, which therefore goes on waiting."""
    room = {"cpu": "64", "memory": "64Gi", "pods": "110"} | ({GPU_NAME: str(count)} if count else {})
    meta = {"name": name, "labels": labels or {}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": spec, "status": {"allocatable": room}}


def labelled(raw: dict, **labels: str) -> dict:
    raw["metadata"]["labels"] = raw["metadata"].get("labels", {}) | labels
    return raw


def near(raw: dict, app: str, **more) -> dict:
    needs_peer(Scene(raw, {}), app, "rack", **more)
    return raw


def full_site() -> Site:
    return Site(node("n", {"rack": "1"}, 8), *borrowers(), queue("a", 8))


def reasons(site: Site) -> dict[str, str]:
    site.add()
    return {key.name: found[0] for key, found in site.blocked.reasons.items()}


@pytest.mark.parametrize("reason", ABSENCES)
def test_a_full_node_does_not_hide_what_is_absent(reason):
    site = full_site()

    site.block(reason, pod("p"))

    assert site.shown["p"].startswith(site.blocked.reason(site.find(Pod, "p")).message + "; ")
    assert "Insufficient" not in site.shown["p"]
    assert "victims" not in site.shown["p"]


def test_a_message_does_not_depend_on_queues_that_are_gone():
    site = Site()
    for name in "abc":
        site.drop(Queue, name)
    site.run()
    OBSTACLES["TopologyLabelMissing"](scene := Scene(pod("p"), site.queue))
    del scene.meta["labels"]

    site.put(read(scene.pod))
    site.run()

    assert "missing required label" in site.shown["p"]


@pytest.mark.parametrize("of_others", [False, True])
def test_the_share_follows_the_last_pod_that_matches_whether_it_waits_or_runs(of_others):
    site = full_site()
    site.add(near(pod("p", NOW - HOUR), "db"))
    assert site.asked() == (4, 0)

    for name in ("first", "second"):
        raw = labelled(pod(name, node="n" * of_others, queue="b"), app="db")
        if of_others:
            raw["spec"] |= {"schedulerName": "other", "containers": [{"name": "main"}]}
        site.add(raw)
    assert site.asked() == (4, 4)
    site.drop(Pod, "first")
    assert reasons(site) == {}
    site.add(labelled(raw, app="web"))
    assert (reasons(site), site.asked()) == ({"p": "PodAffinityMismatch"}, (4, 4))
    site.run(60)
    assert site.asked() == (4, 0)


def test_a_pod_that_matches_its_own_term_or_a_member_of_its_gang_is_not_blocked():
    site = full_site()
    members = join(near(pod("p"), "leader"), "g"), join(labelled(pod("q"), app="leader"), "g")

    site.add(labelled(near(pod("self"), "own"), app="own"), group_of("g", "c", 2, time_of(NOW)), *members)

    assert reasons(site) == {}
    site.add(labelled(members[1], app="misspelt"))
    assert reasons(site) == {"p": "PodAffinityMismatch", "q": "GangIncomplete"}


def test_the_label_of_a_namespace_can_bring_the_partner():
    site, partner = full_site(), labelled(pod("partner", queue="b"), app="db")
    partner["metadata"]["namespace"] = "data"
    site.add(partner, near(pod("p"), "db", namespaceSelector={"matchLabels": {"tier": "data"}}))
    assert reasons(site) == {"p": "PodAffinityMismatch"}

    site.add({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "data", "labels": {"tier": "data"}}})

    assert reasons(site) == {}


def _by_affinity(it: Scene) -> None:
    needs_peer(it, "own", MISSPELT)
    labelled(it.pod, app="own")


def _by_level(it: Scene) -> None:
    it.add("kai.scheduler/v1alpha1", "Topology", {"namespace": ""}, spec={"levels": [{"nodeLabel": MISSPELT}]})
    it.group["spec"]["subGroups"][0]["topologyConstraint"] = {"topology": it.name, "requiredTopologyLevel": MISSPELT}


each_need_of_a_label = pytest.mark.parametrize(
    "need", [OBSTACLES["TopologyLabelMissing"], OBSTACLES["VolumeNodeAffinityConflict"], _by_affinity, _by_level]
)


def site_with(need) -> Site:
    site = full_site()
    need(scene := Scene(pod("p", NOW - HOUR), site.queue))
    site.add(*scene.manifests)
    assert site.asked() == (4, 0)
    return site


@each_need_of_a_label
def test_a_label_counts_only_on_a_node_that_suits_the_pod(need):
    site, label = site_with(need), {MISSPELT: "x"}

    site.add(node("no-gpus", label, 0), node("tainted", label, taints=[{"key": "other", "effect": "NoSchedule"}]))
    assert site.asked() == (4, 0)
    site.add(node("one", label), node("two", label))
    assert site.asked() == (4, 4)
    site.drop(Node, "one")
    assert reasons(site) == {}
    site.add(node("two"))
    assert set(reasons(site)) == {"p"}


@each_need_of_a_label
def test_a_nodepool_counts_if_its_nodes_can_have_the_label(need):
    def pool(name: str, labels: dict) -> dict:
        spec = {"nodeClassRef": {"group": "example.com", "kind": "Class", "name": "any"}}
        spec["requirements"] = [] if labels else [{"key": MISSPELT, "operator": "DoesNotExist"}]
        template = {"metadata": {"labels": labels}, "spec": spec}
        return {
            "apiVersion": "karpenter.sh/v1",
            "kind": "NodePool",
            "metadata": {"name": name},
            "spec": {"template": template},
        }

    site = site_with(need)

    site.add(pool("without", {}))
    assert site.asked() == (4, 0)
    site.add(pool("with", {MISSPELT: "x"}))
    assert site.asked() == (4, 4)
    site.drop(NodePool, "with")
    assert set(reasons(site)) == {"p"}


def test_a_port_is_absent_only_while_a_daemon_has_it():
    site = site_with(OBSTACLES["HostPortTaken"])
    OBSTACLES["HostPortTaken"](scene := Scene(pod("p"), site.queue))
    (daemon,) = scene.others

    site.drop(Pod, "exporter-n")
    assert reasons(site) == {}
    site.add(daemon)
    assert reasons(site) == {"p": "HostPortTaken"}
    del daemon["metadata"]["ownerReferences"]
    site.add(daemon)
    assert reasons(site) == {}


def test_a_change_costs_a_look_at_that_node_or_pod_alone(monkeypatch):
    looks = []
    for name in ("_is_such_node", "_is_such_pod"):
        real = getattr(Absences, name)
        monkeypatch.setattr(Absences, name, lambda *args, real=real: looks.append(args[-1]) or real(*args))
    site = site_with(OBSTACLES["TopologyLabelMissing"])
    site.add(*(node(f"m{n}") for n in range(20)), *(near(pod(f"w{n}"), f"app{n}") for n in range(20)))
    looks.clear()

    site.put(read(node("new")), read(pod("unrelated")))
    site.asked()

    assert looks == ["new"]
