"""Finds the echoes of this process's Bindings in the watch of pods.

The answer to a Binding does not hold the pod, so its echo cannot be known by its version. But only a Binding gives a
pod a node: the echo is the pod's first event with that node. It is taken in without Kopf, in its turn among the others.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

import orjson

Raw = Mapping[str, Any]


class BindingEchoes:
    """The Bindings whose echo has not come yet. `take` gets each echo in the place of Kopf's handler."""

    def __init__(self, take: Callable[[Raw], None]) -> None:
        self.take = take
        self._nodes: dict[str, str] = {}

    def __contains__(self, uid: str) -> bool:
        return uid in self._nodes

    @contextmanager
    def sending(self, binding: Raw) -> Iterator[None]:
        """Expect the echo from now on, since it may be faster than the answer; not any more if the request fails."""
        uid = binding["metadata"]["uid"]
        self._nodes[uid] = binding["target"]["name"]
        try:
            yield
        except BaseException:
            self._nodes.pop(uid, None)
            raise

    def echo_in(self, uid: str, line: bytes) -> Raw | None:
        """Return the event of a pod whose echo is expected, if it is that echo."""
        event: Raw = orjson.loads(line)
        node = (event["object"].get("spec") or {}).get("nodeName")
        if not node and event["type"] != "DELETED":
            return None
        return event if self._nodes.pop(uid) == node and event["type"] == "MODIFIED" else None

    def clear(self) -> None:
        """Expect no echo: a list may have shown the pods bound already."""
        self._nodes.clear()
