"""A record knows the jobs of other namespaces by an alias, and one of an earlier release by their names."""

import pytest

from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.eviction_records import EvictedFor, EvictionRecord, EvictionRecordSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.victims.eviction_backoff import record_alias, was_evicted_for, with_beneficiary

NOW = 1_000_000.0
FIRST, SECOND, THIRD = (ObjectKey(namespace, "job-train-0a1b2c3d") for namespace in "abc")


def cluster_with(uid: str = "1") -> Cluster:
    cluster = Cluster()
    for name in "abc":
        cluster.apply(Namespace(ObjectMeta(name=name, uid=name + uid)))
    return cluster


@pytest.mark.parametrize("forms", [(record_alias,) * 2, (record_alias, None), (None, record_alias)])
def test_a_loop_is_followed_through_other_namespaces(forms):
    cluster = cluster_with()
    for key, other, form in zip((FIRST, SECOND), (SECOND, THIRD), forms, strict=True):
        entry = EvictedFor(record=form(cluster, other) if form else str(other), time=time_of(NOW))
        spec = EvictionRecordSpec(evicted_for=(entry,))
        cluster.apply(EvictionRecord(ObjectMeta(name=key.name, namespace=key.namespace), spec))

    assert [was_evicted_for(cluster, FIRST, key, NOW) for key in (FIRST, SECOND, THIRD)] == [False, True, True]


def test_an_alias_takes_the_place_of_the_name_that_an_earlier_release_has_stored():
    cluster = cluster_with()
    older, latest = EvictedFor(record=str(SECOND)), EvictedFor(record=record_alias(cluster, SECOND))

    assert with_beneficiary(cluster, EvictionRecordSpec(evicted_for=(older,)), latest).evicted_for == (latest,)


def test_an_alias_cannot_be_worked_out_from_the_names_alone():
    assert record_alias(cluster_with("1"), SECOND) != record_alias(cluster_with("2"), SECOND)
