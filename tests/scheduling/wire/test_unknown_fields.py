"""New pods wait for a field that this release does not know, running ones stay, and all commands name it."""

import json
from collections import Counter
from types import SimpleNamespace

import pytest

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, in_group, other_group
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.foreign_site import ForeignSite
from dra_cli.commands.doctor.crd_checks import check_fields
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import GPU, manifest
from dra_operator.settings import Settings
from dra_scheduling.basics.features import features_named
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import read, write

API, KAI, GROUPS = "resource.k8s.io/v1", "scheduling.run.ai/v2alpha2", "scheduling.k8s.io/v1alpha3"
BASIC = {"schedulingPolicy": {"basic": {}}}
SHARE = {"extendedResourceRequest": {"capacity": {"requests": {"memory": "10Gi"}}}}
OF_KAI = {"annotations": {"pod-group-name": "g"}}


def extend(site, kind, spec):
    """Add fields to all objects of a kind, and return the metadata and spec of a pod that depends on them."""
    site.put(*(read(merged(write(one), {"spec": spec})) for one in site.objects if type(one) is kind))
    return None, {}


def claim(site, **more):
    request = {"name": "r", "exactly": {"deviceClassName": site.cluster.classes.serving(GPU).name, **more}}
    site.save(manifest(API, "ResourceClaim", "c", None, spec={"devices": {"requests": [request]}}))
    return None, {"gpus": 0, "resourceClaims": [{"name": "c", "resourceClaimName": "c"}]}


def group(site, api, **spec):
    site.save(other_group(api, "g", **spec))
    if api == GROUPS:
        return None, {"schedulingGroup": {"podGroupName": "g"}}
    return OF_KAI if api == KAI else in_group(api, "g"), {}


def child(site):
    site.save(manifest(GROUPS, "CompositePodGroup", "top", None, spec=BASIC))
    return group(site, GROUPS, parentCompositePodGroupName="top", ofChild=1, **BASIC)


def apart(site, how):
    return group(site, VOLCANO_API, topologyAffinity={"podGroupAntiAffinity": {how: [{"topologyTier": 1}]}})


CASES = {
    "DeviceClass.spec.extendedResourceRequest": lambda site: extend(site, DeviceClass, SHARE),
    "DeviceClass.spec.future": lambda site: extend(site, DeviceClass, {"future": 1}) and claim(site),
    "ResourceSlice.spec.pool.future": lambda site: extend(site, ResourceSlice, {"pool": {"future": 1}}),
    "ResourceClaim.spec.devices.requests.exactly.future": lambda site: claim(site, future=1),
    "Pod.spec.affinity.future": lambda _: (None, {"affinity": {"future": {}}}),
    "Pod.spec.tolerations.future": lambda _: (None, {"tolerations": [{"operator": "Exists", "future": False}]}),
    "PodGroup.spec.topologyAffinity.podGroupAntiAffinity.required": lambda site: apart(site, "required"),
    "PodGroup.spec.ofCoscheduling": lambda site: group(site, COSCHEDULING_API, ofCoscheduling=1),
    "PodGroup.spec.ofKai": lambda site: group(site, KAI, ofKai=1),
    "PodGroup.spec.ofKubernetes": lambda site: group(site, GROUPS, ofKubernetes=1, **BASIC),
    "PodGroup.spec.ofChild": child,
}


def submit(site, case):
    metadata, spec = case(site)
    site.pods("new", metadata, priority=90, **spec)
    return site


def remove_fields(site):
    for kind in {type(one) for one in site.objects if "unknownFields" in write(one).get("spec", ())}:
        extend(site, kind, {"unknownFields": []})


def as_text(site):
    return as_list(map(write, site.objects))


@pytest.mark.parametrize("gpus", [1, 2])
@pytest.mark.parametrize("field", CASES)
def test_the_pod_waits_with_the_name_of_the_field_and_evicts_nobody(field, gpus):
    site = ForeignSite(gpus, queues=[QueueSet("default-queue", 2)])
    site.pods("old")
    site.run()

    assert (submit(site, CASES[field]).run(300).keys(), site.victims) == ({"old"}, set())
    assert f"has the unknown field {field.partition('.')[2]}" in site.reasons["new"]
    assert {one.holder for one in site.cluster.ledger.held.values()} == {"special claim of uid-old"}


@pytest.mark.parametrize("field", CASES)
def test_commands_name_the_field_of_a_dump_until_it_is_accepted(field):
    dump, gate = dra("dump", "-f", "-", text=as_text(submit(ForeignSite(1), CASES[field]))).out, f"ignore:{field}=true"

    for command in (("check", "-"), ("explain", "pod/new", "-f", "-"), ("simulate", "-")):
        assert gate in dra(*command, text=dump).out, command
        accepted = dra(*command, "--feature-gates", gate, text=dump)
        assert (accepted.code, "unknown" in accepted.out) == (0, False), accepted


@pytest.mark.parametrize("field", CASES)
def test_check_names_the_field_once_for_each_object(field):
    found = json.loads(dra("check", "-", "-o", "json", text=as_text(submit(ForeignSite(1), CASES[field]))).out)

    assert set(Counter(one["object"] for one in found if f"ignore:{field}=" in one["message"]).values()) == {1}


@pytest.mark.parametrize("field", CASES)
async def test_the_doctor_names_the_field_until_it_is_accepted(field):
    objects, gate = submit(ForeignSite(1), CASES[field]).objects, f"ignore:{field}=true"
    cluster = ExaminedCluster(SimpleNamespace(objects=lambda kind: [one for one in objects if type(one) is kind]))

    for gates, expected in (("", [gate]), (gate, [])):
        settings = Settings(feature_gates=features_named(gates))
        found = await check_fields(cluster, Installation(deployments=(), local=settings, is_expected=True))
        assert [one.remedy.split()[-1] for one in found] == expected


@pytest.mark.parametrize("field", [one for one in CASES if not one.startswith(("Pod.", "ResourceClaim."))])
def test_the_pod_starts_once_the_field_is_removed(field):
    site = submit(ForeignSite(1), CASES[field])
    assert not site.run()

    remove_fields(site)

    assert site.run().keys() == {"new"}


@pytest.mark.parametrize("field", [one for one in CASES if not one.startswith("ResourceSlice.")])
def test_a_refused_pod_claims_no_share(field):
    site = submit(ForeignSite(1, queues=[QueueSet("default-queue", 0)]), CASES[field])
    assert not site.cluster.charges.claimed("default-queue").get("gpu")

    if field.startswith(("PodGroup.", "DeviceClass.")):
        remove_fields(site)
        assert site.cluster.charges.claimed("default-queue").get("gpu")


def running_gang():
    site = ForeignSite(2, queues=[QueueSet("default-queue", 0)])
    group(site, KAI, minMember=2, queue="default-queue")
    site.pods("a b", OF_KAI)
    assert len(site.run()) == 2
    return site


@pytest.mark.parametrize("field", [one for one in CASES if not one.startswith("PodGroup.")])
def test_a_gang_is_not_stale_while_its_replacement_waits_for_a_field(field):
    site = running_gang()
    _, spec = CASES[field](site)
    site.end("b")
    site.pods("new", OF_KAI, **spec)

    assert (site.run(200).keys(), site.victims) == ({"a"}, set())

    site.end("new")
    site.run(30)
    assert not site.victims
    site.run(60)
    assert site.victims == {"a"}


def test_a_closed_pool_on_a_node_that_the_replacement_cannot_use_spares_no_gang():
    site = running_gang()
    CASES["ResourceSlice.spec.pool.future"](site)
    site.end("b")
    site.pods("new", OF_KAI, nodeSelector={"other": "node"})

    site.run(90)

    assert site.victims == {"a"}


def test_a_closed_pool_shrinks_no_fair_share():
    site = ForeignSite(2, 2, queues=[QueueSet("a", 0), QueueSet("b", 0)])
    for name in ("old", "other"):
        site.pods(name, {"labels": {"kai.scheduler/queue": "a"}})
    (used,) = set(site.run().values())
    (idle,) = (one for one in site.objects if isinstance(one, ResourceSlice) and one.spec.node_name != used)
    site.put(read(merged(write(idle), {"spec": {"future": 1}})))
    site.pods("new", {"labels": {"kai.scheduler/queue": "b"}})

    assert (site.run(900).keys(), site.victims) == ({"old", "other"}, set())

    site.remove(idle)
    site.run(900)
    assert len(site.victims) == 1


def test_long_names_do_not_push_the_field_out_of_the_message():
    site, name = ForeignSite(1), "ip-10-120-130-140.eu-central-1.compute.internal"
    (piece,) = (one for one in site.objects if isinstance(one, ResourceSlice))
    device = {"name": "a", "consumesCounters": [{"counterSet": "s", "counters": {"c": {"valueFrom": {}}}}]}
    changes = {"metadata": {"name": f"{name}-gpu.nvidia.com"}, "spec": {"pool": {"name": name}, "devices": [device]}}
    site.remove(piece)
    site.put(read(merged(write(piece), changes)))
    site.pods("new")

    assert not site.run()
    assert "spec.devices.consumesCounters.counters.valueFrom" in site.reasons["new"]


def test_a_preference_only_warns():
    site = submit(ForeignSite(1), lambda site: apart(site, "preferred"))

    assert "podGroupAntiAffinity.preferred" in dra("check", "-", text=as_text(site)).out
    assert site.run().keys() == {"new"}


def test_a_claim_does_not_depend_on_what_the_class_says_of_extended_resources():
    site = ForeignSite(1)
    extend(site, DeviceClass, SHARE)

    assert submit(site, claim).run().keys() == {"new"}


def test_a_simulation_does_not_call_a_refused_field_ignored():
    spec = {"containers": [{"name": "c"}], "tolerations": [{"operator": "Exists", "future": 1}], "other": 1}

    out = dra("simulate", "-", "-o", "table", text=json.dumps(manifest("v1", "Pod", "p", None, spec=spec))).out

    assert "Ignored 1 unknown field (see dra check): $.spec.other" in out


@pytest.mark.parametrize("more", [{}, {"future": 1}])
def test_a_taint_rule_keeps_new_pods_away_but_makes_no_pod_faulty(more):
    site, spec = ForeignSite(2), {"taint": {"key": "broken", "effect": "NoSchedule"}, "deviceSelector": more}
    site.pods("old")
    site.run()
    site.put(read({"apiVersion": API, "kind": "DeviceTaintRule", "metadata": {"name": "r"}, "spec": spec}))
    site.pods("new")

    assert site.run().keys() == {"old"}
    assert ("unknown field spec.deviceSelector.future" in site.reasons["new"]) == bool(more)
    assert bool(site.cluster.faults.of(site.find(Pod, "old"))) != bool(more)
