"""The table of what tenants can write has every key that the code reads, and is right about those that it lets pass."""

import ast
import re
from importlib import import_module
from pathlib import Path

import msgspec
import pytest

import dra_scheduling
from dra_builders.groups import pod_group
from dra_builders.shorthand import merged
from dra_scenarios.offline import LibraryRun
from dra_scenarios.scenario import Scenario
from dra_scheduling.jobs.owners.job_labels import ANNOTATION_FIELDS, LABEL_FIELDS
from dra_scheduling.settings.tenant_inputs import TENANT_INPUTS, Guard, Where

ROOT = Path(dra_scheduling.__file__).parent
DECIDING = """
    jobs/**/* grouping/* charges/**/* queues/* cluster/**/* gangs/* victims/**/* disruption/do_not_disrupt
    cycle/evictions/* cycle/gang_health/* model/metadata/* model/namespaces model/claims model/crds/podgroups
    model/crds/kueue
"""
"""The modules that decide on jobs, charges and victims."""
QUALIFIED = re.compile(r"[a-z0-9-]+(\.[a-z0-9-]+)+/(?!v\d)[\w.-]+")
NOT_ON_WORKLOADS = re.compile(
    r"""
    (nvidia|google)\.com/.* | (node|topology)\.kubernetes\.io/.* | karpenter\.sh/(nodepool|initialized)
    | dra-scheduler\.dev/(maintenance-at|pod-group) | unmatched-models | kubernetes\.io/job-controller
    | .*/job-tracking | .*/delete-protection | later\ controller
    | dra-scheduler\.dev/(shard|inherited|own-usage|terms?|.*-version|[A-Z]\w+(Revoked|Requested)|LastWait)
    """,
    re.VERBOSE,
)
"""Resources, finalizers, conditions, what nodes have, and the operator's notes on its own objects and its stand-ins."""
METADATA = {"labels", "annotations", "notes"}


def _value(node, names):
    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return names.get(name)
        case ast.Attribute(inner, name):
            return getattr(_value(inner, names), name, None)
    return None


def _looked_up(node):
    match node:
        case (
            ast.Subscript(mapping, key)
            | ast.Call(ast.Attribute(mapping, "get"), [key, *_])
            | ast.Compare(key, [ast.In() | ast.NotIn()], [mapping])
        ):
            return key if {getattr(mapping, "attr", ""), getattr(mapping, "id", "")} & METADATA else None
    return None


def keys_in(source, names):
    """Return the qualified names that the code mentions, and all that it looks up in labels or annotations."""
    nodes = list(ast.walk(ast.parse(source)))
    mentioned = {one for node in nodes if isinstance(one := _value(node, names), str) and QUALIFIED.fullmatch(one)}
    return mentioned | {one for node in nodes if isinstance(one := _value(_looked_up(node), names), str) and one}


def test_the_table_has_every_key_that_the_code_reads():
    read = {*LABEL_FIELDS, *ANNOTATION_FIELDS}
    for path in (one for pattern in DECIDING.split() for one in ROOT.glob(f"{pattern}.py")):
        module = import_module(".".join(path.relative_to(ROOT.parent).with_suffix("").parts).removesuffix(".__init__"))
        read |= keys_in(path.read_text(), vars(module))
    listed = {key for one in TENANT_INPUTS for key in one.keys.split()}

    assert sorted(one for one in read - listed if not NOT_ON_WORKLOADS.fullmatch(one)) == [], "add each to the table"
    assert sorted(filter(QUALIFIED.fullmatch, listed - read)) == []


@pytest.mark.parametrize(
    "line", ['pod.metadata.labels.get("new")', "NEW in meta.annotations", "labels[NEW]", 'KEYS = ("example.com/new",)']
)
def test_a_new_key_is_found_however_it_is_read(line):
    assert [one.rpartition("/")[2] for one in keys_in(line, {"NEW": "new"})] == ["new"]


GRANTED = {"annotations": {"dra-scheduler.dev/granted": "preemptible", "dra-scheduler.dev/queue": "a"}}
WORKER = {"runs": "n1", "gpus": 4, "group": "g", "queue": "a", "priority": 0, "metadata": GRANTED}
VALUES = ("true", "false", "9", "head", "driver")
ROWS = [one for one in TENANT_INPUTS if one.check is Guard.SCHEDULER and one.place is not Where.FIELD]
"""`test_added_members.py` and `victims/last_resort.yaml` have the fields."""
PASSING = [(one.place, key) for one in ROWS for key in one.keys.split()]


def marks(place, key):
    if place is Where.OWNER:
        owner = {"apiVersion": "batch/v1" if key == "Job" else "apps/v1", "kind": key, "name": "x", "uid": "x"}
        return [{"ownerReferences": [owner | {"controller": True}]}]
    return [{"labels" if place is Where.LABEL else "annotations": {key: value}} for value in VALUES]


@pytest.mark.slow
@pytest.mark.parametrize(("place", "key"), PASSING, ids=[key for _, key in PASSING])
def test_what_the_policy_lets_pass_keeps_nothing_that_is_borrowed(place, key):
    for metadata in marks(place, key):
        # The API server lets no pod that was bound become a mirror.
        worker = WORKER if key.endswith("mirror") else merged(WORKER, {"metadata": metadata})
        extra = {"runs": "n1", "gpus": 0, "group": "g", "queue": "a", "priority": 0, "metadata": metadata}
        pods = {"w0": worker, "w1": worker, "lone": worker | {"group": None}, "extra": extra}
        world = {"nodes": {"n1": {"gpus": 12}}, "quotas": {"a": 1, "b": 11}, "groups": {"g": {"min": 3, "queue": "a"}}}
        steps = {"": {"pods": {"new": {"gpus": 11, "queue": "b"}}, "seconds": 40}}
        scenario = msgspec.convert({"name": "", "world": merged(world, {"pods": pods}), "steps": steps}, Scenario)

        assert LibraryRun(scenario).play(scenario.steps[""]).bound == ["new@n1"], metadata


@pytest.mark.parametrize(
    "group",
    [
        None,
        {"spec": {"minMember": 99}},
        {"spec": {"preemptibility": "non-preemptible"}},
        {"spec": {"preemptibility": "semi-preemptible"}},
        {"spec": {"priorityClassName": "high"}},
        {"metadata": {"annotations": {"kai.scheduler/last-start-timestamp": "2999-01-01T00:00:00Z"}}},
        {"metadata": {"deletionTimestamp": "2020-01-01T00:00:00Z", "finalizers": ["example.com/kept"]}},
    ],
    ids=str,
)
def test_a_tenant_keeps_nothing_that_is_borrowed_by_deleting_or_replacing_its_group(group):
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 1000}
    objects = {"high": high, "g": merged(pod_group("g", {"min": 2, "queue": "a"}), group)} if group else {}
    quotas = {"a": {"quota": 1, "spec": {"reclaimMinRuntime": "10s"}}, "b": 7}
    world = {"nodes": {"n1": {"gpus": 8}}, "quotas": quotas, "objects": objects, "pods": {"w0": WORKER, "w1": WORKER}}
    steps = {"": {"pods": {"new": {"gpus": 7, "queue": "b"}}, "seconds": 40}}
    scenario = msgspec.convert({"name": "", "world": world, "steps": steps}, Scenario)

    assert LibraryRun(scenario).play(scenario.steps[""]).bound == ["new@n1"]
