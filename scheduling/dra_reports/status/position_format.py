"""The stored format of the condition `InLine`, with its writer and its reader.

Kubernetes' groups and KAI's CRD have no other place for a position. A new leader reads it, so as not to write the
status of every waiting group again. Releases read each other's, so the wording is fixed.
"""

import re

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.podgroups import QueuePosition

IN_LINE, RESERVED, UNRESERVED = "InLine", "RoomReserved", "NoRoomReserved"
SHOWN_NODES = 5
_MESSAGE = re.compile(
    r"position ([0-9]{1,9}) in line(?:; expected to start by ([^;]+))?(?:; has reserved (.+?)(?: and [0-9]+ more)?)?"
)


def position_condition(place: QueuePosition) -> Condition:
    """Return the position as a condition, which the groups of Kubernetes and the CRDs of KAI can store."""
    parts = [f"position {place.position} in line"]
    if place.expected_start:
        parts.append(f"expected to start by {place.expected_start}")
    if place.reserved_nodes:
        parts.append(f"has reserved {in_short(place.reserved_nodes, SHOWN_NODES)}")
    return Condition(IN_LINE, "True", RESERVED if place.reserved_nodes else UNRESERVED, "; ".join(parts))


def read_position(stored: Condition) -> QueuePosition | None:
    """Return the position in such a condition, with the first few of its nodes; None if it cannot be read."""
    if (found := _MESSAGE.fullmatch(stored.message)) is None:
        return None
    return QueuePosition(int(found[1]), found[2] or "", tuple(found[3].split(", ")) if found[3] else ())
