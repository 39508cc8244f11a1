"""Runs two replicas of the operator, and lets the storms and blows of a plan befall them."""

from collections import Counter
from functools import partial
from random import Random

from dra_histories.checker import events as ev
from dra_histories.manifests import FAULT, FAULT_CONDITION
from dra_histories.plans import KUEUE
from dra_soak.checker.soak_checker import SoakChecker
from dra_soak.cluster_objects import CLOUD
from dra_soak.division import SHARDS
from dra_soak.network import NO_FAULTS, FaultRates, Network
from dra_soak.outside import SoakOutside
from dra_soak.plans import REBOOT, Ambush, Blow, SoakPlan, Storm
from dra_soak.replica import GRACE_SECONDS, Replica
from dra_soak.world import SoakWorld

ENVIRONMENT = {
    "DRA_FAULT_TAINTS": FAULT,
    "DRA_FAULT_CONDITIONS": FAULT_CONDITION,
    "DRA_REGISTRATION_TIMEOUT_SECONDS": "120",
}
SHARDED = {
    **{f"{shard}-{name}": {"DRA_ROLES": "scheduler", "DRA_SHARD": shard} for shard in SHARDS for name in "ab"},
    **{name: {"DRA_ROLES": "binder,nodeclaims,podgroups,kwok"} for name in "ab"},
}
BESIDE_CLOUD = {**{name: {"DRA_ROLES": "scheduler,binder,nodeclaims,podgroups"} for name in "ab"}, CLOUD: {}}
"""The last process is the provider's program."""
HELD_BACK = ("pods", "resourceclaims", "bindrequests", "nodes", "resourceslices", "podgroups", "holdsets", "nodeclaims")
HELD_BACK_WITH_VOLUMES = ("persistentvolumes", "persistentvolumeclaims")
LONGEST_HOLD_BACK = 60.0
RUSH_SECONDS = 30.0
"""So long the work that comes with an ambush outlasts it."""
AIMING_SECONDS = 30.0
"""If the write that a blow waits for has not come by then, it hits any replica."""


class Storms:
    def __init__(
        self, world: SoakWorld, network: Network, plan: SoakPlan, checker: SoakChecker, outside: SoakOutside
    ) -> None:
        self._outside = outside
        self._held_back = HELD_BACK + HELD_BACK_WITH_VOLUMES * bool(plan.storage)
        self._held_back += ("workloads",) * any(one.source == KUEUE for one in plan.wishes)
        self._world, self._checker, self._dice = world, checker, Random(f"storms {plan.seed}")
        processes = BESIDE_CLOUD if plan.defects else SHARDED if plan.is_sharded else {"a": {}, "b": {}}
        settings = ({} if plan.defects else ENVIRONMENT) | dict(plan.settings)
        self.replicas = [Replica(network, name, self._dice, settings | own) for name, own in processes.items()]
        self.ends_at = max((one.time + AIMING_SECONDS for one in plan.blows), default=0.0)
        """When the last fault is over, as far as that is known yet."""
        self._aimed: dict[Blow, int] = {}
        """The writes that each blow still lets pass."""
        self._ambushes: list[Ambush] = [*plan.ambushes]
        for replica in self.replicas:
            replica.before_write = partial(self._is_about_to_write, replica)
            replica.after_write = partial(self._writes, replica)
            world.after(self._dice.uniform(0, 3), replica.start)
        for storm in plan.storms:
            self.ends_at = max(self.ends_at, storm.time + storm.seconds)
            world.after(storm.time, self._begin, storm)
        for blow in plan.blows:
            world.after(blow.time, self._aimed.__setitem__, blow, blow.write)
            world.after(blow.time + AIMING_SECONDS, self._hit, blow, self._dice.choice(self.replicas))

    @property
    def counts(self) -> Counter:
        return Counter(
            {f"fault: {name}": n for name, n in sum((one.counts for one in self.replicas), Counter()).items()}
        )

    def look(self) -> None:
        """Report a process that has failed by itself."""
        for replica in self.replicas:
            for failure in replica.failures:
                self._checker.broken("crash", f"replica {replica.name}: {failure.strip()}")

    def _trouble(self, verb: str, text: str, seconds: float) -> None:
        self._world.note(ev.Acted(verb, text))
        self._checker.trouble.add(self._world.now, seconds)
        # Until then an edit of a workload may not have reached its PodGroup.
        self._world.books.down_until = self._checker.trouble.ends_at
        self.ends_at = max(self.ends_at, self._world.now + seconds)

    def _begin(self, storm: Storm) -> None:
        self._trouble("storm", f"for {storm.seconds:g}s: {storm.rate:.0%} {' '.join(storm.faults)}", storm.seconds)
        rates = FaultRates(**dict.fromkeys(storm.faults, storm.rate / min(len(storm.faults), 6)))
        for replica in self.replicas:
            replica.rates = rates
            self._world.after(storm.seconds, setattr, replica, "rates", NO_FAULTS)

    def end_ambushes(self) -> None:
        self._ambushes.clear()

    def _is_about_to_write(self, replica: Replica, method: str, path: str) -> None:
        due = (one for one in self._ambushes if one.time <= self._world.now and path.endswith(one.collection))
        if method == "POST" and (ambush := next(due, None)):
            self._ambushes.remove(ambush)
            self._trouble("ambush", f"{replica.name} for {ambush.seconds:g}s, at {ambush.collection}", ambush.seconds)
            replica.counts["ambush"] += 1
            replica.pause(ambush.seconds)
            self._world.after(0, self._outside.rush, ambush.seconds + RUSH_SECONDS)
            self.ends_at = max(self.ends_at, self._world.now + ambush.seconds + RUSH_SECONDS + 1)
        else:
            self._writes(replica, method, path)

    def _writes(self, replica: Replica, _: str, path: str) -> None:
        """Count a write, once when it is sent and once when it is stored."""
        if self._aimed and "/leases" not in path and "/events" not in path:
            for blow in [one for one in self._aimed if one.aim in path]:
                self._aimed[blow] -= 1
                if self._aimed[blow] < 0:
                    self._hit(blow, replica)

    def _hit(self, blow: Blow, replica: Replica) -> None:
        if self._aimed.pop(blow, None) is None or not replica.is_running:
            return
        if blow.verb == REBOOT:
            for one in [each for each in self.replicas if each.is_running]:
                self._strike(blow._replace(verb="kill"), one)
        else:
            self._strike(blow, replica)

    def _strike(self, blow: Blow, replica: Replica) -> None:
        seconds = abs(blow.seconds) + GRACE_SECONDS * (blow.verb == "stop")
        leads = " ".join(sorted(replica.leads)) or "nothing"
        self._trouble(blow.verb, f"{replica.name} for {blow.seconds:g}s, which leads {leads}", seconds)
        match blow.verb:
            case "skew":
                replica.skew(blow.seconds, 1 + blow.seconds / 100)
            case "hold_back":
                replica.hold_back(self._dice.choice(self._held_back), min(blow.seconds, LONGEST_HOLD_BACK))
            case "expire":
                replica.expire(min(blow.seconds, LONGEST_HOLD_BACK))
            case "deny":
                replica.counts["deny"] += 1
                replica.network.denies_until = max(replica.network.denies_until, self._world.now + blow.seconds)
            case "echo":
                replica.counts["echo"] += 1
                replica.echoes_until = self._world.now + blow.seconds
            case "pause" | "cut_off":
                getattr(replica, blow.verb)(blow.seconds)
            case _:
                getattr(replica, blow.verb)()
                self._world.after(blow.seconds, replica.start)
                self._world.after(seconds + 1, replica.start)
