"""Notes that an answer is not that of any one shard."""

import sys
from collections.abc import Sequence

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.shards import Shard

SHOWN_SHARDS = 5


def shards_note(shards: Sequence[str], label: str, remedy: str) -> str:
    """Return the note that an answer ignores these shards."""
    return (
        f"The label {label} divides the nodes into the shards {in_short(shards, SHOWN_SHARDS)}, but they are shown "
        f"as one cluster. For the shares and decisions of a shard, {remedy}."
    )


def mention_shards(shards: Sequence[str], label: str, remedy: str) -> None:
    """Print that note on standard error, if there are several shards."""
    if len(shards) > 1:
        sys.stderr.write(f"note: {shards_note(shards, label, remedy)}\n")


def mention_empty_shard(shard: Shard) -> None:
    """Say on standard error that no node is in this shard."""
    sys.stderr.write(f"note: The shard {shard.name} has no nodes: none matches {shard.selector}.\n")
