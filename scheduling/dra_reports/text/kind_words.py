"""The words that kubectl takes for a kind, and names in the form `TYPE/NAME`."""

from typing import NamedTuple

SHORT_NAMES = {
    "cj": "cronjob",
    "claim": "resourceclaim",
    "claims": "resourceclaim",
    "deploy": "deployment",
    "ds": "daemonset",
    "gang": "podgroup",
    "gangs": "podgroup",
    "isvc": "inferenceservice",
    "js": "jobset",
    "ksvc": "service",
    "lws": "leaderworkerset",
    "no": "node",
    "pg": "podgroup",
    "po": "pod",
    "rc": "replicationcontroller",
    "rs": "replicaset",
    "sts": "statefulset",
}


def means(word: str, kind: str) -> bool:
    """Whether the word is the kind, its plural or its short name, in any case, with or without an API group."""
    bare, singular = word.lower().partition(".")[0], kind.lower().partition(".")[0]
    return SHORT_NAMES.get(bare, bare) in {singular, f"{singular}s", f"{singular}es", f"{singular[:-1]}ies"}


def bare_name(text: str, kind: str) -> str:
    """Return the name in `NAME`, or in `TYPE/NAME` if the type is this kind."""
    word, _, name = text.partition("/")
    return name if name and means(word, kind) else text


class Named(NamedTuple):
    """A name that the user has typed: `NAME`, `TYPE/NAME` or `NAMESPACE/NAME`. Without a name, everything is meant."""

    text: str | None

    def fits(self, kind: str, namespace: str, name: str) -> bool:
        """Whether this object is meant."""
        if self.text is None:
            return True
        before, _, bare = self.text.rpartition("/")
        return bare == name and (before in {"", namespace} or means(before, kind))
