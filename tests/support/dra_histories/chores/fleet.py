"""A NodePool whose nodes also go, and what the history tells of them."""

import json

from dra_histories.checker import events as ev
from dra_histories.manifests import RACK, START
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.disruption import MarkNodeClaim, Remove
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory.replacements import DISRUPTION, REPLACES
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_soak.cluster_objects import MACHINE, instance_type, node_pool

EDIT_POOL = "edit pool"
SMALL = "two-gpus"
TYPES = {"four-gpus": (4, 4.0), SMALL: (2, 1.5)}
"""The GPUs and the price of each. Two small nodes cost less than a large one, which is for consolidation to find."""


def _leaving(claim: NodeClaim, annotation: str) -> tuple[str, ...]:
    """The NodeClaims that a decision names. Other commits are played too, so only its stored form is relied on."""
    return tuple(json.loads(claim.metadata.annotations.get(annotation) or "{}").get("nodeClaims", ()))


class Fleet:
    """A restarted scheduler stores all objects again, so only what is new is noted."""

    def __init__(self, world, machines: int, upkeep: ev.Upkeep) -> None:
        self._world, self._machines = world, machines
        self._claims: dict[str, tuple[ev.Template, NodeClaim]] = {}
        self._nodes: dict[str, ev.NodeSet] = {}
        self._set(upkeep)
        world.save(_small_type())

    def edit(self, fields: dict) -> None:
        """Give the NodePool's template these values, and a new edition."""
        template = self._upkeep.template
        self._world.note(ev.Acted(EDIT_POOL, MACHINE.name))
        self._set(self._upkeep._replace(template=template._replace(edition=template.edition + 1, **fields)))

    def claim_stored(self, claim: NodeClaim) -> None:
        template = self._claims[claim.name][0] if claim.name in self._claims else self._upkeep.template
        self._claims[claim.name] = template, claim

    def node_stored(self, node: Node) -> None:
        world, known = self._world, self._nodes.get(node.name)
        if known is None:
            template, claim = self._claims[node.name]
            gpus, price = TYPES[node.metadata.labels[INSTANCE_TYPE_LABEL]]
            replaced = _leaving(claim, REPLACES)
            world.racks[node.name] = node.metadata.labels[RACK]
            since = seconds_of(claim.metadata.creation_timestamp) - START
            world.note(ev.Bought(node.name, since, price, template, replaced))
            self._note(known := MACHINE._replace(name=node.name, gpus=gpus))
        if (is_closed := bool(node.spec.taints)) != known.is_closed:
            world.note(ev.Acted(ev.CLOSE if is_closed else ev.OPEN, node.name))
            self._note(known._replace(is_cordoned=is_closed, is_closed=is_closed))

    def node_removed(self, node: Node) -> None:
        if node.name in self._nodes:
            self._note(self._nodes.pop(node.name)._replace(gpus=0))

    def disrupting(self, steps) -> None:
        """Note the reasons that the scheduler gives, before its steps are written."""
        for step in steps:
            if isinstance(step, MarkNodeClaim):
                self._world.note(ev.Marked(step.claim.name, step.record.reason))
            elif isinstance(step, Remove):
                together = _leaving(step.claim, DISRUPTION)
                self._world.note(ev.Removes(step.claim.name, step.reason, together))

    def _note(self, node: ev.NodeSet) -> None:
        if node.gpus:
            self._nodes[node.name] = node
        self._world.note(node)

    def _set(self, upkeep: ev.Upkeep) -> None:
        self._upkeep = upkeep
        self._world.note(upkeep)
        self._world.save(_pool(self._machines, upkeep))


def _small_type() -> dict:
    gpus, price = TYPES[SMALL]
    raw = instance_type(None, SMALL, price)
    raw["spec"]["devices"]["groups"][0]["count"] = gpus
    return raw


def _pool(machines: int, upkeep: ev.Upkeep) -> dict:
    (edition, lifetime, grace), freeze = upkeep
    raw = node_pool(machines, edition, expire_after=lifetime, grace=grace or 0)
    scheduled = {"nodes": "0", "schedule": freeze.schedule, "duration": f"{freeze.seconds // 60}m"}
    raw["spec"]["disruption"]["budgets"] = [{"nodes": "10%"}, *[scheduled] * bool(freeze.schedule)]
    return raw
