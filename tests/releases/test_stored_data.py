"""What each release wrote on a real server opens whole, and what a later one may write is not misread."""

import json
import zlib
from base64 import b64encode

import pytest
import yaml

from dra_cli.__main__ import main
from dra_releases.offers import RELEASES, having, opened
from dra_scheduling import LeadershipChanged, ObjectChanged, Scheduler
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.recording.replay import replay
from dra_scheduling.inventory.nominations import nominees_of, with_nominees
from dra_scheduling.jobs.sources.kai_podgroups import description_of, job_of_group
from dra_scheduling.model.metadata.format_versions import NOMINATED_PODS_VERSION, versioned
from dra_scheduling.model.metadata.workload_descriptions import DESCRIPTION_ANNOTATION
from dra_scheduling.nodeclaims.decision_annotations import DecisionRecord, record_of
from dra_scheduling.wire import read, write, write_value
from dra_scheduling.wire.carried_fields import CARRIED_ANNOTATION, with_carried_decision
from dra_scheduling.wire.guarded_fields import GUARD, GUARDED_ANNOTATION

each_release = pytest.mark.parametrize("release", RELEASES)
each_scenario = pytest.mark.parametrize("release", having("objects.json"))
NEWER = "expected format version 1, got 2: it needs a newer dra-scheduler"


def stored(kind, release="7b5b4c7d"):
    return [one for one in opened(release, "objects.json") if one["kind"] == kind]


def gang_request():
    return next(one for one in stored("BindRequest") if GUARDED_ANNOTATION in one["metadata"].get("annotations", {}))


def annotated(raw, name, text):
    return raw | {"metadata": raw["metadata"] | {"annotations": raw["metadata"].get("annotations", {}) | {name: text}}}


def newer(text):
    return json.dumps(json.loads(text) | {"formatVersion": 2})


def lost(old, new, path="$"):
    """Yield the paths at which `new` lacks or changes something of `old`."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from lost(value, new.get(key), f"{path}.{key}")
    elif isinstance(old, list) and isinstance(new, list | tuple) and len(old) == len(new):
        for number, pair in enumerate(zip(old, new, strict=True)):
            yield from lost(*pair, f"{path}[{number}]")
    elif isinstance(old, str) and isinstance(new, str) and old.startswith("{"):
        yield from lost(json.loads(old), json.loads(new), path)
    elif old != new:
        yield path


def simulated(tmp_path, capsys, dump):
    path = tmp_path / "dump.json"
    path.write_text(json.dumps(dump))
    return main(["simulate", str(path), "-o", "json"]), capsys.readouterr()


@each_scenario
def test_nothing_of_a_dump_is_lost_in_reading(release):
    items = yaml.safe_load(opened(release, "dump.yaml"))["items"]

    assert {"BindRequest", "NodeClaim", "ResourceClaim"} <= {one["kind"] for one in items}
    assert [path for one in items for path in lost(one, write(read(one)), one["kind"])] == []


@each_scenario
def test_stored_objects_mean_what_the_release_dumped_of_them(release):
    now = {one["metadata"]["uid"]: write(read(one)) for one in opened(release, "objects.json")}
    then = yaml.safe_load(opened(release, "dump.yaml"))["items"]

    assert [path for one in then for path in lost(one, now.get(one["metadata"]["uid"], one), one["kind"])] == []


@pytest.mark.parametrize("kind", ["HoldSet", "EvictionRecord", "DeviceUsage"])
@pytest.mark.parametrize("release", [one for one in having("objects.json") if one.endswith("/evictions")])
def test_nothing_of_the_schedulers_own_records_is_lost_in_reading(release, kind):
    (raw,) = stored(kind, release)
    part = "status" if kind == "DeviceUsage" else "spec"

    assert list(lost(raw[part], write(read(raw))[part])) == []


@pytest.mark.parametrize("release", having("groups.json"))
def test_a_group_still_says_which_pods_of_its_workload_come_later(release):
    (raw,) = opened(release, "groups.json")
    written = json.loads(raw["metadata"]["annotations"][DESCRIPTION_ANNOTATION])

    description = description_of(read(raw))

    assert written.pop("formatVersion") == 1
    assert list(lost(written, write_value(description))) == []
    assert [(one.name, one.after_ready) for one in description.parts if one.template] == [("workers", ("leader",))]


@each_release
def test_a_scheduler_carries_on_the_work_in_flight(release):
    objects = opened(release, "objects.json")
    now = max(seconds_of(one["metadata"]["creationTimestamp"]) for one in objects)
    scheduler = Scheduler()
    for one in objects:
        scheduler.observe(ObjectChanged(read(one)), now)
    scheduler.observe(LeadershipChanged(is_leading=True), now)

    decisions = [scheduler.decide(now + seconds) for seconds in (0, 5, 20)]

    assert [(one.assignments, one.node_claims) for one in decisions] == [((), ())] * 3
    assert scheduler.cluster.ledger.taken_count == 5


@pytest.mark.parametrize("release", having("recording.jsonl"))
def test_a_recording_is_decided_as_it_was(release):
    lines = opened(release, "recording.jsonl").splitlines(keepends=True)

    found = replay(lines)

    assert found.divergence is None
    assert found.decisions == sum("decide" in json.loads(line) for line in lines)


@each_release
def test_a_dump_opens_without_a_version_and_with_ours_but_not_with_a_newer_one(release, tmp_path, capsys):
    dump = yaml.safe_load(opened(release, "dump.yaml"))
    name = "dra-scheduler.dev/dump-version"

    code, plain = simulated(tmp_path, capsys, dump)
    assert (code, [one["pod"] for one in json.loads(plain.out)["pending"]]) == (0, ["default/never-fits"])
    assert simulated(tmp_path, capsys, annotated(dump, name, "1")) == (0, plain)
    code, refusal = simulated(tmp_path, capsys, annotated(dump, name, "2"))
    assert (code, refusal.err.count(NEWER), refusal.err.count(name)) == (2, 1, 1)


def test_a_dump_says_its_version(tmp_path, capsys):
    (path := tmp_path / "old.yaml").write_bytes(opened("7817166", "dump.yaml"))

    assert main(["dump", "-f", str(path), "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["metadata"]["annotations"]["dra-scheduler.dev/dump-version"] == "1"


def test_a_file_with_a_newer_annotation_is_refused(tmp_path, capsys):
    code, refusal = simulated(tmp_path, capsys, annotated(gang_request(), GUARDED_ANNOTATION, newer("{}")))

    assert (code, refusal.err.count(NEWER), refusal.err.count(GUARDED_ANNOTATION)) == (2, 1, 1)


def test_the_version_is_all_that_is_new_to_an_older_replica():
    request, claim = gang_request(), stored("NodeClaim")[0]
    was, now = (one["metadata"]["annotations"][GUARDED_ANNOTATION] for one in (request, write(read(request))))

    assert json.loads(now) == json.loads(was) | {"formatVersion": 1}
    assert with_nominees(read(claim), ()).metadata.annotations == claim["metadata"]["annotations"] | {
        NOMINATED_PODS_VERSION: "1"
    }


@pytest.mark.parametrize("place", [GUARDED_ANNOTATION, CARRIED_ANNOTATION, "packed"])
def test_a_newer_bind_request_keeps_its_devices_and_is_not_carried_out(place):
    raw = gang_request() if place != CARRIED_ANNOTATION else stored("BindRequest", "7817166")[-1]
    known = read(raw).spec
    raw = with_carried_decision(raw) if place == CARRIED_ANNOTATION else raw
    if place == "packed":
        text = newer(raw["metadata"]["annotations"].pop(GUARDED_ANNOTATION)).encode()
        opaque = {
            "driver": "dra-scheduler.dev",
            "parameters": {"guardedFields": b64encode(zlib.compress(text)).decode()},
        }
        config = [{"source": "FromClaim", "opaque": opaque}]
        raw["spec"]["resourceClaimAllocations"][-1]["allocation"] = {"devices": {"config": config}}
    else:
        raw = annotated(raw, place, newer(raw["metadata"]["annotations"][place]))

    spec = read(raw).spec

    assert [one.name for one in spec.resource_claim_allocations] == [
        *(one.name for one in known.resource_claim_allocations),
        GUARD,
    ]
    assert spec.extended_resource_claim_allocation == known.extended_resource_claim_allocation


@pytest.mark.parametrize("name", [DESCRIPTION_ANNOTATION, CARRIED_ANNOTATION])
def test_a_group_with_a_newer_annotation_says_so(name):
    (group,) = stored("PodGroup")

    assert job_of_group(read(annotated(group, name, versioned("{}")))).fault is None
    assert NEWER in job_of_group(read(annotated(group, name, newer("{}")))).fault.message


def test_newer_annotations_of_a_node_claim_are_not_acted_on():
    claim, name = stored("NodeClaim")[0], "dra-scheduler.dev/disruption"
    unversioned = '{"reason":"Empty","message":"","since":"2026-01-01T00:00:00Z","nodeClaims":["a"]}'
    record = DecisionRecord(reason="Empty", message="", since="2026-01-01T00:00:00Z", node_claims=("a",))

    found = [record_of(read(annotated(claim, name, text))) for text in (unversioned, record.text, newer(record.text))]

    assert found == [record, record, None]
    assert [len(nominees_of(read(annotated(claim, NOMINATED_PODS_VERSION, one)))) for one in "12"] == [1, 0]


@pytest.mark.parametrize("name", ["closed", "unfit"])
def test_dra_refuses_a_nodeclaim_with_a_newer_mark(tmp_path, capsys, name):
    claim = annotated(stored("NodeClaim")[0], f"dra-scheduler.dev/{name}", newer("{}"))

    code, printed = simulated(tmp_path, capsys, {"apiVersion": "v1", "kind": "List", "items": [claim]})

    assert (code, NEWER in printed.err) == (2, True)
