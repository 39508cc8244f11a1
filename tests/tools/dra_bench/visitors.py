"""Tenants that come and go, each with names, labels, selectors, amounts, a queue and a node that nobody had before."""

from collections import deque
from collections.abc import Callable, Iterator

from dra_bench import team, world
from dra_bench.world import Json
from dra_builders import manifests

PODS = 10
STAYING = 6
"""So many are there at a time."""
MEMBERS = 4


class Visitors:
    """`create` returns the object as it is stored. Only claims are left to a controller."""

    def __init__(self, create: Callable[[Json], Json], delete: Callable[[Json], object]) -> None:
        self._create, self._delete = create, delete
        self._present: deque[list[Json]] = deque()
        self.count = 0

    def admit(self) -> None:
        """Let the next one come, and the oldest one go if there are too many."""
        if len(self._present) == STAYING:
            self._dismiss()
        self.count += 1
        name = f"visitor-{self.count}"
        made = [self._create(one) for one in _supply(name)]
        job = made[-1]
        self._present.append(made + [self._create(one) for one in _pods(name, self.count, job["metadata"]["uid"])])

    def dismiss_all(self) -> None:
        while self._present:
            self._dismiss()

    def _dismiss(self) -> None:
        for one in reversed(self._present.popleft()):
            self._delete(one)


def _supply(name: str) -> Iterator[Json]:
    yield manifests.namespace(name)
    yield team.queue(name, world.DEVICES)
    yield manifests.node(name, labels={"example.com/tenant": name})
    yield world.slice_of(name)
    selector = f'device.attributes["{world.DRIVER}"].uuid != "{name}"'
    request = {
        "name": "gpu",
        "exactly": {"deviceClassName": world.CLASS, "selectors": [{"cel": {"expression": selector}}]},
    }
    yield {**manifests.template(world.TEMPLATE, request), "metadata": {"name": world.TEMPLATE, "namespace": name}}
    job = team.job(name, MEMBERS)
    job["metadata"] |= {"namespace": name, "labels": {team.QUEUE_LABEL: name}}
    yield {**job, "spec": {**job["spec"], "managedBy": "example.com/nobody"}}


def _pods(name: str, number: int, job_uid: str) -> Iterator[Json]:
    """Yield a gang, lone pods with and without devices, and two that never start."""
    own = {"labelSelector": {"matchLabels": {team.APP: name}}, "topologyKey": manifests.HOSTNAME}
    spread = {**own, "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}
    apart = {
        "podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "podAffinityTerm": own}]}
    }
    wishes: list[tuple[str, Json]] = [
        *[("template", {"restartPolicy": "Never"})] * MEMBERS,
        ("extended", {"nodeSelector": {"example.com/tenant": name}}),
        ("extended", {"tolerations": [{"key": name, "operator": "Exists"}]}),
        ("plain", {"affinity": apart}),
        ("plain", {"topologySpreadConstraints": [spread]}),
        ("extended", {"nodeSelector": {name: "nowhere"}}),
        ("plain", {}),
    ]
    for index, (kind, wish) in enumerate(wishes):
        pod = world.pod(index, team.OURS, kind)
        labels = {team.APP: name, team.QUEUE_LABEL: name if index < PODS - 1 else f"{name}-mistyped"}
        pod["metadata"] = {"name": f"{name}-{index}", "namespace": name, "labels": labels}
        if index < MEMBERS:
            owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": job_uid, "controller": True}
            pod["metadata"]["ownerReferences"] = [owner]
        pod["spec"] |= wish
        pod["spec"]["containers"][0]["image"] = f"example.com/{name}"
        pod["spec"]["containers"][0]["resources"]["requests"]["memory"] = f"{1_000 + number}Ki"
        yield pod
