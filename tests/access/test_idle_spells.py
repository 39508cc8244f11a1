"""How far back a spell is followed, and at what cost. The real Prometheus is in `test_idle.py`."""

import asyncio
import re

import pytest
from hypothesis import given, strategies

from dra_access.gpu_use.held_gpus import GpuHolder, gpu_holders
from dra_access.gpu_use.idle_spells import GpuActivity, read_use
from dra_access.gpu_use.prometheus import GpuSeries, PrometheusError
from dra_prometheus.gpu_pods import decoded, gpu_pod
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.ids import DeviceID

NOW, HOUR, DAY = 1_800_000_000, 3_600, 86_400


class History:
    """Each card's function gives its value at a time, or None."""

    def __init__(self, *cards, fails_before=0) -> None:
        self.cards, self.fails_before, self.requests = cards, fails_before, 0

    async def __call__(self, first, last, step):
        self.requests += 1
        if first < self.fails_before:
            raise PrometheusError("slow", "too old")
        times = range(first, last + 1, step)
        return [
            GpuSeries({"UUID": f"GPU-{n}", "namespace": "team", "pod": "p"}, [(t, v) for t in times if (v := card(t))])
            for n, card in enumerate(self.cards)
        ]

    def read(self, started=NOW - 9 * DAY, now=NOW, look_back=7 * DAY, init_states=(), **more):
        pod = gpu_pod("p", started, len(self.cards))
        pod["status"]["initContainerStatuses"] = [{"state": one} for one in init_states]
        holders = gpu_holders([decoded(pod)], {}.get, ())
        try:
            read_use(self, holders, now, look_back=look_back, **more).send(None)
        except StopIteration as end:
            return end.value.pods["uid-p"], end.value.problem
        raise AssertionError("nothing here waits")


MINUTES = strategies.dictionaries(strategies.integers(0, 40), strategies.sampled_from([None, "1", "NaN", "-1", "x"]))


@given(strategies.lists(MINUTES.filter(lambda one: len(one) < 3), min_size=1, max_size=3), strategies.integers(0, 50))
def test_a_spell_is_the_longest_run_of_zeros_on_all_cards_since_the_start(cards, age) -> None:
    use, _ = History(*(lambda t, one=one: one.get((NOW - t) // 60, "0") for one in cards)).read(NOW - 60 * age)

    length = min([age - 1, *(minute for one in cards for minute in one)])
    if age >= 3 and length:
        assert (use.activity, use.since, use.until) == (GpuActivity.IDLE, NOW - 60 * (length - 1), NOW)
    else:
        assert use.activity is not GpuActivity.IDLE


@given(
    strategies.lists(MINUTES.filter(lambda one: len(one) < 9), min_size=1, max_size=2),
    strategies.integers(0, 3),
)
def test_a_spell_bridges_short_gaps_also_between_two_replies(cards, longest) -> None:
    history = History(*(lambda t, one=one: one.get((NOW - t) // 60, "0") if t < NOW else "0" for one in cards))
    use, _ = history.read(NOW - 60 * 52, longest_gap=60 * longest)

    marks = ({one.get(minute, "0") for one in cards} for minute in range(1, 51))
    steps = "".join("b" if "1" in one else "i" if one == {"0"} else "-" for one in marks)
    spell = re.match(f"(-{{0,{longest}}}i)*", steps)[0]
    assert (NOW - use.since, sum(end - begin for begin, end in use.gaps)) == (60 * len(spell), 60 * spell.count("-"))
    assert use.may_be_longer == steps[len(spell) :].startswith("-" * (longest + 1))


@pytest.mark.parametrize("fold", [str.lower, str.upper])
def test_the_case_of_labels_and_their_values_does_not_matter(fold) -> None:
    async def source(first, last, step):
        for labels, value in (
            ({"UUID": "GPU-ab", "exported_namespace": "team", "exported_pod": "plain", "pod_uid": "uid-plain"}, "0"),
            ({"UUID": "GPU-cd"}, "0"),
            ({"UUID": "GPU-ef", "GPU_I_ID": "1", "GPU_I_PROFILE": "1g.10gb", "namespace": "team", "pod": "mig"}, "0"),
            ({"UUID": "GPU-ef", "GPU_I_ID": "2"}, "90"),
        ):
            values = [(time, value) for time in range(first, last + 1, step)]
            found.append(GpuSeries({fold(name): fold(text) for name, text in labels.items()}, values))
        return found

    found, (plain, claiming, mig) = [], (decoded(gpu_pod(name, NOW - HOUR)) for name in ("plain", "claiming", "mig"))
    by_claim = GpuHolder(claiming, 0, {DeviceID("gpu.nvidia.com", "node-1", "gpu-0"): "GPU-cd"})
    holders = [GpuHolder(plain, 1, {}), by_claim, GpuHolder(mig, 1, {}, has_only_partitions=True)]

    uses = asyncio.run(read_use(source, holders, NOW, look_back=0)).pods.values()

    assert [(one.activity, *one.cards.values()) for one in uses] == [("idle", 1), ("idle", 1), ("idle", 1 / 7)]


def test_a_known_spell_is_continued_with_one_request() -> None:
    history = History(lambda _: "0")

    use, _ = history.read(known={"uid-p": (NOW - 8 * DAY, NOW - 300)})

    assert (use.since, use.may_be_longer, history.requests) == (NOW - 8 * DAY, False, 1)


def test_what_happened_since_an_old_proof_is_read() -> None:
    known = {"uid-p": (NOW - 8 * DAY, NOW - 2 * HOUR)}

    assert History(lambda _: "0").read(known=known)[0].since == NOW - 8 * DAY
    for between in ("80", None):
        history = History(lambda t, between=between: between if t == NOW - HOUR else "0")
        assert history.read(known=known)[0].since == NOW - HOUR + 60


def test_a_known_spell_from_before_the_start_is_not_continued() -> None:
    use, _ = History(lambda _: "0").read(NOW - HOUR, known={"uid-p": (NOW - DAY, NOW - 60)})

    assert use.since == NOW - HOUR + 120


def test_a_long_download_in_an_init_container_is_no_idleness() -> None:
    def after(seconds):
        ended = [{"terminated": {"finishedAt": one}} for one in (None, time_of(NOW - seconds))]
        return History(lambda _: "0").read(NOW - 3 * HOUR, init_states=[{"running": {}}, *ended])[0]

    assert after(30).activity is GpuActivity.STARTING
    assert after(HOUR).since == NOW - HOUR + 120


def test_use_in_the_unfinished_step_ends_the_spell() -> None:
    assert History(lambda t: "5" if t > NOW else "0").read(now=NOW + 20)[0].activity is GpuActivity.BUSY


def test_the_reading_ends_at_the_look_back_or_at_a_failure() -> None:
    whole, no_problem = History(lambda _: "0").read(look_back=2 * DAY)
    cut, problem = History(lambda _: "0", fails_before=NOW - HOUR).read()

    assert (whole.since, whole.may_be_longer, no_problem) == (NOW - 2 * DAY, True, None)
    assert (cut.since, cut.may_be_longer, problem.reason) == (NOW - 900, True, "slow")
