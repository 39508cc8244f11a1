"""The commands of docs/operate/install.md, with real Helm and kubectl. Each test has a control plane of its own."""

import http.client
import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_controlplane.client import ApiClient, Json, path_of
from dra_controlplane.installation import CRDS, DEFINITIONS, OPERATOR_NAMESPACE, await_crds
from dra_controlplane.server import ControlPlane, service_account_token
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import REGISTRY, Administrator, documented
from dra_manifests.chart import CHART
from dra_releases.checkouts import tree_of
from dra_scheduling import __version__

pytestmark = [pytest.mark.long, pytest.mark.controlplane, pytest.mark.slow]

RELEASE = "7b5b4c7d"
PREVIOUS_RELEASE, PREVIOUS_VERSION = "ef0bb0d0f", "0.39.0"
DRIVER = "gpu.example.com"
QUEUES = "scheduling.run.ai/v2/queues"
NODE_CLAIMS = "karpenter.sh/v1/nodeclaims"
BIND_REQUESTS = "scheduling.run.ai/v1alpha2/bindrequests"
BY_HELM = documented("--take-ownership").strip()
BY_KUBECTL = documented("dra install --image").strip()
UNINSTALL = documented("dra uninstall")
OURS = "-l app.kubernetes.io/part-of=dra-scheduler"
KINDS = "crds,deployments,clusterroles,clusterrolebindings,flowschemas,roles,namespaces,poddisruptionbudgets"
KINDS += ",mutatingadmissionpolicies,mutatingadmissionpolicybindings,validatingadmissionpolicies"
MISTAKEN_PATCHES = [
    (
        "speech",
        {"deviceResources": [{"name": "h100", "quota": 3}]},
        ["this removes the definition of h100", "this leaves out the limit of h100"],
    ),
    (
        "vision",
        {"deviceResources": [{"name": "h100", "limit": 3}]},
        ["this removes the definition of l4", "this leaves out the quota of h100, l4"],
    ),
    ("speech", {"parentQueue": None}, ["this leaves out parentQueue, so the queue leaves its parent"]),
    ("vision", {"resources": None}, ["this leaves out the quota of gpu"]),
    (
        "vision",
        {"resources": {"cpu": {"quota": 64}}},
        ["spec.resources.cpu is in millicores, and has an amount below 1000"],
    ),
    ("vision", {"resources": {"gpu": {"quota": 0}}}, []),
]


@pytest.fixture
def admin() -> Iterator[Administrator]:
    with ControlPlane() as plane:
        yield Administrator(plane)


@pytest.fixture(scope="module")
def release() -> Path:
    """The code and manifests of the last release."""
    return tree_of(RELEASE)


def add_gpus(api: ApiClient, count: int) -> None:
    api.create(manifests.node("gpus"))
    pool, devices = manifests.pool("gpus"), manifests.numbered(count)
    api.create(manifests.resource_slice("gpus", driver=DRIVER, pool=pool, devices=devices, nodeName="gpus"))
    api.create(manifests.device_class(DRIVER))
    api.create(manifests.template("gpu", manifests.request("gpu", DRIVER)))


def add_pods(api: ApiClient, *names: str) -> None:
    for name in names:
        api.create(manifests.pod(name, manifests.from_template("gpu", "gpu")))


def wait_bound(api: ApiClient, *names: str) -> None:
    def bound() -> set[str]:
        pods = api.items("v1/pods", namespace="default")
        return {pod["metadata"]["name"] for pod in pods if pod["spec"].get("nodeName")}

    wait_until(lambda: bound() == set(names), f"{names} to be bound")


def launch_node(api: ApiClient) -> str:
    """Creates a NodeClaim, and returns the name of its node once that is registered."""
    spec = {
        "nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"},
        "requirements": [{"key": "node.kubernetes.io/instance-type", "operator": "In", "values": ["m5.large"]}],
    }
    api.create({"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": "machine"}, "spec": spec})
    owned = wait_until(
        lambda: [one for one in api.items("v1/nodes") if one["metadata"].get("ownerReferences")], "a node"
    )
    return owned[0]["metadata"]["name"]


def learn_kinds(admin: Administrator) -> None:
    """Admission and the garbage collector would take up to 30 s to learn of new CRDs."""
    await_crds(admin.api)
    admin.plane.restart_apiserver()
    await_crds(admin.api)
    admin.plane.restart_controller_manager()
    admin.run("kubectl apply -f manifests/samples/instancetypes/plain.yaml")


def refusal_to_uninstall(admin: Administrator, *words: str) -> str:
    """Why it prints nothing that kubectl could delete."""
    ended = dra("uninstall", f"--kubeconfig={admin.plane.kubeconfig}", *words)
    assert (ended.code, ended.out) == (2, "")
    return ended.err


def uninstall_twice(admin: Administrator) -> None:
    admin.run(UNINSTALL * 2)
    # The GPU hours stay, until the printed command removes them.
    said = dra("uninstall", f"--kubeconfig={admin.plane.kubeconfig}").err
    for command in re.findall(r"kubectl delete crd [a-z. -]+dev", said):
        admin.run(command)
    assert admin.run(f"kubectl get {KINDS} -A {OURS} -o name") == ""


def flow_schema_of(admin: Administrator, namespace: str, path: str) -> str:
    """The uid of the FlowSchema that the server gives a request of the binder."""
    token = service_account_token(admin.api, namespace, "dra-binder")
    tls = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_service_account(namespace, "dra-binder")).tls
    connection = http.client.HTTPSConnection(admin.plane.url.removeprefix("https://"), context=tls)
    try:
        connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
        return connection.getresponse().headers["X-Kubernetes-PF-FlowSchema-UID"]
    finally:
        connection.close()


def queue_fields(api: ApiClient) -> Json:
    (version,) = api.get(DEFINITIONS, "queues.scheduling.run.ai")["spec"]["versions"]
    return version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]


def test_helm_installs_and_upgrades_every_option_in_any_namespace(admin: Administrator, tmp_path: Path) -> None:
    api, older = admin.api, shutil.copytree(CHART, tmp_path / "chart")
    queues = older / "files/crds/scheduling.run.ai_queues.yaml"
    queues.write_text(queues.read_text().replace("  displayName:", "  formerField:"))
    helm = "helm upgrade -i dra -n elsewhere --create-namespace -f tests/manifests/every-option.yaml"
    helm += " --set monitoring.podMonitor.enabled=false,monitoring.alerts.enabled=false"

    admin.run(f"{helm} {older}")

    await_crds(api)
    with admin.replicas("scheduler", namespace="elsewhere"):
        queue = wait_until(lambda: api.find(QUEUES, "default-queue"), "the default queue")
    assert "displayName" not in queue_fields(api)
    wait_until(lambda: len(api.items("v1/pods", namespace="elsewhere")) == 13, "the pods of all Deployments")

    admin.run(f"{helm} {CHART} --set defaultQueue.resources.gpu.limit=1")

    assert "displayName" in queue_fields(api)
    with admin.replicas("scheduler", "binder", "podgroups", namespace="elsewhere"):
        # Ready means that they have all rights that their settings need.
        wait_until(lambda: api.get(QUEUES, "default-queue")["spec"] != queue["spec"], "the new limit")
    upgraded = api.get(QUEUES, "default-queue")
    assert upgraded["metadata"]["uid"] == queue["metadata"]["uid"]
    assert upgraded["spec"]["resources"]["gpu"] == {"quota": 2, "limit": 1, "overQuotaWeight": 1}
    uid = api.get("flowcontrol.apiserver.k8s.io/v1/flowschemas", "dra-scheduler-leases")["metadata"]["uid"]
    lease = path_of("coordination.k8s.io/v1/leases", "dra-binder", namespace="elsewhere")
    wait_until(lambda: flow_schema_of(admin, "elsewhere", lease) == uid, "the FlowSchema to apply")
    assert flow_schema_of(admin, "elsewhere", path_of("v1/nodes")) != uid

    edited = api.patch(path_of(QUEUES, "default-queue"), {"spec": {"resources": {"gpu": {"limit": 5}}}})
    with admin.replicas("scheduler", namespace="elsewhere") as (scheduler,):
        wait_until(lambda: "somebody has edited the Queue" in scheduler.log.read_text(), "the scheduler to give way")

    admin.run(f"{helm} {CHART} --set crds.kai=false,defaultQueue.enabled=false")

    assert "deletionTimestamp" not in api.get(DEFINITIONS, "queues.scheduling.run.ai")["metadata"]
    assert api.get(QUEUES, "default-queue")["spec"] == edited["spec"]


def upgrade_with_pods_in_flight(release: Path, admin: Administrator, upgrade: str) -> None:
    """Installs the last release, and upgrades it between decisions and their binds."""
    api = admin.api
    admin.run(f"kubectl apply --server-side -f {release}/crds/ && kubectl apply -k {release}/manifests/base")
    await_crds(api)
    add_gpus(api, 3)
    add_pods(api, "decided-1", "decided-2")
    with admin.replicas("scheduler", code=release):
        wait_until(lambda: len(api.items(BIND_REQUESTS)) == 2, "two decisions")
    decided = {one["metadata"]["uid"] for one in api.items(BIND_REQUESTS)}
    add_pods(api, "pending")

    admin.run(upgrade)
    await_crds(api)

    deployments = (one for one in api.items("apps/v1/deployments") if one["metadata"]["name"] != "dra-kwok")
    pods = (one["spec"]["template"]["spec"] for one in deployments)
    assert [pod["containers"][0]["image"] for pod in pods] == [f"{REGISTRY}/dra-scheduler:{__version__}"] * 4
    assert len(api.items(DEFINITIONS)) == len(list(CRDS.glob("*.yaml")))
    with admin.replicas("scheduler", "binder"):
        wait_bound(api, "decided-1", "decided-2", "pending")
    assert decided < {one["metadata"]["uid"] for one in api.items(BIND_REQUESTS)}
    claims = api.items("resource.k8s.io/v1/resourceclaims")
    assert len({one["status"]["allocation"]["devices"]["results"][0]["device"] for one in claims}) == 3


@pytest.mark.since("1.36", "MutatingAdmissionPolicy")
def test_helm_upgrades_the_last_release_and_uninstalls_and_the_nodes_can_be_kept(
    release: Path, admin: Administrator
) -> None:
    api = admin.api
    upgrade_with_pods_in_flight(release, admin, f"{BY_HELM} --set roles.kwok.enabled=true")
    learn_kinds(admin)
    with admin.replicas("nodeclaims", "kwok"):
        node = launch_node(api)
    helm = f"helm uninstall dra-scheduler -n {OPERATOR_NAMESPACE}"
    assert helm in refusal_to_uninstall(admin)
    # Helm uninstalls what its last revision has, even a failed one. With one replica, that has no budget.
    admin.run(f"kubectl scale deployment dra-binder -n {OPERATOR_NAMESPACE} --replicas=3")
    upgrade = f"helm upgrade dra-scheduler {CHART} -n {OPERATOR_NAMESPACE} --reuse-values"
    assert "conflict" in admin.attempt(f"{upgrade} --set roles.binder.replicas=1").stderr

    admin.run(helm)

    assert admin.run(f"kubectl get pdb -A {OURS} -o name") == "poddisruptionbudget.policy/dra-binder\n"
    assert admin.run(f"kubectl get deployments,clusterroles,flowschemas -A {OURS} -o name") == ""
    assert "deletionTimestamp" not in api.get(NODE_CLAIMS, "machine")["metadata"]
    assert "NodeClaim machine" in refusal_to_uninstall(admin)

    # Whoever deletes the CRD without asking is stuck, and the same commands get them out.
    api.delete(DEFINITIONS, "nodeclaims.karpenter.sh")
    wait_until(lambda: "deletionTimestamp" in api.get(NODE_CLAIMS, "machine")["metadata"], "the NodeClaim's deletion")
    admin.run(documented("ownerReferences"))
    wait_until(lambda: not api.find(DEFINITIONS, "nodeclaims.karpenter.sh"), "the CRD to go")

    uninstall_twice(admin)
    assert {"ownerReferences", "deletionTimestamp"}.isdisjoint(api.get("v1/nodes", node)["metadata"])


@pytest.mark.since("1.36", "MutatingAdmissionPolicy")
def test_kubectl_upgrades_the_last_release_and_uninstalls_only_once_the_nodes_are_removed(
    release: Path, admin: Administrator
) -> None:
    api, kwok = admin.api, "manifests/overlays/kwok"
    upgrade_with_pods_in_flight(release, admin, BY_KUBECTL)
    admin.run(f"kubectl apply -f {kwok}/access.yaml -f {kwok}/kwok.yaml")
    learn_kinds(admin)
    with admin.replicas("nodeclaims", "kwok"):
        node = launch_node(api)

        assert "kubectl delete nodepools,nodeclaims --all" in refusal_to_uninstall(admin)
        assert "NodeClaim machine" in refusal_to_uninstall(admin, "--without", "karpenter")
        node_class = {"group": "karpenter.k8s.aws", "kind": "EC2NodeClass", "name": "default"}
        spec = {"template": {"spec": {"nodeClassRef": node_class, "requirements": []}}}
        api.create({"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "theirs"}, "spec": spec})
        assert "by name and not with --all" in refusal_to_uninstall(admin)

        admin.run(documented("delete nodepools"))
    wait_until(lambda: not api.find("v1/nodes", node), "the node to go")

    uninstall_twice(admin)


def installed_after(admin: Administrator, command: str) -> tuple[str, str]:
    """The scheduler's image and its `DRA_EVICTION`. Without kubelets no pod gets ready, so nothing waits for that."""
    admin.run(command.replace(" --wait", ""))
    deployment = admin.api.get("apps/v1/deployments", "dra-scheduler", namespace=OPERATOR_NAMESPACE)
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    return container["image"], next(one["value"] for one in container["env"] if one["name"] == "DRA_EVICTION")


@pytest.mark.parametrize("installer", ["helm", "dra install"])
def test_the_commands_of_the_page_on_upgrading_lead_from_the_previous_release_and_back(
    installer: str, admin: Administrator
) -> None:
    older, page = tree_of(PREVIOUS_RELEASE), "docs/operate/upgrading.md"
    if installer == "helm":
        install = f"cd {older}; {documented('--create-namespace').strip()} --set settings.DRA_EVICTION=report"
        upgrade, back = documented("helm upgrade", page), documented("helm rollback", page)
    else:
        upgrade = documented("dra install --image", page).replace(" | ", " --set DRA_EVICTION=report | ")
        install = back = f"export PYTHONPATH={older}/scheduling:{older}/binder:{older}/operator; {upgrade}"

    found = [installed_after(admin, command) for command in (install, upgrade, back)]

    versions = (PREVIOUS_VERSION, __version__, PREVIOUS_VERSION)
    assert found == [(f"{REGISTRY}/dra-scheduler:{one}", "report") for one in versions]


def test_the_crds_alone_are_uninstalled_unless_a_finalizer_would_hold_them(admin: Administrator) -> None:
    api, install = admin.api, "dra install --crds | kubectl apply -f -"
    admin.run(install)
    await_crds(api)
    metadata = {"name": "held", "finalizers": ["example.com/hold"]}
    api.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": metadata, "spec": {}})

    ended = admin.attempt(UNINSTALL)
    assert (ended.returncode, "Queue held (example.com/hold)" in ended.stderr) == (2, True)
    assert not any("deletionTimestamp" in one["metadata"] for one in api.items(DEFINITIONS))

    admin.run("dra uninstall --without kai | kubectl delete -f -")
    assert {one["spec"]["group"] for one in api.items(DEFINITIONS)} == {"scheduling.run.ai", "kai.scheduler"}

    api.patch(path_of(QUEUES, "held"), {"metadata": {"finalizers": None}})
    # At once, while the server has no cache of the new kinds.
    admin.run(f"{install}\n{UNINSTALL}")
    assert not api.items(DEFINITIONS)


def test_kubectl_warns_of_mistakes_in_queues_but_not_of_the_sample_or_the_recipe(admin: Administrator) -> None:
    admin.run("dra install --no-operator | kubectl apply -f -")
    await_crds(admin.api)
    sample = f"cat <<END\n{dra('install', '--sample', 'team-queue').out}END\n"
    apply = f"({sample}) | sed 's/quota: 4/quota: 0/' | kubectl apply --dry-run=server -f -"

    wait_until(lambda: "spec.resources.gpu has no limit" in admin.attempt(apply).stderr, "the warning")

    assert "created" in admin.run(apply)
    admin.run(f"({sample}) | kubectl apply --warnings-as-errors -f -")
    # The server fills in nothing, and drops no 0.
    for terms in ({"quota": 0.5}, {"quota": 4, "limit": 0, "overQuotaWeight": 0}, {}):
        spec = {"resources": {"gpu": terms}} | ({} if terms else {"deviceResources": [{"name": "h100", "quota": 1}]})
        queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "q"}, "spec": spec}
        stored = admin.run(
            f"echo '{json.dumps(queue)}' | kubectl create --warnings-as-errors --dry-run=server -o json -f -"
        )
        assert json.loads(stored)["spec"]["resources"] == {"gpu": terms}

    admin.run("kubectl apply --warnings-as-errors -f docs/examples/models/queues.yaml")
    recipe = admin.attempt(documented("/spec/deviceResources", "docs/operate/recipes.md"))
    h100, l4 = admin.api.get(QUEUES, "vision")["spec"]["deviceResources"]
    assert (recipe.stderr, h100["quota"], l4["quota"], "nodeSelector" in l4) == ("", 1, 4, True)
    admin.run("""kubectl patch queue vision --type merge -p '{"spec": {"resources": {"gpu": {"quota": 6}}}}'""")
    admin.run("""kubectl patch queue speech --type merge -p '{"spec": {"parentQueue": "lab"}}'""")
    for name, spec, warnings in MISTAKEN_PATCHES:
        patch = f"kubectl patch queue {name} --dry-run=server --type merge -p '{json.dumps({'spec': spec})}'"
        ended = admin.attempt(patch)
        assert (ended.returncode, re.findall(r"': ([^:\n]*)", ended.stderr)) == (0, warnings), ended.stderr
    assert "the definition of l4" in admin.attempt("kubectl delete queue vision --dry-run=server").stderr


def test_uninstalling_keeps_the_classes_in_use_and_names_what_is_left(admin: Administrator) -> None:
    api = admin.api
    admin.run(f"helm install dra {CHART} -n dra --create-namespace --set priorityClasses.enabled=true")
    await_crds(api)
    admin.run("""
        kubectl create deployment web --image=web --replicas=0
        kubectl patch deployment web -p 'spec: {template: {spec: {schedulerName: dra-scheduler}}}'
        kubectl patch deployment web -p 'spec: {template: {spec: {schedulerName: null, priorityClassName: inference}}}'
        kubectl create cronjob rare --image=job --schedule=@yearly
        kubectl patch cronjob rare -p 'spec: {jobTemplate: {spec: {template: {spec: {schedulerName: dra-scheduler}}}}}'
    """)
    owner = {"apiVersion": "ray.io/v1", "kind": "RayCluster", "name": "ray", "uid": "ray", "controller": True}
    api.create(manifests.node("n"))
    api.create(manifests.pod("", nodeName="n") | {"metadata": {"name": "head", "ownerReferences": [owner]}})
    api.create(manifests.pod("bound", nodeName="n"))
    api.create(manifests.pod("ended", priorityClassName="train"))
    admin.run("kubectl patch pod ended --subresource=status -p 'status: {phase: Failed}'")
    status = {"entries": [{"queue": "a", "namespace": "a", "resource": "gpu", "deviceSeconds": 7200}]}
    usage = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    api.create(usage | {"status": status})

    admin.run("helm uninstall dra -n dra --no-hooks")
    said = admin.attempt(UNINSTALL).stderr

    assert admin.run(f"kubectl get priorityclasses {OURS} -o name") == "priorityclass.scheduling.k8s.io/inference\n"
    assert "PriorityClass inference is kept for Deployment default/web\n" in said
    assert "for ever:\n  CronJob default/rare\n  RayCluster default/ray\nwarning" in said
    assert "GPU hours are kept" in said
