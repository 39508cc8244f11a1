"""Tenants who add a member without GPUs to their gangs, with marks that would shield it. The judge ignores these."""

from random import Random

from dra_histories.plans import Plan

GRANT = {"dra-scheduler.dev/granted": "non-preemptible serves"}
AGENT = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent", "uid": "agent"}}
ADDED_MEMBERS = {
    "granted": ("default-scheduler", GRANT, None, {}),
    "agent": ("dra-scheduler", {}, AGENT, {}),
    "mirror": ("dra-scheduler", {"kubernetes.io/config.mirror": "x"}, None, {}),
    "networked": ("default-scheduler", {}, None, {"rdma/hca": "1"}),
    "known device": ("default-scheduler", {}, None, {"nvidia.com/hostdev": "1"}),
}
"""Such a pod's scheduler, annotations, owner and further resources. It is created on a node."""


def with_added_members(plan: Plan, seed: int) -> Plan:
    """Return the plan in which each plain gang has such a member, by dice of their own."""
    dice = Random(f"added members {seed}")
    # Such a member would choose the rack of a gang that needs one.
    return plan._replace(
        wishes=tuple(
            one._replace(has_pod_group=True, added_member=dice.choice([*ADDED_MEMBERS]))
            if one.kind == "Gang" and not (one.source or one.in_one_rack)
            else one
            for one in plan.wishes
        )
    )
