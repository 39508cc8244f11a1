"""The clusters with traits are sane, and comparable with the plain one."""

from collections import Counter

import pytest
from msgspec.structs import replace

from dra_bench import backlog_mixes
from dra_bench.backlog import Backlog, BacklogPlay
from dra_bench.backlog_mixes import ALL_TRAITS, EVERYTHING
from dra_bench.backlog_traits.trait import Mix, Trait
from dra_bench.backlog_workload import GPUS, WAITING, BacklogWorkload, shapes_of
from dra_soak.replica import Replica

SMALLER = EVERYTHING["everything-200"].scaled(36)


def mix_of(row: backlog_mixes.MixRow) -> Mix:
    return Mix(BacklogWorkload(row.backlog.nodes, row.backlog.waiting, shapes_of(None), 0), row.traits)


@pytest.mark.parametrize("row", [SMALLER, SMALLER.plain], ids=["everything", "plain"])
def test_a_cluster_is_full_and_has_the_nodes_and_waiting_jobs_of_its_name(row):
    mix = mix_of(row)
    jobs = list(mix.jobs())

    assert Counter(raw["kind"] for raw in mix.cluster())["Node"] == row.nodes
    assert sum(not job.places for job in jobs) == row.waiting
    assert sum(job.cards * len(job.places) for job in jobs) > 0.9 * GPUS * row.nodes


def test_traits_change_no_draw_of_the_workload():
    mixed, plain = mix_of(SMALLER._replace(totals=False)), mix_of(SMALLER.plain)

    assert [replace(job, terms={}, labels={}) for job in mixed.jobs() if not job.part] == list(plain.jobs())
    assert mixed.workload.arrival(Counter()) == plain.workload.arrival(Counter())


class Turnover(Trait):
    """The running jobs end at once. A gang and a service wait."""

    def jobs(self):
        job = replace(self.workload.another("", self.dice, WAITING), pods=2, gpus=1, millicores=100, mib=100)
        yield replace(job, name="gang", rack="required", is_service=False)
        yield replace(job, name="service", rack="", is_service=True)

    def shaped(self, job, *, is_owed):
        return replace(job, seconds=0, age=0) if job.places else job


def test_in_the_cluster_with_everything_a_job_of_each_kind_comes_to_run():
    play = BacklogPlay(Backlog(4, 3), 0, replica=Replica, traits=(Turnover, *ALL_TRAITS))
    play.site.begin()
    play.site.loop.advance(1)
    play.others.start()
    play.scheduler.start()
    play.site.loop.advance(15)

    pods = [pod for pod in play.site.stored.of("Pod").values() if "resourceClaims" in pod["spec"]]
    assert {pod["status"]["phase"] for pod in pods} == {"Running"}
    assert {pod["metadata"]["name"].partition("-")[0] for pod in pods} == {"job", "gang", "service", "mig", "share"}
    assert {"nodeSelector", "topologySpreadConstraints", "volumes"} <= {term for pod in pods for term in pod["spec"]}
    assert play.scheduler.failures + play.others.failures == []
