"""The objects of a history as the soak's `Stored` shows them, so that both can play one second scheduler."""

from collections.abc import Callable

from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import key_of, read, write

KINDS = {one.__name__: one for one in (Node, Pod, ResourceClaim, ResourceSlice)}


class AsManifests:
    def __init__(self, world) -> None:
        self._world = world

    def listen(self, kind: str, listener: Callable[[], None]) -> None:
        self._world.listeners.append(lambda value: isinstance(value, KINDS[kind]) and listener())

    def of(self, kind: str) -> dict[ObjectKey, dict]:
        return {key_of(one): _manifest(one) for one in self._world.stage.api.of(KINDS[kind])}

    def get(self, kind: str, namespace: str, name: str) -> dict | None:
        found = self._world.stage.api.get(KINDS[kind], ObjectKey(namespace, name))
        return found and _manifest(found)

    def current(self, raw: dict) -> dict | None:
        return self.get(raw["kind"], raw["metadata"]["namespace"], raw["metadata"]["name"])

    def create(self, raw: dict) -> dict:
        self._world.stage.api.put(read(raw))
        return raw

    def patch(self, raw: dict, patch: dict, _subresource: str = "") -> None:
        stored = self.current(raw)
        for part, fields in patch.items():
            stored[part] = {name: value for name, value in (stored[part] | fields).items() if value is not None}
        self.create(stored)

    def bind(self, pod: dict, node: str) -> None:
        status = {"phase": "Running", "conditions": None, "nominatedNodeName": None}
        self.patch(pod, {"spec": {"nodeName": node}, "status": status})

    def delete(self, raw: dict) -> None:
        self._world.stage.api.remove(read(self.current(raw)))


def _manifest(value) -> dict:
    return {"status": {}} | write(value)
