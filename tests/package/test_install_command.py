import json
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

import pytest
import yaml

from dra_cases.command import dra
from dra_cli.manifests.shipped_files import OPERATOR, samples
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import CRDS
from dra_scheduling import __version__

DEFINITION = "CustomResourceDefinition"
ALL_CRDS = ("install", "--crds", "--offline", "--replace=kai", "--replace=karpenter")


def printed(*words):
    replaced = (f"--replace={one}" for one in ("kai", "karpenter") if f"--without={one}" not in words)
    ended = dra("install", "--offline", *replaced, *words)
    assert (ended.code, ended.err) == (0, "")
    return [one for one in yaml.load_all(ended.out, yaml.CSafeLoader) if one]


def containers(objects):
    return [one["spec"]["template"]["spec"]["containers"][0] for one in objects if one["kind"] == "Deployment"]


def test_crds_come_first_then_the_rendered_chart() -> None:
    crds, operator = printed("--crds"), printed("--no-crds")

    assert [one["kind"] for one in crds] == [DEFINITION] * len(list(CRDS.glob("*.yaml")))
    assert operator == [one for one in yaml.load_all(OPERATOR.read_text(), yaml.CSafeLoader) if one]
    assert printed() == crds + operator


def test_without_the_operator_come_the_crds_the_policies_the_roles_of_users_and_the_namespace() -> None:
    name = "--set=DRA_SCHEDULER_NAME=other"
    whole = printed(name, "--no-all-devices")
    roles = {"dra-viewer", "dra-queue-reader", "dra-editor"}
    kept = [
        one
        for one in whole
        if one["kind"] in {DEFINITION, "Namespace"} or "Admission" in one["kind"] or one["metadata"]["name"] in roles
    ]
    # With --all-devices, guests would wait for no endpoint.
    next(one for one in kept if "paramRef" in one.get("spec", ()))["spec"].pop("paramRef")

    assert printed("--no-operator", name) == kept


@pytest.mark.parametrize(
    ("owners", "groups"),
    [
        (["kai"], {"dra-scheduler.dev", "karpenter.sh"}),
        (["karpenter"], {"dra-scheduler.dev", "kai.scheduler", "scheduling.run.ai"}),
        (["kai", "karpenter"], {"dra-scheduler.dev"}),
    ],
)
def test_the_crds_of_other_programs_are_left_out(owners, groups) -> None:
    assert {one["spec"]["group"] for one in printed("--crds", *(f"--without={one}" for one in owners))} == groups


@pytest.mark.parametrize(
    ("given", "used"),
    [
        ("example.com:5000/dra", f"example.com:5000/dra:{__version__}"),
        ("example.com/dra:mine", "example.com/dra:mine"),
        ("dra@sha256:0a", "dra@sha256:0a"),
    ],
)
def test_an_image_without_a_tag_gets_the_version(given, used) -> None:
    assert [one["image"] for one in containers(printed("--no-crds", "--image", given))] == [used] * 4


def test_a_setting_reaches_every_role_once() -> None:
    for container in containers(printed("--no-crds", "--set=DRA_SCHEDULER_NAME=a,b", "--set=DRA_EVICTION=off")):
        chosen = [one["value"] for one in container["env"] if one["name"] in {"DRA_SCHEDULER_NAME", "DRA_EVICTION"}]
        assert chosen == ["a,b", "off"]


def test_without_fractions_nothing_is_left_that_an_old_server_refuses() -> None:
    ended = dra("install", "--offline", "--no-crds", "--without=fractions")
    objects = list(yaml.safe_load_all(ended.out))

    policies = {(one["kind"], one["metadata"]["name"]) for one in objects if one["kind"].endswith("AdmissionPolicy")}
    names = ("jobs", "queues", "tenant-deletions", "tenant-neighbours", "tenants")
    assert policies == {("ValidatingAdmissionPolicy", f"dra-scheduler-{name}") for name in names}
    assert '"allDevices":true' not in str(objects)
    assert "can give out the same GPU" in ended.err


def test_another_namespace_is_named_everywhere_but_not_created() -> None:
    text = dra("install", "--offline", "--no-crds", "-n", "y").out

    assert "dra-scheduler-system" not in text
    assert "kind: Namespace" not in text
    # kubectl reads a bare y as true.
    assert "namespace: 'y'" in text


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("--set DRA_EVICTIONS=off", "did you mean DRA_EVICTION?"),
        ("--set DRA_EVICTION=never", "expected one of on, report, off"),
        ("--set eviction", "expected DRA_NAME=VALUE"),
        ("--set DRA_ROLES=binder", "is set by the manifests"),
        ("--set DRA_DEFAULT_QUEUE={}", "need the right to create queues"),
        ('--set DRA_DEFAULT_QUEUE={"gpus":{}}', "expected a Queue's spec.resources as JSON"),
        ("--crds --image x", "apply to the operator"),
        ("--no-operator --set DRA_EVICTION=off", "give dra-operator the rest"),
        ("--crds --tenants", "--tenants adds a policy"),
        ("--replace kai --without kai", "contradicts"),
        ("--offline", "CRDs of KAI or Karpenter might be replaced"),
        ("--offline --crds --without kai", "`--without karpenter` to leave them out, or `--replace karpenter`"),
        ("--all-devices --without fractions", "need the policy"),
        ("--all-devices --device-resource gpu", "expected an extended resource"),
        ("--all-devices --set DRA_OPT_IN={}", "set DRA_OPT_IN themselves"),
        ('--set DRA_OPT_IN={"alldevices":true}', "unknown field"),
        ("--own-nodes pool", "expected KEY=VALUE"),
        ("--own-nodes pool=a,b", "expected the key and value"),
        ("--own-taint pool=a", "expected a taint"),
        ("--own-taint pool:Never", "expected one of the effects"),
        ("--image=", "expected REPOSITORY[:TAG]"),
        ("-n My_Team", "expected the name of a namespace"),
        ("--sample nothing", "device-class"),
        ("--sample never-fits -n team", "give it to kubectl"),
    ],
)
def test_what_would_not_work_is_refused_before_anything_is_printed(words, said) -> None:
    ended = dra("install", *words.split())

    assert (ended.code, ended.out) == (2, "")
    assert said in ended.err


def test_without_any_kubeconfig_all_is_printed_with_a_warning(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "absent"))

    ended = dra("install", "--crds")

    assert (ended.code, ended.out) == (0, dra(*ALL_CRDS).out)
    assert "CRDs of KAI or Karpenter might be replaced" in ended.err
    assert dra("install", "--crds", f"--kubeconfig={tmp_path / 'misspelt'}")[:2] == (2, "")


def write_kubeconfig(path, port):
    config = {
        "current-context": "away",
        "contexts": [{"name": "away", "context": {"cluster": "away"}}],
        "clusters": [{"name": "away", "cluster": {"server": f"http://127.0.0.1:{port}"}}],
    }
    path.write_text(json.dumps(config))


@pytest.mark.parametrize("status", [403, 503, None])
def test_a_cluster_that_refuses_stops_only_a_command_that_names_it(tmp_path, monkeypatch, status) -> None:
    class Refusing(BaseHTTPRequestHandler):
        def do_GET(self):
            if status:
                self.send_error(status)

    with HTTPServer(("127.0.0.1", 0), Refusing) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        write_kubeconfig(tmp_path / "config", server.server_port)
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
        named, unnamed = dra("install", "--crds", "--context=away"), dra("install", "--crds")
        server.shutdown()

    assert (named.code, named.out, unnamed.code) == (2, "", 0)
    assert all("might be replaced" in one.err for one in (named, unnamed))


def test_a_named_cluster_that_does_not_answer_gets_no_crd_that_could_be_anothers(tmp_path, monkeypatch) -> None:
    write_kubeconfig(tmp_path / "away", free_port())
    words = ("install", "--crds", f"--kubeconfig={tmp_path / 'away'}")

    ended, only_ours = dra(*words), dra(*words, "--without=kai", "--without=karpenter")

    assert (ended.code, ended.out) == (2, "")
    assert "no answer from" in ended.err
    assert "`--without kai --without karpenter`" in ended.err
    assert (only_ours.code, "holdsets" in only_ours.out) == (0, True)

    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "away"))
    unnamed = dra("install", "--crds")
    assert (unnamed.code, unnamed.out) == (0, dra(*ALL_CRDS).out)
    assert "might be replaced" in unnamed.err


@pytest.mark.parametrize("name", samples())
def test_a_sample_is_objects_for_kubectl(name) -> None:
    objects = printed("--sample", name)

    assert objects
    assert all(one["metadata"]["name"] for one in objects)


def test_the_example_runs_one_gang_and_says_why_the_other_waits() -> None:
    ended = dra("simulate", "--example", "-o", "table")

    assert (ended.code, ended.err) == (0, "")
    assert "5 of 7 pods placed, 3 nodes, 8 of 10 devices allocated" in ended.out
    assert "PodGroup fine-tuning does not fit: there is room for 1 of 2 pods" in ended.out
    assert json.loads(dra("check", "-", text=dra("install", "--sample=example").out).out) == []


def test_the_edit_that_the_example_suggests_places_another_pod() -> None:
    edited = dra("install", "--sample=example").out.replace("minMember: 2", "minMember: 1")

    assert "6 of 7 pods placed" in dra("simulate", "-", "-o", "table", text=edited).out
