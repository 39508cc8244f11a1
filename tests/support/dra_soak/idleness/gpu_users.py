"""Decides when each bound pod works on its GPUs, and when the exporter misses one."""

from math import ceil, inf
from random import Random

from dra_histories.checker import events as ev
from dra_histories.checker.books import card
from dra_histories.manifests import DRIVER
from dra_soak.idleness.prometheus import SCRAPE_SECONDS, GpuTrack, Spans, VirtualPrometheus
from dra_soak.idleness.use_plans import UsePlan
from dra_soak.stored import devices_of


class GpuUsers:
    def __init__(self, world, prometheus: VirtualPrometheus, plan: UsePlan, seed: int) -> None:
        self._world, self._prometheus, self._plan, self._seed = world, prometheus, plan, seed
        self.tracks: dict[str, list[GpuTrack]] = {}
        """By the name of each pod that has GPUs."""
        prometheus.outages += plan.outages
        for one in plan.outages:
            said = f"Prometheus for {one.end - one.begin:g}s: {one.kind}"
            world.after(one.begin, world.note, ev.Acted("disturb", said))
        world.readers.append(self._see)

    def _see(self, event: ev.Event) -> None:
        if isinstance(event, ev.Bound) and (pod := self._world.pods[event.pod]).made.gpus:
            self.tracks[event.pod] = self._new_tracks(pod)
            self._prometheus.tracks += self.tracks[event.pod]
        elif isinstance(event, ev.Gone):
            for one in self.tracks.pop(event.pod, ()):
                one.end = self._world.now

    def _new_tracks(self, pod) -> list[GpuTrack]:
        world, made = self._world, pod.made
        claims = filter(None, world.stored.claims_of(world.stored.get("Pod", *pod.key)))
        devices = [(pool, name) for one in claims for driver, pool, name in devices_of(one) if driver == DRIVER]
        cards = [_of_device(*one) for one in devices] or [
            {"UUID": f"GPU-{made.pod}-{i}"} for i in range(ceil(made.gpus))
        ]
        names = {"exported_namespace": pod.key.namespace, "exported_pod": made.pod}
        fixed = dict(self._plan.fixed).get(made.workload)
        # The pods of a workload mostly work together.
        busy = self._busy(Random(f"use {self._seed} {made.workload}")) if fixed is None else [*fixed]
        tracks = [GpuTrack(one | names, world.now, busy=busy) for one in cards]
        dice = Random(f"use {self._seed} {made.pod} alone")
        if fixed is None and dice.random() < 0.15:
            tracks[-1].busy = self._busy(dice)
        # The sample of a shared card has the use of all its pods, or of none.
        if fixed is None and made.gpus >= 1 and dice.random() < 0.15:
            begin = world.now + dice.choice([0, 200, 400])
            tracks[-1].blind = [(begin, min(begin + dice.choice([40, 200, inf]), self._plan.until))]
        return tracks

    def _busy(self, dice: Random) -> Spans:
        """No span is so short that it falls between two samples. Whatever holds at the end lasts."""
        time, end, spans = self._world.now, self._plan.until, []
        if time > end or dice.random() < 0.25:
            return [(time, inf)]
        while time < end:
            spans.append((time, time + dice.choice([SCRAPE_SECONDS, SCRAPE_SECONDS, 100])))
            time = spans[-1][1] + dice.choice([150, 400, 600, inf, inf])
        return spans


def _of_device(pool: str, name: str) -> dict[str, str]:
    labels = {"UUID": f"GPU-{pool}-{card(name)}", "dra_pool_name": pool, "dra_device_name": name}
    return labels | ({"GPU_I_ID": name.rpartition("-")[2]} if name != card(name) else {})
