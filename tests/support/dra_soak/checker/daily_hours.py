"""Compares the sum of each shard's DailyUsages with its DeviceUsage, which another meter and another writer keep."""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field

from dra_soak.checker.trouble import Trouble

WRITE_SECONDS = 12.0


@dataclass
class _Comparison:
    """A shard's last one: when, how far its days were ahead, and the most GPUs that it has had in use."""

    time: float = 0.0
    ahead: Counter = field(default_factory=Counter)
    most: float = 0.0


class DailyHoursJudge:
    """Whenever both count up to the same second, they have grown alike. A fault may cost either what was not stored."""

    def __init__(self, world, trouble: Trouble, broken: Callable[[str, str], None], counts: Counter) -> None:
        self._world, self._trouble, self._broken, self._counts = world, trouble, broken, counts
        self._before = defaultdict[str, _Comparison](_Comparison)
        for kind in ("DailyUsage", "DeviceUsage"):
            world.stored.listen(kind, self._changed)

    def _changed(self, old: dict | None, new: dict | None) -> None:
        stored, now = self._world.stored, self._world.now
        record = _record_of(new or old)
        days = [one["status"] for one in stored.of("DailyUsage").values() if _record_of(one) == record]
        total = stored.get("DeviceUsage", "", record)
        if not days or total is None or "status" not in total:
            return
        last, whole = max(days, key=lambda one: (one["until"], one["since"])), total["status"]
        before = self._before[record]
        before.most = max(before.most, *(_sums([one], "devices").total() for one in (last, whole)))
        if last["until"] != whole["until"]:
            return
        ahead = _sums(days, "deviceSeconds")
        ahead.subtract(_sums([whole], "deviceSeconds"))
        is_calm = self._trouble.end_of(now) <= before.time
        allowed = 0.001 if is_calm else before.most * (now - before.time + WRITE_SECONDS)
        for account in sorted({*ahead, *before.ahead}):
            if abs(off := ahead[account] - before.ahead[account]) > allowed:
                self._broken("hours", f"the days of {account} in {record} are off by {off:g} GPU seconds")
        before.time, before.ahead = now, ahead
        self._counts["daily hours compared" + " exactly" * is_calm] += 1


def _record_of(raw: dict) -> str:
    return raw["metadata"]["name"].partition(".")[0]


def _sums(records: list[dict], key: str) -> Counter:
    sums = Counter()
    for one in (entry for record in records for entry in record.get("entries", ())):
        if one.get("resource", "gpu") == "gpu":
            sums[f"{one.get('queue')}/{one['namespace']}"] += one.get(key, 0)
    return sums
