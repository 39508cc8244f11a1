"""The table with which a run ends."""

from collections.abc import Collection, Mapping

from dra_verify.results import Result, Tree

HEAD = ("suite", "result", "commit", "started (UTC)", "minutes", "note")


def table(results: Mapping[str, Result | None], chosen: Collection[str], tree: Tree) -> str:
    """One row for each suite. What was found for other files than those of `tree` counts as not run."""
    rows = [HEAD, *((name, *_cells(result, tree, is_chosen=name in chosen)) for name, result in results.items())]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows)
    outcomes = [row[1] for row in rows]
    counts = ", ".join(f"{outcomes.count(word)} {word}" for word in ("passed", "failed", "not run"))
    return "\n".join((*lines, f"verify: at {tree.commit}, {counts}"))


def _cells(result: Result | None, tree: Tree, *, is_chosen: bool) -> tuple[str, ...]:
    waiting = "not started" if is_chosen else "not chosen"
    if result is None:
        return "not run", "", "", "", waiting
    outcome, notes = result.outcome, [result.note]
    if result.tree.content != tree.content:
        is_same_commit = result.tree.commit.partition("+")[0] == tree.commit.partition("+")[0]
        other = "with other changes" if is_same_commit else "at another commit"
        outcome, notes = "not run", [waiting, f"{result.outcome} {other}", result.note]
    if result.failures:
        notes.append(f"earlier failures of the same files: {result.failures}")
    if result.outcome == "failed":
        notes.append(result.log)
    return outcome, result.tree.commit, result.started, f"{result.seconds / 60:.1f}", "; ".join(filter(None, notes))
