"""Whether a live cluster has no scheduler, by the Leases and Deployments that `dra doctor` reads."""

import time
from contextlib import suppress
from typing import TYPE_CHECKING

from dra_cli.sources.snapshots import CommandSnapshot
from dra_kube.errors import ApiError
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.settings.setting import SettingsError

if TYPE_CHECKING:
    from dra_cli.sources.live_cluster import LiveCluster

ABSENT = "no scheduler is running (none renews a Lease)"
RECHECK_SECONDS = 15


def scheduler_absence(snapshot: CommandSnapshot) -> str:
    """Return that no scheduler runs; nothing if one does, for files, or if the user may not find out."""
    if snapshot.live is None or snapshot.is_partial or snapshot.unchosen_shards:
        return ""
    answers, period = snapshot.kept(_by_period), time.monotonic() // RECHECK_SECONDS
    # A scheduler that returns is noticed at its first write.
    if answers.get(period, ABSENT):
        answers.clear()
        answers[period] = "" if _may_run(snapshot.live, snapshot.arguments.shard or DEFAULT_SHARD) else ABSENT
    return answers[period]


def _by_period(_: CommandSnapshot) -> dict[float, str]:
    return {}


def _may_run(live: LiveCluster, shard: str) -> bool:
    from dra_cli.sources.leases import finds_scheduler  # noqa: PLC0415  files need no HTTP client

    with suppress(ApiError, SettingsError):
        return finds_scheduler(live, shard)
    return True
