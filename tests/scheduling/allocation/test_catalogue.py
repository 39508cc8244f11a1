"""Small worlds of one node, each with what its claims must get: see `catalogue/README.md` for how they are written."""

from pathlib import Path

import pytest

from dra_builders.shorthand import LABELS, Json, claim_of, classes_of, held_claims, ledger_of, slice_of, taint
from dra_cases.case_files import load_yaml
from dra_scheduling.allocation.allocator import allocate
from dra_scheduling.allocation.claims.requests import ParsedClaim, parse_claim
from dra_scheduling.allocation.outcomes import Allocated, Impossible
from dra_scheduling.allocation.results import with_share_ids
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.refusals import Refusal, fold
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.model.claims import AllocationResult, DeviceRequestAllocationResult
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.node_selectors import NodeSelector
from dra_scheduling.wire.objects import read_as, write_value

FOLDER = Path(__file__).with_name("catalogue")
CASES: dict[str, Json] = {
    f"{path.stem}: {case['name']}": case
    for path in sorted(FOLDER.glob("*.yaml"))
    for case in load_yaml(path.read_text())
}


def pools_of(case: Json, features: Features) -> PoolIndex:
    pools = PoolIndex(features)
    for number, written in enumerate(case.get("slices", [])):
        node = written.get("node", "n1")
        pool = node if isinstance(node, str) else written.get("name", f"s{number}")
        pools.apply(slice_of(number, {"node": node, "pool": pool, **written}))
    for number, (text, selector) in enumerate(case.get("rules", [])):
        raw = {"metadata": {"name": f"rule-{number}"}, "spec": {"taint": taint(text), "deviceSelector": selector}}
        pools.apply_rule(read_as(DeviceTaintRule, raw))
    return pools


def solve(case: Json) -> Allocated | str:
    features = Features.of(case.get("features", {}))
    claims = []
    for number, written in enumerate(case.get("claims", [["r0"]])):
        parsed = parse_claim(f"c{number}", claim_of(f"c{number}", written).spec, classes_of(case), features)
        if isinstance(parsed, Refusal):
            return f"refused: {parsed.message}"
        assert isinstance(parsed, ParsedClaim)
        claims.append(parsed)
    node = NodePlace(case.get("node", "n1"), {LABELS["zone"]: case.get("zone", "z1")})
    found = allocate(claims, node, pools_of(case, features), ledger_of(held_claims(case.get("taken", []))))
    if isinstance(found, Allocated):
        return found
    assert isinstance(found, Impossible)
    return fold([found.refusal])[0].message


def result_text(result: DeviceRequestAllocationResult) -> str:
    words = [result.request, result.device]
    words += ["admin"] if result.admin_access else []
    words += ["shared"] if result.share_id is not None else []
    words += [f"{name}={amount}" for name, amount in result.consumed_capacity.items()]
    words += [f"tolerates:{one.key}" for one in result.tolerations]
    return " ".join([*words, *result.binding_conditions, *result.binding_failure_conditions])


def config_text(allocation: AllocationResult) -> list[str]:
    return [
        " ".join([entry.source, str(write_value(entry)["opaque"]["parameters"]["is"]), *entry.requests])  # type: ignore[index]
        for entry in allocation.devices.config
    ]


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_claims_get_what_they_must(case: Json) -> None:
    found = solve(case)
    if isinstance(found, str):
        assert "gives" not in case, found
        assert case["says"] in found
        return
    assert "says" not in case, found
    allocations = [with_share_ids(value, f"uid-{number}") for number, value in enumerate(found.allocations)]
    assert [[result_text(result) for result in value.devices.results] for value in allocations] == case["gives"]
    if "config" in case:
        assert [config_text(value) for value in allocations] == case["config"]
    if "reach" in case:
        expected = [None if each is None else read_as(NodeSelector, each) for each in case["reach"]]
        assert [value.node_selector for value in allocations] == expected
    assert found.steps <= case.get("steps", 100)


def test_shuffled_slices_and_claims_of_other_pods_change_nothing() -> None:
    for case in CASES.values():
        mirrored = {**case, "taken": case.get("taken", [])[::-1]}
        named = [{"name": f"s{number}", **each} for number, each in enumerate(case.get("slices", []))]
        mirrored["slices"] = named[::-1]
        assert solve(mirrored) == solve({**case, "slices": named}), case["name"]
