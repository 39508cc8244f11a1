"""Lets the defects of a plan befall Bindings, kubelets and the drivers that answer binding conditions."""

from collections import Counter
from http import HTTPStatus

from dra_histories.checker import events as ev
from dra_histories.manifests import DRIVER
from dra_soak.cluster_objects import BAD_POOL, BINDING_CONDITIONS
from dra_soak.defects.defect_plans import DENIES, ERRS, FAILS_DEVICES, REJECTS, SILENT, UNPREPARED, Defect, DefectPlan
from dra_soak.network import Network
from dra_soak.stored import devices_of
from dra_soak.world import SoakWorld

ANSWER_SECONDS = 3.0
KUBELET = {"kubeletVersion": "v1.37.2"}
STATUS_CODES = {DENIES: HTTPStatus.FORBIDDEN, ERRS: HTTPStatus.INTERNAL_SERVER_ERROR}


def _with_kubelet_version(raw: dict) -> dict:
    return raw | {"status": raw["status"] | {"nodeInfo": KUBELET}} if raw["kind"] == "Node" else raw


class SoakHardware:
    """It has to exist before the nodes do. `defects` has those of the present nodes and machines, by name."""

    def __init__(self, world: SoakWorld, network: Network, plan: DefectPlan, counts: Counter) -> None:
        self._world, self._plan, self._counts = world, plan, counts
        self.defects: dict[str, Defect] = {}
        self.bad_pools = {BAD_POOL: plan.bad_pool.defect} if plan.bad_pool else {}
        self.bad_so_far = len(self.bad_pools)
        """A NodePool counts once. Otherwise each machine that is bought in vain would excuse the next."""
        for name, defect in plan.nodes:
            self.add(name, defect)
        network.refusal_of = lambda node: STATUS_CODES.get(self._kind(node))
        world.rejects = lambda node: self._kind(node) == REJECTS
        world.prepares = lambda node: self._kind(node) != UNPREPARED
        world.webhooks += self._with_conditions, _with_kubelet_version
        world.stored.listen("ResourceClaim", self._claim_changed)

    def add(self, name: str, defect: Defect, pool: str = "") -> None:
        self.defects[name] = defect
        self.bad_so_far += defect.is_bad and pool not in self.bad_pools
        if defect.kind:
            self._counts[f"defect: {defect.kind}"] += 1
            self._world.note(ev.Acted(name, defect.kind))

    def mend(self) -> None:
        """Let every node be sound. A driver that was silent answers what it has been asked."""
        self.defects.clear()
        self.bad_pools.clear()
        for claim in self._world.stored.of("ResourceClaim").values():
            if not claim.get("status", {}).get("devices"):
                self._claim_changed(None, claim)

    def is_bad(self, name: str) -> bool:
        return self.defects.get(name, Defect()).is_bad

    def _kind(self, name: str) -> str:
        return self.defects.get(name, Defect()).kind

    def _with_conditions(self, raw: dict) -> dict:
        if raw["kind"] != "ResourceSlice" or raw["spec"].get("nodeName") not in self._plan.with_conditions:
            return raw
        return raw | {"spec": raw["spec"] | {"devices": [one | BINDING_CONDITIONS for one in raw["spec"]["devices"]]}}

    def _claim_changed(self, old: dict | None, new: dict | None) -> None:
        if new and devices_of(new) and devices_of(new) != devices_of(old or {}):
            self._world.after(ANSWER_SECONDS, self._answer, new)

    def _answer(self, allocated: dict) -> None:
        stored, allocation = self._world.stored, allocated["status"]["allocation"]
        if (claim := stored.current(allocated)) is None or claim["status"].get("allocation") != allocation:
            return
        entries = []
        for result in (one for one in allocation["devices"]["results"] if one.get("bindingConditions")):
            if (kind := self._kind(result["pool"])) != SILENT:
                (name,) = result["bindingFailureConditions" if kind == FAILS_DEVICES else "bindingConditions"]
                condition = {"type": name, "status": "True", "reason": "Tried", "message": ""}
                condition["lastTransitionTime"] = stored.timestamp()
                device = {"driver": DRIVER, "pool": result["pool"], "device": result["device"]}
                entries.append(device | {"conditions": [condition]})
        if entries:
            stored.patch(claim, {"status": {"devices": entries}}, "status")
