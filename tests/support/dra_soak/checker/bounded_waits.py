"""While a sound node exists or can be bought, a pod starts within a bounded time, and no machine is paid for nothing.

The judge knows which nodes and NodePools are bad. It knows no deadline, back-off or preference of the product.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from math import inf

from dra_histories.plans import Wish
from dra_soak.checker.trouble import Trouble
from dra_soak.cluster_objects import MACHINE_GPUS
from dra_soak.defects.cloud import PaidMachine, SoakCloud
from dra_soak.defects.hardware import SoakHardware
from dra_soak.stored import pool_limits

BLOCKED, PAID = "blocked", "paid"
START_SECONDS = 3600.0
"""So long in all, outside faults, a workload may lack a pod for which there is sound room: once for each bad node."""
STARTED_SECONDS = 600.0
"""Its waits add up until all its pods have run for so long. A start that is soon undone is none."""
UNUSED_SECONDS = 2700.0
"""So long in a row, outside faults, a machine may run no pod."""
Faults = Iterator[tuple[str, str]]


class BoundedWaits:
    """`workloads` are the controllers by name."""

    def __init__(self, world, cloud: SoakCloud, hardware: SoakHardware, workloads: Mapping, trouble: Trouble) -> None:
        self._world, self._cloud, self._hardware = world, cloud, hardware
        self._workloads, self._trouble = workloads, trouble
        self._looked_at = world.now
        self._owed, self._unused = Counter[str](), Counter[PaidMachine]()
        """Both are seconds."""
        self._owed_since: dict[str, float] = {}
        """The workloads that lack a pod for which there is sound room, and since when without a break."""
        self._first_looks: dict[PaidMachine, float] = {}
        self._lacked_at: dict[str, float] = {}
        self._wasted: list[str] = []
        self._longest_wait = self._longest_unused = 0.0
        cloud.on_deletion = self._deleted

    @property
    def is_undecided(self) -> bool:
        return bool(self._owed_since or self._unused)

    @property
    def start_seconds(self) -> float:
        return START_SECONDS * max(self._hardware.bad_so_far, 1)

    def counts(self) -> list[str]:
        """Return how near to its bounds the seed has come, for the summary."""
        longest = {"longest wait": self._longest_wait, "longest unused machine": self._longest_unused}
        return [f"{what}: under {(seconds // 900 + 1) * 15:g} min" for what, seconds in longest.items()]

    def faults(self) -> Faults:
        """Look at the cluster, which counts as having been so since the last look."""
        now, pods = self._world.now, [one for one in self._world.pods.values() if self._runs(one)]
        seconds, self._looked_at = (now - self._looked_at) * (now > self._trouble.ends_at), now
        self._first_looks = {one: self._first_looks.get(one, now) for one in self._cloud.machines.values()}
        used = {one.node for one in pods}
        unused = (one for one in self._cloud.machines.values() if one.name not in used)
        self._unused = Counter({one: self._unused[one] + seconds for one in unused})
        for name, workload in self._workloads.items():
            missing = 0 if workload.has_ended else workload.wish.size - sum(one.owner is workload for one in pods)
            if missing:
                self._lacked_at[name] = now
            elif now >= self._lacked_at.get(name, 0) + STARTED_SECONDS:
                del self._owed[name]
            if missing > 0 and self._has_room(workload.wish, missing, used):
                self._owed[name] += seconds
                self._owed_since.setdefault(name, now)
            else:
                self._owed_since.pop(name, None)
        yield from self._overdue()

    def _overdue(self) -> Faults:
        self._longest_wait = max([self._longest_wait, *self._owed.values()])
        self._longest_unused = max([self._longest_unused, *self._unused.values()])
        for name in (name for name, seconds in self._owed.items() if seconds > self.start_seconds):
            yield BLOCKED, f"{name} has waited for over {self.start_seconds:g}s, though a sound node could take it"
        for machine in (machine for machine, seconds in self._unused.items() if seconds > UNUSED_SECONDS):
            yield PAID, f"{machine.name} has run no pod for over {UNUSED_SECONDS:g}s, and is still paid for"
        yield from ((PAID, text) for text in self._wasted)

    def _runs(self, pod) -> bool:
        return pod.is_ready and self._world.has_kubelet(pod.node)

    def _has_room(self, wish: Wish, missing: int, used: set[str]) -> bool:
        """A bad machine leaves its place in the NodePool to a sound one, unless a pod runs on it."""
        world, machines = self._world, self._cloud.machines
        nodes = (name for name, one in world.books.nodes.items() if one.gpus)
        free = {name: MACHINE_GPUS for name in (*nodes, *machines) if not self._hardware.is_bad(name)}
        for pod in world.pods.values():
            if pod.node in free and (pod.made.workload != wish.name or self._runs(pod)):
                free[pod.node] -= pod.made.gpus
        sound = {name: most for name, most in pool_limits(world.stored).items() if name not in self._hardware.bad_pools}
        taken = sum(name in free or name in used for name, one in machines.items() if one.pool in sound)
        for_sale = sum(sound.values()) - taken
        room = [*free.values(), *[MACHINE_GPUS] * for_sale]
        places = sum(one // wish.gpus for one in room) if wish.gpus else missing * len(room)
        return places >= (missing if wish.kind == "Gang" else 1)

    def _deleted(self, machine: PaidMachine) -> None:
        """A sound machine that is only slow must be waited for, since the next one would be no better."""
        world, node = self._world, self._world.stored.get("Node", "", machine.name)
        was_opened = node is not None and "karpenter.sh/initialized" in node["metadata"]["labels"]
        owed = (name for name, since in self._owed_since.items() if since <= self._first_looks.get(machine, -inf))
        waiting = [name for name in owed if not self._workloads[name].has_ended]
        is_excused = was_opened or self._hardware.is_bad(machine.name) or world.now <= self._trouble.ends_at
        if waiting and not is_excused:
            self._wasted.append(f"{machine.name} is sound, and is given up while {waiting[0]} waits for a node")
