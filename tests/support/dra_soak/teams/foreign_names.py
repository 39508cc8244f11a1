"""The promise that nothing which can be read in a namespace has a name from another one. It knows no message."""

import json
from collections.abc import Mapping

from dra_apiserver.object_store import StoredChange
from dra_apiserver.server import MemoryServer

NOT_VIEWED = frozenset({"BindRequest"})
"""The role `view` has no right to these."""


class ForeignNames:
    """Reads each version of each object. `secrets` has by namespace a word that is in all of its names and labels."""

    def __init__(self, server: MemoryServer, secrets: Mapping[str, str]) -> None:
        self._secrets = secrets
        self.leaks: list[str] = []
        self.texts: dict[str, set[str]] = {}
        """By kind, all texts that a team could read."""
        server.store.listeners.append(self._changed)

    def _changed(self, change: StoredChange) -> None:
        kind, namespace = change.kind.kind, change.object["metadata"].get("namespace")
        if not namespace or kind in NOT_VIEWED:
            return
        texts = set(json.dumps(change.object, ensure_ascii=False).replace('\\"', "'").split('"'))
        self.texts.setdefault(kind, set()).update(texts)
        foreign = [word for other, word in self._secrets.items() if other != namespace]
        self.leaks += (f"{kind} in {namespace}: {text}" for text in texts if any(word in text for word in foreign))
