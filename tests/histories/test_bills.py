"""A history is billed twice: by the scheduler's daily meter, and from the table that `dra record` writes beside it."""

import json
from collections import Counter
from contextlib import ExitStack
from random import Random

import pytest

from dra_cases.command import dra
from dra_cases.sampling import sample_size
from dra_cli.commands.record.recorder import JobRecorder
from dra_cli.commands.record.table_file import recorded_table
from dra_cli.simulation.job_tables.job_parts import JOB_KINDS, read_part
from dra_cli.simulation.job_tables.pod_holdings import DEVICE_KINDS
from dra_histories.mixed_plans import FIRST_MIXED, plan_of
from dra_histories.model_plans import FIRST_MODELS
from dra_histories.play import play
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.device_usage import DailyUsageStatus
from dra_scheduling.queues.daily_hours import DailyMeter
from dra_scheduling.wire import write


def payer(queue):
    """The days list Kueue's jobs and guests under their manager, and a table under a ClusterQueue or the default."""
    return "others" if queue.startswith("~") or queue in {"all", "default-queue"} else queue


class TwoBills:
    """Looks at the world between its events. The recorder is started again now and then, without a gap."""

    def __init__(self, path, seed):
        self.path, self.files, self._random = path, ExitStack(), Random(seed)
        self._recorder = self._meter = self._now = None
        self._objects = {}

    def __call__(self, world):
        api, kinds = world.stage.api, (*JOB_KINDS, *DEVICE_KINDS)
        before, self._objects = self._objects, {key: one for key, one in api.objects.items() if key[0] in kinds}
        self._now, sample = seconds_of(time_of(api.time)), world.stage.cluster.charges.models_in_use()
        self._meter = self._meter or DailyMeter(DailyUsageStatus(), sample, self._now)
        self._meter.sample(sample, self._now)
        if self._recorder:
            changed = [key for key in before | self._objects if before.get(key) is not self._objects.get(key)]
            # Each kind has a watch of its own.
            self._random.shuffle(changed)
            self._recorder.confirm(self._now)
            self._recorder.take(map(self._change, changed), self._now)
        if self._recorder is None or self._random.random() < 0.02:
            self.stop()
            table = self.files.enter_context(recorded_table(self.path))
            self._recorder = JobRecorder(table, world.stage.cluster.charges.gpu, lambda _: None)
            self._recorder.resume(map(self._change, self._objects), self._now)

    def _change(self, key):
        value = self._objects.get(key)
        return *key, value and (read_part(write(value)) if key[0].__name__ == "BatchJob" else value)

    def stop(self):
        if self._recorder:
            self._recorder.confirm(self._now, is_last=True)
        self.files.close()

    def stored(self):
        """Yield each day with its seconds by queue and model."""
        while True:
            (day, is_over), seconds = self._meter.oldest(), Counter()
            for one in day.entries:
                seconds[payer(one.queue), one.model] += one.device_seconds
            yield day.since[:10], +seconds
            if not is_over:
                return
            self._meter.drop_oldest()


def bills_of(seed, path):
    bills = TwoBills(str(path), seed)
    with bills.files:
        play(plan_of(seed), bills)
        bills.stop()
    for day, stored in bills.stored():
        shown = dra("usage", "--jobs", str(path), "--since", "1d", "--until", day, "--by", "queue,model", "-o", "json")
        recorded = Counter()
        for one in json.loads(shown.out or "[]"):
            recorded[payer(one["queue"]), one["model"]] += one["gpuHours"] * 3600
        yield dict(recorded), stored


@pytest.mark.parametrize("first", [0, FIRST_MIXED, FIRST_MODELS])
def test_the_bill_of_a_recorded_table_is_the_stored_one(tmp_path, first):
    total = 0
    for seed in range(first, first + sample_size(8)):
        for recorded, stored in bills_of(seed, tmp_path / f"{seed}.csv"):
            assert recorded == pytest.approx(dict(stored), abs=0.1), f"seed {seed}"
            total += stored.total()

    assert total > 3600
