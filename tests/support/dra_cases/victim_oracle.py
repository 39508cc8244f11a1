"""Random full clusters with one pending job, and every set of victims that would do, found by trying them all.

Room, charges and rights follow the documentation and share no code with the scheduler. Only the fair shares are given.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from itertools import combinations, combinations_with_replacement, pairwise
from random import Random

from dra_builders.shorthand import Json

Pods = frozenset[str]
PRIORITY, NON_PREEMPTIBLE = 9, 100
OWN = "own"
TREES: tuple[dict[str, str], ...] = (
    {},
    {},
    {OWN: "", "x": "", "y": ""},
    {"left": "", OWN: "left", "x": "left", "y": ""},
    {"left": "", "right": "", OWN: "left", "x": "right", "y": "right"},
    {"top": "", "left": "top", "right": "top", OWN: "left", "x": "left", "y": "right"},
)
"""The parent of each queue."""


class RandomCluster:
    """Up to 6 nodes with 10 running pods. Each node publishes 4 devices, two on each of its NUMA nodes.

    On `partitioned` nodes these are the halves of two cards. All nodes reach the devices of `wide` ones.
    The job has `members` equal pods, which ask for `count` halves or cards; a pair must be on one NUMA node.
    """

    def __init__(self, dice: Random) -> None:
        self.nodes = [f"n{number}" for number in range(dice.randint(1, 6))]
        self.size, self.count = dice.choice(((1, 1), (1, 2), (1, 2), (1, 3), (2, 1)))
        self.members, self.cpu = dice.choice((1, 1, 2, 3)), dice.randint(1, 3)
        self.wide = {node for node in self.nodes if dice.random() < 0.1}
        self.partitioned = {node for node in self.nodes if dice.random() < 0.4 * self.size}
        self.spare_cpu = {node: dice.randint(0, 2) for node in self.nodes}
        self.quotas = {name: _terms(dice, name) | {"parent": parent} for name, parent in dice.choice(TREES).items()}
        self.budget = dice.randint(0, 2)
        self.gang = Pods(f"p{number}" for number in dice.sample(range(10), dice.choice((0, 2, 3))))
        self.gang_queue = self._queue(dice)
        self.minimum = max(len(self.gang) - (self.gang_queue == OWN) * dice.randint(0, 1), 1)
        self.pods: Json = {}
        self.claims: Json = {}
        free = {node: dice.sample(range(4), 4) for node in self.nodes}
        for number in range(10):
            node = self.nodes[number % len(self.nodes)]
            self._add_pod(dice, f"p{number}", node, free[node])

    def add_owners(self, dice: Random) -> None:
        """Let some pods come back, and make others the replicas of three services."""
        for name, pod in self.pods.items():
            may_serve = "claims" in pod and name not in self.gang and pod["priority"] < NON_PREEMPTIBLE
            replicas = [_replica_of(one) for one in "aabc" if may_serve]
            pod.update(dice.choice([{}, {"moves": True}, *replicas]))

    def outages(self, gone: Pods) -> set[str]:
        """Return the services that have no replica left."""
        left = {pod.get("replicaOf") for name, pod in self.pods.items() if name not in gone}
        return {self.pods[name].get("replicaOf") for name in gone} - left - {None}

    def rank(self, gone: Pods) -> tuple[int, int]:
        """Return the highest priority, and the worst harm at it: a restart, fewer replicas, an end, or an outage."""

        def harm(pod: Json) -> int:
            if "replicaOf" in pod:
                return 3 if pod["replicaOf"] in self.outages(gone) else 1
            return 0 if "moves" in pod else 2

        return max((self.pods[name]["priority"], harm(self.pods[name])) for name in gone)

    def world(self) -> Json:
        """Return the cluster in the shorthand."""
        asked = {"name": "r", "count": self.count, "where": [f'device.attributes["a"].size == {self.size}']}
        wants = {"requests": [asked], "match": [["a/numa", []]] if self.count == 2 else []}
        job = {"priority": PRIORITY, "cpu": self.cpu, "wants": wants, "group": "high", "count": self.members}
        return {
            "nodes": {node: {"cpu": cpu} for node, cpu in self.cpu_without(Pods(self.pods)).items()},
            "slices": [one for node in self.nodes for one in self._slices(node)],
            "claims": self.claims,
            "pods": {**self.pods, "h": job},
            "groups": {
                "low": {"min": self.minimum, "queue": self.gang_queue},
                "high": {"min": self.members, "queue": OWN},
            },
            "budgets": {"b": self.budget},
            "quotas": self.quotas,
        }

    def cpu_without(self, gone: Pods) -> dict[str, int]:
        """Return the free cpu by node."""
        free = dict(self.spare_cpu)
        for name in gone:
            free[self.pods[name]["runs"]] += self.pods[name]["cpu"]
        return free

    def path(self, queue: str) -> list[str]:
        """Return the queue and its ancestors, the top one first."""
        return [*self.path(self.quotas[queue]["parent"]), queue] if queue in self.quotas else []

    def queues_of(self, pods: Pods) -> set[str]:
        """Return the queues that the pods are in."""
        return {self.pods[name]["queue"] for name in pods}

    def lost_work(self, pods: Pods) -> int:
        """Return device seconds: from half an hour before the start, one for each pod, and 1,200 for each job.

        Half a card counts half, and so does the stop of a job that has no more. A replica loses only that half hour.
        """
        halves = {name: self._halves(self.pods[name]) for name in pods}
        whole = [{name} for name in pods - self.gang] + [self.gang] * self.stops_gang(pods)
        stopped = sum(min(sum(halves[name] for name in job), 2) for job in whole)
        worked = {name: 0 if "replicaOf" in self.pods[name] else self.pods[name]["started"] for name in pods}
        return 600 * stopped + sum(1 + n * (1800 + worked[name]) // 2 for name, n in halves.items())

    def stops_gang(self, pods: Pods) -> bool:
        """Whether the whole gang is among the pods."""
        return bool(self.gang) and self.gang <= pods

    def _halves(self, pod: Json) -> int:
        devices = sum(len(self.claims[key]["has"]) for key in pod.get("claims", ()))
        return devices if pod["runs"] in self.partitioned else 2 * devices

    def _queue(self, dice: Random) -> str:
        return dice.choice((OWN, "x", "x", "y")) if self.quotas else OWN

    def _add_pod(self, dice: Random, name: str, node: str, free: list[int]) -> None:
        pod = self.pods[name] = {"runs": node, "cpu": dice.randint(1, 3), "started": dice.randint(1, 99) ** 2}
        pod |= {"priority": dice.choice((0, 0, 0, 0, 1, 1, 20, NON_PREEMPTIBLE)), "budget": dice.choice("bxxx")}
        pod |= (
            {"group": "low", "priority": 0, "queue": self.gang_queue}
            if name in self.gang
            else {"queue": self._queue(dice)}
        )
        shared = [
            key for key in self.claims if (self.pods[key]["runs"], self.pods[key]["queue"]) == (node, pod["queue"])
        ]
        if shared and dice.random() < 0.4:
            pod["claims"] = [key := dice.choice(shared)]
            self.claims[key]["users"].append(name)
        elif free:
            held = [f"{node}/g{free.pop()}" for _ in range(min(dice.choice((1, 1, 2, 2, 3, 4)), len(free)))]
            self.claims[name], pod["claims"] = {"has": held, "users": [name]}, [name]

    def _slices(self, node: str) -> list[Json]:
        small = [{"name": f"g{n}", "is": {"numa": n // 2, "size": 1}} for n in range(4)]
        where = {"pool": node, "node": "all" if node in self.wide else node}
        if node not in self.partitioned:
            return [{**where, "devices": small}]
        halves = [{**one, "draws": {f"c{n // 2}": {"m": 1}}} for n, one in enumerate(small)]
        whole = [{"name": f"w{n}", "is": {"numa": n, "size": 2}, "draws": {f"c{n}": {"m": 2}}} for n in range(2)]
        counters = [[f"c{n}", {"m": 2}] for n in range(2)]
        return [{**where, "count": 2, "counters": counters}, {**where, "count": 2, "devices": halves + whole}]


def _replica_of(service: str) -> Json:
    """Return the words for a pod of a Deployment, which is a job by itself."""
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": service, "uid": service, "controller": True}
    return {"replicaOf": service, "is": "preemptible", "metadata": {"ownerReferences": [owner]}}


def _terms(dice: Random, queue: str) -> Json:
    quotas = (0, 2, 4, 6, 9, 12) if queue in {OWN, "left", "top"} else (0, 0, 0, 1, 2, 4)
    return {
        "quota": dice.choice(quotas),
        "limit": dice.randint(4, 12) if dice.random() < 0.15 else -1,
        "weight": dice.choice((0, 1, 1, 3)),
        "spec": {"priority": dice.choice((1, 1, 1, 2))},
    }


class VictimOracle:
    """`irreducible` are the sets of whole units that make room, while none of their subsets does."""

    def __init__(self, cluster: RandomCluster, shares: Mapping[str, float]) -> None:
        self._cluster, self._shares = cluster, shares
        self._demand = cluster.members * cluster.count
        self._below = {
            queue: Pods(name for name, pod in cluster.pods.items() if queue in cluster.path(pod["queue"]))
            for queue in cluster.quotas
        }
        self.irreducible: list[Pods] = []
        for gone in self._sets():
            if not any(one <= gone for one in self.irreducible) and self._fits(gone):
                self.irreducible.append(gone)

    def solutions_within(self, pods: Pods, is_permitted: Callable[[Pods], bool]) -> list[Pods]:
        """Return the allowed subsets that make room. A pod of the job's own queue may be needed for the share alone."""
        sets = (one for one in self._sets() if one <= pods)
        return [one for one in sets if is_permitted(one) and self.keeps_rights(one) and self._fits(one)]

    def keeps_budget(self, gone: Pods) -> bool:
        """Whether the PodDisruptionBudget allows the set."""
        return not self.beyond_budget(gone)

    def beyond_budget(self, gone: Pods) -> int:
        """Return how many more of its pods the set has than the budget allows."""
        return max(sum(self._cluster.pods[name]["budget"] == "b" for name in gone) - self._cluster.budget, 0)

    def may_pass_budget(self, gone: Pods) -> bool:
        """Whether the budget allows the set, or all that it selects there is borrowed from a job within its quota."""
        cluster = self._cluster
        if self.keeps_budget(gone):
            return True
        if not cluster.quotas or self._held(OWN, Pods()) + self._demand > self._quota(OWN):
            return False
        guarded = Pods(name for name in gone if cluster.pods[name]["budget"] == "b")
        if OWN in cluster.queues_of(guarded) or not all(map(self._has_devices, guarded)):
            return False
        for queue in cluster.queues_of(guarded):
            own = next(one for one in cluster.path(OWN) if one not in cluster.path(queue))
            if self._held(own, Pods()) + self._demand > self._quota(own) and not self._is_guaranteed(own, Pods()):
                return False
        return True

    def keeps_rights(self, gone: Pods) -> bool:
        """Whether the job may take these pods from their queues, judged by this set alone."""
        cluster = self._cluster
        preempted, own_path = gone & self._below.get(OWN, gone), cluster.path(OWN)
        falls: dict[str, int] = {}
        for queue in cluster.queues_of(gone - preempted):
            own, other = next(pair for pair in zip(own_path, cluster.path(queue), strict=False) if pair[0] != pair[1])
            wanted = self._held(own, preempted) + self._demand
            if self._is_guaranteed(own, preempted):
                wanted = min(wanted, self._quota(own))
            paid = Pods(filter(self._has_devices, gone)) if wanted <= self._quota(own) else gone
            if queue not in cluster.queues_of(paid):
                continue
            if not self._may_reclaim(own, wanted, other, paid & self._below[other]):
                return False
            if self._pays_for_sibling(queue, other, paid):
                return False
            if wanted > self._quota(own):
                falls[other] = self._fall(other, paid & self._below[other])
        if (fall := sum(falls.values())) and fall >= min(self._demand, self._shares[OWN] - self._held(OWN, Pods())):
            return False
        return gone == preempted or self._held(OWN, preempted) + self._demand <= self._shares[OWN]

    def would_reclaim(self, gone: Pods, pod: str, queue: str, other: str) -> bool:
        """Whether a victim's queue is within its share once that pod is back, while the other is above its own."""
        own, theirs = (max(self._quota(one), self._shares[one]) for one in (queue, other))
        return self._held(queue, gone - {pod}) <= own and self._held(other, gone) > theirs

    def _fall(self, queue: str, gone: Pods) -> int:
        """Return how far the queue ends below its share."""
        return max(max(self._quota(queue), self._shares[queue]) - self._held(queue, gone), 0)

    def _is_guaranteed(self, branch: str, preempted: Pods) -> bool:
        """Whether the job is within its queue's quota, and each parent in the branch covers its children's."""
        path = self._cluster.path(OWN)
        is_within = self._held(OWN, preempted) + self._demand <= self._quota(OWN)
        return is_within and all(map(self._covers_children, path[path.index(branch) : -1]))

    def _covers_children(self, parent: str) -> bool:
        quotas = self._cluster.quotas
        return sum(self._usable(one) for one in quotas if quotas[one]["parent"] == parent) <= self._quota(parent)

    def _usable(self, queue: str) -> int:
        quota, limit = self._quota(queue), int(self._cluster.quotas[queue]["limit"])
        return quota if limit < 0 else min(quota, max(limit, self._held(queue, Pods())))

    def _has_devices(self, name: str) -> bool:
        """Whether the pod's job has any. Other jobs give way to one within its quota, since no queue names cpu."""
        cluster = self._cluster
        return any("claims" in cluster.pods[one] for one in (cluster.gang if name in cluster.gang else (name,)))

    def _pays_for_sibling(self, queue: str, payer: str, gone: Pods) -> bool:
        """Whether a queue below the payer loses pods within a quota that its parent's quota covers."""
        path = self._cluster.path(queue)
        for parent, child in pairwise(path[path.index(payer) :]):
            if not self._covers_children(parent):
                return False
            lost = gone & self._below[child]
            if self._held(child, lost) + max(map(self._freed, self._jobs(lost))) <= self._quota(child):
                return True
        return False

    def _may_reclaim(self, own: str, wanted: int, other: str, gone: Pods) -> bool:
        *earlier, last = sizes = sorted(map(self._freed, self._jobs(gone)))
        rest = self._held(other, gone)
        if not all(sizes):
            return False
        if wanted <= self._quota(own):
            return rest + last > self._quota(other)
        ours, theirs = (max(self._quota(queue), self._shares[queue]) for queue in (own, other))
        stays_ahead = wanted <= ours or wanted * theirs < rest * ours or (ours > 0 and not theirs)
        return rest + last > theirs and all(rest + size > self._quota(other) for size in earlier) and stays_ahead

    def _jobs(self, gone: Pods) -> set[Pods]:
        """Return the victims in parts that go together, as a gang or as users of one claim."""
        parts = {Pods((name,)) for name in gone}
        for tied in (self._cluster.gang, *(claim["users"] for claim in self._cluster.claims.values())):
            if joined := {part for part in parts if part.intersection(tied)}:
                parts = (parts - joined) | {Pods().union(*joined)}
        return parts

    def _quota(self, queue: str) -> int:
        return int(self._cluster.quotas[queue]["quota"])

    def _freed(self, gone: Pods) -> int:
        return sum(len(claim["has"]) for claim in self._cluster.claims.values() if gone.issuperset(claim["users"]))

    def _held(self, queue: str, gone: Pods) -> int:
        return self._freed(self._below[queue]) - self._freed(self._below[queue] & gone)

    def _sets(self) -> Iterator[Pods]:
        """Yield the sets that leave no gang below its minimum, the smallest first."""
        cluster = self._cluster
        names = [
            name
            for name, pod in cluster.pods.items()
            if pod["priority"] < (PRIORITY if pod["queue"] == OWN else NON_PREEMPTIBLE)
        ]
        for size in range(len(names) + 1) if self._fits(Pods(names)) else ():
            sets = map(Pods, combinations(names, size))
            yield from (gone for gone in sets if not 0 < len(cluster.gang - gone) < cluster.minimum)

    def _fits(self, gone: Pods) -> bool:
        cluster = self._cluster
        if any(
            0 <= cluster.quotas[queue]["limit"] < self._held(queue, gone) + self._demand for queue in cluster.path(OWN)
        ):
            return False
        cpu, free = cluster.cpu_without(gone), self._free_devices(gone)

        def suffices(*places: tuple[str, int]) -> bool:
            from_afar = [0, 0]
            for place in set(places):
                from_afar[place[1]] += max(places.count(place) * cluster.count - free[place], 0)
            nodes = [node for node, _ in places]
            has_cpu = all(nodes.count(node) * cluster.cpu <= cpu[node] for node in nodes)
            return has_cpu and all(count <= free["all", numa] for numa, count in enumerate(from_afar))

        places = [(node, numa) for node in cluster.nodes for numa in (0, 1) if suffices((node, numa))]
        return any(suffices(*some) for some in combinations_with_replacement(places, cluster.members))

    def _free_devices(self, gone: Pods) -> Counter[tuple[str, int]]:
        """Return the devices that the job could use, by the node that reaches them and, for pairs, by NUMA node."""
        cluster, free = self._cluster, Counter[tuple[str, int]]()
        held = {one for claim in cluster.claims.values() if not gone.issuperset(claim["users"]) for one in claim["has"]}
        for node in cluster.nodes if cluster.size == 1 else cluster.partitioned:
            for numa in (0, 1):
                halves = len({f"{node}/g{2 * numa}", f"{node}/g{2 * numa + 1}"} - held)
                free["all" if node in cluster.wide else node, numa * (cluster.count == 2)] += halves // cluster.size
        return free
