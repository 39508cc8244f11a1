"""Queues with a maximum idle time, and workloads whose GPUs go idle, wake, or are measured no more."""

from math import floor, inf
from random import Random

from dra_histories.checker import events as ev
from dra_histories.manifests import START
from dra_histories.plans import RIVAL, Plan, Step
from dra_scheduling.model.metadata.gpu_idle import IdleSpell, with_idle_spell
from dra_scheduling.model.pods import Pod

FIRST_IDLE = 14_000_000
IDLE, IDLE_IN_PART, WAKE, BLIND = VERBS = "idle", "idle in part", "wake", "lose the metrics of"
RENEWAL_SECONDS, PROOF_SECONDS = 300, 900


def with_idleness(plan: Plan, seed: int) -> Plan:
    """Return the plan with further steps, by dice of their own."""
    dice, end = Random(f"idle {seed}"), int(max((one.time for one in plan.steps), default=0))
    limit, rivals = dice.choice([10, 40, 200]), {one.name for one in plan.wishes if one.source == RIVAL}
    queues = tuple(one._replace(max_idle_time=limit) if dice.random() < 0.7 else one for one in plan.queues)
    steps = list(plan.steps)
    for step in (one for one in plan.steps if one.verb == "submit" and one.target not in rivals):
        time = step.time + dice.choice([2, 8, 60])
        for _ in range(dice.choice([0, 1, 1, 2])):
            steps.append(Step(time, dice.choice([IDLE, IDLE, IDLE, IDLE_IN_PART]), step.target))
            time = dice.randint(int(time) + 1, max(end, int(time)) + 100)
            steps += dice.choice([[], [], [Step(time, WAKE, step.target)], [Step(time, BLIND, step.target)]])
            time += dice.choice([5, 100])
    if queues and dice.random() < 0.2:
        fields = (("max_idle_time", dice.choice([None, limit // 2, limit * 5])),)
        steps.append(Step(dice.randint(1, end + 1), "edit", dice.choice(queues).name, fields=fields))
    return plan._replace(queues=queues, steps=tuple(sorted(steps, key=lambda one: one.time)))


class IdleKeeper:
    """Plays the writer of the condition. It measures services too."""

    def __init__(self, world) -> None:
        self._world = world
        self._spells: dict[object, IdleSpell] = {}
        self.renewals = 0

    def act(self, verb: str, workload) -> None:
        world = self._world
        pods = [one for one in workload.pods if one.node and one.is_active and one.made.gpus]
        world.note(ev.Acted(verb, workload.name))
        for pod in pods[: 1 if verb == IDLE_IN_PART else None]:
            if verb == WAKE:
                self._spells.pop(pod, None)
                self._write(pod, None)
                world.note(ev.Idles(pod.made.pod, inf, inf))
            elif verb == BLIND:
                if spell := self._spells.pop(pod, None):
                    world.note(ev.Idles(pod.made.pod, spell.since - START, spell.proved - START + PROOF_SECONDS))
            elif pod not in self._spells and world.stage.api.get(Pod, pod.key).status.start_time:
                since = floor(world.stage.api.time)
                self._spells[pod] = IdleSpell(since, since)
                world.note(ev.Idles(pod.made.pod, since - START, inf))
                self._prove(pod, since)

    def _prove(self, pod, since: float) -> None:
        if pod.is_active and pod in self._spells and self._spells[pod].since == since:
            self._spells[pod] = IdleSpell(since, floor(self._world.stage.api.time))
            self._write(pod, self._spells[pod])
            self.renewals += 1
            self._world.after(RENEWAL_SECONDS, lambda: self._prove(pod, since))

    def _write(self, pod, spell: IdleSpell | None) -> None:
        api = self._world.stage.api
        api.put(with_idle_spell(api.get(Pod, pod.key), spell))
