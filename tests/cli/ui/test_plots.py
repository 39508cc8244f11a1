"""The overview's plots of use and waiting jobs."""

import re

import pytest

from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.ui.plots.queue_history import MOST_PERIODS, WAITING_JOBS, QueueHistory, Series, sample_of
from dra_cli.ui.plots.stacked_plots import stacked_plots
from dra_cli.ui.queue_marks import COLOURS, QueueMarks
from dra_cli.ui.site_thread import SiteThread
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

DAY = 86_400


def plots_of(*samples):
    history = QueueHistory(None)
    for now, amounts in samples:
        history.add(now, {Series(queue, "team", "gpu"): amount for queue, amount in amounts.items()})
    return history, stacked_plots(history, lambda _: True)


def test_the_latest_figures_are_those_of_the_queues_and_follow_the_filters() -> None:
    site = site_of_files("--example")
    assert 'id="plots"' not in site.get("/").html
    site.snapshot.kept(QueueHistory).add(1.0, sample_of(site.snapshot))

    def latest(plot, query=""):
        card = site.get(f"/?{query}").html.partition(f'id="plot-{plot}"')[2].partition("</section>")[0]
        return {name: float(amount) for name, amount in re.findall(r"([\w-]+)</a> <strong>(.*?)<", card)}

    charges, used = site.snapshot.cluster.charges, latest("gpu")
    assert len(used) > 3
    assert used == pytest.approx({name: charges.charged(name)["gpu"] / 1e9 for name in used}, abs=0.01)
    assert sum(latest("waiting-jobs", "queue=research").values()) == 9
    assert sum(latest("waiting-jobs", "namespace=vision").values()) == 4


def test_bands_are_stacked_and_a_time_without_samples_is_a_gap() -> None:
    _, (plot, _) = plots_of((0, {"a": 1, "b": 1}), (10, {"a": 3, "b": 1}), (90, {"b": 4}), (119, {"b": 4}))

    assert plot.amounts == ["4", "2", "0"]
    assert [(band.queue, band.latest) for band in plot.bands] == [("a", "0"), ("b", "4")]
    assert plot.bands[1].path == "M0 50.0V25.0H252V50.0H0ZM756 100.0V0.0H1000V100.0H756Z"


def test_a_month_takes_no_more_room_than_an_hour_and_keeps_its_beginning() -> None:
    history, (plot, _) = plots_of(*((now, {"a": 8 if now < DAY else 2}) for now in range(0, 30 * DAY, 600)))

    means = [sum(one.sums.values()) / one.count for _, one in sorted(history.periods.items())]
    assert MOST_PERIODS / 2 <= len(means) <= MOST_PERIODS
    assert (means[0], means[-1], plot.age) == (8, 2, "29d")


def test_the_smallest_of_many_queues_are_one_band() -> None:
    _, (plot, _) = plots_of((0, {f"q{size:02}": size for size in range(1, 11)}))

    assert [(band.queue, band.latest) for band in plot.bands[-2:]] == [("q10", "10"), (None, "6")]


def test_a_live_view_takes_samples_while_no_page_is_open() -> None:
    site, pod = site_of_objects([]), read(waiting_pod("first"))
    site.is_live = True
    thread = SiteThread(site, sample_seconds=0.01)
    thread.apply(())
    history = site.snapshot.kept(QueueHistory)

    thread.apply([(Pod, pod.key, pod)])

    try:
        wait_until(lambda: [one.measure for one in history.latest] == [WAITING_JOBS], "a sample")
    finally:
        site.is_live = False


def test_a_band_without_a_queue_gets_a_colour_after_those_of_the_queues() -> None:
    marks = QueueMarks(["a", "b"])

    bands = [("b", 0), ("gone", 1), ("", COLOURS - 2), (None, 3)]
    assert [marks.colour_of(*one) for one in bands] == ["q1", "q3", "q0", "q-none"]


def test_guests_have_one_colour_in_every_plot_and_table() -> None:
    marks = QueueMarks(["a", "b"])

    assert {marks.colour_of("~guests", index) for index in range(3)} == {marks("~guests").colour} == {"q-guests"}


def half_used(*more):
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}}
    node["status"] = {"allocatable": {"cpu": "8", "pods": "9", "nvidia.com/gpu": "16"}}

    def pod(name, gpus, **spec):
        containers = [{"name": "t", "image": "x", "resources": {"limits": {"nvidia.com/gpu": gpus}}}]
        metadata = {"name": name, "namespace": "team", "uid": name, "creationTimestamp": "2020-01-01T00:00:00Z"}
        spec |= {"schedulerName": "dra-scheduler", "containers": containers}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}

    site = site_of_objects(list(map(read, (node, pod("runs", "8", nodeName="n"), pod("waits", "9"), *more))))
    site.snapshot.kept(QueueHistory).add(1.0, sample_of(site.snapshot))
    return site


@pytest.mark.parametrize("queues", [[], ["default-queue"]])
def test_half_a_cluster_in_use_fills_half_of_the_plot_unless_it_is_filtered(queues) -> None:
    site = half_used(
        *({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": q}} for q in queues)
    )

    html = site.get("/").html

    assert 'd="M0 100.0V50.0H1000V100.0H0Z"' in html
    assert html.count('<path class="capacity" d="M0 0.0H1000"') == 1
    assert "capacity</span> <strong>16<" in html
    assert 'class="capacity"' not in site.get("/?namespace=team").html


def test_the_longest_wait_has_its_time() -> None:
    assert re.search(r'"Longest wait"><time [^>]+>\d+\w+</time> · <a [^>]+>waits<', half_used().get("/").html)
