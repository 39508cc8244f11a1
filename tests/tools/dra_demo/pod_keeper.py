"""Stands in for the controllers of ReplicaSets and Jobs on the server in memory, as far as the tour needs them."""

import itertools
from collections.abc import Callable

from dra_apiserver.object_store import key_of
from dra_controlplane.client import Json
from dra_histories.manifests import reference
from dra_soak.stored import Stored

SIZES = {"ReplicaSet": "replicas", "Job": "parallelism"}


class PodKeeper:
    """Makes an owner's pods, and replaces those that are gone. `soon` calls after a lag."""

    def __init__(self, stored: Stored, soon: Callable[..., object]) -> None:
        self._stored, self._soon = stored, soon
        self._numbers = itertools.count(1)
        for kind in (*SIZES, "Pod"):
            stored.listen(kind, self._changed)

    def _changed(self, old: Json | None, new: Json | None) -> None:
        if old is None or new is None:
            self._soon(self._fill_all)

    def _fill_all(self) -> None:
        for kind, size in SIZES.items():
            for owner in tuple(self._stored.of(kind).values()):
                self._fill(owner, owner["spec"][size])

    def _fill(self, owner: Json, size: int) -> None:
        (namespace, name), template, owners = key_of(owner), owner["spec"]["template"], [reference(owner)]
        present = sum(one["metadata"].get("ownerReferences") == owners for one in self._stored.of("Pod").values())
        for _ in range(size - present):
            own = {"name": f"{name}-{next(self._numbers)}", "namespace": namespace, "ownerReferences": owners}
            self._stored.create({**template, "apiVersion": "v1", "kind": "Pod", "metadata": template["metadata"] | own})
