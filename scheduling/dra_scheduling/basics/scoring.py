"""The setting that chooses a score profile and the weights of its rules, such as `kube,ImageLocality=0`."""

from collections.abc import Mapping
from enum import StrEnum
from typing import NamedTuple

MOST_WEIGHT = 100
DEVICE_WASTE = "DeviceWaste"
_IN_BOTH = (
    "TaintToleration",
    "NodeAffinity",
    "PodTopologySpread",
    "InterPodAffinity",
    "DynamicResources",
    "VolumeBinding",
    "ImageLocality",
    "NodeResourcesFit",
)
SCORED_RULES: Mapping[str, tuple[str, ...]] = {
    "pack": (*_IN_BOTH, "DeviceNodes", DEVICE_WASTE, "SharedDevices", "FreeDevices"),
    "kube": (*_IN_BOTH, "NodeResourcesBalancedAllocation"),
}
"""By profile. They are named here so that a command line can be checked without loading the scheduler."""


class StorageFit(StrEnum):
    """Which storage scores best for a new volume: that which it leaves emptiest (as kube-scheduler), or fullest."""

    EMPTIEST = "emptiest"
    TIGHTEST = "tightest"


class Scoring(NamedTuple):
    """The name of a profile, and the weights that replace its own; 0 switches a score off."""

    profile: str
    weights: Mapping[str, int]
    storage_fit: StorageFit = StorageFit.EMPTIEST

    def has(self, rule: str) -> bool:
        """Whether the profile has the score, and it is not switched off."""
        return rule in SCORED_RULES[self.profile] and self.weights.get(rule, 1) > 0


def scoring_named(text: str) -> Scoring:
    """Return what a profile's name with a comma list of RULE=WEIGHT and storage=FIT means. Raises ValueError."""
    first, *entries = map(str.strip, text.split(","))
    profile = first.lower()
    if profile not in SCORED_RULES:
        raise ValueError(f"expected {' or '.join(SCORED_RULES)} first, got {first}")
    weights: dict[str, int] = {}
    storage_fit = StorageFit.EMPTIEST
    for entry in filter(None, entries):
        rule, _, weight = entry.partition("=")
        if rule == "storage":
            if weight not in set(StorageFit):
                raise ValueError(f"expected storage={' or '.join(StorageFit)}, got {entry}")
            storage_fit = StorageFit(weight)
            continue
        if rule not in SCORED_RULES[profile]:
            raise ValueError(f"unknown rule {rule}, expected one of {', '.join(sorted(SCORED_RULES[profile]))}")
        if not weight.isdecimal() or int(weight) > MOST_WEIGHT:
            raise ValueError(f"expected a weight from 0 to {MOST_WEIGHT}, got {entry}")
        if profile == "pack" and int(weight):
            raise ValueError(f"pack has tiers instead of weights: expected {rule}=0, or the profile kube")
        weights[rule] = int(weight)
    return Scoring(profile, weights, storage_fit)
