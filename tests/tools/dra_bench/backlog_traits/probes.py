"""Jobs within quota that come often enough for a short play to time some."""

from itertools import count

from msgspec.structs import replace

from dra_bench.backlog_site import BacklogSite
from dra_bench.backlog_traits.trait import Mix, Trait

RUN_SECONDS, PRIORITY = 300, 50


class Probes(Trait):
    """A pod of 1 to 8 GPUs comes every 10 to 45 seconds, if its quiet team has the quota, and runs five minutes."""

    pauses = (10, 45)

    def __init__(self, mix: Mix) -> None:
        super().__init__(mix)
        self._numbers = count()

    def begin(self, site: BacklogSite) -> None:
        site.loop.call_later(self.dice.uniform(*self.pauses), self._arrive, site)

    def _arrive(self, site: BacklogSite) -> None:
        job = self.workload.another(f"probe-{next(self._numbers)}", self.dice, {PRIORITY: 1}, is_quiet=True)
        job = replace(job, pods=1, rack="", seconds=RUN_SECONDS, priority=PRIORITY, is_service=False)
        if site.is_within_quota(job):
            site.submit(job, is_owed=True)
        self.begin(site)
