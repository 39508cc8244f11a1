"""Plans with DisaggregatedSets and RayJobs. Their seeds begin at `FIRST_PARTNERS`."""

from random import Random

from dra_histories.plans import KUEUE, PRIORITIES, Plan, Step, Wish, leaves_of, random_plan

FIRST_PARTNERS = 90_000_000
PARTNER_KINDS = "Disaggregated", "RayJob"


def partner_plan(seed: int) -> Plan:
    """Return a plain plan, with two or three of these that come soon after its steps."""
    plan, dice = random_plan(seed), Random(f"partners {seed}")
    wishes, steps = [*plan.wishes[:3]], []
    left_out = {wish.name for wish in plan.wishes[3:]}
    for index in range(dice.randint(2, 3)):
        wishes.append(wish := _wish(dice, f"pair{index}", plan))
        time = dice.choice(plan.steps[:4]).time + dice.choice([0, 0, 1, 20])
        steps.append(Step(time, "submit", wish.name))
        verbs = ["crash", "delete", "cancel", *["scale"] * (wish.kind == "Disaggregated")]
        steps += (
            Step(time + dice.choice([2, 50, 400, 900]), verb, wish.name, dice.randint(1, 4))
            for verb in dice.choices(verbs, k=dice.randint(0, 2))
        )
    steps = [*(step for step in plan.steps if step.target not in left_out), *steps]
    return plan._replace(wishes=tuple(wishes), steps=tuple(sorted(steps, key=lambda step: step.time)))


def _wish(dice: Random, name: str, plan: Plan) -> Wish:
    wish = Wish(
        name,
        dice.choice(PARTNER_KINDS),
        dice.choice(leaves_of(plan.queues) or [""]),
        dice.choices([*PRIORITIES], [1, 5, 2, 1])[0],
        has_claims=all(node.has_dra for node in plan.nodes) and dice.random() < 0.5,
        lag=dice.choice([0, 0, 1]),
        warm_up=dice.choice([0, 5, 100, 100]),
        linger=dice.choice([1, 1, 20]),
    )
    if wish.kind == "Disaggregated":
        return wish._replace(size=2, copies=dice.choice([1, 2, 2]), is_staged=dice.random() < 0.5)
    # A submitter lacks room only if it needs a GPU, or a large part of a node's CPUs.
    head_gpus, cpus = dice.choice([(1, 0), (0, 20), (0, 30)])
    size, source = dice.randint(1, 3), dice.choice(["", "", KUEUE])
    surplus = 0 if source else dice.randrange(size)
    return wish._replace(
        size=size, surplus=surplus, head_gpus=head_gpus, cpus=cpus, source=source, run_time=dice.choice([0, 300, 300])
    )
