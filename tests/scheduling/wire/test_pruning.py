"""Which fields are noted as unknown, and that no field of a supported API is."""

import json
import re
from typing import get_args

import msgspec
import pytest

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, other_group
from dra_cli.manifests.unknown_fields import FIELDS
from dra_controlplane.schema_fields import VERSIONS, fields_of, module_folder
from dra_scheduling.basics.features import DEFAULT_FEATURES, features_named
from dra_scheduling.basics.unknown_fields import unknown_fields_in
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.model.base import StrictValue
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.queue_spec import terms_of
from dra_scheduling.wire import InvalidObjectError, read, write
from dra_scheduling.wire.faults import is_struct
from dra_scheduling.wire.objects import read_list

API, KAI = "resource.k8s.io/v1", "scheduling.run.ai/v2alpha2"


def manifest(kind, api=API, uid="", **spec):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": "x", "uid": uid}, "spec": spec}


def noted(raw):
    return unknown_fields_in(read(raw), DEFAULT_FEATURES)


def lacking(model, name, types):
    """Yield the fields of a schema's type that would be unknown in the model."""
    for inner in get_args(model):
        yield from lacking(inner, name, types)
    if is_struct(model):
        known = {one.encode_name: one.type for one in msgspec.structs.fields(model)}
        for field, inner in types.get(name.lstrip("[]{}"), {}).items():
            if field in known:
                yield from lacking(known[field], inner, types)
            elif issubclass(model, StrictValue):
                yield field


def lacking_in(kinds, types):
    served = ((one.model, kinds.get(f"{api} {one.name}", "")) for one in REGISTRY for api in one.api_versions)
    return {field for model, name in served for field in lacking(model, name, types)}


REFUSED = {"extendedResourceRequest", "valueFrom", "consumptionPolicy"}
"""Alpha in Kubernetes 1.38, and never set by default."""


def test_of_the_shipped_schema_only_a_planted_field_is_unknown():
    schema = json.loads(FIELDS.read_text())
    schema["types"]["io.k8s.api.resource.v1.DeviceTaint"]["planted"] = "string"

    assert lacking_in(**schema) - REFUSED == {"planted"}


@pytest.mark.tools
@pytest.mark.parametrize("version", VERSIONS)
def test_the_alpha_and_beta_groups_of_kubernetes_have_no_unknown_field(version):
    module = module_folder(version)
    files = (one.name.removesuffix("_openapi.json") for one in (module / "api/openapi-spec/v3").iterdir())
    kinds, types = fields_of(module, [one for one in files if re.match(r"apis__(scheduling|resource)\..*__v", one)])

    assert any(one.endswith(" PodGroup") for one in kinds)
    assert lacking_in(kinds, types) <= REFUSED


@pytest.mark.parametrize(
    "raw",
    [
        other_group(COSCHEDULING_API, "g", minMember=1, minResources={"cpu": 1}, scheduleTimeoutSeconds=9),
        other_group(
            VOLCANO_API,
            "g",
            minMember=1,
            minTaskMember={"a": 1},
            queue="q",
            priorityClassName="p",
            minResources={"cpu": "1"},
            networkTopology={"mode": "soft", "highestTierAllowed": 1, "highestTierName": "rack"},
            subGroupPolicy=[{"name": "a", "subGroupSize": 2}],
        ),
        other_group(VOLCANO_API, "g", topologyAffinity={"podGroupAntiAffinity": {"required": [], "preferred": None}}),
        other_group(KAI, "g", parallelism=1, completions=1, backoffLimit=6),
        manifest("DeviceTaintRule", taint={"key": "k"}, deviceSelector={"all": True}),
        manifest("Pod", "v1", future=1, containers=[{"name": "c", "future": 1}]),
        manifest("Node", "v1", taints=[{"key": "k", "future": 1}]),
        manifest("ResourceClaim") | {"status": {"allocation": {"nodeSelector": {"future": 1}}}},
        manifest("DeviceClass", config=[{"opaque": {"driver": "d", "parameters": {"future": 1}}}]),
    ],
)
def test_these_raise_no_alarm(raw):
    assert noted(raw) == []


def test_msgspec_itself_ignores_the_field_that_wire_notes():
    raw = manifest("Pod", "v1", tolerations=[{"key": "k", "future": 1}])
    value = read(raw)

    assert value.spec.unknown_fields == ("Pod.spec.tolerations.future",)
    assert read_list(type(value), json.dumps({"metadata": {}, "items": [raw]}).encode()) is None
    assert msgspec.convert(raw, type(value)).spec.tolerations == value.spec.tolerations


def test_a_slice_keeps_its_devices_and_its_other_counters():
    counters = {"link": {"valueFrom": {"capacityName": "speed"}}, "ports": {"value": "1"}}
    devices = [{"name": name, "consumesCounters": [{"counterSet": "s", "counters": counters}]} for name in "ab"]
    raw = manifest("ResourceSlice", driver="d", pool={"name": "p"}, nodeName="n", devices=devices)

    value = read(raw)

    assert noted(raw) == ["ResourceSlice.spec.devices.consumesCounters.counters.valueFrom"]
    assert [[*one.consumes_counters[0].counters] for one in value.spec.devices] == [["ports"], ["ports"]]
    assert read(write(value)) == value
    assert read_list(ResourceSlice, json.dumps({"metadata": {}, "items": [raw]}).encode()) is None


def test_a_new_kind_of_request_is_a_mistake_unless_a_server_has_stored_it():
    spec = {"devices": {"requests": [{"name": "r", "allOf": {}}]}}

    assert noted(manifest("ResourceClaimTemplate", uid="u", spec=spec)) == ["ResourceClaim.spec.devices.requests.allOf"]
    with pytest.raises(InvalidObjectError, match="expected exactly one of"):
        read(manifest("ResourceClaim", **spec))


@pytest.mark.parametrize("name", ["", "color", "Pod.spec.tolerations[0].color"])
def test_a_gate_that_can_match_no_field_is_refused(name):
    with pytest.raises(ValueError, match=r"expected ignore:KIND\.spec\.FIELD"):
        features_named(f"ignore:{name}=true")


def test_a_toleration_of_the_opt_in_setting_may_have_other_keys():
    assert opt_in_terms_of('{"tolerations":[{"key":"k","note":1}]}') == opt_in_terms_of('{"tolerations":[{"key":"k"}]}')
    with pytest.raises(ValueError, match="unknown field `note`"):
        opt_in_terms_of('{"note":1}')


def test_a_queue_keeps_an_annotated_quota_whose_selector_has_other_keys():
    text = json.dumps(
        [
            {
                "name": "h100",
                "quota": 2,
                "deviceClasses": ["c"],
                "selectors": [{"cel": {"expression": "true", "note": 1}}],
            }
        ]
    )
    queue = manifest("Queue", "scheduling.run.ai/v2")
    queue["metadata"]["annotations"] = {DEVICE_QUOTAS_ANNOTATION: text}

    assert terms_of(read(queue)).allowance("h100").quota == 2 * 10**9
