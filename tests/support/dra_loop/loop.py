"""A `Scheduler` with a clock and the simulator's API. Nothing is written, bound or ended unless the test says so.

`SimulatedCluster` is the same pair running by itself.
"""

from collections.abc import Iterable

from dra_cli.simulation.api_server import SimulatedApi
from dra_loop.bare_loop import BareLoop
from dra_scheduling.cycle.events import NodeClaimWrite, ObjectChanged, WriteResult
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler_state import SchedulerState
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, read, write


class Loop(BareLoop):
    """Keeps its objects in `api`, which also plays binder, kubelets and the claim controller when it is asked to."""

    api: SimulatedApi | None = None

    @property
    def now(self) -> float:
        return self.api.time

    @now.setter
    def now(self, now: float) -> None:
        self.api.time = now

    @property
    def objects(self) -> list[KubernetesObject]:
        return list(self.api.objects.values())

    def find(self, kind: type, name: str):
        """Return the object of that name, in whichever namespace, or None."""
        others = (one for (its, key), one in self.api.objects.items() if its is kind and key.name == name)
        return self.api.get(kind, ObjectKey("default", name)) or next(others, None)

    def put(self, *values: KubernetesObject) -> None:
        for value in values:
            self.api.put(value)

    def remove(self, value: KubernetesObject) -> None:
        """Delete this object and no other; `api.delete` ends a pod first, and sees to its claims."""
        self.api.remove(value)

    def drop(self, kind: type, name: str) -> None:
        """Do the same by name."""
        self.remove(self.find(kind, name))

    def bind(self, assignment: Assignment) -> None:
        """Write the decision, allocate the claims and start the pod."""
        self.answer(assignment.pod)
        self.api.bind(assignment)

    def write_node_claim(self, claim, result: WriteResult = WriteResult.DONE) -> None:
        """The server has taken the NodeClaim, which the watch shows first; or it has not."""
        if result is WriteResult.DONE:
            self.put(claim)
        self.observe(NodeClaimWrite(claim.name, result))

    def hold_sets(self) -> list[HoldSet]:
        """Return the scheduler's holds as they would be read from the server."""
        stored = map(self.cluster.stored_holds.hold_set, self.cluster.holds.nodes)
        return [read(write(one)) for one in stored if one]

    def restart(self, seen: Iterable[KubernetesObject] | None = None) -> None:
        """Go on with a new leader that knows only the objects, or those that are `seen`."""
        seen = self.objects if seen is None else list(seen)
        self._start(self.now)
        for value in seen:
            self.observe(ObjectChanged(value))
        self.lead()

    def resume(self, state: SchedulerState | None = None) -> None:
        """Go on with a scheduler that is made from the snapshot that a recording would begin with."""
        header = read_header(header_line(self.settings, state or self.scheduler.state))
        self.settings = header.settings
        self._start(self.now, objects=self.objects, state=header.state)

    def heir(self, state: SchedulerState | None = None):
        """Return a resumed copy of this, which goes its own way."""
        heir = object.__new__(type(self))
        vars(heir).update(
            (name, one.copy() if isinstance(one, list | dict) else one) for name, one in vars(self).items()
        )
        heir.resume(state)
        return heir

    def _attach(self, now: float) -> None:
        stored = self.api.objects if self.api else {}
        self.api = SimulatedApi(self.scheduler, now)
        self.api.objects = dict(stored)
