"""A world while it is drawn: a small cluster that borrowers fill, and then teams that want their quotas."""

from collections import Counter
from random import Random

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import INFERENCE, PLACEHOLDER, TRAIN, Plan, Rival, Step, Wish

FILL, EDIT, WAIT, LAST, CLAIM = range(5)
"""The phases: work arrives, is edited, jobs wait until they reserve, things happen at the last moment, teams claim."""
TEAM = "a"
"""The queue that mostly stays idle until it claims."""
RESERVING_SECONDS = 960
REST_SECONDS = 300.0


class Draft:
    """`free` and `used` are only what the wishes would come to. The scheduler decides what runs where."""

    def __init__(self, dice: Random) -> None:
        self.dice = dice
        sizes = dice.choice([(4,), (8,), (4, 4), (4, 4), (4, 4), (2, 4), (2, 2, 4), (4, 4, 4)])
        self.nodes = [NodeSet(f"n{index}", size) for index, size in enumerate(sizes)]
        self.free = capacity = sum(sizes)
        quotas = {TEAM: dice.randint(1, capacity * 3 // 4)}
        for name in dice.choice(["b", "b", "bc"]):
            left = capacity - sum(quotas.values())
            quotas[name] = dice.choice([left, left, dice.randint(0, left), dice.randint(0, left), 0])
        self.queues = {name: QueueSet(name, quota) for name, quota in quotas.items()}
        self.teams = [*quotas]
        self.used = Counter[str]()
        self.wishes: list[Wish] = []
        self.rival: Rival | None = None
        self.least_age = 0
        """Seconds for which the first work has to run before the claims."""
        self._steps: list[tuple[int, Step]] = []

    def lender(self) -> str:
        """Return the queue for some first work."""
        return TEAM if self.dice.random() < 0.15 else self.dice.choice(self.teams[1:])

    def quota_left(self, queue: str) -> int:
        return self.queues[queue].quota - self.used[queue] if queue in self.teams else 0

    def shape(self, most: int, pods: tuple[int, ...] = (1,)) -> dict[str, int]:
        """Return a number of pods and the GPUs of each, which come to at most so many if that is possible."""
        largest = max(one.gpus for one in self.nodes)
        shapes = [(size, gpus) for size in pods for gpus in (1, 1, 2, 2, 3, 4) if gpus <= largest]
        fitting = [one for one in shapes if one[0] * one[1] <= most] or [(min(pods), 1)]
        return dict(zip(("size", "gpus"), self.dice.choice(fitting), strict=True))

    def add(self, wish: Wish, phase: int = FILL) -> Wish:
        """Return the wish under a name of its own, and submit it."""
        wish = wish._replace(name=f"{wish.name}{len(self.wishes)}")
        self.wishes.append(wish)
        self.act(phase, "submit", wish.name)
        if phase != WAIT:
            self.count(wish, wish.gpus * wish.size * wish.copies)
        return wish

    def count(self, wish: Wish, gpus: int) -> None:
        self.free -= gpus
        self.used[wish.queue] += gpus

    def act(self, phase: int, verb: str, target: str = "", number: int = 0, **fields) -> None:
        self._steps.append((phase, Step(0, verb, target, number, tuple(fields.items()))))

    def edit(self, queue: str, **fields) -> None:
        self.queues[queue] = self.queues[queue]._replace(**fields)

    def change(self, wish: Wish, **fields) -> None:
        self.wishes[self.wishes.index(wish)] = wish._replace(**fields)

    def plan(self) -> Plan:
        dice, steps, time = self.dice, [], 0
        waits = RESERVING_SECONDS * any(phase == WAIT for phase, _ in self._steps)
        ages = {WAIT: max(dice.choice([30, 30, 7200 * (self.free >= 0)]), self.least_age), LAST: waits}
        for phase in range(CLAIM + 1):
            time += ages.get(phase, 0)
            own = [step for its, step in self._steps if its == phase]
            for step in dice.sample(own, len(own)) if phase in {FILL, CLAIM} else own:
                time += dice.choice([0, 3, 20, 100] if phase == CLAIM else [5, 10])
                steps.append(step._replace(time=time))
        parts = self.nodes, sorted(self.queues.values(), key=lambda one: bool(one.parent)), self.wishes, steps
        classes = TRAIN, INFERENCE, PLACEHOLDER
        terms = {"has_brake": True, "rival": self.rival, "optional_classes": classes, "rest_seconds": REST_SECONDS}
        return Plan(*map(tuple, parts), **terms)
