"""Bad queues get a condition that says why, and other queues do not suffer."""

from functools import reduce
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from dra_cases.queue_tables import nano, queue, table_of, tree_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION, DeviceQuota, FairSharing, Queue, QueueStatus
from dra_scheduling.queues.queue_status import figures_of, queue_status
from dra_scheduling.wire import write_value

QUEUE_CRD = Path(__file__).parents[3] / "crds/scheduling.run.ai_queues.yaml"
FPGA = DeviceQuota("fpga", ("fpga",), quota=2)


def annotated(text: str) -> Queue:
    return replace(queue("q"), metadata=ObjectMeta(name="q", annotations={DEVICE_QUOTAS_ANNOTATION: text}))


def chain(top: str, length: int) -> list[Queue]:
    return [queue(f"{top}/c0"), *(queue(f"c{n}/c{n + 1}") for n in range(length)), queue(f"c{length}/q")]


PROBLEMS = {
    "False ParentCycle: cycle: q": [queue("q/q")],
    "False ParentCycle: cycle: a, b": [queue("a/b"), queue("b/a"), queue("a/q")],
    "False ParentCycle: and 9996 more": chain("q", 9998),
    "False TooDeep: at most 16 levels": chain("", 15),
    "False ParentNotFound: the parent of a, queue gone, does not exist": [queue("gone/a"), queue("a/q")],
    "False ParentInvalid: its ancestor a": [queue("a", -2), queue("a/q")],
    "False InvalidSpec: gpu.quota: expected -1 (unlimited) or at least 0, got -0.5": [queue("q", -0.5)],
    "False InvalidSpec: got nan": [queue("q", limit=float("nan"))],
    "False InvalidSpec: overQuotaWeight": [queue("q", weight=-1)],
    "False InvalidSpec: reclaimMinRuntime: expected a duration": [queue("q", reclaim_min_runtime="1d")],
    "False InvalidSpec: stopPolicy: expected None, Hold or": [queue("q", stop_policy="hold")],
    "False InvalidSpec: fairSharing: expected": [queue("q", fair_sharing=FairSharing("Label"))],
    "False InvalidSpec: maxIdleTime: expected a duration": [queue("q", max_idle_time="0s")],
    "False InvalidSpec: defaultRunTime: expected a duration": [queue("q", default_run_time="1d")],
    "False InvalidSpec: maxRunTime: expected a duration of at least 1s": [queue("q", max_run_time="0")],
    "False InvalidSpec: expected a JSON list": [annotated("fpga=2")],
    "False InvalidSpec: unknown field `limits`": [annotated('[{"name": "fpga", "limits": 1}]')],
    "False InvalidSpec: belong in spec.resources": [annotated('[{"name": "cpu"}]')],
    "False InvalidSpec: fpga is listed twice": [queue("q", device_resources=(FPGA, FPGA))],
    "True LimitBelowQuota: omit it for none": [queue("q", 2, limit=0)],
    "True LimitAboveParent: its parent a (2)": [queue("a", limit=2), queue("a/q", limit=3)],
    "True ChildrenAboveParent: add up to 4": [queue("q", 3), queue("q/a", 2), queue("q/b", 2)],
    "False DeviceResourceUndefined: for fpga": [annotated('[{"name": "fpga"}]')],
    "True DeviceClassNotFound: DeviceClass x": [annotated('[{"name": "fpga", "deviceClasses": ["x"]}]')],
    "True DeviceResourceConflict: an older queue": [
        queue("q", device_resources=(FPGA,)),
        queue("a", device_resources=(replace(FPGA, counter="slices"),)),
    ],
    "True Valid: ": [queue("q", 1e300, 1e300)],
}


@pytest.mark.parametrize("expected", PROBLEMS)
def test_a_problem_is_a_condition_of_that_queue_alone(expected: str) -> None:
    tree = tree_of(queue("good"), *PROBLEMS[expected])
    table = table_of(tree, 8, {}, {"good": 8} if tree.refusal("q") is None else {"good": 8, "q": 8})

    valid, orphan, _ = queue_status(figures_of(table, "q", ["fpga"], {}), QueueStatus(), "").conditions

    head, _, text = expected.partition(": ")
    refusal = tree.refusal("q")
    assert f"{valid.status} {valid.reason}" == head
    assert text in valid.message
    assert orphan.is_true == ("ParentNotFound" in head)
    assert (refusal is None) == (valid.is_true or valid.reason == "DeviceResourceUndefined")
    assert (tree.refusal("good"), table.fair_share("good")["gpu"]) == (None, nano(8)["gpu"])


def test_the_annotation_means_the_same_as_the_field() -> None:
    field = tree_of(queue("q", device_resources=(FPGA,)))
    annotation = tree_of(annotated('[{"name": "fpga", "deviceClasses": ["fpga"], "quota": 2}]'))

    assert annotation.terms("q").allowances == field.terms("q").allowances
    assert annotation.device_resources == field.device_resources != {}


@pytest.mark.parametrize(
    ("preemptor", "victim", "seconds"),
    [("x", "y", 10), ("y", "x", 60), ("z", "y", 60), ("y", "z", 0), ("y", "y", 120), ("x", "x", 0), ("x", "gone", 0)],
)
def test_the_minimum_runtime_is_looked_up_where_the_paths_part(preemptor: str, victim: str, seconds: int) -> None:
    """X7 of KAI's tables."""
    tree = tree_of(
        queue("a", reclaim_min_runtime="1m", preempt_min_runtime="2m"),
        queue("a/x", preempt_min_runtime="0s"),
        queue("a/y", reclaim_min_runtime="10s"),
        queue("b"),
        queue("b/z", reclaim_min_runtime="1h"),
    )

    assert tree.min_runtime(preemptor, victim) == seconds


def test_the_strictest_stop_policy_and_maximum_hold_and_otherwise_the_nearest_value() -> None:
    by_user, by_namespace = FairSharing("Label", "user"), FairSharing("Namespace")
    tree = tree_of(
        queue("a", stop_policy="Hold", fair_sharing=by_user, default_run_time="2m", max_run_time="5m"),
        queue("a/x", stop_policy="None", fair_sharing=by_namespace, default_run_time="3m", max_run_time="1h"),
        queue("a/y", stop_policy="HoldAndDrain", max_run_time="1m"),
        queue("b"),
    )

    assert {name: tree.paused[name].name for name in "axyb" if name in tree.paused} == {"a": "a", "x": "a", "y": "y"}
    assert [*map(tree.fair_sharing, "xyb")] == [by_namespace, by_user, None]
    assert [*map(tree.max_run_time, "xyb")] == [(300, "a"), (60, "y"), None]
    assert [*map(tree.default_run_time, "xyb")] == [180, 60, None]


def test_the_columns_of_kubectl_show_decimals_beside_exact_quantities() -> None:
    figures = figures_of(table_of(tree_of(queue("q")), 8, {}, {}), "q", [], {})
    figures = replace(figures, fair_share={"gpu": 13_494_140_625}, allocated={"gpu": 250_000_000}, requested={"gpu": 1})
    (version,) = yaml.safe_load(QUEUE_CRD.read_text())["spec"]["versions"]
    paths = {one["name"]: one["jsonPath"].split(".")[2:] for one in version["additionalPrinterColumns"]}

    status = write_value(queue_status(figures, QueueStatus(), ""))

    shown = [reduce(dict.get, paths[name], status) for name in ("Fair-Share", "Allocated", "Requested")]
    assert shown == ["13.49", "0.25", "0.01"]
    assert status["fairShare"] == {"gpu": "13494140625n"}
