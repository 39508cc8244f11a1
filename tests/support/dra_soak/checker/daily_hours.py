"""Compares the sum of the DailyUsages with the DeviceUsage, which another meter and another writer keep."""

from collections import Counter
from collections.abc import Callable

from dra_soak.checker.trouble import Trouble

WRITE_SECONDS = 12.0


class DailyHoursJudge:
    """Whenever both count up to the same second, they have grown alike. A fault may cost either what was not stored."""

    def __init__(self, world, trouble: Trouble, broken: Callable[[str, str], None], counts: Counter) -> None:
        self._world, self._trouble, self._broken, self._counts = world, trouble, broken, counts
        self._compared_at, self._ahead, self._most = 0.0, Counter(), 0.0
        for kind in ("DailyUsage", "DeviceUsage"):
            world.stored.listen(kind, self._changed)

    def _changed(self, *_: dict | None) -> None:
        stored, now = self._world.stored, self._world.now
        days, total = (
            [one["status"] for one in stored.of("DailyUsage").values()],
            stored.get("DeviceUsage", "", "default"),
        )
        if not days or total is None or "status" not in total:
            return
        last, whole = max(days, key=lambda one: (one["until"], one["since"])), total["status"]
        self._most = max(self._most, *(_sums([one], "devices").total() for one in (last, whole)))
        if last["until"] != whole["until"]:
            return
        ahead = _sums(days, "deviceSeconds")
        ahead.subtract(_sums([whole], "deviceSeconds"))
        is_calm = self._trouble.end_of(now) <= self._compared_at
        allowed = 0.001 if is_calm else self._most * (now - self._compared_at + WRITE_SECONDS)
        for account in sorted({*ahead, *self._ahead}):
            if abs(off := ahead[account] - self._ahead[account]) > allowed:
                self._broken("hours", f"the days of {account} are off by {off:g} GPU seconds")
        self._compared_at, self._ahead = now, ahead
        self._counts["daily hours compared" + " exactly" * is_calm] += 1


def _sums(records: list[dict], field: str) -> Counter:
    sums = Counter()
    for one in (entry for record in records for entry in record.get("entries", ())):
        if one.get("resource", "gpu") == "gpu":
            sums[f"{one.get('queue')}/{one['namespace']}"] += one.get(field, 0)
    return sums
