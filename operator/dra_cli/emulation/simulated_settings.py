"""The scheduler's settings in a simulation: the operator's, but for a few defaults."""

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from dra_scheduling.settings.table import SchedulingOptions

if TYPE_CHECKING:
    from dra_scheduling.cycle.scheduler_settings import SchedulerSettings

FOR_FILES = SchedulingOptions(batch_idle_seconds=0.5, republish_timeout_seconds=0.0, disruption=False)
"""Files hold everything at once, so a batch is closed before any pod is tried again. No node is removed."""
FOR_JOBS = SchedulingOptions(cooldown_seconds=0.0, republish_timeout_seconds=0.0, disruption_interval_seconds=300.0)
"""For a table of jobs. To look for idle nodes at the operator's interval would be nearly all of a replay."""
LAUNCH_SECONDS = 180.0
"""How long a simulated machine takes to come up."""


def simulated_settings(defaults: SchedulingOptions = FOR_FILES, **given: Any) -> SchedulerSettings:  # noqa: ANN401  values of any setting
    """Return the loop's settings. Unless `nodeclaims` is given, nodes are planned in every NodePool."""
    from dra_scheduling.cycle.scheduler_settings import scheduler_settings  # noqa: PLC0415  keeps --help fast
    from dra_scheduling.jobs.members.membership import Grouping  # noqa: PLC0415

    return scheduler_settings(replace(defaults, **given), Grouping.SNAPSHOT, owns_all_pools="nodeclaims" not in given)
