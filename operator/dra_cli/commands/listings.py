"""Prints what a command finds in a snapshot: once, or with `--watch` whatever changes afterwards."""

import argparse
import gc
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any, NamedTuple, TextIO

from dra_cli.commands.command import DONE
from dra_cli.sources.snapshots import CommandSnapshot, Kinds, ReadScope, snapshots
from dra_cli.terminal.output import RunningOutput, emit
from dra_reports.text.blocks import Block
from dra_reports.text.problems import UnusableInputError, raise_if_any

LONGEST_PAUSE_SECONDS = 2.0
Item = Mapping[str, Any]


class Listing(NamedTuple):
    """What a command has found.

    `items` are the records of JSON by name, and `blocks_of` shows some of them to people. `notes` follow those, or
    `nothing` stands for both. Where `is_single`, JSON is the only item instead of a list. A `failure` is raised
    once all that is printed.
    """

    items: Mapping[str, Item]
    blocks_of: Callable[[Sequence[str]], Sequence[Block]]
    notes: Sequence[Block] = ()
    nothing: Sequence[Block] = ("none",)
    is_single: bool = False
    failure: UnusableInputError | None = None

    @property
    def blocks(self) -> Sequence[Block]:
        """All that people see."""
        return [*self.blocks_of(list(self.items)), *self.notes] if self.items else self.nothing


Lister = Callable[[CommandSnapshot], Listing]


def run_listing(
    arguments: argparse.Namespace,
    lister: Lister,
    kinds: Kinds = (),
    optional: Kinds = (),
    scope: ReadScope = ReadScope.ALL,
    *,
    finds_shard: bool = False,
) -> int:
    """Print what the lister finds among these kinds, as `snapshots` reads them. Raises `UnusableInputError`.

    A lister that `finds_shard` needs no `--shard`.
    """
    states = snapshots(arguments, kinds, optional, scope)
    if not finds_shard:
        first = next(states)
        first.mention_shards()
        states = chain((first,), states)
    if arguments.watch:
        # This run does last long enough for garbage to matter.
        gc.enable()
        follow(states, lister, arguments.output, sys.stdout)
        return DONE
    snapshot = next(states)
    try:
        listing = lister(snapshot)
    except UnusableInputError as error:
        # What is asked for may be missing because it cannot be read.
        raise UnusableInputError(*dict.fromkeys((*snapshot.problems, *error.problems))) from error
    items = list(listing.items.values())
    emit(items[0] if listing.is_single else items, listing.blocks, arguments.output, sys.stdout)
    raise_if_any(snapshot.problems)
    if listing.failure is not None:
        raise listing.failure
    return DONE


def follow(states: Iterator[CommandSnapshot], lister: Lister, wanted: str | None, stream: TextIO) -> None:
    """Print the listing of the first snapshot, and of each later one the items that have changed or are gone."""
    output, listing = RunningOutput(wanted, stream), lister(next(states))
    output.emit(list(listing.items.values()), listing.blocks)
    for snapshot in states:
        before, began = listing.items, time.process_time()
        shown = listing.blocks if listing.is_single and before else ()
        try:
            listing = lister(snapshot)
        except UnusableInputError:
            # The named object was deleted, and may come back.
            listing = listing._replace(items={})
        if changed := [name for name, item in listing.items.items() if _ageless(item) != _ageless(before.get(name))]:
            output.emit([listing.items[name] for name in changed], _news(listing.blocks_of(changed), shown))
        for name in before:
            if name not in listing.items:
                output.emit([{**before[name], "gone": True}], [f"{name} is gone"])
        # In a busy cluster, changes gather meanwhile, and the watch does not take a whole core.
        time.sleep(min(time.process_time() - began, LONGEST_PAUSE_SECONDS))


def _news(blocks: Sequence[Block], shown: Sequence[Block]) -> Sequence[Block]:
    """Return the title of a description and what was not shown before; all of it if parts have only gone."""
    if not shown:
        return blocks
    now, before = ([one for one in some if isinstance(one, str) or one.rows] for some in (blocks, shown))
    if now == before:
        return ()
    return [now[0], *(one for one in now[1:] if one not in before)] if any(one not in before for one in now) else now


def _ageless(item: Item | None) -> Item | None:
    return {**item, "age": ""} if item is not None and "age" in item else item
