"""What a merge patch or a typo does to quotas. Nobody within a quota is evicted, and the condition says why."""

import json

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json, merged
from dra_cases.command import as_list, dra
from dra_cli.commands.doctor.job_checks import queue_findings
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION, Queue, QueueStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_status import figures_of, queue_status
from dra_scheduling.wire import read, write

H100, L4 = ({"name": name, "nodeSelector": {"model": name}} for name in ("h100", "l4"))


def entries(*listed: Json) -> Json:
    return {"deviceResources": list(listed)}


def gpus(**terms: float | None) -> Json:
    return {"resources": {"gpu": terms}}


LLM = entries({**H100, "quota": 3}, {**L4, "quota": 2})
BY_MODEL = {"llm": LLM, "vision": entries({"name": "h100", "quota": 1}, {"name": "l4", "quota": 0})}
PLAIN = {"llm": gpus(quota=5, limit=5), "vision": gpus(quota=1)}


def node(model: str, count: int) -> Json:
    status = {"allocatable": {"cpu": "64", "pods": "110", "nvidia.com/gpu": str(count)}}
    status["conditions"] = [{"type": "Ready", "status": "True"}]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": model, "labels": {"model": model}},
        "status": status,
    }


def queue(name: str, spec: Json) -> Json:
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def pod(name: str, on: str = "", **labels: str) -> Json:
    container = {"name": "main", "image": "x", "resources": {"limits": {"nvidia.com/gpu": 1}, "requests": {"cpu": 1}}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "uid": name, "labels": {"kai.scheduler/queue": name.partition("-")[0], **labels}},
        "spec": {"schedulerName": "dra-scheduler", "nodeName": on, "containers": [container]},
        "status": {"phase": "Running" if on else "Pending"},
    }


class Site:
    """A full cluster: llm uses three H100s and both L4s, and vision the fourth H100."""

    def __init__(self, specs: dict[str, Json], **labels: str) -> None:
        self.specs = dict(specs)
        running = [pod(f"llm-{at}", on, **labels) for at, on in enumerate(["h100"] * 3 + ["l4"] * 2)]
        queues = (queue(name, spec) for name, spec in specs.items())
        self._start(map(read, (node("h100", 4), node("l4", 2), *queues, *running, pod("vision-0", "h100"))), NOW)

    def _start(self, objects, now: float) -> None:
        self.played = SimulatedCluster(objects, DEFAULT_SETTINGS, (), time_of(now))
        self.played.run_for(1)

    def restart(self) -> None:
        self._start([read(write(one)) for one in self.objects], self.played.api.time)

    def patch(self, name: str, patch: Json) -> None:
        self.specs[name] = merged(self.specs.get(name, {}), patch)
        self.played.api.put(read(queue(name, self.specs[name])))
        self.played.run_for(1)

    def delete(self, name: str) -> None:
        self.played.api.remove(self.played.api.get(Queue, ObjectKey("", name)))
        self.played.run_for(1)

    def lost_to_vision(self) -> int:
        """How many pods llm loses within an hour in which vision wants every GPU."""
        for at in range(1, 6):
            self.played.api.put(read(pod(f"vision-{at}")))
        self.played.run_for(3600)
        return 5 - sum(one.metadata.name.startswith("llm") for one in self.played.api.of(Pod))

    @property
    def objects(self) -> list:
        return list(self.played.api.objects.values())

    @property
    def holds(self) -> list[str]:
        return sorted(name for stored in self.played.api.of(HoldSet) for name in stored.kept_queues)

    def status(self, name: str = "llm") -> QueueStatus:
        return queue_status(figures_of(self.played.cluster.shares.current(), name, (), {}), QueueStatus(), "")

    def valid(self, name: str = "llm") -> str:
        condition = self.status(name).conditions[0]
        return f"{condition.status} {condition.reason}"


UNDEFINED, OMITTED = "False DeviceResourceUndefined", "False QuotaOmitted"
MISTAKES = {
    "no nodeSelector": (BY_MODEL, entries({"name": "h100", "quota": 3}, {**L4, "quota": 2}), UNDEFINED),
    "only one entry": (BY_MODEL, entries({**H100, "quota": 3}), OMITTED),
    "only a limit": (BY_MODEL, entries({**H100, "limit": 3}, {**L4, "quota": 2}), OMITTED),
    "mistyped model": (BY_MODEL, entries({"name": "h10", "quota": 3}, {**L4, "quota": 2}), UNDEFINED),
    "mistyped key": (
        BY_MODEL,
        entries({**H100, "nodeSelector": {"modle": "h100"}, "quota": 3}, {**L4, "quota": 2}),
        "False ModelNotFound",
    ),
    "null entries": (BY_MODEL, {"deviceResources": None}, OMITTED),
    "null resources": (PLAIN, {"resources": None}, OMITTED),
    "null gpu": (PLAIN, {"resources": {"gpu": None}}, OMITTED),
    "null quota": (PLAIN, gpus(quota=None), OMITTED),
    "null quota and limit": (PLAIN, gpus(quota=None, limit=None), OMITTED),
    "CPUs for millicores": (PLAIN, {"resources": {"cpu": {"quota": 64}}}, "False AmountVerySmall"),
}


@pytest.mark.parametrize(("specs", "patch", "condition"), MISTAKES.values(), ids=MISTAKES)
def test_a_mistake_changes_no_quota_and_is_reported_until_it_is_corrected(specs, patch, condition) -> None:
    site = Site(specs)
    before = site.status().gpus

    site.patch("llm", patch)
    site.restart()

    assert (site.valid(), site.status().gpus) == (condition, before)
    assert site.lost_to_vision() == 0
    assert site.valid() == condition
    site.specs["llm"] = {}
    site.patch("llm", specs["llm"])
    assert (site.valid(), site.holds) == ("True Valid", [])


@pytest.mark.parametrize(
    ("specs", "patch", "lost"),
    [
        (PLAIN, gpus(quota=0), 2),
        (BY_MODEL, entries({**H100, "quota": 3}, {**L4, "quota": 0}), 1),
        (BY_MODEL, entries({"name": "h100", "quota": 1}), 1),
    ],
)
def test_a_written_cut_applies_at_once_even_beside_a_mistake(specs, patch, lost) -> None:
    site = Site(specs)

    site.patch("llm", patch)

    assert site.lost_to_vision() == lost


def test_a_second_mistake_does_not_undo_a_change_in_between() -> None:
    site = Site(BY_MODEL)

    site.patch("llm", entries({"name": "h100", "quota": 2}))
    site.patch("llm", entries({"name": "l4", "quota": 1}))
    site.restart()
    site.patch("llm", {"deviceResources": None})

    assert site.status().gpus.models == "h100=2,l4=1"


@pytest.mark.parametrize(
    "invalid", [{"maxRunTime": "soon"}, {"resources": {"cpu": {"quota": -5}}}, {"parentQueue": "nobody"}], ids=min
)
def test_a_quota_that_is_raised_while_the_queue_is_invalid_is_the_one_that_stays(invalid) -> None:
    site = Site({**PLAIN, "llm": gpus(quota=2, limit=5)})

    site.patch("llm", invalid)
    site.patch("llm", gpus(quota=5))
    site.patch("llm", gpus(quota=None))
    site.restart()

    assert site.lost_to_vision() == 0


def test_a_definition_outlasts_its_queue_until_another_one_has_it_without_a_typo() -> None:
    site = Site({**BY_MODEL, "llm": entries({"name": "h100", "quota": 3}, {**L4, "quota": 2}), "old": entries(H100)})

    site.delete("old")
    assert (site.lost_to_vision(), site.valid(), site.valid("vision")) == (0, UNDEFINED, UNDEFINED)
    site.restart()
    site.patch("new", entries({**H100, "nodeSelector": {"model": "h10"}}))
    assert (site.valid("new"), site.holds) == ("False ModelNotFound", ["definition h100"])
    site.patch("new", entries(H100))

    assert (site.valid(), site.holds) == ("True Valid", [])


def test_a_mistyped_name_beside_the_right_selector_voids_no_quota_of_another_queue() -> None:
    site = Site(BY_MODEL)

    site.patch("llm", entries({**H100, "name": "h10", "quota": 4}, {**L4, "quota": 2}))
    site.played.api.put(read(pod("llm-5")))
    site.played.run_for(3600)

    assert (site.played.evictions.done, site.valid(), site.status().gpus.quota) == ([], UNDEFINED, "5")


def test_entries_in_the_annotation_are_kept_too() -> None:
    site = Site(BY_MODEL)

    for listed in (LLM["deviceResources"], [{"name": "h100", "quota": 2}]):
        annotations = {DEVICE_QUOTAS_ANNOTATION: json.dumps(listed)}
        site.played.api.put(read(merged(queue("llm", {}), {"metadata": {"annotations": annotations}})))
        site.played.run_for(1)
    stored = site.played.api.of(HoldSet)
    site.restart()

    assert (site.status().gpus.models, site.played.api.of(HoldSet)) == ("h100=2,l4=2", stored)


def test_a_standby_that_saw_the_edit_keeps_the_definition_without_any_hold_set() -> None:
    site = Site(BY_MODEL)
    standby = Scheduler(DEFAULT_SETTINGS)
    for value in (*site.objects, read(queue("llm", entries({"name": "h100", "quota": 2})))):
        standby.observe(ObjectChanged(value), NOW)

    standby.observe(LeadershipChanged(is_leading=True), NOW)
    standby.decide(NOW)

    assert [standby.cluster.queues.terms("llm").allowance(name).quota / 10**9 for name in ("gpu", "l4")] == [4, 2]


def test_a_definition_in_the_hold_of_a_queue_as_release_0_32_stores_it_still_applies() -> None:
    site = Site(BY_MODEL)
    site.patch("llm", MISTAKES["mistyped key"][1])
    (stored,) = site.played.api.of(HoldSet)
    earlier = {"metadata": {"name": "llm", "annotations": {"unmatched-models": "h100"}}, "spec": LLM}
    holds = [{"kind": "queue-spec", "id": "llm", "node": "h100", "queue": earlier}]
    site.played.api.put(read(write(stored) | {"spec": {"holds": holds}}))
    site.restart()

    assert (site.valid(), site.holds) == ("False ModelNotFound", ["llm"])
    site.patch("llm", entries({"name": "h100", "quota": 3}, {**L4, "quota": 2}))
    assert (site.lost_to_vision(), site.holds) == (0, ["definition h100"])


BIG = {**H100, "name": "big"}
CHANGES = {
    "a definition moves": (
        BY_MODEL,
        {"llm": entries({"name": "h100", "quota": 3}, {**L4, "quota": 2}), "vision": entries({**H100, "quota": 1})},
    ),
    "a model is renamed": (
        BY_MODEL,
        {"llm": entries({**BIG, "quota": 3}, {**L4, "quota": 2}), "vision": entries({"name": "big", "quota": 1})},
    ),
    "from gpu to models": (PLAIN, {name: {**spec, "resources": None} for name, spec in BY_MODEL.items()}),
    "from models to gpu": (BY_MODEL, {name: {**spec, "deviceResources": None} for name, spec in PLAIN.items()}),
}


@pytest.mark.parametrize("order", [("llm", "vision"), ("vision", "llm")], ids="-".join)
@pytest.mark.parametrize(("specs", "patches"), CHANGES.values(), ids=CHANGES)
def test_a_change_of_several_queues_works_in_any_order_and_leaves_nothing_behind(specs, patches, order) -> None:
    site = Site(specs)

    site.patch(order[0], patches[order[0]])
    assert site.lost_to_vision() == 0
    site.patch(order[1], patches[order[1]])

    assert site.lost_to_vision() == 0
    assert (site.valid(), site.valid("vision"), site.holds) == ("True Valid", "True Valid", [])


@pytest.mark.parametrize("parent", [{}, {"parentQueue": "lab"}])
@pytest.mark.parametrize(("quota", "lost"), [(5, 0), (4, 1)])
def test_a_quota_of_an_unknown_name_keeps_as_many_gpus_from_others(parent, quota, lost) -> None:
    site = Site({"lab": {}, "llm": entries({"name": "h100", "quota": quota}) | parent, "vision": gpus(quota=6)})

    assert (site.lost_to_vision(), site.valid()) == (lost, UNDEFINED)


def test_a_job_that_waits_for_a_quota_of_an_unknown_name_is_told_so() -> None:
    site = Site({"llm": entries({"name": "h100", "quota": 5}), "vision": gpus(quota=6)})
    dump = as_list([*map(write, site.objects), pod("vision-1")])

    said = " ".join(dra("explain", "pod/vision-1", "-f", "-", text=dump).out.split())

    assert "queue llm has a quota of a name that no Queue defines" in said
    assert "correct that name" in said


def test_a_quota_of_an_unknown_name_keeps_replicas_protected() -> None:
    site = Site({**PLAIN, "llm": entries({"name": "h100", "quota": 4})}, **{"dra-scheduler.dev/serves": "true"})

    pods = (one for one in site.played.api.of(Pod) if one.metadata.name.startswith("llm"))
    assert sum(bool(site.played.cluster.charges.why_protected(one)) for one in pods) == 4


def test_a_gpu_quota_below_the_models_gets_a_warning_and_evicts_nobody() -> None:
    site = Site(BY_MODEL)

    site.patch("llm", gpus(quota=2))

    assert (site.valid(), site.lost_to_vision()) == ("True QuotaBelowModels", 0)


def test_an_entry_with_a_typo_can_be_removed() -> None:
    site = Site({**PLAIN, "llm": PLAIN["llm"] | entries({"name": "h10", "quota": 3})})

    site.patch("llm", {"deviceResources": None})

    assert (site.valid(), site.holds) == ("True Valid", [])


def test_the_commands_tell_of_a_mistake_in_a_dump() -> None:
    site = Site(BY_MODEL)
    site.patch("llm", entries({"name": "h100", "quota": 3}))
    dump = as_list(map(write, site.objects))

    said = [dra(*words, "-", text=dump).out for words in (("check",), ("queues", "-f"))]
    said.append(str(queue_findings(site.objects, frozenset({"dra-scheduler"}), None)))

    for text in (" ".join(one.split()) for one in said):
        assert "selectors for h100 any more; until one has, the earlier definition applies" in text
        assert "applies (nodeSelector model=h100)" in text
        assert "left out the l4 quota, which stays 2" in text
