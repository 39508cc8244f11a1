"""What the operator relies on, asked of the server in memory and of the real one. Their answers have to be equal."""

from collections.abc import Awaitable, Callable
from functools import partial
from urllib.parse import quote

import pytest
from msgspec.structs import replace

from dra_apiserver.contract import Conversation, RealConversation
from dra_apiserver.served_kinds import usual_kinds
from dra_apiserver.server import APPLY_PATCH
from dra_controlplane.client import ApiClient
from dra_kube.api import MERGE_PATCH, STRATEGIC_PATCH, Json
from dra_kube.errors import BudgetError, ConflictError, MissingError
from dra_kube.resources import Target
from dra_operating.objects import allocation
from dra_operator.api.binder_ports import KubeClaims, KubeDryRuns, KubePods
from dra_operator.api.client import VERBS
from dra_operator.api.evictions import KubeEvictions
from dra_operator.api.permissions import needed
from dra_operator.api_resources import BY_KIND
from dra_operator.settings import Settings
from dra_operator.watch.following import METADATA
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as, write_value

Story = Callable[[Conversation], Awaitable[None]]
STORIES: dict[str, Story] = {}
OURS, KAI, KARPENTER, DRA = "dra-scheduler.dev/v1alpha1", "scheduling.run.ai", "karpenter.sh/v1", "resource.k8s.io/v1"
THEN = "2026-01-01T00:00:00Z"
KEEP = "example.com/keep"
OTHER = {"uid": "another"}
READY = {"type": "Ready", "status": "True", "reason": "Ready", "message": "so it is", "lastTransitionTime": THEN}
CONDITIONS = {"conditions": [READY]}
POD = {
    "containers": [{"name": "main", "image": "main", "resources": {"limits": {"cpu": "1"}}}],
    "schedulerName": "none",
}
CLAIM = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu"}}]}}
MACHINE = {"nodeClassRef": {"group": "example.com", "kind": "Class", "name": "a"}, "requirements": []}
SLICE = {"driver": "example.com", "nodeName": "n", "pool": {"name": "n", "generation": 1, "resourceSliceCount": 1}}
TYPE = {"offerings": [{"zone": "a", "price": 1}], "capacity": {"cpu": "1", "memory": "1Gi"}}
HOLD = {"kind": "move", "id": "a", "node": "n", "charge": {"queue": "q", "amounts": {"memory": 2.0**68}}}
# Of each kind that the operator writes: version, kind, spec, a change of the spec, and a status.
KINDS: list[tuple[str, str, Json, Json, Json]] = [
    ("v1", "Pod", POD, {"activeDeadlineSeconds": 9}, {"phase": "Pending", "nominatedNodeName": "n", **CONDITIONS}),
    ("v1", "Node", {}, {"taints": [{"key": "a", "effect": "NoSchedule"}]}, CONDITIONS),
    ("coordination.k8s.io/v1", "Lease", {"holderIdentity": "a"}, {"holderIdentity": "b"}, {}),
    ("storage.k8s.io/v1", "CSINode", {"drivers": []}, {"drivers": [{"name": "a", "nodeID": "n"}]}, {}),
    (DRA, "ResourceClaim", CLAIM, {}, {"allocation": write_value(allocation("gpu-0"))}),
    (DRA, "ResourceClaimTemplate", {"spec": CLAIM}, {}, {}),
    (DRA, "ResourceSlice", SLICE, {"devices": [{"name": "gpu-0"}]}, {}),
    (
        f"{KAI}/v1alpha2",
        "BindRequest",
        {"podName": "p", "selectedNode": "a"},
        {"selectedNode": "b"},
        {"phase": "Failed"},
    ),
    (f"{KAI}/v2alpha2", "PodGroup", {"minMember": 1}, {"minMember": 2}, CONDITIONS),
    (f"{KAI}/v2", "Queue", {"deviceResources": [{"name": "example.com/nic"}]}, {"priority": 2}, {"childQueues": ["a"]}),
    (KARPENTER, "NodeClaim", MACHINE, {}, {"providerID": "a", **CONDITIONS}),
    (KARPENTER, "NodePool", {"template": {"spec": MACHINE}}, {"weight": 2}, {"nodes": 1}),
    (OURS, "InstanceType", TYPE, {"launchTimeout": "1m"}, {"launchFailures": 1}),
    (OURS, "QueueUsage", {}, {"halfLife": "2h"}, {"lastUpdateTime": THEN}),
    (OURS, "DeviceUsage", {}, {}, {"since": THEN}),
    (OURS, "DailyUsage", {}, {}, {"since": THEN}),
    (OURS, "QueueView", {}, {}, {"settings": "{}"}),
    (OURS, "HoldSet", {}, {"holds": [HOLD]}, {}),
    (OURS, "EvictionRecord", {"pauses": 1}, {"pauses": 2}, {}),
]


def story(told: Story) -> Story:
    STORIES[told.__name__] = told
    return told


def manifest(version: str, kind: str, name: str, spec: Json, **metadata: object) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def lease(name: str, **metadata: object) -> Json:
    return manifest("coordination.k8s.io/v1", "Lease", name, {}, **metadata)


def changed(value: Json, **metadata: object) -> Json:
    return {**value, "metadata": {**value["metadata"], **metadata}}


async def life(version: str, kind: str, spec: Json, edit: Json, status: Json, talk: Conversation) -> None:
    name = "default" if kind in {"DeviceUsage", "QueueUsage"} else talk.namespace
    wanted = manifest(version, kind, name, spec, finalizers=[KEEP])
    served = talk.memory.kind_of(wanted)
    collection = served.path(talk.namespace if served.is_namespaced else "")
    path = f"{collection}/{name}"
    # An operator of another test may have left the one of its kind.
    talk.send("DELETE", path)
    wanted |= ({"status": status} if status else {}) | ({"unknown": 1} if served.schema else {})
    talk.call("POST", f"{collection}?dryRun=All", wanted)
    first = talk.create(wanted)
    assert "unknown" not in first
    assert talk.outcome("POST", collection, wanted) == 409
    assert talk.call("PUT", path, first)["metadata"]["resourceVersion"] == first["metadata"]["resourceVersion"]

    now = talk.call("PUT", path, {**changed(first, labels={"a": "b"}), "spec": first.get("spec", {}) | edit})
    stale = {"resourceVersion": first["metadata"]["resourceVersion"]}
    assert talk.outcome("PUT", path, first) == 409
    assert talk.outcome("PUT", path, changed(now, **OTHER)) == 409
    assert talk.outcome("PATCH", path, {"metadata": stale}, MERGE_PATCH) == 409
    assert talk.outcome("PATCH", path, {"metadata": OTHER}, MERGE_PATCH) == 422
    assert talk.outcome("PATCH", path, {}, STRATEGIC_PATCH) == (415 if served.schema else "ok")
    talk.outcome("PUT", path, changed(now, resourceVersion=""))
    now = talk.call("PATCH", path, {"metadata": {"labels": {"a": None}, "annotations": {"c": "d"}}}, MERGE_PATCH)

    if served.schema and not served.has_status:
        assert talk.outcome("PUT", f"{path}/status", now) == 404
    if served.has_status:
        talk.call("PUT", f"{path}/status", {**now, "status": status})
        assert talk.outcome("PUT", f"{path}/status", {**now, "status": status, "metadata": first["metadata"]}) == 409
        assert talk.outcome("PATCH", f"{path}/status", {"metadata": stale}, MERGE_PATCH) == 409
        talk.outcome("PATCH", f"{path}/status", {"metadata": OTHER, "status": status}, MERGE_PATCH)
        talk.call("PATCH", f"{path}/status", {"metadata": {"labels": {"e": "f"}}, "status": status}, MERGE_PATCH)
        assert talk.call("PATCH", path, {"status": None}, MERGE_PATCH)["status"]

    assert [talk.outcome("DELETE", path, {"preconditions": one}) for one in (OTHER, stale)] == [409, 409]
    talk.call("DELETE", path, {"preconditions": {"uid": first["metadata"]["uid"]}})
    talk.call("DELETE", path)
    assert talk.call("GET", path)["metadata"]["deletionTimestamp"]
    assert talk.outcome("PATCH", path, {"metadata": {"finalizers": [KEEP, f"{KEEP}-too"]}}, MERGE_PATCH) == 422
    talk.call("PATCH", path, {"metadata": {"finalizers": None}}, MERGE_PATCH)
    assert [talk.outcome(method, path, {}, MERGE_PATCH) for method in ("GET", "PATCH")] == [404, 404]
    talk.create(changed(wanted, finalizers=[]))
    talk.call("DELETE", path)
    assert talk.outcome("DELETE", path) == 404


STORIES |= {f"the_life_of_a_{one[1]}": partial(life, *one) for one in KINDS}


def new_pod(talk: Conversation, name: str, **spec: object) -> Pod:
    return read_as(Pod, talk.create(manifest("v1", "Pod", name, POD | spec, labels={"app": "a"})))


@story
async def conditions_keep_the_order_of_their_patch(talk: Conversation) -> None:
    new_pod(talk, "p")
    path = f"/api/v1/namespaces/{talk.namespace}/pods/p/status"
    for kinds, order in (("A", "A"), ("AB", "AB"), ("C", "CAB"), ("AD", "CADB"), ("BA", "CDBA")):
        patch = {"status": {"conditions": [READY | {"type": kind} for kind in kinds]}}
        stored = talk.call("PATCH", path, patch, STRATEGIC_PATCH)["status"]["conditions"]
        assert "".join(one["type"] for one in stored) == order


@story
async def a_pod_is_bound_once_and_only_as_it_was_seen(talk: Conversation) -> None:
    pods, pod = KubePods(talk), new_pod(talk, "p")
    path = f"/api/v1/namespaces/{talk.namespace}/pods/p"
    await pods.touch(pod)
    talk.call("PATCH", f"{path}/status", {"status": {"nominatedNodeName": "a", **CONDITIONS}}, STRATEGIC_PATCH)
    await KubeDryRuns(talk).bind(pod, "a")
    for refused in (
        pods.bind(pod, "a", pod.metadata.resource_version),
        pods.bind(replace(pod, metadata=replace(pod.metadata, **OTHER)), "a"),
        pods.bind(new_pod(talk, "gated", schedulingGates=[{"name": KEEP}]), "a"),
    ):
        with pytest.raises(ConflictError):
            await refused
    binding = {"metadata": {"name": "p", "annotations": {"a": "b"}}, "target": {"name": "a"}}
    talk.call("POST", f"{path}/binding", binding)

    assert (await pods.get(pod.key)).spec.node_name == "a"
    assert talk.outcome("POST", f"{path}/binding", binding) == 409
    assert talk.outcome("PATCH", path, {"spec": {"nodeName": "b"}}, MERGE_PATCH) == 422
    talk.outcome("PATCH", f"{path}/status", {"status": {"nominatedNodeName": "b"}}, STRATEGIC_PATCH)
    gone = {"status": {"nominatedNodeName": None, "conditions": [{"type": "Ready", "$patch": "delete"}]}}
    assert len(talk.call("PATCH", f"{path}/status", gone, STRATEGIC_PATCH)["status"]["conditions"]) == 1


@story
async def a_pod_on_a_node_has_its_grace_period_unless_it_has_ended(talk: Conversation) -> None:
    evictions, path = KubeEvictions(talk), f"/api/v1/namespaces/{talk.namespace}/pods"
    bound, ended, waiting = (
        new_pod(talk, "bound", nodeName="a"),
        new_pod(talk, "ended", nodeName="a"),
        new_pod(talk, "w"),
    )
    talk.call("PATCH", f"{path}/ended/status", {"status": {"phase": "Failed"}}, MERGE_PATCH)
    await evictions.dry_run_delete(waiting)
    for pod in (bound, bound, ended, waiting):
        await evictions.delete(pod)

    assert [one["metadata"]["deletionGracePeriodSeconds"] for one in talk.call("GET", path)["items"]] == [30]
    talk.call("DELETE", f"{path}/bound", {"gracePeriodSeconds": 5})
    talk.call("PATCH", f"{path}/bound", {"metadata": {"labels": {"a": "b"}}}, MERGE_PATCH)
    talk.call("DELETE", f"{path}/bound", {"gracePeriodSeconds": 0})
    assert talk.call("GET", path)["items"] == []


@story
async def an_eviction_takes_from_the_budget(talk: Conversation) -> None:
    evictions, path = KubeEvictions(talk), f"/api/v1/namespaces/{talk.namespace}/pods"
    one, two, unready, pending = (new_pod(talk, name, nodeName="a") for name in ("one", "two", "unready", "pending"))
    for name, status in (("one", CONDITIONS), ("two", CONDITIONS), ("unready", {})):
        talk.call("PATCH", f"{path}/{name}/status", {"status": {"phase": "Running", **status}}, MERGE_PATCH)
    with pytest.raises(ConflictError):
        await evictions.evict(replace(one, metadata=replace(one.metadata, **OTHER)))
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": "a"}}}
    budget = talk.path_of(talk.create(manifest("policy/v1", "PodDisruptionBudget", "b", spec)))
    with pytest.raises(BudgetError):
        await evictions.dry_run(one)
    counts = {"observedGeneration": 1, "disruptionsAllowed": 1, "currentHealthy": 2, "desiredHealthy": 1}
    talk.call("PATCH", f"{budget}/status", {"status": {**counts, "expectedPods": 4}}, MERGE_PATCH)

    await evictions.dry_run(two)
    for pod in (one, one, unready, pending):
        await evictions.evict(pod)
    with pytest.raises(BudgetError):
        await evictions.evict(two)
    assert ["deletionTimestamp" in pod["metadata"] for pod in talk.call("GET", path)["items"]] == [
        True,
        True,
        False,
        True,
    ]
    assert list(talk.send("GET", budget)[1]["status"]["disruptedPods"]) == ["one"]
    talk.create(manifest("policy/v1", "PodDisruptionBudget", "second", spec))
    assert talk.outcome("POST", f"{path}/two/eviction", manifest("policy/v1", "Eviction", "two", {})) == 500


@story
async def a_pod_gets_the_priority_of_its_class(talk: Conversation) -> None:
    path = f"/api/v1/namespaces/{talk.namespace}/pods"
    assert talk.outcome("POST", path, manifest("v1", "Pod", "p", POD | {"priorityClassName": talk.namespace})) == 403
    assert talk.outcome("POST", path, manifest("v1", "Pod", "p", POD | {"priority": 7})) == 403
    assert new_pod(talk, "p", priorityClassName="system-node-critical").spec.priority == 2_000_001_000


@story
async def an_allocation_cannot_change(talk: Conversation) -> None:
    claims, made = KubeClaims(talk), talk.create(manifest(DRA, "ResourceClaim", "c", CLAIM))
    path, user = talk.path_of(made), {"apiGroup": "example.com", "resource": "jobs", "name": "a", "uid": "a"}

    def reserve(*users: Json) -> int | str:
        return talk.outcome("PATCH", f"{path}/status", {"status": {"reservedFor": users}}, MERGE_PATCH)

    assert reserve(user) == 422
    claim = await claims.replace_finalizers(read_as(ResourceClaim, made), (KEEP,))
    claim = await claims.replace_status(claim, ResourceClaimStatus(allocation=allocation("gpu-0")))
    other = {"status": {"allocation": write_value(allocation("gpu-1"))}}
    assert talk.outcome("PATCH", f"{path}/status", other, MERGE_PATCH) == 422
    assert talk.outcome("PATCH", path, {"spec": {"devices": {"requests": []}}}, MERGE_PATCH) == 422
    assert [reserve(user, user), reserve(*(user | {"uid": str(one)} for one in range(257))), reserve(user)] == [
        422,
        422,
        "ok",
    ]
    assert await claims.delete(await claims.get(claim.key))
    assert reserve(user, user | OTHER) == 422
    claim = await claims.replace_status(await claims.get(claim.key), ResourceClaimStatus())
    await claims.replace_finalizers(claim, ())
    with pytest.raises(MissingError):
        await claims.get(claim.key)


@story
async def a_schema_drops_fills_in_and_refuses(talk: Conversation) -> None:
    spec = {
        "podName": "p",
        "podUID": "u",
        "selectedNode": "n",
        "unknown": 1,
        "gang": {"id": "g", "size": 2, "unknown": 1},
    }
    made = talk.create(manifest(f"{KAI}/v1alpha2", "BindRequest", "p", spec | {"backoffLimit": None}))
    assert made["spec"] == {"podName": "p", "podUID": "u", "selectedNode": "n", "gang": {"id": "g", "size": 2}}
    for wrong in (
        {"podName": "q"},
        {"podUID": None},
        {"selectedNode": None},
        {"gang": {"size": "2"}},
        {"gang": {"size": 0}},
    ):
        assert talk.outcome("PATCH", talk.path_of(made), {"spec": wrong}, MERGE_PATCH) == 422
    machine = talk.create(manifest(KARPENTER, "NodeClaim", talk.namespace, MACHINE))
    assert machine["spec"]["expireAfter"] == "720h"
    assert talk.outcome("PATCH", talk.path_of(machine), {"spec": {"expireAfter": "1h"}}, MERGE_PATCH) == 422
    talk.call("DELETE", talk.path_of(machine))


@story
async def names_and_namespaces_are_checked(talk: Conversation) -> None:
    collection = f"/apis/coordination.k8s.io/v1/namespaces/{talk.namespace}/leases"
    for wrong in (lease("No_Name"), lease(""), lease("a", labels={"a": "b" * 64})):
        assert talk.outcome("POST", collection, wrong) == 422
    assert talk.outcome("POST", collection, lease("a", namespace="default")) == 400
    assert talk.outcome("POST", collection.replace(talk.namespace, "missing"), lease("a")) == 404
    assert talk.outcome("GET", "/apis/example.com/v1") == 404
    made = [talk.send("POST", collection, lease("", generateName="a-"))[1] for _ in "ab"]
    assert len({one["metadata"]["name"] for one in made if len(one["metadata"]["name"]) == 7}) == 2


@story
async def an_event_is_counted_up(talk: Conversation) -> None:
    regarding = {"kind": "Pod", "name": "p", "namespace": talk.namespace}
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {"name": "p.1"}, "involvedObject": regarding, "count": 1}
    path = talk.path_of(talk.create(event | {"source": {"component": "ours"}}))
    assert talk.call("PATCH", path, {"count": 2}, STRATEGIC_PATCH)["count"] == 2
    lists = (talk.call("GET", f"{path.rpartition('/')[0]}?fieldSelector=source={one}") for one in ("ours", "theirs"))
    assert [len(one["items"]) for one in lists] == [1, 0]


@story
async def volumes_are_patched_under_their_uid(talk: Conversation) -> None:
    # Their controllers write too, so only refusals can be compared.
    size = {"storage": "1Gi"}
    for kind, spec in (
        ("PersistentVolume", {"capacity": size, "hostPath": {"path": "/data"}, "storageClassName": "a"}),
        ("PersistentVolumeClaim", {"resources": {"requests": size}, "storageClassName": "b"}),
    ):
        wanted = manifest("v1", kind, talk.namespace, spec | {"accessModes": ["ReadWriteOnce"]})
        served = talk.memory.kind_of(wanted)
        collection = served.path(talk.namespace if served.is_namespaced else "")
        made = talk.send("POST", collection, wanted)[1]
        path, note = talk.path_of(made), {"uid": made["metadata"]["uid"], "annotations": {"a": "b"}}
        assert talk.send("PATCH", path, {"metadata": note}, MERGE_PATCH)[1]["metadata"]["annotations"]["a"] == "b"
        assert talk.outcome("PATCH", path, {"metadata": note | OTHER}, MERGE_PATCH) == 422
        talk.send("DELETE", path)


@story
async def apply_leaves_the_fields_of_others_alone(talk: Conversation) -> None:
    path = f"/apis/{KAI}/v2/queues/{talk.namespace}"

    def apply(**spec: object) -> int | str:
        queue = manifest(f"{KAI}/v2", "Queue", talk.namespace, spec)
        return talk.outcome("PATCH", f"{path}?fieldManager=ours", queue, APPLY_PATCH)

    assert [apply(priority=1, displayName="a"), apply(priority=2)] == ["ok", "ok"]
    talk.call("PATCH", path, {"spec": {"parentQueue": "b"}}, MERGE_PATCH)
    assert apply(priority=3) == "ok"
    talk.call("PATCH", path, {"spec": {"priority": 4}}, MERGE_PATCH)
    assert apply(priority=3) == 409
    assert talk.call("GET", path)["spec"] == {"priority": 4, "parentQueue": "b"}
    talk.call("DELETE", path)


@story
async def the_pages_of_a_list_show_one_moment(talk: Conversation) -> None:
    made = [talk.create(lease(name, labels={"is": name})) for name in "cab"]
    path = talk.path_of(made[0]).rpartition("/")[0]
    first = talk.call("GET", f"{path}?limit=2")
    talk.call("DELETE", f"{path}/c")
    talk.create(lease("d"))
    second = talk.call("GET", f"{path}?limit=2&continue={quote(first['metadata']['continue'])}")

    def names(page: Json) -> str:
        return "".join(one["metadata"]["name"] for one in page["items"])

    assert (names(first), names(second), second["metadata"].get("continue")) == ("ab", "c", None)
    selectors = {"is=a": "a", "is!=a": "bd", "is": "ab", "!is": "d", "is in (a, c),is": "a", "is notin (a)": "bd"}
    assert {one: names(talk.call("GET", f"{path}?labelSelector={quote(one)}")) for one in selectors} == selectors
    assert names(talk.call("GET", f"{path}?fieldSelector=metadata.name!=a", accept=METADATA.format("List"))) == "bd"
    assert talk.outcome("GET", f"{path}?fieldSelector=spec.holderIdentity=a") == 400


@story
async def a_watch_tells_what_enters_and_leaves_its_selection(talk: Conversation) -> None:
    pod, path = new_pod(talk, "p"), f"/api/v1/namespaces/{talk.namespace}/pods"
    talk.call("PATCH", f"{path}/p", {"metadata": {"labels": {"app": "b"}}}, MERGE_PATCH)
    await KubePods(talk).bind(pod, "a")
    talk.call("PATCH", f"{path}/p", {"metadata": {"labels": {"app": "a"}}}, MERGE_PATCH)
    told = {
        "labelSelector=app%3Da": ["DELETED", "ADDED"],
        "fieldSelector=spec.nodeName%3D": ["MODIFIED", "DELETED"],
        "fieldSelector=spec.nodeName%3Da": ["ADDED", "MODIFIED"],
    }
    for query, kinds in told.items():
        assert talk.events(f"{path}?{query}", pod.metadata.resource_version, 2) == [(one, "p") for one in kinds]
    gone = new_pod(talk, "gone")
    await KubeEvictions(talk).delete_unmarked(gone)
    assert talk.events(path, gone.metadata.resource_version, 2) == [("MODIFIED", "gone"), ("DELETED", "gone")]
    kept = talk.create(lease("kept", finalizers=[KEEP]))
    talk.call("DELETE", talk.path_of(kept))
    talk.call("PATCH", talk.path_of(kept), {"metadata": {"finalizers": None}}, MERGE_PATCH)
    events = talk.events(talk.path_of(kept).rpartition("/")[0], kept["metadata"]["resourceVersion"], 2)
    assert events == [("MODIFIED", "kept"), ("DELETED", "kept")]


@story
async def what_has_lost_all_its_owners_is_collected(talk: Conversation) -> None:
    def owned(name: str, *owners: Json, **metadata: object) -> Json:
        named = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "blockOwnerDeletion": True}
        references = [named | {key: one["metadata"][key] for key in ("name", "uid")} for one in owners]
        return talk.create(lease(name, ownerReferences=references, **metadata))

    def wait_until_gone(value: Json) -> None:
        talk.wait_for(talk.path_of(value), lambda found: found is None)

    one, two, three = (owned(name) for name in ("one", "two", "three"))
    grandchild, shared = owned("grandchild", owned("child", one)), owned("shared", one, two, finalizers=[KEEP])
    orphan = owned("orphan", three)
    talk.call("DELETE", talk.path_of(one))
    wait_until_gone(grandchild)
    wait_until_gone(owned("late", one))
    talk.wait_for(talk.path_of(shared), lambda found: len(found["metadata"]["ownerReferences"]) == 1)

    talk.call("DELETE", talk.path_of(two), {"propagationPolicy": "Foreground"})
    talk.wait_for(talk.path_of(shared), lambda found: "deletionTimestamp" in found["metadata"])
    assert talk.call("GET", talk.path_of(two))["metadata"]["finalizers"] == ["foregroundDeletion"]
    talk.call("PATCH", talk.path_of(shared), {"metadata": {"finalizers": None}}, MERGE_PATCH)
    wait_until_gone(two)

    talk.call("DELETE", talk.path_of(three), {"propagationPolicy": "Orphan"})
    wait_until_gone(three)
    assert "ownerReferences" not in talk.call("GET", talk.path_of(orphan))["metadata"]


async def in_memory(name: str, namespace: str = "team") -> Conversation:
    talk = Conversation(namespace)
    await STORIES[name](talk)
    return talk


@pytest.mark.parametrize("name", STORIES)
async def test_the_server_in_memory_keeps_the_contract(name: str) -> None:
    await in_memory(name)


@pytest.mark.parametrize("name", STORIES)
@pytest.mark.since("1.36", "the server in memory copies its answers to the letter")
async def test_the_real_server_gives_the_same_answers(
    name: str, api: ApiClient, namespace: str, nobody_else: None
) -> None:
    real = RealConversation(namespace, api)
    await STORIES[name](real)

    differences = list((await in_memory(name, real.namespace)).differences(real))
    assert not differences, "\n".join(differences)


async def test_the_contract_has_every_write_that_the_operator_asks_the_right_to() -> None:
    said = [one for name in STORIES for one in (await in_memory(name)).said]
    covered = {(VERBS.get(method), Target.of(path).resource) for method, path, _ in said}
    roles = "scheduler,binder,nodeclaims,kwok,podgroups"
    versions = {one.api_version for one in usual_kinds()}
    served = [one for one in BY_KIND.values() if one.api_version in versions]
    rights = needed(Settings.from_environment({"DRA_ROLES": roles, "DRA_NODECLAIMS": "own"}), served)
    # The other subresources are only asked for by admission.
    writes = {
        (one.verb, f"{one.resource}/{one.subresource}".rstrip("/"))
        for one in rights
        if one.verb not in {"get", "list", "watch"} and (one.resource == "pods" or one.subresource in {"", "status"})
    }

    assert len(writes) > 40
    assert writes - covered == set()
