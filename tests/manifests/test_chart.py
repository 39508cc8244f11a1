"""What Helm renders from the chart, and that all that is generated from it is up to date."""

import json
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from dra_cases.command import dra
from dra_checkout import project_files
from dra_cli.arguments import parser
from dra_cli.commands.install.run import operator_objects, with_shards
from dra_controlplane.client import Json
from dra_controlplane.installation import CRDS, ROOT, documents
from dra_docs import blocks
from dra_docs.examples import USER_PAGES, is_chart_values
from dra_manifests.chart import CHART, MANIFESTS, WITHOUT_CRDS, RefusedValuesError, render
from dra_manifests.chart_files import COPIED_CRDS, chart_files
from dra_manifests.rendered_files import HEAD, OLD_SERVER, rendered_files
from dra_node.image import IMAGE
from dra_operator.alerts import ALERTS
from dra_operator.api.permissions import needed
from dra_operator.metrics import METRICS, PREFIX
from dra_operator.settings import Settings, default_queue_of
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.jobs.owners.owner_kinds import WATCHED_OWNERS
from dra_scheduling.model.kinds import REGISTRY
from dra_tools.programs import program

pytestmark = pytest.mark.tools

REMEDY = "make manifests"
EVERYTHING = yaml.safe_load(Path(__file__).with_name("every-option.yaml").read_text())
SHIPPED = sorted(
    path
    for folder in (CRDS, MANIFESTS)
    for path in project_files(folder, "*.y*ml")
    if path.parent != CHART / "templates"
)


class StrictLoader(yaml.CSafeLoader):
    def construct_mapping(self, node, *rest, **named):
        keys = [key.value for key, _ in node.value]
        assert len(set(keys)) == len(keys), f"a key is there twice {node.start_mark}"
        return super().construct_mapping(node, *rest, **named)


def objects(values: Json, namespace: str = "dra-scheduler-system") -> dict[str, Json]:
    found = render(values, namespace)
    return {
        f"{one.body['kind']}/{one.body['metadata']['name']}": StrictLoader(one.text).get_single_data() for one in found
    }


def container_of(deployment: Json) -> Json:
    return deployment["spec"]["template"]["spec"]["containers"][0]


def settings_of(deployment: Json) -> Settings:
    return Settings.from_environment({one["name"]: one.get("value", "") for one in container_of(deployment)["env"]})


@pytest.fixture(scope="module")
def everything() -> dict[str, Json]:
    return objects(EVERYTHING, "elsewhere")


def test_the_files_of_the_chart_follow_the_code() -> None:
    files = chart_files()

    assert [path.name for path, text in files.items() if path.read_text() != text] == [], REMEDY
    assert set(project_files(COPIED_CRDS)) <= files.keys(), REMEDY


def test_the_kustomizations_follow_the_chart() -> None:
    there = {path: text for path in SHIPPED if (text := path.read_text()).startswith(HEAD)}

    assert there == rendered_files(), REMEDY


def test_no_shipped_file_has_a_key_twice() -> None:
    assert all(list(yaml.load_all(path.read_text(), StrictLoader)) for path in SHIPPED)


def test_helm_finds_no_fault() -> None:
    subprocess.run([program("helm"), "lint", "--strict", CHART], check=True)


def test_the_crds_are_those_of_the_folder_and_helm_keeps_them(everything: dict[str, Json]) -> None:
    for path in project_files(CRDS):
        for one in documents(path):
            one["metadata"]["annotations"] = {"helm.sh/resource-policy": "keep"}
            assert everything[f"{one['kind']}/{one['metadata']['name']}"] == one


@pytest.mark.parametrize(
    ("owner", "groups"),
    [
        ("kai", {"dra-scheduler.dev", "karpenter.sh"}),
        ("karpenter", {"dra-scheduler.dev", "kai.scheduler", "scheduling.run.ai"}),
    ],
)
def test_the_crds_of_another_owner_are_left_out(owner: str, groups: set[str]) -> None:
    found = objects({"crds": {owner: False}})

    assert {one["spec"]["group"] for name, one in found.items() if name.startswith("Custom")} == groups


def test_without_a_lookup_the_apis_of_a_cluster_show_whose_crds_it_has() -> None:
    ours = ["--api-versions=karpenter.sh/v1,kai.scheduler/v1alpha1,dra-scheduler.dev/v1alpha1"]
    theirs = [*ours, "--api-versions=karpenter.k8s.aws/v1"]

    with pytest.raises(RefusedValuesError, match=r"is Karpenter's\. To keep its CRDs, set crds\.karpenter=false"):
        render({}, flags=theirs)
    with pytest.raises(RefusedValuesError, match="is Karpenter's"):
        render({}, flags=["--api-versions=karpenter.sh/v1"])
    assert render({"crds": {"replace": ["karpenter"]}}, flags=theirs) == render({}, flags=ours)


@pytest.mark.parametrize(("opt_in", "has_policy"), [(None, True), ({"enabled": False}, False)])
def test_the_values_that_helm_reuses_from_0_8_0_are_enough(opt_in: Json | None, *, has_policy: bool) -> None:
    found = objects({"optIn": opt_in, "view": None, "crds": {"replace": None}})

    assert ("MutatingAdmissionPolicy/dra-scheduler-opt-in" in found) == has_policy


def test_the_chart_takes_managed_clusters_from_1_34_on() -> None:
    assert render(WITHOUT_CRDS, flags=["--kube-version=v1.34.1-eks-1"])
    with pytest.raises(RefusedValuesError, match="kubeVersion"):
        render(WITHOUT_CRDS, flags=["--kube-version=v1.33.9"])


def test_pods_name_no_user_and_on_openshift_no_group_of_their_volumes(everything: dict[str, Json]) -> None:
    on_openshift = [one.text for one in render(EVERYTHING, flags=["--api-versions=security.openshift.io/v1"])]

    assert re.findall("runAsUser|runAsGroup|fsGroup", "".join(on_openshift)) == []
    assert everything["Deployment/dra-scheduler"]["spec"]["template"]["spec"]["securityContext"]["fsGroup"] == 65532
    # Without a number there, kubelet refuses runAsNonRoot.
    assert re.search(r"^USER [1-9]\d*:\d+$", (ROOT / "Dockerfile").read_text(), re.MULTILINE)


def test_no_object_needs_a_crd_of_the_same_installation(everything: dict[str, Json]) -> None:
    """Neither Helm nor kubectl waits for the server to serve it."""
    defined = {one["spec"]["group"] for name, one in everything.items() if name.startswith("CustomResourceDefinition")}

    assert [name for name, one in everything.items() if one["apiVersion"].partition("/")[0] in defined] == []


def test_the_default_queue_of_the_chart_is_that_of_the_overlay() -> None:
    scheduler = objects(WITHOUT_CRDS | {"defaultQueue": {"enabled": True}})["Deployment/dra-scheduler"]

    assert [default_queue_of(settings_of(scheduler).default_queue)] == documents(
        MANIFESTS / "overlays/queues/default-queue.yaml"
    )


def test_nothing_names_the_default_namespace_in_another_one(everything: dict[str, Json]) -> None:
    assert [name for name, one in everything.items() if "dra-scheduler-system" in json.dumps(one)] == []


def test_the_operator_reads_the_settings_as_they_were_given(everything: dict[str, Json]) -> None:
    scheduler, binder = (settings_of(everything[f"Deployment/dra-{role}"]) for role in ("scheduler", "binder"))

    assert (scheduler.eviction, scheduler.cooldown_seconds, scheduler.staleness_seconds) == ("off", 0.5, 86_400)
    assert (scheduler.disruption, scheduler.backoff_limit) == (False, 0)
    assert (scheduler.log_level, binder.log_level) == ("debug", "warning")
    assert (scheduler.record, binder.record) == (Path("/recordings"), None)
    assert scheduler.scheduler_name == binder.scheduler_name == {"default-scheduler", "dra-scheduler", "kai-scheduler"}


def test_a_role_has_its_own_replicas_resources_and_pod(everything: dict[str, Json]) -> None:
    scheduler, binder = (everything[f"Deployment/dra-{role}"] for role in ("scheduler", "binder"))
    pods = [one["spec"]["template"]["spec"] for one in (scheduler, binder)]

    assert (scheduler["spec"]["replicas"], binder["spec"]["replicas"]) == (3, 1)
    assert "PodDisruptionBudget/dra-binder" not in everything
    assert container_of(scheduler)["resources"]["limits"] == {"memory": "8Gi"}
    assert [("volumes" in pod, "tolerations" in pod) for pod in pods] == [(True, True), (False, True)]
    assert container_of(binder)["image"] == "registry.example.com/dra:1234567"


def test_the_view_has_the_schedulers_settings_and_only_its_proxy_is_reached(everything: dict[str, Json]) -> None:
    view, proxy = everything["Deployment/dra-view"]["spec"]["template"]["spec"]["containers"]

    given = parser("dra").parse_args([*view["command"][1:], *view["args"]])

    assert (given.login, given.address, given.group_prefix) == ("headers", None, "oidc:")
    assert set(given.scheduler_names) == {"default-scheduler", "dra-scheduler", "kai-scheduler"}
    assert (given.eviction, given.staleness_seconds) == ("off", 86_400)
    assert everything["Service/dra-view"]["spec"]["ports"][0]["targetPort"] == 4180
    assert "volumeMounts" not in proxy


def test_the_view_only_reads_and_asks_for_reviews(everything: dict[str, Json]) -> None:
    bindings = [one for one in everything.values() if {"dra-view"} & {to["name"] for to in one.get("subjects", ())}]
    rules = [rule for one in bindings for rule in everything[f"ClusterRole/{one['roleRef']['name']}"]["rules"]]

    rights = {(verb, name) for rule in rules for verb in rule["verbs"] for name in rule["resources"]}

    reads = {(verb, kind.plural) for kind in REGISTRY for verb in ("list", "watch")}
    assert rights == reads | {("create", "subjectaccessreviews")}


def test_a_digest_takes_the_place_of_the_tag() -> None:
    digest = f"sha256:{'0' * 64}"
    found = objects(
        WITHOUT_CRDS | {"image": {"tag": "x", "digest": digest}, "roles": {"nodeclaims": {"enabled": False}}}
    )

    assert container_of(found["Deployment/dra-binder"])["image"] == f"dra-scheduler@{digest}"
    assert [name for name in found if name.endswith("/dra-nodeclaims")] == []


def test_the_values_for_real_nodes_name_their_image_and_fit_on_one_node() -> None:
    found = objects(WITHOUT_CRDS | yaml.safe_load((ROOT / "tests/e2e/values.yaml").read_text()))
    containers = [container_of(one) for one in found.values() if one["kind"] == "Deployment"]

    assert [(one["image"], one["resources"]["requests"]["cpu"]) for one in containers] == [(IMAGE, "200m")] * 4


def test_further_owner_kinds_are_watched(everything: dict[str, Json]) -> None:
    rule = {"apiGroups": ["argoproj.io"], "resources": ["rollouts"], "verbs": ["get", "list", "watch"]}

    assert rule in everything["ClusterRole/dra-podgroups"]["rules"]


def test_the_policy_for_tenants_covers_all_that_names_a_queue(everything: dict[str, Json]) -> None:
    rules = everything["ValidatingAdmissionPolicy/dra-scheduler-tenants"]["spec"]["matchConstraints"]["resourceRules"]
    covered = {(rule["apiGroups"][0], resource) for rule in rules for resource in rule["resources"]}
    groups = {"apps", "batch", "scheduling.k8s.io"}
    read = {(kind.group, kind.plural) for kind in REGISTRY if kind.group in groups and kind.name != "PriorityClass"}

    assert read | {(kind.group, kind.plural) for kind in WATCHED_OWNERS} | {("argoproj.io", "rollouts")} <= covered


def test_service_and_pod_monitor_find_every_replica(everything: dict[str, Json]) -> None:
    service, monitor = (
        everything["Service/dra-scheduler-metrics"]["spec"],
        everything["PodMonitor/dra-scheduler"]["spec"],
    )
    deployments = [one for one in everything.values() if one["kind"] == "Deployment"]
    deployments.remove(view := everything["Deployment/dra-view"])

    assert len(deployments) == 7
    assert not service["selector"].items() <= view["spec"]["template"]["metadata"]["labels"].items()
    for one in deployments:
        labels = one["spec"]["template"]["metadata"]["labels"].items()
        assert service["selector"].items() <= labels
        assert monitor["selector"]["matchLabels"].items() <= labels
        (port,) = container_of(one)["ports"]
        assert port["name"] == service["ports"][0]["targetPort"] == monitor["podMetricsEndpoints"][0]["port"]


@pytest.mark.parametrize(
    ("values", "roles"),
    [
        ("{}", "binder nodeclaims podgroups scheduler"),
        ("roles: {nodeclaims: {replicas: 0}}", "binder podgroups scheduler"),
        (
            "{shards: [{name: east}], roles: {nodeclaims: {enabled: false}, kwok: {enabled: true}}}",
            "binder kwok podgroups scheduler-default scheduler-east",
        ),
    ],
)
def test_an_alert_misses_each_role_and_shard_that_should_have_a_leader(values: str, roles: str) -> None:
    found = objects(yaml.safe_load(values) | {"monitoring": {"alerts": {"enabled": True}}})

    (group,) = found["PrometheusRule/dra-scheduler"]["spec"]["groups"]
    (query,) = (rule["expr"] for rule in group["rules"] if rule["alert"] == "DraSchedulerNoLeader")
    absent = [f'absent({PREFIX}leading{{role="{role}"}})' for role in roles.split()]
    leaderless = " or ".join([f"max by (role) ({PREFIX}leading) < 1", *absent])
    assert query == f"({leaderless}) unless on (role) {PREFIX}role_idle"


def test_alerts_and_dashboard_ask_for_metrics_and_labels_that_there_are(everything: dict[str, Json]) -> None:
    (group,) = everything["PrometheusRule/dra-scheduler"]["spec"]["groups"]
    panels = json.loads(everything["ConfigMap/dra-scheduler-dashboard"]["data"]["dra-scheduler.json"])["panels"]
    queries = [(rule["expr"], rule["annotations"]["summary"]) for rule in group["rules"]]
    queries += [(target["expr"], target["legendFormat"]) for panel in panels for target in panel["targets"]]
    series = {one.name: set(one.labels) for one in METRICS if one.kind != "histogram"}
    series |= {f"{one.name}_bucket": {"le", *one.labels} for one in METRICS if one.kind == "histogram"}

    assert len(queries) > len(group["rules"]) == len(ALERTS)
    # The right side of a join has labels of its own, and gives none to the result.
    sides = [(side, "" if at else text) for query, text in queries for at, side in enumerate(query.split(" and on "))]
    for query, text in sides:
        names = re.findall(rf"{PREFIX}\w+", query)
        used = re.findall(r"by \((\w+)\)", query) + re.findall(r'(\w+)(?:=|!=|=~|!~)"', query)
        used += re.findall(r"{{ ?(?:\$labels\.)?(\w+)", text)
        assert names, query
        assert all(set(used) <= series[name] for name in names), query


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ("settings: {DRA_EVICTIONS: report}", "DRA_EVICTIONS"),
        ("settings: {DRA_EVICTION: off}", "DRA_EVICTION"),
        ("settings: {DRA_LEASE_SECONDS: 1}", "DRA_LEASE_SECONDS"),
        ("settings: {DRA_STALENESS_SECONDS: soon}", "DRA_STALENESS_SECONDS"),
        ("settings: {DRA_SETTLE_SECONDS: 'off'}", "DRA_SETTLE_SECONDS"),
        ("settings: {DRA_ROLES: binder}", "DRA_ROLES"),
        ("settings: {DRA_OWNER_KINDS: Rollout}", "expected Kind=group/version/plural"),
        ("image: {repository: /dra-scheduler}", "repository"),
        ("image: {repository: 'localhost:5000/dra-scheduler:0.2.0'}", "repository"),
        ("roles: {binders: {replicas: 1}}", "binders"),
        ("roles: {podgroups: {enabled: false}}", "DRA_GROUPING=false"),
        ("view: {enabled: true}", "view.url"),
        ("view: {enabled: true, url: 'https://a.test', login: headers}", "needs view.proxy"),
        ("view: {enabled: true, url: 'https://a.test', proxy: {image: a}}", "ports"),
        ("optIn: {enabled: false, allDevices: true}", "needs optIn.enabled"),
        ("optIn: {nodeSelector: {'a b': c}}", "a b"),
        ("optIn: {tolerations: [{key: a, operator: Exists, value: b}]}", "tolerations"),
        ("{optIn: {allDevices: true}, soleScheduler: {enabled: true, nodeName: a}}", "gets all pods anyway"),
        ("soleScheduler: {enabled: true}", "soleScheduler.nodeName"),
        ("{roles: {cluster-api: {enabled: true}}, clusterApi: {cluster: a, namespace: b}}", "clusterApi.kinds"),
    ],
)
def test_wrong_values_are_refused_by_name(values: str, message: str) -> None:
    with pytest.raises(RefusedValuesError, match=message):
        render(WITHOUT_CRDS | yaml.safe_load(values))


def test_durations_have_units_and_off_needs_no_quotes() -> None:
    given = "{DRA_RESERVATION_SECONDS: 1h30m, DRA_STALENESS_SECONDS: off, DRA_COOLDOWN_SECONDS: 'off'}"

    found = objects(WITHOUT_CRDS | {"settings": yaml.safe_load(given)})

    one = next(settings_of(one) for name, one in found.items() if name.startswith("Deployment/"))
    assert (one.reservation_seconds, one.staleness_seconds, one.cooldown_seconds) == (5400, -1, 0)


def test_the_page_names_every_value() -> None:
    page = (ROOT / "docs/operate/install.md").read_text()

    assert [key for key in yaml.safe_load((CHART / "values.yaml").read_text()) if f"`{key}" not in page] == []


def test_the_chart_takes_the_values_that_the_guides_show() -> None:
    values = [yaml.safe_load(one) for page in USER_PAGES for one in blocks(page, "yaml") if is_chart_values(one)]

    assert len(values) > 10
    assert all(objects(one) for one in values)


def test_each_shard_has_a_scheduler_with_its_own_selector_and_lease() -> None:
    own = {"name": "b", "replicas": 1, "resources": {"limits": {"memory": "9Gi"}}, "settings": {"DRA_EVICTION": "off"}}
    found = objects({"shards": [{"name": "a"}, own], "defaultQueue": {"enabled": True}})
    deployments = {name.partition("/")[2]: one for name, one in found.items() if one["kind"] == "Deployment"}
    settings = {name: settings_of(one) for name, one in deployments.items()}
    shards = {name: one.shard for name, one in settings.items() if one.shard}
    assert shards == {"dra-scheduler": "default", "dra-scheduler-a": "a", "dra-scheduler-b": "b"}
    assert [name for name, one in settings.items() if one.default_queue] == ["dra-scheduler"]
    assert [name for name, one in settings.items() if one.eviction == "off"] == ["dra-scheduler-b"]
    assert container_of(deployments["dra-scheduler-b"])["resources"] == own["resources"]
    assert ("PodDisruptionBudget/dra-scheduler-a" in found, "PodDisruptionBudget/dra-scheduler-b" in found) == (1, 0)
    assert len({json.dumps(one["spec"]["selector"]) for one in deployments.values()}) == len(deployments)
    leases = {one.name for name in shards for one in needed(settings[name]) if one.resource == "leases"} - {""}
    assert set(found["Role/dra-scheduler"]["rules"][-1]["resourceNames"]) == leases


OWN_TOLERATIONS = "[{key: a, value: b, effect: NoSchedule}, {key: c, operator: Exists, effect: NoExecute}]"


@pytest.mark.parametrize(
    ("values", "flags"),
    [
        ("{}", ""),
        ("{optIn: {allDevices: true}, tenants: {enabled: true}}", "--all-devices --tenants"),
        ("optIn: {allDevices: false}", "--no-all-devices"),
        ("{tenants: {enabled: false}, shards: [{name: a}]}", "--no-tenants --shard a"),
        ("tenants: {sharedQueues: [a, b]}", "--set DRA_SHARED_QUEUES=a,b"),
        ("settings: {DRA_SCHEDULER_NAME: 'mine,kai-scheduler'}", "--set DRA_SCHEDULER_NAME=mine,kai-scheduler"),
        (
            f"optIn: {{resources: [a.io/*], nodeSelector: {{a: b}}, tolerations: {OWN_TOLERATIONS}}}",
            "--device-resource a.io/* --own-nodes a=b --own-taint a=b:NoSchedule --own-taint c:NoExecute",
        ),
    ],
)
def test_dra_install_gives_policies_and_schedulers_the_same_options_as_the_chart(values: str, flags: str) -> None:
    def admission(found: dict[str, Json]) -> dict[str, object]:
        deployments = ((name, one) for name, one in found.items() if name.startswith("Deployment/dra-scheduler"))
        schedulers = {name: sorted(map(str, container_of(one)["env"])) for name, one in deployments}
        return schedulers | {name: one["spec"] for name, one in found.items() if "AdmissionPolicy" in name}

    charted = objects(WITHOUT_CRDS | yaml.safe_load(values), "elsewhere")
    text = dra("install", "--offline", "--no-crds", "-n", "elsewhere", *flags.split()).out

    printed = {f"{one['kind']}/{one['metadata']['name']}": one for one in yaml.load_all(text, yaml.CSafeLoader)}
    assert admission(printed) == admission(charted)


@pytest.mark.parametrize(
    ("values", "flags", "takes_guests"),
    [
        ("{}", [], True),
        ("{}", [OLD_SERVER], False),
        ("optIn: {enabled: false}", [], False),
        ("soleScheduler: {enabled: true, nodeName: a}", [], False),
    ],
)
def test_all_devices_is_on_wherever_it_is_possible(values: str, flags: list[str], *, takes_guests: bool) -> None:
    found = (one.body for one in render(WITHOUT_CRDS | yaml.safe_load(values), flags=flags))
    scheduler = next(one for one in found if (one["kind"], one["metadata"]["name"]) == ("Deployment", "dra-scheduler"))

    assert opt_in_terms_of(settings_of(scheduler).opt_in).all_devices == takes_guests


def test_no_namespace_with_a_queue_reaches_the_port_of_any_replica() -> None:
    office = {"ipBlock": {"cidr": "192.0.2.0/24"}}
    found = objects(WITHOUT_CRDS | {"tenants": {"namespaceLabel": "team"}, "networkPolicy": {"from": [office]}})
    policy = found["NetworkPolicy/dra-scheduler-metrics"]["spec"]

    absent = [{"key": key, "operator": "DoesNotExist"} for key in ("dra-scheduler.dev/queue", "team")]
    assert [rule["from"] for rule in policy["ingress"]] == [
        [{"namespaceSelector": {"matchExpressions": absent}}, office]
    ]
    assert policy["podSelector"]["matchLabels"] == found["Service/dra-scheduler-metrics"]["spec"]["selector"]


def test_the_values_for_kind_leave_most_of_four_cores() -> None:
    found = objects(WITHOUT_CRDS | yaml.safe_load((CHART / "values-kind.yaml").read_text()))
    deployments = [one for one in found.values() if one["kind"] == "Deployment"]
    requests = [container_of(one)["resources"]["requests"] for one in deployments]

    assert [one["spec"]["replicas"] for one in deployments] == [1] * 4
    assert sum(int(one["cpu"].removesuffix("m")) for one in requests if one["cpu"].endswith("m")) == 450
    assert all("memory" in one for one in requests)


def test_a_quota_covers_the_system_classes_that_are_used() -> None:
    name, plain = "ResourceQuota/dra-scheduler-critical-pods", WITHOUT_CRDS | {"pod": {"priorityClassName": ""}}
    found = objects(plain | {"roles": {"binder": {"pod": {"priorityClassName": "system-node-critical"}}}})

    assert found[name]["spec"]["scopeSelector"]["matchExpressions"][0]["values"] == ["system-node-critical"]
    assert name not in objects(plain)


def test_a_slow_start_is_not_taken_for_a_hang(everything: dict[str, Json]) -> None:
    container = container_of(everything["Deployment/dra-binder"])
    startup = container["startupProbe"]

    assert startup["httpGet"] == container["livenessProbe"]["httpGet"]
    assert startup["periodSeconds"] * startup["failureThreshold"] >= 600


def test_dra_install_prints_the_same_shards_as_the_chart() -> None:
    def comparable(value: Json) -> Json:
        if value["kind"] == "Deployment":
            container_of(value)["env"].sort(key=lambda one: one["name"])
        return value

    charted = objects({"shards": [{"name": "a"}, {"name": "7"}]})
    printed = with_shards(operator_objects(None, None, {}), ["a", "7"])
    scheduling = {f"{one['kind']}/{one['metadata']['name']}": one for one in printed if one["kind"] != "Namespace"}
    assert {name for name in charted if name.startswith("Deployment/")} <= scheduling.keys()
    assert {name: comparable(one) for name, one in scheduling.items()} == {
        name: comparable(charted[name]) for name in scheduling
    }


@pytest.mark.parametrize("names", [["default"], ["bootstrap"], ["A"], ["a", "a"]])
def test_shards_without_a_name_of_their_own_are_refused(names: list[str]) -> None:
    with pytest.raises(RefusedValuesError, match="shards"):
        objects({"shards": [{"name": name} for name in names]})


def test_only_schedulers_get_prometheus_with_its_token_and_authority() -> None:
    found = objects({"prometheus": EVERYTHING["prometheus"], "shards": [{"name": "east"}]})

    for name in ("dra-scheduler", "dra-scheduler-east"):
        deployment = found[f"Deployment/{name}"]
        server = settings_of(deployment).prometheus
        folders = {one["name"]: one["mountPath"] for one in container_of(deployment)["volumeMounts"]}
        token, authority = deployment["spec"]["template"]["spec"]["volumes"]
        assert {"url": server.url, "headers": server.headers, "query": server.query} | {
            "tokenSecret": token["secret"]["secretName"],
            "caConfigMap": authority["configMap"]["name"],
        } == EVERYTHING["prometheus"]
        assert server.token_file == f"{folders[token['name']]}/token"
        assert server.ca_file == f"{folders[authority['name']]}/ca.crt"
    assert "prometheus" not in json.dumps(container_of(found["Deployment/dra-binder"])).lower()
