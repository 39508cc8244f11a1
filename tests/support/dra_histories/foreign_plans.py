"""Gives some workloads of a plan to Kueue, and some gangs a PodGroup of Volcano or coscheduling."""

from random import Random

from dra_histories.plans import COSCHEDULING, KUEUE, VOLCANO, Plan, Step, Wish

FIRST_FOREIGN = 5_000_000
UNDER_KUEUE = {"Pod", "Stream", "Deployment", "Gang", "JobSet", "LWS", "MPI"}


def with_foreign_jobs(plan: Plan, seed: int) -> Plan:
    """Return the plan with other sources for about half of its workloads. Kueue takes some back for a while."""
    dice, steps = Random(f"foreign {seed}"), list(plan.steps)
    wishes = tuple(_with_source(dice, one) for one in plan.wishes)
    submitted = {one.target: one.time for one in steps if one.verb == "submit"}
    for wish in wishes:
        if wish.source == KUEUE and wish.kind != "Stream" and dice.random() < 0.5:
            time = submitted[wish.name] + dice.choice([2, 30, 200, 1000])
            steps.append(Step(time, "take back", wish.name))
            steps += [Step(time + dice.choice([5, 100, 600]), "admit", wish.name)] * (dice.random() < 0.7)
    for wish in [one for one in wishes if one.source == KUEUE and one.kind == "Gang" and dice.random() < 0.5]:
        wishes = tuple(one._replace(is_sweep=True, ignores_disruptions=True) if one is wish else one for one in wishes)
        time = submitted[wish.name] + dice.choice([20, 300])
        steps += [Step(time, "crash", wish.name), Step(time + dice.choice([1, 100]), "delete", wish.name)]
    return plan._replace(wishes=wishes, steps=tuple(sorted(steps, key=lambda one: one.time)))


def _with_source(dice: Random, wish: Wish) -> Wish:
    if wish.kind == "Gang" and dice.random() < 0.45:
        return wish._replace(source=dice.choice((VOLCANO, COSCHEDULING)), has_pod_group=True)
    return wish._replace(source=KUEUE) if wish.kind in UNDER_KUEUE and dice.random() < 0.5 else wish
