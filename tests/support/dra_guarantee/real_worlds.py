"""A seed gives a cluster of real size, nearly full of work that has run for up to three days, and a few claims.

That work starts without the scheduler, which keeps a world cheap, and lets it be as scattered as after weeks.
"""

from collections import Counter
from math import ceil
from random import Random

from dra_guarantee.draft import REST_SECONDS
from dra_histories.checker.events import NODE_CPUS, NODE_GIB, ModelTerms, NodeSet, QueueSet
from dra_histories.checker.promise.late import PATIENCE_SECONDS
from dra_histories.plans import INFERENCE, PLACEHOLDER, TRAIN, Plan, Step, Wish
from dra_histories.tenant_plans import with_added_members

FEATURES = {
    "racks": 0.35,
    "CPUs and memory": 0.3,
    "models": 0.2,
    "DRA": 0.15,
    "MIG": 0.1,
    "limits": 0.2,
    "budgets": 0.3,
    "a NodePool": 0.15,
    "missing nodes": 0.15,
    "a queue tree": 0.2,
    "services": 0.5,
    "placeholders": 0.2,
    "priorities": 0.5,
    "a terminating pod": 0.1,
    "a claim above quota": 0.35,
    "a large job that has waited": 0.08,
}
"""Each with the share of the worlds that draw it."""
TENANTS = "a tenant's added members"
"""Every tenth world has them, by a last digit that leaves the kept and known worlds as they are."""
FULL_DEPARTMENT, FRACTIONS = "a department at its limit", "nodes full of shares or partitions"
BY_TENS = {5: FULL_DEPARTMENT, 9: FRACTIONS}
"""So has every tenth world one of these, by the digit before the last."""
NOT_WITH_MODELS = {"MIG", "a NodePool", "missing nodes", FRACTIONS}
FRACTION_NODES, FRACTION_CARDS = 3, 4
SHARED_RACK = 1
NODE_COUNTS = (12, 12, 12, 14, 16, 16, 16, 20, 20, 24, 24, 32, 40, 60)
FIRST_RACK = 10
"""In some racks before this one, the histories' GPUs can be shared."""
HOUR = 3_600
CLAIMS_AT = 73 * HOUR
AGES = (72 * HOUR, 40 * HOUR, 20 * HOUR, 9 * HOUR, 4 * HOUR, HOUR, 600)
MOST_REPLICAS = 6
"""Of a team's services that ask to be safe. The judge tries each way to choose among them."""


def kinds_of(seed: int) -> list[str]:
    dice = Random(f"real kinds {seed}")
    drawn = [name for name, share in FEATURES.items() if dice.random() < share] + [TENANTS] * (seed % 10 == 7)
    drawn += (name for digit, name in BY_TENS.items() if seed // 10 % 10 == digit)
    return [one for one in drawn if "models" not in drawn or one not in NOT_WITH_MODELS]


def world_of(seed: int) -> Plan:
    plan = _Draft(Random(f"real world {seed}"), kinds := kinds_of(seed)).plan()
    return with_added_members(plan, seed) if TENANTS in kinds else plan


class _Draft:
    """Quotas and use are by team and model. Without models, there is one that has no name."""

    def __init__(self, dice: Random, kinds: list[str]) -> None:
        self.dice, self.kinds = dice, kinds
        self.models = ["h100", "l4"] if "models" in kinds else [""]
        self.teams = list("abcdef"[: dice.randint(3, 6)])
        self.nodes = self._nodes()
        self.free = {one.name: [one.gpus, NODE_CPUS, NODE_GIB] for one in self.nodes}
        for node in self.nodes[:FRACTION_NODES] if FRACTIONS in kinds else ():
            self.free[node.name][0] -= FRACTION_CARDS
        self.quotas, self.used, self.safe = Counter(), Counter(), Counter()
        self.replicas = Counter[str]()
        self.wishes: list[Wish] = []
        self.steps: list[Step] = []
        self.is_scattered = dice.random() < 0.6
        self.sizes = dice.choice([(1, 2, 2, 4, 4, 8), (1, 1, 2, 4), (2, 4, 4, 8), (4, 8, 8)][len(self.nodes) > 24 :])
        """The GPUs of the pods that run."""

    def plan(self) -> Plan:
        dice, kinds = self.dice, self.kinds
        lost = (
            dice.sample(self.nodes, dice.choice([1, 1, 1 + len(self.nodes) // 16])) if "missing nodes" in kinds else []
        )
        for model in self.models:
            self._fill(model)
        if "MIG" in kinds:
            self._add_partitions()
        if FRACTIONS in kinds:
            self._add_fractions()
        # After the youngest work has started, or that would run on a node that is gone.
        self.steps += (
            Step(CLAIMS_AT - AGES[-1] + 10, dice.choice(["drain", "drain", "lose"]), one.name) for one in lost
        )
        if "a terminating pod" in kinds:
            at = dice.randrange(len(self.wishes))
            self.wishes[at] = self.wishes[at]._replace(linger=dice.choice([250, 1500, 5000]))
            self.steps.append(Step(CLAIMS_AT - 10, "cancel", self.wishes[at].name))
        queues, time = self._queues(), CLAIMS_AT
        if "a large job that has waited" in kinds:
            large = self._wish("large", "a", 4, min(max(self.quotas["a", self.models[0]] // 4, 1), 16), self.models[0])
            self.wishes.append(large)
            self.steps.append(Step(time, "submit", large.name))
            time += 2 * HOUR + 100
        claims = ["a", *dice.sample(self.teams, dice.choice([0, 0, 1, 2]))]
        above = dice.randrange(len(claims)) if "a claim above quota" in kinds else None
        for at, team in enumerate(claims):
            self._claim(team, time, is_above=at == above, serves=bool(lost) or dice.random() < 0.1)
            time += dice.choice([0, 3, 20, 100])
        steps = sorted(self.steps, key=lambda one: one.time)
        machines = dice.randint(1, 4) if "a NodePool" in kinds else 0
        rest = REST_SECONDS + PATIENCE_SECONDS * ("a terminating pod" in kinds)
        terms = {"has_brake": True, "optional_classes": (TRAIN, INFERENCE, PLACEHOLDER), "rest_seconds": rest}
        return Plan(*map(tuple, (self.nodes, queues, self.wishes, steps)), machines=machines, **terms)

    def _nodes(self) -> list[NodeSet]:
        dice = self.dice
        count, per_rack, sizes = dice.choice(NODE_COUNTS), dice.choice([4, 4, 6, 8]), dice.choice([(8,), (8,), (8, 4)])
        racks = [(dice.choice(sizes), self.models[at % len(self.models)]) for at in range(count)]
        has_dra = not {"DRA", "MIG", FRACTIONS}.isdisjoint(self.kinds)
        nodes = ((f"n{at}", at // per_rack, *racks[at // per_rack]) for at in range(count))
        found = [NodeSet(name, size, has_dra, rack=FIRST_RACK + rack, model=model) for name, rack, size, model in nodes]
        if FRACTIONS in self.kinds:
            way = {"has_mig": True} if dice.random() < 0.5 else {"rack": SHARED_RACK}
            found[:FRACTION_NODES] = (one._replace(**way) for one in found[:FRACTION_NODES])
        return found

    def _fill(self, model: str) -> None:
        """Divide the model's GPUs, and let others use what the team a and perhaps b leave of their quotas."""
        dice = self.dice
        capacity = sum(one.gpus for one in self.nodes if one.model == model)
        weights = [dice.uniform(2, 5), *(dice.choice([0.3, 1, 2, 3, 4]) for _ in self.teams[1:])]
        promised = capacity * dice.choice([1, 1, 1, 0.85])
        for team, weight in zip(self.teams, weights, strict=True):
            self.quotas[team, model] = int(promised * weight / sum(weights))
        if promised == capacity:
            self.quotas["a", model] += capacity - sum(self.quotas[one, model] for one in self.teams)
        targets = {one: self.quotas[one, model] for one in self.teams}
        targets["a"] = int(targets["a"] * dice.choice([0, 0, 0.3, 0.6]))
        targets["b"] = int(targets["b"] * dice.choice([1, 1, 0.5]))
        spare = capacity * dice.choice([1, 1, 0.97, 0.9]) - sum(targets.values())
        greed = [dice.choice([0, 0.1, 1, 1, 3]) for _ in self.teams[2:]]
        greed[-1] += not any(greed)
        for team, weight in zip(self.teams[2:], greed, strict=True):
            targets[team] += max(round(spare * weight / sum(greed)), 0)
        failures = 0
        while failures < 12 and (short := [one for one in self.teams if self.used[one, model] < targets[one]]):
            team = dice.choices(short, [targets[one] - self.used[one, model] for one in short])[0]
            failures += not self._run(self._work(team, model, targets[team] - self.used[team, model]), model)

    def _work(self, team: str, model: str, most: int) -> Wish:
        dice, kinds = self.dice, self.kinds
        gpus = dice.choice([one for one in self.sizes if one <= most] or [1])
        rows = {"Job": 3, "Pod": 1, "sweep": 2, "Gang": 4, "elastic": 1, "fixed": 0.7, "semi": 0.4 * (not model)}
        rows |= {"Deployment": 2.5 * ("services" in kinds), "spare": 0.7 * ("placeholders" in kinds)}
        (row,) = dice.choices([*rows], [*rows.values()])
        size = dice.choice(
            {"Job": [1], "Pod": [1], "fixed": [1, 2], "Gang": [2, 2, 3, 4, 4, 8, 16]}.get(row, [1, 2, 3, 4])
        )
        wish = self._wish(row.lower(), team, gpus, max(min(size, most // gpus), 1), model)
        may_be_safe = self.safe[team, model] + gpus * wish.size <= self.quotas[team, model]
        surplus = dice.randrange(wish.size)
        is_few = not model and self.replicas[team] + wish.size <= MOST_REPLICAS
        services = [{"priority": TRAIN}] * 2 + [{"priority": "", "is_semi": True}] * is_few
        fields = {
            "Job": {"kind": "Job"},
            "Pod": {"kind": "Pod"},
            "sweep": {"kind": "Job", "is_sweep": True},
            "elastic": {"surplus": surplus},
            "fixed": may_be_safe and {"priority": "build"},
            "semi": may_be_safe and {"surplus": surplus, "is_semi": True},
            "spare": {"kind": "Deployment", "priority": PLACEHOLDER},
            "Deployment": {"name": "web", "kind": row, **dice.choice(services + [{"priority": "build"}] * may_be_safe)},
        }
        gang = {"name": "gang", "in_one_rack": "racks" in kinds and dice.random() < 0.5}
        return wish._replace(**fields.get(row) or gang)

    def _wish(self, name: str, team: str, gpus: int, size: int, model: str) -> Wish:
        """Return a gang. With the feature, some pods take more of a node's CPUs or memory than of its GPUs."""
        dice, kinds = self.dice, self.kinds
        cpus, memory = (
            (dice.choice([4, 6, 8, 12]), dice.choice([16, 24, 32, 48])) if "CPUs and memory" in kinds else (4, 16)
        )
        return Wish(
            name,
            "Gang",
            team,
            dice.choice(["low", TRAIN, TRAIN, "high"]) if "priorities" in kinds else TRAIN,
            gpus,
            size,
            has_claims=self.nodes[0].has_dra,
            ignores_disruptions=dice.random() < 0.8,
            model=model if dice.random() < 0.6 else "",
            cpus=min(cpus * gpus, NODE_CPUS),
            memory=min(memory * gpus, NODE_GIB),
        )

    def _run(self, wish: Wish, model: str) -> bool:
        """Let it have started at some time, if it has room."""
        dice, need = self.dice, (wish.gpus, wish.cpus, wish.memory)
        nodes = [one for one in self.nodes if one.model == model]
        rack = dice.choice(nodes).rack
        nodes = [one for one in nodes if one.rack == rack or not wish.in_one_rack]
        free, places = {one.name: self.free[one.name] for one in nodes}, []
        for _ in range(wish.size):
            fitting = [one for one in nodes if all(map(int.__ge__, free[one.name], need, strict=False))]
            if not fitting:
                return False
            # Whole nodes would run out first otherwise, and large pods with them.
            begun = [one for one in fitting if free[one.name][0] < one.gpus and dice.random() < 0.8]
            node = (
                dice.choice(begun or fitting) if self.is_scattered else min(fitting, key=lambda one: free[one.name][0])
            )
            places.append((node.name, node.gpus - free[node.name][0]))
            free[node.name] = [has - takes for has, takes in zip(free[node.name], need, strict=True)]
        self.free |= free
        if "budgets" in self.kinds and wish.kind != "Pod" and dice.random() < 0.2:
            wish = wish._replace(budget=dice.randint(1, wish.size))
        self._submit(wish._replace(places=tuple(places)), model, CLAIMS_AT - dice.choice(AGES))
        return True

    def _submit(self, wish: Wish, model: str, time: int) -> None:
        wish = wish._replace(name=f"{wish.name}{len(self.wishes)}")
        self.wishes.append(wish)
        self.steps.append(Step(time, "submit", wish.name))
        self.used[wish.queue, model] += wish.gpus * wish.size
        self.safe[wish.queue, model] += wish.gpus * wish.size * (wish.is_semi or wish.priority == "build")
        self.replicas[wish.queue] += wish.size * (wish.is_semi and wish.kind == "Deployment")

    def _add_partitions(self) -> None:
        """Add two nodes on which the scheduler starts halves of GPUs. They are also there for whole ones."""
        dice = self.dice
        self.nodes += (NodeSet(f"mig{at}", 4, has_dra=True, rack=FIRST_RACK - 1, has_mig=True) for at in range(2))
        self.quotas["a", ""] += 8
        for team in dice.sample(self.teams[1:], 2):
            halves = Wish("halves", "Job", team, gpus=0.5, size=dice.choice([3, 5, 8]), cpus=2, is_sweep=True)
            self._submit(halves._replace(has_claims=True, is_mig=True), "", CLAIMS_AT - 500)

    def _add_fractions(self) -> None:
        """Let several teams fill the first cards of the first nodes with halves.

        Most are bare pods, since a world takes ten times as long if dozens of victims come back and search in turn.
        """
        dice, left = self.dice, 2 * FRACTION_NODES * FRACTION_CARDS
        while left:
            halves = Wish("halves", "Pod", dice.choice(self.teams[1:]), gpus=0.5, cpus=2)
            if left >= 4 and dice.random() < 0.15:
                halves = halves._replace(kind="Gang", size=(size := dice.randint(2, 4)), surplus=dice.randrange(size))
            left -= halves.size
            self._submit(halves._replace(has_claims=True, is_mig=self.nodes[0].has_mig), "", CLAIMS_AT - 500 - left)

    def _queues(self) -> list[QueueSet]:
        dice, queues = self.dice, {}
        for team in self.teams:
            models = tuple(ModelTerms(one, self.quotas[team, one]) for one in self.models if one)
            queues[team] = QueueSet(team, sum(self.quotas[team, one] for one in self.models), models=models)
        for team in dice.sample(self.teams, 2) if "limits" in self.kinds else ():
            used = sum(self.used[team, one] for one in self.models)
            queues[team] = queues[team]._replace(limit=max(queues[team].quota, int(used), 1) + dice.choice([0, 0, 4]))
        if FULL_DEPARTMENT in self.kinds:
            # The claims of a then need victims in its department, whichever make the room.
            children = ["a", *dice.sample(self.teams[2:], max(dice.randint(1, len(self.teams) - 2) - 1, 1))]
            quota = sum(queues[one].quota for one in children)
            used = sum(self.used[team, model] for team in children for model in self.models)
            parent = QueueSet("dept", quota, limit=max(quota, ceil(used)))
        elif "a queue tree" in self.kinds:
            children = dice.sample(self.teams, dice.randint(2, len(self.teams) - 1))
            parent = QueueSet("dept", sum(queues[one].quota for one in children))
        else:
            return [*queues.values()]
        return [parent, *(one._replace(parent="dept" * (one.name in children)) for one in queues.values())]

    def _claim(self, team: str, time: int, *, is_above: bool, serves: bool) -> None:
        """Add a job that takes much of what its team's quota has left, or a little more than that."""
        dice, model = self.dice, self.dice.choice(self.models)
        wish = self._wish("new", team, dice.choice([1, 2, 4, 4, 8, 8]), 1, model)
        models = [model] if wish.model else self.models
        left = int(max(sum(self.quotas[team, one] - self.used[team, one] for one in models), 0))
        if wish.gpus > left and not is_above:
            wish = self._wish("new", team, 1 << max(left.bit_length() - 1, 0), 1, wish.model)
        most = max(left // wish.gpus, 1)
        if is_above:
            wish = wish._replace(size=min(left // wish.gpus + 1, 16))
        elif serves and not model:
            wish = wish._replace(
                kind="Deployment", priority=dice.choice(["", "build"]), size=min(most, dice.randint(1, 3))
            )
        elif dice.random() < 0.15:
            wish = wish._replace(kind="Job", size=min(most, dice.randint(1, 3)))
        else:
            wish = wish._replace(size=min(max(int(most * dice.choice([1, 1, 0.7, 0.4])), 1), 16))
        if wish.kind == "Gang" and "racks" in self.kinds and dice.random() < 0.7:
            wish = wish._replace(in_one_rack=True, size=min(wish.size, dice.choice([16, 24, 32]) // wish.gpus))
        self._submit(wish, model, time)
