"""What RBAC lets a service account do, by the shipped manifests."""

from functools import cache
from pathlib import Path

from dra_controlplane.client import Json
from dra_controlplane.installation import resources
from dra_kube.resources import Target
from dra_operator.api.client import VERBS

FOR_EVERYBODY = frozenset({"", "selfsubjectaccessreviews"})
"""Discovery, and the question for one's own rights."""


class Rights:
    """The rules of an account, each with the namespace in which it holds; empty for all."""

    def __init__(self, rules: list[tuple[str, Json]]) -> None:
        self._rules = rules

    def allow(self, method: str, path: str) -> bool:
        """Whether the account may make a request."""
        place, _, query = path.partition("?")
        resource, shown = Target.of(place)
        if resource in FOR_EVERYBODY:
            return True
        parts = place.strip("/").split("/")
        group, rest = ("", parts[2:]) if parts[0] == "api" else (parts[1], parts[3:])
        namespace = rest[1] if rest[0] == "namespaces" and rest[2:] else ""
        name = shown.removeprefix(namespace).lstrip("/")
        verb = VERBS[method] if method != "GET" or name else "watch" if "watch=" in query else "list"
        return any(
            within in {"", namespace}
            and _names(rule["apiGroups"], group)
            and _names(rule["resources"], resource)
            and _names(rule["verbs"], verb)
            and name in rule.get("resourceNames", (name,))
            for within, rule in self._rules
        )


@cache
def rights_of(account: str, *kustomizations: Path) -> Rights:
    """The rights of a service account where these kustomizations are applied."""
    documents = [one for folder in kustomizations for one in _objects(folder)]
    roles = {(one["kind"], one["metadata"].get("namespace"), one["metadata"]["name"]): one for one in documents}
    rules = []
    for binding in documents:
        if any(one["name"] == account for one in binding.get("subjects", ())):
            within, role = binding["metadata"].get("namespace"), binding["roleRef"]
            found = roles[role["kind"], within if role["kind"] == "Role" else None, role["name"]]
            rules += [(within or "", rule) for rule in found["rules"] if "resources" in rule]
    return Rights(rules)


@cache
def _objects(folder: Path) -> list[Json]:
    return list(resources(folder))


def _names(listed: list[str], wanted: str) -> bool:
    return wanted in listed or "*" in listed
