"""A Queue with only a quota is whole, and a written 0 stays 0."""

import copy

import msgspec
import pytest

from dra_cases.queue_tables import table_of, tree_of
from dra_scheduling.model.crds.queues import QueueResource, QueueStatus
from dra_scheduling.queues.amounts import INFINITE
from dra_scheduling.queues.queue_spec import limit_of
from dra_scheduling.queues.queue_status import figures_of, queue_status
from dra_scheduling.queues.queue_warnings import queue_warnings
from dra_scheduling.wire import read, write

H100 = {"name": "h100", "nodeSelector": {"model": "h100"}, "quota": 8}


def raw_queue(name, parent="", models=(), **resources):
    spec = {"parentQueue": parent, "resources": resources, "deviceResources": list(models)}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def queue(*names, **fields):
    """A Queue that has been written and read again, as by a dump, a recording or a hold."""
    return read(write(read(raw_queue(*names, **fields))))


@pytest.mark.parametrize("resource", ["gpu", "cpu", "memory"])
@pytest.mark.parametrize(
    ("written", "limit"),
    [({"quota": 4}, INFINITE), ({"quota": -1}, INFINITE), ({"quota": 4, "limit": 0}, 0), ({"quota": 0}, 0), ({}, 0)],
)
def test_an_omitted_limit_is_none_beside_a_quota(resource, written, limit):
    assert tree_of(queue("q", **{resource: written})).terms("q").allowance(resource).limit == limit


@pytest.mark.parametrize(
    ("resources", "model", "limit"),
    [
        ({"cpu": {"quota": 8000}}, H100, INFINITE),
        ({"gpu": {"overQuotaWeight": 2}}, H100, INFINITE),
        ({"gpu": {"limit": 0}}, H100, 0),
        ({}, H100 | {"quota": 0}, 0),
        ({}, {"name": "fpga", "deviceClasses": ["fpga"], "quota": 8}, 0),
    ],
)
def test_a_quota_of_a_model_is_one_of_gpus(resources, model, limit):
    assert tree_of(queue("q", models=[model], **resources)).terms("q").allowance("gpu").limit == limit


@pytest.mark.parametrize(
    ("other", "weight", "parent", "share"),
    [
        ("b", {}, "", 8),
        ("b", {"overQuotaWeight": 3}, "", 4),
        ("b", {"overQuotaWeight": 0}, "", 12),
        ("default-queue", {"overQuotaWeight": 1}, "", 8),
        ("b", {"overQuotaWeight": 3}, "top", 8),
    ],
)
def test_an_omitted_weight_is_1_unless_a_sibling_has_chosen_one(other, weight, parent, share):
    queues = queue("a", gpu={"quota": 4}), queue(other, parent, gpu={"quota": 4} | weight)
    tree = tree_of(*queues, *([queue(parent, gpu={"quota": 4})] if parent else []))

    assert table_of(tree, 16, {}, {"a": 16, other: 16}).fair_share("a")["gpu"] == share * 10**9
    assert [one.reason for one in queue_warnings(tree, "a", ())] == ["WeightOmitted"] * (share == 4)


def test_a_mistyped_number_leaves_the_omitted_ones_as_they_were():
    tree = tree_of(queue("a", gpu={"quota": -4, "overQuotaWeight": -1}), queue("b", gpu={"quota": 4}))
    tree.keep("a", queue("a", gpu={"quota": 4}))

    assert {tree.terms(name).allowance("gpu") for name in "ab"} == {(4 * 10**9, INFINITE, 10**9)}


@pytest.mark.parametrize(
    ("fields", "shown"),
    [
        ({"gpu": {"quota": 12}}, ("12", "unlimited", "")),
        ({"gpu": {}}, ("0", "0", "")),
        ({"models": [H100, H100 | {"name": "a100", "quota": 4}]}, ("12", "unlimited", "a100=4,h100=8")),
    ],
)
def test_kubectl_shows_the_terms_in_force(fields, shown):
    figures = figures_of(table_of(tree_of(queue("q", **fields)), 16, {}, {}), "q", [], {})

    gpus = queue_status(figures, QueueStatus(), "").gpus

    assert (gpus.quota, gpus.limit, gpus.models) == shown


def test_programs_read_omitted_numbers_as_0_and_they_stay_omitted():
    terms = copy.deepcopy(QueueResource(quota=4))
    again = msgspec.json.decode(msgspec.json.encode(terms), type=QueueResource)

    assert (terms.limit + 1, terms.over_quota_weight * 2) == (1, 0)
    assert [limit_of(one) for one in (terms, again, QueueResource(quota=4, limit=0.0))] == [-1, -1, 0]
