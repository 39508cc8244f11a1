"""Kinds that no server has, and that are one slip away from a kind that it has."""

import unicodedata
from collections.abc import Mapping
from functools import cache

from dra_cli.manifests.unknown_fields import built_in_kinds
from dra_scheduling.jobs.owners.owner_kinds import OWNER_KINDS
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.wire import WireFault

FURTHER = ("v1 List", "node.k8s.io/v1 RuntimeClass")
LETTERS_FOR_TWO_SLIPS = 10


@cache
def misspelling(api_version: str, kind: str) -> WireFault | None:
    """Return what was meant by an object that nothing here reads; None where it may be a kind of its own."""
    group, known = api_version.rpartition("/")[0], _versions()
    if (group, kind) in known:
        return None
    plain = unicodedata.normalize("NFKC", kind).strip().lower()
    near = sorted((_distance(plain, one.lower()), one) for own, one in known if own == group)
    for slips, one in near:
        is_plural = plain in {f"{one.lower()}s", f"{one.lower()}es"}
        if is_plural or slips <= 1 + (len(one) >= LETTERS_FOR_TWO_SLIPS):
            return WireFault("$.kind", f"expected {one}, got {kind}")
    # No CustomResourceDefinition can have a group without a dot, or one of Kubernetes' own.
    is_closed = "." not in group or any(one.startswith(f"{group}/") for one in built_in_kinds())
    for (own, one), version in known.items():
        if one.lower() == plain and (is_closed or _distance(own, group.lower()) <= 1):
            return WireFault("$.apiVersion", f"expected {version} for a {one}, got {api_version}")
    return None


@cache
def _versions() -> Mapping[tuple[str, str], str]:
    """Return, by group and kind, the `apiVersion` to write."""
    found = {(one.group, one.name): one.api_versions[0] for one in REGISTRY}
    for version, kind in map(str.split, (*built_in_kinds(), *FURTHER)):
        found.setdefault((version.rpartition("/")[0], kind), version)
    for one in OWNER_KINDS:
        found.setdefault((one.group, one.kind), f"{one.group}/{next(iter(one.versions), 'VERSION')}")
    return found


def _distance(left: str, right: str) -> int:
    """Return how many letters are missing, added, wrong or swapped with the next; 3 stands for any more."""
    far = 3

    def slips(one: str, other: str, made: int) -> int:
        while one and other and one[0] == other[0]:
            one, other = one[1:], other[1:]
        if made >= far or not one or not other:
            return min(made + len(one) + len(other), far)
        ways = [(one[1:], other), (one, other[1:]), (one[1:], other[1:])]
        if one[:2] == other[1::-1]:
            ways.append((one[2:], other[2:]))
        return min(slips(*way, made + 1) for way in ways)

    return slips(left, right, 0)
