"""Help and flags of `dra replay`."""

import argparse

from dra_cli.commands.command import Command
from dra_cli.commands.shared_flags import add_output, add_paths, settle_paths


def _add_replay(replay: argparse.ArgumentParser) -> None:
    add_paths(replay, "FILE", "a recording, as JSON lines or compressed (.gz)")
    add_output(replay)


REPLAY = Command(
    name="replay",
    summary="replay a recording of the operator and compare its decisions",
    description="Replays recordings of the operator (DRA_RECORD) and says where a decision differs.",
    examples=(("what DRA_RECORD=recordings dra-operator has written", "dra replay recordings/*.jsonl"),),
    notes="exit codes: 0 every decision is the same; 1 a decision differs; 2 a file cannot be used",
    run="dra_cli.commands.replay.run_recordings:run_replay",
    add_arguments=_add_replay,
    settle=settle_paths,
)
