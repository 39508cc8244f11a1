"""How much of its card a MIG partition is, by the name of its profile.

The name tells how many of the card's compute slices it takes: `3g.40gb` three, and `1c.3g.40gb` one of those. What
follows the memory, such as `+me` or a device plugin's `.shared`, changes nothing.

The name does not tell the card. So `1g.24gb` counts a quarter on a GH200 too, although that has seven slices, and a
card that mixes it with other profiles can count up to 1.08.
"""

import re
from functools import lru_cache

from dra_scheduling.model.slices import Device

MIG_CLASS, MIG_RESOURCE = "mig.nvidia.com", "nvidia.com/mig-"
CARD_PARTS = 28
"""The unit of sizes: cards have seven, four or two slices."""
_USUAL_SLICES = 7
_FEWER_SLICES = {
    **dict.fromkeys(("1g.6gb", "2g.12gb", "4g.24gb"), 4),  # A30
    **dict.fromkeys(("1g.24gb", "2g.48gb", "4g.96gb"), 4),  # RTX PRO 6000
    **dict.fromkeys(("1g.16gb", "2g.32gb"), 2),  # RTX PRO 4500
}
"""Not the RTX PRO 5000, whose profiles have the names of an H100's."""
PROFILE = "profile"
"""The attribute in which a published partition names its profile."""
_PROFILE = re.compile(r"(?<![0-9a-z])(?:([1-7])c\.)?(([1-7])g\.[0-9]+gb)")


@lru_cache(maxsize=1024)
def parts_named(text: str) -> int:
    """Return the `CARD_PARTS` of the profile that a text names; all of them if it names none."""
    if (found := _PROFILE.search(text)) is None:
        return CARD_PARTS
    return CARD_PARTS * min(int(found[1] or found[3]), int(found[3])) // _FEWER_SLICES.get(found[2], _USUAL_SLICES)


def parts_of_resource(name: str) -> int:
    """Return the `CARD_PARTS` of one unit of an extended resource."""
    return parts_named(name) if name.startswith(MIG_RESOURCE) else CARD_PARTS


def has_profile(device: Device) -> bool:
    """Whether a published device names a profile that tells its size."""
    profile = device.attributes.get(PROFILE)
    return profile is not None and _PROFILE.search(profile.string or "") is not None


def parts_of_device(device: Device) -> int:
    """Return the `CARD_PARTS` of a published device."""
    profile = device.attributes.get(PROFILE)
    return CARD_PARTS if profile is None else parts_named(profile.string or "")
