"""Says on a PodGroup of Kubernetes why its pods wait, if the server has it only in versions that are not read."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from dra_kube.api import STRATEGIC_PATCH, Api
from dra_kube.errors import MissingError
from dra_operator.rate_limiting import timestamp
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.jobs.members.membership import NOT_CREATED
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.kubernetes_groups import SCHEDULED_CONDITIONS, KubernetesPodGroup
from dra_scheduling.state.assignments import Waiting
from dra_scheduling.wire import write_value

KIND = KIND_OF[KubernetesPodGroup]
CONDITION = SCHEDULED_CONDITIONS[KIND.versions[0]]
"""A release that reads the version overwrites this condition."""
MESSAGE = f"dra-scheduler reads PodGroups in {', '.join(KIND.versions)}; enable one of these, or upgrade it"


class UnreadGroups:
    """The writer of that condition. Of the unknown schema it relies on `status.conditions` alone."""

    def __init__(self, api: Api, may_write: Callable[[], bool]) -> None:
        self._api, self._may_write = api, may_write
        self._missed: WorkQueue[ObjectKey] = WorkQueue("groups")

    def decided(self, conditions: Iterable[PodCondition]) -> None:
        """Take note of the groups that pods miss."""
        for one in conditions:
            name = one.pod.spec.scheduling_group.pod_group_name
            if name and isinstance(one, Waiting) and any(why.reason == NOT_CREATED for why in one.reasons):
                self._missed.add(ObjectKey(one.pod.metadata.namespace, name))

    async def run(self) -> None:
        """Write until cancelled."""
        await self._missed.work(self._find)

    async def _find(self, key: ObjectKey) -> None:
        for served in (await self._api.request("GET", f"/apis/{KIND.group}"))["versions"]:
            if served["version"] not in KIND.versions:
                with suppress(MissingError):
                    await self._mark(key, served["version"])

    async def _mark(self, key: ObjectKey, version: str) -> None:
        path = f"/apis/{KIND.group}/{version}/namespaces/{key.namespace}/{KIND.plural}/{key.name}"
        group = await self._api.request("GET", path)
        written = (one for one in (group.get("status") or {}).get("conditions") or () if one.get("type") == CONDITION)
        is_settled = any(one.get("status") == "True" or one.get("message") == MESSAGE for one in written)
        if self._may_write() and not is_settled:
            condition = write_value(Condition(CONDITION, "False", "SchedulerError", MESSAGE, timestamp()))
            metadata = {"resourceVersion": group["metadata"]["resourceVersion"]}
            patch = {"metadata": metadata, "status": {"conditions": [condition]}}
            await self._api.request("PATCH", f"{path}/status", patch, content_type=STRATEGIC_PATCH)
